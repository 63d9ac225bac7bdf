import { openSync, readSync } from "node:fs";

/** Nanoseconds that this thread has run, then those that it has waited for a processor (Linux, sched-stats.rst). */
const STATISTICS = "/proc/thread-self/schedstat";
const SPACE = 0x20;
const DIGIT_ZERO = 0x30;
const text = Buffer.alloc(64);
/** Null where the system does not tell. */
let descriptor: number | null | undefined;

/** Decoding and splitting a string would cost as much as the system call. */
function secondNumber(length: number): number {
  let at = 0;
  while (at < length && text[at] !== SPACE) at++;
  let value = 0;
  for (at++; at < length && text[at] !== SPACE; at++) value = value * 10 + (text[at]! - DIGIT_ZERO);
  return value;
}

/** Milliseconds in which this thread was ready to run while others had the processors; 0 where that is not known. */
export function cpuWaitMs(): number {
  if (descriptor === null) return 0;
  try {
    descriptor ??= openSync(STATISTICS, "r");
    return secondNumber(readSync(descriptor, text, 0, text.length, 0)) / 1e6;
  } catch {
    descriptor = null;
    return 0;
  }
}
