import { within } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import {
  higherOffset,
  type LeaderEpoch,
  NO_EPOCH,
  NO_OFFSET,
  type Offset,
  type PartitionIndex,
  plusRecords,
  type TimestampMs,
} from "#base/ids.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import { type ListOffsetsRequest, type ListOffsetsResponse, listOffsets } from "#protocol/apis/02-list-offsets.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { findLeader, type Purpose, topicByNameFor } from "../shared/leaders.ts";
import { repeated } from "../shared/repeated.ts";
import type { FoundOffset, HostedReplica } from "../../replication/hosted-replica.ts";
import { hasRemoteOnlyRecords, offsetForTimestamp, offsetOfMaxTimestamp } from "../../replication/offset-lookup.ts";
import { findRecordsEnd } from "./records-end.ts";

/*
 * ListOffsets: 1–11.
 *
 * Behaviour: a timestamp gives the exact offset of the first record that is not older. Only records below the high
 * watermark count, and for clients that read committed records only those below the last stable offset. Right after an
 * election the high watermark may lie below the start of the leader's epoch: until then "latest" is
 * OFFSET_NOT_AVAILABLE (before v5 LEADER_NOT_AVAILABLE), and so is a lookup whose record lies above the high watermark.
 * Repeated partitions are refused.
 *
 * Lookups by timestamp span both tiers. Those that may need the object store run in parallel, and get REQUEST_TIMED_OUT
 * after the request's timeout (KIP-1075). If the store fails, the error is KAFKA_STORAGE_ERROR, never "no such record".
 * The last tiered offset (KIP-1005) and the earliest offset that awaits upload (KIP-1023) are −1 without tiering.
 *
 * On request, "latest" also says where the records end, from which the lag of groups is computed.
 */

type Partition = ListOffsetsRequest["topics"][number]["partitions"][number] & {
  readonly readsCommitted: boolean;
  /** Whether the request may still search for the end of the records. */
  readonly hasTime: () => boolean;
};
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
/** For requests before v10: the default of Kafka's `remote.list.offsets.request.timeout.ms`. */
const REMOTE_TIMEOUT_MS = 30_000;
/** The lookups of one request that wait for the object store at the same time. */
const REMOTE_LOOKUPS_MAX = 16;
/** For all partitions of a request. A quarter of a shorter timeout leaves time for the client's other requests. */
const RECORDS_END_MS_MAX = 1000;

/** A lookup that may wait for the object store, and the place of its answer. */
interface RemoteLookup {
  readonly topic: string;
  readonly partition: Partition;
  readonly answers: PartitionAnswer[];
  readonly at: number;
}

async function list(
  request: ListOffsetsRequest,
  call: Call<ListOffsetsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const twice = repeatedPartitions(request);
  const readsCommitted = request.isolationLevel === READ_COMMITTED;
  const purpose = { broker, call, operation: "DESCRIBE" } as const;
  const topics: { name: string; partitions: PartitionAnswer[] }[] = [];
  const remote: RemoteLookup[] = [];
  const searchEndMs = broker.clock.monotonic() + Math.min(request.timeoutMs / 4, RECORDS_END_MS_MAX);
  const hasTime = (): boolean => broker.clock.monotonic() < searchEndMs;
  for (const { name, partitions } of request.topics) {
    const answers: PartitionAnswer[] = [];
    for (const asked of partitions) {
      const partition = { ...asked, readsCommitted, hasTime };
      const { partitionIndex } = partition;
      if (twice.get(name)!.has(partitionIndex)) answers.push(refusal(partitionIndex, kafkaErrors.INVALID_REQUEST));
      else if (!mayWaitForStore(broker, name, partition)) answers.push(await listOne(purpose, name, partition));
      else {
        remote.push({ topic: name, partition, answers, at: answers.length });
        answers.push(refusal(partitionIndex, kafkaErrors.REQUEST_TIMED_OUT));
      }
    }
    topics.push({ name, partitions: answers });
  }
  const respond = (): void => call.answer({ throttleTimeMs: 0, topics });
  if (remote.length === 0) return respond();
  // Not awaited: the connection's next request must not wait for the store.
  listRemote(purpose, remote, request.timeoutMs > 0 ? request.timeoutMs : REMOTE_TIMEOUT_MS)
    .then(respond)
    .catch((error: unknown) => call.fail(error));
}

function mayWaitForStore(
  { replicas }: BrokerContext,
  topic: string,
  { partitionIndex, timestamp }: Partition,
): boolean {
  if (timestamp < 0 && timestamp !== special.greatestTimestamp.timestamp) return false;
  const replica = replicas.getByName(topic, partitionIndex);
  return replica?.role === "leader" && hasRemoteOnlyRecords(replica);
}

/** Replaces the answers of the lookups that end within `timeoutMs`. */
async function listRemote(purpose: Purpose, lookups: readonly RemoteLookup[], timeoutMs: number): Promise<void> {
  const queue = lookups.values();
  let isOver = false;
  const work = async (): Promise<void> => {
    for (const { topic, partition, answers, at } of queue) {
      const answer = await listOne(purpose, topic, partition);
      if (isOver) return;
      answers[at] = answer;
    }
  };
  const workers = Array.from({ length: Math.min(lookups.length, REMOTE_LOOKUPS_MAX) }, work);
  const gone = new Promise<void>((resolve) => (purpose.call.onGone = resolve));
  await within(purpose.broker.clock, timeoutMs, Promise.race([Promise.all(workers), gone]));
  isOver = true;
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
    // Warnings are rate limited, and the object store may be unavailable for many retries.
    const level = isObjectStoreError(error) ? "warn" : "error";
    broker.logger[level]("offset lookup failed", { topic: name, partition: partitionIndex, error: String(error) });
    return refusal(partitionIndex, kafkaErrors.KAFKA_STORAGE_ERROR);
  }
}

async function find(replica: HostedReplica, partition: Partition, version: number): Promise<PartitionAnswer> {
  const { partitionIndex, timestamp, readsCommitted } = partition;
  const { log } = replica;
  const end = (): Offset => (readsCommitted ? replica.lastStableOffset : replica.highWatermark);
  if (timestamp === special.latest.timestamp ? !replica.isReadyAsLeader : replica.mustAwaitStart()) {
    return notAvailable(partitionIndex, version);
  }
  switch (timestamp) {
    case special.latest.timestamp: {
      const latest = success(partitionIndex, at(end(), replica.leaderEpoch));
      const { recordsFrom: from, hasTime } = partition;
      if (from < 0) return latest;
      return { ...latest, recordsEnd: await findRecordsEnd(replica, { readsCommitted, from, hasTime }) };
    }
    case special.earliest.timestamp:
      return success(partitionIndex, withEpoch(replica, log.logStart));
    case special.earliestLocal.timestamp:
      return success(partitionIndex, withEpoch(replica, log.localStart));
    case special.lastTiered.timestamp:
      return success(partitionIndex, lastTiered(replica));
    case special.earliestPendingUpload.timestamp: {
      if (replica.tiering?.isEnabled !== true) return success(partitionIndex, null);
      const pending = withEpoch(replica, higherOffset(log.logStart, log.remote?.endOffset ?? NO_OFFSET));
      return success(partitionIndex, below(end, pending));
    }
    default: {
      // The previous leader may have committed records that lie above a new leader's high watermark.
      const isReady = replica.isReadyAsLeader;
      const found = await (timestamp === special.greatestTimestamp.timestamp
        ? offsetOfMaxTimestamp(replica, isReady ? end() : log.logEnd)
        : offsetForTimestamp(replica, timestamp as TimestampMs));
      const visible = below(end, found);
      return visible === found || isReady ? success(partitionIndex, visible) : notAvailable(partitionIndex, version);
    }
  }
}

function notAvailable(partitionIndex: PartitionIndex, version: number): PartitionAnswer {
  const isKnown = version >= OFFSET_NOT_AVAILABLE_SINCE;
  return refusal(partitionIndex, isKnown ? kafkaErrors.OFFSET_NOT_AVAILABLE : kafkaErrors.LEADER_NOT_AVAILABLE);
}

const NO_TIMESTAMP = -1 as TimestampMs;

const at = (offset: Offset, leaderEpoch: LeaderEpoch): FoundOffset => ({
  offset,
  timestampMs: NO_TIMESTAMP,
  leaderEpoch,
});

/** At the log end there is no record whose epoch could be named. The next record gets the current one. */
const withEpoch = ({ log, leaderEpoch }: HostedReplica, offset: Offset): FoundOffset =>
  at(offset, offset >= log.logEnd ? leaderEpoch : log.epochAt(offset));

function lastTiered({ log, tiering }: HostedReplica): FoundOffset | null {
  const { remote } = log;
  if (tiering?.isEnabled !== true || remote === null || remote.startOffset >= remote.endOffset) return null;
  return at(plusRecords(remote.endOffset, -1), remote.epochs.at(-1)?.epoch ?? NO_EPOCH);
}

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
