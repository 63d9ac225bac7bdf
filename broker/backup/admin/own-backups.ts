import type { BackupId, PointRef, RestoreTarget } from "#contract/backup.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { BackupHost } from "../backup-host.ts";
import { type BackupSummary, backupsOf } from "../catalog/backups.ts";
import { qualifiedId, type ResolvedPoint, resolveIn } from "../catalog/resolve.ts";
import { StoredBackup } from "../catalog/stored-backup.ts";
import { parsePointId } from "../format/backup-keys.ts";
import { invalid, notFound } from "./rejection.ts";

export type AdminHost = Pick<BackupHost, "clock" | "tasks" | "random" | "cluster"> & {
  readonly store: ObjectStore;
  readonly session: Pick<BackupHost["session"], "clusterId" | "admin">;
  /** Asks for a restore point now, and resolves after the attempt or a timeout. Null while backup is disabled. */
  flush(): Promise<void> | null;
};

/**
 * The backups that a cluster's clients can reach: its own and its ancestors'. Other clusters may share the prefix, and
 * this cluster's ACLs grant nothing on their data.
 */
export class OwnBackups {
  readonly #host: AdminHost;

  constructor(host: AdminHost) {
    this.#host = host;
  }

  /** Ancestors first. */
  async list(): Promise<BackupSummary[]> {
    const { store } = this.#host;
    const backups = (await Promise.all(this.#clusterIds().map((clusterId) => backupsOf(store, clusterId)))).flat();
    return backups.map((backup) => this.#untilFork(backup));
  }

  /** `clusterId` is `ID` or `ID/GENERATION`. Without it, the backup that the cluster writes to. */
  async select(clusterId: string | undefined): Promise<StoredBackup> {
    const { store } = this.#host;
    const current = this.#current();
    const wanted = clusterId ?? this.#host.session.clusterId;
    if (current !== null && [current.clusterId, qualifiedId(current)].includes(wanted))
      return new StoredBackup(store, current);
    const [id = ""] = wanted.split("/");
    if (!this.#clusterIds().includes(id)) {
      throw invalid("the cluster id is neither this cluster's nor an ancestor's; see `tidemark backup list`");
    }
    const found = (await backupsOf(store, id)).filter((one) => wanted === id || wanted === qualifiedId(one));
    if (found.length === 1) return new StoredBackup(store, found[0]!);
    if (found.length > 1) {
      const ids = found.slice(-5).map(qualifiedId).join(", ");
      throw invalid(`cluster ${id} has several backups; use one of these as the cluster id: ${ids}`);
    }
    const remedy = clusterId === undefined ? "enable backup first" : "see `tidemark backup list`";
    throw notFound(`the object store has no such backup of cluster ${id}; ${remedy}`);
  }

  /** Like `select`, but without a cluster id, a name or time that only another listed backup has selects that one. */
  async locate({ clusterId, name, timeMs }: RestoreTarget): Promise<StoredBackup> {
    if (clusterId !== undefined || (name === undefined && timeMs === undefined)) return await this.select(clusterId);
    const { store } = this.#host;
    const has = async (id: BackupId): Promise<boolean> => {
      const backup = new StoredBackup(store, id);
      if (name === undefined) return (await backup.newestPoint({ timeMs, allowPartial: true })) !== null;
      if (parsePointId(name) !== null && (await backup.has(backup.keys.point(name)))) return true;
      return (await backup.pins()).some((pin) => pin.name === name || pin.id === name);
    };
    const current = this.#current();
    if (current !== null && (await has(current))) return new StoredBackup(store, current);
    const found: BackupId[] = [];
    for (const one of await this.list()) if ((timeMs ?? 0) <= one.newest.timeMs && (await has(one))) found.push(one);
    if (found.length === 0) return await this.select(undefined);
    if (found.length === 1) return new StoredBackup(store, found[0]!);
    const ids = found.slice(-5).map(qualifiedId).join(", ");
    throw invalid(`several backups have that restore point; use one of these as the cluster id: ${ids}`);
  }

  /** An ancestor may have run on under other ACLs, so its restore points after the fork are out of reach. */
  async resolve(target: RestoreTarget): Promise<ResolvedPoint> {
    const backup = await this.locate(target);
    const nowMs = this.#host.clock.now();
    const fork = this.#forkOf(backup.id);
    if (fork === undefined) {
      const coveredMs = target.timeMs === undefined ? undefined : await this.#coveredMs(backup.id);
      return await resolveIn(backup, { ...target, coveredMs }, nowMs);
    }
    const isLatest = target.timeMs === undefined && target.name === undefined;
    const allowPartial = target.allowPartial === true;
    // By id, because the fork's time may be that of a wrong clock.
    const last = isLatest ? await backup.newestPoint({ timeMs: fork.timeMs, allowPartial }) : null;
    const atFork = last === null ? { timeMs: fork.timeMs } : { name: last.id };
    const resolved = await resolveIn(backup, isLatest ? { ...target, ...atFork } : target, nowMs);
    if (resolved.point.timeMs <= fork.timeMs) return resolved;
    const later = `restore point ${resolved.point.id} is newer than the one that this cluster descends from`;
    throw invalid(`${later}; choose an earlier one, or restore it as a new cluster`);
  }

  /** The pins of an ancestor are its own. */
  requireOwn(clusterId: string | undefined): void {
    if (clusterId === undefined || clusterId.split("/")[0] === this.#host.session.clusterId) return;
    throw invalid("a cluster changes only the pins of its own backups; run the command against the other cluster");
  }

  /** An idle cluster writes no restore points, so only the backup coordinator knows that the newest one is current. */
  async #coveredMs({ generation }: BackupId): Promise<number | undefined> {
    const response = await this.#host.session.admin({ kind: "describeBackup" });
    const progress = response.kind === "describeBackup" ? response.backup?.progress : null;
    return progress?.generation === generation ? progress.coveredMs : undefined;
  }

  /** The listed window and pins are only those that `resolve` accepts. */
  #untilFork(backup: BackupSummary): BackupSummary {
    const forkMs = this.#forkOf(backup)?.timeMs;
    if (forkMs === undefined) return backup;
    const { window } = backup;
    const pins = backup.pins.filter(({ timeMs }) => timeMs <= forkMs);
    if (window === null || window.toMs <= forkMs) return { ...backup, pins };
    return { ...backup, pins, window: window.fromMs > forkMs ? null : { ...window, toMs: forkMs } };
  }

  /** A cluster that loses its data may keep its cluster id through a restore. Its own backups have no limit. */
  #forkOf({ clusterId }: BackupId): PointRef | undefined {
    if (clusterId === this.#host.session.clusterId) return undefined;
    return this.#ancestors().find((one) => one.clusterId === clusterId);
  }

  #current(): BackupId | null {
    const { cluster, session, store } = this.#host;
    const row = cluster.backup;
    return row?.location === store.location ? { clusterId: session.clusterId, generation: row.generation } : null;
  }

  #ancestors(): readonly PointRef[] {
    const { backup, restore } = this.#host.cluster;
    return backup?.ancestors ?? (restore !== null && "ancestors" in restore ? restore.ancestors : []);
  }

  #clusterIds(): string[] {
    const ancestors = this.#ancestors().map(({ clusterId }) => clusterId);
    return [...new Set([...ancestors.toReversed(), this.#host.session.clusterId])];
  }
}
