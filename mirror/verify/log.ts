import { TidemarkError } from "#base/errors.ts";
import {
  baseOffsetOf,
  hasValidCrc,
  lastOffsetOf,
  MAGIC_V2,
  magicOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import type { ReadBatches, ReadRange } from "../batch-reader.ts";

export type Side = "source" | "target";
export type Both<T> = Readonly<Record<Side, T>>;

/** `to` is exclusive. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

export const SAMPLE_BYTES = 32 * 1024;
export const SCAN_BYTES = 512 * 1024;

type Read = (range: ReadRange) => Promise<ReadBatches>;

/** One partition in one cluster. It allows one read at a time. */
export class Log {
  readonly side: Side;
  /** Rises if records are deleted during the verification. */
  start: number;
  /** The high watermark when it was listed. */
  readonly end: number;
  readonly #read: Read;

  constructor(side: Side, { from, to }: Range, read: Read) {
    this.side = side;
    this.start = from;
    this.end = to;
    this.#read = read;
  }

  /** `next` is the offset at which to continue. @throws TidemarkError, also for a batch that is not valid. */
  async read(range: ReadRange): Promise<ReadBatches & { readonly next: number }> {
    const result = await this.#read(range);
    const { batches, logStart, end } = result;
    this.start = Math.max(this.start, logStart);
    const fail = (problem: string) => new TidemarkError("REFUSED", `the ${this.side} ${problem}`);
    for (const batch of batches) {
      const [offset, magic] = [baseOffsetOf(batch, 0), magicOf(batch, 0)];
      if (magic !== MAGIC_V2) throw fail(`has message format ${magic} at offset ${offset}`);
      if (!hasValidCrc(batch, 0)) throw fail(`has a batch with a wrong checksum at offset ${offset}`);
    }
    const last = batches.at(-1);
    const next = last === undefined ? end : lastOffsetOf(last, 0) + 1;
    // Tidemark has a batch for every offset, so two empty responses never count as equal logs.
    const isWithheld = this.side === "target" && range.offset >= logStart && range.offset < end;
    if (last === undefined ? isWithheld : next <= range.offset) throw fail(`returns nothing at offset ${range.offset}`);
    return { ...result, next };
  }

  /** The batches that have records and overlap the range, with markers and uncommitted records. */
  async *batches({ from, to }: Range, maxBytes = SAMPLE_BYTES): AsyncGenerator<Uint8Array, undefined> {
    for (let offset = Math.max(from, this.start); offset < Math.min(to, this.end);) {
      const { batches, next } = await this.read({ offset, maxBytes, isCommittedOnly: false });
      for (const batch of batches) {
        if (baseOffsetOf(batch, 0) >= to) return;
        if (recordsCountOf(batch, 0) > 0 && lastOffsetOf(batch, 0) >= offset) yield batch;
      }
      offset = next;
    }
  }

  async firstBatch(range: Range): Promise<Uint8Array | undefined> {
    return (await this.batches(range).next()).value;
  }
}
