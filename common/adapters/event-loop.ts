import { performance } from "node:perf_hooks";

/** The total time that this thread's event loop has spent outside its wait for events. */
export const eventLoopBusyMs = (): number => performance.eventLoopUtilization().active;

/** The total CPU time of this thread. Unlike the busy time, it excludes the time for which the thread was blocked. */
export function eventLoopCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
