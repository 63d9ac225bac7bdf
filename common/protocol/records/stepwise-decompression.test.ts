import { describe, expect, test } from "@jest/globals";
import { runAtOnce } from "../../base/time-slices.ts";
import { compress, isOverLimit, xerialFrame } from "./compression.ts";
import { isMalformed } from "../malformed.ts";
import { compressionCodecs } from "./record-batch.ts";
import { lz4InSteps, snappyInSteps } from "./stepwise-decompression.ts";

let state = 1;
const noise = (bytes: number): Buffer =>
  Buffer.from(Array.from({ length: bytes }, () => (state = (Math.imul(state, 1_664_525) + 1) >>> 0) >>> 24));
/** Literals and matches of all lengths, near and far, overlapping and not. */
const plain = Buffer.concat([
  noise(70_000),
  ...Array.from({ length: 600 }, (_, index) =>
    Buffer.concat([noise(index % 90), Buffer.alloc(index, noise(1 + (index % 70)))]),
  ),
  Buffer.from(Array.from({ length: 20_000 }, (_, index) => `{"id":${index % 977}}`).join()),
]);
const snappy = (bytes: Uint8Array): Uint8Array => compress(compressionCodecs.snappy, bytes);

describe.each([
  ["lz4", lz4InSteps, compress(compressionCodecs.lz4, plain)],
  ["snappy", snappyInSteps, snappy(plain)],
  ["xerial snappy", snappyInSteps, xerialFrame([snappy(plain.subarray(0, 99_999)), snappy(plain.subarray(99_999))])],
])("%s in steps", (_, decode, packed) => {
  const errorOf = (bytes: Uint8Array, maxBytes: number): unknown => {
    try {
      runAtOnce(decode(bytes, maxBytes));
      return null;
    } catch (error) {
      return error;
    }
  };

  test("gives back what the library compressed", () => {
    expect(plain.equals(runAtOnce(decode(packed, plain.length)))).toBe(true);
  });

  test("rejects output above the limit, and input that is cut off", () => {
    expect(isOverLimit(errorOf(packed, plain.length - 1))).toBe(true);
    expect(isMalformed(errorOf(packed.subarray(0, packed.length - 9), plain.length))).toBe(true);
  });
});
