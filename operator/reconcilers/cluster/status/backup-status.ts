import type { BackupProgress, BackupStatus, Problem } from "#contract/backup.ts";
import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import { type BackupStatusField, ERASURE_DELAY_LENGTH_MAX, ERASURE_DELAYS_MAX } from "../../../resources/backup.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { IGNORE_BACKUP_ANNOTATION } from "../../../specs/naming.ts";
import { type ConditionState, condition, conditionOf, NOT_DECIDING, reportedCondition } from "../../conditions.ts";
import { momentOf, timestamp } from "../../../resources/timestamp.ts";

/** Every write of the status goes to etcd and to all watchers, and the window moves with every restore point. */
const UPDATE_INTERVAL_MS = 60_000;
/** Elections and rolling restarts delay restore points by less than this. */
const TOLERATED_DELAY_MS = 60_000;
/** Every creation and restore may pass through these failures before its first restore point. */
const STARTUP_FAILURES: ReadonlySet<string> = new Set([
  "PartitionUnavailable",
  "LeaderChanged",
  "MetadataChanged",
  "CatchingUp",
  "BrokerUnreachable",
  "BrokersSlow",
]);

/** Rounds up to a second: as `spec.restore.time`, an earlier time would not select the restore point. */
const restorableTime = (timeMs: number): string => timestamp(Math.ceil(timeMs / 1000) * 1000);

const storedOf = ({ status }: ClusterResource): BackupStatusField | undefined =>
  status?.["backup"] as BackupStatusField | undefined;

export function progressState(
  { settings, conflict }: BackupStatus,
  { window, ageMs, failure, verificationFailure, expiryFailure }: BackupProgress,
  { isRestoring }: { isRestoring: boolean },
): ConditionState {
  const failed = (says: string, problem: Problem): ConditionState =>
    reportedCondition("False", { ...problem, message: `${says} Cause: ${problem.message}` });
  const isLate = ageMs > settings.intervalMs + TOLERATED_DELAY_MS;
  if (window === null) {
    const says = "No complete restore point is known yet.";
    if (failure === undefined) return condition("False", "NoRestorePoint", says);
    const isExpected = STARTUP_FAILURES.has(failure.reason) && (isRestoring || !isLate);
    return failed(says, isExpected ? { ...failure, reason: "NoRestorePoint" } : failure);
  }
  if (isLate) {
    const says = `Changes after ${timestamp(window.toMs)} are not backed up.`;
    return failure === undefined ? condition("False", "Behind", says) : failed(says, failure);
  }
  if (verificationFailure !== undefined) return failed("A restore may fail.", verificationFailure);
  if (expiryFailure !== undefined) return failed("Changes are backed up, but the bucket grows.", expiryFailure);
  if (conflict !== null) return reportedCondition("True", conflict);
  return condition("True", "BackingUp", "Committed changes are backed up; status.backup has the window.");
}

/**
 * The condition `BackupReady`; null without `spec.backup`.
 * @param status  null while the controller is not active.
 */
export function backupReadyOf(cluster: ClusterResource, status: ClusterOverview | null): ConditionState | null {
  if (cluster.spec.backup === undefined) return null;
  if (status === null) return NOT_DECIDING;
  const { backup } = status;
  if (backup?.waiting) return reportedCondition("False", backup.waiting);
  const isRestoring = (status.restore?.restoringTopicCount ?? 0) > 0;
  if (backup?.progress) return progressState(backup, backup.progress, { isRestoring });
  // A controller that has taken over knows nothing until the next report.
  if (storedOf(cluster)?.to !== undefined) return condition("Unknown", "NotReported", "No broker has reported yet.");
  return condition("False", "NoRestorePoint", "There is no complete restore point yet.");
}

/** The condition `NewerBackupExists`; null unless one exists that the administrator has not chosen to ignore. */
export function newerBackupExistsOf(cluster: ClusterResource, status: ClusterOverview | null): ConditionState | null {
  if (cluster.spec.backup === undefined) return null;
  const progress = status?.backup?.progress ?? null;
  if (progress === null) return conditionOf(cluster, "NewerBackupExists") ?? null;
  const { newerBackup: newer } = progress;
  if (newer === undefined || cluster.metadata.annotations?.[IGNORE_BACKUP_ANNOTATION] === newer.clusterId) return null;
  const message =
    `Records may be missing: ${newer.message}. To restore that backup, delete the Cluster with its PVCs and ` +
    "MetadataShards, and apply it with spec.backup.autoRestore. To keep this cluster's data instead, annotate the " +
    `Cluster with ${IGNORE_BACKUP_ANNOTATION}=${newer.clusterId}.`;
  return condition("True", "NewerBackupExists", message);
}

function disabledStatusOf(backup: ClusterOverview["disabledBackup"]): BackupStatusField | undefined {
  if (backup === undefined) return undefined;
  const kept = `any restore points and pins of generation ${backup.generation} keep deleted records`;
  return { erasureDelays: [`backup is off: ${kept}; see \`tidemark backup remove --help\``] };
}

/** `status.backup`. It changes at most once a minute, and never in an idle cluster. */
export function backupStatusOf(
  cluster: ClusterResource,
  { status, nowMs }: { status: ClusterOverview | null; nowMs: number },
): BackupStatusField | undefined {
  const isStoredAsDisabled = storedOf(cluster)?.ageSeconds === undefined;
  if (cluster.spec.backup === undefined) {
    return status === null && isStoredAsDisabled ? storedOf(cluster) : disabledStatusOf(status?.disabledBackup);
  }
  const stored = isStoredAsDisabled ? undefined : storedOf(cluster);
  const progress = status?.backup?.progress ?? null;
  if (progress === null) return stored;
  const { window, ageMs, erasureDelays } = progress;
  const current = {
    ...(window && { from: restorableTime(window.fromMs), to: restorableTime(window.toMs) }),
    ageSeconds: Math.floor(ageMs / 1000),
    ...(erasureDelays && {
      erasureDelays: erasureDelays
        .slice(0, ERASURE_DELAYS_MAX)
        .map(({ message }) => message.slice(0, ERASURE_DELAY_LENGTH_MAX)),
    }),
    updatedAt: timestamp(nowMs),
  };
  if (stored === undefined || (stored.to === undefined) !== (window === null)) return current;
  const isSame = stored.from === current.from && stored.to === current.to && stored.ageSeconds === current.ageSeconds;
  const isRecent = Math.abs(nowMs - (momentOf(stored.updatedAt) ?? 0)) < UPDATE_INTERVAL_MS;
  const hasSameDelays = stored.erasureDelays?.join() === current.erasureDelays?.join();
  return (isSame && hasSameDelays) || isRecent ? stored : current;
}
