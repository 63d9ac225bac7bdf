import { assert } from "#base/assert.ts";
import type { Offset } from "#base/ids.ts";
import { type DropReason, letterHeaders } from "#contract/dead-letter-headers.ts";
import { BATCH_HEADER_BYTES } from "#protocol/records/record-batch.ts";
import { HEADERS_MAX } from "#protocol/records/record-batch-records.ts";
import { RecordBatchWriter, recordBytesMax, type WrittenRecord } from "#protocol/records/record-batch-writer.ts";
import { type RecordRun, recordStates } from "../groups/share/delivery/record-runs-state.ts";
import { contentsOf, type LetterForm, letterHeader, reasonHeader, type SourceRecord } from "./letter-contents.ts";

export interface LetterOrigin {
  readonly topic: string;
  /** As Kafka prints it. */
  readonly topicId: string;
  readonly partition: number;
  readonly group: string;
  readonly nowMs: number;
}

export interface LetterLimits {
  /** The largest batch and the largest record that the dead-letter topic accepts. */
  readonly batchBytesMax: number;
  readonly recordBytesMax: number;
  readonly lettersMax: number;
  /** The forms that a letter may have, in order of preference. Not empty. */
  readonly forms: readonly LetterForm[];
}

const NO_CONTENTS: SourceRecord = { key: null, value: null, headers: [] };
/** Only a batch with a single letter is larger. */
const BATCH_BYTES = 1024 * 1024;

/** The texts are those of Kafka 4.4. */
const messageOf = ({ state }: RecordRun): string =>
  state === recordStates.rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";

/** One batch of dead letters, for the first records of `runs`. It omits none of them up to its last letter. */
export class LetterBatch {
  /** The offsets that have a letter in the batch. */
  readonly ranges: { first: Offset; last: Offset }[] = [];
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

  /**
   * Adds letters without contents for the records below `end`, as far as they fit.
   * @param reason  Null if the group does not ask for contents.
   */
  addHeadersBelow(end: number, reason: DropReason | null): void {
    while (this.#next !== null && this.#next < end) this.add(NO_CONTENTS, reason);
  }

  /** Adds the letter for `next`, or completes the batch if it does not fit. */
  add(record: SourceRecord, reason: DropReason | null = null): void {
    const [offset, run] = [this.#next, this.#runs[this.#runIndex]];
    if (offset === null || run === undefined) return;
    const { batchBytesMax, lettersMax } = this.#limits;
    const letter = this.#letterOf(record, this.#headersOf(offset, run), reason);
    const sizeBytes = this.#writer.sizeBytes + recordBytesMax(letter);
    if (this.count >= lettersMax || (this.count > 0 && sizeBytes > Math.min(batchBytesMax, BATCH_BYTES))) {
      this.#next = null;
      return;
    }
    this.#writer.add(letter);
    if (offset === run.first) this.ranges.push({ first: offset, last: offset });
    else this.ranges.at(-1)!.last = offset;
    this.#next = offset < run.last ? ((offset + 1) as Offset) : (this.#runs[++this.#runIndex]?.first ?? null);
  }

  /** The first form of the letter that the topic accepts, or else the last. */
  #letterOf(record: SourceRecord, kafkaHeaders: WrittenRecord["headers"], reason: DropReason | null): WrittenRecord {
    const bytesMax = Math.min(this.#limits.batchBytesMax - BATCH_HEADER_BYTES, this.#limits.recordBytesMax);
    const optional = [
      ...(reason === null ? [] : [reasonHeader(reason)]),
      letterHeader(letterHeaders.topicId, this.#origin.topicId),
    ];
    let letter: WrittenRecord | null = null;
    for (const form of this.#limits.forms) {
      const contents = contentsOf(record, form);
      const headers = [...contents.headers, ...(form.isBrief ? [] : optional), ...kafkaHeaders];
      letter = { ...contents, timestamp: this.#origin.nowMs, headers };
      if (recordBytesMax(letter) <= bytesMax && letter.headers.length <= HEADERS_MAX) break;
    }
    assert(letter !== null, "a letter has at least one form");
    return letter;
  }

  #headersOf(offset: Offset, run: RecordRun): WrittenRecord["headers"] {
    const { topic, partition, group } = this.#origin;
    return [
      letterHeader("topic", topic),
      letterHeader("partition", partition),
      letterHeader("offset", offset),
      letterHeader("group", group),
      letterHeader("delivery.count", run.deliveryCount),
      letterHeader("message", messageOf(run)),
    ];
  }

  bytes(): Uint8Array {
    return this.#writer.batch();
  }
}
