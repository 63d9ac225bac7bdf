import type { FetchedPartition, PartitionAnswer, PartitionName } from "../../fetch-sessions/fetched-partition.ts";
import { sizeOf } from "./fetched-batches.ts";

/*
 * A client without a fetch session may list its partitions in the same order every time, and expect that all of them
 * fit into its max.bytes. If the broker's own limit leaves partitions out, the next fetch starts with them.
 */

/** The position of `first` among the partitions of a request; 0 if the request does not list it. */
export function positionOf(first: PartitionName, partitions: readonly FetchedPartition[]): number {
  const position = partitions.findIndex(
    ({ index, topic, topicId }) => index === first.index && topic === first.topic && topicId === first.topicId,
  );
  return Math.max(0, position);
}

/** The partition to read first after a full response that was read from position `start`. */
export function nextFirstPartition(
  partitions: readonly FetchedPartition[],
  answers: readonly PartitionAnswer[],
  start: number,
): PartitionName | null {
  let firstBytes = 0;
  /** The last partition with records, if it got only a small remainder of the response. */
  let remainder: FetchedPartition | null = null;
  for (let step = 0; step < partitions.length; step++) {
    const at = (start + step) % partitions.length;
    const partition = partitions[at]!;
    const { records, abortedTransactions, highWatermark, lastStableOffset } = answers[at]!;
    const endOffset = abortedTransactions === null ? highWatermark : lastStableOffset;
    if (records.length > 0) {
      firstBytes ||= sizeOf(records);
      remainder = sizeOf(records) < firstBytes / 2 ? partition : null;
    } else if (firstBytes > 0 && partition.fetchOffset < endOffset) {
      const { topic, topicId, index } = remainder ?? partition;
      return { topic, topicId, index };
    }
  }
  return null;
}
