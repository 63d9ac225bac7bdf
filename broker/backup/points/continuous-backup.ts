import type { BackupHost } from "../backup-host.ts";
import { addBackupMetrics, BackupFigures } from "../backup-metrics.ts";
import type { BackupPart } from "../backup-part.ts";
import type { BackupLimits } from "../upload/backup-limits.ts";
import { decodeMessage, encodeMessage, type FlushRequest, type RoundRequest } from "./round-messages.ts";
import { RunningBackup } from "./running-backup.ts";

/** Starts and stops this broker's part in the cluster's backup, as the metadata says. */
export class ContinuousBackup implements BackupPart {
  readonly #host: BackupHost;
  readonly #limits: Partial<BackupLimits>;
  /** Null until backup is enabled for the first time. */
  #figures: BackupFigures | null = null;
  #running: RunningBackup | null = null;
  /** By earlier generations. */
  #uploadedBytes = 0;
  #sequence = 0;

  constructor(host: BackupHost, limits: Partial<BackupLimits>) {
    this.#host = host;
    this.#limits = limits;
  }

  onSession(): void {
    this.#running?.onSession();
    this.onRows();
  }

  onRows(): void {
    const { cluster, tiering, store } = this.#host;
    const row = cluster.backup;
    if (tiering === null || row?.isEnabled !== true || row.location !== store?.location) return this.stop();
    if (this.#running?.generation !== row.generation) this.stop();
    this.#figures ??= this.#newFigures();
    this.#running ??= new RunningBackup(this.#host, {
      row,
      tiering,
      figures: this.#figures,
      limits: this.#limits,
      nextSequence: () => ++this.#sequence,
    });
    this.#running.refresh(row);
  }

  /** Responds to the message of a BackupRound request. Null rejects it. */
  async respond(message: Uint8Array): Promise<Uint8Array | null> {
    const request = decodeMessage(message) as RoundRequest | FlushRequest | null;
    const response = request && (await this.#running?.respond(request));
    return response ? encodeMessage(response) : null;
  }

  flush(): Promise<void> | null {
    return this.#running?.flush() ?? null;
  }

  async cover(): Promise<boolean> {
    return (await this.#running?.cover()) ?? false;
  }

  flushAround(depart: () => Promise<void>): Promise<void> | null {
    return this.#running?.flushAround(depart) ?? null;
  }

  stop(): void {
    this.#uploadedBytes += this.#running?.uploadedBytes ?? 0;
    this.#running?.stop();
    this.#running = null;
  }

  #newFigures(): BackupFigures {
    const { metrics } = this.#host;
    addBackupMetrics(metrics, {
      ageMs: () => this.#running?.ageMs ?? null,
      window: () => this.#running?.window ?? null,
      failures: () => this.#running?.failures ?? null,
      uploadedBytes: () => this.#uploadedBytes + (this.#running?.uploadedBytes ?? 0),
    });
    return new BackupFigures(metrics);
  }
}
