import { isTidemarkError } from "#base/errors.ts";
import type { Offset } from "#base/ids.ts";
import type { RewriteJob } from "#ports/compactor.ts";
import { FORGET_PRODUCERS_EPOCH, readEndMarker } from "#protocol/records/end-marker.ts";
import {
  baseOffsetOf,
  deleteHorizonOf,
  isControl,
  isPlaceholder,
  lastOffsetOf,
  producerIdOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import {
  type FilteredBatch,
  filterBatch,
  type FilterRules,
  RecordCursor,
  withoutRecords,
} from "#protocol/records/record-filter.ts";
import type { CleanedWriter } from "./cleaned-writer.ts";
import type { KeyMap } from "./key-map.ts";
import type { RunTransactions } from "./run-transactions.ts";
import type { SupersededOffsets } from "./superseded-offsets.ts";
import type { Span, VerifiedSpans } from "./verified-spans.ts";

/** Never: against anything later no record's time can be told. */
const HORIZON_MS_MAX = Number.MAX_SAFE_INTEGER - 1;

/** What the first pass has found: the newest record of each key below `endOffset`, and what became of transactions. */
export interface FoundKeys {
  readonly map: KeyMap;
  readonly superseded: SupersededOffsets;
  readonly spans: VerifiedSpans;
  readonly endOffset: Offset;
  readonly transactions: RunTransactions;
}

type NotedKeys = Pick<FoundKeys, "map" | "superseded">;

/** Notes the records of the batch at `at` from offset `from` on, as far as it can be opened. */
export function noteKeys(keys: NotedKeys, bytes: Uint8Array, at: number, from: Offset): void {
  if (unlessMalformed(() => noteRecords(keys, bytes, at, from)) !== true) keys.superseded.coverNothing();
}

/** What was appended while the topic was not compacted was not opened then: it may be nonsense, and stays as it is. */
export function unlessMalformed<T>(work: () => T): T | null {
  try {
    return work();
  } catch (error) {
    if (isTidemarkError(error) && error.code === "PEER_MALFORMED") return null;
    throw error;
  }
}

/** Returns whether the records' offsets rise, and lie within the batch. */
function noteRecords({ map, superseded }: NotedKeys, bytes: Uint8Array, at: number, from: Offset): boolean {
  const record = new RecordCursor(bytes, at);
  let isOrdered = true;
  let previous = baseOffsetOf(bytes, at) - 1;
  while (record.next()) {
    isOrdered &&= record.offset > previous;
    previous = record.offset;
    if (record.keyStart < 0 || record.offset < from) continue;
    superseded.add(map.put(record.body, { from: record.keyStart, to: record.keyEnd }, record.offset));
  }
  return isOrdered && previous <= lastOffsetOf(bytes, at);
}

/** Hands the batches of a rewritten segment to its writer, less what newer records have taken the place of. */
export class BatchRewrite {
  readonly #job: RewriteJob;
  readonly #keys: FoundKeys;
  readonly #writer: CleanedWriter;
  /** When a tombstone or marker that was not there for a compaction before may go. */
  readonly #deleteHorizonMs: number;
  /** Whether anything was taken out of a batch, or written into one. */
  hasChanged = false;

  constructor(job: RewriteJob, to: { keys: FoundKeys; writer: CleanedWriter }) {
    this.#job = job;
    this.#keys = to.keys;
    this.#writer = to.writer;
    this.#deleteHorizonMs = Math.min(job.nowMs + job.deleteRetentionMs, HORIZON_MS_MAX);
  }

  /** Takes one whole batch, which may be kept as it is. */
  take(batch: Uint8Array): void {
    if (isControl(batch, 0)) return this.#takeMarker(batch);
    if (recordsCountOf(batch, 0) === 0) return this.#addEmpty(batch);
    const left = this.#leftOf(batch);
    if (left === null || left.kind === "same") return this.#addRecords(batch);
    this.hasChanged = true;
    if (left.kind === "rewritten") this.#addRecords(left.bytes);
    else this.#addEmpty(withoutRecords(batch, 0));
  }

  /**
   * Whether `take` would leave only a placeholder of every batch of the span. Markers, aborted records and empty
   * batches are never superseded, so a span with one of them is read.
   */
  isObsolete({ baseOffset, lastOffset, producerIds }: Span): boolean {
    if (producerIds.some((producerId) => this.#isRemembered(producerId, lastOffset))) return false;
    return this.#keys.superseded.hasAll({ first: baseOffset, last: lastOffset });
  }

  /** In place of `take`, for all batches of an obsolete span. */
  drop(span: Span): void {
    this.hasChanged = true;
    this.#writer.addGapOver(span);
  }

  #leftOf(batch: Uint8Array): FilteredBatch | null {
    if (this.#keys.transactions.isAborted(batch, 0)) return { kind: "empty" };
    const offsets = { first: baseOffsetOf(batch, 0), last: lastOffsetOf(batch, 0) };
    if (this.#keys.superseded.hasAll(offsets)) return { kind: "empty" };
    return unlessMalformed(() => filterBatch(batch, 0, this.#rulesFor(batch)));
  }

  #rulesFor(batch: Uint8Array): FilterRules {
    const isPastHorizon = this.#isPastHorizon(batch);
    const lastOffset = lastOffsetOf(batch, 0);
    const isKnown = (record: RecordCursor): boolean => record.offset < this.#keys.endOffset;
    return {
      keeps: (record) => {
        if (!isKnown(record)) return true;
        if (record.keyStart < 0 || (isPastHorizon && !record.hasValue)) return false;
        const { map, superseded } = this.#keys;
        // A record of a malformed batch may claim the offset of a later record.
        if (record.offset <= lastOffset && superseded.covers(record.offset)) return !superseded.has(record.offset);
        return map.newestOf(record.body, record.keyStart, record.keyEnd) <= record.offset;
      },
      expires: (record) => !record.hasValue && isKnown(record),
      deleteHorizonMs: this.#deleteHorizonMs,
    };
  }

  #isPastHorizon(batch: Uint8Array): boolean {
    const horizonMs = deleteHorizonOf(batch, 0);
    return horizonMs !== null && this.#job.nowMs >= horizonMs && this.#job.keepsTombstones !== true;
  }

  #addRecords(batch: Uint8Array): void {
    this.#keys.transactions.noteRecords(batch, 0);
    this.#writer.add(batch);
  }

  /**
   * A marker stays while a record of its transaction does, and `delete.retention.ms` longer: a follower may have copied
   * one. Then it goes, unless it is the newest one of a producer that the partition knows.
   */
  #takeMarker(marker: Uint8Array): void {
    // Without it, a replica that copies the log would learn the producer ids of a restored topic's source again.
    if (readEndMarker(marker, 0)?.coordinatorEpoch === FORGET_PRODUCERS_EPOCH) return this.#writer.add(marker);
    if (this.#keys.transactions.end(marker, 0)) return this.#writer.add(marker);
    // What was saved of producers counts from `endOffset` on: there the marker of an open transaction has to follow.
    const isKnown = lastOffsetOf(marker, 0) < this.#keys.endOffset;
    if (isKnown && this.#isPastHorizon(marker) && !this.#isNewestOfProducer(marker)) {
      this.hasChanged = true;
      return this.#writer.addGap(marker);
    }
    const rules = { keeps: () => true, expires: () => true, deleteHorizonMs: this.#deleteHorizonMs };
    const left = unlessMalformed(() => filterBatch(marker, 0, rules));
    if (left?.kind !== "rewritten") return this.#writer.add(marker);
    this.hasChanged = true;
    this.#writer.add(left.bytes);
  }

  /** Also where that cannot be told: then it goes once the producer has ended another transaction, or is forgotten. */
  #isNewestOfProducer(marker: Uint8Array): boolean {
    const isKnown = this.#job.rememberedOfProducers.has(producerIdOf(marker, 0));
    return isKnown && !this.#keys.transactions.hasNewerMarker(marker, 0);
  }

  /** A batch without records stays as one for the sake of its producer only, which may send it again. */
  #addEmpty(batch: Uint8Array): void {
    const isRemembered = this.#isRemembered(producerIdOf(batch, 0), lastOffsetOf(batch, 0));
    if (isRemembered || isPlaceholder(batch, 0)) return this.#writer.add(batch);
    this.hasChanged = true;
    this.#writer.addGap(batch);
  }

  #isRemembered(producerId: number, lastOffset: Offset): boolean {
    const oldest = this.#job.rememberedOfProducers.get(producerId) ?? -1;
    return oldest >= 0 && lastOffset >= oldest;
  }
}
