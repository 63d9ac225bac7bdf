import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "@jest/globals";
import { BacklogReads } from "./backlog-reads.ts";
import { NodeDisk } from "./node-disk.ts";

const MIB = 1024 * 1024;
const OLD = Number.POSITIVE_INFINITY;

test("old records fill a quarter of the memory in ten minutes; recent ones always go through the cache", () => {
  const reads = new BacklogReads(40 * MIB);
  const cachedOf100 = (behindBytes: number, nowMs: number): number =>
    Array.from({ length: 100 }).filter(() => !reads.isDirect({ sizeBytes: MIB, behindBytes, nowMs })).length;
  expect(cachedOf100(OLD, 0)).toBe(10);
  expect([cachedOf100(19 * MIB, 1), cachedOf100(21 * MIB, 1)]).toEqual([100, 0]);
  expect(cachedOf100(OLD, 600_000)).toBe(10);
});

test("a read past the cache gives what was written, at any position and up to the file's end", async () => {
  const root = await mkdtemp(join(tmpdir(), "tidemark-backlog-"));
  const file = (await new NodeDisk(root, { memoryBytes: 0 }).open("log", { create: true }))!;
  const content = randomBytes(2 * MIB + 77);
  await file.write([content], 0);
  const isRight = async (position: number): Promise<boolean> => {
    const target = new Uint8Array(MIB);
    const count = await file.readBacklog!(target, { position, behindBytes: OLD });
    return content.subarray(position, position + MIB).equals(target.subarray(0, count));
  };
  const outcomes = await Promise.all([0, 1, 4095, MIB + 100, content.length - 1, content.length + 1].map(isRight));
  await file.close();
  await rm(root, { recursive: true });
  expect(outcomes).not.toContain(false);
});
