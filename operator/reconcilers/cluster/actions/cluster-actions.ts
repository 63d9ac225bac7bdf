import type { V1Service } from "@kubernetes/client-node";
import type { ConfigChange } from "#contract/admin-calls.ts";
import { fieldsOf, type KubernetesObject } from "../../../ports/kubernetes.ts";
import { hasPeers } from "../../../resources/network-peers.ts";
import { httpApiPortOf, listenersOf } from "../../../specs/broker-json.ts";
import { claimMetadataOf, claimMetadataPatch } from "../../../specs/claim-metadata.ts";
import { COMPONENTS, isComponentObject } from "../../../specs/component.ts";
import type { SpecContext } from "../../../specs/context.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { disruptionBudgetOf, retirementBudgetOf } from "../../../specs/disruption-budget.ts";
import { BROKER_LABEL, CLUSTER_LABEL, namesOf } from "../../../specs/naming.ts";
import type { KeptSources } from "../../../specs/policy-sources.ts";
import { networkPolicyOf, podMonitorOf, serviceAccountOf } from "../../../specs/policies.ts";
import { bootstrapServiceOf, headlessServiceOf, httpServiceOf, isExternal } from "../../../specs/services.ts";
import { resizedMetadataOf } from "../volumes/outdated-volumes.ts";
import type { MoveRequest } from "../../reassignment-requests.ts";
import {
  type Action,
  apply,
  ask,
  CONFIG_KEY,
  claimIdentity,
  deleteClaim,
  identityOf,
  podIdentity,
  RECREATION_KEY,
  resizeKey,
} from "./actions.ts";
import type { Successor } from "./successor.ts";
import type { BudgetPlan } from "../plans/budget-plan.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { reclassedServices } from "../listeners/outside-services.ts";
import { sourceRangeReleases } from "../listeners/source-ranges.ts";
import type { ReplacePlan } from "../plans/replace-plan.ts";
import type { RollPlan } from "../plans/roll-plan.ts";
import type { ScalePlan } from "../plans/scale-plan.ts";
import { amount, type StoragePlan } from "../plans/storage-plan.ts";
import { claimOfBroker } from "../volumes/outdated-volumes.ts";

/* The actions that follow from each part of a Cluster's plan. */

const hasInternalListener = (cluster: ClusterResource): boolean =>
  listenersOf(cluster).some((listener) => !isExternal(listener));

/** The objects that every Cluster has, and those that its spec asks for. */
export function objectActions(
  context: SpecContext,
  { budget, protectedPods, ifVersion }: BudgetPlan,
  keptSources: KeptSources,
): Action[] {
  const { cluster, operatorNamespace } = context;
  const { podDisruptionBudget, networkPolicy, monitoring } = cluster.spec;
  const apiPort = httpApiPortOf(cluster);
  const objects = [
    serviceAccountOf(cluster),
    headlessServiceOf(cluster),
    ...(hasInternalListener(cluster) ? [bootstrapServiceOf(cluster)] : []),
    ...(apiPort === null ? [] : [httpServiceOf(cluster, apiPort)]),
    ...(monitoring?.podMonitor?.enabled === true ? [podMonitorOf(cluster)] : []),
  ];
  const budgets = podDisruptionBudget?.enabled === false ? [] : [disruptionBudgetOf(cluster, budget)];
  const policies = networkPolicy?.enabled === false ? [] : [networkPolicyOf(cluster, operatorNamespace, keptSources)];
  return [
    ...objects.map(apply),
    ...(budgets.length > 0 && protectedPods.length > 0 ? [apply(retirementBudgetOf(cluster, protectedPods))] : []),
    ...budgets.map((object) => ({ ...apply(object), ifVersion })),
    // If the API server rejects a peer, new brokers must not start without any NetworkPolicy.
    ...policies.map((object) => ({ ...apply(object), isRequired: hasPeers(cluster.spec) })),
  ];
}

/** The Services for clients outside Kubernetes. One whose class has changed is deleted; the next look creates it. */
export function outsideServiceActions(
  wanted: readonly KubernetesObject[],
  present: readonly KubernetesObject[],
): Action[] {
  const reclassed = reclassedServices(wanted, present);
  const names = new Set(reclassed.map(({ metadata }) => metadata.name));
  const applied = wanted.filter(({ metadata }) => !names.has(metadata.name));
  return [
    ...reclassed
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(
        (service): Action => ({
          kind: "delete",
          key: `recreate ${service.metadata.name}`,
          object: identityOf(service),
          successor: serviceSuccessor(wanted.find(({ metadata }) => metadata.name === service.metadata.name)!),
          says: `Recreating Service ${service.metadata.name}, because its loadBalancerClass is immutable.`,
        }),
      ),
    ...sourceRangeReleases(applied, present),
    ...applied.map(apply),
  ];
}

/** The old Service still has the node port, and the API server would reject that before admission. */
function serviceSuccessor(service: KubernetesObject): Successor {
  const { spec } = fieldsOf<V1Service>(service);
  const ports = (spec?.ports ?? []).map(({ nodePort: _, ...port }) => port);
  return {
    object: { ...service, spec: { ...spec, ports } },
    freedQuota: { services: 1, "count/services": 1, "services.loadbalancers": 1, "services.nodeports": ports.length },
  };
}

/** Deletes what the operator made and the spec no longer asks for. */
export function unwantedObjectActions(
  { cluster, services, others }: ClusterObserved,
  { served, outside, budget }: { served: ClusterResource; outside: readonly KubernetesObject[]; budget: BudgetPlan },
): Action[] {
  const { podDisruptionBudget, networkPolicy, monitoring } = cluster.spec;
  const names = namesOf(cluster.metadata.name);
  const wanted = new Set([
    names.headless,
    ...(hasInternalListener(served) ? [names.bootstrap] : []),
    ...(httpApiPortOf(served) === null ? [] : [names.http]),
    ...outside.map(({ metadata }) => metadata.name),
  ]);
  // All others were found by the operator's labels. A PodMonitor was looked up by name, and may have another owner.
  const isOurs = ({ metadata }: KubernetesObject): boolean =>
    metadata.labels?.[CLUSTER_LABEL] === cluster.metadata.name;
  const isOff = (object: KubernetesObject): boolean =>
    (object.kind === "PodDisruptionBudget" && podDisruptionBudget?.enabled === false) ||
    (object.metadata.name === names.retirementBudget && budget.protectedPods.length === 0) ||
    (object.kind === "NetworkPolicy" && networkPolicy?.enabled === false) ||
    (object.kind === "PodMonitor" && monitoring?.podMonitor?.enabled !== true && isOurs(object));
  const unwanted = [...services.filter(({ metadata }) => !wanted.has(metadata.name)), ...others.filter(isOff)];
  // The console and the mirror remove their own objects.
  const ofBrokers = unwanted.filter(
    (object) => !COMPONENTS.some((component) => isComponentObject(object, { cluster, component })),
  );
  return ofBrokers.map((object) => ({
    kind: "delete",
    key: `${object.kind} ${object.metadata.name}`,
    object: identityOf(object),
    says: `Deleted ${object.kind} ${object.metadata.name}, which the spec no longer requires.`,
  }));
}

/** Puts the broker's id on each pod as a label, which the StatefulSet cannot do. */
export const podLabelActions = ({ cluster, pods }: ClusterObserved): Action[] =>
  pods
    .filter((pod) => !pod.hasBrokerLabel && !pod.isTerminating)
    .map((pod) => ({
      kind: "patch",
      key: `label ${pod.name}`,
      object: podIdentity(cluster, pod),
      patch: { metadata: { labels: { [BROKER_LABEL]: String(pod.broker) } } },
    }));

export function resizeActions(cluster: ClusterResource, storage: StoragePlan): Action[] {
  const { size } = storage.growth ?? storage;
  return storage.resize.map(
    (claim): Action => ({
      kind: "patch",
      key: resizeKey(claim, size),
      object: claimIdentity(cluster, claim),
      patch: { ...resizedMetadataOf(cluster, claim), spec: { resources: { requests: { storage: size } } } },
      needsCurrentClaims: amount(size) > amount(claim.requested),
      says: storage.growth?.message,
    }),
  );
}

function claimMetadataActions({ cluster, claims }: ClusterObserved): Action[] {
  const desired = claimMetadataOf(cluster);
  return claims.flatMap((claim): Action[] => {
    const metadata = claimMetadataPatch(claim.metadata, desired);
    if (metadata === null) return [];
    const object = claimIdentity(cluster, claim);
    return [{ kind: "patch", key: `labels and annotations of ${claim.name}`, object, patch: { metadata } }];
  });
}

/** Omits an automatic expansion, which precedes all other actions. */
export function storageActions(observed: ClusterObserved, storage: StoragePlan): Action[] {
  const { cluster } = observed;
  const resize = storage.growth === undefined ? resizeActions(cluster, storage) : [];
  const modify = storage.modify.map(
    (claim): Action => ({
      kind: "patch",
      key: `VolumeAttributesClass of ${claim.name}`,
      object: claimIdentity(cluster, claim),
      patch: { spec: { volumeAttributesClassName: cluster.spec.storage?.volumeAttributesClass } },
    }),
  );
  const discard = storage.discard.map(
    (claim): Action => ({
      kind: "delete",
      key: `PVC ${claim.name}`,
      // A claim that got its volume meanwhile has another version, and stays.
      object: { ...claimIdentity(cluster, claim), resourceVersion: claim.version },
      says: `Deleted the unbound PVC ${claim.name}, which does not match the Cluster's spec.`,
    }),
  );
  return [...claimMetadataActions(observed), ...resize, ...modify, ...discard];
}

/** Deletes the StatefulSet, so that the next reconcile creates `successor` with the new claim template. */
export const recreationAction = (statefulSet: KubernetesObject, successor: KubernetesObject, size: string): Action => ({
  kind: "delete",
  key: RECREATION_KEY,
  object: identityOf(statefulSet),
  isOrphaning: true,
  successor: { object: successor, freedQuota: { "count/statefulsets.apps": 1 } },
  says: `Recreating the StatefulSet with PVCs of ${size}; its pods keep running.`,
});

/** Settings that running brokers take over without a restart. */
export function configActions(changes: readonly ConfigChange[]): Action[] {
  if (changes.length === 0) return [];
  const resources = [{ kind: "broker" as const, name: "", changes, keepsMoveThrottles: true }];
  return [ask(CONFIG_KEY, { kind: "alterConfigs", resources, validateOnly: false })];
}

/**
 * The controller forgets a broker only after its PVC is deleted, because only the broker's record proves that the
 * volume is empty. If the API server rejects the deletion, the scale-down completes and leaves the PVC.
 */
export function scaleActions(observed: ClusterObserved, scale: ScalePlan): Action[] {
  const deletions = new Map<number, Action>();
  for (const broker of scale.emptied) {
    const claim = claimOfBroker(observed, broker);
    if (claim === undefined || claim.isTerminating === true) continue;
    deletions.set(broker, deleteClaim(observed.cluster, claim, `Deleted PVC ${claim.name} of a drained broker.`));
  }
  const requests = scale.requests.filter((request) => {
    const deletion = request.kind === "removeBroker" ? deletions.get(request.broker) : undefined;
    return deletion === undefined || observed.memory.refusals.has(deletion.key);
  });
  return [
    ...deletions.values(),
    ...requests.map(
      (request): Action => ({
        kind: "move",
        key: `${request.kind} ${brokerOf(request)}`,
        request,
        needsCurrentClaims: request.kind === "drainBroker" && !request.isDraining,
      }),
    ),
  ];
}

const brokerOf = (request: MoveRequest): string => ("broker" in request ? String(request.broker) : "");

/** The claim first: Kubernetes removes it once its pod is gone. */
export function replaceActions({ cluster }: ClusterObserved, replace: ReplacePlan): Action[] {
  if (replace.kind !== "replace") return [];
  const { claim, pod, message: says } = replace;
  const actions: Action[] = [];
  if (claim !== null) {
    actions.push(deleteClaim(cluster, claim, says));
  }
  if (pod !== null) {
    actions.push({ kind: "delete", key: `replace ${pod.name}`, object: podIdentity(cluster, pod), says });
  }
  return actions;
}

export function rollActions({ cluster }: ClusterObserved, roll: RollPlan): Action[] {
  if (roll.kind !== "replace") return [];
  return roll.pods.map((pod, index) => ({
    kind: "delete",
    key: `replace ${pod.name}`,
    object: podIdentity(cluster, pod),
    says: index === 0 ? roll.message : null,
  }));
}
