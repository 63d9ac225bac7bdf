import type { BackupCheck, RestoreFailure } from "#contract/restore.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import { type BackupSummary, backupText, contentsOf, listBackups, newestFirst } from "./backups.ts";
import { hasName } from "./lineage.ts";
import { type ListedPoint, StoredBackup } from "./stored-backup.ts";

/** Each takes two requests. A backup with more restore points than this is assumed to have records. */
const POINTS_READ_MAX = 32;

/**
 * Why a new cluster must not start empty: the newest backup that may have its name and records. Null if there is none,
 * or if it is the ignored one. Only reads the store. Rejects with an error that `failureOf` describes.
 */
export async function checkForBackup(store: ObjectStore, check: BackupCheck): Promise<RestoreFailure | null> {
  for (const backup of newestFirst(await listBackups(store))) {
    const message = await findingOf(store, backup, check);
    if (message === null) continue;
    const { clusterId } = backup;
    return clusterId === check.ignored ? null : { reason: "BackupExists", message, clusterId };
  }
  return null;
}

async function findingOf(store: ObjectStore, backup: BackupSummary, check: BackupCheck): Promise<string | null> {
  if (backup.cluster === null) return `the object store has a backup whose name is unreadable: ${backupText(backup)}`;
  if (!hasName(backup, check)) return null;
  const has = `the object store has a backup of this name: ${backupText(backup)}`;
  if (backup.contents?.hasRecords === true) return has;
  // The topics may have been deleted just before the cluster, as by a prune.
  const mayHaveRecords = await anyPointMayHaveRecords(new StoredBackup(store, backup), backup.pins);
  return mayHaveRecords ? `${has}, whose earlier restore points or pins may have records` : null;
}

async function anyPointMayHaveRecords(stored: StoredBackup, pins: readonly ListedPoint[]): Promise<boolean> {
  const points = [...pins];
  for await (const point of stored.points()) if (points.push(point) > POINTS_READ_MAX) break;
  if (points.length > POINTS_READ_MAX) return true;
  const hasRecords = async (listed: ListedPoint): Promise<boolean> => {
    const point = await stored.readListed(listed);
    return point !== null && contentsOf(point, await stored.readMetadata(point)).hasRecords;
  };
  for (const point of points) if ((await unlessBad(hasRecords(point))) ?? true) return true;
  return false;
}
