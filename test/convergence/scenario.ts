import type { OwnedKind } from "../../operator/reconcilers/caches.ts";
import type {
  QuotaResource,
  Restriction,
} from "../../operator/reconcilers/cluster/volumes/testing/simulated-admission.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import { SeededRandom } from "../harness/random.ts";

/** Values that the API server accepts, and that cannot work. */
export const MISTYPED = {
  image: "tidemark:typo",
  storageClass: "missing",
  tinySize: "1Mi",
  hugeSize: "2Pi",
  node: "z9",
} as const;

export const MAX_SIZE = "200Gi";

export const ZONES = ["a", "b", "c"] as const;

export interface Setup {
  /** `local` has local volumes, and cannot expand them. */
  readonly storageClass: "local" | "old";
  /** The number of nodes with brokers, which is also the highest replication factor. */
  readonly nodes: number;
  readonly brokersPerNode?: number;
  readonly hasRacks?: true;
  readonly hasSpareNodes?: true;
  readonly hasAutoscaler?: true;
  /** The Cluster has `storage.maxSize`, and uses only StorageClasses that can expand volumes. */
  readonly grows?: true;
  /** Healing waits for ten minutes, and not for a few seconds. */
  readonly healsLate?: true;
  /** The Cluster starts on PVCs that refer to snapshots, and that differ from its spec. */
  readonly isRestored?: true;
  /** The operator's caches are always up to half a second old. */
  readonly hasSlowWatches?: true;
  /** How long deleted pods and StatefulSets remain. */
  readonly terminationSeconds?: number;
}

export type Storage = NonNullable<ClusterSpec["storage"]>;

export type Event =
  | { readonly kind: "image"; readonly image: string }
  | { readonly kind: "storage"; readonly storage: Storage }
  | { readonly kind: "scale"; readonly extraNodes: number }
  /** Cordons and retires the nodes on which these brokers run. */
  | { readonly kind: "retire"; readonly brokers: readonly number[]; readonly isMistyped?: true }
  /** Adds or removes `storage.maxSize`. */
  | { readonly kind: "maxSize"; readonly isSet: boolean }
  /** Sets `spec.demotedBrokers`. */
  | { readonly kind: "demote"; readonly brokers: readonly number[] }
  /** Undoes the last edit. */
  | { readonly kind: "revert" }
  /** Producers write until all partitions together fill 80 % of the smallest volume. */
  | { readonly kind: "fill" }
  | { readonly kind: "evict"; readonly broker: number }
  /** The volume fails, unless it has an only copy. The administrator deletes its PVC, or annotates the Cluster. */
  | { readonly kind: "loseDisk"; readonly broker: number; readonly remedy: "delete" | "annotate" }
  /** Causes an automatic demotion. */
  | { readonly kind: "slowDisk"; readonly broker: number; readonly seconds: number }
  /** Limits a resource to its present usage plus `spare`, which for storage is in GiB. */
  | { readonly kind: "quota"; readonly resource: QuotaResource; readonly spare: number }
  | { readonly kind: "restrict"; readonly restriction: Restriction }
  | { readonly kind: "rateLimit"; readonly mode: "reported" | "silent" }
  /** Ends all quotas, restrictions and rate limits. */
  | { readonly kind: "lift" }
  /** The operator's caches of these kinds receive no changes. */
  | { readonly kind: "lag"; readonly kinds: readonly OwnedKind[]; readonly seconds: number }
  | { readonly kind: "restartOperator" }
  /** `calls` are keys of `FakeKubernetes.failures`. */
  | { readonly kind: "outage"; readonly calls: readonly string[]; readonly seconds: number }
  /** The pods that are not ready have now waited for ten minutes, longer than any grace period of the operator. */
  | { readonly kind: "agePods" }
  | { readonly kind: "wait"; readonly seconds: number };

export interface Scenario {
  readonly setup: Setup;
  readonly events: readonly Event[];
}

const ALL_CALLS = ["get", "apply", "status", "create", "patch", "delete", "list Node"];
/** A single failing call ends a reconcile halfway, as a crash of the operator does. */
const SINGLE_CALLS = [...ALL_CALLS, "apply StatefulSet", "delete Pod", "delete PersistentVolumeClaim"];
export const LAGGING_KINDS: readonly OwnedKind[] = ["StatefulSet", "Pod", "PersistentVolumeClaim"];

function setupOf(random: SeededRandom): Setup {
  const storageClass = random.pick(["local", "old"] as const);
  return {
    storageClass,
    ...(storageClass === "old" && random.chance(0.7) && { grows: true }),
    nodes: random.pick([2, 2, 3]),
    ...(random.chance(0.6) && { brokersPerNode: random.pick([1, 1, 1, 2]) }),
    ...(random.chance(0.4) && { hasRacks: true }),
    ...(random.chance(0.6) && { hasSpareNodes: true }),
    ...(random.chance(0.3) && { hasAutoscaler: true }),
    ...(random.chance(0.3) && { healsLate: true }),
    ...(random.chance(0.1) && { isRestored: true }),
    ...(random.chance(0.3) && { hasSlowWatches: true }),
    ...(random.chance(0.4) && { terminationSeconds: random.pick([1, 2, 5]) }),
  };
}

function editOf(random: SeededRandom, { grows }: Setup): Event {
  const storageClass = random.pick([grows ? "old" : "local", "new", MISTYPED.storageClass]);
  const size = random.pick(["1Gi", "1Gi", "1Gi", "3Gi", "3Gi", MISTYPED.tinySize, MISTYPED.hugeSize]);
  const brokers = random.pick([[0], [1], [0, 1, 2]]);
  return random.pick<Event>([
    { kind: "image", image: random.pick(["tidemark:2", "tidemark:3", MISTYPED.image]) },
    { kind: "storage", storage: { storageClass, replaceOutdatedVolumes: true } },
    { kind: "storage", storage: { size, replaceOutdatedVolumes: random.chance(0.8) } },
    { kind: "scale", extraNodes: random.pick([0, 1, 1, 2]) },
    { kind: "retire", brokers, ...(random.chance(0.15) && { isMistyped: true }) },
    { kind: "revert" },
    random.pick<Event>([
      { kind: "demote", brokers: random.pick([[0], [1], []]) },
      { kind: "maxSize", isSet: grows === undefined },
    ]),
  ]);
}

function disruptionOf(random: SeededRandom): Event {
  const calls = random.chance(0.5) ? ALL_CALLS : [random.pick(SINGLE_CALLS)];
  const kinds = random.chance(0.3) ? LAGGING_KINDS : [random.pick(LAGGING_KINDS)];
  return random.pick<Event>([
    { kind: "evict", broker: random.below(4) },
    { kind: "restartOperator" },
    { kind: "outage", calls, seconds: random.between(1, 20) },
    { kind: "loseDisk", broker: random.below(3), remedy: random.pick(["delete", "annotate"] as const) },
    { kind: "loseDisk", broker: 0, remedy: random.pick(["delete", "annotate"] as const) },
    { kind: "slowDisk", broker: random.below(2), seconds: random.between(8, 20) },
    { kind: "lag", kinds, seconds: random.between(1, 10) },
  ]);
}

function obstacleOf(random: SeededRandom): Event {
  return random.pick<Event>([
    { kind: "quota", resource: "requests.storage", spare: random.pick([0, 1, 1, 2]) },
    { kind: "quota", resource: "requests.storage", spare: random.between(-1, 5) },
    { kind: "quota", resource: "persistentvolumeclaims", spare: random.between(-1, 1) },
    { kind: "quota", resource: "count/statefulsets.apps", spare: random.between(-1, 0) },
    { kind: "restrict", restriction: "labelPolicy" },
    { kind: "restrict", restriction: random.pick(["dryRunWebhook", "defaultRbac"] as const) },
    { kind: "rateLimit", mode: random.pick(["reported", "silent"] as const) },
  ]);
}

/** Full and lost disks meet scarce capacity too rarely among all other events. */
function storageEventOf(random: SeededRandom, setup: Setup): Event {
  return random.pick<Event>([
    { kind: "fill" },
    { kind: "loseDisk", broker: random.pick([0, 0, 1]), remedy: random.pick(["delete", "annotate"] as const) },
    random.pick([obstacleOf(random), disruptionOf(random), editOf(random, setup)]),
  ]);
}

/** Edits without a wait between them are one commit. */
function waitOf(random: SeededRandom): Event[] {
  if (random.chance(0.25)) return [];
  const halfSeconds = random.between(1, random.pick([6, 30, 60]));
  const wait: Event = { kind: "wait", seconds: halfSeconds / 2 };
  return halfSeconds > 20 && random.chance(0.4) ? [wait, { kind: "agePods" }, wait] : [wait];
}

export function scenarioOf(seed: number): Scenario {
  const random = new SeededRandom(seed, "convergence");
  const setup = setupOf(random);
  const count = random.between(3, 9);
  if (setup.grows && random.chance(0.4)) {
    const quota: Event = { kind: "quota", resource: "requests.storage", spare: random.between(0, 5) };
    const events = Array.from({ length: count }, () => [storageEventOf(random, setup), ...waitOf(random)]).flat();
    return { setup, events: [random.chance(0.7) ? quota : obstacleOf(random), ...events] };
  }
  const obstacleChance = random.pick([0, 0.2, 0.4]);
  const editChance = random.pick([0.4, 0.7, 0.7]);
  const next = (): Event[] => [
    ...(random.chance(obstacleChance) ? [random.chance(0.9) ? obstacleOf(random) : ({ kind: "lift" } as const)] : []),
    ...(setup.grows && random.chance(0.3) ? [{ kind: "fill" } as const] : []),
    random.chance(editChance) ? editOf(random, setup) : disruptionOf(random),
    ...waitOf(random),
  ];
  return { setup, events: Array.from({ length: count }, next).flat() };
}

/** The scenarios that lack one event, or one optional part of the setup. */
export function simplificationsOf({ setup, events }: Scenario): Scenario[] {
  const optional = [
    "hasSlowWatches",
    "terminationSeconds",
    "isRestored",
    "healsLate",
    "hasAutoscaler",
    "hasRacks",
    "hasSpareNodes",
    "brokersPerNode",
  ] as const;
  const setups = optional
    .filter((key) => key in setup)
    .map((key): Setup => {
      const { [key]: _, ...rest } = setup;
      return rest;
    });
  return [
    ...events.map((_, index) => ({ setup, events: events.toSpliced(index, 1) })).reverse(),
    ...setups.map((simpler) => ({ setup: simpler, events })),
  ];
}
