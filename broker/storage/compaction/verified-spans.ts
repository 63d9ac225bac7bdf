import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { baseOffsetOf, lastOffsetOf, leaderEpochOf, producerIdOf } from "#protocol/records/record-batch.ts";

/** About 8 GiB of log, in a few MiB of heap. The second pass reads everything after them. */
const SPANS_MAX = 2 ** 15;
/** A span with more producers is not kept, so the second pass reads it. */
const PRODUCERS_MAX = 16;

/** Consecutive batches of one segment and one leader epoch, which the first pass has verified. */
export interface Span {
  readonly position: number;
  sizeBytes: number;
  readonly baseOffset: Offset;
  lastOffset: Offset;
  readonly leaderEpoch: LeaderEpoch;
  readonly producerIds: number[];
}

/**
 * What the second pass of a compaction needs to replace a span with a placeholder without reading it again, if all its
 * records turn out to be superseded.
 */
export class VerifiedSpans {
  readonly #byBaseOffset = new Map<Offset, Span>();
  #open: Span | null = null;

  /** Adds the verified batch at `at`, which follows the previous batch unless `end` was called in between. */
  add(bytes: Uint8Array, at: number, { position, sizeBytes }: { position: number; sizeBytes: number }): void {
    const [lastOffset, leaderEpoch] = [lastOffsetOf(bytes, at), leaderEpochOf(bytes, at)];
    if (this.#open?.leaderEpoch !== leaderEpoch) this.end();
    const baseOffset = baseOffsetOf(bytes, at);
    const span = (this.#open ??= { position, sizeBytes: 0, baseOffset, lastOffset, leaderEpoch, producerIds: [] });
    span.sizeBytes += sizeBytes;
    span.lastOffset = lastOffset;
    const { producerIds } = span;
    const producerId = producerIdOf(bytes, at);
    if (producerIds.length <= PRODUCERS_MAX && !producerIds.includes(producerId)) producerIds.push(producerId);
  }

  /** Ends the current span. Call it at the end of every segment at least. */
  end(): void {
    const span = this.#open;
    this.#open = null;
    if (span === null || span.producerIds.length > PRODUCERS_MAX || this.#byBaseOffset.size >= SPANS_MAX) return;
    this.#byBaseOffset.set(span.baseOffset, span);
  }

  /** The span that starts with the batch at this offset and file position; null if there is none. */
  startingAt(baseOffset: Offset, position: number): Span | null {
    const span = this.#byBaseOffset.get(baseOffset);
    return span?.position === position ? span : null;
  }
}
