import { topicValue } from "#contract/config-values.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { type State, topicLayers } from "./state.ts";

/** `min.insync.replicas` as it is in force for a topic. */
export const minInsyncReplicasOf = (state: State, topic: TopicRow): number =>
  Number(topicValue("min.insync.replicas", topic.config, topicLayers(state)));

/**
 * min(min.insync.replicas, size of the target assignment): what stands in the row. While a partition is reassigned the
 * smaller of both assignments counts: a growing one must not refuse writes until the copies are made.
 */
export const minIsrOf = (
  minInsyncReplicas: number,
  { replicas, adding, removing }: Pick<PartitionRow, "replicas" | "adding" | "removing">,
): number => {
  const leastReplicas = replicas.length - Math.max(adding.length, removing.length);
  return Math.max(1, Math.min(minInsyncReplicas, leastReplicas));
};

/**
 * The row under another minIsr. When minIsr falls, an ISR that was too small may suffice again: the high watermark
 * moves on, and replicas outside the ISR miss what is committed from then on. So they are no longer eligible to lead.
 * While the ISR is below the new minIsr too, nothing can be committed, so `elr` and `lost` stay.
 */
export const withMinIsr = (row: PartitionRow, minIsr: number): PartitionRow =>
  row.isr.length < minIsr ? { ...row, minIsr } : { ...row, minIsr, elr: [], lost: [] };
