import { execFileSync } from "node:child_process";
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { loadSystemCalls } from "#adapters/system-calls.ts";
import { closedOutputCheck } from "./closed-output.ts";

// Skipped without Linux and node:ffi.
const testOnLinux = loadSystemCalls() === null ? test.skip : test;

testOnLinux("a pipe counts as closed if its reader exits with lines unread, but not if it is only slow", async () => {
  const directory = mkdtempSync(path.join(tmpdir(), "tidemark-pipe-"));
  const pipe = path.join(directory, "pipe");
  execFileSync("mkfifo", [pipe]);
  const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  const writer = openSync(pipe, constants.O_WRONLY);
  try {
    const isClosed = closedOutputCheck(writer);
    expect(await isClosed()).toBe(false);
    writeSync(writer, "1\n2\n");
    expect(await isClosed()).toBe(false);
    const checked = isClosed();
    readSync(reader, Buffer.alloc(2));
    closeSync(reader);
    expect(await checked).toBe(true);
  } finally {
    closeSync(writer);
    rmSync(directory, { recursive: true });
  }
});
