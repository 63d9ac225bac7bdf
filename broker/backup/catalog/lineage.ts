import type { BackupId, ClusterDescription, ClusterName, NewerBackup } from "#contract/backup.ts";
import { BackupError } from "./backup-error.ts";
import { type BackupSummary, backupText, newestFirst } from "./backups.ts";
import { listOf, qualifiedId, startOf } from "./resolve.ts";

/* How the backups of the clusters of one name follow each other (docs/adr/0058). */

export const hasName = ({ cluster }: BackupSummary, { name, namespace }: ClusterName): boolean =>
  cluster !== null && cluster.name === name && cluster.namespace === namespace;

/** A damaged backup may have records. */
const mayHaveRecords = ({ contents }: BackupSummary): boolean => contents?.hasRecords !== false;

/**
 * A Cluster that loses its metadata and its volumes starts empty under the same cluster id. Any other new generation
 * keeps the topic ids.
 */
const mayShareTopics = ({ contents: one }: BackupSummary, { contents: other }: BackupSummary): boolean =>
  one === undefined || other === undefined || [...one.allTopicIds].some((id) => other.allTopicIds.has(id));

/** Whether `later` took the place of `earlier`. Clusters that wrote at the same time have diverged. */
function continues(later: BackupSummary, earlier: BackupSummary): boolean {
  if (later === earlier) return false;
  const fork = later.cluster?.ancestors.find(({ clusterId }) => clusterId === earlier.clusterId);
  if (fork?.pointId === earlier.newest.id) return true;
  if (fork?.generation === earlier.generation && (earlier.window?.toMs ?? Infinity) <= fork.timeMs) return true;
  const keepsRecords = !mayHaveRecords(earlier) || (mayHaveRecords(later) && mayShareTopics(later, earlier));
  const isNextGeneration = later.clusterId === earlier.clusterId && keepsRecords;
  return (fork !== undefined || isNextGeneration) && earlier.newest.timeMs < startOf(later);
}

/**
 * The backup at the end of the lineage; null if there is nothing to restore.
 * @throws BackupError ClusterIdRequired if several lineages have records.
 */
export function newestOfLineage(backups: readonly BackupSummary[]): BackupSummary | null {
  const complete = backups.filter(({ window }) => window !== null);
  // A restore that was interrupted before its first complete restore point is run again.
  const candidates = backups.filter(
    (one) => one.window !== null || (mayHaveRecords(one) && !complete.some((earlier) => continues(one, earlier))),
  );
  const last = candidates.filter((one) => !candidates.some((later) => continues(later, one)));
  // After a wrong clock, generations can seem to continue each other in a cycle.
  const ends = newestFirst(last.length > 0 ? last : candidates);
  const withRecords = ends.filter(mayHaveRecords);
  if (withRecords.length > 1) {
    const choices = withRecords.map((one) => {
      const isCopied = withRecords.some((other) => other !== one && other.clusterId === one.clusterId);
      return backupText(isCopied ? { ...one, clusterId: qualifiedId(one) } : one);
    });
    const has = `${choices.length} backups may have this cluster's records, and none continues the others`;
    throw new BackupError("ClusterIdRequired", `${has}; choose one by its cluster id: ${listOf(choices)}`);
  }
  // Without records: the most topics, and then the oldest, because an accidental cluster comes after the original.
  const topicsOf = ({ contents }: BackupSummary): number => contents?.topicCount ?? 0;
  return withRecords[0] ?? ends.sort((one, other) => topicsOf(one) - topicsOf(other)).at(-1) ?? null;
}

/** The newest backup of the cluster's name that has records from after the point that the cluster started from. */
export function newerBackupOf(
  backups: readonly BackupSummary[],
  cluster: ClusterDescription & Partial<BackupId>,
): NewerBackup | undefined {
  // To restore an earlier point of an ancestor is a deliberate choice.
  const ancestors = new Set(cluster.ancestors.map(({ clusterId }) => clusterId));
  const own = backups.find((one) => one.clusterId === cluster.clusterId && one.generation === cluster.generation);
  const isInLineage = (one: BackupSummary): boolean =>
    ancestors.has(one.clusterId) || (one.clusterId === cluster.clusterId && mayShareTopics(own ?? one, one));
  const [start] = cluster.ancestors;
  // A cluster that was restored from the same point is newer, whatever the clocks said.
  const isNewer = (one: BackupSummary): boolean =>
    start === undefined ||
    one.newest.timeMs > start.timeMs ||
    one.cluster!.ancestors.some(({ pointId }) => pointId === start.pointId);
  const newer = newestFirst(backups).find(
    (one) => hasName(one, cluster) && mayHaveRecords(one) && !isInLineage(one) && isNewer(one),
  );
  if (newer === undefined) return undefined;
  const has = "the object store has a backup of the same name that is newer than the data this cluster started with";
  return { clusterId: newer.clusterId, message: `${has}: ${backupText(newer)}` };
}
