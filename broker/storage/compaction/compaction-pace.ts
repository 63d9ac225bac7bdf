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
 * Throttles one compaction run to an average byte rate, and to half a core: it pauses for as long as it has worked.
 * A thread priority is not enough, because it applies only within a process. On a machine with few cores, other
 * brokers and clients would wait for the rest of the run's time slice.
 */
export class CompactionPace {
  readonly #clock: Clock;
  readonly #limiter: RateLimiter;
  #restedMs: number;

  constructor(clock: Clock, bytesPerSecond: number) {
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
    const workedMs = this.#clock.monotonic() - this.#restedMs;
    const restMs = workedMs >= TURN_MS ? Math.min(workedMs, REST_MS_MAX) : 0;
    const pauseMs = Math.max(restMs, debtMs >= PAUSE_MS_MIN ? debtMs : 0);
    if (pauseMs === 0) return;
    await sleep(this.#clock, Math.min(pauseMs, PAUSE_MS_MAX));
    this.resume();
  }
}
