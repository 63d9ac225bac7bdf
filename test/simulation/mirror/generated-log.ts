import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import { lastOffsetDeltaOf, stampPosition } from "#protocol/records/record-batch.ts";
import { buildBatch, type RecordDraft } from "#protocol/records/record-batch-builder.ts";
import { filterBatch } from "#protocol/records/record-filter.ts";
import type { SeededRandom } from "../../harness/random.ts";

/** The target issues the same ids. Later ids belong to producers that write one batch. */
const IDEMPOTENT_IDS = [0, 3];
/** With the chance that a step of the producer ends its transaction. */
const TRANSACTIONAL_IDS = new Map([
  [1, 0.5],
  [2, 0.3],
  [4, 0.4],
]);
/** This producer leaves its transactions idle for seconds. */
const IDLE_ID = 4;
const FIRST_SHORT_ID = 5;
const SOURCE_EPOCH = 77 as LeaderEpoch;
const KEY_COUNT = 12;

export interface SourceTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
  /** Null while the transaction is open. */
  marker: { readonly offset: number; readonly isCommit: boolean } | null;
}

export interface SourceBatch {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly bytes: Uint8Array;
}

/** One partition of the source cluster. Compaction has already left its gaps when a batch is generated. */
export class GeneratedLog {
  /** Also those below the log start. */
  readonly batches: SourceBatch[] = [];
  /** The offsets that have no record. */
  readonly gaps = new Set<number>();
  /** By the base offset of a batch with records. */
  readonly transactions = new Map<number, SourceTransaction>();
  /** By producer id: the number of records in its first batch. */
  readonly firstCounts = new Map<number, number>();
  logStart: number;
  logEnd = 0;
  readonly #random: SeededRandom;
  readonly #isCompacted: boolean;
  readonly #sessions = new Map<number, { epoch: number; baseSequence: number }>();
  readonly #open = new Map<number, SourceTransaction>();
  #nextId = FIRST_SHORT_ID;

  constructor(random: SeededRandom, { firstOffset, isCompacted }: { firstOffset: number; isCompacted: boolean }) {
    this.#random = random;
    this.#isCompacted = isCompacted;
    this.logStart = firstOffset;
    this.#skip(firstOffset);
  }

  /** Appends a batch, a marker or a gap. */
  step(nowMs: number): void {
    const random = this.#random;
    const kind = random.pick(["gap", "short", "idempotent", "idempotent", "transaction", "transaction", "transaction"]);
    if (kind === "gap") return this.#skip(random.between(1, 6));
    if (kind === "short") return random.chance(0.5) ? this.addProducer(nowMs) : this.#write(null, nowMs);
    if (kind === "idempotent") return this.#write(random.pick(IDEMPOTENT_IDS), nowMs);
    const [id, endShare] = random.pick([...TRANSACTIONAL_IDS]);
    if (id === IDLE_ID && !random.chance(0.15)) return;
    if (this.#open.has(id) && random.chance(endShare)) this.#end(id, nowMs);
    else this.#write(id, nowMs);
  }

  addProducer(nowMs: number): void {
    this.#write(this.#nextId++, nowMs);
  }

  endTransactions(nowMs: number): void {
    for (const id of [...this.#open.keys()]) this.#end(id, nowMs);
  }

  /** The batches that a fetch at `offset` returns. The first may start below the log start. */
  fetch(offset: number, countMax: number): SourceBatch[] {
    const from = Math.max(offset, this.logStart);
    const first = this.batches.findLastIndex(({ endOffset }) => endOffset <= from) + 1;
    return this.batches.slice(first, first + countMax);
  }

  /** Whether a transaction is open in a copy that ends at `offset`. */
  hasOpenTransaction(offset: number): boolean {
    return this.transactions
      .values()
      .some(({ firstOffset, marker }) => firstOffset < offset && (marker?.offset ?? offset) >= offset);
  }

  #skip(count: number): void {
    for (let left = count; left > 0; left--) this.gaps.add(this.logEnd++);
  }

  #write(id: number | null, nowMs: number): void {
    const random = this.#random;
    const records = Array.from({ length: random.between(1, 4) }, (_, place) => this.#record(place, nowMs));
    const compression = random.pick(["none", "none", "lz4"] as const);
    if (id === null) return this.#append(buildBatch(records, { compression }));
    const session = this.#sessions.get(id) ?? { epoch: 0, baseSequence: 0 };
    if (!this.firstCounts.has(id)) this.firstCounts.set(id, records.length);
    this.#sessions.set(id, { ...session, baseSequence: session.baseSequence + records.length });
    const isTransactional = TRANSACTIONAL_IDS.has(id);
    if (isTransactional) {
      const transaction = this.#open.get(id) ?? { producerId: id, firstOffset: this.logEnd, marker: null };
      this.#open.set(id, transaction);
      this.transactions.set(this.logEnd, transaction);
    }
    const batch = buildBatch(records, { compression, producer: { id, ...session }, isTransactional });
    const isThinned = this.#isCompacted && !isTransactional && records.length > 1 && random.chance(0.3);
    this.#append(isThinned ? this.#without(batch, random.below(records.length)) : batch);
  }

  #record(place: number, timestamp: number): RecordDraft {
    const name = `source-${this.logEnd + place}`;
    const key = `key-${this.#random.below(KEY_COUNT)}`;
    const isTombstone = this.#isCompacted && this.#random.chance(0.1);
    return { key, value: isTombstone ? null : name.padEnd(60, "."), timestamp, headers: [{ key: "id", value: name }] };
  }

  #without(batch: Uint8Array, place: number): Uint8Array {
    const left = filterBatch(batch, 0, {
      keeps: ({ offset }) => offset !== place,
      expires: () => false,
      deleteHorizonMs: 0,
    });
    if (left.kind !== "rewritten") throw new Error("a batch of several records loses one");
    this.gaps.add(this.logEnd + place);
    return left.bytes;
  }

  /** As with version 2 of transactions, the marker bumps the epoch. */
  #end(producerId: number, nowMs: number): void {
    const epoch = this.#sessions.get(producerId)!.epoch + 1;
    const isCommit = this.#random.chance(0.6);
    this.#open.get(producerId)!.marker = { offset: this.logEnd, isCommit };
    this.#open.delete(producerId);
    this.#sessions.set(producerId, { epoch, baseSequence: 0 });
    this.#append(endMarker({ producerId, producerEpoch: epoch, coordinatorEpoch: 3, isCommit }, nowMs));
  }

  #append(bytes: Uint8Array): void {
    const baseOffset = this.logEnd;
    stampPosition(bytes, 0, { baseOffset: baseOffset as Offset, leaderEpoch: SOURCE_EPOCH });
    this.logEnd += lastOffsetDeltaOf(bytes, 0) + 1;
    this.batches.push({ baseOffset, endOffset: this.logEnd, bytes });
  }
}
