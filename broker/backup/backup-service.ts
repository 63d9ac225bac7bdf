import type { FlushBackup } from "#contract/backup-control.ts";
import type { MetadataRows } from "#contract/rows.ts";
import { BackupAdmin } from "./admin/backup-admin.ts";
import type { BackupHost } from "./backup-host.ts";
import type { BackupPart } from "./backup-part.ts";
import { StoredBackup } from "./catalog/stored-backup.ts";
import { DisabledBackup } from "./expiry/disabled-backup.ts";
import { HistoryCopies } from "./history/history-copies.ts";
import { SourceTier } from "./history/source-tier.ts";
import { RestoreCoordinator } from "./restore/restore-coordinator.ts";
import { RestoreLoader } from "./restore/restore-loader.ts";
import { ContinuousBackup } from "./points/continuous-backup.ts";
import type { BackupLimits } from "./upload/backup-limits.ts";

/** Backup and restore on one broker (docs/adr/0049). Loaded only with an object store or a restore source. */
export class BackupService {
  /** Null with an object store: tiered storage then serves the history of restored topics. */
  readonly sourceTier: SourceTier | null;
  /** Null without an object store. */
  readonly admin: BackupAdmin | null;
  readonly #host: BackupHost;
  readonly #continuous: ContinuousBackup;
  #parts: readonly BackupPart[] | null = null;
  #isStopped = false;

  constructor(host: BackupHost, limits: Partial<BackupLimits> = {}) {
    this.#host = host;
    this.#continuous = new ContinuousBackup(host, limits);
    const { clock, random, cluster, session, store } = host;
    const flush = (): Promise<void> | null => this.flush();
    this.admin = store === null ? null : new BackupAdmin({ clock, random, cluster, session, store, flush });
    this.sourceTier = host.tiering === null ? new SourceTier(host) : null;
    if (host.tiering === null || store === null) return;
    const disabled = new DisabledBackup();
    host.tiering.backupNeeds = ({ generation }, objects) =>
      disabled.neededAmong(new StoredBackup(store, { clusterId: session.clusterId, generation }), objects);
  }

  onSession(): void {
    if (this.#isStopped) return;
    this.#parts ??= this.#newParts();
    for (const part of this.#parts) part.onSession();
  }

  onRows(rows: MetadataRows): void {
    if (this.#isStopped) return;
    for (const part of this.#parts ?? []) part.onRows(rows);
  }

  /** Responds to the message of a BackupRound request. Null rejects it. */
  respond(message: Uint8Array): Promise<Uint8Array | null> {
    return this.#continuous.respond(message);
  }

  /** Asks for a restore point now, and resolves after the attempt or a timeout. Null while backup is disabled. */
  flush(): Promise<void> | null {
    return this.#continuous.flush();
  }

  async onFlushRequest({ call }: FlushBackup): Promise<void> {
    const { session } = this.#host;
    const { controllerEpoch } = this.#host.cluster.version!;
    const isCovered = await this.#continuous.cover();
    // Another controller has not asked, and may not know the message.
    if (this.#host.cluster.version?.controllerEpoch !== controllerEpoch) return;
    session.sendBackup({ type: "backupFlushed", call, isCovered });
  }

  /** Runs a stopping broker's `depart` between its last restore points. Null, without a call, if backup is disabled. */
  flushAround(depart: () => Promise<void>): Promise<void> | null {
    return this.#continuous.flushAround(depart);
  }

  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.admin?.stop();
    for (const part of this.#parts ?? []) part.stop();
    this.sourceTier?.stop();
    this.#host.restore?.store.close();
  }

  #newParts(): BackupPart[] {
    const parts: BackupPart[] = [this.#continuous];
    parts.push(new RestoreCoordinator(this.#host), new RestoreLoader(this.#host));
    parts.push(new HistoryCopies(this.#host, () => (this.#host.tiering ?? this.sourceTier!).access));
    return parts;
  }
}
