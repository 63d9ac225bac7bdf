import { fetch } from "#protocol/apis/01-fetch.ts";
import type { EpochEndOffset, ReadEpochs } from "#protocol/records/read-epochs.ts";
import { KafkaError } from "../errors.ts";
import type { Connection } from "../network/connection.ts";
import type { Address } from "../network/dial.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { int64Of } from "../messages.ts";
import type { Aborted } from "./aborted-batches.ts";

interface FetchedTopic {
  readonly topic: string;
  readonly topicId: string;
  readonly isCommittedOnly: boolean;
}

export interface PartitionFetch {
  readonly partition: number;
  readonly offset: number;
  /** The leader epoch of the record before `offset`, which the leader compares with its log (KIP-320). */
  readonly lastEpoch?: number;
  /** The first batch of a response is returned whole even if it is larger (KIP-74). */
  readonly maxBytes: number;
}

export interface FetchedPartition {
  readonly partition: number;
  /** Record batches as they are stored, neither decompressed nor parsed. The last one may be truncated. */
  readonly batches: Uint8Array;
  readonly aborted: readonly Aborted[];
}

export interface PartitionResponse extends FetchedPartition {
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  /** The last stable offset with read_committed, and otherwise the high watermark. */
  readonly visibleEnd: number;
  /** Null unless the leader's log disagrees with `lastEpoch`. The response then has no batches. */
  readonly divergence: EpochEndOffset | null;
}

const PARTITION_BYTES_MAX = 1024 * 1024;
const WAIT_MS = 500;
const LAST_EPOCH_SINCE = 12;

/** One fetch outside a fetch session. The caller checks the error code of each partition. @throws KafkaError */
export async function sendFetch(
  connection: Connection,
  { topic, topicId, isCommittedOnly }: FetchedTopic,
  { from, maxBytes, maxWaitMs }: { from: readonly PartitionFetch[]; maxBytes: number; maxWaitMs: number },
): Promise<{ partitions: PartitionResponse[]; throttleTimeMs: number }> {
  const wanted = (version: number) =>
    from.map((one) => ({
      partition: one.partition,
      fetchOffset: one.offset,
      lastFetchedEpoch: version < LAST_EPOCH_SINCE ? -1 : (one.lastEpoch ?? -1),
      partitionMaxBytes: one.maxBytes,
    }));
  const { errorCode, responses, throttleTimeMs } = await connection.send(fetch, (version) => ({
    maxWaitMs,
    minBytes: 1,
    maxBytes,
    isolationLevel: isCommittedOnly ? 1 : 0,
    topics: [{ topic, topicId, partitions: wanted(version) }],
    forgottenTopicsData: [],
  }));
  if (errorCode) throw new KafkaError(errorCode);
  const partitions = responses
    .flatMap((ofTopic) => ofTopic.partitions)
    .map((one) => ({
      partition: one.partitionIndex,
      batches: one.records ?? new Uint8Array(),
      aborted: one.abortedTransactions ?? [],
      errorCode: one.errorCode,
      highWatermark: one.highWatermark,
      lastStableOffset: one.lastStableOffset,
      visibleEnd: isCommittedOnly ? one.lastStableOffset : one.highWatermark,
      divergence: one.divergingEpoch.endOffset < 0 ? null : one.divergingEpoch,
    }));
  return { partitions, throttleTimeMs };
}

interface FetchOptions extends FetchedTopic {
  readonly leader: Address;
  readonly from: readonly { readonly partition: number; readonly next: bigint; readonly epochs: ReadEpochs }[];
}

/** A consumer's fetch, which waits briefly for new records. The caller checks the error code of each partition. */
export async function fetchFrom(kafka: KafkaClient, options: FetchOptions): Promise<PartitionResponse[]> {
  const from = options.from.map(({ partition, next, epochs }) => ({
    partition,
    offset: int64Of(next),
    lastEpoch: epochs.last,
    maxBytes: PARTITION_BYTES_MAX,
  }));
  const limits = { maxBytes: 8 * PARTITION_BYTES_MAX, maxWaitMs: WAIT_MS };
  const { partitions } = await sendFetch(await kafka.connection(options.leader), options, { from, ...limits });
  return partitions;
}
