import { performance } from "node:perf_hooks";
import { expect, jest, test } from "@jest/globals";
import { cpuWaitMs } from "./cpu-waits.ts";
import { SlowWrites } from "./slow-writes.ts";

/** `write` says whether the next write, right behind it, may be made in the calling thread. */
function disk() {
  let waitedMs = 0;
  const writes = new SlowWrites(() => waitedMs);
  const write = (atMs: number, { diskMs = 0, waitMs = 0 }): boolean => {
    expect(writes.allows(atMs)).toBe(true);
    waitedMs += waitMs;
    writes.note(atMs, atMs + diskMs + waitMs);
    return writes.allows(atMs + diskMs + waitMs);
  };
  return { writes, write };
}

test("after a write that has waited for the disk, the pool writes for twenty times as long", () => {
  const { writes, write } = disk();
  expect([write(0, { diskMs: 1 }), write(100, { diskMs: 10 })]).toEqual([true, false]);
  expect([writes.allows(309), writes.allows(310)]).toEqual([false, true]);
});

test.each([
  [1000, 15, true],
  [500, 15, false],
  [10_000, 60, false],
])("after %i fast writes, a stall of %i ms lets writes stay in the event loop: %s", (count, diskMs, isAllowed) => {
  const { write } = disk();
  for (let atMs = 0; atMs < count; atMs++) write(atMs, {});
  expect(write(count, { diskMs })).toBe(isAllowed);
});

test("a stall soon after another one moves writes to the pool, however many fast writes preceded them", () => {
  const { write } = disk();
  for (let atMs = 0; atMs < 10_000; atMs++) write(atMs, {});
  expect([write(10_000, { diskMs: 10 }), write(10_010, { diskMs: 10 })]).toEqual([true, false]);
});

test("fast writes between fsyncs do not excuse a stall during an fsync", async () => {
  const { writes, write } = disk();
  for (let atMs = 0; atMs < 10_000; atMs++) write(atMs, {});
  const sync = writes.watchSync(Promise.resolve());
  expect(write(10_000, { diskMs: 10 })).toBe(false);
  await sync;
});

test("fast writes during fsyncs excuse rare, short stalls during an fsync", async () => {
  const { writes, write } = disk();
  const sync = writes.watchSync(Promise.resolve());
  for (let atMs = 0; atMs < 10_000; atMs++) write(atMs, {});
  expect([write(10_000, { diskMs: 8 }), write(11_000, { diskMs: 22 }), writes.allows(30_000)]).toEqual([
    true,
    true,
    true,
  ]);
  await sync;
});

test("on a busy machine, time without a processor does not count as the disk's", () => {
  const { write } = disk();
  write(0, { waitMs: 10 });
  expect(write(1000, { diskMs: 1, waitMs: 30 })).toBe(true);
  expect(write(2000, { diskMs: 10, waitMs: 30 })).toBe(false);
});

test.each([
  ["stalls keeps writes in the pool", 500, false],
  ["leaves the event loop no idle time lets writes return", 0, true],
])("a write in the pool that %s", async (_, stallMs, isAllowed) => {
  let idleMs = 0;
  const writes = new SlowWrites(
    () => 0,
    () => idleMs,
  );
  const now = jest.spyOn(performance, "now").mockReturnValue(100);
  writes.note(0, 10);
  await writes.watchPoolWrite(Promise.resolve().then(() => (idleMs += stallMs)));
  now.mockRestore();
  expect([writes.allows(10_099), writes.allows(10_100)]).toEqual([isAllowed, true]);
});

test("no write enters the event loop while a write hangs in the pool, or soon afterwards", async () => {
  let idleMs = 0;
  const writes = new SlowWrites(
    () => 0,
    () => idleMs,
  );
  const hanging = Promise.withResolvers<void>();
  const watched = writes.watchPoolWrite(hanging.promise);
  expect(writes.allows(0)).toBe(true);
  idleMs += 60_000;
  expect(writes.allows(60_000)).toBe(false);
  const now = jest.spyOn(performance, "now").mockReturnValue(60_000);
  hanging.resolve();
  await watched;
  now.mockRestore();
  expect([writes.allows(69_999), writes.allows(70_000)]).toEqual([false, true]);
});

test("after stalls during an fsync, the pool writes during the fsyncs of the next ten minutes", async () => {
  const { writes, write } = disk();
  const first = writes.watchSync(Promise.resolve());
  write(0, { diskMs: 30 });
  write(1000, { diskMs: 30 });
  await first;
  expect(writes.allows(30_000)).toBe(true);
  const second = writes.watchSync(Promise.resolve());
  expect([writes.allows(30_000), writes.allows(602_000)]).toEqual([false, true]);
  await second;
});

test("what a thread has waited for a processor never falls", () => {
  const before = cpuWaitMs();
  expect(before).toBeGreaterThanOrEqual(0);
  expect(cpuWaitMs()).toBeGreaterThanOrEqual(before);
});
