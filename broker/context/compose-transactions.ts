import { NO_TOPIC_ID } from "#base/ids.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import { TransactionCoordinator } from "../transactions/coordinator.ts";
import type { BrokerParts } from "./broker-parts.ts";
import type { ProducerIds } from "./producer-ids.ts";

/** The coordinator of this broker's transactions, over the partitions of `__transaction_state` in the metadata. */
export function composeTransactions(
  { clock, logger, ask, image, replicas, brokerId, config, stateMemory }: BrokerParts,
  { deadlines, producerIds }: { deadlines: Deadlines; producerIds: ProducerIds },
): TransactionCoordinator {
  return new TransactionCoordinator({
    clock,
    logger,
    deadlines,
    ask,
    memory: stateMemory.pools.transactions,
    rows: () => {
      const topic = image.topicByName(TRANSACTIONS_TOPIC);
      const rows = topic === undefined ? [] : image.partitions(topic.topicId);
      return rows.map(({ leader, leaderEpoch }) => ({ leader, isLedHere: leader === brokerId, leaderEpoch }));
    },
    replica: (partition) => replicas.getByName(TRANSACTIONS_TOPIC, partition),
    leaderOf: ({ topic, partition }) => {
      // Partitions become part of a transaction only where they are known. So one that is not was deleted.
      const row = image.partitions(image.topicByName(topic)?.topicId ?? NO_TOPIC_ID)[partition];
      if (row === undefined) return "gone";
      return image.broker(row.leader) === undefined ? "nobody" : row.leader;
    },
    takeProducerId: () => producerIds.take(),
    rewriteBytesMin: () => config.ofBroker().transactionsTopicSegmentBytes,
    limits: () => {
      const values = config.ofBroker();
      return {
        abortIntervalMs: values.transactionAbortIntervalMs,
        expiryIntervalMs: values.transactionalIdCheckIntervalMs,
        idExpirationMs: values.transactionalIdExpirationMs,
        idsMax: values.transactionalIdsMax,
        idRestMs: values.transactionMaxTimeoutMs,
      };
    },
  });
}
