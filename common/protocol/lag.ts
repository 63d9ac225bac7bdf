/* The lag of a group in a partition, for metrics, commands and the console (docs/concepts/consumer-groups.md). */
import { kafkaErrors } from "../base/error-codes.ts";
import { type BrokerId, NO_EPOCH, NO_OFFSET, type Offset, type PartitionIndex } from "../base/ids.ts";
import type { ListOffsetsRequest, ListOffsetsResponse } from "./apis/02-list-offsets.ts";

export interface LagBounds {
  readonly start: number;
  /** The last stable offset. */
  readonly stable: number;
  /** The high watermark. */
  readonly end: number;
  /** The offset after the last record below `end`. It is `end` if the leader does not report it. */
  readonly recordsEnd: number;
}

export interface GroupPosition {
  /** The committed offset, or the start offset of a share partition. */
  readonly offset: number;
  /** Of a share group: the offsets up to the high watermark that it has not finished (KIP-1226); −1 if not known. */
  readonly lag?: number;
}

/** The offsets from `offset` to `end` that have not been deleted. */
export const offsetsFrom = (offset: number, { start, end }: { readonly start: number; readonly end: number }): number =>
  Math.max(0, end - Math.max(offset, start));

/**
 * The offsets from a group's position to the partition's last record. The records from the start of an open transaction
 * count too: a group that waits for a hanging transaction has not caught up, and its isolation level is not known.
 */
export function partitionLag({ offset, lag = -1 }: GroupPosition, bounds: LagBounds): number {
  const distance = offsetsFrom(offset, { start: bounds.start, end: bounds.recordsEnd });
  return lag < 0 ? distance : Math.min(lag, distance);
}

export interface LagQuery {
  readonly topic: string;
  readonly partition: number;
  /** The lowest position for which the bounds must be exact; −1 for none. The leader reads no records below it. */
  readonly from: number;
}

/** Sends ListOffsets to one leader, on one connection. Null: the leader did not respond. */
export type ListOffsets = (request: ListOffsetsRequest) => Promise<ListOffsetsResponse | null>;

const [LATEST, EARLIEST] = [-1, -2];

/**
 * Asks a leader for the bounds of its partitions.
 * @returns for each query, in their order, the bounds or a Kafka error code.
 */
export async function readLagBounds(
  list: ListOffsets,
  queries: readonly LagQuery[],
  timeoutMs: number,
): Promise<(LagBounds | number)[]> {
  const byTopic = Map.groupBy(queries, ({ topic }) => topic);
  const ask = async (timestamp: number, isolationLevel: number) => {
    const searches = timestamp === LATEST && isolationLevel === 0;
    const topics = Array.from(byTopic, ([name, ofTopic]) => ({
      name,
      partitions: ofTopic.map(({ partition, from }) => ({
        partitionIndex: partition as PartitionIndex,
        currentLeaderEpoch: NO_EPOCH,
        timestamp,
        recordsFrom: searches ? (Math.min(from, Number.MAX_SAFE_INTEGER) as Offset) : NO_OFFSET,
      })),
    }));
    const response = await list({ replicaId: -1 as BrokerId, isolationLevel, topics, timeoutMs });
    const found = new Map(
      response?.topics.map(({ name, partitions }) => [
        name,
        new Map(partitions.map((one) => [one.partitionIndex as number, one])),
      ]),
    );
    return queries.map(({ topic, partition }) => {
      const one = found.get(topic)?.get(partition);
      const { errorCode = kafkaErrors.REQUEST_TIMED_OUT, offset = -1, recordsEnd = -1 } = one ?? {};
      const missing = offset < 0 ? kafkaErrors.OFFSET_NOT_AVAILABLE : 0;
      return { errorCode: errorCode || missing, offset, recordsEnd: recordsEnd < 0 ? offset : recordsEnd };
    });
  };
  // A connection's requests are handled in order, so no offset is above the end.
  const [starts, stables, ends] = await Promise.all([ask(EARLIEST, 0), ask(LATEST, 1), ask(LATEST, 0)]);
  return ends.map((end, index) => {
    const [start, stable] = [starts[index]!, stables[index]!];
    const errorCode = end.errorCode || stable.errorCode || start.errorCode;
    if (errorCode !== 0) return errorCode;
    return { start: start.offset, stable: stable.offset, end: end.offset, recordsEnd: end.recordsEnd };
  });
}
