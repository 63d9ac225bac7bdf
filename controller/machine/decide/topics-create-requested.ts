import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import { canonicalTopicConfig, validateTopicConfig } from "#contract/config-validation.ts";
import type { AdminResponse, NewTopic } from "#contract/admin-calls.ts";
import {
  isCoordinatorTopic,
  isReservedTopic,
  newCoordinatorTopic,
  reservedTopicProblem,
  withFixedConfig,
} from "#contract/internal-topics.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { applyAll, type Draft, draftOf } from "../apply.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { assignmentProblem, newPartition, roomProblem } from "../new-partitions.ts";
import { type Assignments, PartitionMemory } from "../partition-memory.ts";
import { place } from "../placement.ts";
import { clusterConfigOf, collisionKey, type State } from "../state.ts";
import { drainConflict, stayingCount } from "../staying-brokers.ts";
import { withTenantBudget } from "../storage-budget.ts";
import { limitProblem } from "../tenant-checks.ts";
import { withConfiguredTiering } from "../tiering/topic-tiering.ts";

type Answered = Extract<AdminResponse, { kind: "createTopics" }>["topics"][number];
type Problem = { readonly errorCode: number; readonly errorMessage: string };

/** More partitions than this in one topic are taken for a mistake. */
export const PARTITIONS_MAX = 100_000;

export function decideTopicsCreateRequested(
  state: State,
  event: Extract<Event, { kind: "topicsCreateRequested" }>,
): Decision {
  const { request } = event;
  const draft = draftOf(state);
  const counts = new Map<string, number>();
  for (const { name } of request.topics) counts.set(name, (counts.get(name) ?? 0) + 1);
  const changes: Change[][] = [];
  const memory = new PartitionMemory();
  const topics = request.topics.map((asked, index): Answered => {
    const topic = asWritten(state, asked);
    const isRepeated = counts.get(topic.name)! > 1;
    const problem = isRepeated
      ? {
          errorCode: kafkaErrors.INVALID_REQUEST,
          errorMessage: `Topic '${topic.name}' appears more than once in the request.`,
        }
      : (nameProblem(draft, topic.name) ?? reservedProblem(topic) ?? configProblem(topic));
    if (problem !== null) return refused(topic, problem);
    const topicId = event.topicIds[index]!;
    const madeIn = isCoordinatorTopic(topic.name) ? undefined : (topic.owner ?? request.requester)?.namespace;
    const created = create(draft, topic, { topicId, start: event.start + index, memory, madeIn });
    if ("errorCode" in created) return refused(topic, created);
    applyAll(draft, created.changes);
    changes.push(created.changes);
    return created.answer;
  });
  return decided(request.validateOnly ? [] : changes.flat(), {
    kind: "admin",
    response: { kind: "createTopics", topics },
  });
}

const refused = ({ name }: NewTopic, problem: Problem): Answered => ({
  name,
  topicId: NO_TOPIC_ID,
  partitionCount: -1,
  replicationFactor: -1,
  config: {},
  ...problem,
});

export function nameProblem(state: State, name: string): Problem | null {
  const problem = topicNameProblem(name);
  if (problem !== null) return { errorCode: kafkaErrors.INVALID_TOPIC_EXCEPTION, errorMessage: problem };
  if (state.topicIds.has(name)) {
    return { errorCode: kafkaErrors.TOPIC_ALREADY_EXISTS, errorMessage: `Topic '${name}' already exists.` };
  }
  const namesake = state.takenNames.get(collisionKey(name));
  if (namesake === undefined) return null;
  const errorMessage = `Topic '${name}' collides with existing topic: ${namesake}`;
  return { errorCode: kafkaErrors.INVALID_TOPIC_EXCEPTION, errorMessage };
}

/**
 * Brokers ask for coordinators' topics when the first group or transaction is looked for, or when a client names one:
 * whatever they leave out or have wrong is put right here.
 */
function asWritten(state: State, topic: NewTopic): NewTopic {
  if (!isCoordinatorTopic(topic.name)) return topic;
  const { partitionCount, replicationFactor, config } = newCoordinatorTopic(topic.name, clusterConfigOf(state));
  // Scaling restarts no broker, so a broker may request the defaults of the cluster's former size.
  const knowsSize = "offsets.topic.replication.factor" in state.staticConfig && replicationFactor <= state.brokers.size;
  // A scale-down counts once it drains brokers: until then it may be rejected, and nothing would add replicas later.
  const fits = topic.replicationFactor >= replicationFactor && topic.replicationFactor <= stayingCount(state);
  const isOutdated = knowsSize && topic.assignments === null && !fits;
  return {
    ...topic,
    partitionCount: topic.partitionCount === -1 ? partitionCount : topic.partitionCount,
    replicationFactor: topic.replicationFactor === -1 || isOutdated ? replicationFactor : topic.replicationFactor,
    config: withFixedConfig(topic.name, isOutdated ? { ...topic.config, ...config } : { ...config, ...topic.config }),
  };
}

function reservedProblem({ name, owner }: NewTopic): Problem | null {
  if (!isReservedTopic(name) || (isCoordinatorTopic(name) && owner === undefined)) return null;
  return { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: reservedTopicProblem(name) };
}

function configProblem({ config }: NewTopic): Problem | null {
  const problem = validateTopicConfig(config);
  return problem === null ? null : { errorCode: kafkaErrors.INVALID_CONFIG, errorMessage: problem };
}

interface Creation {
  readonly topicId: TopicId;
  readonly start: number;
  readonly memory: PartitionMemory;
  /** The namespace of the Topic or User that creates the topic. */
  readonly madeIn?: string | undefined;
}

export function create(
  draft: Draft,
  topic: NewTopic,
  { topicId, start, memory, madeIn }: Creation,
): { changes: Change[]; answer: Answered } | Problem {
  const owned = { ...(topic.owner && { owner: topic.owner }), ...(madeIn !== undefined && { madeIn }) };
  const config = canonicalTopicConfig(topic.config);
  const unplaced = withConfiguredTiering(
    draft,
    { topicId, name: topic.name, config, partitionCount: 0, ...owned },
    null,
  );
  if (typeof unplaced === "string") return { errorCode: kafkaErrors.INVALID_CONFIG, errorMessage: unplaced };
  const { partitionCount, replicationFactor } = sizeOf(draft, topic);
  // Before the placement, which takes long for many partitions. The placement rejects a size below 1.
  const proposal = { namespace: madeIn, topic: { ...unplaced, partitionCount }, replicationFactor };
  const violation = Math.min(partitionCount, replicationFactor) < 1 ? null : limitProblem(draft, proposal);
  if (violation !== null) return violation;
  const assign = (): Placed =>
    topic.assignments === null ? placeByRule(draft, topic, start) : placeByHand(draft, topic.assignments);
  const placed = isCoordinatorTopic(topic.name) ? assign() : memory.admit(draft, 1, assign);
  if ("errorCode" in placed) return placed;
  // Groups and transactions have to work during a drain, too. The drain then reports why it cannot complete.
  const conflict = isCoordinatorTopic(topic.name) ? null : drainConflict(draft, placed[0]!.length);
  if (conflict !== null) return { errorCode: kafkaErrors.INVALID_REPLICATION_FACTOR, errorMessage: conflict };
  const row = withTenantBudget(draft, { ...unplaced, partitionCount: placed.length });
  const changes = placed.map((replicas, partition) => newPartition(draft, row, { partition, replicas }));
  // Last, so that a creation that is cut off leaves rows which count for nothing.
  changes.push({ kind: "topic", row });
  const answer: Answered = {
    name: topic.name,
    topicId,
    partitionCount: row.partitionCount,
    replicationFactor: placed[0]!.length,
    config: row.config,
    errorCode: kafkaErrors.NONE,
    errorMessage: null,
  };
  return { changes, answer };
}

type Placed = Assignments | Problem;

function placeByHand(state: State, assignments: Assignments): Placed {
  if (assignments.length === 0) {
    return { errorCode: kafkaErrors.INVALID_PARTITIONS, errorMessage: "The manual assignment has no partitions." };
  }
  const problem = assignmentProblem(state, assignments);
  if (problem !== null) return { errorCode: kafkaErrors.INVALID_REPLICA_ASSIGNMENT, errorMessage: problem };
  return roomProblem(state, assignments.length) ?? assignments;
}

function sizeOf(state: State, topic: NewTopic): Pick<NewTopic, "partitionCount" | "replicationFactor"> {
  const { partitionCount, replicationFactor, assignments } = topic;
  if (assignments !== null)
    return { partitionCount: assignments.length, replicationFactor: assignments[0]?.length ?? 0 };
  const defaults = clusterConfigOf(state);
  return {
    partitionCount: partitionCount === -1 ? defaults.numPartitions : partitionCount,
    replicationFactor: replicationFactor === -1 ? defaults.defaultReplicationFactor : replicationFactor,
  };
}

function placeByRule(state: State, topic: NewTopic, start: number): Placed {
  const { partitionCount, replicationFactor } = sizeOf(state, topic);
  if (partitionCount <= 0) {
    const errorMessage = "Number of partitions was set to an invalid non-positive value.";
    return { errorCode: kafkaErrors.INVALID_PARTITIONS, errorMessage };
  }
  if (partitionCount > PARTITIONS_MAX) {
    const errorMessage = `A topic can have at most ${PARTITIONS_MAX} partitions, but ${partitionCount} were requested.`;
    return { errorCode: kafkaErrors.INVALID_PARTITIONS, errorMessage };
  }
  const problem = replicationProblem(state, replicationFactor);
  if (problem !== null) return { errorCode: kafkaErrors.INVALID_REPLICATION_FACTOR, errorMessage: problem };
  // Groups and transactions have to work in a full cluster, too.
  const full = isCoordinatorTopic(topic.name) ? null : roomProblem(state, partitionCount);
  return full ?? place(state, { partitionCount, replicationFactor, start });
}

function replicationProblem(state: State, replicationFactor: number): string | null {
  if (replicationFactor <= 0) return "Replication factor was set to an invalid non-positive value.";
  const brokerCount = state.brokers.size;
  if (replicationFactor <= brokerCount) return null;
  return (
    `Unable to replicate the partition ${replicationFactor} time(s): The target replication factor of ` +
    `${replicationFactor} cannot be reached because only ${brokerCount} broker(s) are registered.`
  );
}
