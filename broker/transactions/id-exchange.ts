import type { StatePool } from "../client-state/state-pool.ts";

/** At most this part of a partition's ids expires early at once. */
const PART_MAX = 0.1;
/** Room is made for this many times the ids that were requested since the last time. */
const AHEAD = 2;

/**
 * Near the broker's memory limit, new transactional ids take the place of idle ones. No id expires early unless new
 * ones are requested: a failover or an upgrade may load far more than the limit, and their producers may come back.
 */
export class IdExchange {
  readonly #pool: StatePool;
  #requestedBytes = 0;
  /** Memory of ids that have expired early. New ids may take it, even above the limit. */
  #freedBytes = 0;

  constructor(pool: StatePool) {
    this.#pool = pool;
  }

  /** Whether a new id of this size may be created. */
  admits(bytes: number): boolean {
    this.#requestedBytes += bytes;
    if (bytes > this.#freedBytes) return this.#pool.admitsNew(bytes);
    this.#freedBytes -= bytes;
    return true;
  }

  /** The part of its ids that each partition should expire now. To be called once for all partitions. */
  takePartToExpire(): number {
    const missingBytes = AHEAD * this.#requestedBytes - this.#freedBytes;
    this.#requestedBytes = 0;
    if (this.#pool.isCrowded) return Math.min(PART_MAX, Math.max(0, missingBytes) / this.#pool.usedBytes);
    this.#freedBytes = 0;
    return 0;
  }

  onExpired(bytes: number): void {
    this.#freedBytes += bytes;
  }
}
