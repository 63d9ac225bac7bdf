import { backoffMs } from "#base/backoff.ts";
import type { Clock } from "#base/clock.ts";
import type { TieringLimits } from "../remote/remote-limits.ts";

export interface BackgroundTaskOptions {
  readonly limits: TieringLimits;
  /** Whether there is work, and it may be done now. */
  isDue(): boolean;
  /** Resolves to false if it made no progress. */
  run(): Promise<boolean>;
  onError(error: unknown): void;
}

/** Work that runs one step at a time for as long as it is due, with a backoff after each step that fails. */
export class BackgroundTask {
  readonly #clock: Clock;
  readonly #options: BackgroundTaskOptions;
  #isRunning = false;
  #failures = 0;
  #retryAtMs = 0;

  constructor(clock: Clock, options: BackgroundTaskOptions) {
    this.#clock = clock;
    this.#options = options;
  }

  /** Starts a step if one is due. The owner calls this periodically, which also ends a backoff. */
  poke(): void {
    if (this.#isRunning || this.#clock.monotonic() < this.#retryAtMs || !this.#options.isDue()) return;
    this.#isRunning = true;
    this.#options.run().then(
      (hasProgress) => this.#onEnd(hasProgress),
      (error: unknown) => {
        this.#options.onError(error);
        this.#onEnd(false);
      },
    );
  }

  #onEnd(hasProgress: boolean): void {
    this.#failures = hasProgress ? 0 : this.#failures + 1;
    if (!hasProgress)
      this.#retryAtMs = this.#clock.monotonic() + backoffMs(this.#failures, this.#options.limits.backoff);
    // Through a timer, so that steps which need no I/O cannot starve the event loop.
    this.#clock.after(1, () => {
      this.#isRunning = false;
      this.poke();
    });
  }
}
