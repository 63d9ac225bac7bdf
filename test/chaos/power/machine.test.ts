import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { Machine } from "./machine.ts";

let directory: string;
let machine: Machine;
beforeEach(() => {
  directory = path.join(mkdtempSync(path.join(tmpdir(), "tidemark-machine-")), "data");
  mkdirSync(directory);
  machine = new Machine(directory);
});
afterEach(() => rmSync(path.dirname(directory), { recursive: true }));

const adapter = (name: string): string =>
  JSON.stringify(path.join(import.meta.dirname, "../../../common/adapters", name));

/** Runs `code` with a broker's adapters on the machine, and returns its output. */
function run(code: string): string {
  const program = `
    import { isMainThread, Worker } from "node:worker_threads";
    import { hostIdentity } from ${adapter("host-identity.ts")};
    import { NodeDisk } from ${adapter("node-disk.ts")};
    const disk = new NodeDisk(".", { isBlocking: !isMainThread });
    async function append(name, text) {
      const file = await disk.open(name, { create: true });
      await file.write([Buffer.from(text)], file.sizeBytes);
      return file;
    }
    ${code}`;
  writeFileSync(`${directory}.mjs`, program);
  const options = { cwd: directory, env: { ...process.env, ...machine.env }, encoding: "utf8" } as const;
  return execFileSync(process.execPath, [...machine.nodeArgs, `${directory}.mjs`], options);
}

const contents = (): Record<string, string> =>
  Object.fromEntries(readdirSync(directory).map((name) => [name, readFileSync(path.join(directory, name), "utf8")]));

test("a power loss keeps exactly the synced bytes, after truncations and renames in any thread", () => {
  run(`
    if (isMainThread) new Worker(import.meta.filename);
    const name = isMainThread ? "main" : "worker";
    const file = await append(name + ".tmp", "synced, truncated");
    await file.sync();
    await file.truncate(6);
    await disk.rename(name + ".tmp", name);
    await append(name, " lost");
    await append("unsynced", "lost");`);
  machine.losePower(() => 0);
  expect(contents()).toEqual({ main: "synced", worker: "synced", unsynced: "" });
});

test("a power loss changes the boot id, and the bytes that survive it are durable", () => {
  const code = `await append("log", "abcd"); console.log((await hostIdentity(".")).bootId);`;
  const bootId = run(code);
  expect(machine.losePower(() => 1)).toMatchObject([{ keptBytes: 1, droppedBytes: 3 }]);
  expect(run(code)).not.toBe(bootId);
  machine.losePower(() => 0);
  expect(contents()).toEqual({ log: "a" });
});
