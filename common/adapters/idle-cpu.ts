import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";

/** The fourth field is the number of runnable threads on the machine, a slash, and all threads: proc_loadavg(5). */
const RUNNABLE = /^(?:\S+ ){3}(\d+)\//;

/**
 * Returns a function that tells whether a CPU is idle right now, besides the caller's. It is false where that is not
 * known. In a container it compares the node's runnable threads with the container's CPUs, which errs towards false.
 */
export function idleCpuProbe({ path = "/proc/loadavg", cpus = availableParallelism() } = {}): () => boolean {
  let isKnown = true;
  return () => {
    const runnable = isKnown ? runnableThreads(path) : 0;
    // The caller itself is runnable, so 0 comes from a system that does not count.
    isKnown = runnable > 0;
    return isKnown && runnable < cpus;
  };
}

function runnableThreads(path: string): number {
  try {
    return Number(RUNNABLE.exec(readFileSync(path, "utf8"))?.[1] ?? 0);
  } catch {
    return 0;
  }
}
