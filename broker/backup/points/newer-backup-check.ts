import type { BackupRow, NewerBackup } from "#contract/backup.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { BackupHost } from "../backup-host.ts";
import { failureOf } from "../catalog/backup-error.ts";
import { listBackups } from "../catalog/backups.ts";
import { newerBackupOf } from "../catalog/lineage.ts";

const RECHECK_MS = 300_000;

/** Looks for a backup that the cluster should have been restored from: once, and then for as long as one exists. */
export class NewerBackupCheck {
  found: NewerBackup | undefined;
  readonly #host: BackupHost;
  readonly #store: ObjectStore;
  /** On the monotonic clock. */
  #dueMs = Number.NEGATIVE_INFINITY;

  constructor(host: BackupHost, store: ObjectStore) {
    this.#host = host;
    this.#store = store;
  }

  /** Never rejects. */
  async runIfDue(row: BackupRow): Promise<void> {
    const { clock, logger, session } = this.#host;
    if (clock.monotonic() < this.#dueMs) return;
    this.#dueMs = Number.POSITIVE_INFINITY;
    try {
      const found = newerBackupOf(await listBackups(this.#store), { ...row, clusterId: session.clusterId });
      if (found && !this.found) logger.warn("found a newer backup of this cluster's name", { why: found.message });
      this.found = found;
      if (found === undefined) return;
    } catch (error) {
      const failure = failureOf(error);
      if (failure === null) return this.#host.onBug(error);
      logger.info("cannot look for a newer backup of this cluster's name", { why: failure.message });
      // The prefix has too many directories to search.
      if (failure.reason === "NoBackup") return;
    }
    this.#dueMs = clock.monotonic() + RECHECK_MS;
  }
}
