import { claimTemplateOf } from "../../operator/reconcilers/cluster/plans/stateful-set-plan.ts";
import { amount, type Claim } from "../../operator/reconcilers/cluster/plans/storage-plan.ts";
import type { SimulatedAdmission } from "../../operator/reconcilers/cluster/volumes/testing/simulated-admission.ts";
import type { VolumeWorld } from "../../operator/reconcilers/cluster/volumes/testing/volume-world.ts";
import { ordinalOf } from "../../operator/specs/naming.ts";
import { type Manifest, sizeOf } from "./administrator.ts";
import { MISTYPED, type Setup } from "./scenario.ts";

/* The checks read the simulated platform and the controller's metadata. They use none of the operator's plans. */

/**
 * - `kept`: no volume is deleted that has or refers to needed data, and no broker with replicas is removed.
 * - `converges`: with a valid spec and enough nodes, the Cluster reaches its spec, and nothing temporary is left.
 * - `reversible`: no volume or StatefulSet is deleted unless its successor can work, and no volume is expanded in vain.
 * - `recovers`: a broker without a volume is the first to get quota, and gets a volume that holds its data.
 * - `explained`: while the Cluster makes no progress, its status names a real obstacle. Advice has a cause, and a
 *   problem is reported as soon as it can be known.
 * - `stalled`: while the Cluster waits for a person, the condition Stalled is True and names a real obstacle.
 * - `granted`: no tenant has access to a topic without a grant.
 * - `limited`: no tenant passes a limit, and no limit blocks the administrator.
 */
export type Property =
  "kept" | "converges" | "reversible" | "recovers" | "explained" | "stalled" | "granted" | "limited";

export interface Violation {
  readonly property: Property;
  readonly text: string;
}

export interface State {
  readonly world: VolumeWorld;
  readonly admission: SimulatedAdmission;
  readonly setup: Setup;
  readonly manifest: Manifest;
}

export const replicaCountOf = ({ brokers }: VolumeWorld, broker: number): number =>
  brokers.rows.filter(({ replicas, removed }) => [...replicas, ...removed].some((id) => id === broker)).length;

export const usedBytesOf = (world: VolumeWorld, broker: number): number =>
  replicaCountOf(world, broker) * world.brokers.partitionBytes;

/** With `maxSize`, volumes keep their current size. */
export const isTooSmall = ({ storage }: Manifest): boolean => storage.size === MISTYPED.tinySize && !storage.maxSize;

/** The brokers of the spec that have had a volume, and have no PVC. */
export const brokersWithoutVolume = ({ world, manifest }: State): number[] =>
  [...world.brokers.cluster.metadata.state.brokers.keys()].filter(
    (broker) => broker < manifest.replicas && world.nodes.claim(broker) === undefined,
  );

/** The size of the smallest volume that a broker may get. */
export function neededBytesOf({ world, manifest: { storage } }: State, broker: number): number {
  const usedBytes = storage.maxSize === undefined ? 0 : (world.brokers.reportedBytes.get(broker) ?? 0);
  return Math.max(sizeOf(storage), usedBytes);
}

/** The PVCs of a cancelled scale-up, on whose volumes no broker has ever run. */
export function unusedClaimsOf({ world, manifest }: State): Claim[] {
  const used = new Set<unknown>(world.brokers.cluster.brokers.map(({ registration }) => registration.storageId));
  return world.nodes.claims.filter(
    ({ name, volume, temporaryFor }) =>
      ordinalOf(name)! >= manifest.replicas && !temporaryFor && volume && !used.has(volume),
  );
}

export const differs = ({ storageClass, requested }: Claim, { storage }: Manifest): boolean =>
  storageClass !== storage.storageClass ||
  amount(requested) < sizeOf(storage) ||
  amount(requested) > amount(String(storage.maxSize ?? storage.size));

/** Volumes grow together, until no disk is more than 75 % full, and no further. */
function growthDifferences({ world }: State): string[] {
  const { partitionBytes, rows } = world.brokers;
  const sizes = world.nodes.claims.map(({ capacity }) => amount(capacity));
  const usedBytes = Math.max(...sizes.map((_, broker) => usedBytesOf(world, broker)));
  // One step after 75 % doubles the data's size, plus rounding. The largest size that a scenario sets is 4Gi.
  const sizeMax = Math.max(2 * rows.length * partitionBytes + amount("1Gi"), amount("4Gi"));
  const isRight = sizes.every((size) => size === sizes[0] && usedBytes <= 0.75 * size && size <= sizeMax);
  return isRight ? [] : [`the volumes have ${sizes} bytes for ${usedBytes} bytes of data`];
}

function volumeDifferences({ world, manifest }: State): string[] {
  const isReported = /DiffersFromSpec|ResizeRefused/.test(world.state("StorageResized"));
  const mayStay = (claim: Claim): boolean => {
    const canExpand = claim.storageClass !== "local" && amount(claim.requested) < sizeOf(manifest.storage);
    return isReported && manifest.storage.replaceOutdatedVolumes !== true && !canExpand;
  };
  return world.nodes.claims.flatMap((claim) => {
    if (ordinalOf(claim.name)! >= manifest.replicas || claim.temporaryFor) return `PVC ${claim.name} is left`;
    if (claim.isTerminating === true) return `PVC ${claim.name} is terminating`;
    if (manifest.retired.includes(world.nodes.nodeOf(claim) ?? "")) return `PVC ${claim.name} is on a retired node`;
    return differs(claim, manifest) && !mayStay(claim) ? `PVC ${claim.name} differs from the spec` : [];
  });
}

export const cannotExpand = ({ world, manifest: { storage } }: State): boolean =>
  storage.replaceOutdatedVolumes !== true &&
  world.nodes.claims.some(
    ({ storageClass, requested }) => storageClass === "local" && amount(requested) < sizeOf(storage),
  );

function staleConditions(state: State): string[] {
  const { world, manifest } = state;
  // A node that was removed before the operator could list it looks like a mistyped name.
  const { names, listedNames } = world.nodes;
  const hasUnknownNode = manifest.retired.some((node) => !names.includes(node) && !listedNames.has(node));
  const retirement = hasUnknownNode ? /^False NodeNotFound/ : /^True/;
  const expected = {
    Reconciled: cannotExpand(state) ? /^True|ResizeRefused/ : /^True/,
    Degraded: manifest.demotedBrokers.length === 0 ? /^False AllWell/ : /^True DemotionRequested/,
    ConfigApplied: /^True/,
    NodesRetired: manifest.retired.length === 0 ? /^undefined/ : retirement,
  };
  return Object.entries(expected).flatMap(([type, pattern]) =>
    pattern.test(world.state(type)) ? [] : `${type} is ${world.state(type)}`,
  );
}

/** After an outage, the operator's backoff delays the status of the last edit. */
export function isStatusCurrent({ kubernetes }: VolumeWorld): boolean {
  const { metadata, status } = kubernetes.see("Cluster", "shop")!;
  return (status as { observedGeneration?: number }).observedGeneration === metadata.generation;
}

/** Everything that separates the Cluster from its spec. */
export function differencesOf(state: State): string[] {
  const { world, manifest } = state;
  const { pods, claims } = world.nodes;
  const { brokers } = world.brokers.inspector.overview();
  const template = claimTemplateOf(world.kubernetes.see("StatefulSet", "shop-broker"));
  const templateClaim = { storageClass: template?.storageClass, requested: template?.size } as Claim;
  // If the API server rejects the expansion of every volume, the claim template keeps their size.
  const isTemplateDue = claims.some((claim) => !differs(claim, manifest));
  const counts = [pods.length, brokers.length, world.kubernetes.all("Pod").length];
  const factors = world.brokers.rows.map(
    ({ isr, replicas }) => replicas.filter((id) => isr.includes(id) || manifest.demotedBrokers.includes(id)).length,
  );
  return [
    ...volumeDifferences(state),
    ...(state.setup.grows && manifest.storage.maxSize !== undefined ? growthDifferences(state) : []),
    ...(counts.every((count) => count === manifest.replicas) ? [] : [`there are ${counts} pods and brokers`]),
    ...pods.flatMap(({ name, image, isReady, isTerminating }) =>
      image === manifest.image && isReady && !isTerminating ? [] : `${name} is outdated or down`,
    ),
    ...brokers.flatMap(({ id, isDraining }) => (isDraining ? `broker ${id} is draining` : [])),
    ...(factors.join() === world.expected.map(({ length }) => length).join() ? [] : [`the ISRs have sizes ${factors}`]),
    ...(isTemplateDue && differs(templateClaim, manifest) ? ["the claim template differs from the spec"] : []),
    ...(template === null ? ["there is no StatefulSet"] : []),
    ...staleConditions(state),
    ...(isStatusCurrent(world) ? [] : ["the status is of an earlier generation"]),
  ];
}
