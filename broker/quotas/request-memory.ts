import { assert } from "#base/assert.ts";
import type { Metrics } from "#base/metrics.ts";
import { SlabPool } from "#base/slab-pool.ts";
import { TransferBudget } from "./transfer-budget.ts";

const MEBIBYTE = 1024 * 1024;
/** The heap of a broker pod with the default resources. */
export const DEFAULT_HEAP_BYTES = 256 * MEBIBYTE;
/** More requests in flight than this add latency, not throughput. */
const POOL_BYTES_MAX = 128 * MEBIBYTE;
/** A request that needs more than this share of a pool is a large one. */
const LARGE_SHARE = 1 / 8;
/** More than ordinary producers send in one request. */
const NOTICED_BYTES = 2 * MEBIBYTE;

/** A broker's slabs have a quarter of its heap limit. They take the place of other buffers outside the heap. */
export const slabPoolFor = (heapLimitBytes: number): SlabPool =>
  new SlabPool({ limitBytes: Math.min(POOL_BYTES_MAX, Math.floor(heapLimitBytes / 4)) });

/** A place in the queue of a pool. */
export interface MemoryWaiter {
  readonly bytes: number;
  /** Called in a microtask, after the bytes were taken for the waiter. */
  onGranted(): void;
}

/**
 * A weighted semaphore, first come, first served. An empty pool grants any amount, so that a request that is larger
 * than the pool still succeeds.
 */
export class BytePool {
  readonly name: string;
  readonly limitBytes: number;
  #usedBytes = 0;
  readonly #waiters = new Set<MemoryWaiter>();
  /** Requests that had to wait or were rejected, since the start. */
  delayedCount = 0;

  readonly #onLarge: (() => void) | undefined;

  constructor(name: string, limitBytes: number, onLarge?: () => void) {
    this.#onLarge = onLarge;
    this.name = name;
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get waiterCount(): number {
    return this.#waiters.size;
  }

  /** False if the bytes do not fit, or if earlier requests wait. */
  tryTake(bytes: number): boolean {
    if (this.#waiters.size > 0 || !this.#fits(bytes)) {
      this.delayedCount++;
      return false;
    }
    this.#usedBytes += bytes;
    if (bytes > NOTICED_BYTES) this.#onLarge?.();
    return true;
  }

  /** Counts memory that is already allocated, even beyond the limit. */
  charge(bytes: number): void {
    this.#usedBytes += bytes;
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes;
    assert(this.#usedBytes >= 0, "no more bytes are released to a pool than were acquired");
    if (bytes > NOTICED_BYTES) this.#onLarge?.();
    if (this.#waiters.size > 0) this.#grant();
  }

  /** To be called after `tryTake` has failed. */
  enqueue(waiter: MemoryWaiter): void {
    this.#waiters.add(waiter);
  }

  /** False if the waiter's bytes were granted already. */
  dequeue(waiter: MemoryWaiter): boolean {
    const wasWaiting = this.#waiters.delete(waiter);
    this.#grant();
    return wasWaiting;
  }

  #fits(bytes: number): boolean {
    return this.#usedBytes === 0 || this.#usedBytes + bytes <= this.limitBytes;
  }

  #grant(): void {
    for (const waiter of this.#waiters) {
      if (!this.#fits(waiter.bytes)) return;
      this.#waiters.delete(waiter);
      this.#usedBytes += waiter.bytes;
      queueMicrotask(() => waiter.onGranted());
    }
  }
}

/**
 * The memory budget for clients' requests in flight (docs/adr/0038). Each pool has an eighth of the heap limit. The two
 * pools of decoded requests are in the heap; the other pools are buffers outside it.
 *
 * A request takes from the pools in one order (bytes, decoded, response), so waiting cannot deadlock. Large requests
 * have their own pools, so ordinary requests never wait behind them.
 */
export class RequestMemory {
  readonly requests: BytePool;
  readonly largeRequests: BytePool;
  readonly decoded: BytePool;
  readonly largeDecoded: BytePool;
  readonly responses: BytePool;
  /** The part of `requests` that is still being received. */
  readonly incoming: TransferBudget;
  /** The part of `responses` that is being sent. */
  readonly outgoing: TransferBudget;
  /** Bodies of HTTP produce requests. */
  readonly http: BytePool;
  /** No request waits for slabs. A request or response in a slab also counts in its own pool. */
  readonly slabs: SlabPool | undefined;
  /** The most records in a fetch response, apart from its first batch: a slow consumer must not fill the pool. */
  readonly fetchBytesMax: number;
  /** The most that one connection's responses count for, so that one client alone never makes others wait. */
  readonly countedResponseBytesMax: number;
  readonly #largeBytes: number;

  /** `onLarge` is called when a request takes or gives back several megabytes. */
  constructor(heapLimitBytes: number, onLarge?: () => void, slabs?: SlabPool) {
    this.slabs = slabs;
    const poolBytes = Math.min(POOL_BYTES_MAX, Math.floor(heapLimitBytes / 8));
    this.#largeBytes = poolBytes * LARGE_SHARE;
    this.fetchBytesMax = Math.floor(poolBytes / 4);
    this.countedResponseBytesMax = Math.floor(poolBytes / 2);
    this.requests = new BytePool("requests", poolBytes, onLarge);
    this.largeRequests = new BytePool("large_requests", poolBytes, onLarge);
    this.decoded = new BytePool("decoded", poolBytes, onLarge);
    this.largeDecoded = new BytePool("large_decoded", poolBytes, onLarge);
    this.responses = new BytePool("responses", poolBytes, onLarge);
    this.incoming = new TransferBudget(poolBytes);
    this.outgoing = new TransferBudget(poolBytes);
    this.http = new BytePool("http", poolBytes, onLarge);
  }

  get pools(): readonly BytePool[] {
    return [this.requests, this.largeRequests, this.decoded, this.largeDecoded, this.responses, this.http];
  }

  /** The requests that wait for a pool, or for its transfer budget. */
  waiterCountOf(pool: BytePool): number {
    return pool.waiterCount + (this.#transfersOf(pool)?.waiterCount ?? 0);
  }

  #transfersOf(pool: BytePool): TransferBudget | null {
    if (pool === this.requests) return this.incoming;
    return pool === this.responses ? this.outgoing : null;
  }

  /** The pool for the bytes of a request of this size. */
  poolForFrame(bytes: number): BytePool {
    return bytes > this.#largeBytes ? this.largeRequests : this.requests;
  }

  /** The pool for a request that needs this much heap once it is decoded. */
  poolForDecoded(bytes: number): BytePool {
    return bytes > this.#largeBytes ? this.largeDecoded : this.decoded;
  }

  addMetrics(metrics: Metrics): void {
    const byPool = (value: (pool: BytePool) => number) => () =>
      this.pools.map((pool) => ({ labels: { pool: pool.name }, value: value(pool) }));
    const withSlabs = (field: "usedBytes" | "limitBytes") => () => [
      ...byPool((pool) => pool[field])(),
      ...(this.slabs === undefined ? [] : [{ labels: { pool: "slabs" }, value: this.slabs[field] }]),
    ];
    metrics.gauge(
      "tidemark_request_memory_bytes",
      "Memory held by requests and responses in flight.",
      withSlabs("usedBytes"),
    );
    metrics.gauge(
      "tidemark_request_memory_limit_bytes",
      "Limit of the memory for requests and responses in flight. Above it, new requests wait, except for slabs.",
      withSlabs("limitBytes"),
    );
    metrics.gauge(
      "tidemark_request_memory_waiting_connections",
      "Connections that the broker does not read from until it has memory for their next request.",
      byPool((pool) => this.waiterCountOf(pool)),
    );
    metrics.countersOf(
      "tidemark_request_memory_exhausted_total",
      "Kafka requests that waited for memory, and HTTP requests that were rejected for lack of it.",
      byPool((pool) => pool.delayedCount + (this.#transfersOf(pool)?.delayedCount ?? 0)),
    );
  }
}
