import { partitionKey } from "#base/ids.ts";
import type { PointRef, RestoreTarget } from "#contract/backup.ts";
import { isInternalTopic, SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import type { BackupCheck, RestoreFailure } from "#contract/restore.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import { relevantBackups } from "./auto-restore.ts";
import { type BackupSummary, backupText, listBackups, newestFirst } from "./backups.ts";
import { type ListedPoint, StoredBackup } from "./stored-backup.ts";

/** Each takes two requests. A backup with more restore points than this is assumed to have records. */
const POINTS_READ_MAX = 32;

/** The source of an explicit restore, and the restore point that it selects there. */
export interface RequestedRestore {
  readonly store: ObjectStore;
  readonly target: RestoreTarget;
  readonly point: PointRef;
}

/**
 * Why a new cluster must not start, empty or from `requested`: the newest backup that may have its name, and records
 * that it would lack. Null if there is none, or if it is the ignored one. Only reads the stores. Rejects with an error
 * that `failureOf` describes.
 */
export async function checkForBackup(
  store: ObjectStore,
  check: BackupCheck,
  requested?: RequestedRestore,
): Promise<RestoreFailure | null> {
  for (const backup of newestFirst(relevantBackups(await listBackups(store), { cluster: check, requested }))) {
    const message = await findingOf(new StoredBackup(store, backup), backup, requested);
    if (message === null) continue;
    const { clusterId } = backup;
    return clusterId === check.ignored ? null : { reason: "BackupExists", message, clusterId };
  }
  return null;
}

async function findingOf(
  stored: StoredBackup,
  backup: BackupSummary,
  requested: RequestedRestore | undefined,
): Promise<string | null> {
  if (backup.cluster === null) return `the object store has a backup whose name is unreadable: ${backupText(backup)}`;
  const start = requested === undefined ? null : await startOf(backup.cluster.ancestors, requested);
  const startEnds = new Map(start?.partitions.map((one) => [partitionKey(one), one.endOffset]));
  const mayHaveRecords = async (listed: ListedPoint): Promise<boolean> =>
    (await unlessBad(hasRecordsAfter(stored, listed, startEnds))) ?? true;
  const has = `the object store has a backup of this name: ${backupText(backup)}`;
  const what = requested === undefined ? "records or schemas" : "records or schemas from after its restore";
  if (await mayHaveRecords(backup.newest)) return `${has}, with ${what}`;
  // The topics may have been deleted just before the cluster, as by a prune.
  const earlier = `${has}, whose earlier restore points or pins may have ${what}`;
  const points: ListedPoint[] = [...backup.pins];
  for await (const point of stored.points()) if (points.push(point) > POINTS_READ_MAX) break;
  if (points.length > POINTS_READ_MAX) return earlier;
  for (const point of points) if (await mayHaveRecords(point)) return earlier;
  return null;
}

/** The source's restore point that a chain of restores began with; null if it has expired or is damaged. */
async function startOf(
  ancestors: readonly PointRef[],
  { store, point }: RequestedRestore,
): Promise<RestorePoint | null> {
  const start = ancestors.findLast(({ clusterId }) => clusterId === point.clusterId)!;
  return await unlessBad(new StoredBackup(store, start).readPoint(start.pointId));
}

async function hasRecordsAfter(
  stored: StoredBackup,
  listed: ListedPoint,
  startEnds: ReadonlyMap<string, number>,
): Promise<boolean> {
  const point = await stored.readListed(listed);
  if (point === null) return false;
  // Schemas count, because a cluster without them gives their ids to other schemas.
  const { topics } = await stored.readMetadata(point);
  const counted = topics.filter(({ name }) => name === SCHEMAS_TOPIC || !isInternalTopic(name));
  const topicIds = new Set(counted.map(({ topicId }) => topicId));
  return point.partitions.some(
    (one) => topicIds.has(one.topicId) && one.endOffset > (startEnds.get(partitionKey(one)) ?? 0),
  );
}
