import type { BrokerId } from "#base/ids.ts";
import { lossResultOf, pendingCheckOf, possibleLoss } from "#contract/loss-check.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";

/** Records each new `lossyEpoch`, and ends a check whose awaited replica was removed or is damaged. */
export function withCurrentLossCheck(before: PartitionRow, row: PartitionRow): PartitionRow {
  const { lossyEpoch, lossCheck } = row;
  if (lossyEpoch !== undefined && lossyEpoch !== before.lossyEpoch && lossCheck === before.lossCheck) {
    return { ...row, lossCheck: possibleLoss(lossyEpoch) };
  }
  if (!("lossCheck" in row)) return row;
  if (lossCheck === undefined) {
    const { lossCheck: _, ...rest } = row;
    return rest;
  }
  const isUseless = (broker: BrokerId): boolean => !row.replicas.includes(broker) || isDamaged(row, broker);
  const isOver =
    lossResultOf(row) !== lossCheck.result || pendingCheckOf(row)?.awaited.some(({ broker }) => isUseless(broker));
  return isOver === true ? { ...row, lossCheck: possibleLoss(lossyEpoch ?? lossCheck.leaderEpoch) } : row;
}
