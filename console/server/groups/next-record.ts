/* Finds the next record of a group in the headers of fetched batches. No batch is decompressed. */
import { fetch } from "#protocol/apis/01-fetch.ts";
import { readEndMarker } from "#protocol/records/end-marker.ts";
import {
  baseOffsetOf,
  baseTimestampOf,
  batchPositions,
  deleteHorizonOf,
  hasLogAppendTime,
  isControl,
  isTransactional,
  lastOffsetOf,
  MAGIC_V2,
  magicOf,
  newestTimestampOf,
  producerIdOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import type { AdminClient } from "../../../client/admin/admin-client.ts";
import { type Aborted, AbortedTransactions } from "../../../client/consumer/aborted-batches.ts";
import { byTopic } from "../../../client/topic-partition.ts";
import { nullIfUnreachable, type PartitionLog } from "./partition-logs.ts";

/** How far the search for a group's next record has come in one partition. */
export type Scan =
  /** There is no record for consumers between the committed offset and `offset`. */
  | { readonly isFound: false; readonly offset: number }
  | { readonly isFound: true; readonly offset: number; readonly timestampMs: number | null };

export interface ScanBudget {
  readonly rounds: number;
  /** A broker returns the first batch of a response whole, so one batch for each leader may exceed it. */
  readonly bytes: number;
}

/** Holds a batch of the default batch.size. Brokers return a larger one only as the first of a response. */
const PARTITION_BYTES = 20 * 1024;

/** Continues a scan at offset `from` in fetched batches, past markers, aborted batches and empty batches. */
export function scanBatches(bytes: Uint8Array, from: number, abortedList: readonly Aborted[]): Scan {
  const aborted = new AbortedTransactions(abortedList);
  let offset = from;
  for (const at of batchPositions(bytes)) {
    if (magicOf(bytes, at) !== MAGIC_V2) return { isFound: true, offset, timestampMs: null };
    const [producerId, lastOffset] = [producerIdOf(bytes, at), lastOffsetOf(bytes, at)];
    const isAborted = isTransactional(bytes, at) && aborted.has({ producerId, lastOffset });
    if (readEndMarker(bytes, at)?.isCommit === false) aborted.end(producerId);
    if (lastOffset < offset) continue;
    if (!isAborted && !isControl(bytes, at) && recordsCountOf(bytes, at) > 0) return foundIn(bytes, at, offset);
    offset = lastOffset + 1;
  }
  return { isFound: false, offset };
}

/** The header has the timestamp of the first record, and the greatest one, which stands in for the other records. */
function foundIn(bytes: Uint8Array, at: number, from: number): Scan {
  const baseOffset = baseOffsetOf(bytes, at);
  const isBaseValid = from <= baseOffset && !hasLogAppendTime(bytes, at) && deleteHorizonOf(bytes, at) === null;
  const timestampMs = isBaseValid ? baseTimestampOf(bytes, at) : newestTimestampOf(bytes, at);
  return { isFound: true, offset: Math.max(from, baseOffset), timestampMs: timestampMs < 0 ? null : timestampMs };
}

export interface PartitionScan extends PartitionLog {
  scan: Scan;
}

/** Advances each `scan` to a record or to the end of the log, in the order given, as far as the budget allows. */
export async function advanceScans(
  admin: AdminClient,
  scans: readonly PartitionScan[],
  budget: ScanBudget,
): Promise<void> {
  let bytesLeft = budget.bytes;
  const failed = new Set<PartitionScan>();
  for (let round = 0; round < budget.rounds && bytesLeft > 0; round++) {
    const pending = scans.filter((one) => !one.scan.isFound && one.scan.offset < one.end && !failed.has(one));
    if (pending.length === 0) return;
    const requests = Map.groupBy(pending, (one) => `${one.leader.host}:${one.leader.port} ${isStable(one)}`);
    const maxBytes = Math.ceil(bytesLeft / requests.size);
    const sizes = await Promise.all(requests.values().map((same) => fetchOnce(admin, same, { maxBytes, failed })));
    for (const sizeBytes of sizes) bytesLeft -= sizeBytes;
  }
}

/** Only a read_committed fetch lists aborted transactions, and only a read_uncommitted one returns open ones. */
const isStable = ({ scan, stable }: PartitionScan): boolean => scan.offset < stable;

/** One fetch for scans with the same leader and isolation level. Returns the number of bytes received. */
async function fetchOnce(
  admin: AdminClient,
  scans: readonly PartitionScan[],
  { maxBytes, failed }: { readonly maxBytes: number; readonly failed: Set<PartitionScan> },
): Promise<number> {
  const topics = byTopic(scans);
  const request = {
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes,
    isolationLevel: isStable(scans[0]!) ? 1 : 0,
    topics: [...topics].map(([topic, ofTopic]) => ({
      topic,
      topicId: ofTopic[0]!.topicId,
      partitions: ofTopic.map(({ partition, scan }) => {
        return { partition, fetchOffset: scan.offset, partitionMaxBytes: PARTITION_BYTES };
      }),
    })),
    forgottenTopicsData: [],
  };
  // On its own connection, so that a large batch does not delay other requests.
  const response = await admin
    .call(async (kafka) => (await kafka.connection(scans[0]!.leader, "lag")).send(fetch, request))
    .catch(nullIfUnreachable);
  if (response?.errorCode !== 0) {
    for (const one of scans) failed.add(one);
    return 0;
  }
  const names = new Map<string, string>(scans.map(({ topic, topicId }) => [topicId, topic]));
  let sizeBytes = 0;
  for (const { topic, topicId, partitions } of response.responses) {
    const asked = new Map(topics.get(topic || (names.get(topicId) ?? ""))?.map((one) => [one.partition, one]));
    for (const { partitionIndex, errorCode, records, abortedTransactions } of partitions) {
      const one = asked.get(partitionIndex);
      if (one === undefined) continue;
      if (errorCode !== 0) failed.add(one);
      else if (records) one.scan = scanBatches(records, one.scan.offset, abortedTransactions ?? []);
      sizeBytes += records?.length ?? 0;
    }
  }
  return sizeBytes;
}
