import { AttemptSeries } from "#base/attempt-series.ts";
import { NO_TOPIC_ID } from "#base/ids.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { whenCommitted } from "../coordination/coordinator-replica.ts";
import type { GroupCoordinator } from "../groups/coordinator.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import { TransactionCoordinator } from "../transactions/coordinator.ts";
import type { HostedPartition } from "../transactions/hanging-transactions.ts";
import type { TopicPartition } from "../transactions/partition-set.ts";
import type { BrokerParts } from "./broker-parts.ts";
import { composeCoordinatorTopic } from "./compose-coordinator-topic.ts";
import type { ProducerIds } from "./producer-ids.ts";

/** The coordinator of this broker's transactions, over the partitions of `__transaction_state` in the metadata. */
export function composeTransactions(
  parts: BrokerParts,
  { deadlines, producerIds, groups }: { groups: GroupCoordinator; deadlines: Deadlines; producerIds: ProducerIds },
): TransactionCoordinator {
  const { clock, logger, ask, image, config, stateMemory } = parts;
  const rowOf = ({ topic, partition }: TopicPartition): PartitionRow | undefined =>
    image.partitions(image.topicByName(topic)?.topicId ?? NO_TOPIC_ID)[partition];
  return new TransactionCoordinator({
    clock,
    logger,
    deadlines,
    ask,
    // The start time tells this process from the broker's earlier ones, whose attempts may have higher numbers.
    outcomeAttempts: new AttemptSeries(`${parts.brokerId}-${clock.now()}`),
    memory: stateMemory.pools.transactions,
    topic: composeCoordinatorTopic(parts, TRANSACTIONS_TOPIC),
    offsetsTopic: { name: OFFSETS_TOPIC, rowOf: (partition) => rowOf({ topic: OFFSETS_TOPIC, partition }) },
    leaderOf: (at) => {
      // Only known partitions are added to a transaction, so an unknown partition was deleted.
      const row = rowOf(at);
      if (row === undefined) return "gone";
      return image.broker(row.leader) === undefined ? "nobody" : row.leader;
    },
    rowOf,
    isSyncedTopic: (name) => {
      const topic = image.topicByName(name);
      return topic !== undefined && config.ofTopic(topic).flushMessages === 1;
    },
    isSyncedPartition: (at) => rowOf(at)?.synced === true,
    unstablePartitions: () => unstablePartitions(parts),
    // Transaction version 0 allows a marker with the epoch of the transaction's own batches.
    appendMarker: ({ topic, partition, replica }, end, done) => {
      if (topic === OFFSETS_TOPIC) return groups.endTransaction(partition, end, { transactionVersion: 0 }, done);
      const result = replica.writes.appendEnd(end, { nowMs: clock.now(), transactionVersion: 0 });
      if (result.kind === "appended") whenCommitted(replica, result.lastOffset, done);
    },
    takeProducerId: () => producerIds.take(),
    rewriteBytesMin: () => config.ofBroker().transactionsTopicSegmentBytes,
    rewriteDeleteDelayMs: () => config.ofBroker().rewriteDeleteDelayMs,
    limits: () => {
      const values = config.ofBroker();
      const isPaused = image.topicByName(TRANSACTIONS_TOPIC)?.isRetentionPaused === true;
      return {
        abortIntervalMs: values.transactionAbortIntervalMs,
        expiryIntervalMs: values.transactionalIdCheckIntervalMs,
        idExpirationMs: isPaused ? Number.POSITIVE_INFINITY : values.transactionalIdExpirationMs,
        idsMax: values.transactionalIdsMax,
        idRestMs: values.transactionMaxTimeoutMs,
      };
    },
  });
}

function* unstablePartitions({ image, replicas, brokerId }: BrokerParts): Generator<HostedPartition> {
  for (const { name: topic, topicId, mirror } of image.topics()) {
    // The source's coordinators end these transactions. No local coordinator knows them.
    if (mirror !== undefined) continue;
    for (const { leader, partition } of image.partitions(topicId)) {
      const replica = leader === brokerId ? replicas.get(topicId, partition) : undefined;
      if (replica !== undefined && replica.lastStableOffset < replica.highWatermark)
        yield { topic, topicId, partition, replica };
    }
  }
}
