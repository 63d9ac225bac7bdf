/** Samples the stack of the process's event loop. A profile has function names and times, and no values. */
export interface CpuProfiler {
  /** Whether the key was derived from the cluster's internal token. */
  accepts(profileKey: string): boolean;
  /** An estimate of the CPU time for which `start` would block the event loop. */
  expectedStallMs(): number;
  /** Blocks the event loop for about 100 ms. @returns the elapsed time per CPU time, at least 1. */
  measureSlowdown(): number;
  /**
   * @returns a function that stops the profile and returns its JSON, which is empty if the profiler has failed; null
   * while another profile is being recorded.
   */
  start(): (() => Uint8Array) | null;
}
