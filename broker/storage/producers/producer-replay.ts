import { higherOffset, type LeaderEpoch, lowerOffset, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import { type OffsetRanges, withRange } from "#base/offset-ranges.ts";
import { baseOffsetOf, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { placeBefore } from "../damage/indexed-place.ts";
import { surveySegment } from "../damage/segment-survey.ts";
import type { Segment } from "../segment.ts";
import type { SharedStorage } from "../shared-storage.ts";
import type { KnownProducers } from "./producer-rebuild.ts";
import type { AbortedTransaction, ProducerStates } from "./producer-state.ts";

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
  const feed = new ProducerFeed(log.known, log.nowMs);
  let readBytes = 0;
  for (const segment of log.segments) {
    const isLast = segment === log.segments.at(-1);
    const limit = log.endOffset ?? segment.endOffset;
    const endOffset = isLast ? limit : lowerOffset(limit, segment.endOffset);
    if (endOffset <= feed.next || !segment.isOnDisk) continue;
    const sizeBytes = isLast ? (log.endPosition ?? segment.writtenBytes) : segment.writtenBytes;
    const expected = { sizeBytes, endOffset, epochAt: (at: Offset) => log.epochs?.epochAt(at) ?? NO_EPOCH };
    const start = await placeBefore(shared, segment, higherOffset(feed.next, segment.baseOffset));
    const onBatch = (bytes: Uint8Array, at: number): void => {
      const aborted = feed.add(bytes, at);
      if (aborted !== null) log.onAborted?.(segment, aborted);
    };
    const onBlock = async (blockBytes: number): Promise<void> => void (readBytes += blockBytes);
    await shared.files.use(segment.path, { create: false }, (file) =>
      surveySegment(file, { start, expected }, { onBatch, onBlock }),
    );
    feed.skipTo(endOffset);
  }
  return { readBytes, skipped: feed.skipped };
}

/** Updates producer state with intact batches, in order, and notes the offsets that are missing between them. */
export class ProducerFeed {
  /** The first offset that the state does not have. */
  next: Offset;
  skipped: OffsetRanges = [];
  readonly #states: ProducerStates;
  readonly #nowMs: number;

  constructor({ states, upTo }: KnownProducers, nowMs: number) {
    this.next = upTo;
    this.#states = states;
    this.#nowMs = nowMs;
  }

  /** Returns the transaction that the batch aborts. */
  add(bytes: Uint8Array, at: number): AbortedTransaction | null {
    const lastOffset = lastOffsetOf(bytes, at);
    if (lastOffset < this.next) return null;
    this.skipTo(baseOffsetOf(bytes, at));
    this.next = plusRecords(lastOffset, 1);
    return this.#states.update(bytes, at, { lastOffset, nowMs: this.#nowMs });
  }

  skipTo(to: Offset): void {
    if (to <= this.next) return;
    this.#states.noteGap(this.next);
    this.skipped = withRange(this.skipped, { from: this.next, to });
    this.next = to;
  }
}
