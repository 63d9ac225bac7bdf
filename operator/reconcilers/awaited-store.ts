import { listNames, type PartitionHealth } from "../ports/cluster-overview.ts";
import type { ObjectName } from "../ports/kubernetes.ts";
import { type ConditionState, condition } from "./conditions.ts";

/**
 * `Ready` of a Cluster or a Topic whose partitions wait for the object store; null if none does.
 * @param options.prefix  precedes the names of partitions: those of a Topic are bare numbers.
 */
export function awaitedStoreOf(
  { awaitingStore }: PartitionHealth,
  options: { cluster: ObjectName; prefix: string },
): ConditionState | null {
  if (awaitingStore.count === 0) return null;
  const { namespace, name } = options.cluster;
  const message =
    `Not serving until a leader from outside the ISR has compared its log with the object store: ` +
    `${options.prefix}${listNames(awaitingStore)}. See the Cluster's ObjectStoreReady. To serve without the store, ` +
    `at the risk of losing records, run \`tidemark OVERRIDE --cluster ${namespace}/${name}\`.`;
  return condition("False", "WaitingForObjectStore", message);
}
