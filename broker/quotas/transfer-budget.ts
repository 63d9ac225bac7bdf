import { assert } from "#base/assert.ts";

/** How a connection's recent large transfers went. `UNMEASURED`: it has completed none. */
export type Speed = typeof FAST | typeof UNMEASURED | typeof SLOW;
export const FAST = 0;
export const UNMEASURED = 1;
export const SLOW = 2;
const NONE = 3;

/** By speed: the share of the pool for all connections of that speed or a lower speed together. */
const SHARES: readonly number[] = [0.9, 0.7, 0.5];
/** A transfer needs at most this share of the pool to be free, so that a batch of any size can be sent. */
const REQUIRED_SHARE_MAX = 1 / 8;

/** Memory for one transfer, or its place in the queue. */
export interface Reservation {
  readonly speed: Speed;
  readonly bytes: number;
  state: "waiting" | "granted" | "released";
  hasWaited: boolean;
  /** Called in a microtask, if the reservation had to wait. */
  readonly onGranted: () => void;
}

/**
 * Limits how much of a pool may wait for the network (docs/adr/0038). Slow connections leave room for new connections,
 * both leave room for fast connections, and all leave room for small messages. Transfers that wait for the same limit
 * start in arrival order.
 */
export class TransferBudget {
  readonly #poolBytes: number;
  /** Indexed like `SHARES`. */
  readonly #heldBytes: number[] = [0, 0, 0];
  readonly #waiters = new Set<Reservation>();
  /** Transfers of this speed or a lower speed must queue behind a waiter. */
  #blockedFrom: number = NONE;
  /** Transfers that had to wait, since the start. */
  delayedCount = 0;

  constructor(poolBytes: number) {
    this.#poolBytes = poolBytes;
  }

  get waiterCount(): number {
    return this.#waiters.size;
  }

  get heldBytes(): number {
    return this.#heldBytes[FAST]!;
  }

  /** Transfers hold the memory that is meant for small messages. */
  get isExceeded(): boolean {
    return this.#freeWithin(FAST) < 0;
  }

  /** Whether a transfer waits for memory that connections of this speed hold. */
  isContended(speed: Speed): boolean {
    return speed >= this.#blockedFrom;
  }

  freeBytes(speed: Speed): number {
    let bytes = this.isContended(speed) ? 0 : this.#poolBytes;
    for (let limit = 0; limit <= speed; limit++) bytes = Math.min(bytes, this.#freeWithin(limit));
    return bytes;
  }

  /** The reservation is granted at once, or waits. The caller must release it in either case. */
  reserve(speed: Speed, bytes: number, onGranted: () => void): Reservation {
    const reservation: Reservation = { speed, bytes, state: "waiting", hasWaited: false, onGranted };
    if (!this.#tryGrant(reservation)) {
      reservation.hasWaited = true;
      this.#waiters.add(reservation);
      this.delayedCount++;
    }
    return reservation;
  }

  release(reservation: Reservation): void {
    const { state, speed, bytes } = reservation;
    reservation.state = "released";
    if (state === "granted") this.add(speed, -bytes);
    else if (this.#waiters.delete(reservation)) this.#grantWaiters();
  }

  /** Counts memory that is already allocated, even beyond the limits. Negative `bytes` release it. */
  add(speed: Speed, bytes: number): void {
    for (let limit = 0; limit <= speed; limit++) this.#heldBytes[limit]! += bytes;
    assert(this.#heldBytes[speed]! >= 0, "transfers release no more bytes than they hold");
    if (bytes < 0 && this.#waiters.size > 0) this.#grantWaiters();
  }

  #freeWithin(limit: number): number {
    return Math.floor(this.#poolBytes * SHARES[limit]!) - this.#heldBytes[limit]!;
  }

  #tryGrant(reservation: Reservation): boolean {
    const { speed, bytes } = reservation;
    if (this.isContended(speed)) return false;
    const requiredBytes = Math.min(bytes, this.#poolBytes * REQUIRED_SHARE_MAX);
    for (let limit: number = speed; limit >= 0; limit--) {
      if (requiredBytes <= this.#freeWithin(limit)) continue;
      this.#blockedFrom = limit;
      return false;
    }
    reservation.state = "granted";
    this.add(speed, bytes);
    return true;
  }

  #grantWaiters(): void {
    this.#blockedFrom = NONE;
    for (const waiter of this.#waiters) {
      if (this.#blockedFrom === FAST) return;
      if (!this.#tryGrant(waiter)) continue;
      this.#waiters.delete(waiter);
      queueMicrotask(() => {
        if (waiter.state === "granted") waiter.onGranted();
      });
    }
  }
}
