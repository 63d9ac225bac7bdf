/* The requests for what Metadata does not say about topics. Each function stores its results in the given topics. */
import type { Clock } from "#base/clock.ts";
import { describeWait } from "#contract/wait-advice.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { describeDamage } from "#protocol/apis/32000-describe-damage.ts";
import { describeTopicDetails } from "#protocol/apis/32003-describe-topic-details.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { listPartitionReassignments } from "#protocol/apis/46-list-partition-reassignments.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import { type TopicDetails, topicDetails } from "../../../client/admin/cluster-events.ts";
import type { Connection } from "../../../client/network/connection.ts";
import { EARLIEST, LATEST } from "../../../client/topic-metadata.ts";
import { keptList } from "./identity.ts";
import type { TrackedPartition, TrackedTopic, TrackedTopics } from "./tracked-topic.ts";

/** The partitions that one broker leads, by topic name and partition number. */
export type LedPartitions = ReadonlyMap<string, ReadonlyMap<number, TrackedPartition>>;

const MIN_ISR_KEY = "min.insync.replicas";
/** A broker computes all settings of a topic to return one. With more topics, the rounds take turns. */
const CONFIGS_PER_ROUND = { unread: 2000, read: 200 };
const TIMEOUT_MS = 2000;

export function ledPartitionsOf(topics: TrackedTopics): Map<number, LedPartitions> {
  const byLeader = new Map<number, Map<string, Map<number, TrackedPartition>>>();
  for (const { name, partitions } of topics.values()) {
    for (const [index, partition] of partitions.entries()) {
      const led = byLeader.get(partition.leader) ?? new Map<string, Map<number, TrackedPartition>>();
      byLeader.set(partition.leader, led.set(name, (led.get(name) ?? new Map()).set(index, partition)));
    }
  }
  return byLeader;
}

export async function readOffsets(leader: Connection, led: LedPartitions, clock: Clock): Promise<void> {
  const read = async (timestamp: number, store: (partition: TrackedPartition, offset: number | null) => void) => {
    const { topics } = await leader.send(listOffsets, {
      replicaId: -1,
      isolationLevel: 0,
      timeoutMs: TIMEOUT_MS,
      topics: Array.from(led, ([name, partitions]) => ({
        name,
        partitions: Array.from(partitions.keys(), (partitionIndex) => ({ partitionIndex, timestamp })),
      })),
    });
    for (const { name, partitions } of topics) {
      for (const { partitionIndex, errorCode, offset } of partitions) {
        const partition = led.get(name)?.get(partitionIndex);
        if (partition !== undefined) store(partition, errorCode === 0 && offset >= 0 ? offset : null);
      }
    }
  };
  let atMs: number | undefined;
  await read(Number(LATEST), (partition, offset) => partition.applyEndOffset(offset, (atMs ??= clock.monotonic())));
  await read(Number(EARLIEST), (partition, offset) => {
    partition.startOffset = offset;
  });
}

/**
 * Reads owners, min ISR, tiering, and the sizes of the partitions that the broker leads.
 * @param options.mayDescribeCluster  Other brokers than Tidemark's report sizes only with that ACL.
 * @returns the broker's details; none if it does not support the request.
 */
export async function readDetails(
  leader: Connection,
  { topics, led, mayDescribeCluster }: { topics: TrackedTopics; led: LedPartitions; mayDescribeCluster: boolean },
): Promise<TopicDetails[]> {
  const details = await topicDetails(leader, null);
  if (details === null) {
    if (mayDescribeCluster) await readLogDirs(leader, led);
    return [];
  }
  for (const { name, owner, minIsr, ledPartitions, isTiered, awaitingStore } of details) {
    const topic = topics.get(name);
    if (topic === undefined) continue;
    topic.owner = owner;
    topic.minIsr = minIsr;
    if (isTiered || topic.isTiered) {
      const awaiting = new Set(awaitingStore);
      for (const [index, partition] of topic.partitions.entries()) partition.awaitsStore = awaiting.has(index);
    }
    topic.isTiered = isTiered;
    for (const { partition: index, sizeBytes, remoteBytes } of ledPartitions) {
      const partition = topic.partitions[index];
      if (partition === undefined || partition.leader < 0) continue;
      partition.sizeBytes = sizeBytes;
      partition.remoteBytes = remoteBytes;
    }
  }
  return details;
}

/** Merges what the brokers report that offline partitions wait for: a broker that cannot open a log names itself. */
export function applyWaits(details: readonly TopicDetails[], topics: TrackedTopics): void {
  const reports = Map.groupBy(details, ({ name }) => name);
  for (const [name, topic] of topics) {
    const byReason = Map.groupBy(reports.get(name)?.flatMap(({ waits }) => waits) ?? [], ({ reason }) => reason);
    const texts = Array.from(byReason, ([reason, waits]) => {
      const brokers = [...new Set(waits.flatMap((wait) => wait.brokers))].sort((a, b) => a - b);
      return describeWait({ reason, brokers });
    });
    topic.wait = texts.length === 0 ? null : texts.join(" ");
    topic.isAwaitingRestart = reports.get(name)?.some(({ isAwaitingRestart }) => isAwaitingRestart) ?? false;
  }
}

async function readLogDirs(leader: Connection, led: LedPartitions): Promise<void> {
  const topics = Array.from(led, ([topic, partitions]) => ({ topic, partitions: [...partitions.keys()] }));
  const { results } = await leader.send(describeLogDirs, { topics });
  for (const { name, partitions } of results.flatMap((directory) => directory.topics)) {
    for (const { partitionIndex, partitionSize, isFutureKey } of partitions) {
      const partition = led.get(name)?.get(partitionIndex);
      if (partition !== undefined && !isFutureKey) partition.sizeBytes = partitionSize;
    }
  }
}

export async function readDamage(broker: Connection, topics: TrackedTopics): Promise<void> {
  if (!broker.supports(describeDamage)) return;
  const { partitions } = await broker.send(describeDamage, { topic: null });
  const reports = new Map(partitions.map((one) => [topics.get(one.topic)?.partitions[one.partition], one]));
  for (const partition of allPartitions(topics)) {
    const report = reports.get(partition);
    partition.damaged = keptList(partition.damaged, report?.replicas.map((replica) => replica.broker) ?? []);
    partition.isUnreadable = report !== undefined && report.noIntactCopy.length > 0;
  }
}

/** Finds the reassignments that started before the console saw the partitions. Needs DESCRIBE on the cluster. */
export async function readReassignments(broker: Connection, topics: TrackedTopics): Promise<void> {
  const response = await broker.send(listPartitionReassignments, { timeoutMs: TIMEOUT_MS, topics: null });
  for (const { name, partitions } of response.topics) {
    for (const one of partitions) topics.get(name)?.partitions[one.partitionIndex]?.setAdding(one.addingReplicas);
  }
}

/** For brokers whose details do not have it. */
export async function readMinIsr(broker: Connection, topics: TrackedTopics, nowMs: number): Promise<void> {
  if (broker.supports(describeTopicDetails)) return;
  // Brokers log every denial, so the console asks only where it has the ACL.
  const allowed = [...topics.values()].filter(({ operations }) => operations?.includes("DESCRIBE_CONFIGS") ?? true);
  const { unread = [], read = [] } = Object.groupBy(allowed, (one) => (one.minIsrAtMs === null ? "unread" : "read"));
  const isInSync = (topic: TrackedTopic): number => Number(!topic.partitions.some(lacksReplicas));
  const due = [
    ...unread.sort((a, b) => isInSync(a) - isInSync(b)).slice(0, CONFIGS_PER_ROUND.unread),
    ...read.sort((a, b) => a.minIsrAtMs! - b.minIsrAtMs!).slice(0, CONFIGS_PER_ROUND.read),
  ];
  for (let from = 0; from < due.length; from += CONFIGS_PER_ROUND.read) {
    const resources = due.slice(from, from + CONFIGS_PER_ROUND.read).map(({ name }) => {
      return { resourceType: resourceTypes.topic, resourceName: name, configurationKeys: [MIN_ISR_KEY] };
    });
    for (const { resourceName, configs } of (await broker.send(describeConfigs, { resources })).results) {
      const topic = topics.get(resourceName);
      if (topic === undefined) continue;
      topic.minIsr = Number(configs.find(({ name }) => name === MIN_ISR_KEY)?.value) || null;
      topic.minIsrAtMs = nowMs;
    }
  }
}

export const lacksReplicas = ({ isr, replicas }: TrackedPartition): boolean => isr.length < replicas.length;

export function* allPartitions(topics: TrackedTopics): Generator<TrackedPartition> {
  for (const { partitions } of topics.values()) yield* partitions;
}
