import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, partitionIndex } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Change } from "./changes.ts";
import { minIsrOf, minIsrSettingOf } from "./min-isr.ts";
import { firstRow } from "./next-row/first-row.ts";
import type { State } from "./state.ts";
import { unassignableBroker } from "./staying-brokers.ts";

/** Every broker holds the rows of all partitions, and the controller has to read them all when it takes over. */
export const CLUSTER_PARTITIONS_MAX = 200_000;

/** Null, or why the cluster cannot have so many more partitions. */
export function roomProblem(state: State, added: number): { errorCode: number; errorMessage: string } | null {
  const { partitionCount } = state.holdings;
  if (partitionCount + added <= CLUSTER_PARTITIONS_MAX) return null;
  const errorMessage =
    `A cluster can have at most ${CLUSTER_PARTITIONS_MAX} partitions. It has ${partitionCount}, and ${added} more ` +
    "were requested; delete topics, or use another cluster.";
  return { errorCode: kafkaErrors.POLICY_VIOLATION, errorMessage };
}

/** The change that creates a partition of `topic`. */
export function newPartition(
  state: State,
  topic: TopicRow,
  place: { partition: number; replicas: readonly BrokerId[]; sourceEpochMax?: number },
): Change {
  const { topicId } = topic;
  const { replicas, sourceEpochMax } = place;
  // A partition that is added to a topic gets the min ISR of the existing partitions.
  const existing = state.partitions.get(topicId)?.[0]?.minIsr;
  const minIsr = minIsrOf(minIsrSettingOf(state, topic), { replicas, adding: [], removing: [], minIsr: existing });
  const partition = partitionIndex(place.partition);
  return { kind: "partition", row: firstRow(state, { topicId, partition, replicas, minIsr, sourceEpochMax }) };
}

/** null, or what is wrong with placing partitions by hand. Every list names registered brokers, each once. */
export function assignmentProblem(state: State, assignments: readonly (readonly BrokerId[])[]): string | null {
  const size = assignments[0]?.length ?? 0;
  for (const [partition, replicas] of assignments.entries()) {
    const where = `partition ${partition}`;
    if (replicas.length === 0) return `The manual assignment of ${where} must list at least one broker.`;
    if (replicas.length !== size) {
      return `The manual assignment of ${where} lists ${replicas.length} brokers, but partition 0 has ${size}.`;
    }
    if (new Set(replicas).size !== replicas.length) {
      return `The manual assignment of ${where} lists a broker more than once.`;
    }
    const unassignable = unassignableBroker(state, replicas);
    if (unassignable !== null) return `The manual assignment of ${where} lists ${unassignable}.`;
  }
  return null;
}
