import type { BrokerId } from "#base/ids.ts";
import { changesAssignment } from "#contract/assignments.ts";
import { hasFailed, isDamaged } from "#contract/partition-damage.ts";
import { replicaShortageOf } from "#contract/removed-copies.ts";
import { removedBrokersOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { StallReason } from "#contract/stalled-moves.ts";
import { canReportEnd } from "../machine/offline-partitions.ts";
import { isDraining, isReplacing } from "../machine/planned-moves.ts";
import { isTargetInSync, targetOf } from "../machine/reassignment.ts";
import { hasLeader, isAlive, isDemoted, type State } from "../machine/state.ts";

export interface StallCause {
  readonly reason: StallReason;
  readonly broker?: BrokerId;
}

/** Why a running reassignment cannot complete; null if its row and the brokers' states show no obstacle. */
export function reassignmentObstacle(
  state: State,
  row: PartitionRow,
  isCopyPaused: (broker: BrokerId) => boolean,
): StallCause | null {
  if (!hasLeader(row)) return { reason: "NoLeader" };
  const target = targetOf(row);
  const hasNoSuccessor = row.removing.includes(row.leader) && target.every((broker) => isDemoted(state, broker));
  if (hasNoSuccessor) return { reason: "TargetDemoted", broker: target[0]! };
  if (isTargetInSync(row)) return null;
  for (const broker of target.filter((id) => !row.isr.includes(id))) {
    if (!changesAssignment(row) && !canReportEnd(state, row, broker)) return { reason: "ReplicaNeeded", broker };
    if (!isAlive(state, broker)) return { reason: "TargetDown", broker };
    if (hasFailed(row, broker)) return { reason: "TargetFailed", broker };
    if (isDemoted(state, broker)) return { reason: "TargetDemoted", broker };
    if (row.adding.includes(broker) && isCopyPaused(broker)) return { reason: "CopyPaused", broker };
  }
  return [row.leader, ...target].some((id) => isDamaged(row, id)) ? { reason: "RecordsDamaged" } : null;
}

/** Why a draining broker must keep its copy of a partition that has moved; null if no draining broker must. */
export function keptCopyObstacle(state: State, row: PartitionRow): StallCause | null {
  const mayBeNeeded = row.lossyEpoch !== undefined || row.awaitsSync !== undefined || replicaShortageOf(row) !== null;
  const broker = removedBrokersOf(row).find((id) => isDraining(state, id) && (mayBeNeeded || isAlive(state, id)));
  return broker === undefined ? null : { reason: "CopiesKept", broker };
}

function noSpareBroker(state: State): string {
  const down = [...state.brokers.values()].filter(({ isFenced, isDraining }) => isFenced && !isDraining);
  const demoted = state.brokers.values().find(({ demotion, isDraining }) => demotion !== undefined && !isDraining);
  if (down.length === 0 && demoted !== undefined) {
    return `broker ${demoted.id} is demoted, and every other broker already has a replica. End the demotion, or cancel`;
  }
  if (down.length === 0) return "every other broker already has a replica. Lower the replication factor, or cancel";
  const ids = down.map(({ id }) => id).sort((a, b) => a - b);
  return (
    `broker ${ids.join(", ")} is down, and every other broker already has a replica. ` +
    `Start or replace broker ${ids.join(", ")}, or cancel`
  );
}

/** Completes "The move is stalled: ", and says what to do. */
export function stallAdvice(state: State, { reason, broker }: StallCause): string {
  const drain = state.brokers.keys().some((id) => isReplacing(state, id)) ? "the volume replacement" : "the scale-down";
  switch (reason) {
    case "NoLeader":
      return "there is no leader to copy from. Start a broker that was in sync.";
    case "RecordsDamaged":
      return (
        "a replica has damaged records that are not repaired yet. Start the brokers that are down. If no intact " +
        "copy exists, `tidemark topics show` prints the command that skips the records."
      );
    case "TargetDown":
      return `broker ${broker} of the target assignment is down. Start or replace it, or cancel the reassignment.`;
    case "TargetDemoted":
      return `broker ${broker} of the target assignment is demoted. Repair it, end its demotion, or cancel the move.`;
    case "TargetFailed":
      return `writes fail on broker ${broker}. Check its log and its disk, or cancel the reassignment.`;
    case "ReplicaNeeded":
      return (
        "a replica that is no longer assigned stays until min.insync.replicas other replicas are in sync. " +
        `Start, repair or replace broker ${broker}.`
      );
    case "CopyPaused":
      return (
        `broker ${broker} has paused the copy, because its disk is nearly full. Expand the disk, delete records, or ` +
        "cancel the reassignment."
      );
    case "NoProgress":
      return (
        `the replica on broker ${broker} makes no progress. Raise the throttle above the produce rate, if one is ` +
        "set. Otherwise check the logs of that broker and of the leader."
      );
    case "NoSpareBroker":
      return `${noSpareBroker(state)} ${drain}.`;
    case "NoSpareNode":
      return "every spare broker shares a node with another replica. Add a broker on another node.";
    case "NoDiskSpace":
      return `no other broker has enough disk space. Expand the disks, delete records, or cancel ${drain}.`;
    case "PartitionLimit":
      return `every other broker is at its partition limit. Give the brokers more memory, or cancel ${drain}.`;
    case "PlanningFailed":
      return "the controller has no plan. Check its log, and that every running broker has a controller session.";
    case "CopiesKept":
      return (
        `broker ${broker} must keep its old copies until min.insync.replicas in-sync replicas have synced the ` +
        "records, and the copies are compared with the leader's log. Start the brokers that are down."
      );
  }
}
