import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { isCoordinatorTopic, keptTopicProblem } from "#contract/internal-topics.ts";
import type { TopicRow } from "#contract/rows.ts";
import { applyAll, draftOf } from "../apply.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { assignmentProblem, newPartition, roomProblem } from "../new-partitions.ts";
import { PartitionMemory } from "../partition-memory.ts";
import { place } from "../placement.ts";
import { targetOf } from "../reassignment.ts";
import { type State, topicByName } from "../state.ts";
import { drainConflict } from "../staying-brokers.ts";
import { foreignProblem, limitProblem } from "../tenant-checks.ts";
import { PARTITIONS_MAX } from "./topics-create-requested.ts";

type Asked = Extract<AdminRequest, { kind: "createPartitions" }>["topics"][number];
type Answered = Extract<AdminResponse, { kind: "createPartitions" }>["topics"][number];
type Problem = { readonly errorCode: number; readonly errorMessage: string };

/** Topics grow. They never shrink: records would be lost, and keys change their partition. */
export function decidePartitionsCreateRequested(
  state: State,
  event: Extract<Event, { kind: "partitionsCreateRequested" }>,
): Decision {
  const { request } = event;
  const { requester } = request;
  const draft = draftOf(state);
  const counts = new Map<string, number>();
  for (const { name } of request.topics) counts.set(name, (counts.get(name) ?? 0) + 1);
  const changes: Change[][] = [];
  const memory = new PartitionMemory();
  const topics = request.topics.map((asked, index): Answered => {
    const isRepeated = counts.get(asked.name)! > 1;
    const grown = isRepeated
      ? {
          errorCode: kafkaErrors.INVALID_REQUEST,
          errorMessage: `Topic '${asked.name}' appears more than once in the request.`,
        }
      : (foreignProblem(draft, requester, asked.name) ??
        mirrorProblem(draft, asked) ??
        grow(draft, asked, { start: event.start + index, memory, namespace: requester?.namespace }));
    if (!Array.isArray(grown)) return { name: asked.name, ...grown };
    applyAll(draft, grown);
    changes.push(grown);
    return { name: asked.name, errorCode: kafkaErrors.NONE, errorMessage: null };
  });
  const response: AdminResponse = { kind: "createPartitions", topics };
  return decided(request.validateOnly ? [] : changes.flat(), { kind: "admin", response });
}

/** The source has none of the added partitions, and its producers would map keys to other ones. */
function mirrorProblem(state: State, { name }: Asked): Problem | null {
  if (topicByName(state, name)?.mirror === undefined) return null;
  const errorMessage = `Topic '${name}' is mirrored; add the partitions in the source cluster, or promote the topic.`;
  return { errorCode: kafkaErrors.POLICY_VIOLATION, errorMessage };
}

export function grow(
  state: State,
  asked: Asked,
  { start, memory, namespace }: { start: number; memory: PartitionMemory; namespace?: string | undefined },
): Change[] | Problem {
  const topic = topicByName(state, asked.name);
  if (topic === null) {
    const errorMessage = "This server does not host this topic-partition.";
    return { errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage };
  }
  if (isCoordinatorTopic(topic.name)) {
    const errorMessage = keptTopicProblem(topic.name, "given more partitions");
    return { errorCode: kafkaErrors.INVALID_TOPIC_EXCEPTION, errorMessage };
  }
  const problem = countProblem(topic, asked.totalCount);
  if (problem !== null) return { errorCode: kafkaErrors.INVALID_PARTITIONS, errorMessage: problem };
  const row: TopicRow = { ...topic, partitionCount: asked.totalCount };
  const violation = limitProblem(state, { namespace, topic: row });
  if (violation !== null) return violation;
  const added = asked.totalCount - topic.partitionCount;
  const placed =
    roomProblem(state, added) ?? memory.admit(state, 0, () => replicasOf(state, topic, { asked, added, start }));
  if ("errorCode" in placed) return placed;
  const changes = placed.map((replicas, index): Change => {
    const partition = topic.partitionCount + index;
    return newPartition(state, topic, { partition, replicas });
  });
  changes.push({ kind: "topic", row });
  return changes;
}

function countProblem(topic: TopicRow, totalCount: number): string | null {
  const has = topic.partitionCount;
  if (totalCount === has) return `Topic already has ${has} partition(s).`;
  if (totalCount < has) {
    return `The topic ${topic.name} currently has ${has} partition(s); ${totalCount} would not be an increase.`;
  }
  return totalCount > PARTITIONS_MAX ? `A topic can have at most ${PARTITIONS_MAX} partitions.` : null;
}

function targetSizeOf(state: State, topic: TopicRow): number {
  const first = state.partitions.get(topic.topicId)?.[0];
  return first === undefined ? 1 : targetOf(first).length;
}

function replicasOf(
  state: State,
  topic: TopicRow,
  { asked, added, start }: { asked: Asked; added: number; start: number },
): (readonly BrokerId[])[] | Problem {
  const replicationFactor = targetSizeOf(state, topic);
  const conflict = drainConflict(state, replicationFactor);
  if (conflict !== null) return { errorCode: kafkaErrors.INVALID_REPLICATION_FACTOR, errorMessage: conflict };
  if (asked.assignments === null) {
    if (replicationFactor > state.brokers.size) {
      const there = `only ${state.brokers.size} broker(s) are registered`;
      const errorMessage = `The topic has replication factor ${replicationFactor}, but ${there}.`;
      return { errorCode: kafkaErrors.INVALID_REPLICATION_FACTOR, errorMessage };
    }
    return place(state, { partitionCount: added, replicationFactor, start }, topic);
  }
  const refuse = (errorMessage: string): Problem => ({
    errorCode: kafkaErrors.INVALID_REPLICA_ASSIGNMENT,
    errorMessage,
  });
  if (asked.assignments.length !== added) {
    const counted = `${added} partition(s) are added, but ${asked.assignments.length} assignment(s) given`;
    return refuse(`Attempted to add partitions with the wrong number of assignments: ${counted}.`);
  }
  const problem = assignmentProblem(state, asked.assignments);
  if (problem !== null) return refuse(problem);
  const given = asked.assignments[0]!.length;
  if (given !== replicationFactor) {
    return refuse(`The manual assignment lists ${given} brokers, but the replication factor is ${replicationFactor}.`);
  }
  return [...asked.assignments];
}
