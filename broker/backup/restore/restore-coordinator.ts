import { kafkaErrors } from "#base/error-codes.ts";
import type { PointRef } from "#contract/backup.ts";
import {
  type AutoRestore,
  type BackupCheck,
  isPending,
  type RestoreFailure,
  type RestoreRow,
  restorePinName,
} from "#contract/restore.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { RestoreSource } from "../../remote/remote-host.ts";
import { STORE_BACKOFF } from "../../remote/remote-limits.ts";
import type { StepResult, Task } from "../../tasks/task.ts";
import { findOwnBackup, quietMsOf } from "../catalog/auto-restore.ts";
import { checkForBackup } from "../catalog/backup-check.ts";
import { failureOf } from "../catalog/backup-error.ts";
import { resolveTarget } from "../catalog/resolve.ts";
import { StoredBackup } from "../catalog/stored-backup.ts";
import { missingStoreError, type RestoreHost } from "./restore-host.ts";
import { isAccessDenied, pinnedOrResolved, prepareOffer } from "./restore-offer.ts";
import { StageFailure } from "./stage-failure.ts";

/** A rejection lasts until an administrator acts, and every offer takes requests to the source for each partition. */
const AFTER_REJECTION = { minMs: 2000, maxMs: 30_000 };
/** A source that was seen writing may only be idle for a moment. */
const QUIET_AFTER_WRITES_MS = 300_000;

interface ObsoletePin {
  readonly name: string;
  readonly point: PointRef;
  /** Null if this broker does not have the store. */
  readonly store: ObjectStore | null;
}

/**
 * The first and the last step of a restore, which the coordinating broker takes: it offers the restore point
 * to the controller, and deletes the pin. A step is repeated with a backoff until the rows show its effect.
 */
export class RestoreCoordinator {
  readonly #host: RestoreHost;
  readonly #task: Task;
  readonly #failure: StageFailure;
  #isRejected = false;
  /** The row for which the last step has checked for a backup; null if that step did something else. */
  #checked: RestoreRow | null = null;

  constructor(host: RestoreHost) {
    this.#host = host;
    this.#failure = new StageFailure(host, "resolve");
    this.#task = host.tasks.add({
      backoff: () => (this.#isRejected ? AFTER_REJECTION : STORE_BACKOFF),
      step: () => this.#step(),
      onError: (error) => this.#onError(error),
    });
  }

  onSession(): void {
    this.onRows();
  }

  onRows(): void {
    if (this.#checked !== null && this.#checked !== this.#host.cluster.restore) {
      // The administrator's choice takes effect without the backoff of the check.
      this.#task.resetBackoff();
      this.#task.retryNow();
    } else if (this.#hasWork) this.#task.wake();
    // A step without work clears the failure and the backoff.
    else if (this.#task.failures > 0) this.#task.retryNow();
  }

  get #hasWork(): boolean {
    const { cluster, session, me } = this.#host;
    const isNeeded = cluster.restore?.phase === "resolving" || this.#obsoletePins().length > 0;
    return isNeeded && session.isRegistered && me <= (cluster.coordinatingBroker ?? me);
  }

  async #step(): Promise<StepResult> {
    const { cluster, restore: source } = this.#host;
    const row = cluster.restore;
    this.#checked = null;
    if (!this.#hasWork) return this.#failure.set(null);
    if (row?.phase === "resolving" && row.backupCheck && row.automatic === undefined && source === null) {
      this.#checked = row;
      await this.#check(row.backupCheck);
      return "retry";
    }
    if (row?.phase === "resolving" && row.successorCheck && source !== null) {
      this.#checked = row;
      if (!(await this.#mayRestore(source, row.successorCheck))) return "retry";
      this.#checked = null;
    }
    await (row?.phase === "resolving" ? this.#offer() : this.#unpin(this.#obsoletePins()));
    this.#failure.set(null);
    return "retry";
  }

  #obsoletePins(): ObsoletePin[] {
    const { cluster, session, store, restore } = this.#host;
    const pins = (cluster.backup?.unpins ?? []).map((pin) => ({ ...pin, store }));
    if (cluster.restore?.phase !== "unpinning") return pins;
    const name = restorePinName(session.clusterId);
    const { point, isInOwnStore } = cluster.restore;
    return [...pins, { name, point, store: isInOwnStore ? store : (restore?.store ?? null) }];
  }

  async #check(check: BackupCheck): Promise<void> {
    const { store, session, cluster, tasks } = this.#host;
    if (store === null) throw missingStoreError(this.#host);
    this.#isRejected = false;
    const found = await checkForBackup(store, check);
    if (tasks.isStopped || cluster.restore !== this.#checked) return;
    if (found !== null) return this.#awaitChoice(found);
    session.sendBackup({ type: "nothingToRestore", location: store.location });
    this.#failure.set(null);
  }

  /** False while the cluster's own object store may have records that were written after the same restore. */
  async #mayRestore(source: RestoreSource, check: BackupCheck): Promise<boolean> {
    const { store, session, clock, cluster, tasks } = this.#host;
    if (store === null) throw missingStoreError(this.#host);
    const options = { target: source.target, pinName: restorePinName(session.clusterId), nowMs: clock.now() };
    const { ref: point } = await pinnedOrResolved(source.store, options);
    const found = await checkForBackup(store, check, { ...source, point }).catch((error: unknown) => {
      const failure = failureOf(error);
      if (failure === null) throw error;
      return { ...failure, clusterId: session.clusterId };
    });
    if (tasks.isStopped || cluster.restore !== this.#checked) return false;
    if (found !== null) this.#awaitChoice(found);
    else if (this.#failure.current?.clusterId !== undefined) this.#failure.set(null);
    return found === null;
  }

  #awaitChoice(found: RestoreFailure): void {
    this.#isRejected = true;
    if (found.clusterId !== this.#failure.current?.clusterId) {
      this.#host.logger.warn("waiting for the choice to restore or ignore a backup", { why: found.message });
    }
    this.#failure.set(found);
  }

  /** Null if the cluster's own object store has no backup to restore. */
  async #ownBackup(automatic: AutoRestore): Promise<RestoreSource | null> {
    const { store, restore, clock, logger } = this.#host;
    if (store === null) throw missingStoreError(this.#host);
    const leastMs = this.#failure.current?.reason === "SourceStillWriting" ? QUIET_AFTER_WRITES_MS : 0;
    const quietMs = Math.max(leastMs, quietMsOf(automatic.intervalMs));
    const requested =
      restore === null
        ? undefined
        : { target: restore.target, point: (await resolveTarget(restore.store, restore.target, clock.now())).ref };
    const onWait = (): void => logger.info("checking that the source of the restore has stopped writing", { quietMs });
    const target = await findOwnBackup(store, { clock, cluster: automatic, quietMs, requested, onWait });
    return target && { store, target };
  }

  async #offer(): Promise<void> {
    const { store, session, clock, logger, cluster } = this.#host;
    const row = cluster.restore;
    const automatic = isPending(row) ? row.automatic : undefined;
    const own = automatic === undefined ? null : await this.#ownBackup(automatic);
    if (this.#host.tasks.isStopped || cluster.restore !== row) return;
    const restore = own ?? this.#host.restore;
    if (restore === null) {
      if (automatic === undefined || store === null) throw missingStoreError(this.#host);
      logger.info("found no backup to restore; the cluster starts empty", { location: store.location });
      return session.sendBackup({ type: "nothingToRestore", location: store.location });
    }
    const pinName = restorePinName(session.clusterId);
    const { offer, backup } = await prepareOffer(restore.store, {
      target: restore.target,
      pinName,
      nowMs: clock.now(),
    });
    if (this.#host.tasks.isStopped) return;
    this.#failure.set(null);
    const response = await session.admin(own === null ? offer : { ...offer, isInOwnStore: true });
    if (response.kind !== "offerRestore" && response.kind !== "failed") return;
    if (response.errorCode === 0) {
      logger.info("restoring the cluster", { ...offer.point, isPinned: offer.unpinnedUntilMs === null });
      for (const warning of offer.warnings) logger.warn("restoring with a warning", { warning });
    }
    // A restore that is given up must not leave a pin that keeps the source's objects.
    const isRejected = response.errorCode === kafkaErrors.POLICY_VIOLATION && cluster.restore?.phase === "resolving";
    this.#isRejected = isRejected;
    // The request may be corrected while the controller waits, and the pin would take precedence over the new target.
    const isDeferred = response.errorCode === kafkaErrors.BROKER_NOT_AVAILABLE && isPending(cluster.restore);
    if ((isRejected || isDeferred) && offer.unpinnedUntilMs === null)
      await this.#deletePin(backup, pinName, { isFinal: false });
  }

  async #unpin(pins: readonly ObsoletePin[]): Promise<void> {
    for (const { name, point, store } of pins) {
      if (store === null) this.#warnOfPin(name, "the broker no longer has the object store");
      else await this.#deletePin(new StoredBackup(store, point), name, { isFinal: true });
      if (!this.#host.tasks.isStopped) this.#host.session.sendBackup({ type: "restoreUnpinned", name });
    }
  }

  async #deletePin(backup: StoredBackup, name: string, options: { isFinal: boolean }): Promise<void> {
    try {
      await backup.unpin(name, options);
    } catch (error) {
      if (!isAccessDenied(error)) throw error;
      this.#warnOfPin(name, failureOf(error)!.message);
    }
  }

  #warnOfPin(name: string, why: string): void {
    this.#host.logger.warn("cannot delete the pin of a restore; run `tidemark backup unpin NAME`", { name, why });
  }

  #onError(error: unknown): void {
    if (this.#host.tasks.isStopped) return;
    const failure = failureOf(error);
    if (failure === null) return this.#host.onBug(error);
    if (failure.message !== this.#failure.current?.message)
      this.#host.logger.warn("restore failed; retrying", { ...failure });
    this.#failure.set(failure);
  }
}
