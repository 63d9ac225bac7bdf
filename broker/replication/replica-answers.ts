import type { Offset } from "#base/ids.ts";
import type { FileRange } from "#base/file-range.ts";
import type { Lease } from "#base/slab-pool.ts";

/**
 * Stands for a question to a transaction's coordinator, about the first batch that a partition gets of it. It holds for
 * one append, unless the transaction ends before that.
 */
export interface VerificationGuard {
  readonly producerId: number;
  readonly producerEpoch: number;
}

export interface AppendOptions {
  readonly acks: -1 | 0 | 1;
  readonly nowMs: number;
  /** Of an `unverified` answer for the same batch, once the coordinator has the partition in the transaction. */
  readonly guard?: VerificationGuard | undefined;
  /** With transaction version 2, an unknown producer must begin at sequence 0 (KIP-890). Default: 0. */
  readonly transactionVersion?: number | undefined;
  /** The producer sends nothing until this batch is committed, so the batch is pushed without moderation. */
  readonly blocksProducer?: boolean;
}

/** Nothing was appended. */
export interface Rejection {
  readonly kind: "refused";
  readonly errorCode: number;
  readonly errorMessage?: string;
}

/** The result of an append to a mirrored partition, or of closing it. For `held`, see {@link AppendResult}. */
export type MirrorResult =
  { readonly kind: "appended"; readonly abortedTransactions: number } | Rejection | { readonly kind: "held" };

export type AppendResult =
  | {
      readonly kind: "appended";
      readonly baseOffset: Offset;
      readonly lastOffset: Offset;
      /** −1 with CreateTime. */
      readonly logAppendTimeMs: number;
      readonly logStart: Offset;
    }
  | {
      /** The same batch was appended before; acks=all is answered once `lastOffset` is committed. */
      readonly kind: "duplicate";
      readonly baseOffset: Offset;
      readonly lastOffset: Offset;
      readonly logAppendTimeMs: number;
      readonly logStart: Offset;
    }
  | Rejection
  /** Appends are held for a moment: call `whenReleased` and append again then. Nothing was done. */
  | { readonly kind: "held" }
  /**
   * The batch would open a transaction here. Nothing was done: ask the transaction's coordinator whether the partition
   * takes part, then append again with this guard. Refused with INVALID_TXN_STATE when the transaction ended meanwhile.
   */
  | { readonly kind: "unverified"; readonly guard: VerificationGuard };

/** A transaction whose records do not count, from `firstOffset` to the marker of its producer. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: Offset;
}

export interface ReadOptions {
  readonly maxBytes: number;
  /** The read continues an earlier one, so it skips no leading empty batches, and reads only the local log. */
  readonly isContinuation?: boolean;
  /** Of a follower, too, once it has met its leader; else of the leader only. */
  readonly ofFollower?: boolean;
  /** For Kafka clients, which can check CRCs: recently verified batches are not verified again (docs/adr/0020). */
  readonly skipsRecentCrc?: boolean;
  /** The reader can send a file range, so the result may have `range`. It skips recent CRCs like `skipsRecentCrc`. */
  readonly acceptsRange?: boolean;
  /** The broker reads for itself, so the bytes are not counted as consumer traffic. */
  readonly isUncounted?: boolean;
  /** See ReadLimits. */
  readonly leases?: Lease[] | undefined;
  /** Consumers read below the high watermark; with read committed, below the last stable offset. */
  readonly upTo: "highWatermark" | "stable" | "logEnd";
}

export type ReadResult =
  | {
      readonly kind: "records";
      readonly chunks: readonly Uint8Array[];
      /** Batches in place of `chunks`, which is then empty. All of them have records. */
      readonly range?: FileRange;
      /** Of "stable" reads: the aborted transactions with a record or marker in `chunks`, by rising first offset. */
      readonly aborted: readonly AbortedTransaction[];
      /** `chunks` is empty because the records are being downloaded. The replica's listeners are notified later. */
      readonly isPending?: boolean;
      /** `chunks` has records from the object store. */
      readonly isRemote?: boolean;
      /** The batch after a disk read, which can end before `maxBytes`. `batchBytes` is 0 if its size is unknown. */
      readonly next?: { readonly offset: Offset; readonly batchBytes: number };
      readonly highWatermark: Offset;
      readonly lastStableOffset: Offset;
      readonly logStart: Offset;
    }
  | {
      readonly kind: "refused";
      readonly errorCode: number;
      readonly highWatermark: Offset;
      readonly lastStableOffset: Offset;
      readonly logStart: Offset;
    };
