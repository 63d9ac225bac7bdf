import { Backoff } from "#base/backoff.ts";
import { isRemoved } from "#contract/replica-standing.ts";
import type { DamageReports } from "./damage/damage-reports.ts";
import type { FailedReplicas } from "./damage/failed-replicas.ts";
import { hasLostCopy, type LostCopyHost, setLostCopyAside } from "./damage/lost-copy.ts";
import type { Clock, Timer } from "#base/clock.ts";
import { concernsOneFolder } from "#base/errors.ts";
import { type BrokerId, type Offset, type TopicId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { PartitionName } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Scheduler } from "../tasks/scheduler.ts";
import type { ClusterView, ControllerLink } from "./cluster-view.ts";
import type { RecordKeeper } from "./follower/record-keeper.ts";
import { isRedundant, type ReopenOptions, type StoredName, type StoredPartition } from "./log-store.ts";
import { RemovedReplicas } from "./removed-replicas.ts";
import type { Replica } from "./replica.ts";
import type { DirectoriesOptions, ReplicaDirectories } from "./replica-directories.ts";
import type { ReplicaTable } from "./replica-table.ts";
import { noteReturn } from "./returned-logs.ts";

/** The backoff for a directory that could not be opened: the error may pass, or an administrator may correct it. */
const OPEN_BACKOFF = { minMs: 1000, maxMs: 30_000 };

interface AssignmentsHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: ClusterView;
  readonly controller: ControllerLink;
  readonly keeper: RecordKeeper;
  readonly isStopped: boolean;
  /** A disk has failed, and the process is about to exit. */
  readonly hasFailed: boolean;
  onStorageFailure(error: unknown): void;
}

interface AssignmentsParts {
  readonly table: ReplicaTable;
  readonly directories: ReplicaDirectories;
  readonly failed: FailedReplicas;
  readonly reports: DamageReports;
  readonly tasks: Scheduler;
}

/** Reconciles this broker's replicas with the partitions' rows: decides which to open, to move aside and to remove. */
export class ReplicaAssignments {
  readonly #host: AssignmentsHost;
  readonly #options: DirectoriesOptions;
  readonly #table: ReplicaTable;
  readonly #directories: ReplicaDirectories;
  readonly #failed: FailedReplicas;
  readonly #reports: DamageReports;
  readonly #beingOpened = new Map<string, StoredName>();
  /** Retry timers of the directories that could not be opened. */
  readonly #retries = new Map<string, { timer: Timer; backoff: Backoff }>();
  /** Partitions that this broker was removed from, and whose row does not reflect the deletion of its data yet. */
  readonly #removed = new Map<string, PartitionName>();
  readonly #kept: RemovedReplicas;
  readonly #copies: LostCopyHost;

  constructor(host: AssignmentsHost, options: DirectoriesOptions, parts: AssignmentsParts) {
    this.#host = host;
    this.#options = options;
    this.#table = parts.table;
    this.#directories = parts.directories;
    this.#failed = parts.failed;
    this.#reports = parts.reports;
    const { me, clock, logger, cluster, keeper } = host;
    const copies = {
      get: (topicId: TopicId, partition: number) => this.#table.get(topicId, partition),
      isUnopened: (name: StoredName) => this.#directories.isUnopened(name),
      deleteRemoved: (name: StoredName, keepFrom?: Offset) => this.#deleteRemoved(name, keepFrom),
      onStorageFailure: (error: unknown) => host.onStorageFailure(error),
    };
    this.#copies = copies;
    this.#kept = new RemovedReplicas({ me, clock, logger, cluster, keeper, ...copies }, parts.tasks);
  }

  /** Acts on a partition's row. The metadata image already contains it. */
  onRow(row: PartitionRow): void {
    const { topicId, partition } = row;
    const replica = this.#table.get(topicId, partition);
    if (isRemoved(row, this.#host.me) || hasLostCopy(this.#host, row)) return this.#onRemoved(row);
    this.#removed.delete(partitionKey(row));
    this.#kept.forget(row);
    if (!row.replicas.includes(this.#host.me)) {
      if (replica !== undefined)
        this.#directories.setAside(replica, "the partition is no longer assigned to this broker");
      return;
    }
    if (replica !== undefined) noteReturn(replica, row, this.#host);
    if (replica !== undefined) return this.#applyRow(replica, row);
    const topic = this.#host.cluster.topic(topicId)?.name;
    if (topic === undefined) return;
    const namesake = this.#table.getByName(topic, partition);
    const reason = "a topic with the same name and another topic id is now assigned to this broker";
    if (namesake !== undefined) this.#directories.setAside(namesake, reason);
    this.#openLater({ topic, topicId, partition });
  }

  /** A deleted topic gets no further partition row that would end its pending removals. */
  forgetDeletedTopics(): void {
    for (const [key, { topicId }] of this.#removed) {
      if (this.#host.cluster.isDeleted(topicId)) this.#removed.delete(key);
    }
  }

  /** Compares every replica with the snapshot of a new controller session, and confirms pending removals again. */
  onSession(): void {
    for (const replica of [...this.#table.all()]) {
      if (this.#isKnown(replica)) replica.onSession();
      else if (this.#wasRemoved(replica)) this.#onRemoved(replica);
      else this.#directories.setAside(replica, "the cluster metadata does not assign this partition to this broker");
    }
    for (const name of this.#removed.values()) this.#onRemoved(name);
  }

  /**
   * Recovers the log of a failed replica; see `FailedReplicas`. The failed replica stays in the table until it is
   * replaced, so that a deletion still finds its directory.
   */
  reopen(failed: Replica, { syncedEnd, leaderEpochMax }: ReopenOptions): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#directories.enqueue(failed, async () => {
      if (this.#host.isStopped || !this.#directories.isHosted(failed)) return resolve(true);
      const wanted = this.#wantedRow(failed);
      // A removed replica neither leads nor follows, and must open so that its records can be set aside.
      const options = {
        mayDiscard: isRedundant(wanted, this.#host.me),
        syncedEnd,
        leaderEpochMax: wanted && leaderEpochMax,
      };
      const stored = await this.#options.logs.reopen(failed, this.#options.logConfig(failed.topic), options);
      resolve(stored !== null);
      if (stored === null) return;
      if (this.#host.isStopped || !this.#directories.isHosted(failed))
        return await stored.log.close({ isDoomed: true });
      this.#directories.drop(failed);
      const replica = this.#directories.add(stored);
      const row = this.#wantedRow(replica);
      if (row !== undefined) this.#applyRow(replica, row);
      else if (this.#wasRemoved(replica)) this.#onRemoved(replica);
    });
    return promise;
  }

  #applyRow(replica: Replica, row: PartitionRow): void {
    this.#failed.check(replica, row);
    replica.log.resumeEpochSave();
    replica.applyRow(row);
    this.#reports.compare(replica);
    this.#failed.onRow(replica, row);
  }

  /** Opens a partition that is new on this broker, once its directory is free, with the newest row at that time. */
  #openLater(name: StoredName): void {
    const key = partitionKey(name);
    if (this.#beingOpened.has(key)) return;
    this.#beingOpened.set(key, name);
    this.#directories.enqueue(name, async () => {
      try {
        await this.#open(name);
      } finally {
        this.#beingOpened.delete(key);
      }
      if (this.#wasRemoved(name)) this.#onRemoved(name);
    });
  }

  async #open(name: StoredName): Promise<void> {
    const row = this.#wantedRow(name);
    if (row === undefined || this.#table.get(name.topicId, name.partition) !== undefined) return;
    const stored = await this.#openOrWait(name);
    if (stored === null) return;
    this.#retries.get(partitionKey(name))?.timer.cancel();
    this.#retries.delete(partitionKey(name));
    const replica = this.#directories.add(stored);
    const newest = this.#wantedRow(name);
    if (newest !== undefined) return this.#applyRow(replica, newest);
    if (this.#wasRemoved(name) && !this.#host.isStopped) return;
    // While the log was opening, its topic was deleted, the partition was reassigned, or this broker began to stop.
    this.#directories.drop(replica);
    await replica.close();
    if (this.#host.cluster.isDeleted(name.topicId)) await this.#options.logs.remove(replica);
    else if (!this.#host.isStopped) await this.#options.logs.setAside(name);
  }

  /** Null if this directory cannot be opened now. The broker then serves all partitions except this one. */
  async #openOrWait(name: StoredName): Promise<StoredPartition | null> {
    try {
      const mayDiscard = isRedundant(this.#wantedRow(name), this.#host.me);
      return await this.#options.logs.open(name, this.#options.logConfig(name.topic), { mayDiscard });
    } catch (error) {
      if (!concernsOneFolder(error)) throw error;
      const { topic, partition } = name;
      this.#host.logger.error("cannot open a partition; retrying", { topic, partition, why: error.message });
      this.#failed.onUnopened(this.#wantedRow(name));
      const key = partitionKey(name);
      // Every new row triggers a retry too.
      const last = this.#retries.get(key);
      last?.timer.cancel();
      const again = (): void => {
        if (this.#wantedRow(name) === undefined) this.#retries.delete(key);
        else this.#openLater(name);
      };
      const backoff = last?.backoff ?? new Backoff(OPEN_BACKOFF);
      this.#retries.set(key, { timer: this.#host.clock.after(backoff.nextMs(), again), backoff });
      return null;
    }
  }

  /** The row of a partition that this broker must host; otherwise undefined. */
  #wantedRow(name: StoredName): PartitionRow | undefined {
    if (this.#host.isStopped || this.#host.cluster.isDeleted(name.topicId)) return undefined;
    const row = this.#host.cluster.partition(name.topicId, name.partition);
    return row?.replicas.includes(this.#host.me) === true && !hasLostCopy(this.#host, row) ? row : undefined;
  }

  #isKnown(replica: Replica): boolean {
    return this.#host.cluster.isDeleted(replica.topicId) || this.#wantedRow(replica) !== undefined;
  }

  /** A row says that this broker was removed from a partition, or did until the last session. */
  #onRemoved({ topicId, partition }: PartitionName): void {
    const key = partitionKey({ topicId, partition });
    const [row, topic] = [this.#host.cluster.partition(topicId, partition), this.#host.cluster.topic(topicId)?.name];
    this.#removed.set(key, { topicId, partition });
    if (topic === undefined || row === undefined) return this.#confirmRemoval({ topicId, partition });
    if (!this.#wasRemoved(row)) return this.onRow(row);
    if (this.#host.isStopped || this.#beingOpened.has(key)) return;
    if (!hasLostCopy(this.#host, row)) return this.#kept.onRow({ topicId, partition, topic }, row);
    this.#kept.forget(row);
    setLostCopyAside(this.#copies, { topicId, partition, topic });
  }

  #deleteRemoved(name: StoredName, keepFrom?: Offset): void {
    const replica = this.#table.get(name.topicId, name.partition);
    if (replica !== undefined) void this.#directories.remove(replica, keepFrom);
    // Runs after all other work on the partition's directory.
    this.#directories.enqueue(name, async () => {
      await this.#options.logs.removeUnopened(name);
      const row = this.#host.cluster.partition(name.topicId, name.partition);
      const isLeft = this.#directories.isUnopened(name) && hasLostCopy(this.#host, row);
      if (!isLeft) this.#confirmRemoval(name);
    });
  }

  /** Confirms the deletion with the newest row, unless that row assigns the partition again or already reflects it. */
  #confirmRemoval({ topicId, partition }: PartitionName): void {
    const key = partitionKey({ topicId, partition });
    const row = this.#host.cluster.partition(topicId, partition);
    if (row === undefined || !this.#wasRemoved(row)) return void this.#removed.delete(key);
    if (this.#host.isStopped || this.#host.hasFailed || this.#table.get(topicId, partition) !== undefined) return;
    this.#host.controller.send({ type: "replicaRemoved", topicId, partition, leaderEpoch: row.leaderEpoch });
  }

  /** A copy that was declared lost leaves the broker like a removed one, even if the broker stays a replica. */
  #wasRemoved({ topicId, partition }: PartitionName): boolean {
    const row = this.#host.cluster.partition(topicId, partition);
    return isRemoved(row, this.#host.me) || hasLostCopy(this.#host, row);
  }
}
