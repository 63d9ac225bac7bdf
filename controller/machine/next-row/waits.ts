import { intactHolders, replicaShortageOf } from "#contract/removed-copies.ts";
import { hasRemovedCopies, isEligible } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { hasLeader, type State } from "../state.ts";
import { hasObjectStore, usesStore } from "../tiering/store-location.ts";

interface RowStep {
  readonly before: PartitionRow;
  readonly after: PartitionRow;
}

/** Starts the waits that a change makes necessary, whatever has caused the change. */
export function withWaits(state: State, step: RowStep): PartitionRow {
  let row = step.after;
  if (needsStoreCheck(state, step)) row = { ...row, awaitsStore: true };
  if (needsNewSync(step)) row = { ...row, awaitsSync: true };
  return row;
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

/**
 * Removed brokers keep their copies again if the partition is short of replicas, or has an intact in-sync replica that
 * the last sync did not cover.
 */
function needsNewSync({ before, after }: RowStep): boolean {
  if (!hasRemovedCopies(after) || after.awaitsSync === true) return false;
  const synced = intactHolders(before);
  return replicaShortageOf(after) !== null || intactHolders(after).some((broker) => !synced.includes(broker));
}
