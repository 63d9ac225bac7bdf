import { expect, test } from "@jest/globals";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { MemoryWatch } from "./memory-watch.ts";

const MIB = 2 ** 20;

/** A process of 500 MiB with a small cluster and two large ones. */
function watched() {
  const clock = new FakeClock();
  const used = { resident: 200, freed: 0, main: 20, large: 40, larger: 60 };
  const events: string[] = [];
  const conserving: boolean[] = [];
  const heapOf = (name: keyof typeof used) => ({ usedBytes: used[name] * MIB, limitBytes: 100 * MIB });
  const watch = new MemoryWatch({
    clock,
    logger: silent,
    limitBytes: 500 * MIB,
    residentBytes: () => (used.resident + used.freed) * MIB,
    conserveMemory: (isOn) => conserving.push(isOn),
    trimAllocator: () => (used.freed = 0),
    mainHeap: () => heapOf("main"),
    controllers: () =>
      (["small", "large", "larger"] as const).map((name) => ({
        heap: name === "small" ? null : heapOf(name),
        abandon: (kind) => events.push(`${name} ${kind}`),
        notify: () => events.push(`${name} told`),
      })),
  });
  watch.start();
  return { clock, used, events, conserving, watch };
}

test.each([
  ["resident", 450],
  ["main", 90],
  ["large", 90],
] as const)("memory is short once %s stays high, and not for a peak", async (name, high) => {
  const { clock, used, events, watch } = watched();
  await clock.advance(1000);
  used[name] = high;
  await clock.advance(10_000);
  expect([watch.isShort, events]).toEqual([false, []]);
  await clock.advance(15_000);
  expect([watch.isShort, watch.share, events]).toEqual([true, 0.9, ["small told", "large told", "larger told"]]);
  used[name] = high / 2;
  await clock.advance(1000);
  expect(watch.isShort).toBe(false);
});

test("at the container's limit the largest controller ends, and no other while its memory is given back", async () => {
  const { clock, used, events } = watched();
  await clock.advance(1000);
  used.resident = 505;
  await clock.advance(2000);
  expect(events).toEqual(["larger outOfMemory"]);
});

test("a new thread's heap leaves a fifth of the free memory for buffers, and is always enough to start", () => {
  const { used, watch } = watched();
  expect(watch.roomForThread() / MIB).toBeCloseTo(0.8 * (500 - 112 - 20 - 40 - 60));
  used.larger = 400;
  expect(watch.roomForThread() / MIB).toBe(32);
});

test("memory is conserved only near the limit, and freed memory ends no controller", async () => {
  const { clock, used, events, conserving } = watched();
  await clock.advance(1000);
  expect(conserving).toEqual([]);
  used.freed = 400;
  await clock.advance(61_000);
  expect([conserving, events]).toEqual([[true, false], []]);
});
