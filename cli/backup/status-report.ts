import { instantText } from "#base/instant.ts";
import { shellCommand } from "#base/shell-command.ts";
import {
  type BackupProgress,
  type BackupStatus,
  type BackupWindow,
  CLOCK_SKEW_MS_MAX,
  type Problem,
} from "#contract/backup.ts";
import type { PointReport } from "#contract/backup-reports.ts";
import type { RestoreStatus } from "#contract/restore.ts";
import { durationText } from "../terminal/durations.ts";
import { bytesText, spanText } from "../terminal/units.ts";

/* Backup and restore in the output of `tidemark status` and `tidemark up`. */

const windowText = ({ fromMs, toMs }: BackupWindow): string => `${instantText(fromMs)} to ${instantText(toMs)}`;

/** No line unless the window ends in the future. */
export function clockLine(window: BackupWindow | null): string[] {
  if (window === null || window.toMs <= Date.now() + CLOCK_SKEW_MS_MAX) return [];
  const effect = "the newest restore points carry later times than those of their data, and expire late";
  return [`warning: a clock was ahead, up to ${instantText(window.toMs)}; ${effect}`];
}

export const pointText = ({ clusterId, pointId, timeMs }: PointReport): string =>
  `cluster ${clusterId} as of ${instantText(timeMs)} (restore point ${pointId})`;

/** Every other failure of a restore needs an administrator. */
export const isTransient = ({ reason }: Problem): boolean => reason === "Unavailable" || reason === "MetadataNotStored";

const listText = (names: readonly string[], count: number): string =>
  `${names.join(", ")}${count > names.length ? ` and ${count - names.length} more` : ""}`;

export function progressText(status: RestoreStatus): string {
  const { partitionCount, loadingPartitionCount, copiedBytes, historyBytes } = status;
  if (loadingPartitionCount > 0)
    return `${partitionCount - loadingPartitionCount} of ${partitionCount} partitions are loaded`;
  const copied = historyBytes === 0 ? "" : `: ${bytesText(copiedBytes)} of ${bytesText(historyBytes)}`;
  return `all partitions serve; copying history${copied}`;
}

/** No line unless retention is paused. `cluster` are the options that select the cluster. */
export function retentionLine({ pausedTopics, pausedTopicCount }: RestoreStatus, cluster: readonly string[]): string[] {
  if (pausedTopicCount === 0) return [];
  const command = shellCommand(["backup", "resume-retention", ...cluster]);
  const topics = listText(pausedTopics.slice(0, 5), pausedTopicCount);
  return [`retention is paused for ${topics}; check the restored data, then run \`${command}\``];
}

/** After an empty line. */
export function backupLines(status: BackupStatus | undefined): string[] {
  if (status === undefined) return [];
  const { settings, waiting, conflict, progress } = status;
  const window = progress?.window ?? null;
  const lines = [
    ...(waiting === null ? [] : [`not running: ${waiting.message}`]),
    window === null ? "no complete restore point is known yet" : `restore points from ${windowText(window)}`,
    ...clockLine(window),
    ...(progress === null ? [] : progressLines(progress)),
    ...(progress?.newerBackup === undefined ? [] : [`warning: ${progress.newerBackup.message}`]),
    ...(progress?.erasureDelays ?? []).map(({ message }) => `erasure is delayed: ${message}`),
    ...(conflict === null ? [] : [`warning: ${conflict.message}`]),
  ];
  const title = `backup every ${durationText(settings.intervalMs)}, window ${durationText(settings.windowMs)}`;
  return ["", title, ...lines.map((line) => `  ${line}`)];
}

/** After an empty line. */
export function disabledBackupLines(backup: { readonly generation: string } | undefined): string[] {
  if (backup === undefined) return [];
  const kept = `any restore points and pins of generation ${backup.generation} keep deleted records`;
  return ["", `backup is off: ${kept}; see \`tidemark backup remove --help\``];
}

function progressLines(progress: BackupProgress): string[] {
  const { ageMs, verifiedMs, failure, verificationFailure, expiryFailure } = progress;
  const isInDoubt = verificationFailure !== undefined;
  return [
    ...(isInDoubt && ageMs === 0 ? [] : [ageLine(progress)]),
    ...(isInDoubt || verifiedMs === undefined ? [] : [`last verified at ${instantText(verifiedMs)}`]),
    ...[failure, verificationFailure, expiryFailure].flatMap((one) => (one ? [`failing: ${one.message}`] : [])),
  ];
}

function ageLine({ ageMs, coveredMs }: BackupProgress): string {
  if (ageMs === 0 && coveredMs !== undefined) return "every change is backed up";
  // Brokers keep the age in memory, so after a restart of all of them it lacks the time before the restart.
  const bound = coveredMs === undefined ? "at least " : "";
  return `oldest change that is not backed up: ${bound}${spanText(ageMs / 1000)} ago`;
}

/** After an empty line. */
export function restoreLines(status: RestoreStatus | undefined, { data }: { data: string }): string[] {
  if (status === undefined) return [];
  const { phase, source, waiting, failure, restoringTopics, restoringTopicCount } = status;
  const topics = listText(restoringTopics, restoringTopicCount);
  const lines = [
    ...(waiting === null ? [] : [`waiting: ${waiting.message}`]),
    ...(failure === null
      ? []
      : [`${phase === "Completed" && restoringTopicCount === 0 ? "warning" : "failing"}: ${failure.message}`]),
    ...(restoringTopicCount === 0 ? [] : [`${progressText(status)} (${topics})`]),
    ...dependenceLine(status),
    ...(source?.warnings ?? []).map((warning) => `warning: ${warning}`),
    ...retentionLine(status, ["--data", data]),
  ];
  if (phase === null && lines.length === 0) return [];
  const title = phase === null ? "restored topics" : `restore ${phase}`;
  return ["", source === null ? title : `${title}: ${pointText(source.point)}`, ...lines.map((line) => `  ${line}`)];
}

function dependenceLine({ source, dependsOnSource }: RestoreStatus): string[] {
  if (source === null || !dependsOnSource) return [];
  const { unpinnedUntilMs: untilMs } = source;
  const pin =
    untilMs === null ? "has pinned the restore point" : `may delete the restore point after ${instantText(untilMs)}`;
  return [`the cluster depends on the source, ${untilMs === null ? "and" : "which"} ${pin}`];
}
