import type { BrokerId } from "#base/ids.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { partitionsWhere, type State } from "../state.ts";
import { successorsOf } from "../successors.ts";

/** Removes dead brokers from every ISR, elects new leaders, and marks the brokers as fenced, all in one commit. */
export function decideBrokersLost(state: State, event: Extract<Event, { kind: "brokersLost" }>): Decision {
  const dead = new Set<BrokerId>();
  for (const { broker, incarnation } of event.brokers) {
    const record = state.brokers.get(broker);
    if (record !== undefined && !record.isFenced && record.incarnation === incarnation) dead.add(broker);
  }
  if (dead.size === 0) return decided([]);
  const changes: Change[] = [];
  const isDead = (broker: BrokerId): boolean => dead.has(broker);
  const successors = successorsOf(state, dead);
  for (const { row } of partitionsWhere(state, ({ isr }) => isr.some(isDead))) {
    const isr = row.isr.filter((broker) => !dead.has(broker));
    const election = { kind: "members", dead, successor: successors.get(row) } as const;
    changes.push(...rowChanges(state, row, { membership: { isr }, election }));
  }
  for (const broker of dead) {
    changes.push({ kind: "broker", broker: { ...state.brokers.get(broker)!, isFenced: true } });
  }
  return decided(changes);
}
