import { partitionKey } from "#base/ids.ts";
import { instantText } from "#base/instant.ts";
import type { BackupId, PointRef, RestoreTarget } from "#contract/backup.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { BadObjectError, isBadObjectError } from "../../remote/format/bad-object.ts";
import { parsePointId } from "../format/backup-keys.ts";
import { gapsOf } from "../format/coverage.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import { BackupError } from "./backup-error.ts";
import { ancestorAdvice, intactPointAdvice } from "./intact-point.ts";
import { timeBoundOf } from "./point-at-time.ts";
import { type BackupSummary, backupText, listBackups, newestFirst, noBackupError, summaryOf } from "./backups.ts";
import { StoredBackup } from "./stored-backup.ts";

const NAMED_MAX = 5;

export interface ResolvedPoint {
  readonly backup: StoredBackup;
  readonly ref: PointRef;
  readonly point: RestorePoint;
  readonly metadata: BackupMetadata;
  /** Without a pin, the source keeps the restore point at least until then. */
  readonly keptUntilMs: number;
  /** One line each. */
  readonly warnings: readonly string[];
}

const notFound = (message: string): BackupError => new BackupError("PointNotFound", message);

export const listOf = (names: readonly string[], max: number = NAMED_MAX): string =>
  names.slice(0, max).join(", ") + (names.length > max ? ` and ${names.length - max} more` : "");

/** Finds the target among all backups of the store. Rejects with an error that `failureOf` describes. */
export async function resolveTarget(store: ObjectStore, target: RestoreTarget, nowMs: number): Promise<ResolvedPoint> {
  const all = await listBackups(store);
  if (all.length === 0) throw await noBackupError(store);
  const summary = await chosenGeneration(store, chosenCluster(store, all, target), target);
  const resolved = await resolveIn(new StoredBackup(store, summary), target, nowMs);
  const descendants = all.filter(
    ({ cluster, newest }) =>
      newest.timeMs > summary.newest.timeMs && cluster?.ancestors.some((one) => one.clusterId === summary.clusterId),
  );
  const warnings = descendants.map(
    (one) =>
      `cluster ${describe(one)} was restored from cluster ${summary.clusterId}, ` +
      `and has newer restore points, up to ${instantText(one.newest.timeMs)}`,
  );
  return { ...resolved, warnings: [...resolved.warnings, ...warnings] };
}

/** Finds the target in one backup, whatever `target.clusterId` is. `coveredMs` is as in `BackupProgress`. */
export async function resolveIn(
  backup: StoredBackup,
  target: RestoreTarget & { readonly coveredMs?: number | undefined },
  nowMs: number,
): Promise<ResolvedPoint> {
  await rejectImpossible(backup, target, nowMs);
  const { name, coveredMs, allowPartial = false } = target;
  const bound =
    target.timeMs === undefined ? null : await timeBoundOf(backup, { timeMs: target.timeMs, nowMs, coveredMs });
  const timeMs = bound?.timeMs;
  const warnings = [...(bound?.warnings ?? [])];
  let id = name === undefined ? undefined : ((await backup.pins(name))[0]?.id ?? name);
  if (id === undefined) {
    const newest = await backup.newestPoint({ timeMs, allowPartial: true });
    const isSkipped = newest?.isPartial === true && !allowPartial;
    const chosen = isSkipped ? await backup.newestPoint({ timeMs, allowPartial }) : newest;
    if (chosen === null) throw await beforeWindowError(backup, { timeMs, hasPartial: isSkipped });
    if (isSkipped)
      warnings.push(`newer restore points exist, up to ${instantText(newest.timeMs)}, but they are partial`);
    id = chosen.id;
  }
  const resolved = await openPoint(backup, id).catch(async (error: unknown) => {
    if (!isBadObjectError(error)) throw error;
    const other = (await intactPointAdvice(backup, id, { losses: [] })) ?? (await ancestorAdviceOf(backup));
    const remedy =
      other === null ? "recover the object; no intact restore point was found" : `recover the object, or ${other}`;
    throw new BackupError("BackupDamaged", `${error.message}; ${remedy}`);
  });
  if (resolved.point.outdated.length > 0 && !allowPartial) {
    throw notFound(`${resolved.warnings[0]}; choose another restore point, or allow a partial one`);
  }
  return { ...resolved, warnings: [...resolved.warnings, ...warnings] };
}

/** Reads a restore point and its metadata, and checks that it covers every partition. */
export async function openPoint(backup: StoredBackup, pointId: string): Promise<ResolvedPoint> {
  const point = await backup.readPoint(pointId);
  if (point === null) throw unknownNameError(backup.id.clusterId, pointId);
  const metadata = await backup.readMetadata(point);
  const [gap] = gapsOf(point, metadata);
  if (gap !== undefined) throw new BadObjectError(backup.keys.point(point.id), `is incomplete: ${gap}`);
  const keptUntilMs = point.timeMs + metadata.windowMs;
  const warnings = point.outdated.length === 0 ? [] : [partialWarning(point, metadata)];
  return { backup, ref: backup.refOf(point), point, metadata, keptUntilMs, warnings };
}

function partialWarning({ id, partitions, outdated }: RestorePoint, metadata: BackupMetadata): string {
  const names = new Map(metadata.topics.map(({ topicId, name }) => [topicId, name]));
  const entries = new Set(partitions.map(partitionKey));
  const { older, empty } = Object.groupBy(outdated, (one) => (entries.has(partitionKey(one)) ? "older" : "empty"));
  const named = (some: RestorePoint["outdated"]): string =>
    listOf(some.map(({ topicId, partition }) => `${names.get(topicId)}-${partition}`));
  const parts = [
    older && `it lacks the latest records of ${named(older)}`,
    empty && `it has no records of ${named(empty)}, which will be empty and start at offset 0`,
    empty && ancestorAdvice(metadata),
  ];
  return `restore point ${id} is partial: ${parts.filter(Boolean).join("; ")}`;
}

async function ancestorAdviceOf(backup: StoredBackup): Promise<string | null> {
  return ancestorAdvice((await summaryOf(backup))?.cluster ?? { ancestors: [] });
}

async function rejectImpossible(backup: StoredBackup, { timeMs, name }: RestoreTarget, nowMs: number): Promise<void> {
  if (timeMs === undefined) return;
  if (name !== undefined) throw notFound("a restore point is selected by its time or by its name; give only one");
  // After a clock was ahead, the listed window ends in the future.
  if (timeMs > nowMs && timeMs > ((await backup.newestPoint({ allowPartial: true }))?.timeMs ?? 0))
    throw notFound(`${instantText(timeMs)} is in the future; omit the time to use the latest restore point`);
}

const unknownNameError = (clusterId: string, name: string): BackupError =>
  notFound(`cluster ${clusterId} has no pin or restore point ${JSON.stringify(name)}; see \`tidemark backup list\``);

async function beforeWindowError(
  backup: StoredBackup,
  { timeMs, hasPartial }: { timeMs: number | undefined; hasPartial: boolean },
): Promise<BackupError> {
  const window = await backup.window();
  if (window === null || timeMs === undefined) {
    const own = hasPartial ? "allow a partial one" : "wait for the first one, or name a pin";
    const ancestor = await ancestorAdviceOf(backup);
    const remedy = ancestor === null ? own : `${ancestor}, or ${own}`;
    return notFound(`cluster ${backup.id.clusterId} has no complete restore point; ${remedy}`);
  }
  const span = `${instantText(window.fromMs)} to ${instantText(window.toMs)}`;
  return notFound(`${instantText(timeMs)} is before the backup window, ${span}; choose a later time, or name a pin`);
}

function describe({ clusterId, cluster }: BackupSummary): string {
  if (cluster === null) return clusterId;
  return `${clusterId} (${cluster.namespace === undefined ? "" : `${cluster.namespace}/`}${cluster.name})`;
}

/** The backups of one cluster, from oldest to newest. */
function chosenCluster(store: ObjectStore, all: readonly BackupSummary[], target: RestoreTarget): BackupSummary[] {
  const clusters = newestFirst(new Map(all.map((one) => [one.clusterId, one])).values()).map(backupText);
  if (target.clusterId === undefined) {
    if (clusters.length === 1) return [...all];
    const has = `${store.location} has backups of ${clusters.length} clusters`;
    throw new BackupError("ClusterIdRequired", `${has}; choose one by its cluster id: ${listOf(clusters)}`);
  }
  const chosen = all.filter((one) => [one.clusterId, qualifiedId(one)].includes(target.clusterId!));
  if (chosen.length > 0) return chosen;
  const lacks = `${store.location} has no backup of cluster ${JSON.stringify(target.clusterId)}`;
  throw new BackupError("NoBackup", `${lacks}; choose one of ${listOf(clusters)}`);
}

export const qualifiedId = ({ clusterId, generation }: BackupId): string => `${clusterId}/${generation}`;

export const startOf = ({ window, newest }: BackupSummary): number => window?.fromMs ?? newest.timeMs;

/** Generations that follow each other are one cluster's history. Generations that overlap belong to copies. */
async function chosenGeneration(
  store: ObjectStore,
  backups: readonly BackupSummary[],
  { name, timeMs, allowPartial }: RestoreTarget,
): Promise<BackupSummary> {
  if (backups.length === 1) return backups[0]!;
  if (name !== undefined) {
    const named: BackupSummary[] = [];
    for (const one of backups) {
      const isPoint = parsePointId(name) !== null && (await new StoredBackup(store, one).readPoint(name)) !== null;
      if (isPoint || one.pins.some((pin) => pin.name === name)) named.push(one);
    }
    if (named.length === 0) throw unknownNameError(backups[0]!.clusterId, name);
    if (named.length === 1) return named[0]!;
  } else if (backups.every((one, index) => index === 0 || backups[index - 1]!.newest.timeMs < startOf(one))) {
    const usable = backups.filter(({ window }) => window !== null || allowPartial === true);
    return generationAt(usable, timeMs ?? Infinity) ?? backups.at(-1)!;
  }
  const copies = backups.map((one) => `${qualifiedId(one)} (until ${instantText(one.newest.timeMs)})`);
  const has = `cluster ${backups[0]!.clusterId} has overlapping backups in ${store.location}, as after a copy`;
  throw new BackupError("ClusterIdRequired", `${has}; use one of these as the cluster id: ${listOf(copies)}`);
}

/** Rejects a time between two generations, because the later one's restore points of that time may have expired. */
function generationAt(backups: readonly BackupSummary[], timeMs: number): BackupSummary | undefined {
  const earlier = backups.findLast((one) => startOf(one) <= timeMs);
  if (earlier === undefined) return backups[0];
  if (earlier === backups.at(-1) || timeMs <= earlier.newest.timeMs) return earlier;
  const gap = `${instantText(timeMs)} is between two backups of the cluster`;
  const remedy = `for the earlier one, which ends at ${instantText(earlier.newest.timeMs)}`;
  throw notFound(`${gap}; ${remedy}, use ${qualifiedId(earlier)} as the cluster id`);
}
