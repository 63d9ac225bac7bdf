import { type ClientQuotaKey, type ClientQuotas, type QuotaClient, type Limits, NO_LIMITS } from "./client-quotas.ts";
import type { TenantFlows } from "./tenant-traffic.ts";
import { portionOf } from "./usages.ts";

/**
 * What one client uses of its own quotas, and of its tenant's. The longer throttle time applies. The limits are looked
 * up when quotas or users change, not at each request.
 */
export class Meter {
  readonly client: QuotaClient;
  readonly #quotas: ClientQuotas;
  #rows: ClientQuotas["rows"] | null = null;
  #limits: Limits = NO_LIMITS;
  #tenants: ReadonlyMap<string, TenantFlows> | null = null;
  /** Valid after `#current`. */
  #tenant: TenantFlows | undefined;

  constructor(quotas: ClientQuotas, client: QuotaClient) {
    this.#quotas = quotas;
    this.client = client;
  }

  /** The client has no quota, and belongs to no tenant. */
  get isFree(): boolean {
    return this.#current() === NO_LIMITS && this.#tenant === undefined;
  }

  /** The client has a quota besides its tenant's. */
  get hasOwnQuota(): boolean {
    return this.#current() !== NO_LIMITS;
  }

  /** What the client may use of its own quota without a wait; infinite without a quota. */
  left(key: ClientQuotaKey): number {
    const limit = this.#current()[key];
    return limit === undefined ? Number.POSITIVE_INFINITY : this.#quotas.usages.left(limit.sharedBy, limit);
  }

  /** See `portionOf`. */
  portion(key: ClientQuotaKey): number {
    const limit = this.#current()[key];
    const own = limit === undefined ? Number.POSITIVE_INFINITY : portionOf(this.left(key), limit);
    return Math.min(own, this.#tenant?.[key]?.portion ?? own);
  }

  /** How long the client has to wait, in milliseconds. */
  waitMs(key: ClientQuotaKey): number {
    const limit = this.#current()[key];
    const ownMs = limit === undefined ? 0 : this.#quotas.usages.waitMs(limit.sharedBy, limit);
    return Math.max(ownMs, this.#tenant?.[key]?.waitMs ?? 0);
  }

  /** Counts what the client has used, or gives it back when the amount is negative. */
  add(key: ClientQuotaKey, amount: number): void {
    const limit = this.#current()[key];
    if (limit !== undefined) this.#quotas.usages.add(limit.sharedBy, limit, amount);
    this.#tenant?.[key]?.add(amount);
  }

  /** The same, and how long the client has to wait for it. The wait is counted in the metrics. */
  charge(key: ClientQuotaKey, amount: number): number {
    if (this.#current()[key] === undefined && this.#tenant?.[key] === undefined) return 0;
    this.add(key, amount);
    return this.tellWait(key);
  }

  /** How long the client has to wait, when it is told so. */
  tellWait(key: ClientQuotaKey): number {
    const waitMs = Math.min(this.waitMs(key), waitMsMax[key]);
    if (waitMs === 0) return 0;
    this.#quotas.note(key, waitMs);
    const flow = this.#tenant?.[key];
    if (flow !== undefined) flow.throttleMs += waitMs;
    return waitMs;
  }

  #current(): Limits {
    const { rows, tenantTraffic } = this.#quotas;
    if (rows !== this.#rows) {
      this.#rows = rows;
      this.#limits = this.#quotas.limitsOf(this.client);
    }
    const { tenants } = tenantTraffic;
    if (tenants !== this.#tenants) {
      this.#tenants = tenants;
      this.#tenant = tenantTraffic.flowsOf(this.client.user);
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
