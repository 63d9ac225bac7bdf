import type { Clock } from "./clock.ts";

/** Measures how long operations take. Unlike a histogram, it also sees an operation that never finishes. */
export class WaitMeter {
  /** Oldest first. */
  readonly #unfinished = new Set<{ readonly startMs: number }>();
  #longestMs = 0;

  async measure<T>(clock: Pick<Clock, "monotonic">, operation: Promise<T>): Promise<T> {
    const entry = { startMs: clock.monotonic() };
    this.#unfinished.add(entry);
    try {
      return await operation;
    } finally {
      this.#unfinished.delete(entry);
      this.#longestMs = Math.max(this.#longestMs, clock.monotonic() - entry.startMs);
    }
  }

  get isIdle(): boolean {
    return this.#unfinished.size === 0;
  }

  /** The longest wait since the previous call, for a finished or an unfinished operation. */
  takeWaitMs(nowMs: number): number {
    const [oldest] = this.#unfinished;
    const waitMs = Math.max(this.#longestMs, nowMs - (oldest?.startMs ?? nowMs));
    this.#longestMs = 0;
    return waitMs;
  }
}
