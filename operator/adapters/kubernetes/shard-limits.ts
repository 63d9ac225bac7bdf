/** How large the store's objects get. The simulator has small limits, so that a few rows fill many objects. */
export interface ShardLimits {
  readonly shardRowsMax: number;
  /** A write has as many bytes again in `undo`. Together they stay below what the API server takes. */
  readonly shardBytesMax: number;
  /** Metadata up to this size has no journal: writing its shard costs little more. */
  readonly smallBytesMax: number;
  /** Of the journal's entries in the root. Large metadata has up to four times as many, and so fewer checkpoints. */
  readonly tailBytesMin: number;
  readonly pageBytesMax: number;
  /** A journal with so many pages gets a checkpoint. */
  readonly pagesMax: number;
  /** So does one that is as large as the shards, within these bounds: a takeover reads all of it. */
  readonly journalBytesMin: number;
  readonly journalBytesMax: number;
}

export const SHARD_LIMITS: ShardLimits = {
  shardRowsMax: 1000,
  shardBytesMax: 400_000,
  smallBytesMax: 32_000,
  tailBytesMin: 4000,
  pageBytesMax: 64_000,
  pagesMax: 192,
  journalBytesMin: 64_000,
  journalBytesMax: 4_000_000,
};
