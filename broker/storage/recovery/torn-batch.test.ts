import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { offset } from "#base/ids.ts";
import { batchOf } from "../testing/log-fixture.ts";
import { isTornBatch } from "./torn-batch.ts";

const BASE_OFFSET = offset(300);
/** A batch can start anywhere in a sector, and its header can span two. */
const POSITIONS = [512, 600, ...Array.from({ length: 22 }, (_, bytes) => 1023 - bytes)];

function stamped(value: string): Buffer {
  const batch = Buffer.from(batchOf([value]));
  batch.writeBigInt64BE(BigInt(BASE_OFFSET));
  return batch;
}

function isTorn(bytes: Uint8Array, position: number): Promise<boolean> {
  const read = async (target: Uint8Array, at: number): Promise<number> =>
    Buffer.from(bytes).copy(target, 0, at - position);
  return isTornBatch({ read, sizeBytes: position + bytes.length }, { position, offset: BASE_OFFSET });
}

test("a batch is torn wherever the file ends within it", async () => {
  const batch = stamped("a".repeat(600));
  const lengths = [...batch.keys()];
  expect(await Promise.all(lengths.map((length) => isTorn(batch.subarray(0, length), 1020)))).not.toContain(false);
});

test.each(POSITIONS)("a batch at byte %i is torn if any of its sectors is zeroed", async (position) => {
  const batch = stamped("a".repeat(1500));
  const missed: number[] = [];
  for (let sector = -(position % 512); sector < batch.length; sector += 512) {
    const zeroed = Buffer.from(batch).fill(0, Math.max(0, sector), Math.min(batch.length, sector + 512));
    if (!zeroed.equals(batch) && !(await isTorn(zeroed, position))) missed.push(sector);
  }
  expect(missed).toEqual([]);
});

test.each([2, 3, 4])("a batch is torn if only its last %i bytes lie in a lost sector", async (lostBytes) => {
  const batch = stamped("a".repeat(100));
  expect(await isTorn(batch.fill(0, batch.length - lostBytes), 1024 - batch.length + lostBytes)).toBe(true);
});

test.each([512, 1020])(
  "no flipped bit is a tear at byte %i, despite zeros in and after the batch",
  async (position) => {
    const batch = stamped("\0".repeat(1030));
    const tornBits: number[] = [];
    for (let bit = 0; bit < 8 * batch.length; bit += bit < 8 * 70 ? 1 : 61) {
      const bytes = Buffer.concat([batch, Buffer.alloc(2000)]);
      bytes[bit >> 3]! ^= 1 << (bit & 7);
      if (await isTorn(bytes, position)) tornBits.push(bit);
    }
    expect(tornBits).toEqual([]);
  },
);

test("no overwritten byte is a tear, despite a sector of zeros in the batch", async () => {
  const batch = stamped(`${"a".repeat(500)}${"\0".repeat(1030)}end`);
  const tornBytes: number[] = [];
  for (let at = 0; at < batch.length; at++) {
    const bytes = Buffer.from(batch).fill(batch[at]! ^ 0x33, at, at + 1);
    if (await isTorn(bytes, 512)) tornBytes.push(at);
  }
  expect(tornBytes).toEqual([]);
});

test("a batch is torn if its lost sector had only one byte that was not zero", async () => {
  const batch = stamped(`${"\0".repeat(600)}a${"\0".repeat(600)}end`);
  expect(await isTorn(batch.fill(0, 512, 1024), 512)).toBe(true);
});

test("overwritten bytes are not a tear, although the last sector has only the final zero of the batch", async () => {
  const batch = stamped("a".repeat(100)).fill("b", 80, 90);
  expect([batch.at(-1), await isTorn(batch, 1025 - batch.length)]).toEqual([0, false]);
});

test("zeros that fill no sector are not a tear", async () => {
  expect(await isTorn(stamped("a".repeat(1500)).fill(0, 600, 1100), 512)).toBe(false);
});

test("an unreadable batch is not a tear", async () => {
  const read = (): Promise<number> => Promise.reject(new TidemarkError("DISK_FAILED", "I/O error"));
  expect(await isTornBatch({ read, sizeBytes: 4096 }, { position: 0, offset: BASE_OFFSET })).toBe(false);
});
