import { assert } from "#base/assert.ts";
import { isAutomatic } from "#contract/demotion.ts";
import type { ReplacedVolume, ReplacementDrain } from "#contract/drain.ts";
import { stallText } from "#contract/stalled-moves.ts";
import { type BrokerOverview, type ClusterOverview, demotedBrokers } from "../../../ports/cluster-overview.ts";
import { BROKERS_MAX } from "../../../resources/fields.ts";
import { RETIRE_ANNOTATION } from "../../../specs/naming.ts";
import { claimFor } from "../../../specs/stateful-set.ts";
import { currentSizeOf } from "../plans/current-size.ts";
import { isStuck } from "../../summary.ts";
import { type Action, deleteClaim, podIdentity } from "../actions/actions.ts";
import { blockingDemotionText, degradedDrainNote } from "../demotion/blocking-demotion.ts";
import { copyNote } from "../plans/scale-plan.ts";
import { claimTemplateOf, desiredClaimTemplateOf, updateRevisionOf } from "../plans/stateful-set-plan.ts";
import { type BrokerPod, cannotStart, isPermanentlyStuck } from "../observation/pods.ts";
import { amount, type Claim, isTemplateOld } from "../plans/storage-plan.ts";
import { podProblem } from "../status/pod-problem.ts";
import { setAsideWarning } from "../status/set-aside-warning.ts";
import {
  type Batch,
  heldSizeOf,
  locationsOf,
  type Shortage,
  shortageOf,
  shrinkingOf,
  sizeOf,
  sizeProblem,
  spreadCheckOf,
} from "./capacity.ts";
import { claimOfBroker, isOutdated, isReplacementRequested, requestOf, retiredNodesOf } from "./outdated-volumes.ts";
import {
  awaitStart,
  blocked,
  brokerIn,
  idsBetween,
  isRunning,
  type Situation,
  type Step,
  working,
} from "./replacement-step.ts";
import {
  addTemporaryBrokers,
  awaitTemporaryBrokers,
  hasUnusableBrokers,
  isHealingStarved,
  outdatedAgain,
  overtakenClaims,
} from "./temporary-brokers.ts";

/** A broker that drains for the replacement of `volume`. */
export type Member = BrokerOverview & { readonly replacement: ReplacementDrain & { readonly volume: ReplacedVolume } };

export const drainsOf = (members: readonly Member[]): Map<number, ReplacementDrain> =>
  new Map(members.map(({ id, replacement }) => [id, replacement]));

const listed = (members: readonly Member[]): string => `broker ${members.map(({ id }) => id).join(", ")}`;

const holdsNothing = ({ assigned, unconfirmed, setAside }: BrokerOverview): boolean =>
  assigned + unconfirmed === 0 && setAside === undefined;

export const hasDemoted = (status: ClusterOverview | null, brokers: readonly number[]): boolean =>
  demotedBrokers(status).some(({ id }) => brokers.includes(id));

/** Whether a move is stalled because the disk of one of these brokers is nearly full. */
export const hasPausedCopy = (status: ClusterOverview | null, brokers: readonly number[]): boolean =>
  status?.stalledMoves?.some(({ reason, broker }) => reason === "CopyPaused" && brokers.includes(broker!)) === true;

/**
 * A reassignment cannot complete while a broker of its target is demoted, and replicas do not move back to a demoted
 * broker. Null if no broker is demoted.
 */
export function awaitDemotions({ cluster, status }: Situation): Step | null {
  const first = demotedBrokers(status).find(({ id }) => id < cluster.spec.replicas);
  if (first === undefined) return null;
  const message = blockingDemotionText("The volume replacement", first);
  const step = isAutomatic(first.demotion) ? working(message) : blocked(message);
  return { ...step, awaitsDemotion: true };
}

/** Starts to drain the first batch that has somewhere to go. Demoted brokers go first, then those that stall a move. */
export function startBatch(situation: Situation): Step {
  const { cluster, status, outdated, nodesMin } = situation;
  const waiting = awaitFit(situation, outdated) ?? awaitPreconditions(situation);
  if (waiting !== null) return waiting;
  // The smallest volumes go first, because they may be too small for the replicas of another drained broker.
  const capacityOf = (broker: number): number => amount(claimOfBroker(situation, broker)?.capacity ?? null);
  const located = locationsOf(situation)
    .filter(({ broker }) => outdated.includes(broker))
    .sort((a, b) => capacityOf(a.broker) - capacityOf(b.broker));
  const groups = Map.groupBy(located, ({ broker, node }) =>
    cluster.spec.brokersPerNode === undefined ? broker : node,
  );
  const all = [...groups.values()].map(
    (group): Batch => ({ ...group[0]!, brokers: group.map(({ broker }) => broker) }),
  );
  const demoted = all.filter(({ brokers }) => hasDemoted(status, brokers));
  const full = all.filter(({ brokers }) => hasPausedCopy(status, brokers));
  const batches = [demoted, full].find(({ length }) => length > 0) ?? all;
  assert(batches.length > 0, "an outdated broker runs on a node");
  const batch = batches.find((one) => awaitCapacity(situation, one) === null);
  if (batch === undefined) return awaitCapacity(situation, batches[0]!)!;
  const { node, rack } = batch;
  const drains = batch.brokers.map((id): [number, ReplacementDrain] => {
    const volume = { claimUid: claimOfBroker(situation, id)!.uid, request: requestOf(cluster), node, rack };
    return [id, { nodesMin, volume }];
  });
  return working(`Draining broker ${batch.brokers.join(", ")}.`, { drains: new Map(drains) });
}

/** Null if the replicas of each of these brokers fit into its new volume. */
export function awaitFit(situation: Situation, brokers: readonly number[]): Step | null {
  const { status, replicaBytes } = situation;
  const shrinking = shrinkingOf(situation, brokers);
  if (shrinking.length === 0) return null;
  const unmeasured = shrinking.filter(
    (id) => sizeOf(status, id) === undefined && brokerIn(situation, id)?.assigned !== 0,
  );
  if (unmeasured.length > 0) return working(`Waiting for broker ${unmeasured.join(", ")} to report its size.`);
  if (replicaBytes === null) return working("Waiting for the brokers to report the sizes of their partitions.");
  const tooLarge = sizeProblem(situation, status, shrinking);
  return tooLarge === null ? null : blocked(tooLarge);
}

/** What must hold before a drain starts, and again before its volumes are deleted. */
function awaitPreconditions(situation: Situation): Step | null {
  const { cluster, nodes, statefulSet, areLocationsKnown } = situation;
  const retired = retiredNodesOf(cluster);
  const open = nodes.all?.filter(({ name, acceptsBrokers }) => acceptsBrokers && retired.includes(name)) ?? [];
  if (open.length > 0) {
    const names = open.map(({ name }) => name).join(" ");
    return blocked(`A node in ${RETIRE_ANNOTATION} still accepts brokers. Run: kubectl cordon ${names}`);
  }
  const temporary = awaitTemporaryBrokers(situation);
  if (temporary !== null) return temporary;
  if (!areLocationsKnown) return working("Waiting for the nodes and racks of the brokers; see RacksKnown.");
  const template = claimTemplateOf(statefulSet);
  const wanted = desiredClaimTemplateOf(cluster, currentSizeOf(situation));
  if (template !== null && !isTemplateOld(template, wanted)) return null;
  const unfit = heldSizeOf(situation) === null ? null : awaitFit(situation, idsBetween(0, cluster.spec.replicas));
  return unfit ?? working("Waiting for the StatefulSet's new claim template; see StorageResized and ConfigApplied.");
}

function awaitCapacity(situation: Situation, batch: Batch): Step | null {
  const shortage = shortageOf(situation, batch, situation);
  if (shortage === null) return null;
  const count = situation.brokers + (situation.cluster.spec.brokersPerNode ?? 1);
  if (shortage.needsBroker && count <= brokersMaxOf(situation, shortage)) return addTemporaryBrokers(situation, count);
  if (shortage.isGuess === true) return null;
  return { ...blocked(shortage.message), ...(shortage.needsNode === true && { placeholder: batch }) };
}

/**
 * With one temporary broker beside each regular one, the node and rack of a replaced broker are the emptiest. Temporary
 * brokers that have started elsewhere do not help: in a rack without regular brokers, or while no node was free.
 * Neither do those of an earlier spec.
 */
function brokersMaxOf(situation: Situation, { hasFreeNode }: Shortage): number {
  const { replicas } = situation.cluster.spec;
  const racks = [...Map.groupBy(locationsOf(situation), ({ rack }) => rack).values()];
  const regularCounts = racks.map((placed) => placed.filter(({ broker }) => broker < replicas).length);
  // The scheduler fills a spare rack like the others. A higher count shows that the others accept no more pods.
  const rackMax = 2 * Math.max(...regularCounts);
  const spareRacks = racks.filter((_, index) => regularCounts[index] === 0);
  const inSpareRacks = spareRacks.reduce((sum, { length }) => sum + Math.min(length, rackMax), 0);
  const temporaryMax = (hasFreeNode === true ? 2 : 1) * replicas + inSpareRacks + overtakenClaims(situation).length;
  return Math.min(replicas + temporaryMax, BROKERS_MAX);
}

/** Null if every broker below `spec.replicas` runs, apart from `except`. */
export function awaitBrokers(situation: Situation, except: readonly number[] = []): Step | null {
  const { cluster, nodes } = situation;
  const down = idsBetween(0, cluster.spec.replicas).filter((id) => !except.includes(id) && !isRunning(situation, id));
  if (down.length === 0) return null;
  const message = `Waiting for broker ${down.join(", ")} to run; see Degraded.`;
  // A pod that cannot start with an old pod template must be scheduled again too.
  const needsScheduling = (pod: BrokerPod): boolean =>
    pod.waitsFor === "Unschedulable" || (cannotStart(pod) && pod.revision !== updateRevisionOf(situation.statefulSet));
  const isShutOut = situation.pods
    .filter((pod) => down.includes(pod.broker) && needsScheduling(pod))
    .some(({ broker }) => nodes.retiredClaims.has(claimOfBroker(situation, broker)?.uid ?? ""));
  const advice = "Until the broker runs, uncordon that node, and allow it in spec.affinity.";
  if (isShutOut) return blocked(`${message} Its volume is on a retired node. ${advice}`);
  const stuck = situation.pods.filter((pod) => down.includes(pod.broker) && isPermanentlyStuck(pod, situation.nowMs));
  return working(`${message}${podProblem({ ...situation, pods: stuck })}`);
}

/** Takes the brokers of a batch from their drain to their new volumes. */
export function continueBatch(situation: Situation, members: readonly Member[]): Step {
  const { node, rack } = members[0]!.replacement.volume;
  const batch: Batch = { brokers: members.map(({ id }) => id), node, rack };
  const old = members.filter((member) => oldClaimOf(situation, member) !== undefined);
  if (old.length === 0) return finishBatch(situation, members, batch);
  const intact = old.filter((member) => oldClaimOf(situation, member)!.isTerminating !== true);
  const mustCancel =
    hasUnusableBrokers(situation) || isHealingStarved(situation) || blocksDemotedBroker(situation, batch);
  const cancelled = intact.filter(({ id }) => !situation.outdated.includes(id) || mustCancel);
  if (cancelled.length > 0) {
    const drains = drainsOf(members.filter((member) => !cancelled.includes(member)));
    return working(`Cancelling the drain of ${listed(cancelled)}.`, { drains });
  }
  if (!old.every(holdsNothing)) return awaitDrain(situation, old, batch);
  if (intact.length === 0) {
    return working(`Restarting ${listed(old)} on a new volume.`, {
      actions: old.flatMap((one) => podDeletion(situation, one)),
    });
  }
  return (
    awaitBrokers(situation, batch.brokers) ??
    awaitFit(situation, batch.brokers) ??
    awaitPreconditions(situation) ??
    awaitCapacity(situation, batch) ??
    working(`Deleting the volume of ${listed(intact)}.`, {
      actions: intact.map((one) => claimDeletion(situation, one, old)),
    })
  );
}

/** Whether the batch's drain has stalled while a demoted broker, which may be the cause, waits for its new volume. */
function blocksDemotedBroker({ status, outdated }: Situation, batch: Batch): boolean {
  const isStalled = status.stalledMoves?.some(({ blocksDrain }) => blocksDrain) === true;
  return isStalled && hasDemoted(status, outdated) && !hasDemoted(status, batch.brokers);
}

function oldClaimOf(situation: Situation, { id, replacement }: Member): Claim | undefined {
  const claim = claimOfBroker(situation, id);
  return claim?.uid === replacement.volume.claimUid ? claim : undefined;
}

function awaitDrain(situation: Situation, members: readonly Member[], batch: Batch): Step {
  const { cluster, status } = situation;
  const partitions = members.reduce((sum, { assigned, unconfirmed }) => sum + assigned + unconfirmed, 0);
  if (partitions === 0) return blocked(`${setAsideWarning(members)} The replacement then continues.`);
  const progress = `Draining ${listed(members)}: ${partitions} partitions remain`;
  const waiting = awaitBrokers(situation);
  if (waiting !== null && isStuck(waiting.conditionState)) return waiting;
  const stalls = status.stalledMoves?.filter(({ blocksDrain }) => blocksDrain) ?? [];
  if (stalls.length > 0) return blocked(`${progress}. ${stallText(stalls)}`);
  const staysInRack = locationsOf(situation).some(
    ({ broker, rack }) => rack === batch.rack && !batch.brokers.includes(broker),
  );
  const racks =
    staysInRack || cluster.spec.rack === undefined ? "" : ` Until they return, rack ${batch.rack} has no replica.`;
  const message = `${progress}${copyNote(status)}.${racks}${degradedDrainNote(status, batch.brokers)}`;
  return waiting ?? working(message);
}

function claimDeletion(situation: Situation, member: Member, batch: readonly Member[]): Action {
  const claim = oldClaimOf(situation, member);
  assert(claim !== undefined && isOutdated(situation, claim), "only the noted, outdated PVC is deleted");
  assert(member.isDraining && holdsNothing(member), "only the volume of a broker that holds nothing is deleted");
  const says = `Deleted the outdated PVC ${claim.name} of the drained broker ${member.id}.`;
  const size = currentSizeOf(situation);
  const object = claimFor(situation.cluster, member.id, { size });
  // The larger volumes of the batch's other brokers need quota too.
  const others = batch.flatMap((one) => (one === member ? [] : (oldClaimOf(situation, one) ?? [])));
  const reservedBytes = others.reduce((sum, { requested }) => sum + Math.max(0, amount(size) - amount(requested)), 0);
  // The PVC of a temporary broker is the precedent.
  const successor = { object, freedQuota: quotaOf(claim, reservedBytes), hasPrecedent: true };
  // An autoscaler may have removed the free node since the Nodes were read.
  const isPostponed = situation.nodes.isCached === true;
  return { ...deleteClaim(situation.cluster, claim, says), successor, isPostponed };
}

/** What a PVC counts towards ResourceQuotas, without the storage that is reserved for other PVCs. */
function quotaOf({ requested, storageClass }: Claim, reservedBytes: number): Record<string, number> {
  const ofClass = `${storageClass}.storageclass.storage.k8s.io`;
  return {
    persistentvolumeclaims: 1,
    "count/persistentvolumeclaims": 1,
    "requests.storage": amount(requested) - reservedBytes,
    [`${ofClass}/persistentvolumeclaims`]: 1,
    [`${ofClass}/requests.storage`]: amount(requested) - reservedBytes,
  };
}

/** A pod that is not scheduled is the successor. It does not keep the old PVC, and waits for the new one. */
function podDeletion({ cluster, pods }: Situation, member: Member): Action[] {
  assert(member.isDraining && holdsNothing(member), "only the volume of a broker that holds nothing is released");
  const pod = pods.find(({ broker, node, isTerminating }) => broker === member.id && node !== "" && !isTerminating);
  if (pod === undefined) return [];
  const says = `Restarting broker ${member.id} on a new volume.`;
  return [{ kind: "delete", key: `replace ${pod.name}`, object: podIdentity(cluster, pod), says }];
}

/** The drain lasts until the new volumes are accepted, so that an administrator can still delete a wrong one. */
function finishBatch(situation: Situation, members: readonly Member[], batch: Batch): Step {
  const { cluster, outdated } = situation;
  const again = members.find(
    ({ id, replacement }) => outdated.includes(id) && replacement.volume.request === requestOf(cluster),
  );
  if (again !== undefined) return outdatedAgain(situation, claimOfBroker(situation, again.id)!);
  const starting = awaitStart(situation, batch.brokers);
  if (starting !== null) return starting;
  if (!situation.areLocationsKnown) return working(`Waiting for the node and rack of ${listed(members)}.`);
  const keepsSpread = spreadCheckOf(situation, batch);
  const astray = locationsOf(situation).find((at) => batch.brokers.includes(at.broker) && !keepsSpread(at));
  if (astray !== undefined && isReplacementRequested(cluster) && members.every(holdsNothing)) {
    const { name } = claimOfBroker(situation, astray.broker)!;
    const where = batch.rack === null ? "" : ` in rack ${batch.rack}`;
    return blocked(
      `Broker ${astray.broker} has restarted on node ${astray.node}, which lowers the spread. It holds nothing. ` +
        `Cordon that node, make sure that a node is free${where}, and delete PVC ${name} and its pod.`,
    );
  }
  return working(`Moving replicas back to ${listed(members)}.`, { drains: new Map() });
}
