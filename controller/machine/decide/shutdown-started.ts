import { draftOf } from "../apply.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { movesAwayFrom } from "../successors.ts";
import type { State } from "../state.ts";

/** A broker asks to stop. It gets no new leaderships, and those that it has are to move. */
export function decideShutdownStarted(state: State, event: Extract<Event, { kind: "shutdownStarted" }>): Decision {
  const record = state.brokers.get(event.broker);
  if (record === undefined) return decided([], { kind: "moves", moves: [] });
  const leaving = { ...record, isShuttingDown: true };
  const after = draftOf(state);
  after.brokers.set(record.id, leaving);
  const changes: Change[] = record.isShuttingDown ? [] : [{ kind: "broker", broker: leaving }];
  return decided(changes, { kind: "moves", moves: movesAwayFrom(after, record.id) });
}
