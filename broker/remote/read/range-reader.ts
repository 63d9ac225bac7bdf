import type { Timer } from "#base/clock.ts";
import { NO_ITEMS } from "#base/empty.ts";
import { lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { MemoryPool } from "#base/memory-pool.ts";
import { isObjectStoreError, type ObjectStore } from "#ports/object-store.ts";
import type { RemoteRead } from "../../replication/remote-tier.ts";
import { isBadObjectError } from "../format/bad-object.ts";
import { abortedBetween } from "../format/footer-codec.ts";
import { batchesFrom, blockAt, readBlocks, spanFrom } from "./block-run.ts";
import { DownloadGate, type GateOptions } from "./download-gate.ts";
import { agreesWith } from "./manifest-cache.ts";
import { CachedRange, RangeCache, type RangeContent } from "./range-cache.ts";
import type { ReadReplica, SegmentCatalog, SegmentList } from "./segment-catalog.ts";

const MIB = 1024 * 1024;
/** A consumer waits for this download, so it is small. */
const REQUESTED_BYTES_MAX = MIB;
/** Read-ahead keeps this many downloads in flight, which hides the store's latency. */
const RANGES_AHEAD = 4;
const RANGE_BYTES_MAX = 4 * MIB;
/** Read-ahead starts after this many bytes in sequence, so a search or a single record causes none. */
const SEQUENTIAL_BYTES_MIN = 128 * 1024;
/** The part of the budget that read-ahead may fill. The rest is for consumers that wait. */
const READ_AHEAD_PART = 3 / 4;
/** Includes the downloads that wait for memory or the rate limit. */
const DOWNLOADS_MAX = 64;
const WAKE_MS = 20;
/** A failed download is repeated after this pause. */
const RETRY_MS = 500;
/** Clients repeat a failed fetch immediately. After this many errors they wait for the next attempt instead. */
const ERRORS_PER_FAILURE = 8;

/** The memory of one aborted transaction of a range. */
const ABORTED_BYTES = 100;

const PENDING: RemoteRead = { kind: "pending" };
const FAILED: RemoteRead = { kind: "failed" };

export interface RangeReaderOptions extends GateOptions {
  readonly store: ObjectStore;
  readonly logger: Logger;
}

interface Limits {
  readonly endOffset: Offset;
  readonly maxBytes: number;
}

/** Serves fetches from downloaded ranges, and starts the downloads that they need now or will need next. */
export class RangeReader<Replica extends ReadReplica> {
  readonly #options: RangeReaderOptions;
  readonly #catalog: SegmentCatalog<Replica>;
  readonly #cache: RangeCache<Replica>;
  readonly #gate: DownloadGate;
  /** The connection returns a block once it is sent (docs/adr/0015). */
  readonly #responses = new MemoryPool(MIB, 2);
  /** Replicas whose fetches could not start a download yet, in order of arrival. */
  readonly #deferred = new Set<Replica>();
  #wake: Timer | null = null;
  #downloads = 0;
  #isClosed = false;

  constructor(options: RangeReaderOptions, parts: { catalog: SegmentCatalog<Replica>; budgetBytes: number }) {
    this.#options = options;
    this.#catalog = parts.catalog;
    this.#cache = new RangeCache(options.clock, parts.budgetBytes);
    this.#gate = new DownloadGate(options);
  }

  get cachedBytes(): number {
    return this.#cache.reservedBytes;
  }

  admitDownload(sizeBytes: number): Promise<void> {
    return this.#gate.pass(sizeBytes, () => true);
  }

  read(replica: Replica, from: Offset, limits: Limits): RemoteRead {
    const { remote } = replica.log;
    if (this.#isClosed || remote === null || from >= remote.endOffset) return FAILED;
    for (let range = this.#cache.find(replica, from); range !== undefined; range = this.#cache.find(replica, from)) {
      const { content } = range;
      if (content.kind === "loading") {
        range.isRequested = true;
        return PENDING;
      }
      if (content.kind === "ready" && (content.agreedWith === remote || agreesWith(content.history, remote))) {
        content.agreedWith = remote;
        const endOffset = lowerOffset(limits.endOffset, remote.endOffset);
        return this.#serve(range, content, { from, endOffset, maxBytes: limits.maxBytes });
      }
      if (content.kind === "failed" && range.isRequested) {
        const result = this.#afterFailure(replica, content);
        if (result !== null) return result;
      }
      this.#cache.remove(range);
    }
    if (this.#downloads >= DOWNLOADS_MAX) return this.#defer(replica);
    const range = new CachedRange(replica, from);
    range.isRequested = true;
    void this.#download(range, { maxBytes: Math.min(limits.maxBytes, REQUESTED_BYTES_MAX), aheadBytes: 0 });
    return PENDING;
  }

  /** Null if the download may be repeated now. */
  #afterFailure(replica: Replica, failure: Extract<RangeContent, { kind: "failed" }>): RemoteRead | null {
    const { clock } = this.#options;
    const pauseMs = Math.ceil(failure.atMs + RETRY_MS - clock.monotonic());
    // A client that polls rarely gets the error too.
    if (failure.errorsSent++ < (pauseMs > 0 ? ERRORS_PER_FAILURE : 1)) return FAILED;
    if (pauseMs <= 0) return null;
    failure.retry ??= clock.after(pauseMs, () => {
      failure.retry = null;
      replica.notify();
    });
    return PENDING;
  }

  #serve(
    range: CachedRange<Replica>,
    { run, aborted }: Extract<RangeContent, { kind: "ready" }>,
    wanted: Limits & { readonly from: Offset },
  ): RemoteRead {
    const { start, end, nextOffset } = batchesFrom(run, wanted);
    if (range.sequentialBytes === 0) {
      range.sequentialBytes = this.#cache.find(range.owner, plusRecords(range.from, -1))?.sequentialBytes ?? 0;
    }
    const chunks = start === end ? NO_ITEMS : [this.#copyOf(run.bytes.subarray(start, end))];
    const unreadBytes = run.bytes.length - end;
    range.sequentialBytes += end - start;
    range.isConsumed = unreadBytes === 0 || nextOffset >= wanted.endOffset;
    this.#cache.touch(range);
    this.#gate.admit();
    this.#readAhead(range, { unreadBytes });
    const overlaps = ({ firstOffset, lastOffset }: (typeof aborted)[number]): boolean =>
      firstOffset < nextOffset && lastOffset >= wanted.from;
    return {
      kind: "records",
      chunks,
      aborted: aborted.length === 0 ? NO_ITEMS : aborted.filter(overlaps),
    };
  }

  /** A response may wait for a slow client, and must not keep a whole range alive outside the budget. */
  #copyOf(batches: Uint8Array): Uint8Array {
    const { blockBytes } = this.#responses;
    if (batches.length > blockBytes || batches.length < blockBytes / 4) return new Uint8Array(batches);
    const copy = this.#responses.take().subarray(0, batches.length);
    copy.set(batches);
    return copy;
  }

  /** The window doubles with the bytes read in sequence, up to the partition's share of the budget. */
  #readAhead(range: CachedRange<Replica>, { unreadBytes }: { unreadBytes: number }): void {
    if (range.sequentialBytes < SEQUENTIAL_BYTES_MIN) return;
    const shareBytes = (this.#cache.budgetBytes * READ_AHEAD_PART) / Math.max(1, this.#cache.demand.owners);
    const windowBytes = Math.min(2 * range.sequentialBytes, RANGES_AHEAD * RANGE_BYTES_MAX, shareBytes);
    // Each request costs CPU time and money, so a small window is not split.
    const maxBytes = Math.max(windowBytes / RANGES_AHEAD, Math.min(windowBytes, REQUESTED_BYTES_MAX));
    this.#extend(range, { maxBytes, aheadBytes: windowBytes - unreadBytes });
  }

  /** Starts the first missing download within `aheadBytes` after `range`. That download starts the next one. */
  #extend(range: CachedRange<Replica>, window: { maxBytes: number; aheadBytes: number }): void {
    const { owner } = range;
    let { aheadBytes } = window;
    let from = range.to;
    for (let next = this.#cache.find(owner, from); next !== undefined; next = this.#cache.find(owner, from)) {
      // It has failed, or its end is not known yet.
      if (next.reservedBytes === 0) return;
      aheadBytes -= next.reservedBytes;
      from = next.to;
    }
    const { maxBytes } = window;
    if (aheadBytes < maxBytes || from >= owner.log.localStart) return;
    if (this.#gate.hasWaiters || this.#deferred.size > 0 || this.#downloads >= DOWNLOADS_MAX / 2) return;
    if (this.#cache.demand.sizeBytes + maxBytes > this.#cache.budgetBytes * READ_AHEAD_PART) return;
    void this.#download(new CachedRange(owner, from), { maxBytes, aheadBytes });
  }

  /** Never rejects. It outlives the fetch that started it, so a slow download is not repeated. */
  async #download(range: CachedRange<Replica>, window: { maxBytes: number; aheadBytes: number }): Promise<void> {
    const { owner, from } = range;
    this.#downloads++;
    this.#cache.add(range);
    try {
      const load = (list: SegmentList) => this.#load(range, list, { ...window, from });
      range.content = await this.#catalog.withManifest(owner, load, from);
    } catch (error) {
      this.#cache.release(range);
      range.content = { kind: "failed", atMs: this.#options.clock.monotonic(), errorsSent: 0, retry: null };
      // Other consumers may wait for later offsets of the range. They start their own downloads.
      [range.from, range.to] = [from, plusRecords(from, 1)];
      this.#logFailure(owner, error);
    }
    this.#downloads--;
    if (this.#isClosed) return this.#cache.remove(range);
    this.#cache.touch(range);
    this.#gate.admit();
    if (range.isRequested) owner.notify();
  }

  async #load(
    range: CachedRange<Replica>,
    list: SegmentList,
    { from, maxBytes, aheadBytes }: { from: Offset; maxBytes: number; aheadBytes: number },
  ): Promise<RangeContent> {
    const { owner } = range;
    const { store } = this.#options;
    this.#cache.release(range);
    const segment = await this.#catalog.indexOf(owner, this.#catalog.segmentAt(owner, list, from));
    const { index } = segment;
    const { localStart } = owner.log;
    const span = spanFrom(index, {
      first: blockAt(index, from),
      maxBytes: Math.min(maxBytes, this.#options.bytesPerSecond()),
      // Above the local log start, the store replaces damaged local records.
      belowOffset: from < localStart ? localStart : index.endOffsets.at(-1)!,
    });
    [range.from, range.to] = [span.baseOffset, span.endOffset];
    const aborted = abortedBetween(index, range);
    const sizeBytes = span.sizeBytes + aborted.length * ABORTED_BYTES;
    await this.#gate.pass(span.sizeBytes, () => this.#cache.reserve(range, sizeBytes));
    this.#extend(range, { maxBytes, aheadBytes: aheadBytes - sizeBytes });
    const run = await readBlocks(store, segment, span);
    range.to = run.endOffset;
    const { tieringEpoch, cleanedEnd, endOffset, epochs } = list.manifest;
    const history = { tieringEpoch, cleanedEnd, endOffset, epochs };
    return { kind: "ready", run, aborted, history, agreedWith: list.remote };
  }

  #logFailure({ topic, partition }: Replica, error: unknown): void {
    if (this.#isClosed || isBadObjectError(error)) return;
    const why = isObjectStoreError(error) ? error.message : String(error);
    this.#options.logger.warn("cannot read from the object store", { topic, partition, why });
  }

  /** The replica's fetches poll again soon. A fetch that has ended leaves nothing behind. */
  #defer(replica: Replica): RemoteRead {
    this.#deferred.add(replica);
    this.#wakeLater();
    return PENDING;
  }

  #wakeLater(): void {
    this.#wake ??= this.#options.clock.after(WAKE_MS, () => {
      this.#wake = null;
      for (const replica of [...this.#deferred.values().take(DOWNLOADS_MAX - this.#downloads)]) {
        this.#deferred.delete(replica);
        replica.notify();
      }
      if (this.#deferred.size > 0) this.#wakeLater();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#wake?.cancel();
    this.#deferred.clear();
    this.#gate.close();
    this.#cache.close();
  }
}
