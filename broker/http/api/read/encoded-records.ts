import { batchPositions, lastOffsetOf } from "../../../wire/record-batch.ts";
import { recordsOf } from "../../../wire/record-batch-records.ts";
import type { Format } from "../media-types.ts";
import { type AbortedTransaction, ReadableBatches } from "../../../wire/readable-batches.ts";
import { lineOf } from "./record-line.ts";

/** Readers get an error for a batch that decompresses to more: opening it would block the event loop for too long. */
const OPENED_BYTES_MAX = 16 * 1024 * 1024;
/** No further record is encoded after so many bytes of text: a small batch may decompress to a large one. */
const TEXT_BYTES_MAX = 256 * 1024;

/** Records of one partition from an offset on, encoded once for all readers there: one line of JSON each. */
export class EncodedRecords {
  readonly partition: number;
  readonly from: number;
  /** The offset at which reading goes on. It lies beyond the last record when nothing for readers follows it. */
  readonly next: number;
  readonly lines: Buffer;
  /** The end of each line in `lines`. */
  readonly #ends: readonly number[];
  /** The offset after the record of each line. */
  readonly #nexts: readonly number[];
  /** The events that were made last, for other readers at the same place. */
  #shared: { readonly count: number; readonly place: string; readonly events: Buffer } | null = null;

  constructor(
    place: { partition: number; from: number; next: number },
    shown: { text: string; ends: readonly number[]; nexts: readonly number[] },
  ) {
    this.partition = place.partition;
    this.from = place.from;
    this.next = place.next;
    this.lines = Buffer.from(shown.text, "utf8");
    this.#ends = shown.ends;
    this.#nexts = shown.nexts;
  }

  get count(): number {
    return this.#ends.length;
  }

  /** Number of records below `offset`. */
  countBefore(offset: number): number {
    let count = this.count;
    while (count > 0 && this.#nexts[count - 1]! > offset) count--;
    return count;
  }

  /** The offset at which reading goes on after the first `count` records. */
  nextAfter(count: number): number {
    return count === this.count ? this.next : (this.#nexts[count - 1] ?? this.from);
  }

  /** The lines of the first `count` records, as a view. */
  linesOf(count: number): Buffer {
    return this.lines.subarray(0, this.#ends[count - 1] ?? 0);
  }

  /**
   * The first `count` records as server-sent events. `idAfter` makes the id of an event from the offset after its
   * record. Readers at the same `place` get the same ids, so they share the bytes. Readers that follow the end of a
   * topic are nearly always at the same place.
   */
  eventsOf(count: number, place: string, idAfter: (next: number) => string): Buffer {
    if (this.#shared?.count !== count || this.#shared.place !== place) {
      this.#shared = { count, place, events: this.#eventsOf(count, idAfter) };
    }
    return this.#shared.events;
  }

  #eventsOf(count: number, idAfter: (next: number) => string): Buffer {
    const heads = this.#nexts.slice(0, count).map((next) => `id: ${idAfter(next)}\ndata: `);
    const headBytes = heads.reduce((sum, head) => sum + head.length, 0);
    const events = Buffer.allocUnsafe(headBytes + this.linesOf(count).length + count);
    let at = 0;
    let from = 0;
    for (const [index, head] of heads.entries()) {
      at += events.write(head, at, "latin1");
      at += this.lines.copy(events, at, from, this.#ends[index]);
      from = this.#ends[index]!;
      events[at++] = NEWLINE;
    }
    return events;
  }
}

const NEWLINE = 0x0a;

/**
 * Encodes the records of whole batches, from the offset `from` on. Those of `aborted` transactions are left out.
 * @throws MalformedError when a batch cannot be opened.
 */
export function encodeRecords(
  bytes: Uint8Array,
  of: { partition: number; from: number; format: Format; aborted: readonly AbortedTransaction[] },
): EncodedRecords {
  const { partition, from, format } = of;
  const readable = new ReadableBatches(of.aborted);
  const ends: number[] = [];
  const nexts: number[] = [];
  let text = "";
  let end = 0;
  let next = from;
  for (const at of batchPositions(bytes)) {
    for (const record of readable.has(bytes, at) ? recordsOf(bytes, at, OPENED_BYTES_MAX) : []) {
      if (record.offset < from) continue;
      if (end >= TEXT_BYTES_MAX) return new EncodedRecords({ partition, from, next }, { text, ends, nexts });
      const line = `${lineOf(record, partition, format)}\n`;
      text += line;
      end += Buffer.byteLength(line);
      next = record.offset + 1;
      ends.push(end);
      nexts.push(next);
    }
    next = Math.max(next, lastOffsetOf(bytes, at) + 1);
  }
  return new EncodedRecords({ partition, from, next }, { text, ends, nexts });
}
