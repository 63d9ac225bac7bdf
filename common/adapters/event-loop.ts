import { performance } from "node:perf_hooks";

/** The total time that this thread's event loop has spent outside its wait for events. */
export const eventLoopBusyMs = (): number => performance.eventLoopUtilization().active;
