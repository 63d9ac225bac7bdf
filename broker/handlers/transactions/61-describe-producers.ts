import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, PartitionIndex } from "#base/ids.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { type DescribeProducersResponse, describeProducers } from "#protocol/apis/61-describe-producers.ts";
import { deduplicatedPartitions } from "../shared/deduplicate.ts";
import { handler } from "../handler.ts";
import { findReplica, type Purpose, topicByNameFor } from "../shared/leaders.ts";

/*
 * DescribeProducers: 0, at any replica of a partition.
 *
 * Behaviour: lists every producer id that the partition remembers, with its last batch, and with the start of its open
 * transaction. Kafka's tools find transactions here that hang because their coordinator does not know of them.
 */

type Partition = DescribeProducersResponse["topics"][number]["partitions"][number];

function describe(purpose: Purpose, name: string, partitionIndex: PartitionIndex): Partition {
  if (topicNameProblem(name) !== null) {
    return { partitionIndex, errorCode: kafkaErrors.INVALID_TOPIC_EXCEPTION, activeProducers: [] };
  }
  const at = { partition: partitionIndex, leaderEpoch: -1 as LeaderEpoch };
  const found = findReplica(purpose.broker, topicByNameFor(purpose, name), at);
  if (found.kind === "refused") return { partitionIndex, errorCode: found.errorCode, activeProducers: [] };
  const activeProducers = Array.from(found.replica.log.producers.describe(), (producer) => ({
    producerId: producer.producerId,
    producerEpoch: producer.epoch,
    lastSequence: producer.lastSequence,
    lastTimestamp: producer.lastTimestampMs,
    coordinatorEpoch: producer.coordinatorEpoch,
    currentTxnStartOffset: producer.openSince,
  }));
  return { partitionIndex, errorCode: 0, activeProducers };
}

export const describeProducersHandler = handler(
  describeProducers,
  { served: { min: 0, max: 0 } },
  ({ topics }, call, broker) =>
    call.answer({
      throttleTimeMs: 0,
      topics: deduplicatedPartitions(topics, ({ name }) => name).map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partition) => describe({ broker, call, operation: "READ" }, name, partition)),
      })),
    }),
);
