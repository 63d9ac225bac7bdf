import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { tryLock } from "fs-native-extensions";
import { isFileLocked, lockFile } from "./file-lock.ts";
import { acquireLock, isFolderHeld, LOCK_FILE, lockFolder } from "./folder-lock.ts";
import { NodeDisk } from "./node-disk.ts";

const { platform } = process;
const runAs = (value: string) => Object.defineProperty(process, "platform", { value });

let root: string;
beforeEach(() => {
  root = mkdtempSync(path.join(tmpdir(), "tidemark-lock-"));
});
afterEach(() => {
  runAs(platform);
  rmSync(root, { recursive: true, force: true });
});

test("a process that cannot see the holder's socket, as in another network namespace, is locked out", async () => {
  const lock = await lockFolder(root);
  const elsewhere = { file: path.join(root, LOCK_FILE), socket: `\0${root}` };
  expect(await acquireLock(elsewhere)).toBeNull();
  await lock.release();
  const next = await acquireLock(elsewhere);
  expect(next).not.toBeNull();
  await next!.release();
});

test("version 0.1.0, which knows only the socket, and this version lock each other out", async () => {
  const { dev, ino } = statSync(root, { bigint: true });
  const released = createServer();
  const listen = () =>
    new Promise((resolve) =>
      released.once("error", resolve).listen(`\0tidemark-folder-${dev}-${ino}`, () => resolve(null)),
    );
  const lock = await lockFolder(root);
  expect(await listen()).toMatchObject({ code: "EADDRINUSE" });
  await lock.release();
  await listen();
  await expect(lockFolder(root)).rejects.toMatchObject({ code: "FOLDER_IN_USE" });
  released.close();
});

test("a probe of the lock does not lock out the next owner", async () => {
  const file = path.join(root, LOCK_FILE);
  const probe = openSync(file, "w+");
  expect(tryLock(probe, { shared: true })).toBe(true);
  const locking = lockFile(file);
  closeSync(probe);
  const release = await locking;
  expect(isFileLocked(file)).toBe(true);
  release!();
  expect(isFileLocked(file)).toBe(false);
});

test.each(["darwin", "win32"])("on %s a directory with a long path is locked without a socket", async (name) => {
  runAs(name);
  const folder = path.join(root, "d".repeat(200));
  mkdirSync(folder);
  const lock = await lockFolder(folder);
  expect(await isFolderHeld(folder)).toBe(true);
  await expect(lockFolder(folder)).rejects.toMatchObject({ code: "FOLDER_IN_USE" });
  await lock.release();
  expect(await isFolderHeld(folder)).toBe(false);
});

test("on Windows, which cannot sync a directory, the directory is not even opened", async () => {
  const disk = new NodeDisk(root);
  await expect(disk.syncFolder("missing")).rejects.toThrow("missing");
  runAs("win32");
  await expect(disk.syncFolder("missing")).resolves.toBeUndefined();
});
