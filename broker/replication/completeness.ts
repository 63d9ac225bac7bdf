import { type BrokerId, type LeaderEpoch, leaderEpoch, NO_EPOCH } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";

/*
 * A replica in the ISR or ELR has every committed record, unless its files lost some while the broker was down. An open
 * log cannot lose its end unnoticed. So from some leader epoch on, a running replica knows that a record which it lacks
 * was never committed. That epoch is its `completeFromEpoch`; −1 while there is none (docs/adr/0043).
 */

/** Whether a replica has every committed record of `epoch`. */
export const isCompleteIn = (epoch: LeaderEpoch, { completeFromEpoch }: { completeFromEpoch: LeaderEpoch }): boolean =>
  completeFromEpoch >= 0 && completeFromEpoch <= epoch;

/** `completeFromEpoch` of broker `me` after its replica got the row `next`. `current` is null before the first row. */
export function completeFromAfterRow(
  before: LeaderEpoch,
  { me, current, next }: { me: BrokerId; current: PartitionRow | null; next: PartitionRow },
): LeaderEpoch {
  if (!next.isr.includes(me) && !next.elr.includes(me)) return NO_EPOCH;
  if (before >= 0 && before <= next.leaderEpoch) return before;
  // The leader has compared the logs before it proposed this replica.
  const hasJoined = current?.leaderEpoch === next.leaderEpoch && !current.isr.includes(me) && next.isr.includes(me);
  return next.leader === me || hasJoined ? next.leaderEpoch : leaderEpoch(next.leaderEpoch + 1);
}
