import { damageOf } from "#contract/partition-damage.ts";
import { withDamage } from "../damage.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { Intent } from "../next-row/intent.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { withIncomplete } from "../standing/transitions.ts";
import { hasLeader, partitionOf, type State } from "../state.ts";

/**
 * A broker reports the current state of one of its replicas. Damaged ranges are only stored: the replica still has
 * every new record, and `DamagedLeaders` moves the leadership. A repair may let an election or a reassignment proceed.
 */
export function decideDamageReported(state: State, event: Extract<Event, { kind: "damageReported" }>): Decision {
  const { broker, brokerEpoch, report } = event;
  const row = partitionOf(state, report);
  if (row === null || !state.topics.has(row.topicId) || !row.replicas.includes(broker)) return decided([]);
  if (state.brokers.get(broker)?.epoch !== brokerEpoch) return decided([]);
  const damaged = withDamage(row, broker, report);
  if (damaged === row.damaged) return decided([]);
  const draft = { ...row, damaged };
  const election = { kind: "members" } as const;
  const isNewFailure = report.failure !== undefined && report.failure !== damageOf(row, broker).failure;
  if (!isNewFailure) {
    const intent: Intent = { draft, election: hasLeader(row) ? undefined : election, removal: "ifSpare" };
    return decided(rowChanges(state, row, intent));
  }
  // The replica may lack records that it has acknowledged. Its broker epoch stays the same, so only a new leader epoch
  // invalidates those acknowledgements and the ISR proposals that rely on them.
  const intent: Intent = {
    draft: withIncomplete(draft, [broker]),
    membership: { isr: row.isr, notWhole: [broker] },
    election,
    removal: "ifSpare",
    startsLeaderEpoch: true,
  };
  return decided(rowChanges(state, row, intent));
}
