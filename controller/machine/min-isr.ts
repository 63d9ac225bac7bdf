import { type Assigned, replacedOf, smallerFactorOf } from "#contract/assignments.ts";
import { topicValue } from "#contract/config-values.ts";
import { isCoordinatorTopic } from "#contract/internal-topics.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { DEFAULT_FACTOR_KEY, defaultMinIsrFor, FULL_FACTOR, MIN_ISR_KEY } from "#contract/size-defaults.ts";
import { withoutLastMembers } from "./standing/transitions.ts";
import { type State, topicLayers } from "./state.ts";

/** `min.insync.replicas` of a topic. */
export interface MinIsrSetting {
  readonly value: number;
  /** Neither the topic nor the cluster sets the key, so `value` changes with the cluster's size. */
  readonly isDefault: boolean;
  readonly isInternal: boolean;
}

export function minIsrSettingOf(state: State, topic: TopicRow): MinIsrSetting {
  const layers = topicLayers(state);
  const isSet = [topic.config, layers.cluster, state.staticConfig].some((config) => MIN_ISR_KEY in config);
  return {
    value: Number(topicValue(MIN_ISR_KEY, topic.config, layers)),
    isDefault: !isSet && DEFAULT_FACTOR_KEY in state.staticConfig,
    isInternal: isCoordinatorTopic(topic.name),
  };
}

/** `minIsr` is absent for the partitions of a new topic. */
type Sized = Assigned & { readonly minIsr?: number | undefined };

/**
 * The min ISR of a row, which brokers of every version enforce. It is capped at the number of replicas. During a
 * reassignment the smaller assignment counts: a growing partition must not reject writes until the copies are made.
 */
export function minIsrOf(setting: MinIsrSetting, row: Sized): number {
  const factor = smallerFactorOf(row);
  const wanted = setting.isDefault ? defaultFor(setting, row, factor) : setting.value;
  return Math.max(1, Math.min(wanted, factor));
}

/**
 * An existing partition keeps its min ISR when the default changes: a higher one could block its writes after one
 * failure, and a lower one would weaken `acks=all`. It gets the lower default when its replication factor is lowered;
 * so does an internal topic, which has no owner to decide. Three replicas prove that the cluster has three brokers,
 * even if `value` is that of a pending or rejected scale-down.
 */
function defaultFor({ value, isInternal }: MinIsrSetting, row: Sized, factor: number): number {
  if (factor >= FULL_FACTOR) return defaultMinIsrFor(factor);
  const current = row.minIsr ?? value;
  return isInternal || replacedOf(row).length > row.adding.length ? Math.min(current, value) : current;
}

/**
 * The row under another minIsr. When minIsr falls, an ISR that was too small may suffice again: the high watermark
 * moves on, and replicas outside the ISR miss what is committed from then on. So they are no longer eligible to lead.
 * While the ISR is below the new minIsr too, nothing can be committed, so `elr` and `lost` stay.
 */
export const withMinIsr = (row: PartitionRow, minIsr: number): PartitionRow =>
  row.isr.length < minIsr ? { ...row, minIsr } : { ...withoutLastMembers(row), minIsr };

/** The row with the min ISR that fits its assignment. */
export function withFittingMinIsr(state: State, row: PartitionRow): PartitionRow {
  const minIsr = minIsrOf(minIsrSettingOf(state, state.topics.get(row.topicId)!), row);
  return minIsr === row.minIsr ? row : withMinIsr(row, minIsr);
}
