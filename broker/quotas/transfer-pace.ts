import { FAST, SLOW, type Speed, UNMEASURED } from "./transfer-budget.ts";

/** The minimum pace completes a transfer in this time. Clients with default settings time out no later. */
export const TRANSFER_MS_MAX = 60_000;
/** A transfer that takes longer marks its connection as slow. */
export const SLOW_MS = 1000;
/** The mark lasts, because the kernel's buffers absorb some transfers of a slow connection at once. */
const SLOW_MARK_MS = 60_000;
/** The window is what a connection transfers in this time, which is long compared with a round trip. */
const WINDOW_MS = 2000;
export const WINDOW_BYTES_MIN = 256 * 1024;

/** Measures the large transfers of one connection in one direction. Times are monotonic. */
export class TransferPace {
  speed: Speed = UNMEASURED;
  /** A size that the connection is expected to transfer quickly. Each transfer raises it to at most twice its size. */
  windowBytes: number = WINDOW_BYTES_MIN;
  #slowUntilMs = 0;
  #startedAtMs = 0;
  /** When a transfer at the minimum pace would have come as far. It is never in the future: a burst earns no pause. */
  #reachedMs = 0;

  /** A quick small transfer proves nothing about a much larger one: the kernel's buffers may have absorbed it. */
  speedFor(sizeBytes: number): Speed {
    return this.speed === FAST && sizeBytes > this.windowBytes ? UNMEASURED : this.speed;
  }

  /** A slow connection may get only responses that are too small to measure, so its mark must also end by time. */
  expireSlowMark(nowMs: number): void {
    if (this.speed === SLOW && nowMs >= this.#slowUntilMs) this.speed = UNMEASURED;
  }

  begin(nowMs: number): void {
    this.#startedAtMs = nowMs;
    this.#reachedMs = nowMs;
  }

  /** A further `share` of the transfer, from 0 to 1, has been sent or received. */
  advance(share: number, nowMs: number): void {
    this.#reachedMs = Math.min(nowMs, this.#reachedMs + share * TRANSFER_MS_MAX);
  }

  /** How far the transfer is behind the minimum pace. */
  lagMs(nowMs: number): number {
    return nowMs - this.#reachedMs;
  }

  end(sizeBytes: number, nowMs: number): void {
    const tookMs = Math.max(1, nowMs - this.#startedAtMs);
    if (tookMs > SLOW_MS) this.#slowUntilMs = nowMs + SLOW_MARK_MS;
    this.speed = nowMs < this.#slowUntilMs ? SLOW : FAST;
    const measuredBytes = Math.floor((sizeBytes * WINDOW_MS) / tookMs);
    const grownBytes = Math.max(this.windowBytes, 2 * sizeBytes);
    this.windowBytes = Math.max(WINDOW_BYTES_MIN, Math.min(measuredBytes, grownBytes));
  }
}
