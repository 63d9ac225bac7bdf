import { getHeapStatistics } from "node:v8";
import { trimAllocator } from "./idle-collection.ts";

/** A collection must be able to free at least this much. */
const WORTH_BYTES = 48 * 1024 * 1024;

export interface MonitoredProcess {
  /** Half of a pod's memory limit. */
  readonly heapLimitBytes: number;
  residentBytes(): number;
  collect(): void;
}

const thisProcess = (): MonitoredProcess => ({
  heapLimitBytes: getHeapStatistics().heap_size_limit,
  residentBytes: () => process.memoryUsage.rss(),
  collect() {
    globalThis.gc?.();
    trimAllocator();
  },
});

/**
 * Returns the function to call before and after a large request. V8 does not know the pod's memory limit, and
 * would let the garbage of several large requests pile up beyond it. So the process collects when it has more resident
 * memory than its heap limit.
 */
export function collectUnderPressure(pressed = thisProcess()): () => void {
  let leastBytes = 0;
  return () => {
    const bytes = pressed.residentBytes();
    leastBytes = Math.min(leastBytes, bytes);
    if (bytes < pressed.heapLimitBytes || bytes - leastBytes < WORTH_BYTES) return;
    pressed.collect();
    leastBytes = pressed.residentBytes();
  };
}
