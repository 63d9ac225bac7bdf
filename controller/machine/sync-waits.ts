import { intactHolders, replicaShortageOf } from "#contract/removed-copies.ts";
import { hasRemovedCopies } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "./changes.ts";
import type { Decision } from "./decision.ts";
import { canSync } from "./reassignment.ts";
import { partitionOf, type State } from "./state.ts";

/**
 * Sets `awaitsSync` again wherever the decision leaves a partition with `removed` brokers short of replicas, or gives
 * it an intact in-sync replica that the last sync did not cover. Brokers of version 0.3.0 keep their copies only then.
 */
export function withSyncWaits(state: State, decision: Decision): Decision {
  const mustWait = (row: PartitionRow): boolean => {
    if (!hasRemovedCopies(row) || row.awaitsSync === true || !canSync(state, row.replicas)) return false;
    const synced = intactHolders(partitionOf(state, row) ?? row);
    return replicaShortageOf(row) !== null || intactHolders(row).some((broker) => !synced.includes(broker));
  };
  const marked = (change: Change): Change =>
    change.kind === "partition" && mustWait(change.row)
      ? { kind: "partition", row: { ...change.row, awaitsSync: true } }
      : change;
  return { ...decision, commits: decision.commits.map((changes) => changes.map(marked)) };
}
