import type { ListedObject, ObjectStore } from "#ports/object-store.ts";
import type { MetadataImage } from "../../control/metadata-image.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import { ObjectKeys } from "../../remote/format/object-keys.ts";
import { type FoundObject, listed, listGroups } from "../../remote/store/list-all.ts";
import { BackupError } from "../catalog/backup-error.ts";
import { NamedObjects } from "../catalog/named-objects.ts";
import { type ListedPoint, StoredBackup } from "../catalog/stored-backup.ts";
import type { RestorePoint } from "../format/restore-point.ts";

export type LiveCluster = Pick<MetadataImage, "backup" | "topic" | "topics" | "deletions">;

export interface RemovalScope {
  readonly store: ObjectStore;
  readonly clusterId: string;
  /** Null if the cluster no longer exists, or if only pins are removed. */
  readonly cluster: LiveCluster | null;
  readonly nowMs: number;
}

export interface PlanOptions extends RemovalScope {
  readonly backups: readonly StoredBackup[];
  isSelected(generation: string): boolean;
}

/** The objects of one generation. Those of a generation that is not selected are not counted. */
export interface PlannedGeneration {
  readonly unneeded: ListedObject[];
  keptCount: number;
}

/** A backup that is not removed. The restore points between its oldest and its newest are too many to read. */
interface RetainedBackup {
  readonly named: NamedObjects;
  /** By the store's clock. The restore points in between may also name what was uploaded in this time. */
  readonly fromMs: number;
  readonly toMs: number;
}

/** Has every generation of the cluster that has objects. Rejects with an error that `failureOf` describes. */
export async function planRemoval(options: PlanOptions): Promise<Map<string, PlannedGeneration>> {
  const { store, clusterId, backups, isSelected } = options;
  const plan = new Map<string, PlannedGeneration>();
  const retained: RetainedBackup[] = [];
  for (const backup of backups) {
    const { generation } = backup.id;
    const own = isSelected(generation) ? listed(store, `${clusterId}/backup/${generation}/`) : [];
    plan.set(generation, { unneeded: await Array.fromAsync(own), keptCount: 0 });
    if (!isSelected(generation)) retained.push(await readRetained(backup));
  }
  for await (const objects of partitionListings(options)) {
    for (const [generation, own] of Map.groupBy(objects, (one) => one.generation)) {
      const planned = plan.get(generation) ?? { unneeded: [], keptCount: 0 };
      plan.set(generation, planned);
      if (!isSelected(generation)) continue;
      // Only a backup's own restore points name its history.
      const isOfBackup = backups.some(({ id }) => id.generation === generation);
      const unneeded = isOfBackup ? own : await unneededTiered(options, { own, objects, retained });
      for (const one of unneeded) planned.unneeded.push(one);
      planned.keptCount += own.length - unneeded.length;
    }
  }
  return plan;
}

async function readRetained(backup: StoredBackup): Promise<RetainedBackup> {
  const ends: { newest?: ListedPoint; oldest?: ListedPoint; oldestComplete?: ListedPoint } = {};
  for await (const point of backup.points()) {
    ends.newest ??= point;
    ends.oldest = point;
    if (!point.isPartial) ends.oldestComplete = point;
  }
  const points: RestorePoint[] = [];
  for (const one of new Set([...Object.values(ends), ...(await backup.pins())])) {
    const point = await backup.readListed(one);
    if (point === null) throw new BackupError("PointNotFound", `restore point ${one.id} has just expired; retry`);
    points.push(point);
  }
  const [fromMs, toMs] = [ends.oldest?.modifiedMs ?? Infinity, ends.newest?.modifiedMs ?? -Infinity];
  return { named: new NamedObjects(backup, points), fromMs, toMs };
}

/** `objects` are all of one partition, and `own` those in one generation of tiered storage. */
async function unneededTiered(
  options: PlanOptions,
  { own, objects, retained }: Record<"own" | "objects", FoundObject[]> & { retained: readonly RetainedBackup[] },
): Promise<FoundObject[]> {
  const partition = own[0]!;
  const manifests = objects.filter(({ kind }) => kind === "manifest");
  if (isLive(options.cluster, partition, manifests)) return [];
  const inherited = await inheritedSegments(options, { manifests, objects });
  if (inherited === null) return [];
  let unneeded = own.filter(({ key }) => !inherited.has(key));
  for (const { named, fromMs, toMs } of retained) {
    const isNamed = [...named.manifestsOf(partition).values()].some((id) => id.generation === partition.generation);
    if (isNamed || own.some(({ modifiedMs }) => fromMs <= modifiedMs && modifiedMs <= toMs)) return [];
    const needed = await named.of(partition);
    unneeded = unneeded.filter((one) => !needed.has(one));
  }
  return unneeded;
}

/** The cluster writes or purges the generation, or a leader may still continue one of its manifests. */
function isLive(cluster: LiveCluster | null, object: FoundObject, manifests: readonly FoundObject[]): boolean {
  const { topicId, generation } = object;
  const tiering = cluster?.topic(topicId)?.tiering;
  const { purges } = tiering ?? Iterator.from(cluster?.deletions() ?? []).find((row) => row.topicId === topicId) ?? {};
  if (tiering?.generation === generation || purges?.includes(generation) === true) return true;
  return (
    tiering?.inherits.includes(generation) === true && !manifests.some((id) => id.generation === tiering.generation)
  );
}

/**
 * The keys that the manifests of the remaining generations name; null if that is unknown. A leader only drops inherited
 * remote segments, so the first and the last manifest of a generation suffice.
 */
async function inheritedSegments(
  options: PlanOptions,
  { manifests, objects }: Record<"manifests" | "objects", FoundObject[]>,
): Promise<Set<string> | null> {
  const { store, clusterId, cluster, isSelected } = options;
  const keys = new Set<string>();
  const stored = new Set(objects.map(({ key }) => key));
  for (const [generation, ids] of Map.groupBy(manifests, (one) => one.generation)) {
    if (isSelected(generation) && !isLive(cluster, ids[0]!, manifests)) continue;
    const reader = new StoredBackup(store, { clusterId, generation });
    for (const id of new Set([ids[0]!, ids.at(-1)!])) {
      const manifest = await unlessBad(reader.readManifest(id, id));
      if (manifest === null) return null;
      const named = manifest.segments.map((one) => reader.historyKeys.segment(id, one));
      const isCurrent = id === ids.at(-1) && cluster?.topic(id.topicId)?.tiering?.generation === generation;
      // As in expiry: an object that no manifest names may be the last copy of a missing remote segment's records.
      if (isCurrent && named.some((key) => !stored.has(key))) return null;
      for (const key of named) keys.add(key);
    }
  }
  return keys;
}

/** The objects of each partition, in all generations. */
async function* partitionListings({ store, clusterId }: PlanOptions): AsyncGenerator<FoundObject[]> {
  for await (const ofTopic of listGroups({ store, keys: new ObjectKeys(clusterId) }, ({ topicId }) => topicId)) {
    yield* Map.groupBy(ofTopic, ({ partition }) => partition).values();
  }
}
