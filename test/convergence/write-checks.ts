import type { V1StatefulSet } from "@kubernetes/client-node";
import { fieldsOf } from "../../operator/ports/kubernetes.ts";
import { amount, type Claim, claimOf } from "../../operator/reconcilers/cluster/plans/storage-plan.ts";
import type { VolumeWorld } from "../../operator/reconcilers/cluster/volumes/testing/volume-world.ts";
import { ordinalOf } from "../../operator/specs/naming.ts";
import { sizeOf } from "./administrator.ts";
import {
  brokersWithoutVolume,
  differs,
  isTooSmall,
  neededBytesOf,
  replicaCountOf,
  type State,
  type Violation,
} from "./properties.ts";
import { MISTYPED } from "./scenario.ts";

/* The properties that must hold at the moment of a write. */

const PVC = "PersistentVolumeClaim";
const STATEFUL_SET = "shop-broker";

/** Checks each write that the API server admits. It must precede `SimulatedAdmission`, so that it sees no other. */
export function checkWrites(
  { kubernetes }: VolumeWorld,
  current: () => State,
  report: (violation: Violation | null) => void,
): void {
  const [create, patch] = [kubernetes.create.bind(kubernetes), kubernetes.patch.bind(kubernetes)];
  const [remove, { admit }] = [kubernetes.remove.bind(kubernetes), kubernetes];
  kubernetes.admit = (object) => {
    const replicas = object.metadata.name === STATEFUL_SET ? fieldsOf<V1StatefulSet>(object).spec?.replicas : undefined;
    if (replicas !== undefined) report(checkReplicas(current(), replicas));
    return admit(object);
  };
  kubernetes.remove = (reference) => {
    const { kind, name } = reference;
    const object = kubernetes.see(kind, name);
    if (object !== null && kind === PVC) report(checkDeletion(current(), claimOf(object)));
    if (object !== null && kind === "StatefulSet" && name === STATEFUL_SET) {
      if (object.metadata.deletionTimestamp === undefined) report(checkRecreation(current()));
    }
    remove(reference);
  };
  kubernetes.create = async (object, options) => {
    const violation = object.kind === PVC ? checkCreation(current(), claimOf(object)) : null;
    const outcome = await create(object, options);
    if (outcome.kind === "done" && options?.isDryRun !== true) report(violation);
    return outcome;
  };
  kubernetes.patch = async (reference, change, options) => {
    const old = reference.kind === PVC && "spec" in change ? kubernetes.see(PVC, reference.name) : null;
    const violation = old && checkExpansion(current(), claimOf(old), claimOf({ ...old, ...change }).requested);
    const outcome = await patch(reference, change, options);
    if (outcome.kind === "done" && options?.isDryRun !== true) report(violation);
    return outcome;
  };
}

function checkDeletion({ world, admission, setup, manifest }: State, claim: Claim): Violation | null {
  const broker = ordinalOf(claim.name)!;
  const deleted = `the operator deleted PVC ${claim.name}`;
  if (claim.isPending) {
    const spec = world.kubernetes.see(PVC, claim.name)!["spec"] as object;
    return "dataSource" in spec ? { property: "kept", text: `${deleted}, which refers to a snapshot` } : null;
  }
  if (world.nodes.failedVolumes.has(claim.volume)) return null;
  const hasData = broker < manifest.replicas ? replicaCountOf(world, broker) > 0 : world.brokers.hasNeededData(broker);
  if (hasData) return { property: "kept", text: `${deleted}, which has replicas` };
  if (broker >= manifest.replicas || claim.isTerminating === true) return null;
  const { storageClass, size } = manifest.storage;
  if (storageClass === MISTYPED.storageClass || size === MISTYPED.hugeSize || isTooSmall(manifest)) {
    return { property: "reversible", text: `${deleted}, although no volume of ${size} in ${storageClass} can work` };
  }
  const leaving = world.nodes.claims.filter(
    ({ name, isTerminating }) => name === claim.name || (isTerminating && ordinalOf(name)! < manifest.replicas),
  );
  const addedBytes = leaving.reduce((sum, { requested }) => sum + sizeOf(manifest.storage) - amount(requested), 0);
  if (admission.spare("requests.storage") < addedBytes || admission.spare("persistentvolumeclaims") < 0) {
    return { property: "reversible", text: `${deleted}, although the quota rejects its successor` };
  }
  const node = world.nodes.nodeOf(claim) ?? "";
  if (!manifest.retired.includes(node)) {
    const isRequested = manifest.storage.replaceOutdatedVolumes === true && differs(claim, manifest);
    return isRequested ? null : { property: "reversible", text: `${deleted}, which the spec does not require` };
  }
  // Brokers that may share nodes must stay spread as before. Temporary brokers then do not count.
  const mayShare = setup.brokersPerNode === undefined;
  const others = world.nodes.pods.filter(
    (pod) => pod.broker !== broker && (!mayShare || pod.broker < manifest.replicas),
  );
  const countOn = (name: string): number => others.filter((pod) => pod.node === name).length;
  const hasRoom = (name: string): boolean => countOn(name) < (setup.brokersPerNode ?? countOn(node) + 1);
  if (world.nodes.schedulable.some(hasRoom)) return null;
  return { property: "reversible", text: `${deleted} before its new node existed` };
}

/** A StatefulSet deletes the pods above its replicas at once, regardless of any PodDisruptionBudget. */
function checkReplicas({ world }: State, replicas: number): Violation | null {
  const dropped = world.nodes.pods.find(({ broker }) => broker >= replicas && world.brokers.hasNeededData(broker));
  return dropped ? { property: "kept", text: `the StatefulSet omits ${dropped.name}, which has replicas` } : null;
}

function checkRecreation({ admission }: State): Violation | null {
  const deleted = "the operator deleted the StatefulSet";
  if (admission.restrictions.has("labelPolicy") || admission.spare("count/statefulsets.apps") < 0) {
    return { property: "reversible", text: `${deleted}, although its creation is rejected` };
  }
  const isProvable = !admission.restrictions.has("dryRunWebhook");
  return isProvable ? null : { property: "reversible", text: `${deleted} without a successful dry run` };
}

function checkCreation(state: State, { name, requested }: Claim): Violation | null {
  const broker = ordinalOf(name)!;
  const created = `the operator created PVC ${name} with ${requested}`;
  if (!brokersWithoutVolume(state).includes(broker)) {
    return checkPriority(state, created, { bytes: amount(requested), claims: 1 });
  }
  const neededBytes = neededBytesOf(state, broker);
  if (amount(requested) >= neededBytes) return null;
  return { property: "recovers", text: `${created}, although the broker needs ${neededBytes} bytes` };
}

function checkExpansion(state: State, claim: Claim, size: string): Violation | null {
  const { world, manifest } = state;
  const { storageClass, replaceOutdatedVolumes, maxSize = manifest.storage.size } = manifest.storage;
  const bytes = amount(size) - amount(claim.requested);
  if (bytes <= 0) return null;
  const expanded = `the operator expanded PVC ${claim.name} to ${size}`;
  if (amount(size) > amount(String(maxSize))) return { property: "reversible", text: `${expanded}, beyond the spec` };
  const isFull = (world.brokers.reportedBytes.get(ordinalOf(claim.name)!) ?? 0) > 0.75 * amount(claim.capacity);
  if (replaceOutdatedVolumes === true && claim.storageClass !== storageClass && !isFull) {
    return { property: "reversible", text: `${expanded}, although it is to be replaced` };
  }
  return checkPriority(state, expanded, { bytes, claims: 0 });
}

/** A write must not use the quota that a broker without a volume needs. */
function checkPriority(state: State, write: string, used: { bytes: number; claims: number }): Violation | null {
  const spareBytes = state.admission.spare("requests.storage");
  const spareClaims = state.admission.spare("persistentvolumeclaims");
  const starved = brokersWithoutVolume(state).find((broker) => {
    const neededBytes = neededBytesOf(state, broker);
    const wasAdmitted = neededBytes <= spareBytes && spareClaims >= 1;
    return wasAdmitted && (neededBytes > spareBytes - used.bytes || spareClaims - used.claims < 1);
  });
  return starved === undefined ? null : { property: "recovers", text: `${write}, which broker ${starved} needs first` };
}
