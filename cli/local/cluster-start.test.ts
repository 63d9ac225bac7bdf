import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import type { FolderLock } from "#adapters/folder-lock.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { waitForStart } from "./cluster-start.ts";
import { lockDataDirectory } from "./directory-lock.ts";

let directory = "";
let lock: FolderLock | null = null;

beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), "tidemark-start-"));
  jest.spyOn(process.stderr, "write").mockReturnValue(true);
});

afterEach(async () => {
  jest.restoreAllMocks();
  await lock?.release();
  lock = null;
  rmSync(directory, { recursive: true, force: true });
});

function writeClusterFile(flags: object): void {
  const controller = { pid: 1, incarnation: "a", url: "http://127.0.0.1:1" };
  const file = { bootstrap: "", clusterId: "c", supervisor: { pid: 1 }, controller, brokers: [], ...flags };
  writeFileSync(path.join(directory, "cluster.json"), JSON.stringify(file));
}

/** Waits on a clock on which each pause takes 10 s and runs the next step. Returns the number of pauses. */
async function pausesOf(data: string, steps: (() => unknown)[] = [], options: object = {}): Promise<number> {
  let pauses = 0;
  const clock = Object.assign(new FakeClock(), {
    monotonic: () => pauses * 10_000,
    after: (_delayMs: number, wake: () => void) => {
      void Promise.resolve(steps[pauses++]?.()).then(wake);
      return { cancel() {} };
    },
  });
  await waitForStart(data, { ...options, clock });
  return pauses;
}

test("a command does not wait without a cluster, or for a cluster that was killed while starting", async () => {
  expect(await pausesOf(path.join(directory, "missing"))).toBe(0);
  writeClusterFile({ isStarting: true });
  expect(await pausesOf(directory)).toBe(0);
});

test.each([{}, { isStarting: true, isMovingData: true }])("a command waits until the file has %j", async (flags) => {
  lock = await lockDataDirectory(directory);
  const steps = [() => writeClusterFile({ isStarting: true }), () => writeClusterFile(flags)];
  expect(await pausesOf(directory, steps)).toBe(2);
});

test("a command waits for a process that has written nothing, and fails as soon as it exits", async () => {
  writeFileSync(path.join(directory, "tidemark"), "echo running; read line");
  const up = spawn("sh", ["tidemark", "up", "--data", "new"], { cwd: directory });
  // The "spawn" event can come before the kernel has set the process's command line.
  await once(up.stdout, "data");
  const exit = (): Promise<unknown> => once(up.stdin.end() && up, "exit");
  expect(await pausesOf(path.join(directory, "other"))).toBe(0);
  await expect(pausesOf(path.join(directory, "new"), [exit])).rejects.toThrow(/exited while starting; see the output/);
});

test("after the timeout, a command tries the processes that were launched, or fails if there are none", async () => {
  lock = await lockDataDirectory(directory);
  await expect(pausesOf(directory)).rejects.toThrow("has not started after 60 s");
  writeClusterFile({ isStarting: true });
  expect(await pausesOf(directory)).toBe(6);
  expect(await pausesOf(directory, [], { controllerTimeoutMs: 5000 })).toBe(1);
});
