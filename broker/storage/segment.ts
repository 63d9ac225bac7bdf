import { type Offset, type TimestampMs, plusRecords } from "#base/ids.ts";
import { murmur2 } from "#base/murmur2.ts";
import { NO_ITEMS } from "#base/empty.ts";
import { AbortedIndex } from "./indexes/aborted-index.ts";
import type { Place } from "./damage/segment-survey.ts";
import { abortedIndexName, logName, segmentPaths } from "./files/file-names.ts";
import type { IndexFile } from "./indexes/index-file.ts";
import { OffsetIndex, OFFSET_ENTRY_BYTES } from "./indexes/offset-index.ts";
import type { AbortedTransaction } from "./producers/producer-state.ts";
import type { SharedStorage } from "./shared-storage.ts";
import { TIME_ENTRY_BYTES, type TimeEntry, TimeIndex } from "./indexes/time-index.ts";
import type { VerifiedRange } from "./read/verified-range.ts";
import { OFFSET_DELTA_MAX } from "./offset-delta.ts";

/** Index entries that may wait in memory before they are written: about 2 MB of log. */
const PENDING_ENTRIES_MAX = 512;

/** A batch's header as the segment needs it. */
export interface BatchPlace {
  readonly lastOffset: Offset;
  readonly maxTimestampMs: TimestampMs;
  readonly sizeBytes: number;
}

/**
 * `unchecked`: not yet compared with the stored checksums. `unverified`: the checksums are absent or do not match.
 * `incomplete`: rebuilding met a damaged range.
 */
export type IndexState = "unchecked" | "verified" | "unverified" | "incomplete";

/** When to roll, out of a LogConfig. */
export interface RollLimits {
  readonly segmentBytes: number;
  readonly segmentMs: number;
  readonly segmentJitterMs: number;
  readonly segmentIndexBytes: number;
}

/**
 * A stretch of the log in one `.log` file with its indexes. It knows what was appended, which may be more than what
 * the file holds: the writer moves `writtenBytes`, the syncer `syncedBytes`.
 */
export class Segment {
  readonly baseOffset: Offset;
  readonly path: string;
  readonly offsetIndex: OffsetIndex;
  readonly timeIndex: TimeIndex;
  /** Null while no transaction was aborted in this segment. */
  aborted: AbortedIndex | null = null;
  /** Offset after the last record appended. */
  endOffset: Offset;
  sizeBytes = 0;
  writtenBytes = 0;
  syncedBytes = 0;
  /** Whether the `.log` file was created. */
  isOnDisk: boolean;
  /** Greatest timestamp of the records and the last offset of its batch; −1 when none. Null: not looked up yet. */
  maxTimestamp: TimeEntry | null;
  /** Greatest timestamp of the first batch; −1 when it has none, null when there is no batch or it was not read. */
  firstTimestampMs: number | null = null;
  /** From when `max.compaction.lag.ms` counts for this segment; null until the cleaner has determined it. */
  dirtySinceMs: number | null = null;
  readonly #createdMs: number;
  #jitter: number | null = null;
  /** What was checked before it was written, and what was checked when it was read; null: nothing. */
  verifiedAtWrite: VerifiedRange | null = null;
  verifiedAtRead: VerifiedRange | null = null;
  /** Of `.index` and `.timeindex` together, and of `.txnindex` or its absence. See SegmentIndexes. */
  indexState: IndexState;
  abortedState: IndexState;
  /** Where intact batches resume after the gaps that were located, in order. */
  resumes: readonly Place[] = NO_ITEMS;
  /** The bytes of the file after its last batch; null until they were determined. */
  surplusBytes: number | null;
  /** Incremented by every truncation. */
  truncations = 0;
  /** Collects what is appended while the indexes are being rebuilt. */
  appended: { readonly batches: BatchPlace[]; readonly aborted: AbortedTransaction[] } | null = null;
  readonly #shared: SharedStorage;
  #bytesSinceEntry = 0;
  /** Below this position the page cache may hold bytes from the device instead of the bytes that were written. */
  #reloadedEnd = 0;

  constructor(
    shared: SharedStorage,
    options: {
      folder: string;
      baseOffset: Offset;
      endOffset: Offset;
      isNew: boolean;
      nowMs: number;
      /** Behind the files' names, of a segment that is not the log's yet. */
      suffix?: string;
      /** There is an index of aborted transactions already. */
      hasAborted?: boolean;
    },
  ) {
    const { folder, baseOffset, isNew, suffix = "" } = options;
    this.#shared = shared;
    this.baseOffset = baseOffset;
    this.endOffset = options.endOffset;
    const paths = segmentPaths(folder, baseOffset, suffix);
    this.path = paths.log;
    this.offsetIndex = new OffsetIndex(shared, paths.index, { baseOffset, isNew });
    this.timeIndex = new TimeIndex(shared, paths.timeIndex, { baseOffset, isNew });
    if (options.hasAborted === true) this.aborted = this.#abortedIndex({ isNew: false });
    this.isOnDisk = !isNew;
    this.indexState = isNew ? "verified" : "unchecked";
    this.abortedState = this.indexState;
    this.surplusBytes = isNew ? 0 : null;
    this.maxTimestamp = isNew ? noTimestamp(baseOffset) : null;
    this.#createdMs = options.nowMs;
  }

  /** The file was there already, with so many bytes. */
  found(sizeBytes: number): void {
    this.sizeBytes = sizeBytes;
    this.writtenBytes = sizeBytes;
    this.syncedBytes = sizeBytes;
  }

  get isEmpty(): boolean {
    return this.sizeBytes === 0;
  }

  /** Whether a Kafka client's fetch may skip the CRCs between two positions (docs/adr/0020). */
  isRecentlyVerified(from: number, to: number, nowMs: number): boolean {
    if (this.#shared.verifiesAllReads) return false;
    if (from >= this.#reloadedEnd && this.verifiedAtWrite?.holds(from, to, nowMs) === true) return true;
    return this.verifiedAtRead?.holds(from, to, nowMs) === true;
  }

  /** Applies to the whole file: the kernel reads ahead, so later reads find unverified bytes in the page cache. */
  noteCacheMiss(): void {
    this.#reloadedEnd = this.writtenBytes;
    this.verifiedAtRead = null;
  }

  get areIndexesVerified(): boolean {
    return this.indexState === "verified" && !this.offsetIndex.file.isDamaged && !this.timeIndex.file.isDamaged;
  }

  get isAbortedVerified(): boolean {
    return this.abortedState === "verified" && this.aborted?.file.isDamaged !== true;
  }

  /** Whether something was written, or cut, since the last sync. */
  get isUnsynced(): boolean {
    return this.isOnDisk && this.syncedBytes < this.writtenBytes;
  }

  /**
   * Whether a batch must go into a new segment. Source: segment.bytes, segment.ms, segment.jitter.ms,
   * segment.index.bytes.
   */
  mustRollFor(batch: BatchPlace, now: { limits: RollLimits; nowMs: number; pendingBytes: number }): boolean {
    const held = this.sizeBytes + now.pendingBytes;
    if (held === 0) return false;
    if (held + batch.sizeBytes > now.limits.segmentBytes) return true;
    if (batch.lastOffset - this.baseOffset > OFFSET_DELTA_MAX) return true;
    if (this.#ageMs(batch.maxTimestampMs, now.nowMs) > this.#longestMs(now.limits)) return true;
    return this.#isIndexFull(now.limits.segmentIndexBytes);
  }

  /** Segments that were begun together end apart: each takes a part of the jitter that follows from its own name. */
  #longestMs({ segmentMs, segmentJitterMs }: RollLimits): number {
    if (segmentJitterMs === 0) return segmentMs;
    this.#jitter ??= (murmur2(new TextEncoder().encode(this.path)) >>> 0) / 2 ** 32;
    return segmentMs - Math.floor(this.#jitter * Math.min(segmentJitterMs, segmentMs));
  }

  #ageMs(newestMs: number, nowMs: number): number {
    if (this.firstTimestampMs !== null && this.firstTimestampMs >= 0 && newestMs >= 0) {
      return newestMs - this.firstTimestampMs;
    }
    return nowMs - this.#createdMs;
  }

  #isIndexFull(segmentIndexBytes: number): boolean {
    const { offsetIndex, timeIndex } = this;
    return (
      (offsetIndex.file.isLoaded && (offsetIndex.file.count + 1) * OFFSET_ENTRY_BYTES > segmentIndexBytes) ||
      (timeIndex.file.isLoaded && (timeIndex.file.count + 2) * TIME_ENTRY_BYTES > segmentIndexBytes)
    );
  }

  /** Notes a batch as appended behind all others: sizes, timestamps, and now and then an index entry. */
  note(batch: BatchPlace, indexIntervalBytes: number): void {
    if (this.sizeBytes === 0) this.firstTimestampMs = batch.maxTimestampMs;
    this.index(batch, { position: this.sizeBytes, indexIntervalBytes });
    this.appended?.batches.push(batch);
    this.sizeBytes += batch.sizeBytes;
    this.endOffset = plusRecords(batch.lastOffset, 1);
  }

  /** The index part of `note`, for rebuilding the indexes of a segment that holds the batch already. */
  index(batch: BatchPlace, at: { position: number; indexIntervalBytes: number }): void {
    if (this.maxTimestamp === null || batch.maxTimestampMs > this.maxTimestamp.timestampMs) {
      this.maxTimestamp = { timestampMs: batch.maxTimestampMs, offset: batch.lastOffset };
    }
    if (this.#bytesSinceEntry > at.indexIntervalBytes) {
      this.offsetIndex.append({ offset: batch.lastOffset, position: at.position });
      this.timeIndex.maybeAppend(this.maxTimestamp);
      this.#bytesSinceEntry = 0;
    }
    this.#bytesSinceEntry += batch.sizeBytes;
  }

  #abortedIndex(options: { isNew: boolean }): AbortedIndex {
    const path = this.path.replace(logName(this.baseOffset), abortedIndexName(this.baseOffset));
    return new AbortedIndex(this.#shared, path, options);
  }

  /** Notes a transaction whose marker was appended here. */
  noteAborted(aborted: AbortedTransaction): void {
    this.aborted ??= this.#abortedIndex({ isNew: true });
    this.aborted.append(aborted);
    this.appended?.aborted.push(aborted);
  }

  /** Replaces the entries of `.txnindex`. */
  replaceAborted(entries: Uint8Array): void {
    if (entries.length > 0) this.aborted ??= this.#abortedIndex({ isNew: true });
    this.aborted?.file.replace(entries);
  }

  /** Empties the indexes of offsets and times, to be rebuilt. */
  clearIndexes(): void {
    this.maxTimestamp = noTimestamp(this.baseOffset);
    this.#bytesSinceEntry = 0;
    this.offsetIndex.file.clear();
    this.timeIndex.clear();
  }

  /** Goes back to `sizeBytes` bytes that end at `endOffset`; the caller cuts file and indexes. */
  cutBack(to: { sizeBytes: number; endOffset: Offset }): void {
    this.sizeBytes = to.sizeBytes;
    this.writtenBytes = Math.min(this.writtenBytes, to.sizeBytes);
    // The cut itself is not synced: until it is, a power cut may bring the old bytes back.
    this.syncedBytes = Math.min(this.syncedBytes, to.sizeBytes - 1);
    this.verifiedAtWrite?.cutTo(to.sizeBytes);
    this.verifiedAtRead?.cutTo(to.sizeBytes);
    this.#reloadedEnd = Math.min(this.#reloadedEnd, to.sizeBytes);
    this.truncations++;
    if (this.surplusBytes !== null) this.surplusBytes = 0;
    if (this.resumes.length > 0) this.resumes = this.resumes.filter(({ offset }) => offset <= to.endOffset);
    this.endOffset = to.endOffset;
    this.#bytesSinceEntry = 0;
    if (to.sizeBytes > 0) return;
    this.firstTimestampMs = null;
    this.dirtySinceMs = null;
  }

  /** Puts the greatest timestamp into the time index, as the last entry of a segment that is left or closed. */
  seal(): void {
    if (this.maxTimestamp !== null && this.maxTimestamp.timestampMs >= 0) this.timeIndex.maybeAppend(this.maxTimestamp);
    for (const file of this.indexFiles) file.isGrowing = false;
  }

  get indexFiles(): readonly IndexFile[] {
    const { offsetIndex, timeIndex, aborted } = this;
    return aborted === null ? [offsetIndex.file, timeIndex.file] : [offsetIndex.file, timeIndex.file, aborted.file];
  }

  /** Too many entries wait in memory. */
  get mustPersistIndexes(): boolean {
    return this.offsetIndex.file.pendingCount >= PENDING_ENTRIES_MAX;
  }

  async persistIndexes(): Promise<void> {
    for (const file of this.indexFiles) await file.persist();
  }

  get areIndexesUnsynced(): boolean {
    return this.indexFiles.some((file) => file.isUnsynced);
  }

  async syncIndexes(): Promise<void> {
    for (const file of this.indexFiles) await file.sync();
  }
}

export const noTimestamp = (baseOffset: Offset): TimeEntry => ({ timestampMs: -1 as TimestampMs, offset: baseOffset });

/** Of segments in order, the one that holds `offset`; undefined when it lies below all. */
export function segmentHolding(segments: readonly Segment[], offset: Offset): Segment | undefined {
  let low = 0;
  let high = segments.length - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    if (segments[middle]!.baseOffset <= offset) low = middle + 1;
    else high = middle - 1;
  }
  return segments[high];
}
