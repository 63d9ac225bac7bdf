import { isCoordinatorTopic, isUserTopic, withFixedConfig } from "#contract/internal-topics.ts";
import { hasRemovedCopies, removedBrokersOf } from "#contract/replica-standing.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import { minIsrOf, minIsrSettingOf, withMinIsr } from "../min-isr.ts";
import { withoutMirror } from "../mirror/mirror-states.ts";
import type { Intent } from "../next-row/intent.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { needsComparison } from "../offline-partitions.ts";
import { isReassigning } from "../reassignment.ts";
import { withoutRemovedCopies } from "../standing/transitions.ts";
import { isAlive, type State, topicConfigOf } from "../state.ts";

/**
 * Level-triggered: corrects every row that no longer fits the current state, whatever the cause.
 * - An offline partition gets a leader if a replica can lead.
 * - Dead members that an interrupted commit left behind are removed.
 * - minIsr follows its setting.
 * - A reassignment that has nothing left to wait for is completed.
 * - `synced` is cleared where the brokers are no longer started with `flush.messages=1`.
 * - Coordinator topics have no retention by age or size, and no owner.
 * - A topic whose check for mirroring may have been interrupted becomes writable again.
 */
export function decideCircumstancesChanged(state: State): Decision {
  const changes: Change[] = [];
  for (const [topicId, rows] of state.partitions) {
    const topic = state.topics.get(topicId);
    if (topic === undefined) {
      changes.push({ kind: "rowsSwept", topicId });
      continue;
    }
    const repaired = isCoordinatorTopic(topic.name) && !isUserTopic(topic) ? repairedTopic(topic) : topic;
    if (repaired !== topic) changes.push({ kind: "topic", row: repaired });
    if (topic.mirror?.state === "checking") changes.push({ kind: "topic", row: withoutMirror(topic) });
    const setting = minIsrSettingOf(state, topic);
    const mayBeSynced = rows.some(({ synced }) => synced) && topicConfigOf(state, topic).flushMessages === 1;
    for (const row of rows) {
      const synced = row.synced && mayBeSynced;
      const minIsr = minIsrOf(setting, row);
      if (synced === row.synced && minIsr === row.minIsr && isSteady(state, row)) continue;
      changes.push(...rowChanges(state, row, intentOf(state, row, { minIsr, synced })));
    }
  }
  return decided(changes);
}

/**
 * Repairs a coordinator topic that a client or a resource created. Its partition count stays: the count maps groups to
 * partitions, and with another count every group would look for its offsets in the wrong partition.
 */
function repairedTopic(topic: TopicRow): TopicRow {
  const config = withFixedConfig(topic.name, topic.config);
  if (config === topic.config && topic.owner === undefined) return topic;
  const { owner: _, ...unowned } = topic;
  return { ...unowned, config };
}

/** True for nearly every row, and much cheaper than finding out that the intent changes nothing. */
function isSteady(state: State, row: PartitionRow): boolean {
  if (isReassigning(row) || hasRemovedCopies(row)) return false;
  if (needsComparison(row)) return true;
  for (const broker of row.isr) if (!isAlive(state, broker)) return false;
  return row.isr.includes(row.leader);
}

function intentOf(state: State, row: PartitionRow, { minIsr, synced }: { minIsr: number; synced: boolean }): Intent {
  const sized = minIsr === row.minIsr ? row : withMinIsr(row, minIsr);
  // A broker that has left the cluster can no longer confirm a deletion.
  const departed = removedBrokersOf(row).filter((broker) => !state.brokers.has(broker));
  const draft = { ...withoutRemovedCopies(sized, departed), synced };
  const isr = row.isr.filter((broker) => isAlive(state, broker));
  const isSettled = isr.length === row.isr.length && isr.includes(row.leader);
  if (isSettled) return { draft, removal: "ifSpare" };
  return { draft, membership: { isr }, election: { kind: "members" }, removal: "ifSpare" };
}
