import type { Clock, Timer } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { type BrokerEpoch, type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { DAMAGE_FEATURE } from "#contract/features.ts";
import { damageOf } from "#contract/partition-damage.ts";
import type { ClusterView, ControllerLink } from "../cluster-view.ts";
import type { LogStore } from "../log-store.ts";
import type { Replica } from "../replica.ts";

/** The broker stops if a failure is recorded neither on its disk nor in the partition's row after this time. */
const UNRECORDED_MS_MAX = 5000;
const REOPEN_MS_MIN = 100;
const REOPEN_MS_MAX = 60_000;
/** A partition that has not failed for this time is reopened without delay again. */
const BACKOFF_RESET_MS = 10 * 60_000;

interface FailureHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: ClusterView;
  readonly controller: ControllerLink;
  brokerEpoch(): BrokerEpoch;
  /** Replaces the replica by one with a recovered log, unless it was removed. False if the log cannot be opened. */
  reopen(replica: Replica): Promise<boolean>;
  /** Stops the broker. */
  onStorageFailure(error: unknown): void;
}

interface Failure {
  readonly error: unknown;
  /** Resolves when the log is closed and the attempt to store the failure has ended. */
  readonly settled: Promise<unknown>;
  /** The failure is recorded on disk, so that it survives a restart. */
  isStored: boolean;
  /** The controller has taken the replica out of the ISR. */
  isConfirmed: boolean;
  timer: Timer;
}

/** Whether only the replica must go offline. A full disk or a bug affects all partitions, and stops the broker. */
const concernsOneReplica = (error: unknown): boolean =>
  isTidemarkError(error) && ["DISK_FAILED", "FILE_REFUSED", "LOG_CORRUPT"].includes(error.code);

/**
 * Replicas whose write or fsync failed. Each goes offline at once, and is recovered from its files only after the
 * controller has recorded that it may lack acknowledged records. The broker's other partitions continue.
 */
export class FailedReplicas {
  readonly #host: FailureHost;
  readonly #logs: LogStore;
  readonly #failures = new Map<Replica, Failure>();
  /** Oldest first, so that a disk with thousands of failed replicas does not cause a scan for each. */
  readonly #backoffs = new Map<string, { delayMs: number; atMs: number }>();
  #count = 0;
  #isStopped = false;

  constructor(host: FailureHost, logs: LogStore) {
    this.#host = host;
    this.#logs = logs;
  }

  add(replica: Replica, error: unknown): void {
    if (this.#failures.has(replica)) return;
    const { clock, logger } = this.#host;
    if (!this.#canReport || !concernsOneReplica(error)) return this.#host.onStorageFailure(error);
    const { topic, partition } = replica;
    logger.error("replica is offline after a storage error", { topic, partition, error: String(error) });
    const stored = this.#logs.markFailed(replica).then(() => (failure.isStored = true));
    const closed = Promise.withResolvers<void>();
    const failure: Failure = {
      error,
      settled: Promise.allSettled([stored, closed.promise]),
      isStored: false,
      isConfirmed: false,
      timer: clock.after(UNRECORDED_MS_MAX, () => this.#stopUnlessRecorded(failure)),
    };
    this.#failures.set(replica, failure);
    closed.resolve(replica.fail({ id: `${this.#host.brokerEpoch()}.${++this.#count}`, error }));
  }

  /** A controller of an earlier version learns of a failed replica only if the broker stops. */
  get #canReport(): boolean {
    return !this.#isStopped && this.#host.controller.hasFeature(DAMAGE_FEATURE);
  }

  onSession(): void {
    const [failure] = this.#failures.values();
    if (failure !== undefined && !this.#canReport) this.#host.onStorageFailure(failure.error);
  }

  /** The replica's partition has a new row. */
  onRow(replica: Replica): void {
    const failure = this.#failures.get(replica);
    if (failure === undefined || failure.isConfirmed) return;
    const { cluster, me } = this.#host;
    const stored = damageOf(cluster.partition(replica.topicId, replica.partition), me);
    if (stored.failure !== replica.damageReport.failure) return;
    failure.isConfirmed = true;
    this.#reopenLater(replica, failure);
  }

  /** The replica was replaced or removed. */
  forget(replica: Replica): void {
    this.#failures.get(replica)?.timer.cancel();
    this.#failures.delete(replica);
  }

  /** The shutdown is not clean if a failure is recorded neither on disk nor by the controller. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const failure of this.#failures.values()) {
      failure.timer.cancel();
      await failure.settled;
      this.#stopUnlessRecorded(failure);
    }
  }

  #stopUnlessRecorded({ isStored, isConfirmed, error }: Failure): void {
    if (!isStored && !isConfirmed) this.#host.onStorageFailure(error);
  }

  #reopenLater(replica: Replica, failure: Failure): void {
    if (this.#isStopped || !this.#failures.has(replica)) return;
    failure.timer.cancel();
    failure.timer = this.#host.clock.after(this.#nextDelayMs(replica), () => void this.#reopen(replica, failure));
  }

  async #reopen(replica: Replica, failure: Failure): Promise<void> {
    await failure.settled;
    if (!this.#isStopped && !(await this.#host.reopen(replica))) this.#reopenLater(replica, failure);
  }

  /** Each failure costs the partition a leader epoch, so a disk that keeps failing is retried less and less often. */
  #nextDelayMs(replica: Replica): number {
    const atMs = this.#host.clock.monotonic();
    for (const [key, backoff] of this.#backoffs) {
      if (atMs - backoff.atMs <= BACKOFF_RESET_MS) break;
      this.#backoffs.delete(key);
    }
    const last = this.#backoffs.get(partitionKey(replica));
    this.#backoffs.delete(partitionKey(replica));
    const delayMs = last === undefined ? REOPEN_MS_MIN : Math.min(2 * last.delayMs, REOPEN_MS_MAX);
    this.#backoffs.set(partitionKey(replica), { delayMs, atMs });
    return delayMs;
  }
}
