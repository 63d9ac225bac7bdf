import { type BackoffLimits, backoffMs } from "#base/backoff.ts";
import type { Clock } from "#base/clock.ts";

/** For a task that chooses among many items: an item that has failed waits, and the others continue. */
export class ItemBackoffs<Item extends object> {
  readonly #clock: Clock;
  readonly #limits: () => BackoffLimits;
  readonly #items = new WeakMap<Item, { readonly failures: number; readonly untilMs: number }>();

  constructor(clock: Clock, limits: () => BackoffLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  isPaused(item: Item): boolean {
    return (this.#items.get(item)?.untilMs ?? 0) > this.#clock.monotonic();
  }

  hasFailed(item: Item): boolean {
    return (this.#items.get(item)?.failures ?? 0) > 0;
  }

  /** Returns the length of the pause in milliseconds. Only a failure doubles the next pause. */
  pause(item: Item, { isFailure }: { isFailure: boolean }): number {
    const failures = this.#items.get(item)?.failures ?? 0;
    const pauseMs = backoffMs(failures + 1, this.#limits());
    this.#items.set(item, { failures: failures + Number(isFailure), untilMs: this.#clock.monotonic() + pauseMs });
    return pauseMs;
  }

  reset(item: Item): void {
    this.#items.delete(item);
  }
}
