import { type Clock, sleep } from "#base/clock.ts";
import type { ClusterName, PointRef, RestoreTarget } from "#contract/backup.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { BackupError } from "./backup-error.ts";
import { type BackupSummary, backupText, listBackups } from "./backups.ts";
import { hasName, newestOfLineage } from "./lineage.ts";
import { qualifiedId } from "./resolve.ts";

/** The source's clock may be behind by this much. */
const CLOCK_SKEW_MS = 60_000;

/** A running cluster that receives records writes a restore point within this time. */
export const quietMsOf = (intervalMs: number): number => 2 * intervalMs + 2000;

export interface BackupSearch {
  readonly clock: Clock;
  readonly cluster: ClusterName;
  /** A recent backup must get no restore point for this long. */
  readonly quietMs: number;
  /** An explicit restore and its restore point. Only the clusters that it has created, and their descendants, count. */
  readonly requested?: { readonly target: RestoreTarget; readonly point: PointRef } | undefined;
  onWait(): void;
}

/**
 * What an automatic restore selects in the cluster's own object store; null if the store has no backup of the cluster.
 * Rejects with an error that `failureOf` describes.
 */
export async function findOwnBackup(store: ObjectStore, search: BackupSearch): Promise<RestoreTarget | null> {
  const { clock, quietMs } = search;
  const all = await listBackups(store);
  const backups = all.filter((one) => isCandidate(one, search));
  const chosen = newestOfLineage(backups);
  const [other] = uncertainSuccessors(all, search, chosen);
  if (other !== undefined) {
    const { clusterId } = search.requested!.point;
    const remedy = `choose it by its cluster id, or add a time or a restore point to confirm ${clusterId}`;
    throw new BackupError("ClusterIdRequired", `the backup ${backupText(other)} may have newer records; ${remedy}`);
  }
  if (chosen === null) return null;
  if (chosen.cluster === null) {
    const risk = `the backup ${backupText(chosen)} has no readable name, so it may be another cluster's`;
    throw new BackupError("ClusterIdRequired", `${risk}; if it is this cluster's, choose it by its cluster id`);
  }
  if (backups.some(({ newest }) => clock.now() - newest.timeMs < quietMs + CLOCK_SKEW_MS)) {
    search.onWait();
    await sleep(clock, quietMs);
    const known = new Set(backups.map(({ newest }) => newest.key));
    const writing = (await listBackups(store)).find((one) => isCandidate(one, search) && !known.has(one.newest.key));
    if (writing !== undefined) {
      const remedy = "stop that cluster, or give this one another name or prefix";
      throw new BackupError(
        "SourceStillWriting",
        `cluster ${backupText(writing)} is still writing its backup; ${remedy}`,
      );
    }
  }
  return { clusterId: qualifiedId(chosen) };
}

type Scope = Pick<BackupSearch, "cluster" | "requested">;

/** The backups that an automatic restore chooses from, and those that would stop it. */
export const relevantBackups = (all: readonly BackupSummary[], scope: Scope): ReadonlySet<BackupSummary> =>
  new Set([...all.filter((one) => isCandidate(one, scope)), ...uncertainSuccessors(all, scope, null)]);

/** A request with only a cluster id may be left over from an earlier disaster, whose successor has newer records. */
function uncertainSuccessors(
  all: readonly BackupSummary[],
  search: Scope,
  chosen: BackupSummary | null,
): BackupSummary[] {
  if (search.requested === undefined) return [];
  const { target, point } = search.requested;
  if (target.clusterId === undefined || (target.timeMs ?? target.name) !== undefined) return [];
  const mayBeSuccessor = (one: BackupSummary): boolean =>
    one.cluster === null
      ? one.newest.timeMs > (chosen?.newest ?? point).timeMs
      : chosen === null &&
        hasName(one, search.cluster) &&
        one.cluster.ancestors.some(({ clusterId }) => clusterId === point.clusterId);
  return all.filter((one) => one.clusterId !== point.clusterId && one.window !== null && mayBeSuccessor(one));
}

function isCandidate(backup: BackupSummary, { cluster, requested }: Scope): boolean {
  // The name of a damaged backup is unknown. Only a request that names a cluster id overrides it.
  if (backup.cluster === null) {
    return requested?.target.clusterId === undefined && requested?.point.clusterId !== backup.clusterId;
  }
  if (!hasName(backup, cluster)) return false;
  if (requested === undefined) return true;
  const { target, point } = requested;
  // The latest restore point of a source that still runs is another one each time.
  const isAnyPoint = (target.clusterId ?? target.timeMs ?? target.name) === undefined;
  const isRequested = ({ clusterId, pointId }: PointRef): boolean =>
    clusterId === point.clusterId && (isAnyPoint || pointId === point.pointId);
  return backup.window !== null && backup.cluster.ancestors.some(isRequested);
}
