import type { Offset } from "#base/ids.ts";
import { BATCH_HEADER_BYTES } from "#protocol/records/record-batch.ts";
import { RecordBatchWriter, recordBytesMax, type WrittenRecord } from "#protocol/records/record-batch-writer.ts";
import { type RecordRun, recordStates } from "../groups/share/delivery/record-runs-state.ts";

export interface LetterOrigin {
  readonly topic: string;
  readonly partition: number;
  readonly group: string;
  readonly nowMs: number;
}

export interface LetterLimits {
  /** The largest batch and the largest record that the dead-letter topic accepts. */
  readonly batchBytesMax: number;
  readonly recordBytesMax: number;
  readonly lettersMax: number;
}

export type Contents = Pick<WrittenRecord, "key" | "value">;

const NO_CONTENTS: Contents = { key: null, value: null };
/** Only a batch with a single letter is larger. */
const BATCH_BYTES = 1024 * 1024;

const header = (name: string, value: string | number): WrittenRecord["headers"][number] => ({
  key: Buffer.from(`__dlq.errors.${name}`),
  value: Buffer.from(String(value)),
});

/** The texts are those of Kafka 4.4. */
const messageOf = ({ state }: RecordRun): string =>
  state === recordStates.rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";

/** One batch of dead letters, for the first records of `runs`. It omits none of them up to its last letter. */
export class LetterBatch {
  /** The offsets that have a letter in the batch. */
  readonly ranges: { first: Offset; last: Offset }[] = [];
  hasContents = false;
  readonly #writer = new RecordBatchWriter();
  readonly #runs: readonly RecordRun[];
  readonly #origin: LetterOrigin;
  readonly #limits: LetterLimits;
  #runIndex = 0;
  #next: Offset | null;

  constructor(runs: readonly RecordRun[], origin: LetterOrigin, limits: LetterLimits) {
    this.#runs = runs;
    this.#origin = origin;
    this.#limits = limits;
    this.#next = runs[0]?.first ?? null;
  }

  /** The offset of the next letter; null when the batch is complete. */
  get next(): Offset | null {
    return this.#next;
  }

  get count(): number {
    return this.#writer.count;
  }

  /** Adds letters without contents for the records below `end`, as far as they fit. */
  addHeadersBelow(end: number): void {
    while (this.#next !== null && this.#next < end) this.add(NO_CONTENTS);
  }

  /** Adds the letter for `next`, or completes the batch if it does not fit. Contents that never fit are omitted. */
  add({ key, value }: Contents): void {
    const [offset, run] = [this.#next, this.#runs[this.#runIndex]];
    if (offset === null || run === undefined) return;
    const { batchBytesMax, lettersMax } = this.#limits;
    const bare = { ...NO_CONTENTS, timestamp: this.#origin.nowMs, headers: this.#headersOf(offset, run) };
    const full = { ...bare, key, value };
    const fits = recordBytesMax(full) <= Math.min(batchBytesMax - BATCH_HEADER_BYTES, this.#limits.recordBytesMax);
    const letter = fits ? full : bare;
    const sizeBytes = this.#writer.sizeBytes + recordBytesMax(letter);
    if (this.count >= lettersMax || (this.count > 0 && sizeBytes > Math.min(batchBytesMax, BATCH_BYTES))) {
      this.#next = null;
      return;
    }
    this.#writer.add(letter);
    this.hasContents ||= letter.key !== null || letter.value !== null;
    if (offset === run.first) this.ranges.push({ first: offset, last: offset });
    else this.ranges.at(-1)!.last = offset;
    this.#next = offset < run.last ? ((offset + 1) as Offset) : (this.#runs[++this.#runIndex]?.first ?? null);
  }

  #headersOf(offset: Offset, run: RecordRun): WrittenRecord["headers"] {
    const { topic, partition, group } = this.#origin;
    return [
      header("topic", topic),
      header("partition", partition),
      header("offset", offset),
      header("group", group),
      header("delivery.count", run.deliveryCount),
      header("message", messageOf(run)),
    ];
  }

  bytes(): Uint8Array {
    return this.#writer.batch();
  }
}
