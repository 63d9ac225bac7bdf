import type { ReplacementDrain } from "#contract/drain.ts";
import { BROKERS_MAX } from "../../../resources/fields.ts";
import { TEMPORARY_ANNOTATION } from "../../../specs/naming.ts";
import { claimFor, minSizeOf } from "../../../specs/stateful-set.ts";
import { currentSizeOf } from "../plans/current-size.ts";
import { type Action, claimIdentity, claimKey, deleteClaim, resizeKey } from "../actions/actions.ts";
import { lacksExpansion } from "../actions/refusals.ts";
import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";
import { presentReplicasOf, replicasOf } from "../plans/stateful-set-plan.ts";
import { amount, type Claim, hasClass } from "../plans/storage-plan.ts";
import { brokerOfClaim, claimOfBroker, isOutdated, requestOf, temporaryClaims } from "./outdated-volumes.ts";
import { awaitStart, blocked, brokerIn, idsBetween, type Situation, type Step, working } from "./replacement-step.ts";

/* Temporary brokers hold the replicas of a drained broker, and prove that a new volume can be provisioned. */

/** A temporary broker becomes a regular one when `spec.replicas` is raised above its id. */
export const adoptionActions = (observed: ClusterObserved): Action[] =>
  observed.claims
    .filter((claim) => claim.temporaryFor !== undefined)
    .filter((claim) => brokerOfClaim(observed.cluster, claim) < observed.cluster.spec.replicas)
    .map((claim) => ({
      kind: "patch",
      key: `annotation of ${claim.name}`,
      object: claimIdentity(observed.cluster, claim),
      patch: { metadata: { annotations: { [TEMPORARY_ANNOTATION]: null } } },
    }));

/** See `Situation.brokers`. */
export function brokerCountOf(observed: ClusterObserved): number {
  let count = observed.cluster.spec.replicas;
  while (claimOfBroker(observed, count)?.temporaryFor !== undefined) count++;
  return count;
}

/**
 * The number of brokers that may have a pod. No temporary broker starts without its name in the certificates, or while
 * it is unknown whether the broker is being removed.
 */
export function startableBrokers(observed: ClusterObserved): number {
  const { cluster, certificates, pods } = observed;
  const isUncertified = certificates.states.some(({ lacksExtraBroker }) => lacksExtraBroker);
  const mustWait = isUncertified || activeControllerStatus(observed) === null;
  if (!mustWait || temporaryClaims(observed).length === 0) return Number.POSITIVE_INFINITY;
  return Math.max(cluster.spec.replicas, ...pods.map(({ broker, isTerminating }) => (isTerminating ? 0 : broker + 1)));
}

/** Whether a temporary broker is down, and healing has no broker for its replicas while the drain lasts. */
export function isHealingStarved({ cluster, status }: Situation): boolean {
  const lacksSpare = status.healing?.blocked.some(({ reason }) => ["NoSpareBroker", "NoSpareNode"].includes(reason));
  return lacksSpare === true && status.brokers.some(({ id, isFenced }) => id >= cluster.spec.replicas && isFenced);
}

/** Whether brokers above `spec.replicas` must be removed first: they are not temporary, or the request has changed. */
export function hasUnusableBrokers(situation: Situation): boolean {
  return needsRemoval(situation) || staleClaims(situation).length > overtakenClaims(situation).length;
}

/** Whether a broker above `spec.replicas` is not temporary, or has a PVC on which it cannot keep running. */
function needsRemoval(situation: Situation): boolean {
  const { status, brokers } = situation;
  return (
    (presentReplicasOf(situation) ?? 0) > brokers ||
    status.brokers.some(({ id }) => id >= brokers) ||
    temporaryClaims(situation).some(({ isTerminating }) => isTerminating) ||
    staleClaims(situation).some(({ isPending }) => isPending)
  );
}

const staleClaims = (situation: Situation): Claim[] =>
  temporaryClaims(situation).filter(
    (claim) => claim.temporaryFor !== requestOf(situation.cluster) && !canProveSpec(situation, claim),
  );

/**
 * The PVCs from an earlier spec that are followed by a PVC for the present spec. Their brokers prove nothing, and only
 * hold replicas until the replacement ends. See `resumeReplacement`.
 */
export function overtakenClaims(situation: Situation): Claim[] {
  const { cluster } = situation;
  const current = temporaryClaims(situation).filter(({ temporaryFor }) => temporaryFor === requestOf(cluster));
  const last = Math.max(...current.map((claim) => brokerOfClaim(cluster, claim)));
  return staleClaims(situation).filter((claim) => brokerOfClaim(cluster, claim) < last);
}

/** The PVCs of the temporary brokers that must match the spec before a volume is deleted. */
function provingClaims(situation: Situation): Claim[] {
  const overtaken = overtakenClaims(situation);
  return temporaryClaims(situation).filter((claim) => !overtaken.includes(claim));
}

/**
 * Cancels the removal of the temporary brokers. Null while one of them must leave first. If their volumes cannot prove
 * the present spec, further temporary brokers are added. The drains last until the new PVCs exist, so that the stall
 * stays visible if the API server rejects them.
 */
export function resumeReplacement(situation: Situation): Step | null {
  const { cluster, brokers } = situation;
  if (needsRemoval(situation)) return null;
  if (!hasUnusableBrokers(situation)) {
    return working("Cancelling the removal of the temporary brokers.", { drains: new Map() });
  }
  const addition = addTemporaryBrokers(situation, brokers + (cluster.spec.brokersPerNode ?? 1));
  return { ...addition, brokers: cluster.spec.replicas, drains: removalDrains(situation) };
}

/** Whether a PVC from an earlier spec can still prove that volumes of the present spec are provisioned. */
function canProveSpec(situation: Situation, claim: Claim): boolean {
  const { cluster, memory } = situation;
  if (claim.isPending || isOutdated(situation, claim)) return false;
  const isTooSmall = amount(claim.requested) < amount(minSizeOf(cluster));
  const cannotExpand = lacksExpansion(memory.refusals.get(resizeKey(claim, currentSizeOf(situation))));
  return hasClass(claim, cluster.spec.storage?.storageClass ?? null) && !(isTooSmall && cannotExpand);
}

/** After an edit, a temporary broker's volume proves the new size or VolumeAttributesClass only once it has them. */
function awaitProof(situation: Situation): Step | null {
  const { cluster } = situation;
  const wantedAttributes = cluster.spec.storage?.volumeAttributesClass;
  const changing = provingClaims(situation).find(
    ({ capacity, attributes }) =>
      amount(capacity) < amount(minSizeOf(cluster)) || ![undefined, attributes?.current].includes(wantedAttributes),
  );
  if (changing === undefined) return null;
  return working(`Waiting until PVC ${changing.name} of a temporary broker matches spec.storage; see StorageResized.`);
}

/** Creates the PVCs of temporary brokers until there are `count` brokers in all. Their pods follow. */
export function addTemporaryBrokers(situation: Situation, count: number): Step {
  const { cluster, brokers } = situation;
  if (count > BROKERS_MAX) {
    return blocked(`With its temporary brokers, the Cluster would have more than ${BROKERS_MAX}. Lower spec.replicas.`);
  }
  const ids = idsBetween(brokers, count);
  const foreign = ids.map((id) => claimOfBroker(situation, id)).find((claim) => claim && !claim.temporaryFor);
  if (foreign !== undefined) {
    return blocked(`PVC ${foreign.name} belongs to no broker, but a temporary broker needs its name. Delete the PVC.`);
  }
  const options = { size: currentSizeOf(situation), annotations: { [TEMPORARY_ANNOTATION]: requestOf(cluster) } };
  const actions = ids
    .map((id) => claimFor(cluster, id, options))
    .map((object): Action => ({ kind: "create", key: claimKey(object.metadata.name), object, isRequired: true }));
  return working(`Creating the PVC of temporary broker ${ids.join(", ")}.`, { actions });
}

/** Null once the temporary brokers of at least one node run on suitable volumes, and clients can use them. */
export function awaitTemporaryBrokers(situation: Situation): Step | null {
  const { cluster, brokers, certificates } = situation;
  const { replicas, brokersPerNode = 1 } = cluster.spec;
  // A node that a quota has left half filled would attract a replaced broker.
  const nodeCount = Math.max(1, Math.ceil((brokers - replicas) / brokersPerNode));
  const wanted = replicas + nodeCount * brokersPerNode;
  if (brokers < wanted) return addTemporaryBrokers(situation, wanted);
  const wrong = provingClaims(situation).find((claim) => isOutdated(situation, claim));
  if (wrong !== undefined) return outdatedAgain(situation, wrong);
  const certificate = certificates.states.find(({ lacksExtraBroker }) => lacksExtraBroker);
  if (certificate !== undefined) {
    const { source, uncovered } = certificate;
    return blocked(`The certificate in ${source} is not valid for ${uncovered}, a temporary broker. Add that name.`);
  }
  return awaitStart(situation, idsBetween(replicas, brokers)) ?? awaitProof(situation);
}

/** Replacing this new volume would have the same result, so the operator does not try. */
export function outdatedAgain({ nodes }: Situation, { uid, name }: Claim): Step {
  const problem = nodes.retiredClaims.has(uid)
    ? "was bound on a retired node. Keep the provisioner and the brokers' tolerations from using that node"
    : "does not have the requested class and size. Correct the admission policy that changes it";
  return blocked(`The new PVC ${name} ${problem}, and then delete the PVC and its pod.`);
}

/** The scale plan drains and removes the registered brokers. A broker that never registered has had no replica. */
export function removeTemporaryBrokers(situation: Situation): Step {
  const { cluster, statefulSet, pods } = situation;
  const { replicas } = cluster.spec;
  const isUnused = (id: number): boolean =>
    brokerIn(situation, id) === undefined &&
    id >= (replicasOf(statefulSet) ?? 0) &&
    !pods.some(({ broker }) => broker === id);
  const actions = temporaryClaims(situation)
    .filter((claim) => claim.isTerminating !== true && isUnused(brokerOfClaim(cluster, claim)))
    .map((claim) => deleteClaim(cluster, claim, `Deleted PVC ${claim.name} of a temporary broker.`));
  return working("Removing the temporary brokers.", { brokers: replicas, drains: removalDrains(situation), actions });
}

const removalDrains = ({ cluster, status, nodesMin }: Situation): Map<number, ReplacementDrain> =>
  new Map(status.brokers.filter(({ id }) => id >= cluster.spec.replicas).map(({ id }) => [id, { nodesMin }]));
