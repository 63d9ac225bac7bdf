import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";

/** A broker checks all its streams together, so that its timers do not grow with the number of its peers. */
export const KEEP_ALIVE_CHECK_MS = 2000;
/** The longest time between two frames on a stream that works. */
export const PING_INTERVAL_MS = 2 * KEEP_ALIVE_CHECK_MS;
const SILENCE_MS_MAX = 10_000;

/** When a broker last received bytes from a peer, on the monotonic clock. */
export interface Contact {
  readonly peer: BrokerId;
  readonly atMs: number;
}

/** Decides when one end of a replication stream sends a ping, and when it considers its peer lost. */
export class KeepAlive {
  readonly #clock: Clock;
  #readAtMs: number;
  #hasWritten = true;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#readAtMs = clock.monotonic();
  }

  get readAtMs(): number {
    return this.#readAtMs;
  }

  onRead(): void {
    this.#readAtMs = this.#clock.monotonic();
  }

  /** A ping counts too, so an idle stream has one at every second check. */
  onWrite(): void {
    this.#hasWritten = true;
  }

  /** To be called every {@link KEEP_ALIVE_CHECK_MS}. */
  check(): "close" | "ping" | "none" {
    if (this.#clock.monotonic() - this.#readAtMs > SILENCE_MS_MAX) return "close";
    const action = this.#hasWritten ? "none" : "ping";
    this.#hasWritten = false;
    return action;
  }
}
