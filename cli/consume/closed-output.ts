import { fstatSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { loadSystemCalls } from "#adapters/system-calls.ts";

/** A reader may start to read only after the writer has exited, so the wait for it is bounded. */
const READER_WAIT_MS_MAX = 100;

/**
 * Returns a check of whether the reader of a pipe or socket has closed it. A write that fits into the buffer succeeds
 * just before a reader such as `head` exits, so the check first lets the reader empty the pipe. Without Linux's
 * system calls, the check always resolves to false.
 */
export function closedOutputCheck(descriptor: number): () => Promise<boolean> {
  const calls = loadSystemCalls();
  if (calls === null) return async () => false;
  const isPipe = fstatSync(descriptor).isFIFO();
  return async () => {
    const endMs = performance.now() + READER_WAIT_MS_MAX;
    while (!calls.isHungUp(descriptor)) {
      if (!isPipe || calls.unreadBytes(descriptor) === 0 || performance.now() >= endMs) return false;
      await sleep(1);
    }
    return true;
  };
}
