import { getPriority, setPriority } from "node:os";

/** Steps of niceness. They leave the thread a tenth of a core that the rest of the process also wants. */
const STEPS_BEHIND = 10;
const STEPS_MAX = 19;

/** Lowers the thread's priority. On other systems than Linux this would lower the priority of the whole process. */
export function lowerThreadPriority(): void {
  if (process.platform === "linux") setPriority(Math.min(STEPS_MAX, getPriority() + STEPS_BEHIND));
}
