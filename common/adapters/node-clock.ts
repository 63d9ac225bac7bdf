// The global `performance` is a getter, which costs more than reading the time.
import { performance } from "node:perf_hooks";
import type { Clock, Timer } from "../base/clock.ts";

/**
 * Functions that run in the next turn of the event loop, in order. They share one `setImmediate`. With one for each, a
 * function that asks for another would wait a whole turn for it.
 */
let soon: (() => void)[] = [];

/** After so many calls the event loop gets its turn. The remaining functions run in the next one. */
const CALLS_MAX = 10_000;

/** Runs the waiting functions, and those that they add meanwhile. */
function runSoon(): void {
  let count = 0;
  try {
    while (count < soon.length && count < CALLS_MAX) soon[count++]!();
  } finally {
    // When a function throws, those behind it run in the next turn.
    soon = count === soon.length ? [] : soon.slice(count);
    if (soon.length > 0) setImmediate(runSoon);
  }
}

/** About 25 days. Node runs a timer with a longer delay after 1 ms. */
const TIMER_MS_MAX = 2 ** 31 - 1;

function afterLongDelay(delayMs: number, fn: () => void): Timer {
  let step: Timer = nodeClock.after(TIMER_MS_MAX, () => {
    step = nodeClock.after(delayMs - TIMER_MS_MAX, fn);
  });
  return { cancel: () => step.cancel() };
}

/** The machine's time. A delay that comes from configuration or from a request must use `after`, not `setTimeout`. */
export const nodeClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  after(delayMs, fn) {
    if (delayMs > TIMER_MS_MAX) return afterLongDelay(delayMs, fn);
    const timer = setTimeout(fn, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
  soon(fn) {
    if (soon.push(fn) === 1) setImmediate(runSoon);
  },
};
