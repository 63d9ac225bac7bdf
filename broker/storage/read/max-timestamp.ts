import { higherOffset, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import { batchPositions, lastOffsetOf, newestTimestampOf } from "#protocol/records/record-batch.ts";
import { damagedError } from "../damage/segment-inspector.ts";
import type { TimeEntry } from "../indexes/time-index.ts";
import { noTimestamp, type Segment } from "../segment.ts";
import {
  batchesOf,
  damageIn,
  type FoundOffset,
  maxTimestampOf,
  newestIn,
  segmentsFrom,
  type TimedLog,
} from "./log-times.ts";
import { MaxTimestampSearch, type TimeBounds } from "./max-timestamp-search.ts";

/** A segment of 1 GiB has at most 1,024 blocks. */
const BLOCK_BYTES = 1024 * 1024;

interface Block extends TimeBounds {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
}

/** The blocks of the segments that had to be scanned, so that a client that polls causes only one scan. */
const scans = new WeakMap<Segment, { readonly version: number; readonly blocks: readonly Block[] }>();

/** The first record in [from, to) with the greatest timestamp. Throws LOG_CORRUPT if it may be damaged. */
export async function offsetOfMaxTimestamp(log: TimedLog, { from, to }: OffsetRange): Promise<FoundOffset | null> {
  const bounds: (Block & { segment: Segment; newest: TimeEntry })[] = [];
  for (const segment of segmentsFrom(log, from)) {
    const range = { from: higherOffset(from, segment.baseOffset), to: lowerOffset(to, segment.endOffset) };
    if (range.from >= range.to) break;
    const newest = await newestBelow(log, segment, range);
    bounds.push({ baseOffset: range.from, endOffset: range.to, maxTimestampMs: newest.timestampMs, segment, newest });
  }
  const search = new MaxTimestampSearch({ from, to }, log.folder.shared.slices);
  for (const { segment, newest, baseOffset, endOffset } of search.candidates(bounds)) {
    const read = async (range: OffsetRange): Promise<void> => {
      for await (const view of batchesOf(log, segment, range)) await search.searchBatches(view);
    };
    if (newest.offset >= baseOffset) {
      await read({ from: newest.offset, to: plusRecords(newest.offset, 1) });
      if ((search.found?.timestampMs ?? -1) >= newest.timestampMs && search.found!.offset < endOffset) continue;
    }
    // The record that the time index names is gone, and the index does not list lower timestamps after it.
    for (const block of search.candidates(await blocksOf(log, segment, { from: baseOffset, to: endOffset }))) {
      await read({ from: higherOffset(block.baseOffset, baseOffset), to: block.endOffset });
    }
  }
  return search.found;
}

/** An upper bound for the timestamps in the range. It may belong to a batch below `from`. */
async function newestBelow(log: TimedLog, segment: Segment, { from, to }: OffsetRange): Promise<TimeEntry> {
  const newest = await maxTimestampOf(log, segment);
  const unknown = newest.isComplete ? undefined : damageIn(log, segment, from);
  if (unknown !== undefined) throw damagedError(log, unknown);
  if (newest.offset < to) return newest;
  // The time index has the greatest timestamp up to each entry of the offset index.
  const indexed = await segment.offsetIndex.lookup(plusRecords(to, -1));
  const known = (await segment.timeIndex.lastBelow(to)) ?? noTimestamp(segment.baseOffset);
  return await newestIn(log, segment, { known, from: higherOffset(from, indexed?.offset ?? from), to });
}

/** Blocks that cover the range, from the headers of its batches. */
async function blocksOf(log: TimedLog, segment: Segment, { from, to }: OffsetRange): Promise<Block[]> {
  const { version } = log.turns;
  const last = scans.get(segment);
  const earlier = last?.version === version ? last.blocks.filter(({ endOffset }) => endOffset > from) : [];
  const blocks = (earlier[0]?.baseOffset ?? from) <= from ? earlier : [];
  let baseOffset = blocks.at(-1)?.endOffset ?? from;
  let [endOffset, maxTimestampMs, sizeBytes] = [baseOffset, -1, 0];
  for await (const view of batchesOf(log, segment, { from: baseOffset, to })) {
    log.turns.checkInterrupt();
    for (const at of batchPositions(view)) {
      maxTimestampMs = Math.max(maxTimestampMs, newestTimestampOf(view, at));
      endOffset = plusRecords(lastOffsetOf(view, at), 1);
    }
    sizeBytes += view.length;
    if (sizeBytes < BLOCK_BYTES) continue;
    blocks.push({ baseOffset, endOffset, maxTimestampMs });
    [baseOffset, maxTimestampMs, sizeBytes] = [endOffset, -1, 0];
  }
  scans.set(segment, { version, blocks });
  return sizeBytes === 0 ? blocks : [...blocks, { baseOffset, endOffset, maxTimestampMs }];
}
