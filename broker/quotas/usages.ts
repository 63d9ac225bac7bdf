import type { Clock } from "#base/clock.ts";
import { RateLimiter } from "#base/rate-limiter.ts";
import { stringBytes } from "../client-state/state-kinds.ts";
import { type StatePool, unlimitedPool } from "../client-state/state-pool.ts";

/** A limit on what is used in a second, and on how much may be used at once after a pause, in seconds' worth. */
export interface Rate {
  readonly perSecond: number;
  readonly burstSeconds: number;
}

/** Source: Kafka's 11 samples of a second, one of them unfinished. */
export const BYTE_RATE_BURST_SECONDS = 10;

/**
 * What one response may have, 0 while the client has to wait. At least a second's worth, so that a client that always
 * wants more is served once a second, and not in tiny responses.
 */
export const portionOf = (left: number, { perSecond }: Rate): number => (left <= -1 ? 0 : Math.max(left, perSecond));

/** So many are kept before those that have nothing left to give back are looked for. */
const KEPT_MIN = 1000;
/** At the memory limit they are looked for this often. */
const PRUNE_MS = 1000;

const usageBytes = (name: string): number => 160 + stringBytes(name);

/**
 * What clients have used, by a name for each that has a limit of its own. Who has used nothing for a while is
 * forgotten, and counts the same when it comes back: clients can make names up. While there is no memory for
 * another name, all new names with the same rate share one usage, so that no client escapes its quota.
 */
export class Usages {
  readonly #clock: Clock;
  readonly #usages = new Map<string, RateLimiter>();
  #pruneAt = KEPT_MIN;
  #prunedAtMs = Number.NEGATIVE_INFINITY;
  memoryBytes = 0;
  readonly #pool: StatePool;
  /** By rate. Quotas are set by administrators, so there are few. */
  readonly #shared = new Map<number, RateLimiter>();

  constructor(clock: Clock, pool: StatePool = unlimitedPool("quota_usage")) {
    this.#clock = clock;
    this.#pool = pool;
    pool.add(this);
  }

  get size(): number {
    return this.#usages.size;
  }

  /** What may be used at once, without a wait. Below 0 after too much was used. */
  left(name: string, rate: Rate): number {
    const usage = this.#usages.get(name) ?? this.#shared.get(rate.perSecond);
    if (usage !== undefined) usage.perSecond = rate.perSecond;
    return rate.perSecond * rate.burstSeconds - (usage?.debt ?? 0);
  }

  /** How long to use nothing until there is something left, in milliseconds. */
  waitMs(name: string, rate: Rate): number {
    return Math.max(0, (-this.left(name, rate) / rate.perSecond) * 1000);
  }

  /** A negative amount is given back. */
  add(name: string, rate: Rate, amount: number): void {
    const usage = this.#usages.get(name) ?? this.#new(name, rate);
    usage.perSecond = rate.perSecond;
    usage.charge(amount);
  }

  #new(name: string, { perSecond }: Rate): RateLimiter {
    const nowMs = this.#clock.monotonic();
    const isDue = this.#pool.isCrowded && nowMs - this.#prunedAtMs >= PRUNE_MS;
    if (isDue || this.#usages.size >= this.#pruneAt) this.#prune();
    const usage = new RateLimiter(this.#clock, perSecond);
    if (!this.#pool.admitsNew(usageBytes(name))) {
      if (!this.#shared.has(perSecond)) this.#shared.set(perSecond, usage);
      return this.#shared.get(perSecond)!;
    }
    this.#usages.set(name, usage);
    this.memoryBytes += usageBytes(name);
    return usage;
  }

  #prune(): void {
    for (const [name, usage] of this.#usages) {
      if (usage.debt > 0) continue;
      this.#usages.delete(name);
      this.memoryBytes -= usageBytes(name);
    }
    for (const [rate, usage] of this.#shared) if (usage.debt === 0) this.#shared.delete(rate);
    this.#prunedAtMs = this.#clock.monotonic();
    this.#pruneAt = Math.max(KEPT_MIN, 2 * this.#usages.size);
  }
}
