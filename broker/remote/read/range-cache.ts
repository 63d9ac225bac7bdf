import type { Clock, Timer } from "#base/clock.ts";
import { type Offset, plusRecords } from "#base/ids.ts";
import type { AbortedTransaction } from "../../storage/producers/producer-state.ts";
import type { RemoteState } from "../../storage/remote/remote-state.ts";
import { type BlockRun, freeRun } from "./block-run.ts";
import type { ManifestHistory } from "./manifest-cache.ts";

/** Records that a consumer has not read yet are not evicted for this long after their download or last use. */
const PROTECTED_MS = 1000;
/** A range that was not used for this long is removed, so an idle broker has none. */
const IDLE_MS = 10_000;
/**
 * A fetch with other records returns before the download ends, and its consumer may need this long for them: the
 * default of `max.poll.interval.ms`.
 */
const AWAITED_IDLE_MS = 300_000;
/** The part of the budget for ranges that were read to their end. Other consumers and share groups read them again. */
const CONSUMED_PART = 1 / 8;
/** Limits the number of small and failed ranges. */
const RANGES_MAX = 4096;

export type RangeContent =
  | { readonly kind: "loading" }
  | {
      readonly kind: "ready";
      readonly run: BlockRun;
      readonly aborted: readonly AbortedTransaction[];
      readonly history: ManifestHistory;
      /** The state that `history` is known to agree with. */
      agreedWith: RemoteState;
    }
  | { readonly kind: "failed"; readonly atMs: number; errorsSent: number; retry: Timer | null };

/** Offsets of one partition that are in memory, or are being downloaded. */
export class CachedRange<Owner> {
  readonly owner: Owner;
  /** Until the blocks are known, and after a failure, the range has only the offset that was asked for. */
  from: Offset;
  to: Offset;
  content: RangeContent = { kind: "loading" };
  /** 0 until the download is admitted. */
  reservedBytes = 0;
  /** The bytes that its consumer has read in sequence, including those of the preceding ranges. */
  sequentialBytes = 0;
  /** A consumer has asked for it. Otherwise it is read-ahead. */
  isRequested = false;
  isConsumed = false;
  usedMs = 0;

  constructor(owner: Owner, from: Offset) {
    this.owner = owner;
    this.from = from;
    this.to = plusRecords(from, 1);
  }
}

/** The downloaded ranges of all partitions, within one memory budget. */
export class RangeCache<Owner> {
  reservedBytes = 0;
  readonly budgetBytes: number;
  readonly #clock: Clock;
  /** Least recently used first. */
  readonly #ranges = new Set<CachedRange<Owner>>();
  readonly #byOwner = new Map<Owner, Set<CachedRange<Owner>>>();
  #sweep: Timer | null = null;

  constructor(clock: Clock, budgetBytes: number) {
    this.#clock = clock;
    this.budgetBytes = budgetBytes;
  }

  /** A range that contains `offset`; one that is ready, if there are several. */
  find(owner: Owner, offset: Offset): CachedRange<Owner> | undefined {
    let found: CachedRange<Owner> | undefined;
    for (const range of this.#byOwner.get(owner) ?? []) {
      if (offset < range.from || offset >= range.to) continue;
      if (range.content.kind === "ready") return range;
      if (found?.content.kind !== "loading") found = range;
    }
    return found;
  }

  add(range: CachedRange<Owner>): void {
    if (this.#ranges.size >= RANGES_MAX) this.#evict(() => this.#ranges.size >= RANGES_MAX);
    this.#byOwner.set(range.owner, (this.#byOwner.get(range.owner) ?? new Set<CachedRange<Owner>>()).add(range));
    this.touch(range);
    this.#sweepLater();
  }

  touch(range: CachedRange<Owner>): void {
    range.usedMs = this.#clock.monotonic();
    this.#ranges.delete(range);
    this.#ranges.add(range);
  }

  remove(range: CachedRange<Owner>): void {
    this.release(range);
    if (range.content.kind === "ready") freeRun(range.content.run);
    this.#ranges.delete(range);
    const ranges = this.#byOwner.get(range.owner);
    if (ranges?.delete(range) === true && ranges.size === 0) this.#byOwner.delete(range.owner);
  }

  release(range: CachedRange<Owner>): void {
    this.reservedBytes -= range.reservedBytes;
    range.reservedBytes = 0;
  }

  /** The memory that cannot be evicted now, and the number of partitions that use it. */
  get demand(): { readonly sizeBytes: number; readonly owners: number } {
    const nowMs = this.#clock.monotonic();
    const owners = new Set<Owner>();
    let sizeBytes = 0;
    for (const range of this.#ranges) {
      if (isEvictable(range, nowMs)) continue;
      owners.add(range.owner);
      sizeBytes += range.reservedBytes;
    }
    return { sizeBytes, owners: owners.size };
  }

  /** False if other ranges need the memory. A range above the budget gets its memory when it is the only one. */
  reserve(range: CachedRange<Owner>, sizeBytes: number): boolean {
    const nowMs = this.#clock.monotonic();
    const isFull = (): boolean => this.reservedBytes > 0 && this.reservedBytes + sizeBytes > this.budgetBytes;
    let keptBytes = 0;
    for (const other of [...this.#ranges].reverse()) {
      if (other.isConsumed && (keptBytes += other.reservedBytes) > this.budgetBytes * CONSUMED_PART) this.remove(other);
    }
    this.#evict((other) => isFull() && other.isConsumed);
    const isStale = (other: CachedRange<Owner>): boolean => other.reservedBytes > 0 && isEvictable(other, nowMs);
    this.#evict((other) => isFull() && isStale(other) && !isAwaited(other));
    this.#evict((other) => isFull() && isStale(other));
    if (isFull()) return false;
    range.reservedBytes = sizeBytes;
    this.reservedBytes += sizeBytes;
    return true;
  }

  #evict(isVictim: (range: CachedRange<Owner>) => boolean): void {
    for (const range of this.#ranges) if (range.content.kind !== "loading" && isVictim(range)) this.remove(range);
  }

  #sweepLater(): void {
    this.#sweep ??= this.#clock.after(IDLE_MS, () => {
      this.#sweep = null;
      const nowMs = this.#clock.monotonic();
      this.#evict((range) => nowMs - range.usedMs >= (isAwaited(range) ? AWAITED_IDLE_MS : IDLE_MS));
      if (this.#ranges.size > 0) this.#sweepLater();
    });
  }

  close(): void {
    this.#sweep?.cancel();
    for (const range of this.#ranges) {
      if (range.content.kind === "failed") range.content.retry?.cancel();
      this.remove(range);
    }
  }
}

/** A consumer has asked for the range, and has received neither its records nor its error. */
const isAwaited = ({ content, isRequested, sequentialBytes }: CachedRange<unknown>): boolean =>
  isRequested && (content.kind === "failed" ? content.errorsSent === 0 : sequentialBytes === 0);

const isEvictable = ({ content, isConsumed, usedMs }: CachedRange<unknown>, nowMs: number): boolean =>
  content.kind === "failed" || (content.kind === "ready" && (isConsumed || nowMs - usedMs >= PROTECTED_MS));
