import { isRemoved } from "#contract/replica-standing.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { settledLoss } from "../lossy-epoch.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { withoutRemovedCopies } from "../standing/transitions.ts";
import { partitionOf, type State } from "../state.ts";
import { decideLostCopySetAside } from "./loss-declaration-requested.ts";

/**
 * A broker has deleted the data of a removed replica. The report counts only under its own leader epoch: each removal
 * begins a new one, so a late report about an earlier removal changes nothing.
 */
export function decideReplicaRemoved(state: State, event: Extract<Event, { kind: "replicaRemoved" }>): Decision {
  const row = partitionOf(state, event.partition);
  if (row === null || row.leaderEpoch !== event.leaderEpoch) return decided([]);
  if (!isRemoved(row, event.broker)) return decideLostCopySetAside(state, row, event.broker);
  const deleted = withoutRemovedCopies(row, [event.broker]);
  return decided(rowChanges(state, row, { draft: { ...deleted, ...settledLoss(deleted) } }));
}
