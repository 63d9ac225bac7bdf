import { backoffMs } from "#base/backoff.ts";
import type { Clock, Timer } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import {
  type BrokerEpoch,
  type BrokerId,
  type LeaderEpoch,
  type Offset,
  offset,
  partitionKey,
  type TopicId,
} from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { RECOVERY_EPOCHS_AHEAD } from "#contract/damage.ts";
import { damageOf } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ClusterView, ControllerLink } from "../cluster-view.ts";
import { epochBefore, newerEpochError } from "../leader-epochs.ts";
import type { LogStore, ReopenOptions } from "../log-store.ts";
import type { Replica } from "../replica.ts";

/** The broker stops if a failure is recorded neither on its disk nor in the partition's row after this time. */
const UNRECORDED_MS_MAX = 5000;
const REOPEN_BACKOFF = { minMs: 100, maxMs: 60_000 };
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
  reopen(replica: Replica, options: ReopenOptions): Promise<boolean>;
  /** Stops the broker. */
  onStorageFailure(error: unknown): void;
}

interface Failure {
  readonly error: unknown;
  /** Only for the failure of an earlier process; see `ReopenOptions`. */
  readonly syncedEnd?: Offset | undefined;
  /** Resolves when the log is closed and the attempt to store the failure has ended. */
  readonly settled: Promise<unknown>;
  /** The failure is recorded on disk, so that it survives a restart. */
  isStored: boolean;
  /** The controller has taken the replica out of the ISR. */
  isConfirmed: boolean;
  /** The latest leader epoch that the log's records may have. */
  leaderEpochMax: LeaderEpoch;
  timer: Timer;
}

type Cause = Pick<Failure, "error" | "syncedEnd" | "leaderEpochMax"> & { readonly id: string };

/** Whether only the replica must go offline. A full disk or a bug affects all partitions, and stops the broker. */
const concernsOneReplica = (error: unknown): boolean =>
  isTidemarkError(error) && ["DISK_FAILED", "FILE_REFUSED", "LOG_CORRUPT"].includes(error.code);

/** The id of a failure ends with the log's recovery point, for a later process that finds the id in the row. */
function syncedEndOf(id: string): Offset | undefined {
  const [, digits] = /@(\d{1,15})$/.exec(id) ?? [];
  return digits === undefined ? undefined : offset(Number(digits));
}

/** The part of a failure's id that names the log's last leader epoch and its start offset. */
function lastEpochTag({ log }: Replica): string {
  const epoch = epochBefore(log, log.logEnd);
  return `(${epoch}:${log.epochStart(epoch) ?? log.logEnd})`;
}

/**
 * Replicas whose write or fsync failed, or whose log has a newer leader epoch than their row. Each goes offline at
 * once, and is recovered from its files only after the controller has recorded that it may lack acknowledged records.
 * The broker's other partitions continue.
 */
export class FailedReplicas {
  readonly #host: FailureHost;
  readonly #logs: LogStore;
  readonly #failures = new Map<Replica, Failure>();
  /** By partition, the last failure that this process knows of. The row still lists its id after the reopen. */
  readonly #last = new Map<string, { id: string; reopens: number; atMs: number }>();
  #count = 0;
  #isStopped = false;

  constructor(host: FailureHost, logs: LogStore) {
    this.#host = host;
    this.#logs = logs;
  }

  add(replica: Replica, error: unknown): void {
    if (this.#failures.has(replica)) return;
    if (!this.#canReport || !concernsOneReplica(error)) return this.#host.onStorageFailure(error);
    this.#takeOffline(replica, { id: this.#nextId(replica), error, leaderEpochMax: replica.leaderEpoch });
  }

  #nextId(replica: Replica, syncedEnd = replica.log.recoveryPoint): string {
    return `${this.#host.brokerEpoch()}.${++this.#count}${lastEpochTag(replica)}@${syncedEnd}`;
  }

  /**
   * Must see each row before the replica does. The row may list the failure of an earlier process. If that process
   * could not store it, this one has trusted a page cache that the disk may not match. So the log is recovered again.
   */
  check(replica: Replica, row: PartitionRow): void {
    if (this.#failures.has(replica) || row.leaderEpoch < replica.leaderEpoch) return;
    const { failure: id, failureEpoch = row.leaderEpoch } = damageOf(row, this.#host.me);
    const isInherited = id !== undefined && this.#last.get(partitionKey(replica))?.id !== id;
    const syncedEnd = isInherited ? syncedEndOf(id) : undefined;
    // The earlier process may have reopened the log and replicated later epochs. The row's limit is then out of date.
    const isSameLog = isInherited && id.includes(lastEpochTag(replica));
    const leaderEpochMax = isSameLog ? failureEpoch : row.leaderEpoch;
    const newer = newerEpochError(replica.log, leaderEpochMax);
    if (newer !== null && !isSameLog) {
      this.#takeOffline(replica, { id: this.#nextId(replica, syncedEnd), error: newer, leaderEpochMax, syncedEnd });
    } else if (isInherited) {
      const error = newer ?? new TidemarkError("DISK_FAILED", "the replica had failed before its log was opened");
      this.#takeOffline(replica, { id, error, leaderEpochMax, syncedEnd });
    } else replica.log.confirmEpochs();
  }

  /** An attempt to open the partition's directory has failed. A leader asks the controller to elect another replica. */
  onUnopened(row: PartitionRow | undefined): void {
    if (row?.leader !== this.#host.me || !this.#canReport) return;
    if (row.isr.length === 1 && !row.elr.some((id) => this.#host.cluster.broker(id)?.isFenced === false)) return;
    const { topicId, partition } = row;
    const failure = `${this.#host.brokerEpoch()}.unopened.${row.leaderEpoch}`;
    this.#host.controller.send({ type: "replicaDamage", topicId, partition, ranges: [], failure });
  }

  #takeOffline(replica: Replica, { id, error, syncedEnd, leaderEpochMax }: Cause): void {
    const { clock, logger } = this.#host;
    const { topic, partition } = replica;
    logger.error("replica is offline after a storage error", { topic, partition, error: String(error) });
    const stored = this.#logs.markFailed(replica).then(() => (failure.isStored = true));
    const closed = Promise.withResolvers<void>();
    const failure: Failure = {
      error,
      syncedEnd,
      leaderEpochMax,
      settled: Promise.allSettled([stored, closed.promise]),
      isStored: false,
      isConfirmed: false,
      timer: clock.after(UNRECORDED_MS_MAX, () => this.#stopUnlessRecorded(failure)),
    };
    this.#failures.set(replica, failure);
    this.#last.set(partitionKey(replica), { reopens: 0, atMs: 0, ...this.#last.get(partitionKey(replica)), id });
    closed.resolve(replica.fail({ id, error }));
  }

  /** A failure before the first session stops the broker: its id needs the broker epoch. */
  get #canReport(): boolean {
    return !this.#isStopped && this.#host.controller.hasRegistered;
  }

  /** The replica's partition has a new row. */
  onRow(replica: Replica, row: PartitionRow): void {
    const failure = this.#failures.get(replica);
    const { failure: id, failureEpoch } = damageOf(row, this.#host.me);
    if (failure === undefined || id !== replica.damageReport.failure) return;
    // The row that records the failure is not late. After a rollback, later leaders may reuse the epoch of the log's
    // last records, so only a recovery of the metadata raises the limit again.
    const recorded = failureEpoch ?? (failure.isConfirmed ? failure.leaderEpochMax : row.leaderEpoch - 1);
    const limit = row.leaderEpoch >= recorded + RECOVERY_EPOCHS_AHEAD ? row.leaderEpoch - 1 : recorded;
    failure.leaderEpochMax = Math.max(failure.leaderEpochMax, limit) as LeaderEpoch;
    if (failure.isConfirmed) return;
    failure.isConfirmed = true;
    this.#reopenLater(replica, failure);
  }

  /** The replica was replaced or removed. */
  forget(replica: Replica): void {
    this.#failures.get(replica)?.timer.cancel();
    this.#failures.delete(replica);
  }

  /** The topic was deleted, and its replicas are removed. */
  forgetTopic(topicId: TopicId): void {
    for (const key of this.#last.keys()) if (key.startsWith(topicId)) this.#last.delete(key);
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
    if (!this.#isStopped && !(await this.#host.reopen(replica, failure))) this.#reopenLater(replica, failure);
  }

  /** Each failure costs the partition a leader epoch, so a disk that keeps failing is retried less and less often. */
  #nextDelayMs(replica: Replica): number {
    const atMs = this.#host.clock.monotonic();
    const last = this.#last.get(partitionKey(replica))!;
    if (atMs - last.atMs > BACKOFF_RESET_MS) last.reopens = 0;
    last.atMs = atMs;
    return backoffMs(++last.reopens, REOPEN_BACKOFF);
  }
}
