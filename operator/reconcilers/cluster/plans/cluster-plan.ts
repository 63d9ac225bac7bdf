import { dataOf, type KubernetesObject } from "../../../ports/kubernetes.ts";
import { configKeyOf, configMapOf, listenersOf } from "../../../specs/broker-json.ts";
import type { SpecContext } from "../../../specs/context.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import { endpointsOf } from "../../../specs/listener-endpoints.ts";
import { isEphemeral, minSizeOf } from "../../../specs/stateful-set.ts";
import { hasRoutes } from "../../../specs/tls-routes.ts";
import { conditionOf } from "../../conditions.ts";
import { type Action, apply, ask, RECREATION_KEY, resizeKey } from "../actions/actions.ts";
import { type Advertised, advertisedOf, brokersWithStaleAddress } from "../listeners/advertised.ts";
import { planAutomaticReplace } from "./automatic-replace-plan.ts";
import { type BudgetInput, type BudgetPlan, planBudget } from "./budget-plan.ts";
import {
  configActions,
  objectActions,
  outsideServiceActions,
  podLabelActions,
  recreationAction,
  replaceActions,
  resizeActions,
  rollActions,
  scaleActions,
  storageActions,
  unwantedObjectActions,
} from "../actions/cluster-actions.ts";
import { type AcceptedConfig, acceptConfig, planDynamicConfig } from "../cluster-config.ts";
import { certificateActions } from "../actions/certificate-actions.ts";
import { type ClusterObserved, activeControllerStatus } from "../observation/cluster-observed.ts";
import { isRunningDemoted } from "../demotion/blocking-demotion.ts";
import { demotionActions } from "../demotion/requested-demotions.ts";
import { currentSizeOf, sizeLimitFieldOf } from "./current-size.ts";
import { appliedImage } from "./default-image.ts";
import { frozenClaims, withGrowth } from "./growth-plan.ts";
import { heldActions } from "./hold-plan.ts";
import { planMissingClaims, withRecoveryFirst } from "./missing-claims.ts";
import { isBrokerRestarting, isPlacingBroker } from "./node-contention.ts";
import { retentionActions } from "./retained-objects.ts";
import { brokersWithNewAddresses } from "../listeners/new-addresses.ts";
import { outsideServicesOf } from "../listeners/outside-services.ts";
import { areLocationsKnown, planRacks, type RackPlan } from "./rack-plan.ts";
import { planReplace, type ReplacePlan } from "./replace-plan.ts";
import { keptRestoreOf, restoreActions, withRestore } from "./restore-plan.ts";
import { planRoll, type RollPlan } from "./roll-plan.ts";
import { planRoutes, type RoutePlan, routableBrokers, routeActions } from "./route-plan.ts";
import { planScale, type ScalePlan } from "./scale-plan.ts";
import { servedCluster } from "../listeners/served-listeners.ts";
import { withUnreadyEndpoints } from "../listeners/unready-endpoints.ts";
import { planSpread, type SpreadPlan, schedulableBrokers } from "./spread-plan.ts";
import {
  changesScheduling,
  claimTemplateOf,
  configHashOf,
  desiredClaimTemplateOf,
  failureOf,
  hasFixedUser,
  hasOldTemplate,
  kubectlRestartOf,
  planStatefulSet,
  presentReplicasOf,
  previousTemplateOf,
  replacedOf,
  replicasOf,
  templateOf,
  updateRevisionOf,
  withCertificateOf,
} from "./stateful-set-plan.ts";
import { isTemplateOld, planStorage, type StoragePlan } from "./storage-plan.ts";
import { withoutEarlyServices } from "../security/exposure-hold.ts";
import { keptSourcesOf } from "../security/kept-sources.ts";
import { areServedListenersWeaker, canRevertRoll } from "../security/weaker-template.ts";
import { storageConditionOf } from "../status/storage-condition.ts";
import { heldSizeOf } from "../volumes/capacity.ts";
import { type DeletedClaims, deletedClaimsOf } from "../volumes/deleted-claims.ts";
import {
  brokersAwaitingNodes,
  brokersAwaitingVolumes,
  retirementHolds,
  unusedClaims,
} from "../volumes/outdated-volumes.ts";
import { placeholderActions } from "../volumes/placeholder-plan.ts";
import { planReplacement, type ReplacementPlan } from "../volumes/replacement-plan.ts";
import { spreadDuring } from "../volumes/replacement-status.ts";
import { startableBrokers } from "../volumes/temporary-brokers.ts";

export interface ClusterPlan {
  readonly actions: readonly Action[];
  readonly facts: ClusterFacts;
}

/** The facts from which conditions are derived. */
export interface ClusterFacts {
  readonly accepted: AcceptedConfig;
  /** Advertised addresses of the desired listeners. */
  readonly advertised: Advertised;
  /** Every desired listener has its certificate, if it needs one. */
  readonly isCertified: boolean;
  /** The Cluster, but with the listeners that its brokers currently serve instead of the desired ones. */
  readonly served: ClusterResource;
  readonly routes: RoutePlan;
  /** New brokers or changed listeners wait until a Gateway accepts their routes. */
  readonly awaitsRoutes: boolean;
  readonly roll: RollPlan;
  /** The observed StatefulSet does not have the desired template yet: a roll is about to start. */
  readonly hasOldTemplate: boolean;
  /** Why the desired template is not applied. */
  readonly rollFailure: string | null;
  readonly scale: ScalePlan;
  readonly storage: StoragePlan;
  /** The replacement of lost volumes. */
  readonly replace: ReplacePlan;
  /** The planned replacement of healthy volumes. */
  readonly replacement: ReplacementPlan;
  readonly deletedClaims: DeletedClaims;
  readonly rack: RackPlan;
  readonly spread: SpreadPlan;
  /** See `brokersWithNewAddresses`. */
  readonly newAddresses: readonly number[];
  /** Number of dynamic configuration changes that are not applied yet. */
  readonly configChanges: number;
}

export function planCluster(observed: ClusterObserved): ClusterPlan {
  const { cluster, statefulSet } = observed;
  const status = activeControllerStatus(observed);
  const rack = planRacks(observed);
  const { scale, replacement } = scaleOf(observed, rack);
  const present = presentReplicasOf(observed) ?? 0;
  const brokers = Math.max(cluster.spec.replicas, present, scale.replicas);
  const { wanted, served, advertised, startable, ...listenerFacts } = effectiveListeners(observed, brokers);
  const accepted = acceptConfig(cluster, observed.configMap);
  const context = withCertificateOf(statefulSet, status, {
    cluster: withRestore(served, keptRestoreOf({ ...observed, status })),
    brokerImage: brokerImageOf(observed),
    operatorNamespace: observed.settings.namespace,
    clusterId: "",
    config: accepted.config,
    replicas: Math.min(scale.replicas, isBrokerRestarting(observed) ? present : Math.max(startable, present)),
    volumeSize: currentSizeOf(observed),
    hasPlatformUser: observed.settings.brokerUser === "platform" && !hasFixedUser(statefulSet, observed.pods),
    kubectlRestart: kubectlRestartOf(statefulSet, observed.pods),
    hasCertificate: observed.hasCertificate,
    advertised: advertised.byListener,
  });
  const deletedClaims = deletedClaimsOf(observed);
  const roll = rollOf(observed, advertised, deletedClaims);
  const replace = replaceOf(observed);
  const grown = withGrowth(observed, storageOf(observed, { brokers, replacement, context }));
  const storage = withRecoveryFirst(observed, grown, context.replicas);
  const desired = planStatefulSet(context, statefulSet, {
    isProven: observed.pods.some((pod) => pod.isReady && pod.revision === updateRevisionOf(statefulSet)),
    rollback: roll.kind === "rollback" ? roll.message : null,
    replaced: replace.kind === "note" ? replace.note : replacedOf(statefulSet),
  });
  const dynamic = planDynamicConfig(accepted.config, { configMap: observed.configMap, status });
  const facts: ClusterFacts = {
    accepted,
    advertised: wanted,
    ...listenerFacts,
    served,
    roll,
    hasOldTemplate: hasOldTemplate(statefulSet, context),
    rollFailure: roll.kind === "rollback" ? roll.message : failureOf(statefulSet, context),
    scale,
    storage,
    replace,
    replacement,
    deletedClaims,
    rack,
    spread: spreadDuring(replacement, planSpread(cluster.spec, status, observed.sharing)),
    newAddresses: brokersWithNewAddresses(observed),
    configChanges: dynamic.changes.length,
  };
  return { actions: actionsOf(observed, facts, { context, desired, dynamic, brokers }), facts };
}

interface Desired {
  readonly context: SpecContext;
  /** The StatefulSet. */
  readonly desired: KubernetesObject;
  readonly dynamic: ReturnType<typeof planDynamicConfig>;
  /** The brokers below this id need addresses. */
  readonly brokers: number;
}

function actionsOf(
  observed: ClusterObserved,
  facts: ClusterFacts,
  { context, desired, dynamic, brokers }: Desired,
): Action[] {
  const { cluster, statefulSet } = observed;
  const { served, storage, scale, replace, roll } = facts;
  const status = activeControllerStatus(observed);
  const outside = outsideServicesOf(new Set([cluster, served]), brokers);
  const isFrozen = statefulSet?.metadata.deletionTimestamp !== undefined || areServedListenersWeaker(observed, served);
  const budget = budgetOf(observed, facts);
  const { recoveries, additions } = planMissingClaims(observed, context.replicas);
  const successor = (): KubernetesObject =>
    planStatefulSet(context, null, { isProven: false, rollback: null, replaced: null });
  const isRecreated = storage.isRemade && statefulSet !== null && !isFrozen;
  const isNodeContested = !isFrozen && isPlacingBroker(observed, facts.replacement, context);
  const isTlsOnly = context.hasCertificate && !observed.pods.some((pod) => pod.lacksCertificate);
  // While new brokers wait, the number of replicas comes from the cache. A stale number would remove running brokers.
  const ifVersion = context.replicas < scale.replicas ? statefulSet?.metadata.resourceVersion : undefined;
  const actions: Action[] = [
    ...objectActions(context, budget, keptSourcesOf(served, observed)),
    ...outsideServiceActions(withoutEarlyServices(outside, observed), observed.services),
    ...routeActions(observed, facts.routes, { served, brokers }),
    apply(configMapOf(context, { ownedKeys: dynamic.ownedKeys, kept: keptVersions(observed), isTlsOnly })),
    ...certificateActions(observed),
    ...unwantedObjectActions(observed, { served, outside, budget }),
    ...additions,
    // A replacement deletes only the PVC that it has noted, so it would never end after a note from a stale cache.
    ...(isFrozen
      ? []
      : [{ ...apply(desired), ifVersion, ...(replace.kind === "note" && { needsCurrentClaims: true }) }]),
    ...podLabelActions(observed),
    ...retentionActions(observed),
    ...storageActions(observed, storage),
    ...(isRecreated ? [recreationAction(statefulSet, successor(), storage.size)] : []),
    ...configActions(dynamic.changes),
    ...demotionActions(observed),
    ...restoreActions({ ...observed, status }),
    ...placementActions(facts),
    ...scaleActions(observed, scale),
    ...replaceActions(observed, replace),
    ...facts.replacement.actions,
    ...(budget.mayRestart && !isNodeContested ? rollActions(observed, roll) : []),
    // Last, because a rejected StatefulSet ends the reconcile.
    ...placeholderActions(observed, context, facts.replacement),
  ];
  const isHeld = observed.hold.conditionState !== null;
  const allowed = isHeld ? heldActions(actions, observed, context) : actions;
  // Disks keep filling while the spec is not applied, or while the API server rejects another object.
  const growth = storage.growth === undefined ? [] : resizeActions(cluster, storage);
  return [
    ...observed.hold.recordActions,
    ...(isHeld ? [] : recoveries),
    ...growth,
    ...withUnreadyEndpoints(allowed, observed.pods, status),
  ];
}

/** Pods may change their nodes during a roll, so replicas are moved apart only while no broker restarts. */
function placementActions({ rack, spread, roll }: ClusterFacts): Action[] {
  if (rack.request !== null) return [ask("racks", rack.request)];
  const isDue = spread.isRebalanceDue && roll.kind === "upToDate";
  return isDue ? [{ kind: "move", key: "spread", request: { kind: "rebalance" } }] : [];
}

/** The desired listeners, and the listeners that brokers keep until the desired listeners are ready. */
function effectiveListeners(observed: ClusterObserved, brokers: number) {
  const { cluster, services, configMap, certificates, pods } = observed;
  const hasCertificates = (one: ClusterResource): boolean =>
    endpointsOf(one).every(({ name }) => certificates.ready.has(name));
  const wanted = advertisedOf(cluster, services, brokers);
  const isCertified = hasCertificates(cluster);
  const routes = planRoutes(observed, brokers);
  const present = presentReplicasOf(observed) ?? 0;
  const isRouted = routes.unaccepted.every(({ broker }) => broker === null || broker >= present);
  const isReady = isCertified && isRouted && wanted.ready >= present;
  const served = servedCluster(cluster, { configMap, isReady });
  const advertised = served === cluster ? wanted : advertisedOf(served, services, brokers);
  const routable = listenersOf(served).some(hasRoutes) ? routableBrokers(routes, pods) : brokers;
  const awaitsRoutes = (served !== cluster && !isRouted) || Math.max(routable, present) < brokers;
  /** Number of brokers that have their addresses and certificates, and may be scheduled now. */
  const startable =
    hasCertificates(served) && (observed.hasCertificate || present > 0)
      ? Math.min(advertised.ready, routable, schedulableBrokers(cluster.spec, pods), startableBrokers(observed))
      : 0;
  return { wanted, served, advertised, isCertified, startable, routes, awaitsRoutes };
}

/** A Cluster keeps its current image until it is its turn to roll, even if other fields change. */
const brokerImageOf = (observed: ClusterObserved): string =>
  (observed.waitsFor === null ? null : appliedImage(observed.cluster, observed)) ?? observed.settings.brokerImage;

/** The reason of the stored Progressing condition. */
const progressReasonOf = (cluster: ClusterResource): string | undefined => conditionOf(cluster, "Progressing")?.reason;

const ROLLING: ReadonlySet<string> = new Set(["Rolling", "WaitingForISR", "WaitingForBroker", "WaitingForRepair"]);

/** Whether the stored status shows a roll. A new operator knows this before it has read any pod. */
export const wasRolling = (cluster: ClusterResource): boolean => ROLLING.has(progressReasonOf(cluster) ?? "");

function budgetOf(observed: ClusterObserved, { roll, newAddresses, deletedClaims }: ClusterFacts): BudgetPlan {
  const { others, statefulSet, pods, sharing, nowMs } = observed;
  const names = namesOf(observed.cluster.metadata.name);
  const budgetNamed = (name: string): BudgetInput["present"] =>
    others.find(({ kind, metadata }) => kind === "PodDisruptionBudget" && metadata.name === name) ?? null;
  const present = budgetNamed(names.disruptionBudget);
  const retirement = {
    retirementBudget: budgetNamed(names.retirementBudget),
    retiringBrokers: [...retirementHolds(observed).keys()],
  };
  const brokers = replicasOf(statefulSet) ?? 0;
  // While the spec is not applied (see hold-plan.ts), the roll deletes no pod, so it must not block node drains.
  const isRestarting =
    observed.hold.conditionState === null && roll.kind === "replace" && roll.pods.some(({ isReady }) => isReady);
  const status = activeControllerStatus(observed);
  const plan = planBudget({
    present,
    brokers,
    pods,
    status,
    sharing,
    isRestarting,
    newAddresses,
    awaitingNodes: brokersAwaitingNodes(observed),
    nowMs,
    ...retirement,
  });
  // An eviction would destroy the only copies on a deleted PVC.
  return deletedClaims.holds.size === 0 ? plan : { ...plan, budget: { ...plan.budget, maxUnavailable: 0, exempt: [] } };
}

/** Versions of the configuration that a pod or a template still refers to. */
function keptVersions({ configMap, pods, statefulSet }: ClusterObserved): Record<string, string> {
  const data = dataOf(configMap);
  const hashes = [
    ...pods.map((pod) => pod.configHash ?? null),
    configHashOf(templateOf(statefulSet)),
    configHashOf(previousTemplateOf(statefulSet)),
  ];
  const keys = new Set(hashes.flatMap((hash) => (hash === null ? [] : [configKeyOf(hash)])));
  return Object.fromEntries(Object.entries(data).filter(([key]) => keys.has(key)));
}

function scaleOf(observed: ClusterObserved, rack: RackPlan): Pick<ClusterFacts, "scale" | "replacement"> {
  const { cluster, pods, memory } = observed;
  const circumstances = {
    wasLevelling: ["ScalingUp", "ScaleUpBlocked"].includes(progressReasonOf(cluster) ?? ""),
    areLocationsKnown: areLocationsKnown(rack, activeControllerStatus(observed)),
  };
  const replacement = planReplacement(observed, circumstances);
  const scale = planScale({
    ...circumstances,
    wanted: replacement.brokers,
    replacement: replacement.scale,
    brokersPerNode: cluster.spec.brokersPerNode ?? 1,
    present: presentReplicasOf(observed),
    pods: new Set(pods.map(({ broker }) => broker)),
    status: activeControllerStatus(observed),
    rebalanceLeft: memory.rebalanceLeft,
    balancedLayout: memory.balancedLayout,
    excludedTopics: cluster.spec.balancing?.excludedTopics ?? [],
  });
  return { scale, replacement };
}

function rollOf(observed: ClusterObserved, advertised: Advertised, deletedClaims: DeletedClaims): RollPlan {
  const status = activeControllerStatus(observed);
  const { statefulSet, pods } = observed;
  if (statefulSet === null) return { kind: "upToDate" };
  const sessions = (status?.brokers ?? []).filter(
    ({ sessionAgeMs, isFenced, isShuttingDown }) => sessionAgeMs !== null && !isFenced && !isShuttingDown,
  );
  // Only brokers with a ready pod are known to have registered since the pod was created.
  const ready = new Set(pods.filter(({ isReady }) => isReady).map(({ broker }) => broker));
  return planRoll({
    pods,
    brokers: Array.from({ length: replicasOf(statefulSet) ?? 0 }, (_, broker) => broker),
    updateRevision: updateRevisionOf(statefulSet),
    status,
    alive: new Set(sessions.map(({ id }) => id as number)),
    leads: new Map((status?.brokers ?? []).map(({ id, leads }) => [id as number, leads])),
    hasPreviousTemplate: canRevertRoll(observed),
    astray: new Set(brokersWithStaleAddress(advertised, sessions).filter((broker) => ready.has(broker))),
    newAddresses: brokersWithNewAddresses(observed),
    holds: new Map([...retirementHolds(observed), ...deletedClaims.holds]),
    mayBlameTemplate: ({ broker, waitsFor }) =>
      waitsFor !== "Unschedulable" || (changesScheduling(statefulSet) && !brokersAwaitingVolumes(observed).has(broker)),
    awaitingNodes: brokersAwaitingNodes(observed),
    restartsNodes: observed.cluster.spec.brokersPerNode !== undefined,
    wasRolling: wasRolling(observed.cluster),
    nowMs: observed.nowMs,
  });
}

function storageOf(
  observed: ClusterObserved,
  { brokers, replacement, context }: { brokers: number; replacement: ReplacementPlan; context: SpecContext },
): StoragePlan {
  const { cluster, statefulSet, pods, claims, memory } = observed;
  const wanted = context.volumeSize;
  const old = pods.filter(({ revision }) => revision !== updateRevisionOf(statefulSet));
  // A broker on a retired node gets the new pod template only with its new volume.
  const holds = retirementHolds(observed);
  const isProven = pods.some((pod) => pod.isReady && !old.includes(pod));
  const isRolled = old.length === 0 || (isProven && old.every(({ broker }) => holds.has(broker)));
  // The rest of the roll waits for the end of a demotion, which may need a volume from the new claim template.
  const awaitsDemotion = pods.some(
    (pod) => isRunningDemoted(pod, activeControllerStatus(observed)) && (!old.includes(pod) || holds.has(pod.broker)),
  );
  const awaitingVolumes = brokersAwaitingVolumes(observed);
  const isTemplateApplied = !hasOldTemplate(statefulSet, context) && failureOf(statefulSet, context) === null;
  const { changes, findings } = planStorage({
    isEphemeral: isEphemeral(cluster),
    wanted,
    minSize: minSizeOf(cluster),
    limitField: sizeLimitFieldOf(observed),
    wantedClass: cluster.spec.storage?.storageClass ?? null,
    wantedAttributes: cluster.spec.storage?.volumeAttributesClass,
    brokers,
    hasOldTemplate: isTemplateOld(claimTemplateOf(statefulSet), desiredClaimTemplateOf(cluster, wanted)),
    heldSize: heldSizeOf(observed),
    claims,
    outdated: replacement.outdated,
    frozen: frozenClaims(observed),
    unused: unusedClaims(observed, brokers),
    refusalOf: (claim) => memory.refusals.get(resizeKey(claim, wanted)),
    recreationRefusal: memory.refusals.get(RECREATION_KEY),
    overdue: observed.overdue,
    isSettled: isTemplateApplied && (isRolled || awaitsDemotion),
    isRollAwaitingVolumes:
      isTemplateApplied && pods.every(({ broker, isReady }) => isReady || awaitingVolumes.has(broker)),
  });
  return { ...changes, conditionState: storageConditionOf(findings) };
}

function replaceOf(observed: ClusterObserved): ReplacePlan {
  const { cluster, claims, pods, statefulSet } = observed;
  const input = { cluster, claims, pods, status: activeControllerStatus(observed), noted: replacedOf(statefulSet) };
  const requested = planReplace(input);
  return requested.kind === "nothing" ? planAutomaticReplace(input, observed.volumes) : requested;
}
