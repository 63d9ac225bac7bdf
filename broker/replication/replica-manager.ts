import { DamageReports } from "./damage/damage-reports.ts";
import { FailedReplicas } from "./damage/failed-replicas.ts";
import type { Clock } from "#base/clock.ts";
import type { BrokerEpoch, BrokerId, TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { SlabPool } from "#base/slab-pool.ts";
import type { ReplicaDirective } from "#contract/control.ts";
import type { MetadataRows } from "#contract/rows.ts";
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
import type { LinkToLeader, LinkToLeaderHost } from "./transport/link-to-leader.ts";
import type { LinkToFollower, LinkToFollowerHost } from "./transport/link-to-follower.ts";
import { ReplicationLinks } from "./transport/replication-links.ts";
import { logEndsOf } from "./log-ends-answer.ts";
import type { ReopenOptions } from "./log-store.ts";
import { LogConflicts } from "./damage/log-conflicts.ts";
import { RackTraffic } from "./rack-traffic.ts";
import type { RemoteTier } from "./remote-tier.ts";
import type { Replica } from "./replica.ts";
import { ReplicaAssignments } from "./replica-assignments.ts";
import { ReplicaDirectories } from "./replica-directories.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { ReplicaTable } from "./replica-table.ts";
import { TopicDeletions } from "./topic-deletions.ts";
import { TopicTraffics } from "./topic-traffic.ts";
import { Upkeep, type UpkeepOptions } from "./cleanup/upkeep.ts";

const TICK_MS = 500;
const COPY_PROGRESS_MS = 2000;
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

/**
 * The entry point of replication. It creates, starts and stops the components that this broker's replicas share, and
 * routes rows, directives and the replicas' calls to them.
 */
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
  readonly #directories: ReplicaDirectories;
  readonly #assignments: ReplicaAssignments;
  readonly #deletions: TopicDeletions;
  readonly #links: ReplicationLinks = new ReplicationLinks(this);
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
    this.pushModerator = new PushModerator(ports.clock, this.#links.hasPushInFlight);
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
    this.#failed = new FailedReplicas(this, options.logs);
    this.#directories = new ReplicaDirectories(this, options, { table: this.#table, failed: this.#failed });
    const parts = { table: this.#table, directories: this.#directories, failed: this.#failed };
    this.#assignments = new ReplicaAssignments(this, options, { ...parts, reports: this.#reports, tasks: this.#tasks });
    this.#deletions = new TopicDeletions(this, options.logs, parts);
    this.#upkeep = new Upkeep(this, options);
    this.producerLimit = this.#upkeep.producerLimit;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** Opens and recovers the logs on disk. Await it before registration, which lists the damaged partitions. */
  async recover(): Promise<void> {
    const found = await this.#options.logs.recover((topic) => this.#options.logConfig(topic));
    for (const stored of found) this.#directories.add(stored);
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
    return this.#links.all();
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
    for (const row of rows.deletions) this.#deletions.onRow(row);
    if (rows.deletions.length > 0) this.#assignments.forgetDeletedTopics();
    for (const row of rows.partitions) this.#assignments.onRow(row);
    if (rows.topics.length > 0 || rows.brokerConfigs.length > 0) this.#configure();
    if (rows.brokers.length > 0) this.#onBrokers();
  }

  /**
   * The broker has a new controller session and its snapshot is applied. Resends messages that may have been lost, and
   * moves aside the directories of stray partitions, which the metadata does not assign to this broker.
   */
  onSession(): void {
    if (this.#isStopped) return;
    this.#assignments.onSession();
    this.#conflicts.onSession();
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
    this.#links.acceptFollower(stream);
  }

  follow(following: Following): void {
    this.#links.follow(following);
  }

  unfollow(following: Following): void {
    this.#links.unfollow(following);
  }

  checkpoint(replica: Replica): Promise<void> {
    return this.#options.logs.checkpoint([replica]);
  }

  reportLogStart(following: Following): void {
    this.#links.reportLogStart(following);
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
    if (this.#directories.isHosted(replica)) this.#reports.report(replica);
  }

  onReplicaFailure(replica: Replica, error: unknown): void {
    if (this.#directories.isHosted(replica)) this.#failed.add(replica, error);
    else this.onStorageFailure(error);
  }

  /** The fsync before an idle file of this directory was closed has failed. */
  onFolderFailure(folder: string, error: unknown): void {
    const replica = [...this.#table.all()].find(({ log }) => log.folder === folder);
    if (replica === undefined) this.onStorageFailure(error);
    else replica.onLogFailure(error);
  }

  reopen(failed: Replica, options: ReopenOptions): Promise<boolean> {
    return this.#assignments.reopen(failed, options);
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
    this.#links.stop();
    const replicas = [...this.#table.all()];
    for (const replica of replicas) replica.lifecycle.apply("close");
    await this.#failed.stop();
    this.#options.logs.beginShutdown?.(CLOSED_AT_ONCE);
    const closing = new Semaphore(CLOSED_AT_ONCE);
    await Promise.all(replicas.map((replica) => closing.pass(() => replica.close())));
    // A log that is being removed was not synced: its directory must be gone before the shutdown is marked clean.
    await Promise.all(this.#directories.completions());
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

  /** Reports the progress of the replicas that are catching up with this broker's leaders. */
  #reportCopyProgress(): void {
    const progress = copyProgressOf(this.#active, this.copyThrottle);
    if (progress !== null) this.controller.send(progress);
  }

  #configure(): void {
    for (const replica of this.#table.all()) {
      const config = this.#options.logConfig(replica.topic);
      if (config !== replica.config) {
        replica.configure(config);
        if (config.isRetentionUrgent) this.#upkeep.hurryRetention();
      }
      replica.onTopicRow();
    }
  }

  #onBrokers(): void {
    this.#links.onBrokers();
    for (const replica of this.#table.all()) replica.leadership?.onBrokers();
  }
}
