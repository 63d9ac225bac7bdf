import { type Clock, sleep } from "#base/clock.ts";
import { RateLimiter } from "#base/rate-limiter.ts";

/** Shorter pauses are not worth a timer: they accumulate, and extend the next pause. */
const PAUSE_MS_MIN = 10;
/** The longest delay that a timer supports. */
const PAUSE_MS_MAX = 2 ** 31 - 1;

/** Compaction pauses after this much work, so other work waits about this long. It is also a timer's resolution. */
const TURN_MS = 1;
const REST_MS_MAX = 100;

/**
 * Throttles one compaction run to an average byte rate. Unless another CPU is idle, the run also pauses for as long as
 * it has worked. A thread priority is not enough, because it applies only within a process. On a machine with few
 * cores, other brokers and clients would wait for the rest of the run's time slice.
 */
export class CompactionPace {
  readonly #clock: Clock;
  readonly #limiter: RateLimiter;
  readonly #hasIdleCpu: () => boolean;
  #restedMs: number;

  constructor(clock: Clock, bytesPerSecond: number, hasIdleCpu = (): boolean => false) {
    this.#hasIdleCpu = hasIdleCpu;
    this.#clock = clock;
    this.#limiter = new RateLimiter(clock, bytesPerSecond, { keepsCredit: true });
    this.#restedMs = clock.monotonic();
  }

  /** The run has waited for syncs and for the broker since its last step. That was no work, so it needs no rest. */
  resume(): void {
    this.#restedMs = this.#clock.monotonic();
  }

  /** Counts `bytes` as read or written. Resolves when the run may continue. */
  async spend(bytes: number): Promise<void> {
    this.#limiter.charge(bytes);
    const { debtMs } = this.#limiter;
    const pauseMs = Math.max(this.#restMs(), debtMs >= PAUSE_MS_MIN ? debtMs : 0);
    if (pauseMs === 0) return;
    await sleep(this.#clock, Math.min(pauseMs, PAUSE_MS_MAX));
    this.resume();
  }

  #restMs(): number {
    const workedMs = this.#clock.monotonic() - this.#restedMs;
    if (workedMs < TURN_MS) return 0;
    if (!this.#hasIdleCpu()) return Math.min(workedMs, REST_MS_MAX);
    this.resume();
    return 0;
  }
}
