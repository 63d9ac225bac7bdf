import { smallerFactorOf } from "#contract/assignments.ts";
import { configSources, type DescribedConfig } from "#contract/config-description.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { MIN_ISR_KEY } from "#contract/size-defaults.ts";

/**
 * Shows the min ISR of the topic's partitions in place of a default that does not apply to them: partitions keep their
 * min ISR when the cluster is scaled. As in Kafka, a value above the replication factor is shown uncapped.
 */
export function withEffectiveMinIsr(config: DescribedConfig, rows: readonly PartitionRow[]): DescribedConfig {
  if (config.name !== MIN_ISR_KEY || config.source === configSources.topic) return config;
  const applies = (row: PartitionRow): boolean => row.minIsr === Math.min(Number(config.value), smallerFactorOf(row));
  if (rows.every(applies)) return config;
  return { ...config, value: String(rows.reduce((most, { minIsr }) => Math.max(most, minIsr), 1)) };
}
