import type { Counter, Gauge, Metrics } from "#base/metrics.ts";
import type { BackupProgress, BackupWindow } from "#contract/backup.ts";

export type BackupFailures = Pick<BackupProgress, "failure" | "verificationFailure" | "expiryFailure">;

export interface MeasuredBackup {
  /** Null while backup is disabled. */
  ageMs(): number | null;
  /** Null except on the backup coordinator. */
  window(): BackupWindow | null;
  /** Null except on the backup coordinator. */
  failures(): BackupFailures | null;
  uploadedBytes(): number;
}

export function addBackupMetrics(metrics: Metrics, measured: MeasuredBackup): void {
  const seconds =
    (readMs: () => number | null | undefined): Gauge =>
    () => {
      const valueMs = readMs() ?? null;
      return valueMs === null ? [] : [{ labels: {}, value: valueMs / 1000 }];
    };
  metrics.gauge(
    "tidemark_backup_age_seconds",
    "Age of the oldest committed change that no complete restore point covers; 0 if there is none.",
    seconds(() => measured.ageMs()),
  );
  metrics.gauge(
    "tidemark_backup_window_start_timestamp_seconds",
    "Unix time of the oldest complete restore point. Only the backup coordinator has it.",
    seconds(() => measured.window()?.fromMs),
  );
  metrics.gauge(
    "tidemark_backup_window_end_timestamp_seconds",
    "Unix time of the newest complete restore point. Only the backup coordinator has it.",
    seconds(() => measured.window()?.toMs),
  );
  metrics.gauge(
    "tidemark_backup_failing",
    "1 while the `operation` fails: `backup`, `verification` or `expiry`. Only the backup coordinator has it.",
    () => {
      const failures = measured.failures();
      if (failures === null) return [];
      const { failure: backup, verificationFailure: verification, expiryFailure: expiry } = failures;
      return Object.entries({ backup, verification, expiry }).map(([operation, problem]) => ({
        labels: { operation },
        value: Number(problem !== undefined),
      }));
    },
  );
  metrics.counterOf("tidemark_backup_uploaded_bytes_total", "Bytes of records that backup has uploaded.", () =>
    measured.uploadedBytes(),
  );
}

const FAILURES = "tidemark_backup_failed_rounds_total";
const FAILURES_HELP = "Rounds of the backup coordinator that gave no complete restore point.";

/** The counters of the backup coordinator. */
export class BackupFigures {
  readonly #metrics: Metrics;
  readonly #points: Readonly<Record<"complete" | "partial", Counter>>;
  readonly #failures = new Map<string, Counter>();

  constructor(metrics: Metrics) {
    const points = (kind: string): Counter =>
      metrics.counter("tidemark_backup_points_total", "Restore points that the broker has written.", { kind });
    this.#metrics = metrics;
    this.#points = { complete: points("complete"), partial: points("partial") };
    // A rate misses the first increase of a series that does not start at 0.
    this.#failuresOf("StoreUnavailable");
  }

  onPoint({ isComplete }: { isComplete: boolean }): void {
    this.#points[isComplete ? "complete" : "partial"].add(1);
  }

  onFailure(reason: string): void {
    this.#failuresOf(reason).add(1);
  }

  #failuresOf(reason: string): Counter {
    return this.#failures.getOrInsertComputed(reason, () => this.#metrics.counter(FAILURES, FAILURES_HELP, { reason }));
  }
}
