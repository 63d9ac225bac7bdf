import { ignoredKeysOf } from "#contract/ignored-keys.ts";
import { stallText } from "#contract/stalled-moves.ts";
import {
  type BrokerOverview,
  type ClusterOverview,
  NO_PARTITIONS,
  listNames,
  type PartitionHealth as Health,
  vacatedBrokers,
} from "../../../ports/cluster-overview.ts";
import { objectNameOf } from "../../../ports/kubernetes.ts";
import type { ClusterConditionType } from "../../../resources/conditions.ts";
import { configTexts } from "../../../resources/kafka-config.ts";
import { listenersOf } from "../../../specs/broker-json.ts";
import { consoleUrlOf } from "../../../specs/console-settings.ts";
import { type ClusterResource, isPaused } from "../../../specs/custom-resources.ts";
import { namesOf, RECOVER_ANNOTATION, selectorOf } from "../../../specs/naming.ts";
import { protectionOf } from "../../../specs/protection.ts";
import { isExternal } from "../../../specs/services.ts";
import { awaitedStoreOf } from "../../awaited-store.ts";
import { offlineConditionOf } from "../../offline-condition.ts";
import {
  conditionOf,
  conditionsOf,
  type ConditionState,
  type ConditionStates,
  condition,
  hasBeenReady,
  NOT_DECIDING,
} from "../../conditions.ts";
import { intactOf } from "../../damage-condition.ts";
import { exclusionNote } from "../../exclusion-note.ts";
import { heldBy } from "../../reassignment-requests.ts";
import type { Status } from "../../status-writer.ts";
import { isStuck, summaryOf } from "../../summary.ts";
import { pendingDeletionsFieldOf } from "../../topic/deletion-delay.ts";
import { CONFIG_KEY, hasOwnCondition } from "../actions/actions.ts";
import { type ConsoleStatus, securedWithConsole } from "../console/console-status.ts";
import { isRunningDemoted } from "../demotion/blocking-demotion.ts";
import { type DemotionFields, RECONCILED_DEGRADATIONS, withDemotions } from "../demotion/demotion-status.ts";
import { demotionsAppliedOf } from "../demotion/requested-demotions.ts";
import { bootstrapOf } from "../listeners/advertised.ts";
import { type ClusterObserved, activeControllerStatus } from "../observation/cluster-observed.ts";
import type { ClusterFacts } from "../plans/cluster-plan.ts";
import type { RestoreInput } from "../plans/restore-plan.ts";
import { backupReadyOf, backupStatusOf, newerBackupExistsOf } from "./backup-status.ts";
import { balancingFieldOf } from "./balancing-status.ts";
import { stalledDisplacementOf } from "./displaced-broker.ts";
import { fullDisks } from "./full-disks.ts";
import { healingFieldOf, healingOf, withHealing } from "./healing-status.ts";
import { nextStepsFor } from "./lost-broker.ts";
import { isAnyBlocked, isAnyOverdue, missingBrokers } from "./missing-brokers.ts";
import { objectStoreReadyOf } from "./object-store-condition.ts";
import { operatorMemoryOf, startingOf } from "./operator-conditions.ts";
import { type BrokerPod, cannotStart } from "../observation/pods.ts";
import { firstSidecarProblem, podProblem, stalledPodOf, volumeProblem, withPodProblem } from "./pod-problem.ts";
import { recoveryRefusal } from "./recovery-request.ts";
import { resourcesCompleteOf } from "./resources-condition.ts";
import { restoredOf, restoreStatusOf, retentionPausedOf, unrestoredOf } from "./restore-status.ts";
import { securedOf } from "./secured-condition.ts";
import { certificatesOf } from "./security-conditions.ts";
import { withThrottles } from "./throttle-status.ts";
import { versionFieldsOf } from "./version-status.ts";
import { replicasOf, updateRevisionOf } from "../plans/stateful-set-plan.ts";
import { ownerUidOf, volumesOf } from "../plans/storage-plan.ts";
import { nodesRetiredOf, replacementProgressOf, retiringNodesFieldOf } from "../volumes/replacement-status.ts";

const healthOf = (status: ClusterOverview | null): Health => status?.partitions ?? NO_PARTITIONS;

const restoreInputOf = (observed: ClusterObserved): RestoreInput => ({
  ...observed,
  status: activeControllerStatus(observed),
});

/** The first rejected request. Resizing, configuration and demotions have their own conditions. */
function refusalOf({ memory }: ClusterObserved): string | null {
  for (const [key, message] of memory.refusals) {
    if (!hasOwnCondition(key)) return `${key}: ${message}`;
  }
  return null;
}

function unready(observed: ClusterObserved): ConditionState | null {
  const { status } = observed;
  const refusal = refusalOf(observed);
  if (refusal !== null && observed.statefulSet === null && !observed.unread.has("StatefulSet")) {
    return condition(
      "False",
      "ObjectRefused",
      `${refusal}. Correct the cause, such as a resource quota; the operator retries.`,
    );
  }
  const hasNoBrokers = observed.statefulSet === null && !observed.unread.has("StatefulSet");
  if (observed.hold.conditionState !== null && hasNoBrokers) return observed.hold.conditionState;
  if (observed.memory.isPreceded) {
    const message =
      "The objects of a deleted Cluster of this name are being removed, as its deletion policy requires. This " +
      "Cluster starts afterwards.";
    return condition("Unknown", "Starting", message);
  }
  if (status === null) return condition("Unknown", "Starting", "The cluster's controller has not started yet.");
  return inactiveControllerOf(status, observed);
}

/** `Ready` of a Cluster whose controller is not active; null if it is. */
export function inactiveControllerOf(
  status: ClusterOverview,
  observed: Pick<ClusterObserved, "host" | "cluster">,
): ConditionState | null {
  switch (status.condition) {
    case "active":
      return null;
    case "starting":
    // Another operator now runs the controller and writes the status, so this value is never written.
    case "ended":
      return startingOf(observed.host);
    case "storeUnreachable":
      return condition("Unknown", "StoreUnreachable", notTaken(status.reason));
    case "recovering":
      return condition("Unknown", "Recovering", `The cluster's controller is ${status.reason ?? "recovering"}.`);
    case "blocked":
      return lost(status, observed.cluster);
  }
}

function notTaken(reason: string | null): string {
  const says = reason === null ? "" : ` Error: ${reason}`;
  return `The metadata cannot be written to the API server. If a broker stops now, all its partitions stall.${says}`;
}

function lost({ problem, reason }: ClusterOverview, cluster: ClusterResource): ConditionState {
  const name = problem?.kind === "rolledBack" ? "MetadataRolledBack" : "MetadataLost";
  const epoch = problem?.newestReported?.controllerEpoch;
  const says = problem?.reason ?? reason ?? "the cluster's metadata cannot be used";
  const next =
    epoch === undefined
      ? "Start the brokers, so that they report the last metadata they received."
      : `To recover from the brokers' newest metadata, annotate the Cluster with ${RECOVER_ANNOTATION}="${epoch}".`;
  const refusal = recoveryRefusal(cluster, epoch ?? null);
  return condition("False", name, `The controller is halted: ${says}. ${refusal === null ? "" : `${refusal} `}${next}`);
}

/** Reasons of `Ready` while no broker has served yet. */
const STARTING: ReadonlySet<string> = new Set([
  "Starting",
  "BrokersStarting",
  "WaitingForBrokers",
  "WaitingForStore",
  "Resolving",
  "Loading",
]);

function readyOf(observed: ClusterObserved, health: Health): ConditionState {
  const blocker = unready(observed);
  if (blocker !== null) return blocker;
  const { cluster, pods } = observed;
  const status = observed.status!;
  const unrestored = unrestoredOf(restoreInputOf(observed));
  if (unrestored !== null) return { ...unrestored, message: `${unrestored.message}${podProblem(observed)}` };
  if (health.offline.count > 0) return offlineConditionOf(health, { cluster: objectNameOf(cluster) });
  const awaited = awaitedStoreOf(health, { cluster: objectNameOf(cluster) });
  if (awaited !== null) return awaited;
  if (health.underMinIsr.count > 0) {
    return condition("False", "BelowMinIsr", `Below min.insync.replicas: ${listNames(health.underMinIsr)}.`);
  }
  const unfenced = new Set<number>(status.brokers.flatMap(({ id, isFenced }) => (isFenced ? [] : id)));
  const registered = unfenced.size;
  const wanted = cluster.spec.replicas;
  const awaitedCount = wanted - vacatedBrokers(status).filter((id) => id < wanted).length;
  if (!hasBeenReady(cluster) && registered < awaitedCount) {
    return condition(
      "False",
      "BrokersStarting",
      `${registered} of ${wanted} brokers have registered.${podProblem(observed)}`,
    );
  }
  const isUp = (pod: BrokerPod): boolean => pod.isReady || isRunningDemoted(pod, status);
  // The pod of a fenced broker can stay ready. If pods cannot be read, the controller's sessions alone count.
  const serving = pods.filter((pod) => isUp(pod) && unfenced.has(pod.broker));
  const ready = observed.unread.has("Pod") ? registered : serving.length;
  const isNew = !hasBeenReady(cluster) && STARTING.has(conditionOf(cluster, "Ready")?.reason ?? "Starting");
  if (ready === 0 && !isNew) {
    const mayServe = pods.some(({ unreadySidecar }) => unreadySidecar !== undefined);
    const state = mayServe ? "No broker pod is ready." : "No broker is serving clients.";
    return condition("False", "NoBrokerReady", `${state}${podProblem(observed)}`);
  }
  const areKnown = !observed.unread.has("Pod") && !observed.unread.has("StatefulSet");
  const own = areKnown ? ownPods(observed).filter(isUp).length : ready;
  if (!hasBeenReady(cluster) && own < awaitedCount) {
    return condition("False", "BrokersStarting", `${own} of ${wanted} brokers are ready.${podProblem(observed)}`);
  }
  // During a scale-down, the brokers that are leaving still count.
  const total = Math.max(wanted, replicasOf(observed.statefulSet) ?? 0, ready);
  return condition("True", "Serving", `${ready} of ${total} brokers are serving.`);
}

/** Excludes the pods of a just-deleted Cluster of the same name, which still serve but are about to be deleted. */
function ownPods({ cluster, statefulSet, pods }: ClusterObserved): ClusterObserved["pods"] {
  if (statefulSet === null || ownerUidOf(statefulSet) !== cluster.metadata.uid) return [];
  const { uid = null } = statefulSet.metadata;
  return pods.filter((pod) => !pod.isTerminating && (pod.owner === null || pod.owner === uid));
}

/** Reasons that do not resolve automatically. They take precedence over ReplaceRefused. */
const GRAVE: ReadonlySet<string> = new Set(["BrokerUnreachable", "BrokerMissing", "PartitionsOffline"]);

/** A rejected replace-broker annotation is reported together with the problem that it was meant to fix. */
function degradedOf(observed: ClusterObserved, facts: ClusterFacts, health: Health): ConditionState {
  const { replace } = facts;
  const lack = lackOf(observed, facts, health);
  const { message } = facts.deletedClaims;
  const state = lack.status === "False" && message !== null ? condition("True", "ClaimDeleted", message) : lack;
  if (replace.kind !== "refused" || state.status === "Unknown") return state;
  if (state.status === "False") return condition("True", "ReplaceRefused", replace.message);
  const reason = GRAVE.has(state.reason) ? state.reason : "ReplaceRefused";
  return condition("True", reason, `${replace.message} ${state.message}`);
}

function lackOf(observed: ClusterObserved, { replace, storage }: ClusterFacts, health: Health): ConditionState {
  const status = activeControllerStatus(observed);
  if (status === null) return NOT_DECIDING;
  // A scale-down or a volume replacement stops a broker once it is drained. No partition waits for that broker.
  const isRemoved = ({ id, isDraining, replacement }: BrokerOverview): boolean =>
    isDraining && (id >= observed.cluster.spec.replicas || replacement !== undefined) && heldBy(status, id) === 0;
  const silent = status.brokers.filter((broker) => broker.isFenced && !isRemoved(broker));
  // A broker that is shutting down is expected back. The message is about the first one that is not.
  const isPlanned = silent.every(({ isShuttingDown }) => isShuttingDown);
  const first = silent.find(({ isShuttingDown }) => !isShuttingDown) ?? silent[0];
  if (first !== undefined) {
    const pod = observed.pods.find(({ broker }) => broker === first.id);
    const where = pod === undefined ? "it has no pod" : `pod ${pod.name} on ${pod.node === "" ? "no node" : pod.node}`;
    const names = silent.map(({ id }) => id).join(", ");
    const stuck = observed.pods.filter(({ broker }) => silent.some(({ id }) => id === broker)).find(cannotStart);
    if (isPlanned && stuck !== undefined) {
      const says = `Broker ${stuck.broker} was stopped and cannot restart.`;
      return condition("True", "BrokerCannotStart", `${says}${podProblem({ ...observed, pods: [stuck] })}`);
    }
    if (isPlanned) return condition("True", "BrokerRestarting", `Broker ${names} is being restarted.`);
    const steps = nextStepsFor(first, observed, replace.kind === "refused");
    const message = [`Broker ${names} has no controller session (${where}).${podProblem(observed)}`, ...steps].join(
      " ",
    );
    return condition("True", "BrokerUnreachable", message);
  }
  if (health.offline.count > 0)
    return condition("True", "PartitionsOffline", `No leader: ${listNames(health.offline)}.`);
  const full = fullDisks(status, storage.conditionState);
  if (full !== null) return full;
  const intact = replicasIntactOf(observed, health);
  if (intact.status === "False") return { ...intact, status: "True" };
  if (health.lagging.count > 0) {
    return condition("True", "UnderReplicated", `Not in sync: ${listNames(health.lagging)}; brokers are catching up.`);
  }
  const missing = missingBrokers(observed, status);
  if (missing.length > 0) {
    const who = missing.length === 1 ? "1 broker has" : `${missing.length} brokers have`;
    const message = `${who} not registered yet.${podProblem(observed)}`;
    const isOverdue = hasBeenReady(observed.cluster) && isAnyOverdue(observed, missing);
    if (!isOverdue && !isAnyBlocked(observed, missing)) return condition("False", "BrokersStarting", message);
    const name = namesOf(observed.cluster.metadata.name).statefulSet;
    const next = `Check pod ${name}-${missing.join(`, ${name}-`)}, and the Events of StatefulSet ${name}.`;
    return condition("True", "BrokerMissing", `${message} ${next}`);
  }
  const keyless = status.brokers.flatMap(({ id, lacksOauthKeys }) => (lacksOauthKeys === true ? [id] : []));
  if (keyless.length > 0) {
    const message =
      `Broker ${keyless.join(", ")} has no key of an OAuth issuer, so clients with its tokens cannot authenticate ` +
      "there. The broker's log says why the keys cannot be fetched.";
    return condition("True", "OAuthKeysMissing", message);
  }
  const sidecar = firstSidecarProblem(observed.pods);
  if (sidecar !== undefined) {
    return condition("True", "SidecarFailing", `${sidecar} The pod is not ready until you fix or remove the sidecar.`);
  }
  return condition("False", "AllWell", "All brokers are running and in sync.");
}

function progressingOf(observed: ClusterObserved, facts: ClusterFacts, health: Health): ConditionState {
  const { roll, rollFailure, scale, storage, advertised } = facts;
  if (isPaused(observed.cluster))
    return condition("False", "Paused", "Reconciliation is paused; see ReconciliationPaused.");
  if (observed.hold.conditionState !== null) return observed.hold.conditionState;
  const refusal = refusalOf(observed);
  if (refusal !== null) {
    return condition(
      "False",
      "ObjectRefused",
      `${refusal}. Correct the cause, such as a resource quota; the operator retries.`,
    );
  }
  if (rollFailure !== null) {
    const message =
      `${rollFailure} The operator restored the previous pod template, so no other broker uses the failed one. ` +
      "Correct the Cluster to start a new roll.";
    return condition("False", "RollFailed", message);
  }
  if (advertised.waiting.length > 0) {
    const isNew = facts.served === observed.cluster;
    const next = isNew ? "brokers start when it has one" : "the listeners stay unchanged until it has one";
    const message = `Service ${advertised.waiting.join(", ")} has no address yet; ${next}.`;
    return condition("False", "WaitingForAddress", message);
  }
  if (facts.awaitsRoutes) {
    const message = "New brokers and changed listeners wait until a Gateway accepts their TLSRoutes; see RoutesReady.";
    return condition("False", "WaitingForRoute", message);
  }
  if (!facts.isCertified) {
    const next = facts.served === observed.cluster ? "brokers start" : "listeners change";
    return condition("False", "WaitingForCertificate", `A listener has no certificate yet; ${next} when it has one.`);
  }
  const replacing = replacementProgressOf(facts);
  if (replacing !== null) return replacing;
  // A StatefulSet gets a new generation by scaling too, which is not a roll.
  const scaling = scale.conditionState && withPodProblem(scale.conditionState, observed);
  if (scaling !== null && updateRevisionOf(observed.statefulSet) === null) return scaling;
  if (roll.kind === "wait") {
    const { reason, needsAdministrator = false } = roll;
    const awaited = reason === "WaitingForBroker" ? observed.pods.filter(cannotStart) : [];
    const message = `${roll.message}${awaited.map((pod) => volumeProblem(observed, pod)).find(Boolean) ?? ""}`;
    return { ...condition(reason === "Rolling" ? "True" : "False", reason, message), needsAdministrator };
  }
  if (roll.kind === "replace") return condition("True", "Rolling", roll.message);
  if (facts.hasOldTemplate) return condition("True", "Rolling", "A rolling restart of the brokers is about to start.");
  if (scaling !== null) return scaling;
  if (storage.conditionState.status === "False" && storage.conditionState.reason === "Resizing") {
    return condition("True", "Resizing", storage.conditionState.message);
  }
  if (health.stalls.length > 0) return condition("False", "ReassignmentBlocked", stallText(health.stalls));
  if (health.reassigning > 0) {
    return condition("True", "Reassigning", `${health.reassigning} partitions are being reassigned.`);
  }
  if (!hasBeenReady(observed.cluster) && observed.status?.condition !== "blocked") {
    return condition("True", "Creating", `Brokers are starting.${podProblem(observed)}`);
  }
  if (observed.waitsFor !== null) {
    const message =
      `Waiting for Cluster ${observed.waitsFor} to roll to the operator's image first. If that Cluster is stuck, ` +
      "fix or pause it, or set spec.image in this Cluster.";
    return condition("False", "WaitingForOtherClusters", message);
  }
  const stuck = [configOf(observed, facts), storage.conditionState, facts.rack.conditionState].find(isStuck);
  if (stuck !== undefined) return { ...stuck, status: "False" };
  // Only the controller knows whether a drain or a reassignment is in progress.
  if (activeControllerStatus(observed) === null) return NOT_DECIDING;
  return condition("False", "UpToDate", "The cluster matches its spec.");
}

function replicatedOf(observed: ClusterObserved, health: Health): ConditionState {
  const { notWhole, count } = health;
  if (activeControllerStatus(observed) === null) return NOT_DECIDING;
  if (notWhole.count > 0)
    return condition("False", "UnderReplicated", `Not in sync: ${listNames(notWhole)}.${exclusionNote(health)}`);
  return condition("True", "InSync", `Every replica of ${count} partitions is in sync.`);
}

function replicasIntactOf(observed: ClusterObserved, health: Health): ConditionState {
  if (activeControllerStatus(observed) === null) return NOT_DECIDING;
  const { namespace = "", name } = observed.cluster.metadata;
  return intactOf(health, { cluster: { namespace, name }, prefix: "" });
}

function configOf(observed: ClusterObserved, facts: ClusterFacts): ConditionState {
  const { conditionState: held } = observed.hold;
  if (held !== null) return condition("False", held.reason, "The spec is not applied; see Progressing.");
  const { problems } = facts.accepted;
  if (problems.length > 0) {
    const message = `${problems.join("; ")}. Correct spec.config; until then the last valid value applies.`;
    return condition("False", "InvalidConfig", message);
  }
  const refusal = observed.memory.refusals.get(CONFIG_KEY);
  if (refusal !== undefined) return condition("False", "ConfigRefused", `${refusal}. Correct spec.config.`);
  if (facts.rollFailure !== null)
    return condition("False", "RollFailed", "The last change is not applied; see Progressing.");
  if (activeControllerStatus(observed) === null)
    return condition("Unknown", "NotDeciding", "The controller is not active.");
  if (facts.configChanges > 0)
    return condition("False", "Applying", "The configuration is being applied to running brokers.");
  if (facts.roll.kind !== "upToDate" || facts.hasOldTemplate)
    return condition("False", "Rolling", "Each broker applies the configuration when it restarts.");
  const ignored = ignoredKeysOf(configTexts(observed.cluster.spec.config));
  if (ignored.length > 0) {
    const message = `These keys have no effect and can be removed: ${ignored.join(", ")}. All other keys are applied.`;
    return condition("True", "AppliedWithIgnoredKeys", message);
  }
  return condition("True", "Applied", "Every broker runs with this configuration.");
}

/** `console` and `mirroring` are null for a Cluster without them. */
export type StatusFacts = ClusterFacts & {
  readonly console: ConsoleStatus | null;
  readonly mirroring: ConditionState | null;
  readonly demotions: DemotionFields;
};

function clusterConditionStates(observed: ClusterObserved, facts: StatusFacts): ConditionStates<ClusterConditionType> {
  const health = healthOf(activeControllerStatus(observed));
  const certificates = [...observed.certificates.states, facts.console?.certificate ?? []].flat();
  const secured = securedOf(observed.hold.running, protectionOf(observed.cluster), {
    isHeld: observed.hold.conditionState !== null,
  });
  const paused = isPaused(observed.cluster)
    ? condition(
        "True",
        "Annotated",
        "The operator changes nothing until the annotation is removed. Leader elections continue.",
      )
    : condition("False", "NotPaused", "The operator is reconciling the Cluster.");
  const status = activeControllerStatus(observed);
  const objectStore = objectStoreReadyOf(observed.cluster, status);
  const backup = backupReadyOf(observed.cluster, status);
  const newerBackup = newerBackupExistsOf(observed.cluster, status);
  const restored = restoredOf(restoreInputOf(observed));
  const retention = retentionPausedOf(observed.cluster, status);
  const healing = healingOf(status, facts.replace);
  const resources = resourcesCompleteOf(observed.cluster.spec);
  const nodesRetired = nodesRetiredOf(observed, facts.replacement);
  const demotionsApplied = demotionsAppliedOf(observed);
  const deleted = facts.deletedClaims.message;
  const states = {
    Ready: readyOf(observed, health),
    Progressing: progressingOf(observed, facts, health),
    Degraded: withDemotions(withHealing(degradedOf(observed, facts, health), healing), facts.demotions),
    Healing: healing,
    FullyReplicated: replicatedOf(observed, health),
    ReplicasIntact: replicasIntactOf(observed, health),
    ConfigApplied: configOf(observed, facts),
    StorageResized: deleted === null ? facts.storage.conditionState : condition("False", "ClaimDeleted", deleted),
    ...(nodesRetired && { NodesRetired: nodesRetired }),
    ...(demotionsApplied && { DemotionsApplied: demotionsApplied }),
    RacksKnown: facts.rack.conditionState,
    ReplicasSpread: facts.spread.conditionState,
    CertificatesValid: certificatesOf(certificates, observed.nowMs),
    Secured: securedWithConsole(secured, facts.console?.running ?? null),
    ...(facts.console && { ConsoleReady: facts.console.ready }),
    ...(facts.mirroring && { Mirroring: facts.mirroring }),
    ...(facts.routes.conditionState && { RoutesReady: facts.routes.conditionState }),
    ...(objectStore && { ObjectStoreReady: objectStore }),
    ...(backup && { BackupReady: backup }),
    ...(newerBackup && { NewerBackupExists: newerBackup }),
    ...(restored && { Restored: restored }),
    ...(retention && { RetentionPaused: retention }),
    ...(resources && { ResourcesComplete: resources }),
    OperatorMemorySufficient: operatorMemoryOf(observed.host),
    ReconciliationPaused: paused,
  };
  const shown = withThrottles(states, status, observed.cluster.spec);
  const open = [
    observed.hold.conditionState,
    stalledDisplacementOf(observed),
    ...openOf(shown, observed.cluster),
    stalledPodOf(observed, facts.replace),
  ];
  return { ...shown, ...summaryOf(shown.Ready, open) };
}

/** The problems and pending changes of a serving Cluster, most important first. */
function openOf(
  states: Readonly<Record<string, ConditionState | undefined>>,
  { spec }: ClusterResource,
): (ConditionState | null)[] {
  const unless = (type: string, isSettled: (conditionState: ConditionState) => boolean): ConditionState | null => {
    const conditionState = states[type];
    return conditionState === undefined || isSettled(conditionState) ? null : conditionState;
  };
  return [
    unless("Degraded", ({ status, reason }) => status !== "True" || RECONCILED_DEGRADATIONS.has(reason)),
    unless("ReplicasIntact", ({ status }) => status !== "False"),
    // Missing names are not reported as a problem here, because clients may have hostname verification turned off.
    unless("CertificatesValid", ({ status, reason }) => status === "True" || reason === "NamesMissing"),
    // Released versions stored the keys of tiering without effect, so NotConfigured does not fail such a Cluster.
    unless("ObjectStoreReady", ({ status, reason }) => status !== "False" || reason === "NotConfigured"),
    unless("RoutesReady", ({ status }) => status === "True"),
    unless("Progressing", ({ reason }) => reason === "UpToDate"),
    unless("ConfigApplied", ({ status }) => status === "True"),
    unless("DemotionsApplied", ({ status }) => status === "True"),
    unless("StorageResized", ({ status }) => status === "True"),
    unless("RacksKnown", ({ status }) => status === "True"),
    // Only moves in progress are reported here: a Cluster may deliberately have fewer nodes than replicas per
    // partition.
    unless("ReplicasSpread", ({ reason }) => reason !== "MovingApart"),
    // A roll that brings the store to the brokers says more than the wait for it.
    unless("ObjectStoreReady", ({ status }) => status !== "Unknown"),
    unless("Restored", ({ status }) => status !== "False"),
    unless("BackupReady", ({ status }) => status !== "False"),
    unless("ConsoleReady", ({ status }) => status === "True"),
    unless("Mirroring", ({ status, reason }) => status === "True" || reason === "Promoted" || !spec.mirror),
  ];
}

export function clusterStatus(observed: ClusterObserved, facts: StatusFacts, now: string): Status {
  const { cluster, pods } = observed;
  const status = activeControllerStatus(observed);
  const health = healthOf(status);
  const { generation = 0 } = cluster.metadata;
  const selector = Object.entries(selectorOf(cluster.metadata.name)).map(([key, value]) => `${key}=${value}`);
  const listeners = listenersOf(facts.served);
  const bootstraps = listeners.flatMap((listener) => {
    const bootstrap = bootstrapOf(cluster, listener, observed);
    return bootstrap === null ? [] : [{ name: listener.name, bootstrap }];
  });
  const counts =
    status === null
      ? keptCounts(cluster)
      : {
          clusterId: status.clusterId,
          topics: status.topicCount,
          partitions: health.count,
          underReplicatedPartitions: health.underReplicated.count,
          offlinePartitions: health.offline.count,
          minimumReplicas: Math.max(0, ...health.factors),
          ...progressOf(facts, health),
          ...healingFieldOf(status.healing),
          ...facts.demotions,
          ...balancingFieldOf(status.balancing),
          ...pendingDeletionsFieldOf(cluster, status.pendingDeletions),
        };
  const internal = listeners.find((listener) => !isExternal(listener));
  const bootstrap = bootstraps.find(({ name }) => name === internal?.name) ?? bootstraps[0];
  const backup = backupStatusOf(cluster, { status, nowMs: observed.nowMs });
  const restore = restoreStatusOf(cluster, status);
  const states = clusterConditionStates(observed, facts);
  return {
    observedGeneration: generation,
    initialized: hasBeenReady(cluster) || states.Ready.status === "True",
    ...versionFieldsOf(observed),
    ...(observed.memory.security === null ? kept(cluster, ["security"]) : { security: observed.memory.security }),
    ...(observed.unread.has("Pod") ? keptPods(cluster) : podCounts(pods)),
    ...(observed.unread.has("PersistentVolumeClaim")
      ? kept(cluster, ["storage"])
      : { storage: volumesOf(observed.claims) }),
    ...retiringNodesFieldOf(observed),
    selector: selector.join(","),
    ...(bootstrap === undefined ? {} : { bootstrap: bootstrap.bootstrap }),
    listeners: bootstraps,
    ...(facts.console?.running ? { console: { url: consoleUrlOf(facts.console.running) } } : {}),
    ...(backup && { backup }),
    ...(restore && { restore }),
    ...counts,
    conditions: conditionsOf(states, {
      cluster: objectNameOf(cluster),
      previous: cluster.status?.conditions ?? [],
      generation,
      now,
    }),
  };
}

const podCounts = (pods: ClusterObserved["pods"]): Record<string, unknown> => ({
  replicas: pods.length,
  readyReplicas: pods.filter((pod) => pod.isReady).length,
});

const COUNTS = [
  "clusterId",
  "topics",
  "partitions",
  "underReplicatedPartitions",
  "offlinePartitions",
  "minimumReplicas",
  "pendingTopicDeletions",
  "demotedBrokers",
];
const keptPods = (cluster: ClusterResource): Record<string, unknown> => kept(cluster, ["replicas", "readyReplicas"]);
const keptCounts = (cluster: ClusterResource): Record<string, unknown> => kept(cluster, COUNTS);

/** The counts from the stored status, for use while the controller cannot provide them. */
function kept({ status }: ClusterResource, names: readonly string[]): Record<string, unknown> {
  return Object.fromEntries(names.flatMap((name) => (status?.[name] === undefined ? [] : [[name, status[name]]])));
}

function progressOf(facts: ClusterFacts, { reassigning: moving, bytesLeft }: Health): object {
  const state = replacementProgressOf(facts) ?? facts.scale.conditionState;
  if (moving === 0 && state === null) return {};
  const message = state?.message ?? `${moving} partitions are being reassigned.`;
  return {
    progress: { moving, ...(bytesLeft === null ? {} : { bytesLeft }), ...facts.replacement.remaining, message },
  };
}
