import type { FlushBackup } from "#contract/backup-control.ts";
import type { MetadataRows } from "#contract/rows.ts";
import { type Service, Services } from "../tasks/services.ts";
import { BackupAdmin } from "./admin/backup-admin.ts";
import type { BackupHost } from "./backup-host.ts";
import { addBackupMetrics, BackupFigures } from "./backup-metrics.ts";
import { HistoryCopies } from "./history/history-copies.ts";
import { decodeMessage, encodeMessage, type FlushRequest, type RoundRequest } from "./points/round-messages.ts";
import { RunningBackup } from "./points/running-backup.ts";
import { RestoreCoordinator } from "./restore/restore-coordinator.ts";
import { RestoreLoader } from "./restore/restore-loader.ts";
import type { BackupLimits } from "./upload/backup-limits.ts";

/** Backup and restore on one broker (docs/adr/0049). */
export class BackupService implements Service {
  /** Null without an object store. */
  readonly admin: BackupAdmin | null;
  readonly #host: BackupHost;
  readonly #limits: BackupLimits;
  readonly #restore: Services;
  /** Null while backup is disabled. */
  #running: RunningBackup | null = null;
  /** Null until backup is enabled for the first time. */
  #figures: BackupFigures | null = null;
  /** By earlier generations. */
  #uploadedBytes = 0;
  #sequence = 0;
  /** Nothing runs before the first registration: keys need the cluster id, and stored metadata may be a copy's. */
  #isActive = false;

  constructor(host: BackupHost, limits: BackupLimits) {
    const { store } = host;
    this.#host = host;
    this.#limits = limits;
    this.#restore = new Services([new RestoreCoordinator(host), new RestoreLoader(host), new HistoryCopies(host)]);
    this.admin = store && new BackupAdmin({ ...host, store, flush: () => this.#running?.flush() ?? null });
  }

  onSession(): void {
    this.#isActive = true;
    this.#running?.coordinator?.onSession();
    this.#refresh();
    this.#restore.onSession();
  }

  onRows(rows: MetadataRows): void {
    if (!this.#isActive) return;
    this.#refresh();
    this.#restore.onRows(rows);
  }

  /** Responds to the message of a BackupRound request. Null rejects it. */
  async respond(message: Uint8Array): Promise<Uint8Array | null> {
    const request = decodeMessage(message) as RoundRequest | FlushRequest | null;
    const response = request && (await this.#running?.respond(request));
    return response ? encodeMessage(response) : null;
  }

  async onFlushRequest({ call }: FlushBackup): Promise<void> {
    const { session } = this.#host;
    const { controllerEpoch } = this.#host.cluster.version!;
    const isCovered = (await this.#running?.cover()) ?? false;
    // Another controller has not asked, and may not know the message.
    if (this.#host.cluster.version?.controllerEpoch !== controllerEpoch) return;
    session.sendBackup({ type: "backupFlushed", call, isCovered });
  }

  /** Runs a stopping broker's `depart` between its last restore points. Null, without a call, if backup is disabled. */
  flushAround(depart: () => Promise<void>): Promise<void> | null {
    return this.#running?.flushAround(depart) ?? null;
  }

  /** Does not wait: a request in progress may still take effect, as after a crash. */
  stop(): void {
    this.#isActive = false;
    this.#endGeneration();
  }

  /** Starts or stops this broker's part in the cluster's backup, as the metadata says. */
  #refresh(): void {
    const { cluster, store } = this.#host;
    const row = cluster.backup;
    if (row?.isEnabled !== true || row.location !== store?.location) return this.#endGeneration();
    if (this.#running?.generation !== row.generation) this.#endGeneration();
    this.#figures ??= this.#newFigures();
    this.#running ??= new RunningBackup(
      { ...this.#host, store },
      { row, figures: this.#figures, limits: this.#limits, nextSequence: () => ++this.#sequence },
    );
    this.#running.refresh(row);
  }

  #endGeneration(): void {
    this.#uploadedBytes += this.#running?.uploads.uploadedBytes ?? 0;
    this.#running?.stop();
    this.#running = null;
  }

  #newFigures(): BackupFigures {
    const { metrics } = this.#host;
    addBackupMetrics(metrics, {
      ageMs: () => this.#running?.ageMs ?? null,
      window: () => this.#running?.coordinator?.window ?? null,
      failures: () => this.#running?.coordinator?.failures ?? null,
      uploadedBytes: () => this.#uploadedBytes + (this.#running?.uploads.uploadedBytes ?? 0),
    });
    return new BackupFigures(metrics);
  }
}
