import { Backoff } from "#base/backoff.ts";
import type { Clock } from "#base/clock.ts";

const BACKOFF = { minMs: 1000, maxMs: 60_000 };
/** After a controller that has lasted so long, the next one waits the least again. */
const STEADY_MS = 120_000;

/**
 * How long to wait before a controller is made anew: twice as long each time. One that cannot live would otherwise take
 * the processor from the others, and two installations that claim one Cluster would depose each other every second.
 */
export class RestartDelays {
  readonly #clock: Clock;
  readonly #backoff = new Backoff(BACKOFF);
  #startedAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  onStart(): void {
    this.#startedAtMs = this.#clock.monotonic();
  }

  nextMs(): number {
    if (this.#clock.monotonic() - this.#startedAtMs >= STEADY_MS) this.#backoff.reset();
    return this.#backoff.nextMs();
  }
}
