import type { LeaderEpoch, Offset } from "#base/ids.ts";

export interface EpochStart {
  readonly epoch: LeaderEpoch;
  readonly startOffset: Offset;
}

/** Names one manifest of a partition. Manifests of one generation are ordered by leader epoch, then by sequence. */
export interface ManifestId {
  /** See `TopicTiering.generation`. */
  readonly generation: string;
  readonly leaderEpoch: LeaderEpoch;
  /** Grows within a leader epoch, with gaps; 0 is the claim. */
  readonly sequence: number;
  /** Random for each broker process, `[0-9a-f]+`, so that no object name is used twice. */
  readonly writer: string;
}

/**
 * The summary of a confirmed manifest, which every replica of a tiered partition stores. With it a replica can drop
 * local segments, answer questions about offsets and epochs, and lead, without a request to the object store.
 */
export interface RemoteState {
  /** See `TopicTiering.epoch`. */
  readonly tieringEpoch: number;
  readonly manifest: ManifestId;
  /** The store has the committed records from `startOffset` to below `endOffset`. Equal if it has none. */
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  /** Of the record batches in all remote segments. */
  readonly sizeBytes: number;
  /** −1 if no record has a timestamp. */
  readonly maxTimestampMs: number;
  /** Compaction in the store has compared the keys below this offset. Local copies of these records are not served. */
  readonly cleanedEnd: Offset;
  /** The leader epochs of the records in the store, ascending. */
  readonly epochs: readonly EpochStart[];
  /**
   * The records are the history of a restored topic, and every replica copies them to its disk (docs/adr/0049). Local
   * retention drops nothing, and the end of tiering deletes nothing.
   */
  readonly isTemporary?: true;
}

/** What an empty local log needs to continue a tiered partition at `offset`. */
export interface RestartPoint {
  /** A batch boundary, at most `remote.endOffset`. */
  readonly offset: Offset;
  readonly logStart: Offset;
  readonly remote: RemoteState;
  /** The producer state at `offset`, in the format of a `.snapshot` file. */
  readonly producerSnapshot: Uint8Array;
}
