/*
 * SipHash-2-4 of 128 bits. It has a secret key, so that producers cannot choose inputs that collide. Words of 64 bits
 * are pairs of 32-bit numbers: with BigInt it would be a hundred times as slow.
 * Source: Aumasson, Bernstein, "SipHash: a fast short-input PRF", and its reference implementation for 128 bits.
 */

/** Four 32-bit words. */
export type SipKey = readonly [number, number, number, number];

/** Hashes one input after the other. `words` has the result of the last one. */
export class SipHash128 {
  /** The hash, 128 bits, little-endian words. */
  readonly words = new Uint32Array(4);
  /** The state before the first byte of an input. */
  readonly #initial: Int32Array;
  /** v0 to v3, each as (low, high). */
  readonly #v = new Int32Array(8);

  constructor([k0, k1, k2, k3]: SipKey) {
    this.#initial = Int32Array.of(
      0x70736575 ^ k0,
      0x736f6d65 ^ k1,
      0x6e646f6d ^ k2 ^ 0xee,
      0x646f7261 ^ k3,
      0x6e657261 ^ k0,
      0x6c796765 ^ k1,
      0x79746573 ^ k2,
      0x74656462 ^ k3,
    );
  }

  /** Hashes `bytes[from, to)`. */
  hash(bytes: Uint8Array, from: number, to: number): void {
    const v = this.#v;
    for (let index = 0; index < 8; index++) v[index] = this.#initial[index]!;
    const length = to - from;
    const wholeEnd = to - (length % 8);
    for (let at = from; at < wholeEnd; at += 8) this.#compress(readInt32(bytes, at), readInt32(bytes, at + 4));
    let low = 0;
    let high = (length & 0xff) << 24;
    for (let at = wholeEnd; at < to; at++) {
      const shift = (at - wholeEnd) * 8;
      if (shift < 32) low |= bytes[at]! << shift;
      else high |= bytes[at]! << (shift - 32);
    }
    this.#compress(low, high);
    v[4] = v[4]! ^ 0xee;
    sipRounds(v, FINAL_ROUNDS);
    this.#output(0);
    v[2] = v[2]! ^ 0xdd;
    sipRounds(v, FINAL_ROUNDS);
    this.#output(2);
  }

  #compress(low: number, high: number): void {
    const v = this.#v;
    v[6] = v[6]! ^ low;
    v[7] = v[7]! ^ high;
    sipRounds(v, ROUNDS);
    v[0] = v[0]! ^ low;
    v[1] = v[1]! ^ high;
  }

  #output(at: number): void {
    const v = this.#v;
    this.words[at] = v[0]! ^ v[2]! ^ v[4]! ^ v[6]!;
    this.words[at + 1] = v[1]! ^ v[3]! ^ v[5]! ^ v[7]!;
  }
}

const ROUNDS = 2;
const FINAL_ROUNDS = 4;

/** All values are 32-bit integers in local variables, so that the compiler keeps them in registers. */
function sipRounds(v: Int32Array, count: number): void {
  let l0 = v[0]!;
  let h0 = v[1]!;
  let l1 = v[2]!;
  let h1 = v[3]!;
  let l2 = v[4]!;
  let h2 = v[5]!;
  let l3 = v[6]!;
  let h3 = v[7]!;
  let low: number;
  for (let round = 0; round < count; round++) {
    // v0 += v1; v1 = rotl(v1, 13) ^ v0; v0 = rotl(v0, 32)
    h0 = (((h0 + h1) | 0) + carryOf(l0, l1)) | 0;
    l0 = (l0 + l1) | 0;
    low = ((l1 << 13) | (h1 >>> 19)) ^ l0;
    h1 = ((h1 << 13) | (l1 >>> 19)) ^ h0;
    l1 = low;
    low = l0;
    l0 = h0;
    h0 = low;
    // v2 += v3; v3 = rotl(v3, 16) ^ v2
    h2 = (((h2 + h3) | 0) + carryOf(l2, l3)) | 0;
    l2 = (l2 + l3) | 0;
    low = ((l3 << 16) | (h3 >>> 16)) ^ l2;
    h3 = ((h3 << 16) | (l3 >>> 16)) ^ h2;
    l3 = low;
    // v0 += v3; v3 = rotl(v3, 21) ^ v0
    h0 = (((h0 + h3) | 0) + carryOf(l0, l3)) | 0;
    l0 = (l0 + l3) | 0;
    low = ((l3 << 21) | (h3 >>> 11)) ^ l0;
    h3 = ((h3 << 21) | (l3 >>> 11)) ^ h0;
    l3 = low;
    // v2 += v1; v1 = rotl(v1, 17) ^ v2; v2 = rotl(v2, 32)
    h2 = (((h2 + h1) | 0) + carryOf(l2, l1)) | 0;
    l2 = (l2 + l1) | 0;
    low = ((l1 << 17) | (h1 >>> 15)) ^ l2;
    h1 = ((h1 << 17) | (l1 >>> 15)) ^ h2;
    l1 = low;
    low = l2;
    l2 = h2;
    h2 = low;
  }
  v[0] = l0;
  v[1] = h0;
  v[2] = l1;
  v[3] = h1;
  v[4] = l2;
  v[5] = h2;
  v[6] = l3;
  v[7] = h3;
}

/** The carry of a 32-bit sum. A comparison would compile to a branch, which is mispredicted half of the time. */
const carryOf = (one: number, other: number): number => ((one & other) | ((one | other) & ~(one + other))) >>> 31;

const readInt32 = (bytes: Uint8Array, at: number): number =>
  bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
