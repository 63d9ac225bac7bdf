import { isDeepStrictEqual } from "node:util";
import {
  BATCH_MAGIC_END,
  baseOffsetOf,
  baseSequenceOf,
  hasLogAppendTime,
  isControl,
  isTransactional,
  lastOffsetOf,
  producerEpochOf,
  producerIdOf,
} from "#protocol/records/record-batch.ts";
import { recordsIn } from "../../client/consumer/fetched-records.ts";
import type { ReadRecord } from "../../client/consumer/read-record.ts";
import { type Both, type Log, type Range, SAMPLE_BYTES, SCAN_BYTES, type Side } from "./log.ts";

export interface Mismatch {
  readonly offset: number;
  /** The cluster that has no record at the offset; null if both have one. */
  readonly lacking: Side | null;
}

/** Besides the last batch. */
const SAMPLE_COUNT = 4;
const SIDES = ["source", "target"] as const;
const ANY_PARTITION = { topic: "", partition: 0 };
/** The header fields that compaction never changes. */
const KEPT_FIELDS = [
  lastOffsetOf,
  producerIdOf,
  producerEpochOf,
  baseSequenceOf,
  isControl,
  isTransactional,
  hasLogAppendTime,
];

const recordsOf = (batch: Uint8Array): Map<number, ReadRecord> =>
  new Map(recordsIn(batch, ANY_PARTITION).map(([record]) => [Number(record.offset), record]));

/** Compares the batches of one partition in both clusters, up to the first mismatch. */
export class BatchComparison {
  readonly #logs: Both<Log>;
  readonly #isCompacted: Both<boolean>;
  /** The producers of which each log has shown transactional records, and no marker since. */
  readonly #open = { source: new Set<number>(), target: new Set<number>() };
  /** The last offset that only this log lacks, perhaps after compaction; −1 if there is none. */
  readonly lastRemoved = { source: -1, target: -1 };
  batchCount = 0;
  mismatch: Mismatch | null = null;

  constructor(logs: Both<Log>, isCompacted: Both<boolean>) {
    this.#logs = logs;
    this.#isCompacted = isCompacted;
  }

  async compareAll(range: Range): Promise<void> {
    await this.#compare(range, { fetchBytes: SCAN_BYTES, limitBytes: Infinity });
  }

  /** Evenly spaced samples, and the last batch. A small partition is compared completely. */
  async compareSamples({ from, to }: Range): Promise<void> {
    for (let [index, next] = [0, from]; index <= SAMPLE_COUNT && next < to && this.mismatch === null; index++) {
      const start = Math.max(next, from + Math.floor((to - 1 - from) * (index / SAMPLE_COUNT)));
      next = await this.#compare({ from: start, to }, { fetchBytes: SAMPLE_BYTES, limitBytes: SAMPLE_BYTES / 2 });
    }
  }

  /** Returns the offset that it has reached. */
  async #compare(range: Range, sizes: { fetchBytes: number; limitBytes: number }): Promise<number> {
    for (const side of SIDES) this.#open[side].clear();
    const sources = this.#logs.source.batches(range, sizes.fetchBytes);
    const targets = this.#logs.target.batches(range, sizes.fetchBytes);
    let [source, target] = [(await sources.next()).value, (await targets.next()).value];
    const baseOf = (batch?: Uint8Array): number => (batch === undefined ? Infinity : baseOffsetOf(batch, 0));
    for (let sizeBytes = 0; source !== undefined || target !== undefined;) {
      const order = baseOf(source) - baseOf(target);
      const batch = order <= 0 ? source! : target!;
      if (order === 0) this.#comparePair({ source: source!, target: target! });
      else this.#onMissingBatch(order < 0 ? "target" : "source", batch);
      this.batchCount++;
      sizeBytes += batch.length;
      if (this.mismatch !== null || sizeBytes >= sizes.limitBytes) return lastOffsetOf(batch, 0) + 1;
      if (order <= 0) this.#trackTransaction("source", batch);
      if (order >= 0) this.#trackTransaction("target", batch);
      if (order <= 0) source = (await sources.next()).value;
      if (order >= 0) target = (await targets.next()).value;
    }
    return range.to;
  }

  #trackTransaction(side: Side, batch: Uint8Array): void {
    if (isControl(batch, 0)) this.#open[side].delete(producerIdOf(batch, 0));
    else if (isTransactional(batch, 0)) this.#open[side].add(producerIdOf(batch, 0));
  }

  #comparePair({ source, target }: Both<Uint8Array>): void {
    // The leader epoch precedes these bytes, and each cluster has its own.
    if (Buffer.compare(source.subarray(BATCH_MAGIC_END), target.subarray(BATCH_MAGIC_END)) === 0) return;
    if (KEPT_FIELDS.some((field) => field(source, 0) !== field(target, 0))) {
      this.mismatch = { offset: baseOffsetOf(source, 0), lacking: null };
      return;
    }
    const copies = recordsOf(target);
    for (const [offset, original] of recordsOf(source)) {
      if (!copies.has(offset)) this.#onMissing("target", offset);
      else if (!isDeepStrictEqual(original, copies.get(offset))) this.mismatch ??= { offset, lacking: null };
      copies.delete(offset);
    }
    for (const offset of copies.keys()) this.#onMissing("source", offset);
  }

  #onMissingBatch(lacking: Side, batch: Uint8Array): void {
    const { start } = this.#logs[lacking];
    if (lastOffsetOf(batch, 0) < start) return;
    const offset = Math.max(start, baseOffsetOf(batch, 0));
    // Compaction keeps a marker for as long as any record of its transaction.
    if (isControl(batch, 0) && this.#open[lacking].has(producerIdOf(batch, 0))) this.mismatch = { offset, lacking };
    else this.#onMissing(lacking, offset);
  }

  #onMissing(lacking: Side, offset: number): void {
    if (offset < this.#logs[lacking].start) return;
    if (this.#isCompacted[lacking]) this.lastRemoved[lacking] = offset;
    else this.mismatch ??= { offset, lacking };
  }
}
