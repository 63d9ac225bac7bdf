export const FIXTURE = "live-wal";
export const TOPIC = "synced";
export const PARTITIONS = 16;

export interface StoredLiveWal {
  /** Every partition has one acknowledged record of each round. */
  readonly rounds: number;
  /** The size of each partition's segment before the last round, which only the write-ahead log has synced. */
  readonly earlierSizes: readonly number[];
}

export const recordOf = (at: { partition: number; round: number }): string => `${at.partition}:${at.round}`;

export const segmentOf = (partition: number): string => `broker-0/${TOPIC}-${partition}/00000000000000000000.log`;
