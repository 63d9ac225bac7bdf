import type { BrokerId, Offset } from "#base/ids.ts";
import { type IsrState, maximalIsr } from "./isr-state.ts";

/**
 * The replicas whose log ends bound the high watermark: the maximal ISR, and `joining`, the followers that are caught
 * up and about to be proposed. Without `joining` the high watermark could keep running ahead of a replica, which then
 * never gets into the ISR.
 * Source: KIP-497.
 */
export function highWatermarkMembers(state: IsrState, joining: readonly BrokerId[]): readonly BrokerId[] {
  const members = maximalIsr(state);
  return joining.length === 0 ? members : [...members, ...joining.filter((broker) => !members.includes(broker))];
}

export interface HighWatermarkInput {
  readonly previous: Offset;
  /** The leader's own log end, as far as it may be acknowledged. */
  readonly leaderEnd: Offset;
  /** Log ends of the other members (`highWatermarkMembers`); null for one without an ack in this leader epoch. */
  readonly followerEnds: readonly (Offset | null)[];
  /** Size of the committed ISR, and the row's minIsr. */
  readonly isrSize: number;
  readonly minIsr: number;
}

/**
 * The offset below which every record is on all in-sync replicas. It does not advance while the ISR is below minIsr,
 * even for acks=1 records: an election among the remaining replicas must not lose what a consumer has read.
 *
 * @returns offset, exclusive; never below `previous`. Source: KIP-497, KIP-966.
 */
export function nextHighWatermark(input: HighWatermarkInput): Offset {
  if (input.isrSize < input.minIsr) return input.previous;
  let least = input.leaderEnd;
  for (const end of input.followerEnds) {
    if (end === null) return input.previous;
    if (end < least) least = end;
  }
  return least > input.previous ? least : input.previous;
}
