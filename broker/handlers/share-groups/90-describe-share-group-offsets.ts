import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, NO_EPOCH, NO_OFFSET, NO_TOPIC_ID, type PartitionIndex } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import { offsetsFrom } from "#protocol/lag.ts";
import { NOTHING_KEPT } from "../../groups/share/membership/kept-partitions.ts";
import type { KeptPartitions } from "../../groups/share/membership/share-group-changes.ts";
import {
  type DescribeShareGroupOffsetsRequest,
  type DescribeShareGroupOffsetsResponse,
  describeShareGroupOffsets,
} from "#protocol/apis/90-describe-share-group-offsets.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "../groups/group-calls.ts";
import { type Call, handler } from "../handler.ts";
import type { Purpose } from "../shared/leaders.ts";
import { logBoundsOf, type TopicBounds } from "../shared/log-bounds.ts";

/*
 * DescribeShareGroupOffsets: 0–1, at the groups' coordinator, which asks the share coordinators.
 *
 * Behaviour: below the start offset every record has ended. −1: the group has not begun there, or does not exist. The
 * lag is Kafka's: the offsets up to the high watermark that are neither finished nor deleted; −1 when it is not known.
 * A group, topic or partition that is named more than once is told once.
 */

const BOUNDS_TIMEOUT_MS = 5000;

type Asked = DescribeShareGroupOffsetsRequest["groups"][number];
type Group = DescribeShareGroupOffsetsResponse["groups"][number];
type Topic = Group["topics"][number];
type Partition = Topic["partitions"][number];

async function describe(
  { groups }: DescribeShareGroupOffsetsRequest,
  call: Call<DescribeShareGroupOffsetsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const purpose = { broker, call, operation: "DESCRIBE" } as const;
  const told = eachOnce(groups).map((group) => describeOne(purpose, group));
  call.answer({ throttleTimeMs: 0, groups: await Promise.all(told) });
}

/** Questions about one state go to its share coordinator one after the other, and each looks at all that wait. */
const eachOnce = (groups: readonly Asked[]): Asked[] =>
  Array.from(
    Map.groupBy(groups, ({ groupId }) => groupId),
    ([groupId, same]) => {
      const wantsAll = same.some(({ topics }) => topics === null);
      return { groupId, topics: wantsAll ? null : eachTopicOnce(same.flatMap(({ topics }) => topics ?? [])) };
    },
  );

const eachTopicOnce = (topics: readonly AskedTopic[]): AskedTopic[] =>
  Array.from(
    Map.groupBy(topics, ({ topicName }) => topicName),
    ([topicName, same]) => ({ topicName, partitions: [...new Set(same.flatMap(({ partitions }) => partitions))] }),
  );

async function describeOne(purpose: Purpose, { groupId, topics }: Asked): Promise<Group> {
  const found = findGroup(purpose, groupId);
  if (found.kind === "refused") return { groupId, topics: [], errorCode: found.errorCode };
  const kept = found.partition.shares.find(groupId)?.group.kept ?? NOTHING_KEPT;
  const wanted = topics ?? everyTopicOf(kept, purpose);
  const told = wanted.map((topic) => describeTopic(purpose, { id: groupId, kept }, topic));
  return { groupId, topics: await Promise.all(told), errorCode: 0 };
}

interface GroupParts {
  readonly id: string;
  readonly kept: KeptPartitions;
}

type AskedTopic = NonNullable<Asked["topics"]>[number];

/** The topics for which there are states, as far as the client may see them. */
const everyTopicOf = ({ initialized }: KeptPartitions, { broker, call }: Purpose): AskedTopic[] =>
  [...initialized].flatMap(([topicId, { partitions }]) => {
    const topicName = broker.image.topic(topicId)?.name;
    if (topicName === undefined || !call.sees("DESCRIBE", "TOPIC", topicName)) return [];
    return [{ topicName, partitions: [...partitions].sort((a, b) => a - b) as PartitionIndex[] }];
  });

async function describeTopic(
  { broker, call }: Purpose,
  group: GroupParts,
  { topicName, partitions }: AskedTopic,
): Promise<Topic> {
  const topic = broker.image.topicByName(topicName);
  const all = (errorCode: number, topicId = NO_TOPIC_ID): Topic => ({
    topicName,
    topicId,
    partitions: partitions.map((partitionIndex) => ({ partitionIndex, ...NOT_BEGUN, errorCode })),
  });
  if (!call.may("DESCRIBE", "TOPIC", topicName)) return all(kafkaErrors.TOPIC_AUTHORIZATION_FAILED);
  if (topic === undefined) return all(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION);
  const queries = partitions.map((partition) => ({ topic: topicName, partition, from: -1 }));
  const bounds = await logBoundsOf(broker, queries, BOUNDS_TIMEOUT_MS);
  const told = partitions.map((partition) => describePartition(broker, group, { topic, partition, bounds }));
  return { topicName, topicId: topic.topicId, partitions: await Promise.all(told) };
}

const NOT_BEGUN = { startOffset: NO_OFFSET, leaderEpoch: 0 as LeaderEpoch, lag: -1, errorCode: 0, errorMessage: null };

async function describePartition(
  broker: BrokerContext,
  { id, kept }: GroupParts,
  of: { topic: TopicRow; partition: PartitionIndex; bounds: TopicBounds },
): Promise<Partition> {
  const { topic, partition, bounds } = of;
  const { topicId, name } = topic;
  if (kept.initialized.get(topicId)?.partitions.has(partition) !== true) {
    return { partitionIndex: partition, ...NOT_BEGUN };
  }
  const asked = await broker.shareStore.summarize({ group: id, topicId, partition }, NO_EPOCH);
  if (asked.summary === null) return { partitionIndex: partition, ...NOT_BEGUN, errorCode: asked.errorCode };
  const { startOffset, leaderEpoch, endedCount } = asked.summary;
  if (startOffset === NO_OFFSET) return { partitionIndex: partition, ...NOT_BEGUN };
  const log = bounds.get(name)?.get(partition);
  const lag = log === undefined ? -1 : offsetsFrom(startOffset + endedCount, log);
  return { partitionIndex: partition, startOffset, leaderEpoch, lag, errorCode: 0 };
}

export const describeShareGroupOffsetsHandler = handler(
  describeShareGroupOffsets,
  { served: { min: 0, max: 1 } },
  onceRead(
    ({ groups }) => groups.map(({ groupId }) => groupId),
    (request, call, broker) => {
      // The connection's next requests do not wait for this one.
      describe(request, call, broker).catch((error: unknown) => call.fail(error));
    },
  ),
);
