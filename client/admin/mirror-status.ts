import type { TopicId } from "#base/ids.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { PromotionRow, TopicMirror } from "#contract/mirror.ts";
import { describeMirror } from "#protocol/apis/32052-describe-mirror.ts";
import type { Infer } from "#protocol/schema.ts";
import { throwIfPermanent } from "../errors.ts";
import type { KafkaClient } from "../kafka-client.ts";
import type { Address } from "../network/dial.ts";
import type { AdminClient } from "./admin-client.ts";
import { sendIfSupported } from "./damage-requests.ts";

type Response = Infer<typeof describeMirror.response>;
type LedPartition = Response["topics"][number]["ledPartitions"][number];

/** A mirrored partition as its leader reports it. The source's values are null until the leader has a heartbeat. */
export interface MirroredPartition {
  readonly partition: number;
  readonly logStart: number;
  readonly logEnd: number;
  readonly highWatermark: number;
  readonly sourceHighWatermark: number | null;
  /** In offsets, as of the last heartbeat. */
  readonly lagRecords: number | null;
  readonly lagMs: number | null;
  /** Without a heartbeat, the time for which the leader has waited for one. */
  readonly heartbeatAgeMs: number;
  readonly hasOpenTransaction: boolean;
}

export interface MirroredTopic {
  readonly name: string;
  readonly topicId: TopicId;
  readonly partitionCount: number;
  /** Null: the topic was promoted. */
  readonly mirror: TopicMirror | null;
  readonly copiedConfig: ConfigMap;
  /** The topic's own `flush.messages`; empty if it has none. Absent if the cluster is too old to copy that setting. */
  readonly flushMessages?: string;
  /** By number. A partition is missing if no leader has reported it; a promoted topic has none. */
  readonly partitions: readonly MirroredPartition[];
  /** By partition, the log end after the markers of the promotion. */
  readonly closedEnds?: readonly number[];
}

export interface MirrorStatus {
  /** The mirrored topics, and the promoted topics that exist, by name. */
  readonly topics: readonly MirroredTopic[];
  /** Also those of deleted topics. */
  readonly promotions: readonly PromotionRow[];
}

/**
 * The status of the named topics, or with null of all. Null if the brokers do not support mirroring. Only one broker
 * is asked unless a topic is mirrored.
 */
export async function mirrorStatus(
  client: AdminClient,
  topics: readonly string[] | null = null,
): Promise<MirrorStatus | null> {
  const first = await sendIfSupported(client, describeMirror, { topics });
  if (first === null) return null;
  if (first.topics.every(({ mirror }) => mirror === null)) return mergedStatus(first, []);
  const { brokers } = await client.cluster([]);
  const all = await client.call((kafka) =>
    Promise.all(Array.from(brokers.values(), (broker) => responseOf(kafka, broker, topics))),
  );
  return mergedStatus(first, all.flat());
}

/** A broker that has failed leaves gaps, so that the other partitions are still reported. */
async function responseOf(kafka: KafkaClient, broker: Address, topics: readonly string[] | null): Promise<Response[]> {
  try {
    const connection = await kafka.connection(broker);
    return connection.supports(describeMirror) ? [await connection.send(describeMirror, { topics })] : [];
  } catch (error) {
    throwIfPermanent(error);
    return [];
  }
}

/** Takes the rows from `first`, and each partition from the leader with the newest epoch. */
export function mergedStatus(first: Response, all: readonly Response[]): MirrorStatus {
  const reports = Map.groupBy(
    all.flatMap(({ topics }) => topics),
    ({ topicId }) => topicId,
  );
  const topics = first.topics.map((topic) => {
    const { name, topicId, partitionCount, mirror, copiedConfig, closedEnds, flushMessages } = topic;
    const led = (mirror === null ? [] : (reports.get(topicId) ?? [])).flatMap(({ ledPartitions }) => ledPartitions);
    led.sort((a, b) => a.partition - b.partition || b.leaderEpoch - a.leaderEpoch);
    return {
      name,
      topicId,
      partitionCount,
      mirror: mirror === null ? null : (JSON.parse(mirror) as TopicMirror),
      copiedConfig: JSON.parse(copiedConfig) as ConfigMap,
      ...(flushMessages !== null && { flushMessages }),
      partitions: led.filter(({ partition }, at) => partition !== led[at - 1]?.partition).map(partitionOf),
      ...(closedEnds.length > 0 && { closedEnds }),
    };
  });
  return {
    topics: topics.sort((a, b) => (a.name < b.name ? -1 : 1)),
    promotions: first.promotions.map((row) => JSON.parse(row) as PromotionRow),
  };
}

function partitionOf({
  leaderEpoch: _,
  lagRecords,
  lagMs,
  sourceHighWatermark,
  ...own
}: LedPartition): MirroredPartition {
  if (sourceHighWatermark < 0) return { ...own, sourceHighWatermark: null, lagRecords: null, lagMs: null };
  return { ...own, sourceHighWatermark, lagRecords, lagMs };
}
