import { assert } from "#base/assert.ts";
import { SipHash128, type SipKey } from "#base/sip-hash.ts";

const SLOT_BYTES = 24;
const WORDS = 4;
/** A slot is the hash followed by the offset, so that a lookup usually touches one cache line. */
const wordAt = (slot: number): number => slot * 6;
const endAt = (slot: number): number => slot * 3 + 2;
/** Beyond this part of the slots, looking for a free one takes too long. */
const LOAD_MAX = 0.8;
/** The table starts with 3 MiB at most. A few keys that are spread over a large one miss the CPU's caches. */
const FIRST_SLOTS_MAX = 2 ** 17;

/**
 * The newest offset of each key, keys as 128-bit hashes in one table of typed arrays: 24 bytes a slot, as Kafka's
 * SkimpyOffsetMap. Two keys of one hash would be taken for one; with a secret hash key nobody can bring that about, and
 * by chance it happens among 10^9 keys with a probability below 10^-20.
 */
export class KeyMap {
  /** Keys that find room. */
  readonly countMax: number;
  #count = 0;
  readonly #hash: SipHash128;
  readonly #slotsMax: number;
  #slots: number;
  #words: Uint32Array;
  /** One more than the offset; 0 = the slot is free. */
  #ends: Float64Array;

  /** Grows to at most `bytesMax`, and to no more than `keysMax` keys could need. */
  constructor(options: { bytesMax: number; keysMax: number; hashKey: SipKey }) {
    const wanted = Math.ceil(options.keysMax / LOAD_MAX) + 1;
    this.#slotsMax = Math.max(2, Math.min(Math.floor(options.bytesMax / SLOT_BYTES), wanted));
    this.countMax = Math.floor(this.#slotsMax * LOAD_MAX);
    this.#slots = Math.min(this.#slotsMax, FIRST_SLOTS_MAX);
    this.#hash = new SipHash128(options.hashKey);
    this.#words = new Uint32Array(new ArrayBuffer(this.#slots * SLOT_BYTES));
    this.#ends = new Float64Array(this.#words.buffer);
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Notes that the key `bytes[from, to)` has a record at `offset`, which is above all noted before. Returns the offset
   * of the key's previous record, or −1.
   */
  put(bytes: Uint8Array, range: { from: number; to: number }, offset: number): number {
    if (this.#slots < this.#slotsMax && this.#count >= this.#slots * LOAD_MAX) this.#grow();
    const slot = this.#find(bytes, range.from, range.to);
    if (this.#ends[endAt(slot)] === 0) {
      assert(this.#count < this.countMax, "the key map's capacity is checked before a key is added");
      this.#count++;
      this.#words.set(this.#hash.words, wordAt(slot));
    }
    const previous = this.#ends[endAt(slot)]! - 1;
    this.#ends[endAt(slot)] = offset + 1;
    return previous;
  }

  /** The newest offset of a key; −1 when none was noted. */
  newestOf(bytes: Uint8Array, from: number, to: number): number {
    return this.#ends[endAt(this.#find(bytes, from, to))]! - 1;
  }

  /** Grows in one step, so that two large tables never exist together. */
  #grow(): void {
    const [slots, words, ends] = [this.#slots, this.#words, this.#ends];
    this.#slots = this.#slotsMax;
    this.#words = new Uint32Array(new ArrayBuffer(this.#slots * SLOT_BYTES));
    this.#ends = new Float64Array(this.#words.buffer);
    for (let old = 0; old < slots; old++) {
      if (ends[endAt(old)] === 0) continue;
      this.#hash.words.set(words.subarray(wordAt(old), wordAt(old) + WORDS));
      const slot = this.#slotOfHash();
      this.#words.set(this.#hash.words, wordAt(slot));
      this.#ends[endAt(slot)] = ends[endAt(old)]!;
    }
  }

  /** The slot of a key, or the free one where it belongs. */
  #find(bytes: Uint8Array, from: number, to: number): number {
    this.#hash.hash(bytes, from, to);
    return this.#slotOfHash();
  }

  #slotOfHash(): number {
    // With all 32 bits, V8 would divide floating-point numbers.
    let slot = (this.#hash.words[0]! >>> 1) % (this.#slots | 0);
    while (this.#ends[endAt(slot)] !== 0 && !this.#isAt(slot)) slot = slot + 1 === this.#slots ? 0 : slot + 1;
    return slot;
  }

  #isAt(slot: number): boolean {
    const { words } = this.#hash;
    const at = wordAt(slot);
    for (let index = 0; index < WORDS; index++) if (this.#words[at + index] !== words[index]) return false;
    return true;
  }
}
