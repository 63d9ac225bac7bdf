import type { Clock } from "#base/clock.ts";

/** One broker's knowledge of the age, for another broker. It has durations, because their clocks differ. */
export interface SharedAge {
  /** The time of the latest complete attempt, on its coordinator's clock. It only orders knowledge. */
  readonly coveredMs: number;
  /** Null: no change is known since that attempt. */
  readonly ageMs: number | null;
}

/**
 * The age of the oldest change that no complete restore point covers. Every broker keeps it and every probe exchanges
 * it, so it survives changes of the coordinator and rolling restarts, and grows while no coordinator runs.
 */
export class BackupAge {
  readonly #clock: Clock;
  #coveredMs = 0;
  /** On the monotonic clock. */
  #changedAtMs: number | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get shared(): SharedAge {
    const ageMs = this.#changedAtMs === null ? null : this.#clock.monotonic() - this.#changedAtMs;
    return { coveredMs: this.#coveredMs, ageMs };
  }

  get ageMs(): number {
    return Math.round(this.shared.ageMs ?? 0);
  }

  /** Something has changed at or after the monotonic time `atMs`. */
  onChange(atMs: number): void {
    this.#changedAtMs = Math.min(this.#changedAtMs ?? atMs, atMs);
  }

  merge({ coveredMs, ageMs }: SharedAge): void {
    if (coveredMs < this.#coveredMs) return;
    if (coveredMs > this.#coveredMs) this.#changedAtMs = null;
    this.#coveredMs = coveredMs;
    if (ageMs !== null) this.onChange(this.#clock.monotonic() - ageMs);
  }
}
