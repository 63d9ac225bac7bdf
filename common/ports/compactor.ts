import type { LeaderEpoch, Offset, TimestampMs } from "../base/ids.ts";
import type { SipKey } from "../base/sip-hash.ts";

/** The part of a closed segment's file that is to be read. */
export interface SourceSegment {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** The leader epochs that its batches must have, by rising start offset. */
  readonly epochs: readonly (readonly [epoch: LeaderEpoch, start: Offset])[];
}

/** The number of entries in an index, and their CRC. */
export type IndexSummary = readonly [count: number, crc: number];

/** The records among which the newest of each key is to be found. */
export interface KeyJob {
  /** The log's folder on the disk. */
  readonly folder: string;
  /** Successive segments. */
  readonly sources: readonly SourceSegment[];
  /** The first offset to read. */
  readonly from: Offset;
  /** Where the last key job of the run will end. Default: the end of `sources`. */
  readonly to?: Offset;
  /** Adds to the keys of the previous job, which found room for all of its sources. */
  readonly continues?: boolean;
  /** Memory for keys. */
  readonly keyBytesMax: number;
  /** Secret, so that producers cannot choose keys whose hashes collide. */
  readonly hashKey: SipKey;
  /**
   * Aborted transactions with a record in the log's closed segments: of each the producer id, the first offset and the
   * offset of its marker; sorted by producer id, then by offset. Their records take the place of none, and go.
   */
  readonly aborted: Float64Array;
  /** Bytes per second that may be read and written. */
  readonly bytesPerSecond: number;
}

export interface KeyResult {
  /**
   * The newest record of each key is known for all records below. It is `from` when there was no room for one batch.
   */
  readonly endOffset: Offset;
  readonly readBytes: number;
}

/** Segments that are to be written as one, without the records that the last key job found outdated. */
export interface RewriteJob {
  readonly folder: string;
  readonly sources: readonly SourceSegment[];
  readonly nowMs: number;
  /** How long a tombstone stays after its first compaction. */
  readonly deleteRetentionMs: number;
  /** Tombstones and markers stay even after that time. */
  readonly keepsTombstones?: true | undefined;
  readonly indexIntervalBytes: number;
  /**
   * For each producer id that the partition knows, the last offset of the oldest batch that it remembers, or −1. The
   * producer may send any batch from there on again, so these batches keep their headers: replicas that copy the log
   * need them to find duplicates. The producer's newest marker stays, too: it tells them the epochs of producer and
   * coordinator.
   */
  readonly rememberedOfProducers: ReadonlyMap<number, Offset>;
  /** The aborted transactions with a record in `sources`; see `KeyJob`. Default: those of the last key job. */
  readonly aborted?: Float64Array;
}

export type RewriteResult =
  | { readonly kind: "same"; readonly readBytes: number }
  | {
      /** The new segment's files stand in the folder with the suffix `.cleaned`, and are synced. */
      readonly kind: "rewritten";
      readonly readBytes: number;
      readonly sizeBytes: number;
      /** Greatest timestamp and the last offset of its batch. */
      readonly maxTimestamp: { readonly timestampMs: TimestampMs; readonly offset: Offset };
      readonly offsetIndex: IndexSummary;
      readonly timeIndex: IndexSummary;
    };

/**
 * Reads and rewrites segments, if possible outside of the thread that serves clients. A run is one or more
 * `findKeys`, any number of `rewrite`, and `release`; there is one run at a time. Promises reject with TidemarkError
 * LOG_CORRUPT, DISK_FULL or DISK_FAILED (also when a file is missing).
 */
export interface Compactor {
  findKeys(job: KeyJob): Promise<KeyResult>;
  rewrite(job: RewriteJob): Promise<RewriteResult>;
  /** Ends the run and frees its memory. */
  release(): void;
}
