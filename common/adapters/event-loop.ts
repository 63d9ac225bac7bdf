import { performance } from "node:perf_hooks";
import { cpuWaitMs } from "./cpu-waits.ts";

/** The total time that this thread's event loop has spent outside its wait for events. */
export const eventLoopBusyMs = (): number => performance.eventLoopUtilization().active;

/** The total CPU time of this thread. Unlike the busy time, it excludes the time for which the thread was blocked. */
export function eventLoopCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** The total times for which this thread has run, and has waited for a CPU. */
export const eventLoopDemand = (): { cpuMs: number; cpuWaitMs: number } => ({
  cpuMs: eventLoopCpuMs(),
  cpuWaitMs: cpuWaitMs(),
});
