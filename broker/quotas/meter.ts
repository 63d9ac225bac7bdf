import { type ClientQuotaKey, type ClientQuotas, type QuotaClient, type Limits, NO_LIMITS } from "./client-quotas.ts";

/** What one client uses of its quotas. Its limits are looked up when quotas change, not at each request. */
export class Meter {
  readonly client: QuotaClient;
  readonly #quotas: ClientQuotas;
  #rows: ClientQuotas["rows"] | null = null;
  #limits: Limits = NO_LIMITS;

  constructor(quotas: ClientQuotas, client: QuotaClient) {
    this.#quotas = quotas;
    this.client = client;
  }

  /** No quota concerns the client. */
  get isFree(): boolean {
    return this.#current() === NO_LIMITS;
  }

  /** What the client may use now without a wait; without a limit as much as it likes. */
  left(key: ClientQuotaKey): number {
    const limit = this.#current()[key];
    return limit === undefined ? Number.POSITIVE_INFINITY : this.#quotas.usages.left(limit.sharedBy, limit);
  }

  /**
   * What one answer may have, 0 while the client has to wait. At least a second's worth: a client that always wants
   * more is served once a second and not in crumbs.
   */
  portion(key: ClientQuotaKey): number {
    const left = this.left(key);
    return left <= -1 ? 0 : Math.max(left, this.#current()[key]?.perSecond ?? 0);
  }

  /** How long the client has to wait, in milliseconds. */
  waitMs(key: ClientQuotaKey): number {
    const limit = this.#current()[key];
    return limit === undefined ? 0 : this.#quotas.usages.waitMs(limit.sharedBy, limit);
  }

  /** Counts what the client has used, or gives it back when the amount is negative. */
  add(key: ClientQuotaKey, amount: number): void {
    const limit = this.#current()[key];
    if (limit !== undefined) this.#quotas.usages.add(limit.sharedBy, limit, amount);
  }

  /** The same, and how long the client has to wait for it. The wait is counted in the metrics. */
  charge(key: ClientQuotaKey, amount: number): number {
    if (this.#current()[key] === undefined) return 0;
    this.add(key, amount);
    return this.tellWait(key);
  }

  /** How long the client has to wait, when it is told so. */
  tellWait(key: ClientQuotaKey): number {
    const waitMs = Math.min(this.waitMs(key), waitMsMax[key]);
    if (waitMs > 0) this.#quotas.note(key, waitMs);
    return waitMs;
  }

  #current(): Limits {
    const { rows } = this.#quotas;
    if (rows !== this.#rows) {
      this.#rows = rows;
      this.#limits = this.#quotas.limitsOf(this.client);
    }
    return this.#limits;
  }
}

/** In one answer. Source: Kafka holds a client whose requests took too long for one window at most. */
const waitMsMax: { readonly [K in ClientQuotaKey]: number } = {
  producer_byte_rate: Number.POSITIVE_INFINITY,
  consumer_byte_rate: Number.POSITIVE_INFINITY,
  request_percentage: 1000,
  controller_mutation_rate: Number.POSITIVE_INFINITY,
};
