import { openSync, readSync } from "node:fs";

/** Nanoseconds that this thread has run, then those that it has waited for a processor (Linux, sched-stats.rst). */
const STATISTICS = "/proc/thread-self/schedstat";
const text = Buffer.alloc(64);
/** Null where the system does not tell. */
let descriptor: number | null | undefined;

/** Milliseconds in which this thread was ready to run while others had the processors; 0 where that is not known. */
export function cpuWaitMs(): number {
  if (descriptor === null) return 0;
  try {
    descriptor ??= openSync(STATISTICS, "r");
    const [, waitedNs] = text.toString("latin1", 0, readSync(descriptor, text, 0, text.length, 0)).split(" ");
    return Number(waitedNs ?? 0) / 1e6;
  } catch {
    descriptor = null;
    return 0;
  }
}
