import { type Clock, within } from "#base/clock.ts";
import { Semaphore } from "#base/semaphore.ts";

const STARTS_AT_ONCE = 4;
const TICK_MS = 20;
/** A controller whose store or brokers do not answer lets the next one start after this much time to spare. */
const SPARE_MS = 300;
const TURN_MS_MAX = 5000;

/**
 * Lets the controllers of small clusters start a few at a time. A takeover makes three TLS handshakes with each broker.
 * Those of a hundred clusters at once would time out, so that living brokers were declared lost.
 */
export class StartTurns {
  readonly #clock: Clock;
  readonly #semaphore = new Semaphore(STARTS_AT_ONCE);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param start  resolves when the controller needs its turn no more. */
  take(start: () => Promise<void>): void {
    void this.#semaphore.pass(() => this.#hold(start()));
  }

  /** Time counts only while timers are punctual: a further start would not help a thread that is busy. */
  async #hold(started: Promise<void>): Promise<void> {
    const clock = this.#clock;
    const untilMs = clock.monotonic() + TURN_MS_MAX;
    for (let spareMs = 0; spareMs < SPARE_MS && clock.monotonic() < untilMs;) {
      const lateAtMs = clock.monotonic() + 1.5 * TICK_MS;
      if ((await within(clock, TICK_MS, started)) !== null) return;
      if (clock.monotonic() < lateAtMs) spareMs += TICK_MS;
    }
  }
}
