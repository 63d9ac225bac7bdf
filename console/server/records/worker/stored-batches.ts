import { isMalformed } from "#protocol/malformed.ts";
import { baseOffsetOf, isControl, isTransactional, producerIdOf } from "#protocol/records/record-batch.ts";
import { AbortedTransactions } from "../../../../client/consumer/aborted-batches.ts";
import { batchesIn, isAbortMarker, isVisible, offsetAfter } from "../../../../client/consumer/fetched-records.ts";
import type { ReadRecord } from "../../../../client/consumer/read-record.ts";
import type { TransactionState } from "../../../api/records.ts";
import type { Piece } from "./jobs.ts";

export interface StoredBatch {
  readonly bytes: Uint8Array;
  readonly from: number;
  readonly to: number;
  /** Null outside a transaction. An error says why the state is not known. */
  state: TransactionState | "marker" | null | Error;
}

/**
 * The batches of consecutive fetch responses, with the states of their transactions. Each response lists its own
 * aborted transactions, but only below the last stable offset. From there on, only a marker shows an outcome.
 */
export function storedBatches(pieces: readonly Piece[], place: Pick<ReadRecord, "topic" | "partition">): StoredBatch[] {
  const pendingByProducer = new Map<number, StoredBatch[]>();
  const classify = (batch: StoredBatch, piece: Piece, aborted: AbortedTransactions): StoredBatch["state"] => {
    const { bytes, from } = batch;
    const isShown = isVisible(bytes, aborted, place);
    const producerId = producerIdOf(bytes, 0);
    if (isControl(bytes, 0)) {
      const pending = pendingByProducer.get(producerId) ?? [];
      const outcome = pending.length > 0 && isAbortMarker(bytes, place) ? "aborted" : "committed";
      for (const ended of pending) ended.state = outcome;
      pendingByProducer.delete(producerId);
      return "marker";
    }
    if (!isTransactional(bytes, 0)) return null;
    if (!isShown) return "aborted";
    if (from < (piece.lastStableOffset ?? Number.POSITIVE_INFINITY)) return "committed";
    pendingByProducer.getOrInsert(producerId, []).push(batch);
    return "pending";
  };
  return pieces.flatMap((piece) => {
    const aborted = new AbortedTransactions(piece.aborted);
    return Array.from(batchesIn(piece.batches), (bytes) => {
      const batch: StoredBatch = { bytes, from: baseOffsetOf(bytes, 0), to: offsetAfter(bytes), state: null };
      try {
        batch.state = classify(batch, piece, aborted);
      } catch (error) {
        if (!isMalformed(error)) throw error;
        batch.state = error as Error;
      }
      return batch;
    });
  });
}
