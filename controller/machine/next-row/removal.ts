import type { PartitionRow } from "#contract/rows.ts";
import { withFittingMinIsr } from "../min-isr.ts";
import { isTargetInSync } from "../reassignment.ts";
import { withoutReplicas } from "../standing/transitions.ts";
import type { State } from "../state.ts";
import { spareReplicasOf } from "../surplus-copies.ts";

/**
 * The draft without its spare surplus replicas, and with its reassignment completed if the entire target is in sync and
 * includes the leader. A departing leader transfers leadership first, so that no record sent with acks=1 is lost.
 * Removed brokers keep their copies until `keepReasonOf` permits the deletion.
 */
export function withoutSpareReplicas(
  state: State,
  draft: PartitionRow,
  { isTargetSynced }: { isTargetSynced: boolean },
): PartitionRow {
  const row = withoutReplicas(draft, spareReplicasOf(draft));
  // Without a sync, a power loss on the target could lose records of any age.
  const mayRemove = isTargetSynced || row.removing.length === 0;
  const isDone = mayRemove && isTargetInSync(row) && !row.removing.includes(row.leader);
  return isDone ? withFittingMinIsr(state, { ...withoutReplicas(row, row.removing), adding: [] }) : row;
}

/** Whether a review of the row would remove a replica or complete its reassignment. */
export function isRemovalDue(state: State, row: PartitionRow): boolean {
  const next = withoutSpareReplicas(state, row, { isTargetSynced: false });
  return next.removing.length < row.removing.length || next.adding.length < row.adding.length;
}
