import { type BrokerId, NO_EPOCH, NO_OFFSET, type PartitionIndex } from "#base/ids.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import type { Question } from "#protocol/question.ts";

const VERSION = 7;
const READ_COMMITTED = 1;

/** The special timestamps of ListOffsets. */
export const LATEST = -1;
export const EARLIEST = -2;

/**
 * Asks the leader of some partitions for the offset of the first record that is not older than `timestamp`
 * (milliseconds since 1970), or for that of a special one.
 */
export const offsetRequest = (
  topics: ReadonlyMap<string, readonly number[]>,
  { timestamp, timeoutMs }: { timestamp: number; timeoutMs: number },
): Question<(typeof listOffsets)["request"], (typeof listOffsets)["response"]> => ({
  api: listOffsets,
  version: VERSION,
  timeoutMs,
  body: {
    replicaId: -1 as BrokerId,
    isolationLevel: READ_COMMITTED,
    topics: Array.from(topics, ([name, partitions]) => ({
      name,
      partitions: partitions.map((partition) => ({
        partitionIndex: partition as PartitionIndex,
        currentLeaderEpoch: NO_EPOCH,
        timestamp,
        recordsFrom: NO_OFFSET,
      })),
    })),
    timeoutMs,
  },
});
