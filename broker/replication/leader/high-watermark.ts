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

interface AckedEnds {
  /** The log end that a replica has acknowledged in this leader epoch; null if it has acknowledged none. */
  ackedEndOf(broker: BrokerId): Offset | null;
}

export interface HighWatermarkInput {
  readonly previous: Offset;
  /** See `highWatermarkMembers`. */
  readonly members: readonly BrokerId[];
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
export function nextHighWatermark(input: HighWatermarkInput, ends: AckedEnds): Offset {
  if (input.isrSize < input.minIsr) return input.previous;
  let least: Offset | null = null;
  for (const broker of input.members) {
    const end = ends.ackedEndOf(broker);
    if (end === null || end <= input.previous) return input.previous;
    if (least === null || end < least) least = end;
  }
  return least ?? input.previous;
}
