import type { RestoreSource, RestoreStatus } from "#contract/restore.ts";
import { type ClusterOverview, listNames } from "../../../ports/cluster-overview.ts";
import { objectKey, objectNameOf } from "../../../ports/kubernetes.ts";
import type { RestoreStatusField } from "../../../resources/restore.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { IGNORE_BACKUP_ANNOTATION, RESUME_RETENTION_ANNOTATION } from "../../../specs/naming.ts";
import {
  type ConditionState,
  condition,
  conditionOf,
  hasBeenReady,
  NOT_DECIDING,
  reportedCondition,
} from "../../conditions.ts";
import { timestamp } from "../../../resources/timestamp.ts";
import {
  acceptedRestoreOf,
  HAS_DATA_NEXT_STEP,
  ignoredBackupOf,
  otherRestoreHold,
  type RestoreInput,
} from "../plans/restore-plan.ts";

const NAMES_MAX = 3;
const MEBIBYTE = 2 ** 20;

/** The controller's and the brokers' messages also serve `tidemark up`, so they name no field of a Cluster. */
const NEXT_STEPS: Readonly<Record<string, string>> = {
  AccessDenied: "Check the credentials of the source and the bucket's policy.",
  ClusterHasData: HAS_DATA_NEXT_STEP,
  ClusterIdRequired: "Set spec.restore with that clusterId.",
  InsufficientCapacity: "If disk space is short, raise spec.storage.size: volumes do not grow ahead of a restore.",
  RestoreNotRequested: "Set spec.restore, or spec.backup.autoRestore.",
  SourceIsSecured: "Set spec.security to Secure, or explicitly to Open.",
};

const sentence = (text: string): string => text.replace(/^./, (first) => first.toUpperCase()).replace(/\.?$/, ".");
const namesOf = (count: number, names: readonly string[]): string =>
  listNames({ count, names: names.slice(0, NAMES_MAX) });

function originOf({ point, isPartial, warnings }: RestoreSource): string {
  const says = `The ${isPartial ? "partial " : ""}restore point is that of ${timestamp(point.timeMs)}`;
  return [`${says}, of cluster ${point.clusterId}.`, ...warnings.map(sentence)].join(" ");
}

function dependenceOf({ source, dependsOnSource }: RestoreStatus, { spec }: ClusterResource): string | null {
  if (!dependsOnSource || source === null) return null;
  const until =
    source.unpinnedUntilMs === null
      ? "The cluster depends on the source, where its restore point is pinned."
      : "The cluster depends on the source, and could not pin its restore point there: the source may delete it " +
        `after ${timestamp(source.unpinnedUntilMs)}. If the source runs, pin it there: ` +
        `\`tidemark backup pin NAME --point ${source.point.pointId} --cluster SOURCE\`.`;
  return spec.restore === undefined && source.isInOwnStore !== true
    ? `${until} The removal of spec.restore is applied afterwards.`
    : until;
}

function progressOf(restore: RestoreStatus): ConditionState {
  const { phase, failure, waiting, partitionCount, loadingPartitionCount, restoringTopicCount } = restore;
  const problem = failure ?? waiting;
  if (problem !== null) {
    const next = Object.hasOwn(NEXT_STEPS, problem.reason) ? ` ${NEXT_STEPS[problem.reason]}` : "";
    return reportedCondition("False", { ...problem, message: `${sentence(problem.message)}${next}` });
  }
  if (phase === "Pending") return condition("False", "Resolving", "Brokers are looking up the restore point.");
  if (phase === "Loading" || loadingPartitionCount > 0) {
    const loaded = partitionCount - loadingPartitionCount;
    return condition("False", "Loading", `${loaded} of ${partitionCount} restored partitions are loaded.`);
  }
  if (phase === "CopyingHistory" || restoringTopicCount > 0) {
    const [copied, total] = [restore.copiedBytes, restore.historyBytes].map((bytes) => Math.ceil(bytes / MEBIBYTE));
    const topics =
      restoringTopicCount === 0 ? "" : ` Remaining: ${namesOf(restoringTopicCount, restore.restoringTopics)}.`;
    // The total is 0 until a broker has reported its copies.
    const progress = total === 0 ? "Brokers are copying history." : `${copied} of ${total} MiB of history are copied.`;
    return condition("False", "CopyingHistory", `${progress}${topics}`);
  }
  return condition("True", "Completed", "The restore is complete; the cluster no longer depends on its source.");
}

/** Null unless the search for a backup of its name keeps a Cluster without `autoRestore` from starting. */
function awaitedChoiceOf({ cluster, configMap, status }: RestoreInput): ConditionState | null {
  const { backup, restore = acceptedRestoreOf(cluster, configMap) } = cluster.spec;
  if (backup === undefined || backup.autoRestore === true) return null;
  if (status?.restore?.phase !== "Pending") return null;
  const { failure, waiting } = status.restore;
  const problem = failure ?? (waiting?.reason === "BrokerUnsupported" ? waiting : null);
  // A failure without a cluster id is one of the requested restore.
  if (problem === null || (restore !== null && failure?.clusterId === undefined)) return null;
  const value = failure?.clusterId ?? status.clusterId;
  const ignored = ignoredBackupOf(cluster) ?? value;
  const choices =
    restore === null
      ? "To restore, set spec.backup.autoRestore: true, or spec.restore. To start empty"
      : "To restore the newer backup, set spec.backup.autoRestore: true. To restore the source of spec.restore again";
  const parts = [
    "The new Cluster waits, so that it does not start without the records of a backup.",
    `${choices}, annotate the Cluster with ${IGNORE_BACKUP_ANNOTATION}=${value}.`,
    ...(ignored === value ? [] : [`The annotation's value ${JSON.stringify(ignored)} does not apply.`]),
    // The cause comes last, because a long message is truncated.
    `Cause: ${problem.message}`,
  ];
  return reportedCondition("False", { reason: problem.reason, message: sentence(parts.join(" ")) });
}

/** The condition `Restored`; null if nothing is or was restored. */
export function restoredOf(input: RestoreInput): ConditionState | null {
  const { cluster, status } = input;
  const held = otherRestoreHold(input);
  if (held !== null) return held;
  const isRequested = cluster.spec.restore !== undefined;
  if (status === null) return isRequested || conditionOf(cluster, "Restored") !== undefined ? NOT_DECIDING : null;
  const { restore } = status;
  if (isRequested && (restore?.phase ?? null) === null) {
    return condition("False", "Starting", "The controller has not begun the restore yet.");
  }
  if (restore === undefined) return null;
  const state = awaitedChoiceOf(input) ?? progressOf(restore);
  const parts = [state.message, dependenceOf(restore, cluster), restore.source && originOf(restore.source)];
  return { ...state, message: parts.filter((part) => part !== null).join(" ") };
}

/** `Ready` of a Cluster whose restore has not loaded every partition; null otherwise, also while one topic loads. */
export function unrestoredOf(input: RestoreInput): ConditionState | null {
  // A spec.restore that is added to a serving Cluster, as by a reverted commit, does not stop it from serving.
  const isServing = hasBeenReady(input.cluster);
  const phase = input.status?.restore?.phase ?? null;
  if (isServing && phase !== "Pending" && phase !== "Loading") return null;
  if (phase === null && input.cluster.spec.restore === undefined) return null;
  return phase === "CopyingHistory" || phase === "Completed" ? otherRestoreHold(input) : restoredOf(input);
}

/** The condition `RetentionPaused`; null if nothing was restored. */
export function retentionPausedOf(cluster: ClusterResource, status: ClusterOverview | null): ConditionState | null {
  const before = conditionOf(cluster, "RetentionPaused");
  if (status === null) return before === undefined ? null : NOT_DECIDING;
  const { pausedTopicCount = 0, pausedTopics = [] } = status.restore ?? {};
  if (pausedTopicCount === 0) {
    return before === undefined ? null : condition("False", "Resumed", "Retention applies to every topic.");
  }
  const message =
    "No records, group offsets or transactional ids of restored topics expire, so disks can fill up. Check the data, " +
    `then annotate the Cluster with ${RESUME_RETENTION_ANNOTATION}=${status.pausedTopicsHash}, or run ` +
    `\`tidemark backup resume-retention --cluster ${objectKey(objectNameOf(cluster))}\`. ` +
    "With --dry-run, that command shows what retention would delete. " +
    `Paused: ${namesOf(pausedTopicCount, pausedTopics)}.`;
  return condition("True", "AwaitingReview", message);
}

/** `status.restore`. */
export function restoreStatusOf(
  cluster: ClusterResource,
  status: ClusterOverview | null,
): RestoreStatusField | undefined {
  if (status === null) return cluster.status?.["restore"] as RestoreStatusField | undefined;
  if (status.restore === undefined) return undefined;
  const { phase, source, dependsOnSource, partitionCount, loadingPartitionCount, ...rest } = status.restore;
  const expiresMs = dependsOnSource ? (source?.unpinnedUntilMs ?? null) : null;
  return {
    ...(phase && { phase }),
    ...(source && {
      sourceClusterId: source.point.clusterId,
      point: source.point.pointId,
      pointTime: timestamp(source.point.timeMs),
      partial: source.isPartial,
    }),
    dependsOnSource,
    ...(expiresMs === null ? {} : { sourceExpiresAt: timestamp(expiresMs) }),
    ...(rest.restoringTopicCount > 0 && {
      partitions: partitionCount,
      loadedPartitions: partitionCount - loadingPartitionCount,
      historyBytes: rest.historyBytes,
      copiedBytes: rest.copiedBytes,
    }),
    topicsWithPausedRetention: rest.pausedTopicCount,
  };
}
