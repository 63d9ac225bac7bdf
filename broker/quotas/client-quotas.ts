import type { Clock } from "#base/clock.ts";
import type { Metrics } from "#base/metrics.ts";
import { type QuotaEntity, type QuotaKey, quotaEntityKey, type Quotas } from "#contract/quotas.ts";
import type { StatePool } from "../client-state/state-pool.ts";
import { type TenantSource, TenantTraffic } from "./tenant-traffic.ts";
import { BYTE_RATE_BURST_SECONDS, type Rate, Usages } from "./usages.ts";

/** Quotas of users and client ids. */
export type ClientQuotaKey = Exclude<QuotaKey, "connection_creation_rate">;

/** How much clients may use at once after a pause. Source: Kafka's 11 samples of a second, one of them unfinished. */
const burstSeconds: { readonly [K in ClientQuotaKey]: number } = {
  producer_byte_rate: BYTE_RATE_BURST_SECONDS,
  consumer_byte_rate: BYTE_RATE_BURST_SECONDS,
  request_percentage: 10,
  controller_mutation_rate: 11,
};
const keys = Object.keys(burstSeconds) as ClientQuotaKey[];

/** Whom a client is for quotas. */
export interface QuotaClient {
  /** Without "User:". Who did not log in is ANONYMOUS. */
  readonly user: string;
  /** "" when it has none. */
  readonly clientId: string;
}

export interface Limit extends Rate {
  /** Names those who share it: all connections of a user, or of a client id, or of both together. */
  readonly sharedBy: string;
}

export type Limits = { readonly [K in ClientQuotaKey]?: Limit };

export const NO_LIMITS: Limits = {};

/** Why a client was told to wait: a quota, a nearly full disk, or a tenant's nearly used storage budget. */
export type ThrottleReason = QuotaKey | "disk_space" | "storage_budget";

interface Throttled {
  count: number;
  seconds: number;
}

const WITHOUT_TENANTS: TenantSource = { security: null, totalQuotas: undefined };

/** How much clients may do, and what they have used on this broker. */
export class ClientQuotas {
  readonly usages: Usages;
  readonly tenantTraffic: TenantTraffic;
  readonly #clock: Clock;
  #budgetUsages: Usages | null = null;
  readonly #quotas: () => Quotas;
  readonly #throttled = new Map<ThrottleReason, Throttled>();

  /** @param quotas  as the controller has told them last. */
  constructor(clock: Clock, quotas: () => Quotas, memory?: StatePool, tenants: TenantSource = WITHOUT_TENANTS) {
    this.usages = new Usages(clock, memory);
    this.tenantTraffic = new TenantTraffic(clock, tenants);
    this.#clock = clock;
    this.#quotas = quotas;
  }

  /** Of tenants' storage budgets. Separate from the clients' usages, which may share a limiter when memory is short. */
  get budgetUsages(): Usages {
    return (this.#budgetUsages ??= new Usages(this.#clock));
  }

  /** The same as long as no quota has changed. */
  get rows(): Quotas {
    return this.#quotas();
  }

  /** No client has a quota, and no user belongs to a tenant. */
  get isOff(): boolean {
    return this.#quotas().size === 0 && this.tenantTraffic.tenants.size === 0;
  }

  /** Of each quota the most specific one that names the client counts, alone. NO_LIMITS when none does. */
  limitsOf(client: QuotaClient): Limits {
    const rows = this.#quotas();
    if (rows.size === 0) return NO_LIMITS;
    const limits: { [K in ClientQuotaKey]?: Limit } = {};
    for (const { entity, sharedBy } of entitiesOf(client)) {
      const values = rows.get(quotaEntityKey(entity))?.values;
      if (values === undefined) continue;
      for (const key of keys) {
        const value = values[key];
        if (value === undefined || limits[key] !== undefined) continue;
        const perSecond = key === "request_percentage" ? value * MS_OF_A_PERCENT : value;
        limits[key] = { perSecond, burstSeconds: burstSeconds[key], sharedBy: `${key} ${sharedBy}` };
      }
    }
    return Object.keys(limits).length === 0 ? NO_LIMITS : limits;
  }

  /** Counts that a client was told to wait. */
  note(reason: ThrottleReason, throttleMs: number): void {
    const known = this.#throttled.get(reason);
    if (known === undefined) this.#throttled.set(reason, { count: 1, seconds: throttleMs / 1000 });
    else {
      known.count++;
      known.seconds += throttleMs / 1000;
    }
  }

  addMetrics(metrics: Metrics): void {
    const read = (field: keyof Throttled) => () =>
      Array.from(this.#throttled, ([reason, throttled]) => ({ labels: { reason }, value: throttled[field] }));
    metrics.countersOf(
      "tidemark_throttles_total",
      "Number of times that clients were throttled, by quota.",
      read("count"),
    );
    metrics.countersOf(
      "tidemark_throttled_seconds_total",
      "Total time for which clients were throttled, by quota.",
      read("seconds"),
    );
    this.tenantTraffic.addMetrics(metrics);
  }
}

/** One event loop does all work of a broker: 100 percent are all of its time. */
const MS_OF_A_PERCENT = 10;

/**
 * Whom quotas may name to concern a client, the most specific first. Source: KIP-55. A default counts for each by
 * itself, so clients with the same names share it.
 */
function entitiesOf({ user, clientId }: QuotaClient): { entity: QuotaEntity; sharedBy: string }[] {
  const [ofBoth, ofUser, ofClient] = [[user, clientId], [user], [null, clientId]].map((names) => JSON.stringify(names));
  return [
    { entity: { user, "client-id": clientId }, sharedBy: ofBoth! },
    { entity: { user, "client-id": null }, sharedBy: ofBoth! },
    { entity: { user }, sharedBy: ofUser! },
    { entity: { user: null, "client-id": clientId }, sharedBy: ofBoth! },
    { entity: { user: null, "client-id": null }, sharedBy: ofBoth! },
    { entity: { user: null }, sharedBy: ofUser! },
    { entity: { "client-id": clientId }, sharedBy: ofClient! },
    { entity: { "client-id": null }, sharedBy: ofClient! },
  ];
}
