import { configSources, type DescribedConfig } from "#contract/config-description.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { MIN_ISR_KEY } from "#contract/size-defaults.ts";

/**
 * Shows the min ISR of the topic's partitions in place of a default that does not apply to them: partitions keep their
 * min ISR when the cluster is scaled. As in Kafka, a value above the replication factor is shown uncapped.
 */
export function withEffectiveMinIsr(config: DescribedConfig, rows: readonly PartitionRow[]): DescribedConfig {
  if (config.name !== MIN_ISR_KEY || config.source === configSources.topic) return config;
  const applies = ({ minIsr, replicas, adding, removing }: PartitionRow): boolean =>
    minIsr === Math.min(Number(config.value), replicas.length - Math.max(adding.length, removing.length));
  if (rows.every(applies)) return config;
  return { ...config, value: String(rows.reduce((most, { minIsr }) => Math.max(most, minIsr), 1)) };
}
