import { higherOffset, type LeaderEpoch, lowerOffset, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import { type OffsetRanges, withRange } from "#base/offset-ranges.ts";
import { baseOffsetOf, lastOffsetOf } from "../../wire/record-batch.ts";
import { placeBefore } from "../damage/indexed-place.ts";
import { surveySegment } from "../damage/segment-survey.ts";
import type { Segment } from "../segment.ts";
import type { SharedStorage } from "../shared-storage.ts";
import type { KnownProducers } from "./producer-rebuild.ts";
import type { AbortedTransaction } from "./producer-state.ts";

export interface ProducerReplay {
  readonly segments: readonly Segment[];
  readonly known: KnownProducers;
  readonly nowMs: number;
  /** Omitted: leader epochs are not checked. */
  readonly epochs?: { epochAt(offset: Offset): LeaderEpoch };
  /** In the last segment, only the batches before this position are read. */
  readonly endPosition?: number;
  /** A batch boundary up to which everything is written. Omitted: the end of the last segment. */
  readonly endOffset?: Offset;
  /** Called for each transaction that is aborted before the first gap, with the segment that has its marker. */
  readonly onAborted?: (segment: Segment, aborted: AbortedTransaction) => void;
}

/**
 * Reads the intact batches at and above `known.upTo` into `known.states`. Resolves to the damaged ranges that it had to
 * skip; the first of them becomes the gap of the state.
 */
export async function replayProducers(
  shared: SharedStorage,
  log: ProducerReplay,
): Promise<{ readBytes: number; skipped: OffsetRanges }> {
  const { states, upTo } = log.known;
  let readBytes = 0;
  let skipped: OffsetRanges = [];
  let next = upTo;
  const skipTo = (to: Offset): void => {
    if (to <= next) return;
    states.noteGap(next);
    skipped = withRange(skipped, { from: next, to });
    next = to;
  };
  for (const segment of log.segments) {
    const isLast = segment === log.segments.at(-1);
    const limit = log.endOffset ?? segment.endOffset;
    const endOffset = isLast ? limit : lowerOffset(limit, segment.endOffset);
    if (endOffset <= next || !segment.isOnDisk) continue;
    const sizeBytes = isLast ? (log.endPosition ?? segment.writtenBytes) : segment.writtenBytes;
    const expected = { sizeBytes, endOffset, epochAt: (at: Offset) => log.epochs?.epochAt(at) ?? NO_EPOCH };
    const start = await placeBefore(shared, segment, higherOffset(next, segment.baseOffset));
    const onBatch = (bytes: Uint8Array, at: number): void => {
      const lastOffset = lastOffsetOf(bytes, at);
      if (lastOffset < next) return;
      skipTo(baseOffsetOf(bytes, at));
      next = plusRecords(lastOffset, 1);
      const aborted = states.update(bytes, at, { lastOffset, nowMs: log.nowMs });
      if (aborted !== null) log.onAborted?.(segment, aborted);
    };
    const onBlock = async (blockBytes: number): Promise<void> => void (readBytes += blockBytes);
    await shared.files.use(segment.path, { create: false }, (file) =>
      surveySegment(file, { start, expected }, { onBatch, onBlock }),
    );
    skipTo(endOffset);
  }
  return { readBytes, skipped };
}
