import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import { type OffsetRange, overlaps } from "#base/offset-ranges.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  isPlaceholder,
  lastOffsetOf,
  leaderEpochOf,
} from "#protocol/records/record-batch.ts";
import {
  type Gap,
  misplacedBatches,
  nextGap,
  type Place,
  type ReadableFile,
  unconfirmedBatches,
} from "../damage/segment-survey.ts";
import type { LogCore } from "../log-core.ts";
import { missing } from "../files/open-files.ts";
import type { Segment } from "../segment.ts";

/** After this many wrong index entries, a survey starts at the beginning of the segment. */
const INDEX_ENTRIES_TRIED = 4;
const NO_FILE: ReadableFile = { read: async () => 0 };

/** Ends a survey that has seen enough. */
class SurveyComplete extends Error {}

/** Contiguous intact batches of one segment. */
export interface IntactRun {
  /** Position of the first batch in the segment file. */
  readonly position: number;
  readonly batches: readonly Uint8Array[];
}

/**
 * Verified batches, starting with the batch that contains `from`; or the gap that contains `from`. At least one batch
 * is returned, however large. The caller holds `turns.stable`.
 */
export async function readIntact(
  log: LogCore,
  segment: Segment,
  { from, to, maxBytes }: OffsetRange & { maxBytes: number },
): Promise<IntactRun | Gap> {
  const batches: Uint8Array[] = [];
  let position = 0;
  let totalBytes = 0;
  let isFull = false;
  const gap = await survey(log, segment, {
    from,
    onBatch: (bytes, at, place) => {
      if (isFull || lastOffsetOf(bytes, at) < from) return;
      if (batches.length === 0) position = place.position;
      batches.push(bytes.slice(at, at + place.sizeBytes));
      totalBytes += place.sizeBytes;
      isFull = totalBytes >= maxBytes || lastOffsetOf(bytes, at) + 1 >= to;
    },
    isComplete: () => isFull,
    stopsAt: ({ end }) => end.offset > from || batches.length > 0,
  });
  return batches.length > 0 || gap === null ? { position, batches } : gap;
}

/**
 * The first gap of the segment that overlaps the range, or that has no offsets and touches the range. `start` is a
 * known place at or below `from`. The caller holds `turns.stable`.
 */
export async function findGap(
  log: LogCore,
  segment: Segment,
  { from, to, start }: OffsetRange & { start?: Place | undefined },
): Promise<Gap | null> {
  let isPast = false;
  const gap = await survey(log, segment, {
    from: plusRecords(from, from > segment.baseOffset ? -1 : 0),
    start,
    onBatch: (bytes, at) => void (isPast ||= baseOffsetOf(bytes, at) >= to),
    isComplete: () => isPast,
    stopsAt: (found) => found.end.offset > from || found.start.offset >= from,
  });
  return gap !== null && (gap.start.offset < to || gap.end.offset <= to) ? gap : null;
}

interface CheckedGap {
  readonly gap: Gap;
  /** Throws once the gap may be out of date. */
  readonly check: () => void;
}

/** The `unconfirmedBatches` of a gap, without deleted records. */
export function readUnconfirmed(
  log: LogCore,
  segment: Segment,
  { gap, check }: CheckedGap,
): AsyncGenerator<Uint8Array> {
  const find = (file: ReadableFile) => unconfirmedBatches(file, gap, (offset) => log.epochs.epochAt(offset));
  return readUndeleted(log, segment, { find, check });
}

/** The `misplacedBatches` of a gap of which the log has no intact copy, without deleted records. */
export async function* readMisplaced(
  log: LogCore,
  segment: Segment,
  { gap, check }: CheckedGap,
): AsyncGenerator<Uint8Array> {
  for await (const batch of readUndeleted(log, segment, { find: (file) => misplacedBatches(file, gap), check })) {
    const offsets = { from: baseOffsetOf(batch, 0), to: plusRecords(lastOffsetOf(batch, 0), 1) };
    const isInLog = offsets.to <= log.ends.logEnd && log.epochs.epochAt(offsets.from) === leaderEpochOf(batch, 0);
    if (!isInLog || log.damage.ranges.some((range) => overlaps(range, offsets))) yield batch;
  }
}

async function* readUndeleted(
  log: LogCore,
  segment: Segment,
  { find, check }: { find: (file: ReadableFile) => AsyncIterable<Uint8Array>; check: () => void },
): AsyncGenerator<Uint8Array> {
  const read: ReadableFile["read"] = (target, position) =>
    log.turns.stable(async () => {
      check();
      return await withFile(log, segment, (file) => file.read(target, position));
    });
  for await (const batch of find({ read })) {
    if (lastOffsetOf(batch, 0) >= log.ends.logStart && !isPlaceholder(batch, 0)) yield batch;
  }
}

interface Search {
  readonly from: Offset;
  readonly start?: Place | undefined;
  onBatch(bytes: Uint8Array, at: number, place: { position: number; sizeBytes: number }): void;
  isComplete(): boolean;
  stopsAt(gap: Gap): boolean;
}

async function survey(log: LogCore, segment: Segment, search: Search): Promise<Gap | null> {
  let start = search.start ?? (await placeBefore(log, segment, search.from));
  const expected = {
    sizeBytes: segment.writtenBytes,
    endOffset: lowerOffset(segment.endOffset, log.ends.writtenEnd),
    epochAt: (offset: Offset) => log.epochs.epochAt(offset),
  };
  const onBlock = async (): Promise<void> => {
    if (search.isComplete()) throw new SurveyComplete();
  };
  const hooks = { onBatch: search.onBatch, onBlock };
  return await withFile(log, segment, async (file) => {
    try {
      for (;;) {
        const gap = await nextGap(file, { start, expected }, hooks);
        if (gap === null || search.stopsAt(gap)) return gap;
        start = gap.end;
      }
    } catch (error) {
      if (error instanceof SurveyComplete) return null;
      throw error;
    }
  });
}

/** A file that is opened after its log was closed would stay open, and a new log in that directory would use it. */
export function assertOpen(log: LogCore): void {
  if (log.isClosed) throw new TidemarkError("REFUSED", `the log in ${log.folder.path} is closed`);
}

/** A missing segment file is read as an empty file. */
async function withFile<T>(log: LogCore, segment: Segment, work: (file: ReadableFile) => Promise<T>): Promise<T> {
  assertOpen(log);
  const result = await log.folder.shared.files.use(segment.path, { create: false }, work);
  return result === missing ? await work(NO_FILE) : result;
}

/** A batch at or below `offset` on which the offset index and the batch header agree. */
async function placeBefore(log: LogCore, segment: Segment, offset: Offset): Promise<Place> {
  try {
    for (let below = offset, tried = 0; tried < INDEX_ENTRIES_TRIED && below >= segment.baseOffset; tried++) {
      assertOpen(log);
      const entry = await segment.offsetIndex.lookup(below);
      if (entry === null) break;
      const header = new Uint8Array(BATCH_HEADER_BYTES);
      await withFile(log, segment, (file) => file.read(header, entry.position));
      const base = baseOffsetOf(header, 0);
      const isInside = entry.position < segment.writtenBytes && base > segment.baseOffset && base <= offset;
      if (isInside && lastOffsetOf(header, 0) === entry.offset) return { position: entry.position, offset: base };
      below = plusRecords(entry.offset, -1);
    }
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
  }
  return { position: 0, offset: segment.baseOffset };
}
