import { RECORD_BYTES_MAX, reject } from "#schemas/limits.ts";

/** Field names and default values take no bytes in a record, so its JSON may be much longer than the record. */
const LENGTH_BASE = 256 * 1024;
const LENGTH_PER_BYTE = 256;
/** A short string costs far more memory than its characters, so they are joined from time to time. */
const PARTS_MAX = 4096;

/** Collects JSON text, up to a length that depends on the size of the encoded record. */
export class JsonWriter {
  readonly #lengthMax: number;
  #length = 0;
  #joined = "";
  #parts: string[] = [];

  constructor(encodedBytes: number) {
    this.#lengthMax = Math.min(RECORD_BYTES_MAX, LENGTH_BASE + LENGTH_PER_BYTE * encodedBytes);
  }

  write(json: string): void {
    this.charge(json.length);
    if (this.#parts.push(json) < PARTS_MAX) return;
    this.#joined += this.#parts.join("");
    this.#parts = [];
  }

  /** Counts work that writes nothing toward the limit, so that the limit bounds the time too. */
  charge(length: number): void {
    this.#length += length;
    if (this.#length > this.#lengthMax) reject(`it expands to more than ${this.#lengthMax} characters`);
  }

  get text(): string {
    return this.#joined + this.#parts.join("");
  }
}
