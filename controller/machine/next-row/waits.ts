import { intactHolders, replicaShortageOf } from "#contract/removed-copies.ts";
import { hasRemovedCopies, isEligible, isRemoved, removedBrokersOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { hasLeader, type State } from "../state.ts";
import { hasObjectStore, usesStore } from "../tiering/store-location.ts";

interface RowStep {
  readonly before: PartitionRow;
  readonly after: PartitionRow;
  /** The leader has reported that the replicas of `before` have synced their logs. */
  readonly isTargetSynced: boolean;
}

/** The draft with the waits that a change makes necessary, whatever its cause. No other rule writes `awaitsSync`. */
export function withWaits(state: State, step: RowStep): PartitionRow {
  const row: PartitionRow = needsStoreCheck(state, step) ? { ...step.after, awaitsStore: true } : step.after;
  if (needsSync(step)) return { ...row, awaitsSync: true };
  if (row.awaitsSync === undefined) return row;
  const { awaitsSync: _, ...rest } = row;
  return rest;
}

/**
 * A leader of a tiered topic that comes from outside the ISR and ELR may lack records that the object store has. Later
 * elections keep `awaitsStore` until a leader has checked.
 */
function needsStoreCheck(state: State, { before, after }: RowStep): boolean {
  if (!hasLeader(after) || after.awaitsRestore === true) return false;
  const isLossy = after.lossyEpoch !== undefined && after.lossyEpoch > before.leaderEpoch;
  // The winner of a clean log comparison has every record of an ELR member.
  const isFromOutside = isLossy || (hasLeader(before) && !isEligible(before, after.leader));
  return isFromOutside && usesStore(state.topics.get(after.topicId)) && hasObjectStore(state);
}

/** Whether removed brokers must keep their copies until the leader reports a sync of the next row's replicas. */
function needsSync({ before, after, isTargetSynced }: RowStep): boolean {
  if (!hasRemovedCopies(after)) return false;
  if (before.awaitsSync === true && !isTargetSynced) return true;
  // Records are committed up to the moment of a removal, and no sync precedes a cancellation.
  if (removedBrokersOf(after).some((broker) => !isRemoved(before, broker))) return true;
  // A sync of fewer than min ISR replicas is not enough.
  if (replicaShortageOf(after) !== null) return true;
  // The last sync did not cover a replica that has joined the ISR since, or was repaired or compared.
  const synced = intactHolders(before);
  return intactHolders(after).some((broker) => !synced.includes(broker));
}
