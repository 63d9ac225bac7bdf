import type { ClosedLog } from "#contract/mirror.ts";
import { appendMirrored } from "#protocol/apis/32051-append-mirrored.ts";
import { ADMIN_TIMEOUT_MS, type AdminClient } from "../client/admin/admin-client.ts";
import { promoteMirrors } from "../client/admin/mirror-requests.ts";
import type { MirroredTopic } from "../client/admin/mirror-status.ts";
import { KafkaError, reasonOf, throwIfPermanent } from "../client/errors.ts";
import type { Address } from "../client/network/dial.ts";
import { topicPartitionKey } from "../client/topic-partition.ts";

export interface Closing {
  readonly topic: MirroredTopic;
  /** Null if the topic is promoted. */
  readonly problem: string | null;
  /** Counted in each partition. A repeated attempt does not count them again. */
  readonly abortedTransactions: number;
}

interface Place {
  readonly topic: MirroredTopic;
  readonly partition: number;
}

/** By `topicPartitionKey`: a closed log, or why it is not closed. */
type Logs = Map<string, (ClosedLog & { readonly abortedTransactions: number }) | string>;

/**
 * Closes the logs of topics in the state `closing`, with one request for each leader, and makes the topics writable. It
 * needs only the target, and makes one attempt, which can be repeated.
 */
export async function closeAndPromote(
  target: AdminClient,
  topics: readonly MirroredTopic[],
  options: { readonly isForced: boolean },
): Promise<Closing[]> {
  if (topics.length === 0) return [];
  const logs = await closeLogs(target, topics);
  const attempts = topics.map((topic) => {
    const results = placesOf(topic).map(({ partition }) =>
      logs.get(topicPartitionKey({ topic: topic.name, partition })),
    );
    const closed = results.filter((result) => typeof result === "object");
    const open = results.findIndex((result) => typeof result !== "object");
    const cause = results.find((result) => typeof result !== "object") ?? "it has no leader";
    return {
      topic,
      problem: open < 0 ? null : `partition ${open} is not closed: ${cause}`,
      abortedTransactions: closed.reduce((sum, log) => sum + log.abortedTransactions, 0),
      closedLogs: closed.map(({ leaderEpoch, logEnd }) => ({ leaderEpoch, logEnd })),
    };
  });
  const complete = attempts.filter(({ problem }) => problem === null);
  const promotions = complete.map(({ topic, closedLogs }) => ({ topicId: topic.topicId, closedLogs }));
  const outcomes = complete.length === 0 ? [] : await promoteMirrors(target, promotions, options);
  for (const [index, { errorCode, errorMessage }] of outcomes.entries()) {
    if (errorCode !== 0) complete[index]!.problem = new KafkaError(errorCode, errorMessage).description;
  }
  return attempts;
}

const placesOf = (topic: MirroredTopic): Place[] =>
  Array.from({ length: topic.partitionCount }, (_, partition) => ({ topic, partition }));

async function closeLogs(target: AdminClient, topics: readonly MirroredTopic[]): Promise<Logs> {
  const view = await target.cluster(topics.map(({ name }) => name));
  const byLeader = Map.groupBy(topics.flatMap(placesOf), ({ topic, partition }) =>
    view.brokers.get(view.topics.get(topic.name)?.[partition]?.leader ?? -1),
  );
  const requests = [...byLeader].flatMap(([leader, led]) => {
    const bySource = Map.groupBy(led, ({ topic }) => topic.mirror!.sourceClusterId);
    return leader === undefined ? [] : [...bySource.values()].map((places) => closeOnLeader(target, leader, places));
  });
  return new Map((await Promise.all(requests)).flatMap((logs) => [...logs]));
}

/** All `places` have the same source cluster. */
function closeOnLeader(target: AdminClient, leader: Address, places: readonly Place[]): Promise<Logs> {
  const request = {
    timeoutMs: ADMIN_TIMEOUT_MS,
    sourceClusterId: places[0]!.topic.mirror!.sourceClusterId,
    isClosing: true,
    topics: [...Map.groupBy(places, ({ topic }) => topic)].map(([{ name, mirror }, ofTopic]) => ({
      name,
      sourceTopicId: mirror!.sourceTopicId,
      partitions: ofTopic.map(({ partition }) => ({ partition, records: [] })),
    })),
  };
  return target.call(async (kafka) => {
    const logs: Logs = new Map();
    try {
      const { topics } = await (await kafka.connection(leader, "closing")).send(appendMirrored, request);
      for (const { name: topic, partitions } of topics) {
        for (const { partition, errorCode, errorMessage, ...log } of partitions) {
          const result = errorCode === 0 ? log : new KafkaError(errorCode, errorMessage).description;
          logs.set(topicPartitionKey({ topic, partition }), result);
        }
      }
    } catch (error) {
      throwIfPermanent(error);
      for (const { topic, partition } of places) {
        logs.set(topicPartitionKey({ topic: topic.name, partition }), `its leader failed: ${reasonOf(error)}`);
      }
    }
    return logs;
  });
}
