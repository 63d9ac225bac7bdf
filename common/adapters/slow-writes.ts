/** On a busy machine a write also seems slow when another process got the processor meanwhile. */
const SLOW_WRITE_MS = 5;
/** After a slow write the disk uses the pool for so many times as long, at most for `SLOW_PERIOD_MS`. */
const SLOW_TIMES = 20;
const SLOW_PERIOD_MS = 1000;

/**
 * Tells one disk when to leave its writes to Node's thread pool. A write in the calling thread costs a copy into the
 * page cache. Through the pool it costs several times as much, for waking and switching threads (docs/adr/0006). But
 * when the kernel throttles writers, a write in the calling thread blocks the event loop.
 */
export class SlowWrites {
  #untilMs = 0;

  isRecent(nowMs: number): boolean {
    return nowMs < this.#untilMs;
  }

  note(startedAtMs: number, endedAtMs: number): void {
    const tookMs = endedAtMs - startedAtMs;
    if (tookMs > SLOW_WRITE_MS) this.#untilMs = endedAtMs + Math.min(SLOW_PERIOD_MS, tookMs * SLOW_TIMES);
  }
}
