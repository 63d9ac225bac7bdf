import { partitionKey } from "#base/ids.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { startedRow } from "../move-start.ts";
import type { State } from "../state.ts";

/** Starts the moves that are still valid, at most one for each partition. */
export function decideMovesPlanned(state: State, event: Extract<Event, { kind: "movesPlanned" }>): Decision {
  const changes = new Map<string, Change>();
  const started = event.moves.filter((move) => {
    const key = partitionKey(move.partition);
    const row = changes.has(key) ? null : startedRow(state, move);
    if (row !== null) changes.set(key, { kind: "partition", row });
    return row !== null;
  });
  return decided([...changes.values()], { kind: "movesStarted", started });
}
