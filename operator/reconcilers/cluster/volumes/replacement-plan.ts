import { stallText } from "#contract/stalled-moves.ts";
import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import { isPaused } from "../../../specs/custom-resources.ts";
import { RETIRE_ANNOTATION } from "../../../specs/naming.ts";
import type { ConditionState } from "../../conditions.ts";
import { isStuck } from "../../summary.ts";
import type { Action } from "../actions/actions.ts";
import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";
import { copyNote, type ReplacementScale } from "../plans/scale-plan.ts";
import { presentReplicasOf } from "../plans/stateful-set-plan.ts";
import type { Claim } from "../plans/storage-plan.ts";
import {
  awaitBrokers,
  awaitDemotions,
  awaitFit,
  continueBatch,
  drainsOf,
  hasDemoted,
  hasPausedCopy,
  type Member,
  startBatch,
} from "./batch-plan.ts";
import { missingNodesNote, sizeOf } from "./capacity.ts";
import { brokerOfClaim, isOutdated, retiredNodesOf, temporaryClaims } from "./outdated-volumes.ts";
import { placeholderNote, withPlaceholder } from "./placeholder-plan.ts";
import { blocked, type Situation, type Step, working } from "./replacement-step.ts";
import {
  adoptionActions,
  brokerCountOf,
  hasUnusableBrokers,
  removeTemporaryBrokers,
  resumeReplacement,
} from "./temporary-brokers.ts";

export interface ReplacementPlan {
  /** The number of brokers that should run, including temporary ones. */
  readonly brokers: number;
  readonly outdated: readonly Claim[];
  readonly actions: readonly Action[];
  /** Both are null unless a replacement is in progress. */
  readonly scale: ReplacementScale | null;
  readonly conditionState: ConditionState | null;
  readonly placeholder?: Step["placeholder"];
  readonly nextClaim?: Step["nextClaim"];
  readonly awaitsDemotion?: boolean;
  /** Fields of `status.progress`. */
  readonly remaining?: { readonly outdatedVolumes: number; readonly outdatedBytes: number };
}

/**
 * Replaces healthy volumes (docs/adr/0075): adds temporary brokers, and then, for one broker or node at a time, drains
 * it, deletes its volumes, and waits until its replicas are back. Every step follows from the PVCs and the controller's
 * metadata, so any operator can continue.
 */
export function planReplacement(
  observed: ClusterObserved,
  { wasLevelling, areLocationsKnown }: { wasLevelling: boolean; areLocationsKnown: boolean },
): ReplacementPlan {
  const { cluster, claims } = observed;
  const { replicas } = cluster.spec;
  const status = activeControllerStatus(observed);
  const outdated = claims.filter((claim) => !claim.isPending && isOutdated(observed, claim));
  const ids = outdated.map((claim) => brokerOfClaim(cluster, claim)).filter((id) => id >= 0 && id < replicas);
  const temporaryCount = temporaryClaims(observed).length;
  const idle = { brokers: replicas, outdated, actions: adoptionActions(observed), scale: null, conditionState: null };
  const hasStarted = temporaryCount > 0 || status?.brokers.some(({ replacement }) => replacement) === true;
  const isScaling =
    (wasLevelling && !hasDemoted(status, ids) && !hasPausedCopy(status, ids)) ||
    (presentReplicasOf(observed) ?? replicas) !== replicas ||
    status?.brokers.some(({ id }) => id >= replicas) === true;
  if (!hasStarted && (isScaling || (ids.length === 0 && unreadableNodes(observed) === null))) return idle;
  const brokers = brokerCountOf(observed);
  // Only `removeTemporaryBrokers` lowers the number of brokers.
  const kept = Math.max(brokers, presentReplicasOf(observed) ?? 0, ...(status?.brokers ?? []).map(({ id }) => id + 1));
  if (status === null) {
    const waiting = working("The volume replacement waits for the controller; see Ready.", { placeholder: "keep" });
    return { ...idle, brokers: kept, ...waiting };
  }
  const regular = status.brokers.filter(({ id }) => id < replicas);
  const nodesMin = new Set(regular.map(({ node }) => node)).size;
  const members = status.brokers.filter((broker): broker is Member => broker.replacement?.volume !== undefined);
  const situation = { ...observed, status, outdated: ids, brokers, nodesMin, areLocationsKnown };
  const step = withPlaceholder(situation, nextStep(situation, members));
  const doing = isPaused(cluster) ? "The Cluster is paused." : step.conditionState.message;
  const message = `${doing}${missingNodesNote(observed)}${placeholderNote(observed, step)}`;
  return {
    brokers: step.brokers ?? kept,
    outdated,
    actions: [...idle.actions, ...(step.actions ?? [])],
    scale: { temporaryCount, drains: step.drains ?? drainsOf(members) },
    conditionState: {
      ...step.conditionState,
      message: ids.length === 0 ? message : `${ids.length} of ${replicas} volumes remain to be replaced. ${message}`,
    },
    placeholder: step.placeholder,
    nextClaim: step.nextClaim,
    awaitsDemotion: step.awaitsDemotion === true,
    remaining: { outdatedVolumes: ids.length, outdatedBytes: roundedSizeOf(status, ids) },
  };
}

function nextStep(situation: Situation, members: readonly Member[]): Step {
  const { cluster, status, outdated } = situation;
  const unreadable = unreadableNodes(situation);
  if (members.length > 0) return unreadable ?? continueBatch(situation, members);
  const extra = status.brokers.filter(({ id }) => id >= cluster.spec.replicas);
  if (extra.some(({ isDraining }) => isDraining)) return continueRemoval(situation);
  if (unreadable !== null) return unreadable;
  // Moves onto a demoted or full broker stall until its drain retargets them, so that drain must not wait for moves.
  const moves = hasPausedCopy(status, outdated) ? null : awaitMoves(status);
  const unsettled = hasDemoted(status, outdated) ? null : (awaitDemotions(situation) ?? moves);
  const waiting = awaitBrokers(situation) ?? unsettled;
  if (outdated.length > 0 && !hasUnusableBrokers(situation)) return waiting ?? startBatch(situation);
  const areNeeded = extra.some(({ assigned }) => assigned > 0);
  return (areNeeded ? waiting : null) ?? removeTemporaryBrokers(situation);
}

/** A removal that has started completes, even if there is new work, unless the replicas need new volumes. */
function continueRemoval(situation: Situation): Step {
  const { status, outdated } = situation;
  const lacksSpace =
    status.stalledMoves?.some(({ reason }) => reason === "NoDiskSpace") === true || hasPausedCopy(status, outdated);
  const needsVolumes = lacksSpace && outdated.length > 0 && unreadableNodes(situation) === null;
  const obstacle = removalObstacleOf(situation) ?? (needsVolumes ? awaitFit(situation, outdated) : null);
  if (obstacle !== null) return { ...removeTemporaryBrokers(situation), conditionState: obstacle.conditionState };
  return (needsVolumes ? resumeReplacement(situation) : null) ?? removeTemporaryBrokers(situation);
}

/** Why the regular brokers cannot take the replicas of the temporary brokers. */
function removalObstacleOf(situation: Situation): Step | null {
  const waiting = awaitBrokers(situation);
  if (waiting !== null && isStuck(waiting.conditionState)) return waiting;
  const isStalled = situation.status.stalledMoves?.some(({ blocksDrain }) => blocksDrain) === true;
  return isStalled ? awaitDemotions(situation) : null;
}

/** Null once the replicas of the previous batch are back. */
function awaitMoves(status: ClusterOverview): Step | null {
  const { stalls, reassigning } = status.partitions;
  if (stalls.length > 0) return blocked(stallText(stalls));
  if (reassigning === 0 && status.hasPendingReturns !== true) return null;
  const queued = status.healing?.returning?.reduce((sum, { replicas }) => sum + replicas, 0) ?? 0;
  const returns = queued === 0 ? "" : `, ${queued} replicas have yet to move back`;
  return working(`Waiting for reassignments: ${reassigning} are running${returns}${copyNote(status)}.`);
}

/** Without the Nodes, it is unknown which volumes are retired, so everything stays as it is. */
function unreadableNodes({ cluster, nodes: { failure } }: ClusterObserved): Step | null {
  const isRetiring = retiredNodesOf(cluster).length > 0;
  if (failure === null || (failure.status === 403 && !isRetiring)) return null;
  const message = `A Node or PersistentVolume cannot be read: ${failure.message}.`;
  if (failure.status !== 403) return working(`${message} The operator retries.`);
  return blocked(`${message} ${RETIRE_ANNOTATION} requires rbac.lostVolumes: true in the chart's values.`);
}

/** Rounded, so that producers do not cause a status write at every reconcile. */
const roundedSizeOf = (status: ClusterOverview, brokers: readonly number[]): number =>
  Math.round(Number(brokers.reduce((sum, id) => sum + (sizeOf(status, id) ?? 0), 0).toPrecision(2)));
