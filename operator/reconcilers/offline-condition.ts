import { shellCommand } from "#base/shell-command.ts";
import { describeWait, END_WAIT_ADVICE, endWaitArguments, type NamedPartition } from "#contract/wait-advice.ts";
import { listNames, type PartitionHealth } from "../ports/cluster-overview.ts";
import type { ObjectName } from "../ports/kubernetes.ts";
import { type ConditionState, condition } from "./conditions.ts";

/**
 * `Ready` of a Cluster or a Topic that has offline partitions.
 * @param options.topic  for a Topic, whose partitions are named by bare numbers.
 */
export function offlineConditionOf(
  { offline, waits, advisedPartition }: PartitionHealth,
  { cluster, topic }: { cluster: ObjectName; topic?: string },
): ConditionState {
  const partitions = `No leader: ${topic === undefined ? "" : "partition "}${listNames(offline)}.`;
  const advice = waits.length === 0 || advisedPartition === null ? [] : [adviceOf(advisedPartition, cluster)];
  // The partitions come last, because a long message is truncated.
  return condition("False", "PartitionsOffline", [...waits.map(describeWait), ...advice, partitions].join(" "));
}

function adviceOf(partition: NamedPartition, { namespace, name }: ObjectName): string {
  const command = shellCommand([...endWaitArguments(partition), "--cluster", `${namespace}/${name}`]);
  return `${END_WAIT_ADVICE}: \`${command}\`.`;
}
