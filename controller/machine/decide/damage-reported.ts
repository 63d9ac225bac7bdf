import { withDamage } from "../damage.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { revised } from "../partition-election.ts";
import { partitionOf, type State } from "../state.ts";

/** A broker reports the current state of one of its replicas. */
export function decideDamageReported(state: State, event: Extract<Event, { kind: "damageReported" }>): Decision {
  const { broker, brokerEpoch, report } = event;
  const row = partitionOf(state, report);
  const topic = state.topics.get(report.topicId);
  if (row === null || topic === undefined || !row.replicas.includes(broker)) return decided([]);
  if (state.brokers.get(broker)?.epoch !== brokerEpoch) return decided([]);
  const next = revised(row, { damaged: withDamage(row, broker, report) });
  return decided(next === row ? [] : [{ kind: "partition", row: next }]);
}
