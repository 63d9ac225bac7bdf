import { createHmac } from "node:crypto";
import { isOneOf } from "#adapters/token-match.ts";
import type { Clock } from "#base/clock.ts";
import { ProblemError } from "../../api/problem.ts";
import { digestOf, newSecret } from "./secrets.ts";

const WINDOW_MS = 60_000;
const FAILURES_PER_USER_MAX = 5;
/** Higher, because all browsers behind a proxy have the proxy's address. */
const FAILURES_PER_ADDRESS_MAX = 50;
const WINDOWS_MAX = 10_000;

export interface LoginSource {
  /** The client's IP address. */
  readonly address: string;
  /** Values of the browser cookie, not verified. */
  readonly cookies: readonly string[];
}

interface Window {
  readonly endsAtMs: number;
  attempts: number;
}

/**
 * Limits failed logins. Brokers cannot do that for the console's users, because they see only the console's address.
 * A browser that has logged in as the user before has a limit of its own, so that guesses from behind the same proxy
 * cannot lock it out.
 */
export class LoginLimits {
  readonly #clock: Clock;
  readonly #key = newSecret();
  /** In the order of their ends. */
  readonly #windows = new Map<string, Window>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param username  Null for a login by token. */
  cookieFor(username: string | null, nonce = newSecret()): string {
    return `${nonce}.${createHmac("sha256", this.#key)
      .update(JSON.stringify([nonce, username]))
      .digest("base64url")}`;
  }

  /** The most attempts for each key that applies. */
  #limitsOf({ address, cookies }: LoginSource, username: string | null): Map<string, number> {
    const known = cookies.find((cookie) => isOneOf(cookie, [this.cookieFor(username, cookie.split(".")[0])]));
    if (known !== undefined) return new Map([[known, FAILURES_PER_USER_MAX]]);
    const limits = new Map([[address, FAILURES_PER_ADDRESS_MAX]]);
    return username === null ? limits : limits.set(`${address} ${digestOf(username)}`, FAILURES_PER_USER_MAX);
  }

  /**
   * Counts an attempt before its result is known, so that concurrent attempts are limited too.
   * @returns a function that takes the attempt off the count, for credentials that were not rejected.
   * @throws ProblemError
   */
  attempt(source: LoginSource, username: string | null): () => void {
    const nowMs = this.#clock.monotonic();
    for (const [key, { endsAtMs }] of this.#windows) {
      if (endsAtMs > nowMs && this.#windows.size < WINDOWS_MAX) break;
      this.#windows.delete(key);
    }
    const limits = this.#limitsOf(source, username);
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
