import { cpuWaitMs } from "./cpu-waits.ts";

const SLOW_WRITE_MS = 5;
/** After a slow write the disk uses the pool for so many times as long, at most for `SLOW_PERIOD_MS`. */
const SLOW_TIMES = 20;
const SLOW_PERIOD_MS = 1000;
/** Asking the system costs as much as a small write. So an answer serves for this long, and may excuse as much. */
const ANSWER_MS = 10;
/** The system is asked only for so long after a write that seemed slow. */
const WATCH_MS = 60_000;

/**
 * Tells one disk when to leave its writes to Node's thread pool. A write in the calling thread costs a copy into the
 * page cache. Through the pool it costs several times as much, for waking and switching threads (docs/adr/0006). But
 * when the kernel throttles writers, a write in the calling thread blocks the event loop.
 *
 * On a busy machine a write also takes long when another process got the processor meanwhile. That time does not
 * count: the pool would make the machine busier still.
 */
export class SlowWrites {
  readonly #waitedMs: () => number;
  #untilMs = 0;
  #watchUntilMs = 0;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #waitedBeforeMs = 0;

  constructor(waitedMs = cpuWaitMs) {
    this.#waitedMs = waitedMs;
  }

  /** Whether a write may begin in the calling thread. If so, `note` is to be called after it. */
  allows(nowMs: number): boolean {
    if (nowMs < this.#untilMs) return false;
    if (nowMs < this.#watchUntilMs && nowMs - this.#askedAtMs > ANSWER_MS) {
      this.#askedAtMs = nowMs;
      this.#waitedBeforeMs = this.#waitedMs();
    }
    return true;
  }

  note(startedAtMs: number, endedAtMs: number): void {
    if (endedAtMs - startedAtMs <= SLOW_WRITE_MS) return;
    const waitedMs = startedAtMs < this.#watchUntilMs ? this.#waitedMs() - this.#waitedBeforeMs : 0;
    const tookMs = endedAtMs - startedAtMs - waitedMs;
    this.#watchUntilMs = endedAtMs + WATCH_MS;
    if (tookMs > SLOW_WRITE_MS) this.#untilMs = endedAtMs + Math.min(SLOW_PERIOD_MS, tookMs * SLOW_TIMES);
  }
}
