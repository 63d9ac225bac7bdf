import type { AdminRequest, BrokerRack } from "#contract/admin-calls.ts";
import type { BrokerSpread, ClusterOverview } from "../../../ports/cluster-overview.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { conditionOf, type ConditionState, condition } from "../../conditions.ts";
import { type ClusterObserved, activeControllerStatus } from "../observation/cluster-observed.ts";
import type { Racks } from "../observation/node-racks.ts";

export interface RackPlan {
  /** What the controller is yet to be told; null when it knows all. */
  readonly request: Extract<AdminRequest, { kind: "setRacks" }> | null;
  /** Whether replicas can be placed by rack. */
  readonly conditionState: ConditionState;
}

/** Reasons why some brokers' racks are unknown until a person acts. */
const NEEDS_A_PERSON: ReadonlySet<string> = new Set(["NodesNotReadable", "NodesWithoutRack"]);

/**
 * Tells the controller each broker's rack and node. With spec.brokersPerNode and without spec.rack, the node is also
 * the rack, so that Kafka's tools keep replicas apart as well.
 */
export function planRacks(observed: ClusterObserved): RackPlan {
  const { cluster, racks, pods } = observed;
  const key = cluster.spec.rack?.topologyKey;
  const nodes = new Map(pods.filter(({ node }) => node !== "").map(({ broker, node }) => [broker, node]));
  const brokers = activeControllerStatus(observed)?.brokers ?? [];
  const changes = brokers.flatMap((known): BrokerRack[] => {
    // While a broker has no pod, or its node cannot be read, what the controller knows stays.
    const node = nodes.get(known.id) ?? known.node;
    const impliedRack = cluster.spec.brokersPerNode === undefined ? null : (node ?? null);
    const seen = key === undefined ? impliedRack : racks.byBroker.get(known.id);
    const rack = seen === undefined ? known.rack : seen;
    if (rack === known.rack && node === known.node) return [];
    return [{ broker: known.id, rack, ...(node === undefined ? {} : { node }) }];
  });
  const request = changes.length === 0 ? null : ({ kind: "setRacks", racks: changes } as const);
  if (key === undefined)
    return { request, conditionState: condition("True", "NoRacks", "The Cluster has no spec.rack.") };
  const isPending = request !== null || brokers.some(({ id, isFenced }) => !isFenced && !racks.byBroker.has(id));
  return { request, conditionState: conditionStateOf(key, racks, isPending) };
}

function conditionStateOf(key: string, { byBroker, failure }: Racks, isPending: boolean): ConditionState {
  if (failure?.status === 403) {
    const next = "Set rbac.nodes: true in the chart's values.";
    const message = `spec.rack requires reading the nodes: ${failure.message}. ${next}`;
    return condition("False", "NodesNotReadable", message);
  }
  const unlabelled = [...byBroker].flatMap(([broker, rack]) => (rack === null ? [broker] : []));
  if (unlabelled.length > 0) {
    const names = unlabelled.join(", ");
    const message = `The nodes of brokers ${names} have no label ${key}. Label them, or correct spec.rack.`;
    return condition("False", "NodesWithoutRack", message);
  }
  if (isPending || byBroker.size === 0) {
    const why = failure === null ? "" : ` (${failure.message})`;
    return condition("Unknown", "RacksPending", `The racks of brokers are being looked up${why}.`);
  }
  return condition("True", "Known", "New replicas are spread over racks.");
}

/**
 * Whether the controller knows where the running brokers are, so that a rebalance cannot put replicas on one node or
 * rack. If no broker has a node or a rack, there is no such spread to keep.
 */
export function areLocationsKnown({ request, conditionState }: RackPlan, status: ClusterOverview | null): boolean {
  const running = (status?.brokers ?? []).filter(({ isFenced }) => !isFenced);
  const knownParts = new Set(running.map(({ node, rack }) => `${node !== undefined} ${rack !== null}`));
  return request === null && conditionState.status !== "Unknown" && knownParts.size <= 1;
}

/**
 * Whether a new topic should wait: replicas placed before racks are known would stay where they are. Not where only a
 * person can tell the racks: the cluster serves meanwhile.
 */
export function awaitsRacks(cluster: ClusterResource, { areRacksKnown }: BrokerSpread): boolean {
  if (cluster.spec.rack === undefined || areRacksKnown) return false;
  return !NEEDS_A_PERSON.has(conditionOf(cluster, "RacksKnown")?.reason ?? "");
}
