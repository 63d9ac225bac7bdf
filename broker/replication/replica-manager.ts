import { Backoff } from "#base/backoff.ts";
import { isRemoved } from "#contract/replica-standing.ts";
import { DamageReports } from "./damage/damage-reports.ts";
import { FailedReplicas } from "./damage/failed-replicas.ts";
import { hasLostCopy, setLostCopyAside } from "./damage/lost-copy.ts";
import type { Clock, Timer } from "#base/clock.ts";
import { concernsOneFolder } from "#base/errors.ts";
import { type BrokerEpoch, type BrokerId, type Offset, type TopicId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { SlabPool } from "#base/slab-pool.ts";
import type { PartitionName, ReplicaDirective } from "#contract/control.ts";
import type { DeletionRow, MetadataRows, PartitionRow } from "#contract/rows.ts";
import type { Address, ByteStream, Network } from "#ports/network.ts";
import type { LogConfig } from "../storage/log-config.ts";
import type { Scheduler } from "../tasks/scheduler.ts";
import type { ClusterView, ControllerLink } from "./cluster-view.ts";
import { type CopiesView, type CopyRates, CopyThrottle } from "./transport/copy-throttle.ts";
import { copyProgressOf } from "./copy-progress.ts";
import { Deadlines } from "./deadlines.ts";
import { PushModerator } from "./leader/push-moderator.ts";
import { CopySpace } from "./follower/copy-space.ts";
import type { Following } from "./follower/following.ts";
import type { RecordKeeper } from "./follower/record-keeper.ts";
import { KEEP_ALIVE_CHECK_MS } from "./transport/keep-alive.ts";
import { LinkToLeader, type LinkToLeaderHost } from "./transport/link-to-leader.ts";
import { LinkToFollower, type LinkToFollowerHost } from "./transport/link-to-follower.ts";
import { logEndsOf } from "./log-ends-answer.ts";
import { isRedundant, type ReopenOptions, type StoredName, type StoredPartition } from "./log-store.ts";
import { LogConflicts } from "./damage/log-conflicts.ts";
import { RackTraffic } from "./rack-traffic.ts";
import type { RemoteTier } from "./remote-tier.ts";
import { RemovedReplicas } from "./removed-replicas.ts";
import { Replica } from "./replica.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { ReplicaTable } from "./replica-table.ts";
import { noteReturn } from "./returned-logs.ts";
import { KeyedQueues } from "./keyed-queues.ts";
import { TopicTraffics } from "./topic-traffic.ts";
import { Upkeep, type UpkeepOptions } from "./cleanup/upkeep.ts";

const TICK_MS = 500;
const COPY_PROGRESS_MS = 2000;
/** The backoff for a directory that could not be opened: the error may pass, or an administrator may correct it. */
const OPEN_BACKOFF = { minMs: 1000, maxMs: 30_000 };
/** Directories that are created, closed or removed concurrently. Thousands at once would only use up memory. */
const FOLDERS_AT_ONCE = 128;
/** At a shutdown the disk can serve concurrent fsyncs together (docs/adr/0071). */
const CLOSED_AT_ONCE = 512;

export interface ReplicaManagerOptions extends UpkeepOptions {
  readonly me: BrokerId;
  readonly cluster: ClusterView & CopiesView;
  readonly controller: ControllerLink;
  /** "" until this broker is registered. */
  readonly clusterId: () => string;
  /** The broker epoch of this process; −1 until it is registered. */
  readonly brokerEpoch: () => BrokerEpoch;
  /** The log configuration currently in effect for a topic. */
  logConfig(topic: string): LogConfig;
  /** The current `replica.lag.time.max.ms`. */
  readonly lagTimeMsMax: () => number;
  /** The rate limits for replicas that are catching up. */
  readonly copyRates: CopyRates;
  /** Whether the current `replica.selector.class` sends consumers to followers. */
  readonly followersServeReads: () => boolean;
  readonly remoteTier?: RemoteTier<Replica> | null | undefined;
  readonly keeper: RecordKeeper;
  /** A replica's damaged ranges changed, or its log was opened with some. */
  onDamage?(replica: Replica): void;
  /** A disk failed: the process must report it and exit. Called at most once. */
  onStorageFailure(error: unknown): void;
}

/** Every partition that this broker hosts, and its streams with the other brokers. */
export class ReplicaManager implements ReplicaHost<Replica>, LinkToFollowerHost, LinkToLeaderHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly network: Network;
  readonly slabs: SlabPool | undefined;
  readonly deadlines: Deadlines;
  readonly pushModerator: PushModerator;
  readonly copyThrottle: CopyThrottle;
  readonly cluster: ClusterView;
  readonly controller: ControllerLink;
  readonly keeper: RecordKeeper;
  readonly clusterId: () => string;
  readonly brokerEpoch: () => BrokerEpoch;
  readonly lagTimeMsMax: () => number;
  readonly followersServeReads: () => boolean;
  readonly #options: ReplicaManagerOptions;
  readonly copySpace = new CopySpace(this);
  readonly traffics = new TopicTraffics();
  readonly rackTraffic: RackTraffic;
  logConflictCount = 0;
  remoteTier: RemoteTier<Replica> | null;
  isShortOfSpace = false;
  readonly #table = new ReplicaTable();
  readonly #conflicts = new LogConflicts(this);
  /** Serializes the work on each directory, by topic and partition, so that a recreated topic finds it free. */
  readonly #folders = new KeyedQueues({ onLogFailure: (error) => this.onStorageFailure(error) });
  readonly #folderTurns = new Semaphore(FOLDERS_AT_ONCE);
  readonly #beingOpened = new Map<string, StoredName>();
  /** Retry timers of the directories that could not be opened. */
  readonly #retries = new Map<string, { timer: Timer; backoff: Backoff }>();
  readonly #removals = new Map<TopicId, "running" | "done">();
  /** Partitions that this broker was removed from, and whose row does not reflect the deletion of its data yet. */
  readonly #removed = new Map<string, PartitionName>();
  readonly #kept: RemovedReplicas;
  readonly #linksToFollowers = new Set<LinkToFollower>();
  readonly #linksToLeaders = new Map<BrokerId, LinkToLeader>();
  readonly #tasks: Scheduler;
  /** The replicas that need ticks. All other replicas cost nothing while they are idle. */
  readonly #active = new Set<Replica>();
  readonly #upkeep: Upkeep;
  readonly #reports: DamageReports;
  readonly #failed: FailedReplicas;
  readonly producerLimit: Upkeep["producerLimit"];
  #attempts = 0;
  #hasFailed = false;
  #isStopped = false;

  constructor(
    ports: { clock: Clock; network: Network; slabs?: SlabPool | undefined; logger: Logger },
    options: ReplicaManagerOptions,
  ) {
    this.me = options.me;
    this.clock = ports.clock;
    this.logger = ports.logger;
    this.network = ports.network;
    this.slabs = ports.slabs;
    this.deadlines = new Deadlines(ports.clock);
    const hasPushInFlight = (): boolean => this.#linksToFollowers.values().some((link) => link.unackedBytes > 0);
    this.pushModerator = new PushModerator(ports.clock, hasPushInFlight);
    const { me, cluster: view, copyRates } = options;
    this.copyThrottle = new CopyThrottle({ clock: ports.clock, me, view }, copyRates);
    this.rackTraffic = new RackTraffic(me, view);
    this.cluster = options.cluster;
    this.controller = options.controller;
    this.clusterId = options.clusterId;
    this.brokerEpoch = options.brokerEpoch;
    this.lagTimeMsMax = options.lagTimeMsMax;
    this.followersServeReads = options.followersServeReads;
    this.#options = options;
    this.keeper = options.keeper;
    this.remoteTier = options.remoteTier ?? null;
    this.#tasks = options.tasks.child();
    this.#reports = new DamageReports(this, this.#tasks);
    this.#kept = new RemovedReplicas(this, this.#tasks);
    this.#upkeep = new Upkeep(this, options);
    this.#failed = new FailedReplicas(this, options.logs);
    this.producerLimit = this.#upkeep.producerLimit;
  }

  /** Opens and recovers the logs on disk. Await it before registration, which lists the damaged partitions. */
  async recover(): Promise<PartitionName[]> {
    const found = await this.#options.logs.recover((topic) => this.#options.logConfig(topic));
    for (const stored of found) this.#add(stored);
    return found.filter((stored) => stored.isDamaged).map(({ topicId, partition }) => ({ topicId, partition }));
  }

  /** Starts all periodic work. */
  start(): void {
    this.#tasks.every(TICK_MS, () => this.#tick());
    this.#tasks.every(COPY_PROGRESS_MS, () => this.#reportCopyProgress());
    this.#tasks.every(KEEP_ALIVE_CHECK_MS, () => {
      for (const link of this.links()) link.checkKeepAlive();
    });
    this.#upkeep.start();
  }

  /** The replica of a partition, when it is hosted here and its log is open. */
  get(topicId: TopicId, partition: number): Replica | undefined {
    return this.#table.get(topicId, partition);
  }

  getByName(topic: string, partition: number): Replica | undefined {
    return this.#table.getByName(topic, partition);
  }

  replicas(): Iterable<Replica> {
    return this.#table.all();
  }

  links(): (LinkToFollower | LinkToLeader)[] {
    return [...this.#linksToFollowers, ...this.#linksToLeaders.values()];
  }

  nextAttempt(): number {
    this.#attempts += 1;
    return this.#attempts;
  }

  addressOf(broker: BrokerId): Address | null {
    return this.cluster.broker(broker)?.http ?? null;
  }

  /** Acts on the changes of a commit. The metadata image already contains them. */
  applyRows(rows: MetadataRows): void {
    if (this.#isStopped) return;
    for (const row of rows.deletions) this.#onDeletion(row);
    for (const row of rows.partitions) this.#onPartition(row);
    if (rows.topics.length > 0 || rows.brokerConfigs.length > 0) this.#configure();
    if (rows.brokers.length > 0) this.#onBrokers();
  }

  /**
   * The broker has a new controller session and its snapshot is applied. Resends messages that may have been lost, and
   * moves aside the directories of stray partitions, which the metadata does not assign to this broker.
   */
  onSession(): void {
    if (this.#isStopped) return;
    for (const replica of [...this.#table.all()]) {
      if (this.#isKnown(replica)) replica.onSession();
      else if (this.#wasRemoved(replica)) this.#onRemoved(replica);
      else this.#setAside(replica, "the cluster metadata does not assign this partition to this broker");
    }
    for (const name of this.#removed.values()) this.#onRemoved(name);
    this.#conflicts.onSession();
    this.#failed.onSession();
    for (const replica of this.#table.all()) this.#reports.report(replica);
  }

  onDirective(message: ReplicaDirective): void {
    if (this.#isStopped) return;
    switch (message.type) {
      case "isrRefused":
        return this.get(message.topicId, message.partition)?.leadership?.onRefused(message);
      case "handOver":
        return this.get(message.topicId, message.partition)?.writes.onHandOver(message);
      case "handOverVoid":
        return this.get(message.topicId, message.partition)?.writes.handOver?.onVoid(message);
      case "checkConflict":
        return this.#conflicts.check(this.get(message.conflict.topicId, message.conflict.partition), message);
      case "truncateLog":
        return this.get(message.topicId, message.partition)?.following?.onTruncateLog(message);
      case "queryLogEnds":
        return this.controller.send(logEndsOf(this, message));
    }
  }

  /** Called after each check of the free disk space. */
  onSpaceChecked({ isShort, copyBytesMax = Infinity }: { isShort: boolean; copyBytesMax?: number }): void {
    this.copySpace.onChecked(copyBytesMax);
    this.isShortOfSpace = isShort;
    if (isShort && this.remoteTier !== null) void this.#upkeep.freeSpace();
  }

  /** A follower connected to this broker. */
  acceptFollower(stream: ByteStream): void {
    if (this.#isStopped) return stream.destroy();
    this.#linksToFollowers.add(new LinkToFollower(this, stream, (link) => this.#linksToFollowers.delete(link)));
  }

  follow(following: Following): void {
    const { leader } = following;
    let link = this.#linksToLeaders.get(leader);
    if (link === undefined) {
      link = new LinkToLeader(this, leader);
      this.#linksToLeaders.set(leader, link);
    }
    link.follow(following);
  }

  unfollow(following: Following): void {
    this.#linksToLeaders.get(following.leader)?.unfollow(following);
  }

  checkpoint(replica: Replica): Promise<void> {
    return this.#options.logs.checkpoint([replica]);
  }

  reportLogStart(following: Following): void {
    this.#linksToLeaders.get(following.leader)?.reportLogStart(following);
  }

  onDamage(replica: Replica): void {
    this.reportDamage(replica);
    this.#options.onDamage?.(replica);
  }

  onLogConflict(): void {
    this.logConflictCount++;
  }

  get damageFoundCount(): number {
    return this.#reports.foundCount;
  }

  reportDamage(replica: Replica): void {
    if (this.#isHosted(replica)) this.#reports.report(replica);
  }

  onReplicaFailure(replica: Replica, error: unknown): void {
    if (this.#isHosted(replica)) this.#failed.add(replica, error);
    else this.onStorageFailure(error);
  }

  /** The fsync before an idle file of this directory was closed has failed. */
  onFolderFailure(folder: string, error: unknown): void {
    const replica = [...this.#table.all()].find(({ log }) => log.folder === folder);
    if (replica === undefined) this.onStorageFailure(error);
    else replica.onLogFailure(error);
  }

  /**
   * Recovers the log of a failed replica; see `FailedReplicas`. The failed replica stays in the table until it is
   * replaced, so that a deletion still finds its directory.
   */
  reopen(failed: Replica, { syncedEnd, leaderEpochMax }: ReopenOptions): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#inFolder(failed, async () => {
      if (this.#isStopped || !this.#isHosted(failed)) return resolve(true);
      const wanted = this.#wantedRow(failed);
      // A removed replica neither leads nor follows, and must open so that its records can be set aside.
      const options = { mayDiscard: isRedundant(wanted, this.me), syncedEnd, leaderEpochMax: wanted && leaderEpochMax };
      const stored = await this.#options.logs.reopen(failed, this.#options.logConfig(failed.topic), options);
      resolve(stored !== null);
      if (stored === null) return;
      if (this.#isStopped || !this.#isHosted(failed)) return await stored.log.close({ isDoomed: true });
      this.#drop(failed);
      const replica = this.#add(stored);
      const row = this.#wantedRow(replica);
      if (row !== undefined) this.#applyRow(replica, row);
      else if (this.#wasRemoved(replica)) this.#onRemoved(replica);
    });
    return promise;
  }

  #isHosted(replica: Replica): boolean {
    return this.#table.get(replica.topicId, replica.partition) === replica;
  }

  #applyRow(replica: Replica, row: PartitionRow): void {
    this.#failed.check(replica, row);
    replica.log.resumeEpochSave();
    replica.applyRow(row);
    this.#reports.compare(replica);
    this.#failed.onRow(replica, row);
  }

  onStorageFailure(error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#options.onStorageFailure(error);
  }

  /** Closes all streams, syncs and closes every log, and writes the checkpoints. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#tasks.stop();
    for (const link of this.#linksToLeaders.values()) link.stop();
    for (const link of [...this.#linksToFollowers]) link.close();
    const replicas = [...this.#table.all()];
    for (const replica of replicas) replica.lifecycle.apply("close");
    await this.#failed.stop();
    this.#options.logs.beginShutdown?.(CLOSED_AT_ONCE);
    const closing = new Semaphore(CLOSED_AT_ONCE);
    await Promise.all(replicas.map((replica) => closing.pass(() => replica.close())));
    // A log that is being removed was not synced: its directory must be gone before the shutdown is marked clean.
    await Promise.all(this.#folders.completions());
    // Checkpoints continued until here, so that the syncs are not wasted if a kill interrupts the shutdown.
    this.#upkeep.stop();
    this.deadlines.stop();
    await this.#options.logs.checkpoint(replicas);
  }

  keepTicking(replica: Replica): void {
    this.#active.add(replica);
  }

  #tick(): void {
    for (const replica of this.#active) if (replica.tick() === "settled") this.#active.delete(replica);
  }

  #onPartition(row: PartitionRow): void {
    const { topicId, partition } = row;
    const replica = this.#table.get(topicId, partition);
    if (isRemoved(row, this.me) || hasLostCopy(this, row)) return this.#onRemoved(row);
    this.#removed.delete(partitionKey(row));
    this.#kept.forget(row);
    if (!row.replicas.includes(this.me)) {
      if (replica !== undefined) this.#setAside(replica, "the partition is no longer assigned to this broker");
      return;
    }
    if (replica !== undefined) noteReturn(replica, row, this.me);
    if (replica !== undefined) return this.#applyRow(replica, row);
    const topic = this.cluster.topic(topicId)?.name;
    if (topic === undefined) return;
    const namesake = this.#table.getByName(topic, partition);
    if (namesake !== undefined)
      this.#setAside(namesake, "a topic with the same name and another topic id is now assigned to this broker");
    this.#openLater({ topic, topicId, partition });
  }

  /** Opens a partition that is new on this broker, once its directory is free, with the newest row at that time. */
  #openLater(name: StoredName): void {
    const key = partitionKey(name);
    if (this.#beingOpened.has(key)) return;
    this.#beingOpened.set(key, name);
    this.#inFolder(name, async () => {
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
    const replica = this.#add(stored);
    const newest = this.#wantedRow(name);
    if (newest !== undefined) return this.#applyRow(replica, newest);
    if (this.#wasRemoved(name) && !this.#isStopped) return;
    // While the log was opening, its topic was deleted, the partition was reassigned, or this broker began to stop.
    this.#drop(replica);
    await replica.close();
    if (this.cluster.isDeleted(name.topicId)) await this.#options.logs.remove(replica);
    else if (!this.#isStopped) await this.#options.logs.setAside(name);
  }

  /** Null if this directory cannot be opened now. The broker then serves all partitions except this one. */
  async #openOrWait(name: StoredName): Promise<StoredPartition | null> {
    try {
      const mayDiscard = isRedundant(this.#wantedRow(name), this.me);
      return await this.#options.logs.open(name, this.#options.logConfig(name.topic), { mayDiscard });
    } catch (error) {
      if (!concernsOneFolder(error)) throw error;
      const { topic, partition } = name;
      this.logger.error("cannot open a partition; retrying", { topic, partition, why: error.message });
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
      this.#retries.set(key, { timer: this.clock.after(backoff.nextMs(), again), backoff });
      return null;
    }
  }

  /** The row of a partition that this broker must host; otherwise undefined. */
  #wantedRow(name: StoredName): PartitionRow | undefined {
    if (this.#isStopped || this.cluster.isDeleted(name.topicId)) return undefined;
    const row = this.cluster.partition(name.topicId, name.partition);
    return row?.replicas.includes(this.me) === true && !hasLostCopy(this, row) ? row : undefined;
  }

  #add(stored: StoredPartition): Replica {
    const { topic } = stored;
    const config = this.#options.logConfig(topic);
    // The topic's row may have changed while the log was being opened.
    stored.log.configure(config);
    const traffic = this.traffics.add(topic);
    const replica = new Replica(this, { ...stored, config, traffic });
    this.#table.add(replica);
    if (replica.log.damage.ranges.length > 0) this.#options.onDamage?.(replica);
    return replica;
  }

  #isKnown(replica: Replica): boolean {
    return this.cluster.isDeleted(replica.topicId) || this.#wantedRow(replica) !== undefined;
  }

  #onDeletion(row: DeletionRow): void {
    if (!row.waitingFor.includes(this.me)) {
      this.#removals.delete(row.topicId);
      return void this.keeper.deleteTopic(row.topicId);
    }
    const state = this.#removals.get(row.topicId);
    if (state === "done") this.#sayRemoved(row.topicId);
    if (state !== undefined) return;
    this.#removals.set(row.topicId, "running");
    void this.#removeTopic(row);
  }

  async #removeTopic({ topicId, name: topic }: DeletionRow): Promise<void> {
    const removals = this.#table.ofTopic(topicId).map((replica) => this.#remove(replica));
    const { logs } = this.#options;
    for (const name of logs.unopened(topicId)) this.#inFolder(name, () => logs.removeUnopened(name));
    // A directory that is being opened is removed by that operation, and some may already be being removed.
    await Promise.all([...removals, ...this.#folders.completions(`${topic}-`)]);
    this.#failed.forgetTopic(topicId);
    await this.keeper.deleteTopic(topicId);
    this.#removals.set(topicId, "done");
    this.#sayRemoved(topicId);
  }

  /** A row says that this broker was removed from a partition, or did until the last session. */
  #onRemoved({ topicId, partition }: PartitionName): void {
    const key = partitionKey({ topicId, partition });
    const [row, topic] = [this.cluster.partition(topicId, partition), this.cluster.topic(topicId)?.name];
    this.#removed.set(key, { topicId, partition });
    if (topic === undefined || row === undefined) return this.#confirmRemoval({ topicId, partition });
    if (!this.#wasRemoved(row)) return this.#onPartition(row);
    if (this.#isStopped || this.#beingOpened.has(key)) return;
    if (!hasLostCopy(this, row)) return this.#kept.onRow({ topicId, partition, topic }, row);
    this.#kept.forget(row);
    setLostCopyAside(this, { topicId, partition, topic });
  }

  isUnopened(name: StoredName): boolean {
    return this.#options.logs.unopened(name.topicId).some(({ partition }) => partition === name.partition);
  }

  deleteRemoved(name: StoredName, keepFrom?: Offset): void {
    const replica = this.#table.get(name.topicId, name.partition);
    if (replica !== undefined) void this.#remove(replica, keepFrom);
    // Runs after all other work on the partition's directory.
    this.#inFolder(name, async () => {
      await this.#options.logs.removeUnopened(name);
      const isLeft = this.isUnopened(name) && hasLostCopy(this, this.cluster.partition(name.topicId, name.partition));
      if (!isLeft) this.#confirmRemoval(name);
    });
  }

  /** Confirms the deletion with the newest row, unless that row assigns the partition again or already reflects it. */
  #confirmRemoval({ topicId, partition }: PartitionName): void {
    const key = partitionKey({ topicId, partition });
    const row = this.cluster.partition(topicId, partition);
    if (row === undefined || !this.#wasRemoved(row)) return void this.#removed.delete(key);
    if (this.#isStopped || this.#hasFailed || this.#table.get(topicId, partition) !== undefined) return;
    this.controller.send({ type: "replicaRemoved", topicId, partition, leaderEpoch: row.leaderEpoch });
  }

  /** A copy that was declared lost leaves the broker like a removed one, even if the broker stays a replica. */
  #wasRemoved({ topicId, partition }: PartitionName): boolean {
    const row = this.cluster.partition(topicId, partition);
    return isRemoved(row, this.me) || hasLostCopy(this, row);
  }

  /** Reports the progress of the replicas that are catching up with this broker's leaders. */
  #reportCopyProgress(): void {
    const progress = copyProgressOf(this.#active, this.copyThrottle);
    if (progress !== null) this.controller.send(progress);
  }

  #sayRemoved(topicId: TopicId): void {
    if (!this.#isStopped) this.controller.send({ type: "topicRemoved", topicId });
  }

  #drop(replica: Replica): void {
    this.#table.remove(replica);
    this.#failed.forget(replica);
    this.traffics.remove(replica.topic);
  }

  #remove(replica: Replica, keepFrom?: Offset): Promise<void> {
    this.#drop(replica);
    // Close the replica now, even if its directory is busy: it must not ack data that is about to be deleted.
    const closed = replica.close({ isDoomed: true });
    return new Promise((resolve) => {
      this.#inFolder(replica, async () => {
        await closed;
        await this.#options.logs.remove(replica, keepFrom);
        resolve();
      });
    });
  }

  #setAside(replica: Replica, reason: string): void {
    const { topic, topicId, partition } = replica;
    this.logger.warn("stray partition moved aside; it is not served", { topic, topicId, partition, reason });
    this.#drop(replica);
    this.#inFolder(replica, async () => {
      await replica.close();
      await this.#options.logs.setAside(replica);
    });
  }

  #inFolder(name: StoredName, work: () => Promise<void>): void {
    this.#folders.run(`${name.topic}-${name.partition}`, () => this.#folderTurns.pass(work));
  }

  #configure(): void {
    for (const replica of this.#table.all()) {
      const config = this.#options.logConfig(replica.topic);
      if (config !== replica.config) replica.configure(config);
      replica.onTopicRow();
    }
  }

  #onBrokers(): void {
    for (const link of this.#linksToLeaders.values()) link.onBrokers();
    for (const replica of this.#table.all()) replica.leadership?.onBrokers();
  }
}
