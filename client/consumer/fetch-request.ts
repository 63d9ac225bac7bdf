import { fetch } from "../../broker/wire/apis/01-fetch.ts";
import { throwIfError } from "../errors.ts";
import type { Address } from "../network/dial.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { int64Of } from "../messages.ts";
import type { Aborted } from "./aborted-batches.ts";

interface FetchOptions {
  readonly leader: Address;
  readonly topic: string;
  readonly topicId: string;
  readonly isCommittedOnly: boolean;
  readonly from: readonly { readonly partition: number; readonly next: bigint }[];
}

export interface FetchedPartition {
  readonly partition: number;
  /** Record batches as they are stored, neither decompressed nor parsed. The last one may be truncated. */
  readonly batches: Uint8Array;
  readonly aborted: readonly Aborted[];
}

const PARTITION_BYTES_MAX = 1024 * 1024;
const WAIT_MS = 500;

/** One fetch outside a fetch session. @throws KafkaError if any partition has an error. */
export async function fetchFrom(
  kafka: KafkaClient,
  { leader, topic, topicId, isCommittedOnly, from }: FetchOptions,
): Promise<FetchedPartition[]> {
  const partitions = from.map(({ partition, next }) => ({
    partition,
    fetchOffset: int64Of(next),
    partitionMaxBytes: PARTITION_BYTES_MAX,
  }));
  const response = await kafka.send(leader, fetch, {
    maxWaitMs: WAIT_MS,
    minBytes: 1,
    maxBytes: 8 * PARTITION_BYTES_MAX,
    isolationLevel: isCommittedOnly ? 1 : 0,
    topics: [{ topic, topicId, partitions }],
    forgottenTopicsData: [],
  });
  return throwIfError(response)
    .responses.flatMap((ofTopic) => ofTopic.partitions)
    .map(({ partitionIndex: partition, records, abortedTransactions }) => ({
      partition,
      batches: records ?? new Uint8Array(),
      aborted: abortedTransactions ?? [],
    }));
}
