import { amount } from "../../operator/reconcilers/cluster/plans/storage-plan.ts";
import type { VolumeWorld } from "../../operator/reconcilers/cluster/volumes/testing/volume-world.ts";
import { ordinalOf } from "../../operator/specs/naming.ts";
import { sizeOf } from "./administrator.ts";
import {
  brokersWithoutVolume,
  cannotExpand,
  differencesOf,
  isTooSmall,
  neededBytesOf,
  type State,
  unusedClaimsOf,
  usedBytesOf,
  type Violation,
} from "./properties.ts";
import { MISTYPED, ZONES } from "./scenario.ts";

/* The properties of a Cluster's status, and of a Cluster that has stopped short of its spec. */

/** The zones without an empty, schedulable node. */
export const fullZonesOf = ({ nodes }: VolumeWorld): string[] =>
  ZONES.filter(
    (zone) => !nodes.schedulable.some((name) => name.startsWith(zone) && nodes.pods.every(({ node }) => node !== name)),
  );

/** The cordoned nodes that have the local volume of a broker that is down. */
export function shutOutNodesOf({ nodes }: VolumeWorld): string[] {
  const waiting = nodes.pods.flatMap(({ broker, isReady }) => (isReady ? [] : (nodes.claim(broker) ?? [])));
  return waiting.flatMap((claim) => nodes.nodeOf(claim) ?? []).filter((node) => !nodes.schedulable.includes(node));
}

/** The brokers that cannot start, because other brokers have filled the node of their local volume. */
export function displacedBrokersOf({ world: { nodes }, setup }: State): number[] {
  const { pods } = nodes;
  return pods.flatMap(({ broker, node }) => {
    const claim = node === "" ? nodes.claim(broker) : undefined;
    const others = pods.filter((pod) => claim !== undefined && pod.node === nodes.nodeOf(claim));
    return others.length === setup.brokersPerNode ? broker : [];
  });
}

/** A lost disk, a withdrawn node or a late scale-up can put a broker where the operator has not checked the spread. */
export const isSpreadDisturbed = ({ world, setup }: State): boolean =>
  world.nodes.wasNodeWithdrawnLate ||
  world.nodes.wasBrokerAdoptedLate ||
  (setup.hasRacks === true && world.nodes.failedVolumes.size > 0);

export const isExpanding = ({ nodes }: VolumeWorld): boolean =>
  nodes.claims.some(({ isPending, requested, capacity }) => !isPending && amount(requested) > amount(capacity));

/** Whether a broker's replicas fill more than 75 % of the largest volume that the spec permits. */
export const hasOutgrownSpec = ({ world, manifest: { storage } }: State): boolean =>
  world.brokers.inspector
    .overview()
    .brokers.some(({ id }) => usedBytesOf(world, id) > 0.75 * amount(String(storage.maxSize ?? storage.size)));

/** Whether the quota admits the larger volume of one broker at most, while a node's brokers are replaced together. */
function lacksQuotaForNode({ world, admission, setup: { brokersPerNode = 1 }, manifest }: State): boolean {
  const addedBytes = Math.max(
    ...world.nodes.claims.map(({ requested }) => sizeOf(manifest.storage) - amount(requested)),
  );
  return brokersPerNode > 1 && addedBytes > 0 && admission.spare("requests.storage") < brokersPerNode * addedBytes;
}

/** For each real obstacle that only a person can remove, the words by which an administrator would recognize it. */
function obstaclesOf(state: State): RegExp[] {
  const { world, admission, setup, manifest } = state;
  const { storageClass, size } = manifest.storage;
  const obstacles: [isPresent: boolean, words: RegExp][] = [
    [manifest.image === MISTYPED.image, /ImagePullBackOff/],
    [storageClass === MISTYPED.storageClass, /StorageClass missing/],
    [isTooSmall(manifest) || hasOutgrownSpec(state), /spec\.storage\.size|disk/],
    [size === MISTYPED.hugeSize, /2Pi/],
    [setup.hasAutoscaler !== true && fullZonesOf(world).length > 0, /[Aa]dd a node|free node|Unschedulable/],
    [unusedClaimsOf(state).length > 0, /belongs to no broker/],
    [shutOutNodesOf(world).length > 0, /uncordon/],
    [displacedBrokersOf(state).length > 0, /Unschedulable/],
    [isSpreadDisturbed(state), /lowers the spread/],
    [manifest.demotedBrokers.length > 0, /spec\.demotedBrokers|is demoted/],
    [admission.effective.has("requests.storage") || lacksQuotaForNode(state), /exceeded quota.*requests\.storage/],
    [admission.effective.has("persistentvolumeclaims"), /exceeded quota.*persistentvolumeclaims=/],
    [admission.effective.has("count/statefulsets.apps"), /exceeded quota.*count\/statefulsets/],
    [admission.effective.has("labelPolicy"), /cost-center/],
    [admission.effective.has("dryRunWebhook"), /does not support dry run/],
    [admission.effective.has("defaultRbac") && manifest.retired.length > 0, /rbac\.lostVolumes/],
  ];
  return obstacles.flatMap(([isPresent, words]) => (isPresent ? words : []));
}

/** A condition, and the conditions that its message refers to. */
function withReferences(world: VolumeWorld, type: string): string[] {
  const shown = world.state(type);
  const types = /see (\w+)(?: and (\w+))?/.exec(shown)?.slice(1) ?? [];
  return [shown, ...types.flatMap((other) => (other ? world.state(other) : []))];
}

/** The message that `kubectl get` shows, the conditions that it refers to, and those of changes. */
export const statusOf = (world: VolumeWorld): string =>
  [...withReferences(world, "Reconciled"), world.state(), world.state("StorageResized")].join(" | ");

/** Checks a Cluster that has stopped short of its spec. */
export const checkStall = (state: State): Violation | null =>
  checkRecovery(state) ?? checkGrowth(state) ?? checkExplanation(state);

function checkRecovery(state: State): Violation | null {
  const { admission } = state;
  if (admission.spare("persistentvolumeclaims") < 1) return null;
  const spareBytes = admission.spare("requests.storage");
  const broker = brokersWithoutVolume(state).find((id) => neededBytesOf(state, id) <= spareBytes);
  if (broker === undefined) return null;
  return { property: "recovers", text: `broker ${broker} has no PVC, although the quota admits one` };
}

/** Only the storage itself and its quota may keep the full disk of a healthy cluster from growing. */
function checkGrowth({ world, admission, setup, manifest }: State): Violation | null {
  const { pods } = world.nodes;
  const isHealthy = pods.length >= manifest.replicas && pods.every(({ isReady }) => isReady);
  const mayGrow = setup.grows === true && manifest.storage.maxSize !== undefined;
  if (!isHealthy || !mayGrow || isExpanding(world) || admission.effective.has("requests.storage")) return null;
  const full = world.nodes.claims.find(({ name, capacity, isPending }) => {
    const broker = ordinalOf(name)!;
    return broker < manifest.replicas && !isPending && usedBytesOf(world, broker) > 0.75 * amount(capacity);
  });
  return full ? { property: "converges", text: `the full PVC ${full.name} does not grow` } : null;
}

function checkExplanation(state: State): Violation | null {
  const { world } = state;
  const [obstacles, status] = [obstaclesOf(state), statusOf(world)];
  const isPostponed = world.nodes.rateLimit !== null && isExpanding(world);
  const postponement = world.nodes.rateLimit === "reported" ? /too many modifications/ : /ResizeStalled/;
  const causes = [...obstacles, ...(isPostponed ? [postponement] : [])];
  const differences = differencesOf(state);
  if (causes.length === 0) return { property: "converges", text: differences.join("; ") };
  if (!causes.some((words) => words.test(status))) {
    return { property: "explained", text: `the status has none of ${causes.join(" ")}: ${differences[0]}; ${status}` };
  }
  // Nothing waits for the deletion of an unused PVC, unless a replacement needs its name.
  const isTidying = differences.length === unusedClaimsOf(state).length && world.state("Reconciled").startsWith("True");
  if (isPostponed || isTidying) return null;
  if (cannotExpand(state)) obstacles.push(/must support resize/);
  const stalled = withReferences(world, "Stalled").join(" | ");
  if (stalled.startsWith("True") && obstacles.some((words) => words.test(stalled))) return null;
  return { property: "stalled", text: `Stalled has none of ${obstacles.join(" ")}: ${differences[0]}; ${stalled}` };
}

/** Checks the advice in the status of a Cluster that has come to rest. */
export function checkAdvice(state: State): Violation | null {
  const { world, admission } = state;
  const { storage } = state.manifest;
  const isDisplacementKnowable = !admission.restrictions.has("defaultRbac");
  const misadvised = displacedBrokersOf(state).find((id) => world.state("Degraded").includes(`replace-broker="${id}@`));
  if (isDisplacementKnowable && misadvised !== undefined) {
    return {
      property: "explained",
      text: `the status advises to replace the volume of displaced broker ${misadvised}`,
    };
  }
  const { claims, volumeBytesMax } = world.nodes;
  const status = statusOf(world);
  const causes: [advice: RegExp, hasCause: boolean][] = [
    [/to a smaller size/, claims.some(({ requested }) => amount(requested) > volumeBytesMax)],
    [/allowVolumeExpansion/, claims.some(({ storageClass }) => storageClass === "local")],
    [/spec\.storage\.maxSize to/, storage.maxSize !== undefined],
  ];
  const [advice] = causes.find(([words, hasCause]) => !hasCause && words.test(status)) ?? [];
  return advice ? { property: "explained", text: `the advice ${advice} has no cause: ${status}` } : null;
}

/** Checks that a Cluster at its spec reports the problems that it will have later. */
export function checkWarnings({ world, admission, manifest: { storage } }: State): Violation | null {
  const { claims } = world.nodes;
  const shown = world.state("StorageResized");
  const mayExpand = amount(String(storage.maxSize ?? 0)) > sizeOf(storage);
  const isKnowable = !admission.restrictions.has("dryRunWebhook");
  const cannotGrow = mayExpand && isKnowable && claims.some(({ storageClass }) => storageClass === "local");
  if (cannotGrow && !/allowVolumeExpansion/.test(shown)) {
    return { property: "explained", text: `the status omits that the StorageClass cannot expand volumes: ${shown}` };
  }
  const hasGrown = claims.every(
    ({ capacity, storageClass }) => storageClass === storage.storageClass && amount(capacity) > sizeOf(storage),
  );
  if (storage.maxSize === undefined && hasGrown && !/spec\.storage\.size/.test(shown)) {
    return { property: "explained", text: `the status does not advise to raise the size: ${shown}` };
  }
  return null;
}
