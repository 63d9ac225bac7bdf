import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { hashOf } from "../../../specs/hash.ts";
import { namesOf, ordinalOf, RETIRE_ANNOTATION, TEMPORARY_ANNOTATION } from "../../../specs/naming.ts";
import { limitPerNode } from "../../../specs/scheduling.ts";
import { maxSizeOf, minSizeOf } from "../../../specs/stateful-set.ts";
import { resizeKey } from "../actions/actions.ts";
import { lacksExpansion } from "../actions/refusals.ts";
import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";
import { cannotStart } from "../observation/pods.ts";
import { currentSizeOf } from "../plans/current-size.ts";
import type { RestartHold } from "../plans/roll-plan.ts";
import { amount, type Claim, hasClass } from "../plans/storage-plan.ts";

type Claims = Pick<ClusterObserved, "cluster" | "claims">;

export const claimOfBroker = ({ cluster, claims }: Claims, broker: number): Claim | undefined => {
  const name = namesOf(cluster.metadata.name).claim(broker);
  return claims.find((claim) => claim.name === name);
};

/** −1 for a PVC that has the Cluster's labels, but is not a broker's. */
export function brokerOfClaim(cluster: ClusterResource, { name }: Claim): number {
  const broker = ordinalOf(name);
  return broker !== null && namesOf(cluster.metadata.name).claim(broker) === name ? broker : -1;
}

export const retiredNodesOf = ({ metadata }: ClusterResource): string[] =>
  [...new Set(metadata.annotations?.[RETIRE_ANNOTATION]?.match(/[^\s,]+/g))].sort();

const isOptedIn = ({ spec }: ClusterResource): boolean => spec.storage?.replaceOutdatedVolumes === true;

export const isReplacementRequested = (cluster: ClusterResource): boolean =>
  isOptedIn(cluster) || retiredNodesOf(cluster).length > 0;

/** Like `isReplacementRequested`, but false if only retired nodes without volumes are left in the annotation. */
export function mayReplaceVolumes(observed: ClusterObserved): boolean {
  const { cluster, nodes } = observed;
  const isRetiring = nodes.failure !== null || nodes.retiredClaims.size > 0 || temporaryClaims(observed).length > 0;
  return isOptedIn(cluster) || (isReplacementRequested(cluster) && isRetiring);
}

/** A hash of the settings that decide which volumes are outdated. */
export const requestOf = (cluster: ClusterResource): string =>
  hashOf([
    isOptedIn(cluster),
    cluster.spec.storage?.storageClass ?? "",
    minSizeOf(cluster),
    retiredNodesOf(cluster),
    ...(cluster.spec.storage?.maxSize === undefined ? [] : [maxSizeOf(cluster)]),
  ]);

/**
 * The part of a resize's patch that detaches a temporary broker's PVC from an earlier request. If the spec returned to
 * that request, the operator would otherwise blame an admission policy for the size, and keep the PVC.
 */
export function resizedMetadataOf(cluster: ClusterResource, { temporaryFor }: Claim): { metadata?: object } {
  if (temporaryFor === undefined || temporaryFor === requestOf(cluster)) return {};
  return { metadata: { annotations: { [TEMPORARY_ANNOTATION]: "resized" } } };
}

/** The PVCs are the only record of which brokers are temporary, because they outlive operator and StatefulSet. */
export const temporaryClaims = ({ cluster, claims }: Claims): Claim[] =>
  claims.filter((claim) => claim.temporaryFor !== undefined && brokerOfClaim(cluster, claim) >= cluster.spec.replicas);

/**
 * Bound PVCs of no broker, as a cancelled scale-up leaves them. The operator only reports them: a broker's absence from
 * the metadata does not prove that its volume is empty.
 */
export function unusedClaims(observed: ClusterObserved, brokers: number): Claim[] {
  const registered = activeControllerStatus(observed)?.brokers;
  return observed.claims.filter((claim) => {
    const broker = brokerOfClaim(observed.cluster, claim);
    if (broker < brokers || claim.isPending || claim.isTerminating === true || claim.temporaryFor) return false;
    return registered?.every(({ id }) => id !== broker) === true;
  });
}

/** Whether only a new volume can give the PVC the class and size of the spec. */
export function differsFromSpec(observed: Claims & Pick<ClusterObserved, "memory">, claim: Claim): boolean {
  const { cluster, memory } = observed;
  if (!isOptedIn(cluster)) return false;
  if (!hasClass(claim, cluster.spec.storage?.storageClass ?? null)) return true;
  const size = currentSizeOf(observed);
  const requested = amount(claim.requested);
  // Every size in this range matches the spec, so automatic growth never starts a replacement.
  if (requested >= amount(minSizeOf(cluster)) && requested <= amount(maxSizeOf(cluster))) return false;
  if (claim.isPending) return true;
  if (requested > amount(size)) return amount(claim.capacity) >= amount(size);
  const refusal = memory.refusals.get(resizeKey(claim, size));
  if (refusal !== undefined) return lacksExpansion(refusal);
  // A new operator continues a replacement until it has tried the expansion itself.
  return temporaryClaims(observed).some(({ temporaryFor }) => temporaryFor === requestOf(cluster));
}

export const isOutdated = (observed: ClusterObserved, claim: Claim): boolean =>
  observed.nodes.retiredClaims.has(claim.uid) || differsFromSpec(observed, claim);

/** Whether the volume is to be replaced, whatever its size is. */
export const isSuperseded = ({ cluster, nodes }: ClusterObserved, claim: Claim): boolean =>
  nodes.retiredClaims.has(claim.uid) ||
  (isOptedIn(cluster) && !hasClass(claim, cluster.spec.storage?.storageClass ?? null));

/** A pod cannot be scheduled to a cordoned node again, so a broker with a local volume there must not restart. */
export function retirementHolds(observed: ClusterObserved): Map<number, RestartHold> {
  const { cluster, pods, nodes } = observed;
  const retired = retiredNodesOf(cluster);
  const holds = new Map<number, RestartHold>();
  for (const pod of pods.filter(({ node }) => retired.includes(node))) {
    const { broker, node } = pod;
    // A broker that cannot start cannot be drained, so it gets the new pod template once its node is uncordoned.
    if (cannotStart(pod) && nodes.all?.some(({ name, acceptsBrokers }) => name === node && acceptsBrokers)) continue;
    if (nodes.failure === null && !nodes.retiredClaims.has(claimOfBroker(observed, broker)?.uid ?? "")) continue;
    const message = `Broker ${broker} restarts when its volume on the retired node ${node} is replaced.`;
    holds.set(broker, { reason: "ReplacingVolumes", message });
  }
  return holds;
}

/** Where a node has a limit of brokers: the unscheduled brokers that have no volume yet, or whose last node is full. */
export function brokersAwaitingNodes(observed: ClusterObserved): Set<number> {
  const { cluster, pods, status } = observed;
  const limit = limitPerNode(cluster);
  if (limit === null) return new Set();
  const needsRoom = (broker: number): boolean => {
    const lastNode = status?.brokers.find(({ id }) => id === broker)?.node;
    const isNodeFull = pods.filter(({ node }) => node === lastNode).length >= limit;
    return isNodeFull || claimOfBroker(observed, broker)?.isPending === true;
  };
  return new Set(pods.flatMap(({ broker, node }) => (node === "" && needsRoom(broker) ? broker : [])));
}

/** The brokers whose pods are not scheduled, and whose volumes do not exist yet or are on a retired node. */
export function brokersAwaitingVolumes(observed: ClusterObserved): Set<number> {
  const waiting = observed.pods.filter(({ broker, node }) => {
    const claim = node === "" ? claimOfBroker(observed, broker) : undefined;
    return claim !== undefined && (claim.isPending || observed.nodes.retiredClaims.has(claim.uid));
  });
  return new Set(waiting.map(({ broker }) => broker));
}
