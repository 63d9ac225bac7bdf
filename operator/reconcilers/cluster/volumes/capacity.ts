import { DISK_TARGET } from "#planner/constraints.ts";
import type { V1Pod } from "@kubernetes/client-node";
import { fieldsOf } from "../../../ports/kubernetes.ts";
import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import { limitPerNode } from "../../../specs/scheduling.ts";
import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";
import { currentSizeOf, sizeLimitFieldOf } from "../plans/current-size.ts";
import { claimTemplateOf } from "../plans/stateful-set-plan.ts";
import { amount, hasClass } from "../plans/storage-plan.ts";
import { claimOfBroker, mayReplaceVolumes } from "./outdated-volumes.ts";
import { idsBetween } from "./replacement-step.ts";

/* Whether the brokers of a replacement have somewhere to go. The scheduler decides, so this predicts its choice. */

export interface Location {
  readonly node: string;
  /** Null without `spec.rack`. */
  readonly rack: string | null;
}

/** Brokers of one node whose volumes are replaced together, and that node. */
export interface Batch extends Location {
  readonly brokers: readonly number[];
}

export interface Shortage {
  /** What is missing, and what to do. */
  readonly message: string;
  /** A further temporary broker may resolve it. */
  readonly needsBroker: boolean;
  /** A further node resolves it. */
  readonly needsNode?: boolean;
  /** The further temporary broker has a node without brokers to start on. */
  readonly hasFreeNode?: boolean;
  /** The Nodes are unknown, so the shortage is only suspected. */
  readonly isGuess?: boolean;
}

type Placed = Location & { readonly broker: number };

export const locationsOf = ({ pods, racks }: ClusterObserved): Placed[] =>
  pods.flatMap(({ broker, node }) => (node === "" ? [] : { broker, node, rack: racks.byBroker.get(broker) ?? null }));

/** Returns the number of these brokers on the node, or in the rack, of a location. */
function counterOf(brokers: readonly Location[], domain: keyof Location): (at: Location) => number {
  const groups = Map.groupBy(brokers, (one) => one[domain]);
  return (at) => groups.get(at[domain])?.length ?? 0;
}

/** Returns whether the Cluster's brokers are spread as evenly as before if the batch runs at a location. */
export function spreadCheckOf(observed: ClusterObserved, batch: Batch): (to: Location) => boolean {
  const { replicas, brokersPerNode } = observed.cluster.spec;
  const others = locationsOf(observed).filter(({ broker }) => broker < replicas && !batch.brokers.includes(broker));
  const [onNode, inRack] = [counterOf(others, "node"), counterOf(others, "rack")];
  return (to) => inRack(to) <= inRack(batch) && (brokersPerNode !== undefined || onNode(to) <= onNode(batch));
}

function usableNodesOf({ nodes, pods, placeholder }: ClusterObserved): Location[] | undefined {
  const { nodeName = "", nodeSelector = {} } = fieldsOf<V1Pod>(placeholder.pod).spec ?? {};
  const [requestedRack = null] = Object.values(nodeSelector);
  // A pending placeholder shows that no node without brokers in its rack has the resources for a broker.
  const isPending = placeholder.pod !== null && nodeName === "";
  return nodes.all?.flatMap(({ name, rack, acceptsBrokers }) => {
    const isTooSmall = isPending && rack === requestedRack && pods.every(({ node }) => node !== name);
    return acceptsBrokers && !isTooSmall ? { node: name, rack } : [];
  });
}

/**
 * A sentence about the nodes that the remaining batches lack, or "". The work continues until a batch needs one of
 * them, because an emptied node may be upgraded and used again.
 */
export function missingNodesNote(observed: ClusterObserved): string {
  const { cluster, nodes } = observed;
  const limit = limitPerNode(cluster);
  // Where brokers may share nodes, each leaving broker needs a node without a regular broker.
  const placed = locationsOf(observed).filter(({ broker }) => limit !== null || broker < cluster.spec.replicas);
  const onNode = counterOf(placed, "node");
  const leaving = placed.filter(
    ({ broker }) =>
      broker < cluster.spec.replicas && nodes.retiredClaims.has(claimOfBroker(observed, broker)?.uid ?? ""),
  );
  const usable = Map.groupBy(usableNodesOf(observed) ?? [], ({ rack }) => rack);
  const missing = [...Map.groupBy(leaving, ({ rack }) => rack)].flatMap(([rack, brokers]) => {
    const room = usable.get(rack)?.reduce((sum, node) => sum + Math.max(0, (limit ?? 1) - onNode(node)), 0) ?? 0;
    const count = Math.ceil((brokers.length - room) / (limit ?? 1));
    return count > 0 ? `${count}${rack === null ? "" : ` in rack ${rack}`}` : [];
  });
  return missing.length === 0 ? "" : ` More free nodes are needed to finish: ${missing.join(", ")}.`;
}

const lowest = <Item>(items: readonly Item[], rank: (item: Item) => number): Item[] => {
  const least = Math.min(...items.map(rank));
  return items.filter((item) => rank(item) === least);
};

/** @param brokers  The number of brokers, including temporary ones. */
export function shortageOf(
  observed: ClusterObserved,
  batch: Batch,
  { brokers, nodesMin }: { brokers: number; nodesMin: number },
): Shortage | null {
  const { cluster, status } = observed;
  const all = locationsOf(observed).filter(({ broker }) => broker < brokers);
  const others = all.filter(({ broker }) => !batch.brokers.includes(broker));
  const limit = limitPerNode(cluster) ?? Number.POSITIVE_INFINITY;
  const mayShare = limit === Number.POSITIVE_INFINITY;
  const subject = `broker ${batch.brokers.join(", ")}`;
  const nodesNeeded = Math.min(nodesMin, Math.max(0, ...(status?.partitions.factors ?? [])));
  const [onNode, inRack] = [counterOf(others, "node"), counterOf(others, "rack")];
  const keepsSpread = spreadCheckOf(observed, batch);
  const usable = usableNodesOf(observed);
  // Without the Nodes, assume that a rack may have free nodes.
  const guessed = all.flatMap((one) => (one.rack === null ? one : [one, { node: "", rack: one.rack }]));
  const open: Location[] = (usable ?? guessed).filter((node) => onNode(node) < limit);
  const suitable = open.filter(keepsSpread);
  const room = suitable.reduce((sum, node) => sum + limit - onNode(node), 0);
  const where = batch.rack === null ? "" : ` in rack ${batch.rack}`;
  if (room < batch.brokers.length) {
    const message = `No node is free for ${subject} of node ${batch.node}. Add a node${where}.`;
    return { message, needsBroker: false, needsNode: true };
  }
  if (new Set(others.map(({ node }) => node)).size < nodesNeeded) {
    const message = `Without ${subject}, replicas of a partition would share a node. Add a node.`;
    return { message, needsBroker: mayShare, hasFreeNode: usable?.some((node) => onNode(node) === 0) === true };
  }
  // The scheduler prefers the rack with the fewest brokers. With a limit per node, it first fills the nodes in use.
  const inRacks = lowest(open, inRack);
  const partlyFilled = mayShare ? [] : open.filter((node) => node.node !== "" && onNode(node) > 0);
  const likely = mayShare ? lowest(inRacks, onNode) : [...new Set([...partlyFilled, ...inRacks])];
  const wrong = likely.filter((node) => !keepsSpread(node)).map(({ node }) => node);
  if (wrong.length === 0) return null;
  const hasFreeNode = usable !== undefined && likely.some((node) => !keepsSpread(node) && onNode(node) === 0);
  // The scheduler prefers a free node to a shared one, unless its rack has more brokers.
  const needsNode = mayShare && !hasFreeNode && likely.every((node) => inRack(batch) <= inRack(node));
  const message =
    `The scheduler may put ${subject} of node ${batch.node}${where} on a node that lowers the spread. ` +
    `Until the volumes are replaced, cordon ${wrong.sort().slice(0, 10).join(", ")}.` +
    (needsNode ? ` Or add a node${where}.` : "");
  const needsBroker = mayShare || hasFreeNode || !partlyFilled.every(keepsSpread);
  return { message, needsBroker, needsNode, isGuess: usable === undefined };
}

export const sizeOf = ({ balancing }: ClusterOverview, broker: number): number | undefined =>
  balancing?.brokers.find((load) => load.broker === broker)?.sizeBytes;

/** Those of the brokers whose new volume is smaller than their present one. */
export const shrinkingOf = (observed: ClusterObserved, brokers: readonly number[]): number[] =>
  brokers.filter((id) => amount(claimOfBroker(observed, id)?.requested ?? null) > amount(currentSizeOf(observed)));

/**
 * The size of the claim template, while the replicas are not known to fit into the smaller size of the spec; otherwise
 * null. A PVC may be deleted or lost at any time, and the operator or the StatefulSet recreates it with this size.
 */
export function heldSizeOf(observed: ClusterObserved): string | null {
  const { cluster, claims, statefulSet, replicaBytes } = observed;
  const size = claimTemplateOf(statefulSet)?.size ?? null;
  if (amount(size) <= amount(currentSizeOf(observed)) || !mayReplaceVolumes(observed)) return null;
  // A template that no volume can satisfy must not outlast the correction of the spec.
  const unbound = claims.filter(({ isEmpty, temporaryFor }) => isEmpty && temporaryFor === undefined);
  const hasWrongClass = unbound.some((claim) => !hasClass(claim, cluster.spec.storage?.storageClass ?? null));
  const isProven = claims.some((claim) => Math.min(amount(claim.requested), amount(claim.capacity)) >= amount(size));
  if (hasWrongClass || !isProven) return null;
  // A recovery of the metadata may need the broker of an unbound PVC, and the sizes are unknown until it ends.
  if (unbound.length > 0 && ["blocked", "recovering"].includes(observed.status?.condition ?? "")) return null;
  const status = activeControllerStatus(observed);
  if (status === null || replicaBytes === null) return size;
  const regular = idsBetween(0, cluster.spec.replicas);
  const missing = regular.filter((id) => claimOfBroker(observed, id) === undefined);
  return sizeProblem(observed, status, [...shrinkingOf(observed, regular), ...missing]) === null ? null : size;
}

/** Null if the replicas of each of these brokers fit into a new volume. */
export function sizeProblem(
  observed: ClusterObserved,
  status: ClusterOverview,
  brokers: readonly number[],
): string | null {
  const size = currentSizeOf(observed);
  const bytesOf = (broker: number): number =>
    Math.max(sizeOf(status, broker) ?? 0, observed.replicaBytes?.get(broker) ?? 0);
  const [largest] = lowest(brokers, (broker) => -bytesOf(broker));
  const neededBytes = largest === undefined ? 0 : bytesOf(largest) / DISK_TARGET;
  if (neededBytes <= amount(size)) return null;
  const needed =
    neededBytes > 2 ** 30 ? `${Math.ceil(neededBytes / 2 ** 30)}Gi` : `${Math.ceil(neededBytes / 2 ** 20)}Mi`;
  return (
    `The replicas of broker ${largest} would fill more than ${100 * DISK_TARGET}% of ${size}. ` +
    `Set ${sizeLimitFieldOf(observed)} to ${needed} or more, or lower the retention.`
  );
}
