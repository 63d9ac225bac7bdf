import { NO_TOPIC_ID } from "#base/ids.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import { TransactionCoordinator } from "../transactions/coordinator.ts";
import type { BrokerParts } from "./broker-parts.ts";
import { composeCoordinatorTopic } from "./compose-coordinator-topic.ts";
import type { ProducerIds } from "./producer-ids.ts";

/** The coordinator of this broker's transactions, over the partitions of `__transaction_state` in the metadata. */
export function composeTransactions(
  parts: BrokerParts,
  { deadlines, producerIds }: { deadlines: Deadlines; producerIds: ProducerIds },
): TransactionCoordinator {
  const { clock, logger, ask, image, config, stateMemory } = parts;
  return new TransactionCoordinator({
    clock,
    logger,
    deadlines,
    ask,
    memory: stateMemory.pools.transactions,
    topic: composeCoordinatorTopic(parts, TRANSACTIONS_TOPIC),
    leaderOf: ({ topic, partition }) => {
      // Only known partitions are added to a transaction, so an unknown partition was deleted.
      const row = image.partitions(image.topicByName(topic)?.topicId ?? NO_TOPIC_ID)[partition];
      if (row === undefined) return "gone";
      return image.broker(row.leader) === undefined ? "nobody" : row.leader;
    },
    takeProducerId: () => producerIds.take(),
    rewriteBytesMin: () => config.ofBroker().transactionsTopicSegmentBytes,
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
