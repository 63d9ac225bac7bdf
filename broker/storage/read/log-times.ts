import { isTidemarkError } from "#base/errors.ts";
import { higherOffset, type LeaderEpoch, lowerOffset, type Offset, plusRecords, type TimestampMs } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  batchPositions,
  isMaxTimestampWrong,
  lastOffsetOf,
  leaderEpochOf,
  newestTimestampOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { findByTimestamp } from "#protocol/records/record-search.ts";
import { expectedOf, fileOf, isDamageError } from "../damage/segment-inspector.ts";
import { zeroingUnreadable } from "../damage/segment-survey.ts";
import type { LogReader, ReadLog } from "./log-reader.ts";
import { missing } from "../files/open-files.ts";
import { noTimestamp, type Segment } from "../segment.ts";
import type { TimeEntry } from "../indexes/time-index.ts";

/** Small enough not to take a block of the pool. */
const SEARCH_BYTES = 128 * 1024;

/** The timestamps of a log's segments. The callers run in `runInterruptibly` or in `stable`. */
export interface TimedLog extends ReadLog {
  readonly reader: LogReader;
}

/** A record found by its timestamp. */
export interface FoundOffset {
  readonly offset: Offset;
  readonly timestampMs: TimestampMs;
  readonly leaderEpoch: LeaderEpoch;
}

/** The greatest timestamp of a segment; of its intact batches only, unless `isComplete`. */
export async function maxTimestampOf(log: TimedLog, segment: Segment): Promise<TimeEntry & { isComplete: boolean }> {
  const isComplete = await log.indexes.verifyTimes(segment);
  return { ...(segment.maxTimestamp ?? noTimestamp(segment.baseOffset)), isComplete };
}

/** The greatest timestamp according to the time index, which may be damaged. Reads one entry at most. */
export async function claimedTimestampOf(segment: Segment): Promise<TimestampMs> {
  if (segment.maxTimestamp === null) {
    const last = await segment.timeIndex.loadLast();
    segment.maxTimestamp ??= last ?? noTimestamp(segment.baseOffset);
  }
  return segment.maxTimestamp.timestampMs;
}

/** When the segment's file was written last, milliseconds since 1970. Null if that is not known. */
export async function modifiedMsOf({ folder }: TimedLog, segment: Segment): Promise<number | null> {
  if (!segment.isOnDisk) return null;
  try {
    const modifiedMs = await folder.shared.files.use(segment.path, { create: false }, (file) => file.modifiedMs());
    return modifiedMs === missing ? null : modifiedMs;
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return null;
  }
}

/** The greatest timestamp of the first batch; null if it is missing. Not verified: it must not justify a deletion. */
export async function firstTimestampOf({ folder }: TimedLog, segment: Segment): Promise<TimestampMs | null> {
  if (segment.writtenBytes < BATCH_HEADER_BYTES) return null;
  const header = new Uint8Array(BATCH_HEADER_BYTES);
  try {
    const length = await folder.shared.files.use(segment.path, { create: false }, (file) => file.read(header, 0));
    return length === header.length && baseOffsetOf(header, 0) === segment.baseOffset
      ? newestTimestampOf(header, 0)
      : null;
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return null;
  }
}

/**
 * Walks the written batches from the one that holds `from`, verified. The last view may reach beyond `to`. Throws
 * LOG_CORRUPT at a damaged range.
 */
export async function* batchesOf(
  log: TimedLog,
  segment: Segment,
  { from, to = segment.endOffset }: { from: Offset; to?: Offset },
): AsyncGenerator<Uint8Array> {
  const { endOffset } = expectedOf(log, segment);
  for (let next = from; next < endOffset && next < to;) {
    const [view] = await log.reader.read(segment, next, { endOffset, maxBytes: SEARCH_BYTES, verify: true });
    if (view === undefined) return;
    for (const at of batchPositions(view)) next = plusRecords(lastOffsetOf(view, at), 1);
    yield view;
  }
}

/** The greater of `known` and the timestamps of the batches that overlap [from, to). */
export async function newestIn(
  log: TimedLog,
  segment: Segment,
  at: { known: TimeEntry; from: Offset; to: Offset },
): Promise<TimeEntry> {
  let newest = at.known;
  for await (const view of batchesOf(log, segment, at)) {
    for (const position of batchPositions(view)) {
      if (baseOffsetOf(view, position) >= at.to) break;
      const timestampMs = newestTimestampOf(view, position);
      if (timestampMs > newest.timestampMs) newest = { timestampMs, offset: lastOffsetOf(view, position) };
    }
  }
  return newest;
}

/** Truncates a segment and its indexes to `end`. */
export async function truncateSegment(
  log: TimedLog,
  segment: Segment,
  end: { position: number; offset: Offset },
): Promise<void> {
  // Afterwards the stored checksums no longer describe the segment.
  await log.indexes.check(segment);
  // A read notices a vanished directory. An unreadable page must not prevent the truncation.
  await zeroingUnreadable(fileOf(log, segment)).read(new Uint8Array(1), 0);
  await log.folder.shared.files.use(segment.path, { create: true }, async (file) => {
    await file.truncate(end.position);
    // Otherwise a power loss could leave old batches between the new ones, where their sizes are equal.
    await file.sync();
  });
  const entry = await segment.offsetIndex.truncateTo(end.offset);
  // The time index has the greatest timestamp up to each entry of the offset index.
  const known = (await segment.timeIndex.truncateTo(end.offset)) ?? noTimestamp(segment.baseOffset);
  await segment.aborted?.truncateTo(end.offset);
  segment.cutBack({ sizeBytes: end.position, endOffset: end.offset });
  segment.maxTimestamp = known;
  if (!segment.areIndexesVerified) return;
  try {
    const from = entry?.offset ?? segment.baseOffset;
    segment.maxTimestamp = await newestIn(log, segment, { known, from, to: end.offset });
  } catch (error) {
    if (!isDamageError(error)) throw error;
    segment.indexState = "unverified";
  }
}

/** The first record from `from` on whose timestamp is at least `target`. Throws LOG_CORRUPT if it may be damaged. */
export async function offsetForTimestamp(
  log: TimedLog,
  { target, from }: { target: TimestampMs; from: Offset },
): Promise<FoundOffset | null> {
  for (const segment of segmentsFrom(log, from)) {
    const { timestampMs, isComplete } = await maxTimestampOf(log, segment);
    const unknownFrom = isComplete ? null : (damageIn(log, segment, from)?.from ?? null);
    if (timestampMs < target && unknownFrom === null) continue;
    const found = await findIn(log, segment, { target, from, unknownFrom });
    if (found !== null) return found;
  }
  return null;
}

export const segmentsFrom = ({ segments }: TimedLog, from: Offset): Segment[] =>
  segments.filter(({ baseOffset, endOffset }) => endOffset > higherOffset(baseOffset, from));

/** The first damaged range of the segment from offset `from` on. */
export function damageIn({ damage }: TimedLog, segment: Segment, from: Offset): OffsetRange | undefined {
  const range = damage.firstFrom(higherOffset(from, segment.baseOffset));
  return range !== undefined && range.from < segment.endOffset ? range : undefined;
}

/** `unknownFrom`: the time index lacks the timestamps of a damaged range that starts there. */
async function findIn(
  log: TimedLog,
  segment: Segment,
  { target, from, unknownFrom }: { target: TimestampMs; from: Offset; unknownFrom: Offset | null },
): Promise<FoundOffset | null> {
  const entry = await segment.timeIndex.lookupBefore(target);
  const indexed = entry === null ? segment.baseOffset : plusRecords(entry.offset, 1);
  const start = higherOffset(higherOffset(from, segment.baseOffset), lowerOffset(indexed, unknownFrom ?? indexed));
  for await (const view of batchesOf(log, segment, { from: start })) {
    for (const at of batchPositions(view)) {
      if (isOlder(view, at, target)) continue;
      const batch = view.subarray(at, at + sizeBytesOf(view, at));
      const found = await findByTimestamp(batch, { timestamp: target, from }, log.folder.shared.slices);
      if (found === undefined) continue;
      return { offset: found.offset, timestampMs: found.timestamp, leaderEpoch: leaderEpochOf(batch, 0) };
    }
  }
  return null;
}

/** Whether the header says that all records of a batch are older than `target`. */
const isOlder = (bytes: Uint8Array, at: number, target: TimestampMs): boolean =>
  newestTimestampOf(bytes, at) < target && !isMaxTimestampWrong(bytes, at);
