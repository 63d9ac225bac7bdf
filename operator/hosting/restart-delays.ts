import type { Clock } from "#base/clock.ts";

const FIRST_MS = 1000;
const DELAY_MS_MAX = 60_000;
/** After a controller that has lasted so long, the next one waits the least again. */
const STEADY_MS = 120_000;

/**
 * How long to wait before a controller is made anew: twice as long each time. One that cannot live would otherwise take
 * the processor from the others, and two installations that claim one Cluster would depose each other every second.
 */
export class RestartDelays {
  readonly #clock: Clock;
  #delayMs = FIRST_MS;
  #startedAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  onStart(): void {
    this.#startedAtMs = this.#clock.monotonic();
  }

  nextMs(): number {
    const delayMs = this.#clock.monotonic() - this.#startedAtMs >= STEADY_MS ? FIRST_MS : this.#delayMs;
    this.#delayMs = Math.min(delayMs * 2, DELAY_MS_MAX);
    return delayMs;
  }
}
