import { createHash } from "node:crypto";
import { expect, test } from "@jest/globals";
import { crc32c as library } from "@node-rs/crc32";
import { crc32c, crcMemory, SCRATCH_BYTES } from "./crc32c.ts";
import { xorKernel } from "./xor-kernel.ts";

const bytes = createHash("shake128", { outputLength: 600_000 }).update("tidemark").digest();

test("the CRCs of RFC 3720 are computed", () => {
  expect(crc32c(new Uint8Array(32))).toBe(0x8a9136aa);
  expect(crc32c(new Uint8Array(32).fill(0xff))).toBe(0x62a8ab43);
});

test("long inputs have the library's CRC at every length, alignment and seed", () => {
  const around = (length: number): number[] => Array.from({ length: 35 }, (_, index) => length - 17 + index);
  const lengths = [8192, 24_576, 32_768, 32_768 + 5504, 100_000, 131_072, 131_072 + 24_576, 262_144, 524_288].flatMap(
    around,
  );
  for (const [index, length] of lengths.entries()) {
    const input = bytes.subarray(index % 19, (index % 19) + length);
    const seed = index % 3 === 0 ? 0 : bytes.readUInt32LE(index);
    expect([length, crc32c(input, seed)]).toEqual([length, library(input, seed)]);
  }
});

test("a long input is not changed, and leaves nothing behind for the next one", () => {
  const input = Buffer.from(bytes.subarray(0, 100_000));
  crc32c(input);
  expect(input.equals(bytes.subarray(0, 100_000))).toBe(true);
  const zeros = Buffer.alloc(30_000);
  expect(crc32c(zeros)).toBe(library(zeros));
});

test("an input in CRC memory has the library's CRC, and no byte outside the scratch space changes", () => {
  const memory = crcMemory(16 * 1024 * 1024).subarray(SCRATCH_BYTES, SCRATCH_BYTES + bytes.length);
  memory.set(bytes);
  for (let index = 0; index < 256; index++) {
    const [start, end] = [index % 19, 6000 + index * 1031];
    expect(crc32c(memory.subarray(start, end), index)).toBe(library(bytes.subarray(start, end), index));
  }
  expect(bytes.equals(memory)).toBe(true);
});

test("the kernel compiles, and XORs earlier results into later vectors", () => {
  const { memory, loops } = xorKernel([[0]], 256)!;
  [memory[0], memory[16], memory[32]] = [1, 2, 4];
  loops[0]!(16, 16, 0, 128);
  expect([memory[0], memory[16], memory[32], memory[48]]).toEqual([1, 3, 7, 7]);
});
