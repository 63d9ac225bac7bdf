import { emptyForCopy, whenToCopyAgain } from "./follower/compacted-copy.ts";
import { NO_ITEMS } from "#base/empty.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { ReplicaDamage } from "#contract/damage.ts";
import { reportOf } from "./damage/damage-reports.ts";
import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TidemarkError } from "#base/errors.ts";
import { type LeaderEpoch, NO_EPOCH, type Offset, type PartitionIndex, type TopicId } from "#base/ids.ts";
import type { HandOver, HandOverVoid, IsrRefused } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { endMarker, type TransactionEnd } from "../wire/records/end-marker.ts";
import { type LogConfig, mustSync } from "../storage/log-config.ts";
import type { LogListener } from "../storage/log-core.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import { AppendHold } from "./leader/append-hold.ts";
import { checkProducer } from "./producers/batch-admission.ts";
import { CommitWaiters } from "./leader/commit-waiters.ts";
import { completeFromAfterRow } from "./completeness.ts";
import { type FollowedPartition, Following } from "./follower/following.ts";
import { HandOverWatch } from "./leader/hand-over.ts";
import { epochBefore, leaderEpochStanding } from "./leader-epochs.ts";
import type { FollowerEnd, LedPartition } from "./leader/leader-ports.ts";
import { Leadership } from "./leader/leadership.ts";
import type { ProducerGate } from "./producers/producer-limit.ts";
import type { DeletionDone } from "./leader/record-deletion.ts";
import type { AppendOptions, AppendResult, ReadOptions, ReadResult } from "./replica-answers.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { ReplicaReads } from "./replica-reads.ts";
import { acceptsRow, type Role } from "./replica-role.ts";
import { ReplicaStart } from "./replica-start.ts";
import { SerialQueue } from "./serial-queue.ts";
import { SyncedReport } from "./leader/synced-report.ts";
import { countIsrChange, type TopicTraffic } from "./topic-traffic.ts";

const NOT_LEADER: AppendResult = { kind: "refused", errorCode: kafkaErrors.NOT_LEADER_OR_FOLLOWER };
const NOT_ENOUGH_REPLICAS: AppendResult = { kind: "refused", errorCode: kafkaErrors.NOT_ENOUGH_REPLICAS };
/** Appends are held while more bytes than this wait for the disk, until half of them are written. */
const UNWRITTEN_BYTES_MAX = 32 * 1024 * 1024;
/** Written records that a leader keeps in memory for followers and consumers. A follower keeps none. */
const LEADER_TAIL_BYTES = 8 * 1024 * 1024;

export type ReplicaRole = Role["kind"];

/** A fetch that waits for something to change. */
export interface ReplicaListener {
  /** The high watermark, the log start or the role changed. */
  onReplicaChange(): void;
}

/** One partition on this broker: its log, its role, and what of it is committed. */
export class Replica implements LedPartition, FollowedPartition, LogListener {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly log: PartitionLog;
  readonly start: ReplicaStart;
  completeFromEpoch = NO_EPOCH;
  /** Its last role was leader, and ended before the in-sync followers had compared their logs. */
  hasLedUnconfirmed = false;
  readonly #traffic: TopicTraffic;
  readonly #host: ReplicaHost<Replica>;
  readonly #queue: SerialQueue;
  readonly #hold = new AppendHold();
  /** These four are made at first use: most of a broker's partitions need few of them. */
  #commitWaiters: CommitWaiters | null = null;
  #writeWaiters: CommitWaiters | null = null;
  #listeners: Set<ReplicaListener> | null = null;
  #handOver: HandOverWatch | null = null;
  readonly #reads: ReplicaReads;
  readonly #syncedReport: SyncedReport;
  #config: LogConfig;
  #row: PartitionRow | null = null;
  #role: Role = { kind: "opening" };
  #highWatermark: Offset;
  #isTicking = false;
  #isClosed = false;
  #unavailable: OffsetRanges = NO_ITEMS;
  #failure: string | null = null;

  constructor(
    host: ReplicaHost<Replica>,
    of: {
      topic: string;
      topicId: TopicId;
      partition: PartitionIndex;
      log: PartitionLog;
      config: LogConfig;
      traffic: TopicTraffic;
      /** As the last checkpoint says. */
      highWatermark: Offset;
      isStartConfirmed?: boolean | undefined;
    },
  ) {
    this.#host = host;
    this.topic = of.topic;
    this.topicId = of.topicId;
    this.partition = of.partition;
    this.log = of.log;
    this.#traffic = of.traffic;
    this.#config = of.config;
    this.#highWatermark = clamp(of.highWatermark, of.log);
    this.#queue = new SerialQueue(this);
    this.#reads = new ReplicaReads(this, of.traffic);
    this.start = new ReplicaStart(this, { isConfirmed: of.isStartConfirmed ?? true });
    this.#syncedReport = new SyncedReport(host.controller);
    this.log.listen(this);
  }

  /** The newest row accepted; null before the first. */
  get rowOrNull(): PartitionRow | null {
    return this.#row;
  }

  get row(): PartitionRow {
    assert(this.#row !== null, "a replica in use has a row");
    return this.#row;
  }

  get role(): ReplicaRole {
    return this.#role.kind;
  }

  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  /** Everything below is committed, and of transactions that have ended. It moves with the high watermark only. */
  get lastStableOffset(): Offset {
    return this.log.lastStableOffset(this.#highWatermark);
  }

  /** −1 before the first row. */
  get leaderEpoch(): LeaderEpoch {
    return this.#row?.leaderEpoch ?? NO_EPOCH;
  }

  /** Null unless this broker leads the partition. */
  get leadership(): Leadership | null {
    return this.#role.kind === "leader" ? this.#role.leadership : null;
  }

  get following(): Following | null {
    return this.#role.kind === "follower" ? this.#role.following : null;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isLeading(): boolean {
    return this.#role.kind === "leader";
  }

  get producerLimit(): ProducerGate {
    return this.#host.producerLimit;
  }

  get config(): LogConfig {
    return this.#config;
  }

  /**
   * Everything that was in the log when this broker began to lead is committed. Before that, a request for the latest
   * offset gets OFFSET_NOT_AVAILABLE.
   */
  get isReadyAsLeader(): boolean {
    return this.leadership?.isReady ?? false;
  }

  /** Kafka's error for a request that names a leader epoch; 0 is no error. −1 stands for no epoch. */
  errorForEpoch(named: LeaderEpoch): number {
    if (named < 0) return 0;
    const standing = leaderEpochStanding({ named, current: this.leaderEpoch });
    if (standing === "current") return 0;
    return standing === "stale" ? kafkaErrors.FENCED_LEADER_EPOCH : kafkaErrors.UNKNOWN_LEADER_EPOCH;
  }

  /**
   * Appends one validated batch, which then belongs to the log. Records get their offsets in the order of the calls.
   * With acks=all the batch is refused with NOT_ENOUGH_REPLICAS while the ISR is below minIsr.
   */
  append(batch: Uint8Array, options: AppendOptions): AppendResult {
    const { leadership } = this;
    if (leadership === null) return NOT_LEADER;
    const obstacle = this.#obstacle(options.acks);
    if (obstacle !== null) return obstacle;
    const result = checkProducer(this, batch, options);
    // The producer's previous batch may be among records that this log has lost and a follower still has.
    const isGap = result?.kind === "refused" && result.errorCode === kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER;
    if (isGap && !leadership.isEndConfirmed) return NOT_LEADER;
    return result ?? this.#append(leadership, batch, options.nowMs);
  }

  /**
   * Appends the marker that ends a transaction here. The same end may come again and succeeds again. Refused like a
   * batch with acks=all, and with TRANSACTION_COORDINATOR_FENCED or INVALID_PRODUCER_EPOCH when a newer coordinator or
   * producer is known.
   */
  appendEnd(end: TransactionEnd, options: { nowMs: number; transactionVersion: number }): AppendResult {
    const { leadership } = this;
    if (leadership === null) return NOT_LEADER;
    const obstacle = this.#obstacle(-1);
    if (obstacle !== null) return obstacle;
    const errorCode = this.log.producers.checkEnd(end, options.transactionVersion);
    if (errorCode !== 0) return { kind: "refused", errorCode };
    leadership.verification.ended(end, options.transactionVersion);
    return this.#append(leadership, endMarker(end, options.nowMs), options.nowMs);
  }

  /** Why a leader appends nothing now; null when it may. */
  #obstacle(acks: AppendOptions["acks"]): AppendResult | null {
    if (this.#hold.isClosed) return { kind: "held" };
    const { isr, minIsr } = this.row;
    return acks === -1 && isr.length < minIsr ? NOT_ENOUGH_REPLICAS : null;
  }

  #append(leadership: Leadership, batch: Uint8Array, nowMs: number): AppendResult {
    const { log } = this;
    this.scheduleTick();
    const producers = log.producers.size;
    const appended = log.appendAsLeader(batch, { leaderEpoch: leadership.epoch, nowMs });
    this.producerLimit.count(log.producers.size - producers);
    leadership.pushRecords();
    if (log.unwrittenBytes > UNWRITTEN_BYTES_MAX) this.#hold.close("unwritten");
    const { baseOffset, lastOffset, logAppendTimeMs } = appended;
    this.#traffic.bytesIn += batch.length;
    this.#traffic.recordsIn += lastOffset - baseOffset + 1;
    return { kind: "appended", baseOffset, lastOffset, logAppendTimeMs, logStart: log.logStart };
  }

  /** Calls `retry` once appends are no longer held. Callers get their turn in the order in which they came. */
  whenReleased(retry: () => void): void {
    if (this.#hold.isClosed) this.#hold.park(retry);
    else retry();
  }

  /**
   * For acks=all. Calls `done`, maybe before this returns, with one of these codes:
   * - 0: everything up to `lastOffset` is committed
   * - REQUEST_TIMED_OUT: `timeoutMs` are over
   * - NOT_ENOUGH_REPLICAS_AFTER_APPEND: an ISR below minIsr was committed
   * - NOT_LEADER_OR_FOLLOWER: this broker does not lead the partition
   */
  whenCommitted(lastOffset: Offset, options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    if (this.#role.kind !== "leader") done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else if (this.#highWatermark > lastOffset) done(0);
    else (this.#commitWaiters ??= new CommitWaiters(this.#host.deadlines)).add(lastOffset, options, done);
  }

  /**
   * For acks=1. Calls `done` with 0 once the leader's own log may acknowledge everything up to `lastOffset`, otherwise
   * as `whenCommitted`. While another broker may lead already, or this leader may have to resign, the record could be
   * lost with this log: then `done` gets 0 only once it is committed.
   */
  whenWritten(lastOffset: Offset, options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    if (this.#handOver?.isUndecided || this.leadership?.mayResign) this.whenCommitted(lastOffset, options, done);
    else if (this.log.ackableEnd > lastOffset) done(0);
    else if (this.#role.kind !== "leader") done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else (this.#writeWaiters ??= new CommitWaiters(this.#host.deadlines)).add(lastOffset, options, done);
  }

  /** Calls `done` with 0 when no other broker led the partition before this call; see `LeaderCheck.wait`. */
  checkLeader(options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    const { leadership } = this;
    if (leadership === null) done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else leadership.check.wait(options, done);
  }

  /** Whole batches from the one that holds `from` on; see ReplicaReads. */
  read(from: Offset, options: ReadOptions): ReadResult | Promise<ReadResult> {
    return this.#reads.read(from, options);
  }

  /** In-sync followers from which a consumer at `from` can read on, with their log ends. Empty unless this leads. */
  followersAt(from: Offset): readonly FollowerEnd[] {
    return this.leadership?.followersAt(from) ?? [];
  }

  /**
   * Hides everything below `before` from consumers (−1: everything below the high watermark). Retention removes the
   * files later. Calls `done` once no in-sync replica shows these records, with the lowest log start among them.
   * Errors: OFFSET_OUT_OF_RANGE for records that are not committed, NOT_LEADER_OR_FOLLOWER, and REQUEST_TIMED_OUT after
   * `timeoutMs`, when the deletion still goes on.
   */
  deleteRecords(before: Offset, options: { timeoutMs: number }, done: DeletionDone): void {
    this.start.deleteRecords(before, options, done);
  }

  listen(listener: ReplicaListener): void {
    this.#listeners ??= new Set();
    this.#listeners.add(listener);
  }

  unlisten(listener: ReplicaListener): void {
    this.#listeners?.delete(listener);
  }

  notify(): void {
    if (this.#listeners === null || this.#listeners.size === 0) return;
    for (const listener of [...this.#listeners]) listener.onReplicaChange();
  }

  /** The controller sent a row of this partition. A late or repeated one changes nothing. */
  applyRow(row: PartitionRow): void {
    const current = this.#row;
    if (this.#isClosed || !acceptsRow({ current, next: row })) return;
    this.#row = row;
    this.completeFromEpoch = completeFromAfterRow(this.completeFromEpoch, { me: this.#host.me, current, next: row });
    this.scheduleTick();
    if (current !== null && row.leader === this.#host.me) countIsrChange(this.#traffic, current.isr, row.isr);
    const mayCopyNow = this.role === "offline" && whenToCopyAgain(this, this.#host.me) === "now";
    if (current !== null && current.leaderEpoch === row.leaderEpoch && current.leader === row.leader && !mayCopyNow) {
      this.leadership?.onRow(row);
    } else {
      this.#leaveRole({ isStillLeader: current?.leader === this.#host.me && row.leader === this.#host.me });
      this.#queue.run(() => this.#enterRole());
    }
    if (row.isr.length < row.minIsr) this.#commitWaiters?.fail(kafkaErrors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    this.#syncedReport.forget();
    this.#reportIfSynced();
    this.notify();
  }

  /** A leader that resigns stays offline until the next leader epoch, or until this is called again. */
  restartRole({ isResigned }: { isResigned: boolean }): void {
    this.#leaveRole({ isStillLeader: false });
    if (isResigned) this.#role = { kind: "offline" };
    else this.#queue.run(() => this.#enterRole());
    this.notify();
  }

  #leaveRole(next: { isStillLeader: boolean }): void {
    if (this.#role.kind !== "opening") this.hasLedUnconfirmed = this.leadership?.isEndConfirmed === false;
    if (this.#role.kind === "follower") {
      this.#role.following.end();
      this.#host.unfollow(this.#role.following);
    } else if (this.#role.kind === "leader") this.#role.leadership.end();
    this.#role = { kind: "opening" };
    this.#reads.end();
    this.#handOver?.end();
    this.#hold.open("unwritten");
    if (!next.isStillLeader) this.#failWaiters();
  }

  #failWaiters(): void {
    this.#commitWaiters?.fail(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    this.#writeWaiters?.fail(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
  }

  /** Takes the role that the newest row gives. Rows that were replaced before their turn came are skipped. */
  #enterRole(): void | Promise<void> {
    if (this.#isClosed || this.#role.kind !== "opening") return;
    const copy = whenToCopyAgain(this, this.#host.me);
    if (copy === "now") return emptyForCopy(this, this.#host.logger).then(() => this.#enterRole());
    this.scheduleTick();
    const { row } = this;
    if (row.leader === this.#host.me && this.#mayLead(row)) return this.#lead(row);
    this.#failWaiters();
    if (row.leader < 0 || row.leader === this.#host.me || copy === "later") this.#role = { kind: "offline" };
    else this.#follow(row);
  }

  /**
   * False where the log has records of a newer leader epoch than the row: the controller does not know of their leader.
   * Records of the older epoch must not follow them. The partition waits for a row with a newer epoch.
   */
  #mayLead(row: PartitionRow): boolean {
    const { topic, partition, log } = this;
    const lastEpoch = epochBefore(log, log.logEnd);
    if (lastEpoch <= row.leaderEpoch) return true;
    const fields = { topic, partition, leaderEpoch: row.leaderEpoch, lastEpoch };
    this.#host.logger.error("cannot lead a partition: its log has records of a newer leader epoch", fields);
    return false;
  }

  #lead(row: PartitionRow): void {
    this.log.forgetEmptyEpochs();
    this.log.startEpoch(row.leaderEpoch);
    this.log.setTailBytesMax(LEADER_TAIL_BYTES);
    this.#syncedReport.forget();
    const leadership = new Leadership(this.#host, this);
    this.#role = { kind: "leader", leadership };
    leadership.advance();
    if (row.replicas.length === 1) this.start.corroborate(this.log.logStart);
    this.notify();
  }

  #follow(row: PartitionRow): void {
    const following = new Following(this, row, this.#host);
    this.#role = { kind: "follower", following };
    this.log.forgetEmptyEpochs();
    this.log.setTailBytesMax(0);
    this.#host.follow(following);
  }

  configure(config: LogConfig): void {
    this.#config = config;
    this.log.configure(config);
    this.scheduleTick();
    this.#reportIfSynced();
  }

  /** The rows of brokers changed. */
  onBrokers(): void {
    this.leadership?.onBrokers();
  }

  onRefused(refused: IsrRefused): void {
    this.leadership?.onRefused(refused);
  }

  /** The broker has a new session with a controller. */
  onSession(): void {
    this.#syncedReport.forget();
    this.leadership?.onSession();
    this.#handOver?.onSession();
    this.#reportIfSynced();
  }

  onHandOver(message: HandOver): void {
    const { leadership } = this;
    if (leadership?.epoch !== message.leaderEpoch) return;
    this.#handOver ??= new HandOverWatch(this.#host, this.#hold);
    this.#handOver.start(message, leadership, this.log);
  }

  onHandOverVoid(message: HandOverVoid): void {
    this.#handOver?.onVoid(message);
  }

  scheduleTick(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    this.leadership?.noteCaughtUp();
    this.#host.keepTicking(this);
  }

  /** Detects lagging followers, and a sync that moved no log end. "settled": no tick is due until `scheduleTick`. */
  tick(): "settled" | "active" {
    const role = this.#role;
    let isSettled = true;
    if (role.kind === "leader") {
      role.leadership.tick();
      this.#reportIfSynced();
      isSettled = role.leadership.isSettled && this.row.synced === mustSync(this.#config);
    } else if (role.kind === "follower") {
      if (role.following.hasOtherSync) this.#host.stateLogEnd(role.following);
      isSettled = role.following.isSettled;
    }
    this.#isTicking = !isSettled;
    return isSettled ? "settled" : "active";
  }

  /** Runs `work` between role changes and truncations. Skips it until a row has brought the topic's config. */
  maintain(work: () => Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      this.#queue.run(async () => {
        if (!this.#isClosed && this.#row !== null) await work();
      });
      this.#queue.run(resolve);
    });
  }

  onRetention(): void {
    if (this.#role.kind === "follower") this.#host.stateLogStart(this.#role.following);
    this.notify();
  }

  raiseHighWatermark(to: Offset): void {
    assert(to > this.#highWatermark, "the high watermark never decreases");
    assert(to <= this.log.logEnd, "the high watermark does not exceed the log end offset");
    this.#highWatermark = to;
    this.log.producers.committed(to);
    this.#commitWaiters?.passed(to);
    this.leadership?.pushMark();
    this.notify();
  }

  onProgress(): void {
    this.#handOver?.check();
    this.#reportIfSynced();
  }

  onLeaderMarks(marks: { highWatermark: Offset; logStart: Offset }): void {
    const { log } = this;
    let isNews = this.#reads.metLeader();
    const highWatermark = marks.highWatermark < log.logEnd ? marks.highWatermark : log.logEnd;
    if (highWatermark > this.#highWatermark) {
      this.#highWatermark = highWatermark;
      log.producers.committed(highWatermark);
      isNews = true;
    }
    const logStart = marks.logStart < this.#highWatermark ? marks.logStart : this.#highWatermark;
    if (this.start.follow(logStart) || isNews) this.notify();
  }

  cutLog(work: () => Promise<void>, done: () => void): void {
    this.#reads.end();
    this.notify();
    this.#queue.run(work);
    this.#queue.run(done);
  }

  /**
   * The checkpoint is written before the log gets other records below the old high watermark: after a crash, the old
   * checkpoint would call them committed.
   */
  async lowerHighWatermark(): Promise<void> {
    const before = this.#highWatermark;
    this.#highWatermark = clamp(before, this.log);
    this.start.onTruncation();
    if (this.#highWatermark >= before) return;
    this.completeFromEpoch = NO_EPOCH;
    await this.checkpoint();
  }

  checkpoint(): Promise<void> {
    return this.#host.checkpoint(this);
  }

  /** Leaves its role, and takes no other. */
  retire(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#leaveRole({ isStillLeader: false });
    this.#role = { kind: "offline" };
    this.notify();
  }

  /** Leaves its role and closes the log (see there). Resolves when no work is under way. */
  close(options: { isDoomed?: boolean } = {}): Promise<void> {
    this.retire();
    return new Promise((resolve) => {
      this.#queue.run(() => this.log.close(options));
      this.#queue.run(resolve);
    });
  }

  /** Takes the replica offline permanently; see FailedReplicas. Resolves when its files are closed. */
  fail({ id, error }: { id: string; error: unknown }): Promise<void> {
    this.#failure = id;
    this.log.fail(error);
    const closed = this.close({ isDoomed: true });
    this.onDamageChange();
    return closed;
  }

  get damageReport(): ReplicaDamage {
    const report = reportOf(this.log.damage.ranges, this.#unavailable);
    return this.#failure === null ? report : { ...report, failure: this.#failure };
  }

  /** The damaged offsets that no other replica supplied in the last repair attempt. */
  setUnavailable(ranges: OffsetRanges): void {
    this.#unavailable = ranges;
    this.#host.reportDamage(this);
  }

  onDamageChange(): void {
    if (this.log.damage.ranges.length === 0) this.#unavailable = NO_ITEMS;
    this.#host.onDamage(this);
  }

  onLogFailure(error: unknown): void {
    if (this.#failure === null) this.#host.onReplicaFailure(this, error);
  }

  onAckable(): void {
    const { log } = this;
    this.#writeWaiters?.passed(log.ackableEnd);
    if (this.#role.kind === "follower") this.#host.stateLogEnd(this.#role.following);
    this.leadership?.advance();
    if (log.unwrittenBytes < UNWRITTEN_BYTES_MAX / 2) this.#hold.open("unwritten");
    this.#reportIfSynced();
  }

  #reportIfSynced(): void {
    if (this.#role.kind === "leader") this.#syncedReport.update(this.#role.leadership, this);
  }

  reportUnreadable(error: TidemarkError): void {
    const { topic, partition } = this;
    this.#host.logger.error("cannot read a log segment", { topic, partition, code: error.code, why: error.message });
  }
}

function clamp(highWatermark: Offset, log: { logStart: Offset; logEnd: Offset }): Offset {
  if (highWatermark > log.logEnd) return log.logEnd;
  return highWatermark < log.logStart ? log.logStart : highWatermark;
}
