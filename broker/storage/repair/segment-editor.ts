import { TidemarkError } from "#base/errors.ts";
import { type Offset, plusRecords } from "#base/ids.ts";
import { NO_ITEMS } from "#base/empty.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import type { DiskFile } from "#ports/disk.ts";
import { BATCH_HEADER_BYTES, baseOffsetOf, lastOffsetOf, newestTimestampOf } from "#protocol/records/record-batch.ts";
import { readEndMarker } from "#protocol/records/end-marker.ts";
import type { LogCompaction } from "../compaction/log-compaction.ts";
import { writeDamagedRanges } from "../damage/log-damage.ts";
import type { Gap, Place } from "../damage/segment-survey.ts";
import { sizeAt } from "../damage/segment-verification.ts";
import { CLEANED_SUFFIX, indexNames, logName } from "../files/file-names.ts";
import type { LogCore } from "../log-core.ts";
import type { AbortedTransaction } from "../producers/producer-state.ts";
import { createSegment } from "../recovery/log-files.ts";
import type { Segment } from "../segment.ts";
import { keepAside } from "./quarantine.ts";
import { SegmentCopy, SEGMENT_BYTES_MAX } from "./segment-copy.ts";
import { unlessFull } from "../files/unless-full.ts";
import { OFFSET_DELTA_MAX } from "../offset-delta.ts";

/** The log was truncated, compacted or closed, or lost the segment: what the attempt has found is out of date. */
export class RepairOvertaken extends Error {}

/** Where the batches after the written ones belong. */
export interface Patched {
  readonly segment: Segment;
  readonly next: Place;
}

const bytesOf = (chunks: readonly Uint8Array[]): number => chunks.reduce((sum, { length }) => sum + length, 0);

/**
 * Stands for offsets that are still missing in the middle of a segment. A survey needs bytes to skip there, and the
 * base offset confirms the batch before them.
 */
function holeAt(offset: Offset): Uint8Array {
  const bytes = Buffer.alloc(BATCH_HEADER_BYTES);
  bytes.writeUInt32BE(Math.floor(offset / 2 ** 32), 0);
  bytes.writeUInt32BE(offset % 2 ** 32, 4);
  return bytes;
}

/**
 * Changes segment files during one repair attempt. A write in place touches only damaged bytes, and every other
 * change is one rename of a synced file, so a crash at any step loses no intact batch.
 */
export class SegmentEditor {
  /** The segments whose files were changed. */
  readonly changed = new Set<Segment>();
  /** A change was more than the original bytes in their original place. */
  hasReshaped = false;
  readonly #log: LogCore;
  readonly #compaction: LogCompaction;
  /** Their next edit adds or removes an abort marker. */
  readonly #outdatedAborted = new Set<Segment>();
  #cuts: number;

  constructor(log: LogCore, compaction: LogCompaction) {
    this.#log = log;
    this.#compaction = compaction;
    this.#cuts = compaction.cuts;
  }

  /** @throws RepairOvertaken */
  check(segment?: Segment): void {
    const log = this.#log;
    const isGone = segment !== undefined && !log.segments.includes(segment);
    if (isGone || log.isClosed || log.failure !== null || log.turns.isCutting || this.#cuts !== this.#compaction.cuts) {
      throw new RepairOvertaken();
    }
  }

  /** How many bytes the next `patch` of this gap should get, so that the segment stays within `segment.bytes`. */
  roomBytes(segment: Segment, gap: Gap): number {
    const { segmentBytes } = this.#log.config;
    if (gap.end.position < segment.sizeBytes || gap.start.position >= segmentBytes) return segmentBytes;
    return Math.max(segmentBytes, gap.end.position) - gap.start.position;
  }

  /**
   * Writes contiguous batches into a gap. They need not cover all of its offsets. `mayOverwrite`: false if a write in
   * place did not last.
   */
  async patch(
    segment: Segment,
    gap: Gap,
    { batches, mayOverwrite }: { batches: readonly Uint8Array[]; mayOverwrite: boolean },
  ): Promise<Patched> {
    const { start, end } = gap;
    const from = batches.length === 0 ? start.offset : baseOffsetOf(batches[0]!, 0);
    const to = batches.length === 0 ? end.offset : plusRecords(lastOffsetOf(batches.at(-1)!, 0), 1);
    await keepAside(this.#log.folder, { name: logName(segment.baseOffset), from: start.position, to: end.position });
    if (from < segment.baseOffset) return await this.#replaceFirst(segment, { gap, batches, from, to });
    const [hasLead, hasTrail] = [from > start.offset, to < end.offset];
    const chunks = [...(hasLead ? [holeAt(start.offset)] : []), ...batches];
    const next = { position: start.position + bytesOf(chunks), offset: to };
    const isExact = !hasLead && !hasTrail && next.position === end.position;
    const fits = isExact || (hasTrail && next.position + BATCH_HEADER_BYTES <= end.position);
    const isAtEnd = end.position >= segment.sizeBytes;
    this.hasReshaped ||= !isExact;
    if (!fits || !mayOverwrite) await this.close(segment);
    if (!fits && isAtEnd && (await this.#mustSplit(segment, start, next))) {
      const added = await this.#split(segment, start);
      const whole = { start: { position: 0, offset: start.offset }, end: { position: 0, offset: end.offset } };
      return await this.patch(added, whole, { batches, mayOverwrite });
    }
    await this.#compareAborted(segment, { from, to }, batches);
    if (mayOverwrite && (fits || (isAtEnd && end.position >= segment.sizeBytes))) {
      // The old bytes after the batches may confirm them, unless the batches have moved.
      const trail = fits && hasLead ? [holeAt(to)] : [];
      await this.#overwrite(segment, { position: start.position, chunks: [...chunks, ...trail], isLast: !fits });
    } else {
      const copy = new SegmentCopy(this.#log, segment);
      const trail = hasTrail ? [holeAt(to)] : [];
      await copy.using(async () => {
        await copy.replace({ from: start.position, to: end.position }, [...chunks, ...trail]);
        await this.swapIn(segment, copy);
      });
    }
    noteTimestamps(segment, batches);
    return { segment, next };
  }

  /** Turns the first bytes of a segment into a gap. They must not hold batches of this log. */
  async eraseStart(segment: Segment, sizeBytes: number): Promise<void> {
    await keepAside(this.#log.folder, { name: logName(segment.baseOffset), from: 0, to: sizeBytes });
    this.hasReshaped = true;
    await this.#overwrite(segment, { position: 0, chunks: [new Uint8Array(sizeBytes)], isLast: false });
  }

  /** Removes the bytes of a segment file beyond those that the log has appended. */
  async truncateGrowth(segment: Segment): Promise<void> {
    const { folder, logger } = this.#log;
    const extraBytes = (await sizeAt(folder.shared.disk, segment.path)) - segment.sizeBytes;
    if (extraBytes <= 0) return;
    await this.close(segment);
    await keepAside(folder, { name: logName(segment.baseOffset), from: segment.sizeBytes });
    await this.#edit(segment, () => this.#withFile(segment, (file) => file.truncate(segment.sizeBytes)));
    logger.warn("truncated a segment file that was longer than its batches", { path: segment.path, extraBytes });
  }

  /** Unless `.txnindex` lists exactly the abort markers among the batches, it must be rebuilt before its next use. */
  async #compareAborted(segment: Segment, range: OffsetRange, batches: readonly Uint8Array[]): Promise<void> {
    const markers = batches.filter((batch) => readEndMarker(batch, 0)?.isCommit === false);
    const listed = await this.#listedMarkers(segment, range);
    if (listed.join() === markers.map((marker) => baseOffsetOf(marker, 0)).join()) return;
    await this.close(segment);
    this.#outdatedAborted.add(segment);
  }

  async #listedMarkers(segment: Segment, range: OffsetRange): Promise<Offset[]> {
    const found: AbortedTransaction[] = [];
    await this.#log.turns.stable(async () => {
      this.check(segment);
      await segment.aborted?.find(range, found);
    });
    return found.map(({ lastOffset }) => lastOffset).filter((marker) => marker < range.to);
  }

  /** Rolls the log if `segment` is the active segment, whose size only the writer may change. */
  async close(segment: Segment): Promise<void> {
    this.check(segment);
    const log = this.#log;
    if (segment === log.active) {
      if (segment.endOffset === segment.baseOffset) throw new RepairOvertaken();
      log.roll();
      // The new segment's file is what tells recovery where this segment ends.
      const next = log.active;
      await log.whenWritten(segment.endOffset);
      await log.turns.run(async () => {
        this.check(next);
        await log.orFail(() => createSegment(log.folder, next));
      });
    }
    await log.whenWritten(segment.endOffset);
  }

  /** Replaces the file of a closed segment. The segment keeps its offsets and its `.txnindex`. */
  async swapIn(segment: Segment, copy: SegmentCopy): Promise<void> {
    const sizeBytes = await copy.finish();
    const { folder } = this.#log;
    this.hasReshaped = true;
    await this.#edit(segment, async () => {
      await this.#dropIndexes(segment);
      await folder.shared.files.forget(segment.path);
      await folder.renameDurably(copy.name, logName(segment.baseOffset));
      segment.found(sizeBytes);
    });
  }

  async #overwrite(segment: Segment, write: { position: number; chunks: Uint8Array[]; isLast: boolean }) {
    const { position, chunks, isLast } = write;
    const sizeBytes = position + bytesOf(chunks);
    if (sizeBytes > SEGMENT_BYTES_MAX) throw new TidemarkError("BAD_INPUT", `${segment.path} would exceed 2 GiB`);
    const isWritten = await this.#edit(segment, () =>
      this.#withFile(segment, async (file) => {
        // If the fsync fails, recovery finds these bytes by the stored ranges and writes them again.
        const { folder, damage } = this.#log;
        if (folder.hasUnstoredDamage) await unlessFull(writeDamagedRanges(folder, damage.ranges));
        if (!(await unlessFull(file.write(chunks, position)))) return false;
        if (!isLast) return true;
        await file.truncate(sizeBytes);
        segment.found(sizeBytes);
        return true;
      }),
    );
    if (!isWritten) throw new TidemarkError("DISK_FULL", `the disk has no space to repair ${segment.path}`);
  }

  /** Creates the file if it is missing, and syncs it after `work`. */
  async #withFile<T>(segment: Segment, work: (file: DiskFile) => Promise<T>): Promise<T> {
    const { folder } = this.#log;
    await folder.shared.files.use(segment.path, { create: true }, async () => undefined);
    const result = await folder.shared.files.useExisting(segment.path, async (file) => {
      const done = await work(file);
      await file.sync();
      return done;
    });
    folder.entriesChanged();
    await folder.syncEntries();
    return result;
  }

  async #mustSplit(segment: Segment, start: Place, next: Place): Promise<boolean> {
    if (start.offset === segment.baseOffset || start.offset >= segment.endOffset) return false;
    if (next.position > SEGMENT_BYTES_MAX || next.offset - 1 - segment.baseOffset > OFFSET_DELTA_MAX) return true;
    if (next.position <= Math.max(this.#log.config.segmentBytes, segment.sizeBytes)) return false;
    // A marker stays in the segment whose `.txnindex` lists it.
    return (await this.#listedMarkers(segment, { from: start.offset, to: segment.endOffset })).length === 0;
  }

  /** Ends a closed segment where its last gap starts. The rest of its offsets go to a new, empty segment. */
  async #split(segment: Segment, at: Place): Promise<Segment> {
    const log = this.#log;
    const added = log.folder.newSegment(at.offset, log.clock.now());
    await this.#edit(segment, async () => {
      await this.#withFile(segment, (file) => file.truncate(at.position));
      for (const name of indexNames(at.offset)) await log.folder.remove(name);
      await this.#withFile(added, async () => undefined);
      added.isOnDisk = true;
      added.indexState = "incomplete";
      added.abortedState = "incomplete";
      added.endOffset = segment.endOffset;
      segment.endOffset = at.offset;
      segment.found(at.position);
      log.segments = log.segments.toSpliced(log.segments.indexOf(segment) + 1, 0, added);
    });
    return added;
  }

  /** The first batch begins below the first segment, which recovery created at the log start offset. */
  async #replaceFirst(
    segment: Segment,
    { gap, batches, from, to }: { gap: Gap; batches: readonly Uint8Array[]; from: Offset; to: Offset },
  ): Promise<Patched> {
    const log = this.#log;
    await this.close(segment);
    const copy = new SegmentCopy(log, segment);
    const first = log.folder.newSegment(from, log.clock.now());
    await copy.using(async () => {
      await copy.replace({ from: 0, to: gap.end.position }, to < gap.end.offset ? [...batches, holeAt(to)] : batches);
      const sizeBytes = await copy.finish();
      const isReplaced = await this.#edit(segment, async () => {
        // The log may have been extended downwards since the batches were fetched.
        if (segment !== log.segments[0]) return false;
        await log.folder.renameDurably(copy.name, logName(from) + CLEANED_SUFFIX);
        await log.folder.swapIn(from, [segment]);
        first.isOnDisk = true;
        first.endOffset = segment.endOffset;
        first.found(sizeBytes);
        first.indexState = "incomplete";
        first.abortedState = "incomplete";
        log.replaced([segment], first);
        return true;
      });
      if (!isReplaced) throw new RepairOvertaken();
    });
    this.hasReshaped = true;
    this.changed.add(first);
    noteTimestamps(first, batches);
    return { segment: first, next: { position: bytesOf(batches), offset: to } };
  }

  /** Durably, so that no crash leaves old positions beside the new file. */
  async #dropIndexes(segment: Segment): Promise<void> {
    const { maxTimestamp } = segment;
    segment.clearIndexes();
    segment.maxTimestamp = maxTimestamp;
    await segment.syncIndexes();
  }

  /** Runs `work` while nothing else reads or changes the files. */
  async #edit<T>(segment: Segment, work: () => Promise<T>): Promise<T> {
    const log = this.#log;
    let result!: T;
    await log.turns.run(async () => {
      this.check(segment);
      // A compaction in progress has read the old file.
      this.#compaction.cutBegins();
      this.#cuts = this.#compaction.cuts;
      this.#compaction.cutTo(segment.baseOffset);
      this.changed.add(segment);
      await log.indexes.check(segment);
      await log.turns.swap(async () => {
        result = await log.orFail(work);
        // A verification in progress has read the old bytes.
        segment.truncations++;
        segment.resumes = NO_ITEMS;
        segment.indexState = "incomplete";
        if (this.#outdatedAborted.delete(segment)) segment.abortedState = "incomplete";
        segment.verifiedAtWrite = null;
        segment.verifiedAtRead = null;
        log.reader.reset();
        if (segment === log.active || segment.writtenBytes < segment.sizeBytes) return;
        log.tail.forget([segment]);
        log.aborted.forgetBelow(segment.endOffset);
      });
    });
    return result;
  }
}

/** Retention must not delete the segment by the timestamps that it had without these batches. */
function noteTimestamps(segment: Segment, batches: readonly Uint8Array[]): void {
  for (const batch of batches) {
    const timestampMs = newestTimestampOf(batch, 0);
    if (segment.maxTimestamp === null || timestampMs <= segment.maxTimestamp.timestampMs) continue;
    segment.maxTimestamp = { timestampMs, offset: lastOffsetOf(batch, 0) };
  }
}
