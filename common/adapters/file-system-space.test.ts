import { expect, test } from "@jest/globals";
import { EXT4, spaceOf } from "./file-system-space.ts";

const MIB = 1024 * 1024;
const NFS = 0x6969;
const disk = { type: EXT4, bsize: 4096, frsize: 4096, blocks: 512 * 1024, bfree: 0, bavail: 0 };
const blocksOf = (mebibytes: number): number => mebibytes * 256;

test("on ext4, only root can write the blocks that are reserved for root", () => {
  const stats = { ...disk, bfree: blocksOf(100) };
  expect([false, true].map((isRoot) => spaceOf(stats, { isRoot }).freeBytes)).toEqual([0, 84 * MIB]);
});

test("on ext4, the blocks that are reserved for metadata are not free for root", () => {
  expect(spaceOf({ ...disk, bfree: blocksOf(16) }, { isRoot: true }).freeBytes).toBe(0);
});

test("root never has less free space than other users", () => {
  expect(spaceOf({ ...disk, bfree: blocksOf(10), bavail: blocksOf(5) }, { isRoot: true }).freeBytes).toBe(5 * MIB);
});

test("on other file systems, root has the same free space as other users", () => {
  expect(spaceOf({ ...disk, type: NFS, bfree: blocksOf(100) }, { isRoot: true }).freeBytes).toBe(0);
});

test("blocks are counted in the fragment size, not in the preferred I/O size", () => {
  const stats = { ...disk, bsize: MIB, bfree: blocksOf(4), bavail: blocksOf(4) };
  expect(spaceOf(stats, { isRoot: false })).toEqual({ freeBytes: 4 * MIB, sizeBytes: 2048 * MIB });
});
