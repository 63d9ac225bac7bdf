import type { Clock } from "#base/clock.ts";
import { ProblemError } from "../../api/problem.ts";
import { digestOf } from "./secrets.ts";

const WINDOW_MS = 60_000;
const FAILURES_PER_USER_MAX = 5;
/** Higher, because all browsers behind a proxy have the proxy's address. */
const FAILURES_PER_ADDRESS_MAX = 50;
const WINDOWS_MAX = 10_000;

interface Window {
  readonly endsAtMs: number;
  attempts: number;
}

/** Limits failed logins. Brokers cannot do that for the console's users, because they see only the console's address. */
export class LoginLimits {
  readonly #clock: Clock;
  /** In the order of their ends. */
  readonly #windows = new Map<string, Window>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Counts an attempt before its result is known, so that concurrent attempts are limited too.
   * @returns a function that takes the attempt off the count, for credentials that were not rejected.
   * @throws ProblemError
   */
  attempt({ address, username }: { address: string; username: string | null }): () => void {
    const nowMs = this.#clock.monotonic();
    for (const [key, { endsAtMs }] of this.#windows) {
      if (endsAtMs > nowMs && this.#windows.size < WINDOWS_MAX) break;
      this.#windows.delete(key);
    }
    const limits = new Map([[address, FAILURES_PER_ADDRESS_MAX]]);
    if (username !== null) limits.set(`${address} ${digestOf(username)}`, FAILURES_PER_USER_MAX);
    for (const [key, attemptsMax] of limits) {
      const window = this.#windows.get(key);
      if (window === undefined || window.attempts < attemptsMax) continue;
      const seconds = Math.ceil((window.endsAtMs - nowMs) / 1000);
      throw new ProblemError({ kind: "limit", message: `too many failed logins; retry in ${seconds} s` });
    }
    const windows = [...limits.keys()].map((key) => {
      const window = this.#windows.get(key) ?? { endsAtMs: nowMs + WINDOW_MS, attempts: 0 };
      this.#windows.set(key, window);
      window.attempts++;
      return window;
    });
    return () => {
      for (const window of windows) window.attempts--;
    };
  }
}
