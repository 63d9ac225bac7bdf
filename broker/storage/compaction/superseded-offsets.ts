/** 4 MiB of bits. Records beyond them are looked up in the key map. */
const OFFSETS_MAX = 2 ** 25;

/**
 * The records that the first pass of a compaction has found superseded, one bit for each offset. The second pass then
 * hashes none of their keys, and drops a batch without opening it if all its records are superseded.
 */
export class SupersededOffsets {
  readonly #from: number;
  #to: number;
  readonly #bits: Uint8Array;

  constructor({ from, to }: { from: number; to: number }) {
    this.#from = from;
    this.#to = Math.min(to, from + OFFSETS_MAX);
    this.#bits = new Uint8Array(Math.ceil(Math.max(0, this.#to - from) / 8));
  }

  /** Whether `has` is conclusive for a record that the first pass has seen. */
  covers(offset: number): boolean {
    return offset >= this.#from && offset < this.#to;
  }

  add(offset: number): void {
    const index = offset - this.#from;
    if (this.covers(offset)) this.#bits[index >>> 3]! |= 1 << (index & 7);
  }

  has(offset: number): boolean {
    const index = offset - this.#from;
    return this.covers(offset) && (this.#bits[index >>> 3]! & (1 << (index & 7))) !== 0;
  }

  hasAll({ first, last }: { first: number; last: number }): boolean {
    for (let offset = first; offset <= last; offset++) if (!this.has(offset)) return false;
    return true;
  }

  /** For a log with a malformed batch, whose records may claim the offsets of other records. */
  coverNothing(): void {
    this.#to = this.#from;
  }
}
