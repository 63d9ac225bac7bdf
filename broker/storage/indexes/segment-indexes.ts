import { isTidemarkError } from "#base/errors.ts";
import { lowerOffset, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import { NO_BYTES, NO_ITEMS } from "#base/empty.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import { noTimestamp, type Segment } from "../segment.ts";
import {
  beginsWith,
  EMPTY_CHECKSUM,
  loadIndexChecksums,
  matchesAborted,
  matchesIndexes,
  type SegmentChecksums,
  storeIndexChecksums,
} from "./index-checksums.ts";
import { IndexRebuild, type RebuiltLog } from "./index-rebuild.ts";

/** A segment of this size without an index entry has lost its `.index`. */
const UNINDEXED_BYTES_MAX = 1024 * 1024;
/** A log with at most this many segments reads its checksum file again instead of keeping it in memory. */
const UNCACHED_SEGMENTS_MAX = 4;

/** The state of a log's index checks. Created at first use, so that idle logs use no memory for it. */
class Checks {
  /** The content of the checksum file, by base offset. */
  stored: Promise<Map<Offset, SegmentChecksums>> | null = null;
  /** The end of the last queued write of the checksum file; null if none is queued. */
  storing: Promise<unknown> | null = null;
  /** The end of the last queued check or rebuild of each segment. */
  readonly busy = new Map<Segment, Promise<unknown>>();
  /** The damaged ranges at the last incomplete rebuild: another one is pointless until they change. */
  readonly triedWith = new WeakMap<Segment, OffsetRanges>();
}

/**
 * Decides whether the indexes of a log's segments can be used, and rebuilds them otherwise (docs/adr/0020). An index is
 * verified if this process derived it from the log, or if it matches its stored checksum. Callers must keep the log's
 * files from being swapped: they run in a turn of the log or in `stable`. `verifyTimes` and `verifyAborted` may read
 * a whole intact segment, so they can be interrupted (LogTurns.checkInterrupt).
 */
export class SegmentIndexes {
  readonly #log: RebuiltLog;
  /** Index entries below this offset were written by an earlier process. */
  readonly #inheritedEnd: Offset;
  /** Recovery could not derive index entries from these ranges. */
  readonly #damagedAtOpen: OffsetRanges;
  #lazyChecks: Checks | null = null;

  constructor(log: RebuiltLog, opened: { readonly recoveryPoint: Offset; readonly damaged?: OffsetRanges }) {
    this.#log = log;
    this.#inheritedEnd = opened.recoveryPoint;
    this.#damagedAtOpen = opened.damaged ?? NO_ITEMS;
    // Recovery creates an empty segment for lost records. Its empty indexes say nothing about them.
    for (const segment of log.segments) {
      if (segment.endOffset === segment.baseOffset) continue;
      segment.indexState = "unchecked";
      segment.abortedState = "unchecked";
    }
  }

  get #checks(): Checks {
    this.#lazyChecks ??= new Checks();
    return this.#lazyChecks;
  }

  #releaseIfIdle(): void {
    const { segments } = this.#log;
    const checks = this.#lazyChecks;
    if (checks === null || checks.storing !== null || checks.busy.size > 0) return;
    if (segments.length > UNCACHED_SEGMENTS_MAX) return;
    const isIncomplete = segments.some((one) => one.indexState === "incomplete" || one.abortedState === "incomplete");
    if (!isIncomplete) this.#lazyChecks = null;
  }

  /** Compares a segment's indexes with their stored checksums, once. Reads no records. */
  async check(segment: Segment): Promise<void> {
    if (segment.indexState !== "unchecked") return;
    await this.exclusively(segment, async () => {
      if (segment.indexState === "unchecked") await this.#check(segment);
    });
  }

  async #check(segment: Segment): Promise<void> {
    const stored = await this.#checksumsOf(segment);
    const { offsetIndex, timeIndex } = segment;
    const contents = { offsets: await offsetIndex.file.entries(), times: await timeIndex.file.entries() };
    // Entries beyond the end of a short file are right, and help to locate the gap.
    const isPlausible = (await offsetIndex.countSane(Number.POSITIVE_INFINITY)).isAll;
    const lacksEntries = contents.offsets.length === 0 && segment.sizeBytes > UNINDEXED_BYTES_MAX;
    const aborted = (await segment.aborted?.file.entries()) ?? NO_BYTES;
    segment.abortedState = stored !== null && matchesAborted(stored, aborted) ? "verified" : "unverified";
    const isWhole = stored?.endOffset === segment.endOffset;
    const isSame = stored !== null && isPlausible && matchesIndexes(stored, contents);
    const storedMax = stored?.indexes?.maxTimestamp;
    if (isWhole) segment.surplusBytes ??= 0;
    if (isSame && isWhole) segment.maxTimestamp = storedMax!;
    const isVerified = isSame && (segment.maxTimestamp?.timestampMs ?? -2) >= storedMax!.timestampMs;
    segment.indexState = isVerified ? "verified" : "unverified";
    // Reads confirm every entry that they use, so only an offset index that is certainly wrong delays them.
    // From the recovery point on, recovery may have indexed other batches than the process that stored the checksum.
    const checksum = isWhole && segment.endOffset < this.#inheritedEnd ? stored.indexes?.offsets : undefined;
    const isWrong = !isPlausible || lacksEntries || (checksum !== undefined && !beginsWith(contents.offsets, checksum));
    if (!isVerified && isWrong) offsetIndex.file.isDamaged = true;
  }

  /** Checksums that cover every entry which this process has not derived itself; null if there are none. */
  async #checksumsOf(segment: Segment): Promise<SegmentChecksums | null> {
    const { baseOffset } = segment;
    const stored = (await this.#stored()).get(baseOffset);
    if (stored !== undefined && this.#describes(stored, segment)) return stored;
    const indexes = { offsets: EMPTY_CHECKSUM, times: EMPTY_CHECKSUM, maxTimestamp: noTimestamp(baseOffset) };
    const empty = { baseOffset, endOffset: baseOffset, lastEpoch: NO_EPOCH, sizeBytes: 0 };
    return this.#describes(empty, segment) ? { ...empty, indexes, aborted: EMPTY_CHECKSUM } : null;
  }

  #describes(stored: Omit<SegmentChecksums, "indexes" | "aborted">, segment: Segment): boolean {
    const { endOffset, sizeBytes } = stored;
    if (endOffset > segment.endOffset || endOffset < lowerOffset(this.#inheritedEnd, segment.endOffset)) return false;
    if (endOffset > stored.baseOffset && stored.lastEpoch !== this.#lastEpoch(endOffset)) return false;
    if (endOffset === segment.endOffset) return sizeBytes === segment.sizeBytes;
    const wasSkipped = this.#damagedAtOpen.some(({ from, to }) => from < segment.endOffset && to > endOffset);
    return sizeBytes < segment.sizeBytes && !wasSkipped;
  }

  #lastEpoch(endOffset: Offset) {
    return this.#log.epochs.epochAt(plusRecords(endOffset, -1));
  }

  #stored(): Promise<Map<Offset, SegmentChecksums>> {
    const { shared, path } = this.#log.folder;
    this.#checks.stored ??= loadIndexChecksums(shared.disk, path).then(byBaseOffset);
    return this.#checks.stored;
  }

  /** Prepares the offset index for lookups whose results the caller confirms against the log. */
  async prepareOffsets(segment: Segment): Promise<void> {
    await this.check(segment);
    // Truncation needs the offset index itself.
    await this.#rebuildUnless(segment, () => !segment.offsetIndex.file.isDamaged, { isInterruptible: false });
  }

  /** False if the time index and `maxTimestamp` cover only the intact batches of a damaged segment. */
  async verifyTimes(segment: Segment): Promise<boolean> {
    await this.check(segment);
    const isDamaged = (): boolean =>
      segment.baseOffset < this.#log.damage.ignoredEnd ||
      (this.#log.damage.firstFrom(segment.baseOffset)?.from ?? Number.POSITIVE_INFINITY) < segment.endOffset;
    const isSettled = (): boolean =>
      segment.areIndexesVerified || (isDamaged() && this.#hasTried(segment, segment.indexState));
    await this.#rebuildUnless(segment, isSettled);
    return segment.areIndexesVerified;
  }

  /** False if `.txnindex` is not known to be complete, and a damaged range prevents its rebuild. */
  async verifyAborted(segment: Segment): Promise<boolean> {
    if (segment.endOffset > this.#log.abortedEnd) return false;
    await this.check(segment);
    const isSettled = (): boolean => segment.isAbortedVerified || this.#hasTried(segment, segment.abortedState);
    await this.#rebuildUnless(segment, isSettled);
    return segment.isAbortedVerified;
  }

  #hasTried(segment: Segment, state: Segment["indexState"]): boolean {
    return state === "incomplete" && this.#checks.triedWith.get(segment) === this.#log.damage.ranges;
  }

  async #rebuildUnless(segment: Segment, isSettled: () => boolean, { isInterruptible = true } = {}): Promise<void> {
    if (isSettled()) return;
    await this.exclusively(segment, async () => {
      if (isSettled()) return;
      const rebuild = await IndexRebuild.start(this.#log, segment, { foundBy: "index rebuild", isInterruptible });
      await rebuild.survey();
      await this.finish(rebuild);
    });
  }

  /** Completes a rebuild whose survey is done. Must run `exclusively`. */
  async finish(rebuild: IndexRebuild): Promise<void> {
    const { segment } = rebuild;
    const isInstalled = await rebuild.install();
    if (!isInstalled) return;
    this.#checks.triedWith.set(segment, this.#log.damage.ranges);
    try {
      await segment.syncIndexes();
      this.#log.folder.entriesChanged();
    } catch (error) {
      // The entries are in memory, and the next flush writes them or fails the log.
      if (!isTidemarkError(error)) throw error;
    }
    await this.store();
  }

  /** Runs `work` when no other check or rebuild of the segment does. */
  async exclusively<T>(segment: Segment, work: () => Promise<T>): Promise<T> {
    const { busy } = this.#checks;
    const result = busy.get(segment)?.then(work) ?? work();
    const done = result.catch(() => undefined); // the caller gets the error
    busy.set(segment, done);
    try {
      return await result;
    } finally {
      if (busy.get(segment) === done) busy.delete(segment);
      this.#releaseIfIdle();
    }
  }

  /** Stores the checksums after `changed` were synced. Those of unchecked segments stay as they are. */
  async afterSync(changed: readonly Segment[]): Promise<void> {
    try {
      for (const segment of changed) if (segment.isOnDisk) await this.check(segment);
    } catch (error) {
      // The records are synced, so an index that cannot be opened must not fail the log.
      if (!isTidemarkError(error)) throw error;
    }
    await this.store();
  }

  async store(): Promise<void> {
    const checks = this.#checks;
    const turn = checks.storing?.then(() => this.#store()) ?? this.#store();
    const done = turn.catch(() => undefined); // the caller gets the error
    checks.storing = done;
    try {
      await turn;
    } finally {
      if (checks.storing === done) checks.storing = null;
      this.#releaseIfIdle();
    }
  }

  async #store(): Promise<void> {
    const before = await this.#stored();
    const all = this.#log.segments
      .filter((segment) => segment.isOnDisk)
      .flatMap((segment) => this.#checksumsNow(segment) ?? before.get(segment.baseOffset) ?? []);
    if (JSON.stringify(all) === JSON.stringify([...before.values()])) return;
    this.#checks.stored = Promise.resolve(byBaseOffset(all));
    const { shared, path } = this.#log.folder;
    await storeIndexChecksums(shared.disk, path, all);
  }

  /** Null if none of the indexes is verified. */
  #checksumsNow(segment: Segment): SegmentChecksums | null {
    const { baseOffset, endOffset, sizeBytes, maxTimestamp } = segment;
    const offsets = segment.areIndexesVerified ? segment.offsetIndex.file.checksum : null;
    const times = offsets === null ? null : segment.timeIndex.file.checksum;
    const indexes = offsets && times && maxTimestamp && { offsets, times, maxTimestamp };
    const isComplete = segment.isAbortedVerified && endOffset <= this.#log.abortedEnd;
    const aborted = isComplete ? (segment.aborted === null ? EMPTY_CHECKSUM : segment.aborted.file.checksum) : null;
    // A stored size counts as verified.
    if ((indexes === null && aborted === null) || (segment.surplusBytes ?? 0) > 0) return null;
    return { baseOffset, endOffset, lastEpoch: this.#lastEpoch(endOffset), sizeBytes, indexes, aborted };
  }
}

const byBaseOffset = (all: readonly SegmentChecksums[]): Map<Offset, SegmentChecksums> =>
  new Map(all.map((one) => [one.baseOffset, one]));
