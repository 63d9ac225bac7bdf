/*
 * Preloaded into every process of a cluster, to test the comparison itself: while the file of TIDEMARK_BENCH_SLOWDOWN
 * holds a percentage, the process wastes that much CPU time on top of what it uses.
 */
import { readFileSync } from "node:fs";

/** Brokers call `setImmediate` for nearly every request. Reading the CPU time that often would itself cost too much. */
const PERIOD_MS = 2;
const RELOAD_MS = 250;

function usedMicroseconds(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

let percent = 0;
let countedUntil = usedMicroseconds();
let dueMs = 0;

function waste(): void {
  const now = usedMicroseconds();
  const until = now + ((now - countedUntil) * percent) / 100;
  do countedUntil = usedMicroseconds();
  while (countedUntil < until);
  dueMs = performance.now() + PERIOD_MS;
}

const { setImmediate: original } = globalThis;
globalThis.setImmediate = Object.assign((...args: Parameters<typeof original>) => {
  if (performance.now() >= dueMs) waste();
  return original(...args);
}, original) as typeof original;

setInterval(() => (percent = Number(readFileSync(process.env["TIDEMARK_BENCH_SLOWDOWN"]!, "utf8"))), RELOAD_MS).unref();
