import type { Offset } from "#base/ids.ts";
import type { TimeSlices } from "#base/time-slices.ts";
import {
  baseOffsetOf,
  batchPositions,
  lastOffsetOf,
  leaderEpochOf,
  newestTimestampOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { findMaxTimestamp } from "#protocol/records/record-search.ts";
import type { FoundOffset } from "./log-times.ts";

/** Of a segment, a block of batches or a batch, in either tier. */
export interface TimeBounds {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly maxTimestampMs: number;
}

/**
 * Finds the first record with the max timestamp in [from, to). An index or a batch header only gives an upper bound,
 * because its record may be outside the range, or compacted. So the search continues with lower bounds until none
 * exceeds its result.
 */
export class MaxTimestampSearch {
  readonly from: Offset;
  readonly to: Offset;
  /** The best record so far. */
  found: FoundOffset | null = null;
  readonly #slices: Pick<TimeSlices, "run">;

  constructor({ from, to }: { from: Offset; to: Offset }, slices: Pick<TimeSlices, "run">) {
    this.from = from;
    this.to = to;
    this.#slices = slices;
  }

  /** Of `parts` in offset order, those that may have a better record than `found`, highest bound first. */
  *candidates<Part extends TimeBounds>(parts: readonly Part[]): Generator<Part> {
    const visible = parts.filter(({ baseOffset, endOffset }) => endOffset > this.from && baseOffset < this.to);
    for (const part of visible.sort((one, other) => other.maxTimestampMs - one.maxTimestampMs)) {
      if (!this.#isBetter({ timestampMs: part.maxTimestampMs, offset: part.baseOffset })) return;
      yield part;
    }
  }

  /** Searches verified batches. Rejects with MalformedError. */
  async searchBatches(bytes: Uint8Array): Promise<void> {
    const batches = Array.from(batchPositions(bytes), (at) => ({
      ...{ at, baseOffset: baseOffsetOf(bytes, at), endOffset: lastOffsetOf(bytes, at) + 1 },
      maxTimestampMs: newestTimestampOf(bytes, at),
    }));
    for (const { at } of this.candidates(batches)) {
      const record = await findMaxTimestamp(bytes.subarray(at, at + sizeBytesOf(bytes, at)), this, this.#slices);
      if (record === undefined) continue;
      const found = { offset: record.offset, timestampMs: record.timestamp, leaderEpoch: leaderEpochOf(bytes, at) };
      if (this.#isBetter(found)) this.found = found;
    }
  }

  #isBetter(other: { timestampMs: number; offset: number }): boolean {
    const { timestampMs = -1, offset = -1 } = this.found ?? {};
    return other.timestampMs > timestampMs || (other.timestampMs === timestampMs && other.offset < offset);
  }
}
