import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { partitionOf, type State } from "../state.ts";

/**
 * A leader reports that the target replicas of a reassignment have synced what they copied. The report applies only to
 * the row that the leader saw: a later row may have another target, or a replica that has lost its disk.
 */
export function decideTargetSynced(state: State, event: Extract<Event, { kind: "targetSynced" }>): Decision {
  const row = partitionOf(state, event.partition);
  if (row?.partitionEpoch !== event.partitionEpoch) return decided([]);
  return decided(rowChanges(state, row, { removal: "targetSynced" }));
}
