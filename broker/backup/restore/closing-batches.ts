import { type Clock, nextTurn } from "#base/clock.ts";
import { assert } from "#base/assert.ts";
import { higherOffset, type Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { bytesOf, type StoredRecord } from "../../coordination/coordinator-log.ts";
import { StoredGroups } from "../../groups/stored-groups.ts";
import { forgettingMarker, openTransactionMarkers } from "../../replication/producers/closing-markers.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import { StoredTransactions } from "../../transactions/stored-transactions.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { emptyingRecords } from "./emptied-groups.ts";
import { fencingRecords } from "./fenced-transactions.ts";

/*
 * What a leader appends after the records of a restore point. It follows from the log alone, and is empty for a log
 * that has it already, so a leader can continue the work of any earlier leader.
 */

const READ_BYTES = 1024 * 1024;
const BATCH_BYTES = 512 * 1024;

export interface Closing {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly topic: string;
  readonly log: PartitionLog;
  /** The restore point's; the log may start lower. */
  readonly logStart: Offset;
  /** The restore point's. */
  readonly endOffset: Offset;
  /**
   * What becomes of the log's producers. `mirrored`: they stay as they are, because the mirror continues at the log
   * end. `promoted`: they are another cluster's, and the log is closed as for a promotion.
   */
  readonly producers: "kept" | "forgotten" | "mirrored" | "promoted";
  /** The producers whose open transactions commit. */
  readonly committed: ReadonlySet<number>;
}

/** The log must not change until the batches are appended. */
export async function closingBatches(closing: Closing): Promise<Uint8Array[]> {
  const nowMs = closing.clock.now();
  return [...markersOf(closing, nowMs), ...batchesOf(await coordinatorRecords(closing), nowMs)];
}

/** A coordinator's marker could come after a surviving producer has added a batch of its next transaction. */
function markersOf({ log, endOffset, producers, committed }: Closing, nowMs: number): Uint8Array[] {
  if (producers === "mirrored") return [];
  const markers = openTransactionMarkers(log.producers, { committed, nowMs });
  if (producers === "kept") return markers;
  // Followers may know producers of a mirrored log that this replica has expired.
  const isUnclosed = producers === "promoted" && log.logEnd === endOffset;
  return log.producers.size > 0 || isUnclosed ? [...markers, forgettingMarker(nowMs)] : markers;
}

async function coordinatorRecords(closing: Closing): Promise<Iterable<StoredRecord>> {
  if (closing.topic === TRANSACTIONS_TOPIC) {
    const { transactions } = await replay(closing, new StoredTransactions());
    return fencingRecords(transactions);
  }
  if (closing.topic !== OFFSETS_TOPIC) return [];
  return emptyingRecords(await replay(closing, new StoredGroups(closing.logger)), closing.clock.now());
}

async function replay<State extends { apply(chunks: readonly Uint8Array[]): Offset | null }>(
  { log, logStart, clock }: Closing,
  state: State,
): Promise<State> {
  for (let at = higherOffset(logStart, log.logStart); at < log.logEnd;) {
    const next = state.apply(await log.read(at, { endOffset: log.logEnd, maxBytes: READ_BYTES }));
    assert(next !== null && next > at, "a log has records below its end");
    at = next;
    await nextTurn(clock);
  }
  return state;
}

function* batchesOf(records: Iterable<StoredRecord>, timestamp: number): Generator<Uint8Array> {
  let batch: (StoredRecord & { readonly timestamp: number })[] = [];
  let sizeBytes = 0;
  for (const record of records) {
    batch.push({ ...record, timestamp });
    sizeBytes += bytesOf([record]);
    if (sizeBytes < BATCH_BYTES) continue;
    yield buildBatch(batch);
    [batch, sizeBytes] = [[], 0];
  }
  if (batch.length > 0) yield buildBatch(batch);
}
