import { shellCommand } from "#base/shell-command.ts";
import { listNames, type PartitionHealth } from "../ports/cluster-overview.ts";
import type { ObjectName } from "../ports/kubernetes.ts";
import { type ConditionState, condition } from "./conditions.ts";

/**
 * `Ready` of a Cluster or a Topic whose partitions wait for the object store; null if none does.
 * @param options.topic  for a Topic, whose partitions are named by bare numbers.
 */
export function awaitedStoreOf(
  { awaitingStore }: PartitionHealth,
  options: { cluster: ObjectName; topic?: string },
): ConditionState | null {
  if (awaitingStore.count === 0) return null;
  const { namespace, name } = options.cluster;
  const { topic } = options;
  const partitions = `${topic === undefined ? "" : "partition "}${listNames(awaitingStore)}`;
  const first = topic ?? awaitingStore.names[0]!.replace(/-\d+$/, "");
  const command = shellCommand(["topics", "skip-store-check", "--cluster", `${namespace}/${name}`], [first]);
  // The command comes before the partitions, because a long message is truncated.
  const message =
    "A leader that may lack records must compare its log with the object store before it serves; see the Cluster's " +
    `ObjectStoreReady. To serve without the store and risk losing records, run \`${command}\`. Waiting: ${partitions}.`;
  return condition("False", "WaitingForObjectStore", message);
}
