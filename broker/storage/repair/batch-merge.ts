import {
  attributeBits,
  attributesOf,
  BATCH_HEADER_BYTES,
  isControl,
  isTransactional,
  lastOffsetDeltaOf,
  recordsCountOf,
  withBody,
  isSourceGap,
} from "#protocol/records/record-batch.ts";
import { filterBatch, RecordCursor, withoutRecords } from "#protocol/records/record-filter.ts";
import { unlessMalformed } from "../compaction/batch-rewrite.ts";

/** How the transaction of a batch ended. A batch outside a transaction is committed. */
export type Outcome = "committed" | "aborted" | "open" | "unknown";

/** One replica's version of a batch. */
export interface Copy {
  readonly batch: Uint8Array;
  readonly outcome: Outcome;
}

/** Compaction has removed records from the batch. No replica ever had a record or marker in a source gap. */
export const isReduced = (batch: Uint8Array): boolean =>
  !isSourceGap(batch, 0) && recordsCountOf(batch, 0) <= lastOffsetDeltaOf(batch, 0);

export const hasTransactionalRecords = (batch: Uint8Array): boolean =>
  isTransactional(batch, 0) && !isControl(batch, 0) && recordsCountOf(batch, 0) > 0;

export const keyOf = ({ body, keyStart, keyEnd }: RecordCursor): string =>
  Buffer.from(body.buffer, body.byteOffset + keyStart, keyEnd - keyStart).toString("latin1");

/** Visits the records of a data batch. Like compaction, repair leaves malformed records unchanged. */
export function visitRecords(batch: Uint8Array, visit: (record: RecordCursor) => void): void {
  if (isControl(batch, 0) || recordsCountOf(batch, 0) === 0) return;
  unlessMalformed(() => {
    for (const record = new RecordCursor(batch, 0); record.next();) visit(record);
  });
}

/** The copy with the most tombstones, and among those with the most records. */
export function fullestOf(copies: readonly Copy[]): Uint8Array {
  const complete = copies.find(({ batch }) => !isReduced(batch));
  if (complete !== undefined) return complete.batch;
  const ranked = copies.map(({ batch }) => {
    let tombstones = 0;
    visitRecords(batch, ({ hasValue }) => void (tombstones += hasValue ? 0 : 1));
    return { batch, tombstones, records: recordsCountOf(batch, 0) };
  });
  return ranked.sort((one, other) => other.tombstones - one.tombstones || other.records - one.records)[0]!.batch;
}

/**
 * `batch` without the values that another copy lacks or that `isDeleted` selects. Tombstones and markers stay: they
 * are harmless, and older records may depend on them.
 */
export function withoutDeadValues(
  batch: Uint8Array,
  { copies, isDeleted }: { copies: readonly Copy[]; isDeleted?: ((record: RecordCursor) => boolean) | undefined },
): Uint8Array {
  const reduced = copies.filter((copy) => isReduced(copy.batch) && Buffer.compare(copy.batch, batch) !== 0);
  if (isControl(batch, 0) || recordsCountOf(batch, 0) === 0) return batch;
  if (reduced.length === 0 && isDeleted === undefined) return batch;
  const kept = reduced.map((copy) => {
    const offsets = new Set<number>();
    visitRecords(copy.batch, ({ offset }) => void offsets.add(offset));
    return offsets;
  });
  const keeps = (record: RecordCursor): boolean =>
    !record.hasValue || (kept.every((offsets) => offsets.has(record.offset)) && isDeleted?.(record) !== true);
  const left = unlessMalformed(() => filterBatch(batch, 0, { keeps, expires: () => false, deleteHorizonMs: 0 }));
  if (left === null || left.kind === "same") return batch;
  return left.kind === "empty" ? withoutRecords(batch, 0) : left.bytes;
}

/** If no replica knows the outcome, a replica that has removed every record shows that none of them is needed. */
export function outcomeOf(copies: readonly Copy[]): Outcome {
  const has = (outcome: Outcome): boolean => copies.some((copy) => copy.outcome === outcome);
  if (has("aborted")) return "aborted";
  if (has("committed")) return "committed";
  if (copies.some(({ batch }) => recordsCountOf(batch, 0) === 0)) return "aborted";
  return has("open") ? "open" : "unknown";
}

/** Makes a batch independent of its marker: aborted records are removed, committed records leave the transaction. */
export function resolved(batch: Uint8Array, outcome: Outcome): Uint8Array {
  if (!hasTransactionalRecords(batch) || outcome === "open" || outcome === "unknown") return batch;
  if (outcome === "aborted") return withoutRecords(batch, 0);
  const attributes = attributesOf(batch, 0) & ~attributeBits.transactional;
  return withBody(batch, 0, { body: batch.subarray(BATCH_HEADER_BYTES), attributes });
}
