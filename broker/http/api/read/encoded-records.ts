import type { TimeSlices } from "#base/time-slices.ts";
import { decompressInline } from "#protocol/records/compression.ts";
import { withDecompressed } from "#protocol/records/compression-in-threads.ts";
import { MalformedError } from "#protocol/malformed.ts";
import {
  BATCH_HEADER_BYTES,
  batchPositions,
  compressionCodecs,
  compressionOf,
  lastOffsetOf,
  leaderEpochOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { type OpenedRecord, recordsIn } from "#protocol/records/record-batch-records.ts";
import type { Format } from "../media-types.ts";
import { type AbortedTransaction, ReadableBatches } from "#protocol/records/readable-batches.ts";
import { PIECE_LENGTH } from "../large-json.ts";
import { largeLineOf, lineOf } from "./record-line.ts";

/** Readers get an error for a batch that decompresses to more, or a larger record: its text would fill the heap. */
const OPENED_BYTES_MAX = 16 * 1024 * 1024;
/** No further record is encoded after so many bytes of text: a small batch may decompress to a large one. */
const TEXT_BYTES_MAX = 256 * 1024;
/** Records and headers that are decoded in one step. */
const STEP_ITEMS = 512;

/** Records of one partition from an offset on, encoded once for all readers there: one line of JSON each. */
export class EncodedRecords {
  readonly partition: number;
  readonly from: number;
  /** The offset at which reading goes on. It lies beyond the last record when nothing for readers follows it. */
  readonly next: number;
  /** Of all batches from `from` to `next`. */
  readonly leaderEpoch: number;
  readonly lines: Buffer;
  /** The end of each line in `lines`. */
  readonly #ends: readonly number[];
  /** The offset after the record of each line. */
  readonly #nexts: readonly number[];
  /** The events that were made last, for other readers at the same place. */
  #shared: { readonly count: number; readonly place: string; readonly events: Buffer } | null = null;

  constructor(
    place: { partition: number; from: number; next: number; leaderEpoch: number },
    shown: { text: string; ends: readonly number[]; nexts: readonly number[] },
  ) {
    this.partition = place.partition;
    this.from = place.from;
    this.next = place.next;
    this.leaderEpoch = place.leaderEpoch;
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

interface Wanted {
  readonly partition: number;
  readonly from: number;
  readonly format: Format;
  readonly aborted: readonly AbortedTransaction[];
}

/**
 * Encodes the records of whole batches of one leader epoch, from the offset `from` on, except those of `aborted`
 * transactions. Rejects with MalformedError when a batch cannot be decoded.
 */
export async function encodeRecords(bytes: Uint8Array, wanted: Wanted, slices: TimeSlices): Promise<EncodedRecords> {
  const encoder = new Encoder(bytes, wanted);
  if (slices.isUsedUp) await slices.wait();
  const largeAt = await slices.run(encoder.addBatches());
  if (largeAt !== null) {
    const batch = { codec: compressionOf(bytes, largeAt), body: bodyOf(bytes, largeAt), maxBytes: OPENED_BYTES_MAX };
    await withDecompressed({ ...batch, slices }, (body) => slices.run(encoder.addBatch(largeAt, body)));
  }
  return encoder.result();
}

const bodyOf = (bytes: Uint8Array, at: number): Uint8Array =>
  bytes.subarray(at + BATCH_HEADER_BYTES, at + sizeBytesOf(bytes, at));

class Encoder {
  readonly #bytes: Uint8Array;
  readonly #wanted: Wanted;
  readonly #ends: number[] = [];
  readonly #nexts: number[] = [];
  #text = "";
  #textBytes = 0;
  #next: number;
  #leaderEpoch = -1;
  /** Work since the last `yield`. */
  #items = 0;

  constructor(bytes: Uint8Array, wanted: Wanted) {
    this.#bytes = bytes;
    this.#wanted = wanted;
    this.#next = wanted.from;
  }

  /** Adds batches until there is enough text. Returns the position of a batch that a thread must decompress first. */
  *addBatches(): Generator<void, number | null> {
    const bytes = this.#bytes;
    const readable = new ReadableBatches(this.#wanted.aborted);
    for (const at of batchPositions(bytes)) {
      if (this.#next > this.#wanted.from && leaderEpochOf(bytes, at) !== this.#leaderEpoch) break;
      this.#leaderEpoch = leaderEpochOf(bytes, at);
      if (!readable.has(bytes, at)) {
        this.#next = Math.max(this.#next, lastOffsetOf(bytes, at) + 1);
        continue;
      }
      const codec = compressionOf(bytes, at);
      const body = codec === compressionCodecs.none ? bodyOf(bytes, at) : decompressInline(codec, bodyOf(bytes, at));
      if (body === null) return this.#textBytes === 0 ? at : null;
      if (!(yield* this.addBatch(at, body))) break;
    }
    return null;
  }

  /** False when there was enough text before the batch's end. */
  *addBatch(at: number, body: Uint8Array): Generator<void, boolean> {
    const { partition, from, format } = this.#wanted;
    for (const record of recordsIn(body, { bytes: this.#bytes, at })) {
      this.#items += 1 + record.headers.length;
      if (this.#items >= STEP_ITEMS) {
        this.#items = 0;
        yield;
      }
      if (record.offset < from) continue;
      if (this.#textBytes >= TEXT_BYTES_MAX) return false;
      const sizeBytes = recordBytesOf(record);
      if (sizeBytes > OPENED_BYTES_MAX) throw new MalformedError(`record of more than ${OPENED_BYTES_MAX} bytes`);
      const shown =
        sizeBytes > PIECE_LENGTH ? yield* largeLineOf(record, partition, format) : lineOf(record, partition, format);
      const line = `${shown}\n`;
      this.#text += line;
      this.#textBytes += Buffer.byteLength(line);
      this.#next = record.offset + 1;
      this.#ends.push(this.#textBytes);
      this.#nexts.push(this.#next);
    }
    this.#next = Math.max(this.#next, lastOffsetOf(this.#bytes, at) + 1);
    return true;
  }

  result(): EncodedRecords {
    const { partition, from } = this.#wanted;
    return new EncodedRecords(
      { partition, from, next: this.#next, leaderEpoch: this.#leaderEpoch },
      { text: this.#text, ends: this.#ends, nexts: this.#nexts },
    );
  }
}

function recordBytesOf({ key, value, headers }: OpenedRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0);
  // A header's key is always sent as text, and each of its characters may take six as an escape.
  for (const header of headers) bytes += 6 * header.key.length + (header.value?.length ?? 0);
  return bytes;
}
