import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";

/** A broker checks all its streams together, so that its timers do not grow with the number of its peers. */
export const KEEP_ALIVE_CHECK_MS = 2000;
/** The longest time between two frames on a stream that works. */
export const PING_INTERVAL_MS = 2 * KEEP_ALIVE_CHECK_MS;
const SILENCE_MS_MAX = 10_000;
/** Well below the silence after which a leader considers its link lossy (link-waits.ts). */
const PROGRESS_INTERVAL_MS = 200;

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
  /** The time of the last read before the last write. */
  #respondedAtMs = Number.NEGATIVE_INFINITY;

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

  /** On a slow link one frame takes seconds. Pings then show the leader that its bytes still arrive. */
  get isProgressDue(): boolean {
    return this.#readAtMs - this.#respondedAtMs >= PROGRESS_INTERVAL_MS;
  }

  /** A ping counts too, so an idle stream has one at every second check. */
  onWrite(): void {
    this.#hasWritten = true;
    this.#respondedAtMs = this.#readAtMs;
  }

  /** To be called every {@link KEEP_ALIVE_CHECK_MS}. */
  check(): "close" | "ping" | "none" {
    if (this.#clock.monotonic() - this.#readAtMs > SILENCE_MS_MAX) return "close";
    const action = this.#hasWritten ? "none" : "ping";
    this.#hasWritten = false;
    return action;
  }
}
