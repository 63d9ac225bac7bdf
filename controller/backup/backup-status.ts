import type { BrokerId } from "#base/ids.ts";
import type { RestoreProgress } from "#contract/backup-control.ts";
import type { BackupProgress, BackupStatus, Problem } from "#contract/backup.ts";
import { isPending, type RestoreFailure, type RestorePhase, type RestoreStatus } from "#contract/restore.ts";
import { coordinatingBrokerOf } from "#contract/coordinating-broker.ts";
import { type BackupProblem, backupLocation } from "../machine/backup/backup-row.ts";
import { importObstacle, type RestoreProblem } from "../machine/backup/pending-restore.ts";
import { hasLeader, type State } from "../machine/state.ts";

const LISTED_MAX = 20;

/** What the controller knows of backup and restore besides its state. */
export interface Reported {
  readonly progress: BackupProgress | null;
  readonly rejection: Problem | null;
  /** Of the live brokers, by ascending id. */
  readonly stages: readonly { readonly broker: BrokerId; readonly report: RestoreProgress }[];
  /** Unix time. */
  readonly nowMs: number;
}

const RESOLVING: RestoreProblem = { reason: "Resolving", message: "a broker is reading the restore point" };
const CHECKING: RestoreProblem = { reason: "Resolving", message: "a broker is looking for a backup of this name" };
const HAS_DATA: RestoreProblem = {
  reason: "ClusterHasData",
  message: "nothing was restored, because the cluster existed before; restore into a new cluster",
};
const CONFLICT: BackupProblem = {
  reason: "PrefixConflict",
  message:
    "another cluster with this cluster id wrote to the same prefix, or restore points were deleted from it, " +
    "so backup continues under a new generation; " +
    "give any other cluster its own prefix, and name the generation when you restore",
};

export function backupStatusOf(state: State, { progress, nowMs }: Reported): BackupStatus | null {
  const { backup, backupOptions } = state;
  const { settings } = backupOptions;
  if (settings === null) return null;
  const location = backupLocation(state);
  const conflictAtMs = backup?.conflictAtMs ?? Number.NEGATIVE_INFINITY;
  return {
    settings,
    waiting: typeof location === "string" ? null : location,
    conflict: nowMs < conflictAtMs + settings.windowMs ? CONFLICT : null,
    progress: backup?.isEnabled === true && backup.generation === progress?.generation ? progress : null,
  };
}

export function restoreStatusOf(state: State, reported: Reported): RestoreStatus | null {
  const { restore: row, backup, backupOptions } = state;
  if (row === null && backup === null && backupOptions.restore === null) return null;
  const { restoring, paused, partitionCount, loading, offline } = censusOf(state);
  const isUnpinning = row?.phase === "unpinning" || (backup?.unpins?.length ?? 0) > 0;
  const unpinFailure = isUnpinning ? coordinatorFailure(state, reported) : null;
  // The source may no longer exist. Only its pin is left, so the administrator may remove the source.
  const isDone = row?.phase === "done" || (row?.phase === "unpinning" && unpinFailure !== null);
  const phase = phaseOf(state, { isLoading: loading.cluster > 0, isDone });
  if (phase === null && restoring.length + paused.length === 0 && !isUnpinning) return null;
  const loadingPartitionCount = loading.cluster + loading.topic;
  const of = (stage: RestoreProgress["stage"]): RestoreProgress[] =>
    reported.stages.flatMap(({ report }) => (report.stage === stage ? [report] : []));
  const copies = restoring.length === 0 ? [] : of("copy");
  const running = [...(loadingPartitionCount === 0 ? [] : of("load")), ...copies];
  const failure = running.find((report) => report.failure !== undefined)?.failure ?? unpinFailure;
  const imported = row === null || isPending(row) ? null : row;
  return {
    phase,
    source: imported && {
      point: imported.point,
      isPartial: imported.isPartial,
      ...(imported.isInOwnStore && { isInOwnStore: true }),
      unpinnedUntilMs: imported.unpinnedUntilMs,
      warnings: imported.warnings,
    },
    dependsOnSource: row !== null && !isDone,
    ...(phase === "Pending"
      ? pendingProblems(state, reported)
      : { waiting: offline, failure: phase === "Rejected" ? HAS_DATA : failure }),
    restoringTopicCount: restoring.length,
    restoringTopics: restoring.slice(0, LISTED_MAX),
    partitionCount,
    loadingPartitionCount,
    copiedBytes: copies.reduce((sum, { copiedBytes = 0 }) => sum + copiedBytes, 0),
    historyBytes: copies.reduce((sum, { totalBytes = 0 }) => sum + totalBytes, 0),
    pausedTopicCount: paused.length,
    pausedTopics: paused.slice(0, LISTED_MAX),
  };
}

interface Census {
  readonly restoring: string[];
  readonly paused: string[];
  partitionCount: number;
  /** The first partition that cannot be loaded or copied because it has no leader. */
  offline: RestoreProblem | null;
  /** Partitions with `awaitsRestore`, by the scope of their restore. */
  readonly loading: { cluster: number; topic: number };
}

function censusOf(state: State): Census {
  const census: Census = {
    restoring: [],
    paused: [],
    partitionCount: 0,
    offline: null,
    loading: { cluster: 0, topic: 0 },
  };
  let finishedCount = 0;
  for (const { topicId, name, partitionCount, restore, isRetentionPaused } of state.topics.values()) {
    if (isRetentionPaused === true) census.paused.push(name);
    if (restore === undefined) {
      if (isRetentionPaused === true) finishedCount += partitionCount;
      continue;
    }
    census.restoring.push(name);
    census.partitionCount += restore.partitionCount;
    for (const row of state.partitions.get(topicId) ?? []) {
      if (row.awaitsRestore === true) census.loading[restore.scope]++;
      if (hasLeader(row)) continue;
      const message = `${name}-${row.partition} has no leader; its replicas are on brokers ${row.replicas.join(", ")}`;
      census.offline ??= { reason: "WaitingForBrokers", message };
    }
  }
  // A topic without history loses `restore` as soon as it is loaded, and the progress must not go back then.
  if (census.loading.cluster > 0) census.partitionCount += finishedCount;
  return census;
}

function phaseOf(
  { restore, backupOptions }: State,
  { isLoading, isDone }: { isLoading: boolean; isDone: boolean },
): RestorePhase | null {
  if (restore === null) {
    const { restore: options } = backupOptions;
    return options === null || options.automatic === "only" || options.backupCheck !== undefined ? null : "Rejected";
  }
  if (isPending(restore)) return "Pending";
  if (isDone) return "Completed";
  return isLoading ? "Loading" : "CopyingHistory";
}

function pendingProblems(state: State, reported: Reported): Pick<RestoreStatus, "waiting" | "failure"> {
  const obstacle = importObstacle(state);
  if (obstacle?.reason === "RestoreNotRequested") return { waiting: null, failure: obstacle };
  if (obstacle !== null) return { waiting: obstacle, failure: null };
  const isChecking = state.backupOptions.restore?.backupCheck !== undefined;
  const latest = coordinatorFailure(state, reported) ?? reported.rejection;
  const isAwaitingChoice = isChecking || (isPending(state.restore) && state.restore.successorCheck !== undefined);
  // The result of a check is outdated once the administrator has chosen.
  const failure = !isAwaitingChoice && latest?.reason === "BackupExists" ? null : latest;
  if (failure !== null) return { waiting: null, failure };
  return { waiting: isChecking ? CHECKING : RESOLVING, failure: null };
}

/** The coordinating broker pins and unpins. Another broker's report is from a time when it had that role. */
function coordinatorFailure({ brokers }: State, { stages }: Reported): RestoreFailure | null {
  const coordinator = coordinatingBrokerOf(brokers.values());
  return (
    stages.find(({ broker, report }) => broker === coordinator && report.stage === "resolve")?.report.failure ?? null
  );
}
