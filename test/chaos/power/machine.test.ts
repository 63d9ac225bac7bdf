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
    import fs from "node:fs";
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

test("a file can keep its size, with zeros in each sector that was not written back completely", () => {
  run(`await (await append("log", "synced")).sync(); await append("log", "a".repeat(1100));`);
  expect(machine.losePower(() => 600, { keepsSize: () => true })).toMatchObject([{ zeroedBytes: 594 }]);
  expect(contents()).toEqual({ log: "synced".padEnd(512, "a").padEnd(1106, "\0") });
});

test("the sectors of an overwrite can reach the disk out of order", () => {
  run(`
    const file = await append("ring", ".".repeat(1024));
    await file.sync();
    await file.write([Buffer.alloc(1024, "a")], 0);`);
  const fates = [false, true];
  machine.losePower(() => 0, { keepsSector: () => fates.shift()! });
  expect(contents()).toEqual({ ring: ".".repeat(512) + "a".repeat(512) });
});

const PREWRITTEN = `
  const file = await append("ring", "........");
  await file.sync();
  const bytes = (text) => [Buffer.from(text)];`;

test("a power loss reverts the overwrites that no fsync has covered, in whatever way they were written", () => {
  run(`${PREWRITTEN}
    await file.write(bytes("aaa"), 0);
    await file.sync();
    await file.write(bytes("bbb"), 2);
    // For a while after a slow write, writeNow declines.
    performance.now = () => 1e9;
    file.writeNow(bytes("ccc"), 3);
    file.writeNow([...bytes("dd"), ...bytes("dd")], 6);`);
  expect(machine.losePower(() => 0)).toMatchObject([{ revertedBytes: 8, droppedBytes: 2 }]);
  expect(contents()).toEqual({ ring: "aaa....." });
});

test("an fsync does not cover an overwrite that follows its start, and a power loss can tear that overwrite", () => {
  run(`${PREWRITTEN}
    const descriptor = fs.openSync("ring", "r+");
    fs.fdatasync(descriptor, () => {});
    fs.writevSync(descriptor, bytes("aaa"), 0);`);
  machine.losePower(() => 1);
  expect(contents()).toEqual({ ring: "a......." });
});

test("an fsync covers the overwrites of an earlier process, even if that process never saw them complete", () => {
  run(`${PREWRITTEN} fs.writev(fs.openSync("ring", "r+"), bytes("aaa"), 0, () => {}); process.exit();`);
  run(`await (await disk.open("ring")).sync();`);
  expect(machine.losePower(() => 0)).toEqual([]);
});

test("overwritten bytes do not return after a truncation", () => {
  run(`${PREWRITTEN}
    await file.write(bytes("aaaa"), 0);
    await file.truncate(2);
    await append("ring", "bbbb");`);
  machine.losePower((unsyncedBytes) => (unsyncedBytes === 4 ? 4 : 0));
  expect(contents()).toEqual({ ring: "..bbbb" });
});

test("a write with O_DSYNC makes its own bytes durable, and no others", () => {
  run(`${PREWRITTEN}
    await file.write(bytes("aaaa"), 0);
    const descriptor = fs.openSync("ring", fs.constants.O_RDWR | fs.constants.O_DSYNC);
    fs.writevSync(descriptor, bytes("bb"), 1);
    fs.writev(descriptor, bytes("cc"), 7, () => {});`);
  machine.losePower(() => 0);
  expect(contents()).toEqual({ ring: ".bb....cc" });
});

test("while flushes stall, a write that is acknowledged before its fsync is lost", () => {
  run(PREWRITTEN);
  machine.stallFlushes();
  const output = run(`
    const file = await disk.open("ring");
    await file.write([Buffer.from("aaa")], 0);
    file.sync().then(() => console.log("flushed"));
    console.log("acknowledged");`);
  machine.losePower(() => 0);
  expect([output, contents()]).toEqual(["acknowledged\n", { ring: "........" }]);
});
