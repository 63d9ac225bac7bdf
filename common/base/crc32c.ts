import { crc32c as native } from "@node-rs/crc32";
import { STRIDE_BYTES, type XorKernel, xorKernel } from "./xor-kernel.ts";

/*
 * The library is slow for large batches, so a long input is first folded into a short one with the same CRC
 * (docs/adr/0050).
 *
 * x^5275 + x^4508 + x^2751 + 1 is a multiple of the CRC's polynomial, and so is its eighth power, which has the same
 * terms with bytes in place of bits. Adding a multiple does not change a CRC. So a byte can be removed from the front
 * of the input if it is XORed into three later bytes.
 */
const DEGREE = 5275;
const LOWER_EXPONENTS = [4508, 2751, 0];
const FOLDED_BYTES = Math.ceil(DEGREE / STRIDE_BYTES) * STRIDE_BYTES;
/** Folding a shorter input saves less than it costs. */
const INPUT_BYTES_MIN = 24 * 1024;
const INPUT_BYTES_MAX = 128 * 1024;
/** The kernel's memory holds the result, then zeros, then the input. */
const INPUT_AT = 2 * FOLDED_BYTES;
/** The library inverts its seed, so this one starts the CRC register at zero. */
const ZERO_REGISTER = 0xffff_ffff;

/** Created for the first long input. Null where WebAssembly is unavailable. */
let kernel: XorKernel | null | undefined;

/** The length of `input` is a multiple of STRIDE_BYTES, above FOLDED_BYTES. */
function foldedCrc({ memory, run }: XorKernel, input: Uint8Array, seed: number): number {
  const end = INPUT_AT + input.length;
  const restAt = end - FOLDED_BYTES;
  memory.set(input, INPUT_AT);
  // The register's initial value acts like an XOR into the first four bytes.
  for (let index = 0; index < 4; index++) memory[INPUT_AT + index]! ^= ~seed >>> (8 * index);
  run(INPUT_AT, INPUT_AT - DEGREE, restAt - INPUT_AT);
  // The last bytes stay: they receive from the removed bytes, but not from each other.
  memory.copyWithin(0, restAt, end).fill(0, restAt, end);
  run(0, restAt - DEGREE, FOLDED_BYTES);
  return native(memory.subarray(0, FOLDED_BYTES) as Buffer, ZERO_REGISTER);
}

/** CRC-32C (Castagnoli), unsigned. `seed` is the sum of the bytes before. Source: RFC 3720 appendix B.4. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  if (bytes.length < INPUT_BYTES_MIN) return native(bytes as Buffer, seed);
  if (kernel === undefined) kernel = xorKernel(LOWER_EXPONENTS, INPUT_AT + INPUT_BYTES_MAX);
  let crc = seed;
  let at = 0;
  while (kernel !== null && bytes.length - at >= INPUT_BYTES_MIN) {
    const sizeBytes = Math.min(INPUT_BYTES_MAX, (bytes.length - at) & -STRIDE_BYTES);
    crc = foldedCrc(kernel, bytes.subarray(at, at + sizeBytes), crc);
    at += sizeBytes;
  }
  return at === bytes.length ? crc : native(bytes.subarray(at) as Buffer, crc);
}
