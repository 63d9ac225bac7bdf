const RUN_MS = 0.25;
const SLEEP_MS = 0.02;
/** Other systems may round the sleep up to a timer tick. */
const IS_ENABLED = process.platform === "linux";
const neverSet = new Int32Array(new SharedArrayBuffer(4));

/**
 * Interrupts a computation with very short sleeps, so that a broker on the same machine gets the CPU soon. A low
 * priority is not enough: Linux lets a thread finish its time slice, and compares priorities only within one cgroup.
 */
export class CpuYielder {
  #resumedAtMs = performance.now();

  yieldIfDue(nowMs: number): void {
    if (!IS_ENABLED || nowMs - this.#resumedAtMs < RUN_MS) return;
    Atomics.wait(neverSet, 0, 0, SLEEP_MS);
    this.#resumedAtMs = performance.now();
  }
}
