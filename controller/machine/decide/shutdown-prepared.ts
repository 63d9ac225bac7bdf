import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { partitionsWhere, type State } from "../state.ts";

/**
 * The broker is about to stop. No other replica could take over what it still leads. It leaves every other ISR now, so
 * that no leader waits for it.
 */
export function decideShutdownPrepared(state: State, event: Extract<Event, { kind: "shutdownPrepared" }>): Decision {
  const { broker } = event;
  const changes: Change[] = [];
  for (const { row } of partitionsWhere(state, ({ leader, isr }) => leader !== broker && isr.includes(broker))) {
    const isr = row.isr.filter((member) => member !== broker);
    if (isr.length === 0) continue;
    changes.push(...rowChanges(state, row, { membership: { isr } }));
  }
  return decided(changes);
}
