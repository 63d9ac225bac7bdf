import { readEndMarker } from "#protocol/records/end-marker.ts";
import {
  baseOffsetOf,
  isControl,
  isTransactional,
  lastOffsetOf,
  leaderEpochOf,
  producerIdOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import { chunksOf } from "../consumer/fetched-records.ts";
import type { ReadRecord } from "../consumer/read-record.ts";
import type { TopicPartition } from "../topic-partition.ts";

/** See the response of ListSetAside. */
export interface ExportedCopy extends TopicPartition {
  readonly from: number;
  readonly to: number;
  readonly epochBefore: number;
  readonly lastEpoch: number;
  /** Each call reads the copy from its start. */
  batches(): AsyncIterable<Uint8Array>;
}

/** `undecided`: the copies have no marker of the transaction, which may have committed or aborted. */
type Outcome = "committed" | "aborted" | "undecided";

/** `present`: the partition has not lost the records. */
export type Verdict = Outcome | "present";

export interface ExportOptions<Copy> {
  /** The offset below which the partition has the records of this leader epoch. */
  survivingEnd(leaderEpoch: number): Promise<number>;
  /** Whether a skip may have removed this offset, which is below the surviving end. */
  isSkipped(offset: number, batch: { isTransactional: boolean }): Promise<boolean>;
  onUnreadable(copy: Copy, range: { from: number; to: number }): void;
}

interface JudgedBatch {
  readonly bytes: Uint8Array;
  readonly epoch: number;
  /** The first offset of the batch that belongs to the copy. */
  readonly from: number;
  readonly outcome: Outcome;
}

const compare = (a: JudgedBatch, b: JudgedBatch): number =>
  a.epoch - b.epoch || a.from - b.from || Number(a.outcome === "undecided") - Number(b.outcome === "undecided");

/**
 * The records in the copies of one partition, in the order in which they were written. Leader epoch and offset identify
 * a record, so a record that several replicas have set aside appears once.
 */
export async function* judgedRecords<Copy extends ExportedCopy>(
  copies: readonly Copy[],
  options: ExportOptions<Copy>,
): AsyncGenerator<{ verdict: Verdict; records: readonly ReadRecord[] }> {
  const { topic, partition } = copies[0]!;
  let current: { epoch: number; next: bigint; survivingEnd: number } | null = null;
  for await (const { bytes, epoch, from, outcome } of merged(
    copies.map((copy) => judgedBatches(copy, copies, options)),
  )) {
    if (current === null || current.epoch !== epoch)
      current = { epoch, next: 0n, survivingEnd: await options.survivingEnd(epoch) };
    const last = lastOffsetOf(bytes, 0);
    const batch = { isTransactional: isTransactional(bytes, 0) };
    const verdict = last < current.survivingEnd && !(await options.isSkipped(last, batch)) ? "present" : outcome;
    if (from > current.next) current.next = BigInt(from);
    for (const { records, next } of chunksOf(
      topic,
      { partition, batches: bytes, aborted: [] },
      { next: current.next, end: null },
    )) {
      current.next = next;
      if (records.length > 0) yield { verdict, records };
    }
  }
}

async function* merged(sources: readonly AsyncGenerator<JudgedBatch>[]): AsyncGenerator<JudgedBatch> {
  const heads: { batch: JudgedBatch; source: AsyncGenerator<JudgedBatch> }[] = [];
  const advance = async (source: AsyncGenerator<JudgedBatch>): Promise<void> => {
    const step = await source.next();
    if (step.done !== true) heads.push({ batch: step.value, source });
  };
  for (const source of sources) await advance(source);
  while (heads.length > 0) {
    const { batch, source } = heads.sort((a, b) => compare(a.batch, b.batch)).shift()!;
    yield batch;
    await advance(source);
  }
}

async function* judgedBatches<Copy extends ExportedCopy>(
  copy: Copy,
  all: readonly Copy[],
  options: ExportOptions<Copy>,
): AsyncGenerator<JudgedBatch> {
  const open = new OpenTransactions();
  let uncommitted: Map<number, Outcome> | null = null;
  let end = copy.to < 0 ? null : copy.from;
  for await (const bytes of copy.batches()) {
    const transaction = open.add(bytes);
    const [from, to] = [Math.max(baseOffsetOf(bytes, 0), copy.from), lastOffsetOf(bytes, 0) + 1];
    if (to <= from) continue;
    if (end !== null && from > end) options.onUnreadable(copy, { from: end, to: from });
    end = to;
    if (isControl(bytes, 0) || recordsCountOf(bytes, 0) === 0) continue;
    if (transaction !== null) uncommitted ??= await uncommittedIn(copy, all);
    const outcome = transaction === null ? "committed" : (uncommitted?.get(transaction) ?? "committed");
    yield { bytes, epoch: leaderEpochOf(bytes, 0), from, outcome };
  }
  if (end !== null && end < copy.to) options.onUnreadable(copy, { from: end, to: copy.to });
}

/** The transactions that are not known to have committed, by their first offset. */
async function uncommittedIn(first: ExportedCopy, all: readonly ExportedCopy[]): Promise<Map<number, Outcome>> {
  const outcomes = new Map<number, Outcome>();
  const open = new OpenTransactions();
  for (let copy: ExportedCopy | undefined = first; copy !== undefined; copy = successorOf(copy, all)) {
    for await (const bytes of copy.batches()) {
      if (copy !== first && lastOffsetOf(bytes, 0) < copy.from) continue;
      const transaction = open.add(bytes);
      if (transaction === null) continue;
      const marker = readEndMarker(bytes, 0);
      if (marker?.isCommit === true) outcomes.delete(transaction);
      else outcomes.set(transaction, marker === null ? "undecided" : "aborted");
    }
  }
  return outcomes;
}

/** A follower may truncate in several steps, so a marker can be in the copy that continues this one. */
const successorOf = ({ to, lastEpoch }: ExportedCopy, all: readonly ExportedCopy[]): ExportedCopy | undefined =>
  all.find((other) => other.from === to && other.to > to && other.epochBefore === lastEpoch);

class OpenTransactions {
  /** First offsets by producer id. */
  readonly #starts = new Map<number, number>();
  #end = -1;

  /** The first offset of the batch's transaction, or null. To be called for every batch, in order. */
  add(batch: Uint8Array): number | null {
    // Missing batches may include a marker, and a later marker then ends another transaction.
    if (baseOffsetOf(batch, 0) !== this.#end) this.#starts.clear();
    this.#end = lastOffsetOf(batch, 0) + 1;
    if (!isTransactional(batch, 0)) return null;
    const producerId = producerIdOf(batch, 0);
    const start = this.#starts.get(producerId) ?? baseOffsetOf(batch, 0);
    if (isControl(batch, 0)) this.#starts.delete(producerId);
    else this.#starts.set(producerId, start);
    return start;
  }
}
