import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import {
  type LeaderEpoch,
  NO_EPOCH,
  NO_OFFSET,
  type Offset,
  type PartitionIndex,
  type TimestampMs,
} from "#base/ids.ts";
import { type ListOffsetsRequest, type ListOffsetsResponse, listOffsets } from "../../wire/apis/02-list-offsets.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { findLeader, type Purpose, topicByNameFor } from "../shared/leaders.ts";
import { repeated } from "../shared/repeated.ts";
import type { FoundOffset, HostedReplica } from "../../replication/hosted-replica.ts";

/*
 * ListOffsets: 1–11.
 *
 * Behaviour: a timestamp gives the exact offset of the first record that is not older. Only records below the high
 * watermark count, and for clients that read committed records only those below the last stable offset. Right after an
 * election the high watermark may lie below the start of the leader's epoch: until then "latest" is
 * OFFSET_NOT_AVAILABLE (before v5 LEADER_NOT_AVAILABLE). Repeated partitions are refused.
 *
 * Left out: tiered storage. The earliest local offset is the earliest one. The last tiered offset and the earliest one
 * that awaits upload are −1.
 */

type Partition = ListOffsetsRequest["topics"][number]["partitions"][number] & { readonly readsCommitted: boolean };
type PartitionAnswer = ListOffsetsResponse["topics"][number]["partitions"][number];

/** Negative timestamps ask for a special offset. `since` is the first version that knows them. */
const special = {
  latest: { timestamp: -1, since: 1 },
  earliest: { timestamp: -2, since: 1 },
  greatestTimestamp: { timestamp: -3, since: 7 },
  earliestLocal: { timestamp: -4, since: 8 },
  lastTiered: { timestamp: -5, since: 9 },
  earliestPendingUpload: { timestamp: -6, since: 11 },
} as const;
const SINCE: ReadonlyMap<number, number> = new Map(
  Object.values(special).map(({ timestamp, since }) => [timestamp, since]),
);
const OFFSET_NOT_AVAILABLE_SINCE = 5;
const EPOCHS_SINCE = 4;
/** Isolation level of clients that want no record of an open or aborted transaction. */
const READ_COMMITTED = 1;

async function list(
  request: ListOffsetsRequest,
  call: Call<ListOffsetsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const twice = repeatedPartitions(request);
  const readsCommitted = request.isolationLevel === READ_COMMITTED;
  const topics: { name: string; partitions: PartitionAnswer[] }[] = [];
  for (const { name, partitions } of request.topics) {
    const answers: PartitionAnswer[] = [];
    for (const partition of partitions) {
      const isRepeated = twice.get(name)!.has(partition.partitionIndex);
      answers.push(
        isRepeated
          ? refusal(partition.partitionIndex, kafkaErrors.INVALID_REQUEST)
          : await listOne({ broker, call, operation: "DESCRIBE" }, name, { ...partition, readsCommitted }),
      );
    }
    topics.push({ name, partitions: answers });
  }
  call.answer({ throttleTimeMs: 0, topics });
}

/** By topic. A key of name and number would copy a name of 32 kB for each partition. */
function repeatedPartitions({ topics }: ListOffsetsRequest): Map<string, Set<number>> {
  const indexesIn = (same: typeof topics) =>
    same.flatMap(({ partitions }) => partitions.map((one) => one.partitionIndex));
  const byName = Map.groupBy(topics, ({ name }) => name);
  return new Map(Array.from(byName, ([name, same]) => [name, repeated(indexesIn(same))]));
}

async function listOne(purpose: Purpose, name: string, partition: Partition): Promise<PartitionAnswer> {
  const { broker, call } = purpose;
  const version = call.header.apiVersion;
  const { partitionIndex, currentLeaderEpoch, timestamp } = partition;
  if (timestamp < 0 && version < (SINCE.get(timestamp) ?? Number.POSITIVE_INFINITY)) {
    return refusal(partitionIndex, kafkaErrors.UNSUPPORTED_VERSION);
  }
  const target = { partition: partitionIndex, leaderEpoch: currentLeaderEpoch };
  const found = findLeader(broker, topicByNameFor(purpose, name), target);
  if (found.kind === "refused") return refusal(partitionIndex, found.errorCode);
  try {
    const answer = await find(found.replica, partition, version);
    return version >= EPOCHS_SINCE ? answer : { ...answer, leaderEpoch: NO_EPOCH };
  } catch (error) {
    // The search fails when another broker takes over the partition: this one then truncates or closes its log.
    if (found.replica.role !== "leader") return refusal(partitionIndex, kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    // The log has reported its damage once, and clients retry many times.
    if (isTidemarkError(error) && error.code === "LOG_CORRUPT")
      return refusal(partitionIndex, kafkaErrors.KAFKA_STORAGE_ERROR);
    broker.logger.error("offset lookup failed", { topic: name, partition: partitionIndex, error: String(error) });
    return refusal(partitionIndex, kafkaErrors.KAFKA_STORAGE_ERROR);
  }
}

async function find(replica: HostedReplica, partition: Partition, version: number): Promise<PartitionAnswer> {
  const { partitionIndex, timestamp, readsCommitted } = partition;
  const { log } = replica;
  const end = (): Offset => (readsCommitted ? replica.lastStableOffset : replica.highWatermark);
  switch (timestamp) {
    case special.latest.timestamp: {
      if (replica.isReadyAsLeader) return success(partitionIndex, at(end(), replica.leaderEpoch));
      const isKnown = version >= OFFSET_NOT_AVAILABLE_SINCE;
      return refusal(partitionIndex, isKnown ? kafkaErrors.OFFSET_NOT_AVAILABLE : kafkaErrors.LEADER_NOT_AVAILABLE);
    }
    case special.earliest.timestamp:
    case special.earliestLocal.timestamp: {
      // An empty log has no record whose epoch could be named. Its next record gets the current one.
      const isEmpty = log.logStart >= log.logEnd;
      return success(partitionIndex, at(log.logStart, isEmpty ? replica.leaderEpoch : log.epochAt(log.logStart)));
    }
    case special.lastTiered.timestamp:
    case special.earliestPendingUpload.timestamp:
      return success(partitionIndex, null);
    case special.greatestTimestamp.timestamp:
      return success(partitionIndex, below(end, await log.offsetOfMaxTimestamp()));
    default:
      return success(partitionIndex, below(end, await log.offsetForTimestamp(timestamp as TimestampMs)));
  }
}

const NO_TIMESTAMP = -1 as TimestampMs;

const at = (offset: Offset, leaderEpoch: LeaderEpoch): FoundOffset => ({
  offset,
  timestampMs: NO_TIMESTAMP,
  leaderEpoch,
});

/** Clients do not learn of records that they cannot read. */
const below = (end: () => Offset, found: FoundOffset | null): FoundOffset | null =>
  found !== null && found.offset < end() ? found : null;

const success = (partitionIndex: PartitionIndex, found: FoundOffset | null): PartitionAnswer => ({
  partitionIndex,
  errorCode: 0,
  timestamp: found?.timestampMs ?? NO_TIMESTAMP,
  offset: found?.offset ?? NO_OFFSET,
  leaderEpoch: found?.leaderEpoch ?? NO_EPOCH,
});

const refusal = (partitionIndex: PartitionIndex, errorCode: number): PartitionAnswer => ({
  ...success(partitionIndex, null),
  errorCode,
});

export const listOffsetsHandler = handler(listOffsets, { served: { min: 1, max: 11 } }, list);
