import { type TopicPartition, topicPartitionKey } from "../topic-partition.ts";

/** A transaction that is open in a partition, as the partition's leader knows it. */
export interface OpenTransaction extends TopicPartition {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  readonly startOffset: bigint;
  readonly lastWriteMs: number;
}

/** A transaction that a coordinator has yet to end. */
export interface KnownTransaction {
  readonly transactionalId: string;
  readonly state: string;
  readonly producerId: bigint;
  readonly partitions: readonly TopicPartition[];
}

const isOf = (known: KnownTransaction, open: OpenTransaction): boolean => {
  // While it ends, the next transaction's producer id may be shown already.
  const isProducer = known.producerId === open.producerId || known.state.startsWith("Prepare");
  return isProducer && known.partitions.some((one) => topicPartitionKey(one) === topicPartitionKey(open));
};

/** The transaction that a coordinator will end; undefined when none knows it. */
export const ownerOf = (open: OpenTransaction, known: readonly KnownTransaction[]): KnownTransaction | undefined =>
  known.find((one) => isOf(one, open));

/**
 * Finds hanging transactions. A coordinator knows a transaction before its first record is written, and until
 * every partition has its marker. So it hangs if it was open before the coordinators were asked, is still open
 * after that, and none of them knew it. The age of a transaction says nothing.
 */
export function hangingOf({
  before,
  known,
  after,
}: {
  readonly before: readonly OpenTransaction[];
  readonly known: readonly KnownTransaction[];
  readonly after: readonly OpenTransaction[];
}): OpenTransaction[] {
  const keyOf = (open: OpenTransaction): string =>
    [topicPartitionKey(open), open.producerId, open.startOffset].join(" ");
  const wereOpen = new Set(before.map(keyOf));
  return after.filter((open) => wereOpen.has(keyOf(open)) && ownerOf(open, known) === undefined);
}
