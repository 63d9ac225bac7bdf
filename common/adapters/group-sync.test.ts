import { closeSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { replaceFile } from "../ports/disk.ts";
import { GROUP_FILES_MIN, GroupSync } from "./group-sync.ts";
import { NodeDisk } from "./node-disk.ts";
import { loadSystemCalls } from "./system-calls.ts";

const NAMES = Array.from({ length: GROUP_FILES_MIN }, (_, index) => `file-${index}`);
let root = "";
let descriptors: number[] = [];
let group: GroupSync;
/** A real file system cannot be made to fail without privileges. */
let kernel = { calls: 0, succeeds: true, failedDescriptor: -1 };

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "tidemark-group-sync-"));
  descriptors = NAMES.map((name) => openSync(join(root, name), "w"));
  kernel = { calls: 0, succeeds: true, failedDescriptor: -1 };
  group = new GroupSync(root, {
    syncFileSystem: () => {
      kernel.calls++;
      return kernel.succeeds;
    },
    hasWriteError: (descriptor) => descriptor === kernel.failedDescriptor,
  });
});

afterEach(() => {
  group.close();
  for (const descriptor of descriptors) closeSync(descriptor);
  rmSync(root, { recursive: true });
});

const outcomesOf = async (members: readonly number[]): Promise<boolean[]> => [
  ...new Set(await Promise.all(members.map((descriptor) => group.sync(descriptor, "file")))),
];

test("concurrent syncs share one syncfs, and later syncs need another", async () => {
  expect([await outcomesOf(descriptors), kernel.calls]).toEqual([[true], 1]);
  expect([await outcomesOf(descriptors), kernel.calls]).toEqual([[true], 2]);
});

test("a few files are left to their own fsyncs", async () => {
  expect([await outcomesOf(descriptors.slice(1)), kernel.calls]).toEqual([[false], 0]);
});

test("after a failed syncfs every file needs its own fsync, even if a retry would succeed", async () => {
  kernel.succeeds = false;
  expect(await outcomesOf(descriptors)).toEqual([false]);
  kernel.succeeds = true;
  expect(await outcomesOf(descriptors)).toEqual([false]);
});

test("a file whose writeback has failed is not synced by a successful syncfs", async () => {
  kernel.failedDescriptor = descriptors[3]!;
  await expect(outcomesOf(descriptors)).rejects.toMatchObject({ code: "DISK_FAILED" });
});

test("a disk replaces, reads and removes files during a shutdown", async () => {
  const disk = new NodeDisk(root, { systemCalls: loadSystemCalls() });
  await disk.makeFolder("outer/inner");
  const work = async (): Promise<void> => {
    await Promise.all(NAMES.map((name) => replaceFile(disk, name, Buffer.from(name))));
    for (const name of [...NAMES.slice(1), "outer", "missing"]) await disk.remove(name);
    expect([String(await disk.readFile("file-0")), await disk.readFile("file-1")]).toEqual(["file-0", null]);
  };
  await disk.undisturbed(work, { isShutdown: true });
  expect(await disk.list("")).toEqual(["file-0"]);
});
