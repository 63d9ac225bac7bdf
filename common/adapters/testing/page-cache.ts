import { closeSync, openSync, readSync } from "node:fs";
import { loadSystemCalls, type SystemCalls } from "../system-calls.ts";

/** The system calls, if this system can tell what its page cache holds; null on other systems. */
export function workingSystemCalls(): SystemCalls | null {
  const calls = loadSystemCalls();
  const descriptor = openSync(import.meta.filename, "r");
  readSync(descriptor, new Uint8Array(1));
  const isWorking = calls?.isCached({ descriptor, position: 0, sizeBytes: 1 }) === true;
  closeSync(descriptor);
  return isWorking ? calls : null;
}
