import type { Clock, Timer } from "#base/clock.ts";
import { RateLimiter } from "#base/rate-limiter.ts";

/** While a download waits, the gate checks the memory and the rate limit at least this often. */
const POLL_MS = 20;

export interface GateOptions {
  readonly clock: Clock;
  /** `remote.log.manager.fetch.max.bytes.per.second`, as it is now. */
  bytesPerSecond(): number;
}

interface Waiter {
  readonly sizeBytes: number;
  readonly reserve: () => boolean;
  readonly resolve: () => void;
}

/** Admits downloads in order, when there is memory for them and the rate limit allows. */
export class DownloadGate {
  readonly #clock: Clock;
  readonly #waiters: Waiter[] = [];
  readonly #limiter: RateLimiter;
  #timer: Timer | null = null;

  constructor(options: GateOptions) {
    this.#clock = options.clock;
    this.#limiter = new RateLimiter(options.clock, () => options.bytesPerSecond());
  }

  get hasWaiters(): boolean {
    return this.#waiters.length > 0;
  }

  /** Resolves once `reserve` has returned true. */
  pass(sizeBytes: number, reserve: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#waiters.push({ sizeBytes, reserve, resolve });
      this.admit();
    });
  }

  /** Called when memory may have become available. */
  admit(): void {
    while (this.#limiter.debtMs <= POLL_MS && this.#waiters[0]?.reserve() === true) {
      const { sizeBytes, resolve } = this.#waiters.shift()!;
      this.#limiter.charge(sizeBytes);
      resolve();
    }
    if (this.#waiters.length === 0) return;
    this.#timer ??= this.#clock.after(POLL_MS, () => {
      this.#timer = null;
      this.admit();
    });
  }

  /** Waiting downloads never start. */
  close(): void {
    this.#timer?.cancel();
    this.#waiters.length = 0;
  }
}
