import { expect, test } from "@jest/globals";
import { FakeClock } from "../base/testing/fake-clock.ts";
import { collectAfterStart, collectWhenIdle } from "./idle-collection.ts";

test("garbage goes half a minute after work has ended, never during it, and not again for a little", async () => {
  const clock = new FakeClock();
  const state = { usedMs: 0, garbageBytes: 0 };
  collectWhenIdle(clock, {
    usedMs: () => state.usedMs,
    heldBytes: () => 50e6 + state.garbageBytes,
    collect: () => void Object.assign(state, { usedMs: state.usedMs + 300, garbageBytes: 0 }),
  });
  for (let second = 0; second < 100; second++) {
    state.usedMs += 50;
    state.garbageBytes += 1e6;
    await clock.advance(1000);
  }
  await clock.advance(29_000);
  expect(state.garbageBytes).toBe(100e6);
  await clock.advance(1000);
  expect(state.garbageBytes).toBe(0);
  state.garbageBytes = 20e6;
  await clock.advance(300_000);
  expect(state.garbageBytes).toBe(20e6);
});

test("the garbage of the start is collected once, in the first idle second", async () => {
  const clock = new FakeClock();
  const state = { usedMs: 0, collections: 0 };
  collectAfterStart(clock, {
    usedMs: () => state.usedMs,
    heldBytes: () => 0,
    collect: () => {
      state.collections++;
    },
  });
  state.usedMs = 500;
  await clock.advance(1000);
  expect(state.collections).toBe(0);
  await clock.advance(10_000);
  expect(state.collections).toBe(1);
});
