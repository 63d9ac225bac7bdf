import type { Clock } from "#base/clock.ts";
import type { Metrics } from "#base/metrics.ts";
import type { QuotaKey } from "#contract/quotas.ts";
import type { Security } from "#contract/security.ts";
import { type TotalQuotaRules, totalQuotasIn } from "#contract/total-quotas.ts";
import { BYTE_RATE_BURST_SECONDS, portionOf, type Rate, Usages } from "./usages.ts";

/** The part of the broker's metadata that says who the tenants are. */
export interface TenantSource {
  readonly security: Pick<Security, "users"> | null;
  readonly totalQuotas: TotalQuotaRules | undefined;
}

/** The label `direction` of each quota that a tenant's users share. */
const DIRECTIONS = { producer_byte_rate: "produce", consumer_byte_rate: "fetch" } as const;
type ByteRateKey = keyof typeof DIRECTIONS;
const KEYS = Object.keys(DIRECTIONS) as ByteRateKey[];

/** What all users of a tenant produce, or fetch, on this broker. */
export class TenantFlow {
  bytes = 0;
  /** The throttle time that the tenant's clients got for this quota, or for their own byte rate. */
  throttleMs = 0;
  /** Null: the tenant has no quota in this direction. */
  rate: Rate | null = null;
  readonly #usages: Usages;
  readonly #name: string;

  constructor(usages: Usages, name: string) {
    this.#usages = usages;
    this.#name = name;
  }

  /** See `portionOf`. */
  get portion(): number {
    const { rate } = this;
    return rate === null ? Number.POSITIVE_INFINITY : portionOf(this.#usages.left(this.#name, rate), rate);
  }

  get waitMs(): number {
    return this.rate === null ? 0 : this.#usages.waitMs(this.#name, this.rate);
  }

  add(bytes: number): void {
    this.bytes += bytes;
    if (this.rate !== null) this.#usages.add(this.#name, this.rate, bytes);
  }
}

/** One tenant's flows, by the quota that limits them. */
export type TenantFlows = { readonly [K in QuotaKey]?: TenantFlow } & { readonly [K in ByteRateKey]: TenantFlow };

const NO_TENANTS: ReadonlyMap<string, TenantFlows> = new Map();

/** Counts and limits the traffic of each tenant that has a user. */
export class TenantTraffic {
  readonly #source: TenantSource;
  /**
   * Separate from the clients' usages, which may share a limiter when memory is short. A debt stays here if the tenant
   * replaces all its users.
   */
  readonly #usages: Usages;
  #tenants = NO_TENANTS;
  /** What `#tenants` was derived from. */
  #users: Security["users"] | undefined;
  #rules: TotalQuotaRules | undefined;

  constructor(clock: Clock, source: TenantSource) {
    this.#source = source;
    this.#usages = new Usages(clock);
  }

  /** The same object as long as no tenant's quota has changed. */
  get rules(): TotalQuotaRules | undefined {
    return this.#source.totalQuotas;
  }

  /** By namespace. While there are tenants, the map is replaced whenever a user or a rule changes. */
  get tenants(): ReadonlyMap<string, TenantFlows> {
    const { security, totalQuotas } = this.#source;
    if (security?.users !== this.#users || totalQuotas !== this.#rules) {
      this.#users = security?.users;
      this.#rules = totalQuotas;
      this.#tenants = this.#derive();
    }
    return this.#tenants;
  }

  /** Undefined unless a tenant's User manages this user, or has retained it. */
  flowsOf(user: string): TenantFlows | undefined {
    const namespace = this.#source.security?.users.get(user)?.owner?.namespace;
    return namespace === undefined ? undefined : this.tenants.get(namespace);
  }

  addMetrics(metrics: Metrics): void {
    const read = (valueOf: (flow: TenantFlow) => number) => () =>
      [...this.tenants].flatMap(([tenant, flows]) =>
        KEYS.map((key) => ({ labels: { tenant, direction: DIRECTIONS[key] }, value: valueOf(flows[key]) })),
      );
    metrics.countersOf(
      "tidemark_tenant_bytes_total",
      "Bytes that the users of a tenant produced to or fetched from this broker, as byte-rate quotas count them.",
      read(({ bytes }) => bytes),
    );
    metrics.countersOf(
      "tidemark_tenant_throttle_seconds_total",
      "Total time for which a tenant's clients were throttled by its total byte-rate quota, or by their own.",
      read(({ throttleMs }) => throttleMs / 1000),
    );
  }

  #derive(): ReadonlyMap<string, TenantFlows> {
    if (this.#rules === undefined || this.#users === undefined) return NO_TENANTS;
    const tenants = new Map<string, TenantFlows>();
    for (const namespace of new Set(this.#users.values().map(({ owner }) => owner?.namespace))) {
      if (namespace === undefined) continue;
      const quotas = totalQuotasIn(this.#rules, namespace);
      if (quotas === null) continue;
      const flows = this.#tenants.get(namespace) ?? this.#newFlows(namespace);
      for (const key of KEYS) {
        const perSecond = quotas[key];
        flows[key].rate = perSecond === undefined ? null : { perSecond, burstSeconds: BYTE_RATE_BURST_SECONDS };
      }
      tenants.set(namespace, flows);
    }
    return tenants.size === 0 ? NO_TENANTS : tenants;
  }

  #newFlows(namespace: string): TenantFlows {
    const flowOf = (key: ByteRateKey): TenantFlow => new TenantFlow(this.#usages, `${key} ${namespace}`);
    return { producer_byte_rate: flowOf("producer_byte_rate"), consumer_byte_rate: flowOf("consumer_byte_rate") };
  }
}
