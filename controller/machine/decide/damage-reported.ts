import type { BrokerId } from "#base/ids.ts";
import { damageOf } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { circumstancesOf } from "../circumstances.ts";
import { withDamage } from "../damage.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { type Circumstances, elect, nextLeaderEpoch } from "../partition-election.ts";
import { completed } from "../reassignment.ts";
import { settleMembership } from "../standing/elr.ts";
import { revised } from "../standing/revision.ts";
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
  const circumstances = circumstancesOf(state);
  let next: PartitionRow = { ...row, damaged };
  if (report.failure !== undefined && report.failure !== damageOf(row, broker).failure) {
    next = afterFailure(next, broker, circumstances);
  } else if (!hasLeader(row)) next = elect(next, next, circumstances);
  next = completed(row, next, { state });
  // `next` has no `damaged` field if the last entry was removed.
  return decided([{ kind: "partition", row: revised(row, { ...next, damaged: next.damaged }) }]);
}

/**
 * The replica may lack records that it has acknowledged. Its broker epoch stays the same, so only a new leader epoch
 * invalidates those acknowledgements and the ISR proposals that rely on them.
 */
function afterFailure(row: PartitionRow, broker: BrokerId, circumstances: Circumstances): PartitionRow {
  const elected = elect(row, settleMembership(row, { isr: row.isr, notWhole: [broker] }), circumstances);
  return { ...withIncomplete(elected, [broker], row), leaderEpoch: nextLeaderEpoch(row) };
}
