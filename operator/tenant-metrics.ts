import type { Labels, Metrics } from "#base/metrics.ts";
import type { TenantOverview } from "./ports/tenant-overview.ts";

type Clusters = () => Iterable<{ readonly labels: Labels; readonly tenants: readonly TenantOverview[] }>;

const RESTRICTIONS = { ok: 0, throttled: 1, exceeded: 2 } as const;

/** Each metric has one series for each tenant. An unknown value and an unset limit have none. */
export function addTenantMetrics(metrics: Metrics, clusters: Clusters): void {
  const gauge = (name: string, help: string, measure: (tenant: TenantOverview) => number | null | undefined): void =>
    metrics.gauge(name, help, function* () {
      for (const { labels, tenants } of clusters()) {
        for (const tenant of tenants) {
          const value = measure(tenant) ?? null;
          if (value !== null) yield { labels: { ...labels, tenant: tenant.namespace }, value };
        }
      }
    });
  gauge(
    "tidemark_controller_tenant_partitions",
    "Partitions of a tenant's topics.",
    ({ usage }) => usage.partitionCount,
  );
  gauge(
    "tidemark_controller_tenant_partitions_limit",
    "A tenant's maxPartitions.",
    ({ limits }) => limits.maxPartitions,
  );
  gauge(
    "tidemark_controller_tenant_storage_bytes",
    "Local bytes of a tenant's topics, times their replication factors. Absent while unknown.",
    ({ usage }) => usage.storageBytes,
  );
  gauge(
    "tidemark_controller_tenant_storage_limit_bytes",
    "A tenant's maxStorage.",
    ({ limits }) => limits.maxStorageBytes,
  );
  gauge(
    "tidemark_controller_tenant_storage_restriction",
    "Effect of the storage budget on a tenant's writes: 0 none, 1 throttled, 2 rejected.",
    ({ usage }) => RESTRICTIONS[usage.verdict],
  );
  gauge(
    "tidemark_controller_tenant_produce_limit_bytes_per_second",
    "A tenant's totalQuotas.producerByteRate, which applies on each broker.",
    ({ limits }) => limits.totalQuotas?.producer_byte_rate,
  );
  gauge(
    "tidemark_controller_tenant_fetch_limit_bytes_per_second",
    "A tenant's totalQuotas.consumerByteRate, which applies on each broker.",
    ({ limits }) => limits.totalQuotas?.consumer_byte_rate,
  );
}
