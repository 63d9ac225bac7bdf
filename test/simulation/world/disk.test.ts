import { expect, test } from "@jest/globals";
import type { DiskFile } from "#ports/disk.ts";
import { Device, SimulatedDisk } from "./disk.ts";
import { Machine, SimulatedProcess } from "./process.ts";
import { SeededRandom } from "../../harness/random.ts";
import { Scheduler } from "./scheduler.ts";
import { Volume } from "./volume.ts";

function world(seed = 1) {
  const random = new SeededRandom(seed, "test");
  const scheduler = new Scheduler(random);
  const volume = new Volume();
  const machine = new Machine({ name: "m", bootId: "b", skewMs: 0 });
  const process = new SimulatedProcess(scheduler, { name: "p", host: 0, machine });
  const device = new Device(random.split("device"));
  const disk = new SimulatedDisk(scheduler, process, { volume, device });
  /** Runs the world until the promise settles. */
  async function settle<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const mark = (): void => {
      isSettled = true;
    };
    promise.then(mark, mark);
    while (!isSettled) {
      await new Promise((resolve) => setImmediate(resolve));
      if (!isSettled) scheduler.step();
    }
    return promise;
  }
  return { scheduler, volume, disk, device, process, random, settle };
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (content: Uint8Array | undefined): string => new TextDecoder().decode(content);

async function create(one: ReturnType<typeof world>, path: string): Promise<DiskFile> {
  const file = await one.settle(one.disk.open(path, { create: true }));
  if (file === null) throw new Error("not created");
  return file;
}

test("what was synced survives a loss of power, what was only written does not", async () => {
  const one = world();
  const file = await create(one, "a.log");
  await one.settle(file.write([bytes("safe")], 0));
  await one.settle(file.sync());
  await one.settle(one.disk.syncFolder(""));
  await one.settle(file.write([bytes("gone")], 4));
  expect(text(one.volume.file("a.log")?.content)).toBe("safegone");
  one.volume.losePower({ random: one.random, keptShare: 0 });
  expect(text(one.volume.file("a.log")?.content)).toBe("safe");
});

test("a power loss reverts an overwrite that was not synced", async () => {
  const one = world();
  const file = await create(one, "ring");
  await one.settle(file.write([bytes("old old")], 0));
  await one.settle(one.disk.syncFolder(""));
  await one.settle(file.write([bytes("new")], 0));
  await one.settle(file.sync());
  await one.settle(file.write([bytes("new")], 4));
  one.volume.losePower({ random: one.random, keptShare: 0 });
  expect(text(one.volume.file("ring")?.content)).toBe("new old");
});

test("a loss of power takes or keeps unsynced sectors of 512 bytes one by one", async () => {
  const one = world(7);
  const file = await create(one, "a.log");
  await one.settle(one.disk.syncFolder(""));
  await one.settle(file.write([new Uint8Array(64 * 512).fill(1)], 0));
  one.volume.losePower({ random: one.random, keptShare: 0.5 });
  const content = one.volume.file("a.log")?.content ?? new Uint8Array(0);
  const sectors = Array.from({ length: content.length / 512 }, (_, place) =>
    content.subarray(place * 512, place * 512 + 512),
  );
  expect(sectors.every((sector) => sector.every((byte) => byte === sector[0]))).toBe(true);
  expect(sectors.some((sector) => sector[0] === 0)).toBe(true);
  expect(sectors.some((sector) => sector[0] === 1)).toBe(true);
});

test("a file whose name was not synced is gone after a loss of power, and a rename comes undone", async () => {
  const one = world();
  const file = await create(one, "old");
  await one.settle(file.write([bytes("x")], 0));
  await one.settle(file.sync());
  await one.settle(one.disk.syncFolder(""));
  await create(one, "new");
  await one.settle(one.disk.rename("old", "renamed"));
  one.volume.losePower({ random: one.random, keptShare: 0 });
  expect([...one.volume.root.entries.keys()]).toEqual(["old"]);
});

test("a sync covers what was written before it began, and nothing later", async () => {
  const one = world();
  const file = await create(one, "a.log");
  await one.settle(one.disk.syncFolder(""));
  await one.settle(file.write([bytes("first")], 0));
  one.device.stalledUntilUs = one.scheduler.nowUs + 10_000;
  const syncing = file.sync();
  one.device.stalledUntilUs = 0;
  await one.settle(file.write([bytes("later")], 5));
  await one.settle(syncing);
  one.volume.losePower({ random: one.random, keptShare: 0 });
  expect(text(one.volume.file("a.log")?.content)).toBe("first");
});

test("a power loss can keep the size of a file without its unsynced bytes", async () => {
  const one = world();
  const file = await create(one, "a.log");
  await one.settle(one.disk.syncFolder(""));
  await one.settle(file.write([bytes("first")], 0));
  await one.settle(file.sync());
  await one.settle(file.write([bytes("lost")], 5));
  one.volume.losePower({ random: one.random, keptShare: 0, keptSizeShare: 1 });
  expect(text(one.volume.file("a.log")?.content)).toBe("first\0\0\0\0");
});

test("damage during a sync does not keep a write from the platter", async () => {
  const one = world();
  const file = await create(one, "a.log");
  await one.settle(one.disk.syncFolder(""));
  await one.settle(file.write([bytes("safe")], 0));
  const synced = file.sync();
  one.volume.damage(one.volume.file("a.log")!, bytes("sale"));
  await one.settle(synced);
  one.volume.losePower({ random: one.random, keptShare: 0 });
  expect(text(one.volume.file("a.log")?.content)).toBe("sale");
});

test("a full disk fails writes with DISK_FULL", async () => {
  const one = world();
  const file = await create(one, "a.log");
  one.device.isFull = true;
  await expect(one.settle(file.write([bytes("x")], 0))).rejects.toMatchObject({ code: "DISK_FULL" });
});

test("the operations of a process that ended never complete", async () => {
  const one = world();
  const file = await create(one, "a.log");
  let isDone = false;
  void file.write([bytes("x")], 0).then(() => {
    isDone = true;
  });
  one.process.end();
  while (one.scheduler.step()) await new Promise((resolve) => setImmediate(resolve));
  expect(isDone).toBe(false);
});

test("a failed fsync drops the dirty pages: reads see them, and a retry does not write them", async () => {
  const one = world();
  const file = await create(one, "a.log");
  await one.settle(one.disk.syncFolder(""));
  await one.settle(file.write([bytes("gone")], 0));
  one.device.errors.push({ operation: "sync", matches: () => true });
  await expect(one.settle(file.sync())).rejects.toThrow("input/output error");
  await one.settle(file.write([bytes("safe")], 4));
  await one.settle(file.sync());
  expect(text(one.volume.file("a.log")?.content)).toBe("gonesafe");
  one.volume.losePower({ random: one.random, keptShare: 1 });
  expect(text(one.volume.file("a.log")?.content)).toBe("\0\0\0\0safe");
});

test("damage survives a power loss, and an unreadable page fails reads until it is written", async () => {
  const one = world();
  const file = await create(one, "a.log");
  await one.settle(file.write([bytes("safe")], 0));
  one.volume.writeBack(one.volume.root);
  const node = one.volume.file("a.log")!;
  one.volume.damage(node, bytes("sane"), 0);
  one.volume.losePower({ random: one.random, keptShare: 0 });
  await expect(one.settle(one.disk.readFile("a.log"))).rejects.toThrow("input/output error");
  await one.settle(file.write([bytes("c")], 0));
  expect(text((await one.settle(one.disk.readFile("a.log")))!)).toBe("cane");
  expect(node.isDamaged).toBe(true);
  await one.settle(file.write([bytes("f")], 2));
  expect(node.isDamaged).toBe(false);
});

test.each([
  { faults: ["sane", "safe"], isDamaged: false },
  { faults: ["sa", "safe"], isDamaged: false },
  { faults: ["sane", "same"], isDamaged: true },
  { faults: ["sane", "cane", "cafe"], isDamaged: true },
  { faults: ["safer", "safer"], isDamaged: true },
])("a file is damaged only while it differs from what was written (%j)", async ({ faults, isDamaged }) => {
  const one = world();
  const file = await create(one, "a.log");
  await one.settle(file.write([bytes("safe")], 0));
  const node = one.volume.file("a.log")!;
  for (const content of faults) one.volume.damage(node, bytes(content));
  expect(node.isDamaged).toBe(isDamaged);
});

test("while the thin pool is full every sync fails, and a later sync does not write the dropped pages", async () => {
  const one = world();
  const [segment, marker] = [await create(one, "a.log"), await create(one, "io-error")];
  await one.settle(one.disk.syncFolder(""));
  one.device.fillsPoolForUs = 1_000_000;
  for (const file of [segment, marker]) {
    await one.settle(file.write([bytes("gone")], 0));
    await expect(one.settle(file.sync())).rejects.toMatchObject({ code: "DISK_FULL" });
  }
  await one.settle(segment.sync());
  expect(text(one.volume.file("a.log")?.content)).toBe("gone");
  one.volume.losePower({ random: one.random, keptShare: 1 });
  expect(text(one.volume.file("a.log")?.content)).toBe("");
});
