import { shellCommand } from "#base/shell-command.ts";
import { describeWait, END_WAIT_ADVICE, endWaitArguments } from "#contract/wait-advice.ts";
import { listNames, type PartitionHealth } from "../ports/cluster-overview.ts";
import type { ObjectName } from "../ports/kubernetes.ts";
import { type ConditionState, condition } from "./conditions.ts";

/**
 * `Ready` of a Cluster or a Topic that has offline partitions.
 * @param options.topic  for a Topic, whose partitions are named by bare numbers.
 */
export function offlineConditionOf(
  { offline, waits, electionScope }: PartitionHealth,
  { cluster, topic }: { cluster: ObjectName; topic?: string },
): ConditionState {
  const partitions = `No leader: ${topic === undefined ? "" : "partition "}${listNames(offline)}.`;
  const election = endWaitArguments({ topic, ...electionScope });
  const command = shellCommand([...election, "--cluster", `${cluster.namespace}/${cluster.name}`]);
  const advice = waits.length === 0 || electionScope === null ? [] : [`${END_WAIT_ADVICE} \`${command}\`.`];
  // The partitions come last, because a long message is truncated.
  return condition("False", "PartitionsOffline", [...waits.map(describeWait), ...advice, partitions].join(" "));
}
