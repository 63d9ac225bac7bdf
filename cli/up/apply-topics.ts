import { TidemarkError } from "#base/errors.ts";
import type { ConfigChange } from "#contract/control.ts";
import { isCoordinatorTopic, isReservedTopic, reservedTopicProblem } from "#contract/internal-topics.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { type Topic, topicNameOf } from "../../operator/resources/topic.ts";
import { type ControllerAt, requestController, controllerStatus } from "../local/controller-client.ts";

/** What was done for one resource, in a few words for people. */
export interface Applied {
  /** "topic orders". */
  readonly what: string;
  readonly did: string;
}

interface Present {
  /** By name. */
  readonly topics: ReadonlyMap<string, TopicRow>;
  /** By topic id. */
  readonly firstPartitions: ReadonlyMap<string, PartitionRow>;
}

/**
 * Makes the cluster's topics what the resources say: creates, adds partitions, sets configuration. Never removes.
 * @throws TidemarkError REFUSED naming the topic, PEER_UNREACHABLE.
 */
export async function applyTopics(controller: ControllerAt, topics: readonly Topic[]): Promise<Applied[]> {
  if (topics.length === 0) return [];
  const status = await controllerStatus(controller);
  if (status === null) throw new TidemarkError("PEER_UNREACHABLE", "the controller does not respond; see its log");
  const present: Present = {
    topics: new Map(status.topics.map((row) => [row.name, row])),
    firstPartitions: new Map(status.partitions.flatMap((row) => (row.partition === 0 ? [[row.topicId, row]] : []))),
  };
  const applied: Applied[] = [];
  for (const topic of topics)
    applied.push({ what: `topic ${topicNameOf(topic)}`, did: await applyTopic(controller, topic, present) });
  return applied;
}

async function applyTopic(controller: ControllerAt, topic: Topic, present: Present): Promise<string> {
  const name = topicNameOf(topic);
  const row = present.topics.get(name);
  // Nobody's cluster is to stay down for a topic that brokers make by themselves.
  if (isCoordinatorTopic(name) || (row === undefined && isReservedTopic(name)))
    return `skipped: ${reservedTopicProblem(name)}`;
  if (row === undefined) return create(controller, topic);
  const factor = topic.spec.replicationFactor;
  const partition = present.firstPartitions.get(row.topicId);
  const has = partition === undefined ? null : partition.replicas.length - partition.removing.length;
  if (factor !== undefined && has !== null && has !== factor) {
    const says = `has replication factor ${has}; \`tidemark up\` cannot change it to ${factor}`;
    throw new TidemarkError("REFUSED", `topic ${name}: ${says}; restore the previous value or create a new topic`);
  }
  const did: string[] = [];
  const wanted = topic.spec.partitions ?? row.partitionCount;
  if (wanted !== row.partitionCount) {
    await grow(controller, { name, totalCount: wanted });
    did.push(`now ${wanted} partitions`);
  }
  const changes = configChanges(topic.spec.config ?? {}, row.config);
  if (changes.length > 0) {
    await setConfig(controller, { name, changes });
    did.push(`set ${changes.map(({ key }) => key).join(", ")}`);
  }
  return did.length === 0 ? "unchanged" : did.join(", ");
}

function configChanges(
  wanted: Readonly<Record<string, string>>,
  present: Readonly<Record<string, string>>,
): ConfigChange[] {
  return Object.entries(wanted)
    .filter(([key, value]) => present[key] !== value)
    .map(([key, value]) => ({ key, operation: "set", value }));
}

async function create(controller: ControllerAt, topic: Topic): Promise<string> {
  const name = topicNameOf(topic);
  const { partitions = -1, replicationFactor = -1 } = topic.spec;
  const wanted = {
    name,
    partitionCount: partitions,
    replicationFactor,
    assignments: null,
    config: topic.spec.config ?? {},
  };
  const response = await requestController(controller, { kind: "createTopics", topics: [wanted], validateOnly: false });
  const answer = response.kind === "createTopics" ? response.topics[0] : undefined;
  expectDone(name, answer);
  return `created, ${answer?.partitionCount} partitions × ${answer?.replicationFactor}`;
}

async function grow(controller: ControllerAt, options: { name: string; totalCount: number }): Promise<void> {
  const topics = [{ ...options, assignments: null }];
  const response = await requestController(controller, { kind: "createPartitions", topics, validateOnly: false });
  expectDone(options.name, response.kind === "createPartitions" ? response.topics[0] : undefined);
}

async function setConfig(
  controller: ControllerAt,
  options: { name: string; changes: readonly ConfigChange[] },
): Promise<void> {
  const resources = [{ kind: "topic" as const, ...options }];
  const response = await requestController(controller, { kind: "alterConfigs", resources, validateOnly: false });
  expectDone(options.name, response.kind === "alterConfigs" ? response.resources[0] : undefined);
}

function expectDone(name: string, outcome: { errorCode: number; errorMessage: string | null } | undefined): void {
  if (outcome?.errorCode === 0) return;
  const why = outcome?.errorMessage ?? `error ${outcome?.errorCode ?? "unknown"}`;
  throw new TidemarkError("REFUSED", `topic ${name}: ${why}`);
}
