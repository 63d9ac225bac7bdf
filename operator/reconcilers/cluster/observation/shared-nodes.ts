import type { ClusterControl } from "../../../ports/cluster-control.ts";
import type { ClusterOverview, SharedNodesOverview } from "../../../ports/cluster-overview.ts";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { budgetIn, type SharedNodes } from "../../../specs/disruption-budget.ts";
import type { BrokerPod } from "./pods.ts";

/** Which brokers share nodes, with or without `spec.brokersPerNode`, and what that means for partitions. */
export interface SharingObserved {
  readonly nodes: SharedNodes;
  /** Null if no node is shared, or the controller is not active. */
  readonly partitions: SharedNodesOverview | null;
}

interface Sources {
  readonly brokers: number;
  readonly pods: readonly BrokerPod[];
  readonly budget: KubernetesObject | null;
  readonly status: ClusterOverview | null;
}

export async function observeSharing(sources: Sources, control: ClusterControl | null): Promise<SharingObserved> {
  const nodes = sharedNodesOf(sources);
  const groups = Object.values(nodes);
  const partitions = groups.length === 0 || control === null ? null : await control.read("sharedNodes", groups);
  return { nodes, partitions };
}

/** A broker whose pod is missing or unscheduled belongs to its last known node, where a local volume keeps it. */
function sharedNodesOf({ brokers, pods, budget, status }: Sources): SharedNodes {
  const nodeOf = new Map<number, string>();
  for (const { id, node } of status?.brokers ?? []) if (node !== undefined) nodeOf.set(id, node);
  for (const [node, ids] of Object.entries(budget === null ? {} : budgetIn(budget).sharedNodes)) {
    for (const id of ids) nodeOf.set(id, node);
  }
  for (const { broker, node } of pods) if (node !== "") nodeOf.set(broker, node);
  const ids = Array.from({ length: brokers }, (_, id) => id).filter((id) => nodeOf.has(id));
  const byNode = Map.groupBy(ids, (id) => nodeOf.get(id)!);
  return Object.fromEntries([...byNode].filter(([, { length }]) => length > 1));
}
