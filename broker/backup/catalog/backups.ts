import { instantText } from "#base/instant.ts";
import type { BackupGap, BackupId, BackupWindow, ClusterDescription } from "#contract/backup.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import { listedDirectories } from "../../remote/store/list-all.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import { BackupError } from "./backup-error.ts";
import { type ListedPoint, type Pin, StoredBackup } from "./stored-backup.ts";

/** Each takes two requests, and the prefix may be one that holds something else. */
const DIRECTORIES_MAX = 500;

/** Of a restore point, without internal topics. */
interface BackupContents {
  readonly topicCount: number;
  readonly hasRecords: boolean;
  readonly sizeBytes: number;
  /** Includes the internal topics. */
  readonly allTopicIds: ReadonlySet<string>;
}

export interface BackupSummary extends BackupId {
  /** Null if the newest restore point or its metadata is damaged. */
  readonly cluster: ClusterDescription | null;
  /** Of the newest restore point; absent if `cluster` is null. */
  readonly contents?: BackupContents;
  /** Null if no restore point is complete. */
  readonly window: BackupWindow | null;
  /** As the newest restore point lists them; absent if `cluster` is null. */
  readonly gaps?: readonly BackupGap[];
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

/** Also those without a restore point, which an interrupted removal leaves. */
export async function backupGenerations(store: ObjectStore, clusterId: string): Promise<string[]> {
  const names = await Array.fromAsync(listedDirectories(store, `${clusterId}/backup/`));
  return names.filter((name) => /^[0-9a-f]+$/.test(name));
}

/** From oldest to newest. A cluster has several after a recovery of its metadata, or if it was copied. */
export async function backupsOf(store: ObjectStore, clusterId: string): Promise<BackupSummary[]> {
  if (!/^[\w-]+$/.test(clusterId)) return [];
  const backups: BackupSummary[] = [];
  for (const generation of await backupGenerations(store, clusterId)) {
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
  return { ...backup.id, cluster: null, ...(await unlessBad(descriptionOf(backup, newest))), window, newest, pins };
}

async function descriptionOf(
  backup: StoredBackup,
  newest: ListedPoint,
): Promise<Pick<BackupSummary, "cluster" | "contents" | "gaps"> | null> {
  const point = await backup.readListed(newest);
  if (point === null) return null;
  const metadata = await backup.readMetadata(point);
  const { name, namespace, ancestors } = metadata;
  return { cluster: { name, namespace, ancestors }, contents: contentsOf(point, metadata), gaps: point.gaps ?? [] };
}

function contentsOf({ partitions }: RestorePoint, { topics }: BackupMetadata): BackupContents {
  const topicIds = new Set(topics.filter(({ name }) => !isInternalTopic(name)).map(({ topicId }) => topicId));
  const entries = partitions.filter(({ topicId, endOffset }) => topicIds.has(topicId) && endOffset > 0);
  const parts = entries.flatMap(({ history, tail }) => [history, ...tail]);
  const sizeBytes = parts.reduce((sum, part) => sum + (part?.sizeBytes ?? 0), 0);
  const allTopicIds = new Set(topics.map(({ topicId }) => topicId));
  return { topicCount: topicIds.size, hasRecords: entries.length > 0, sizeBytes, allTopicIds };
}

/** What an administrator needs to choose between backups. */
export function backupText({ clusterId, cluster, contents, newest }: BackupSummary): string {
  const until = `until ${instantText(newest.timeMs)}`;
  if (cluster === null || contents === undefined) return `${clusterId} (${until}, damaged)`;
  const name = `${cluster.namespace === undefined ? "" : `${cluster.namespace}/`}${cluster.name}`;
  const size = contents.hasRecords
    ? `${(Math.ceil((contents.sizeBytes / 2 ** 20) * 100) / 100).toFixed(2)} MiB`
    : "no records";
  const origin = cluster.ancestors[0] === undefined ? "" : `, restored from ${cluster.ancestors[0].clusterId}`;
  return `${clusterId} (${name}, ${until}, ${size}${origin})`;
}

export const newestFirst = (backups: Iterable<BackupSummary>): BackupSummary[] =>
  [...backups].sort((one, other) => other.newest.timeMs - one.newest.timeMs);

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
