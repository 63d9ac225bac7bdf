import type { BackupId, BackupWindow, ClusterDescription } from "#contract/backup.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { isBadObjectError } from "../../tiering/format/bad-object.ts";
import { BackupError } from "./backup-error.ts";
import { listedDirectories } from "./listed.ts";
import { type ListedPoint, type Pin, StoredBackup } from "./stored-backup.ts";

/** Each takes two requests, and the prefix may be one that holds something else. */
const DIRECTORIES_MAX = 500;

export interface BackupSummary extends BackupId {
  /** Null if the newest restore point or its metadata is damaged. */
  readonly cluster: ClusterDescription | null;
  /** Null if no restore point is complete. */
  readonly window: BackupWindow | null;
  /** May be partial. */
  readonly newest: ListedPoint;
  readonly pins: readonly Pin[];
}

/** The backups that have a restore point or a pin, by cluster id and then from oldest to newest. */
export async function listBackups(store: ObjectStore): Promise<BackupSummary[]> {
  const backups: BackupSummary[] = [];
  let count = 0;
  for await (const clusterId of listedDirectories(store, "")) {
    if (++count > DIRECTORIES_MAX) {
      const remedy = "use the prefix that the cluster's object store had";
      throw new BackupError("NoBackup", `${store.location} has more than ${DIRECTORIES_MAX} directories; ${remedy}`);
    }
    backups.push(...(await backupsOf(store, clusterId)));
  }
  return backups;
}

/** From oldest to newest. A cluster has several after a recovery of its metadata, or if it was copied. */
export async function backupsOf(store: ObjectStore, clusterId: string): Promise<BackupSummary[]> {
  if (!/^[\w-]+$/.test(clusterId)) return [];
  const backups: BackupSummary[] = [];
  for await (const generation of listedDirectories(store, `${clusterId}/backup/`)) {
    if (!/^[0-9a-f]+$/.test(generation)) continue;
    const summary = await summaryOf(new StoredBackup(store, { clusterId, generation }));
    if (summary !== null) backups.push(summary);
  }
  return backups.sort((one, other) => one.newest.timeMs - other.newest.timeMs);
}

/** Null if the backup has no restore point and no pin. */
export async function summaryOf(backup: StoredBackup): Promise<BackupSummary | null> {
  const [point, window, pins] = await Promise.all([
    backup.newestPoint({ allowPartial: true }),
    backup.window(),
    backup.pins(),
  ]);
  const newest = point ?? pins.toSorted((one, other) => other.timeMs - one.timeMs)[0];
  if (newest === undefined) return null;
  return { ...backup.id, cluster: await descriptionOf(backup, newest), window, newest, pins };
}

async function descriptionOf(backup: StoredBackup, newest: ListedPoint): Promise<ClusterDescription | null> {
  try {
    const point = await backup.readListed(newest);
    if (point === null) return null;
    const { name, namespace, ancestors } = await backup.readMetadata(point);
    return { name, namespace, ancestors };
  } catch (error) {
    if (isBadObjectError(error)) return null;
    throw error;
  }
}

/** For a store in which `listBackups` has found nothing. */
export async function noBackupError(store: ObjectStore): Promise<BackupError> {
  const { objects } = await store.list("");
  const { location } = store;
  const error = (message: string): BackupError => new BackupError("NoBackup", message);
  if (objects.length === 0) return error(`${location} is empty; check the bucket and the prefix, or the directory`);
  if (objects.some(({ key }) => key.startsWith("backup/"))) {
    return error(`${location} is the directory of one cluster; use its parent, which was the cluster's object store`);
  }
  const remedy = "use the object store of a cluster that had backup enabled";
  return error(`${location} has objects such as ${JSON.stringify(objects[0]!.key)}, but no restore point; ${remedy}`);
}
