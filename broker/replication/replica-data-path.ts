import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TidemarkError } from "#base/errors.ts";
import { type LeaderEpoch, NO_EPOCH, type Offset, type PartitionIndex, type TopicId } from "#base/ids.ts";
import type { TopicRestore } from "#contract/backup.ts";
import type { HandOver, HandOverVoid } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import { endMarker, type TransactionEnd } from "#protocol/records/end-marker.ts";
import type { LogConfig } from "../storage/log-config.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import { Completeness } from "./completeness.ts";
import { AppendHold } from "./leader/append-hold.ts";
import { checkProducer } from "./producers/batch-admission.ts";
import { CommitWaiters } from "./leader/commit-waiters.ts";
import type { Following } from "./follower/following.ts";
import { HandOverWatch } from "./leader/hand-over.ts";
import { leaderEpochStanding } from "./leader-epochs.ts";
import type { FollowerEnd } from "./leader/leader-ports.ts";
import type { Leadership } from "./leader/leadership.ts";
import type { ProducerGate } from "./producers/producer-limit.ts";
import type { DeletionDone } from "./leader/record-deletion.ts";
import type { AppendOptions, AppendResult, ReadOptions, ReadResult } from "./replica-answers.ts";
import type { RemoteTier } from "./remote-tier.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { ReplicaReads } from "./replica-reads.ts";
import type { Role } from "./replica-role.ts";
import { ReplicaStart } from "./replica-start.ts";
import type { TopicTraffic } from "./topic-traffic.ts";

/** Consumers wait at most this long for the check of an inferred log start, because the other replicas may be down. */
const START_CHECK_MS_MAX = 5000;
const NOT_LEADER: AppendResult = { kind: "refused", errorCode: kafkaErrors.NOT_LEADER_OR_FOLLOWER };
const NOT_ENOUGH_REPLICAS: AppendResult = { kind: "refused", errorCode: kafkaErrors.NOT_ENOUGH_REPLICAS };
/** Appends are held while more bytes than this wait for the disk, until half of them are written. */
const UNWRITTEN_BYTES_MAX = 32 * 1024 * 1024;

/** A fetch that waits for a change of the replica. */
export interface ReplicaListener {
  /** The high watermark, the log start or the role changed. */
  onReplicaChange(): void;
}

export interface ReplicaOptions {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly log: PartitionLog;
  readonly config: LogConfig;
  readonly traffic: TopicTraffic;
  /** From the last checkpoint. */
  readonly highWatermark: Offset;
  readonly missingEnd?: Offset | undefined;
  readonly isStartConfirmed?: boolean | undefined;
}

/**
 * The data path of a replica: appends, the requests that wait for them, the high watermark and reads. `Replica` adds
 * the life cycle, and alone changes the row, the role and the config. It is a subclass rather than a wrapper so that
 * produce and fetch requests reach this code without delegation, and each replica stays one object.
 */
export abstract class ReplicaDataPath<Host extends ReplicaHost<never>> {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly log: PartitionLog;
  readonly start: ReplicaStart;
  readonly completeness = new Completeness();
  /** See `LogTail.missingEnd`. */
  missingEnd: Offset | undefined;
  /** Bytes appended since the replica was opened: as the leader, and as an in-sync follower. */
  producedBytes = 0;
  replicatedBytes = 0;
  protected acceptedRow: PartitionRow | null = null;
  protected currentRole: Role = { kind: "opening" };
  protected currentConfig: LogConfig;
  protected readonly host: Host;
  protected readonly traffic: TopicTraffic;
  protected readonly reads: ReplicaReads;
  readonly #hold = new AppendHold();
  #highWatermark: Offset;
  #startAwaitedAtMs: number | null = null;
  // These four are created on first use: most of a broker's partitions need few of them.
  protected handOver: HandOverWatch | null = null;
  #commitWaiters: CommitWaiters | null = null;
  #writeWaiters: CommitWaiters | null = null;
  #listeners: Set<ReplicaListener> | null = null;

  constructor(host: Host, options: ReplicaOptions) {
    this.host = host;
    this.topic = options.topic;
    this.topicId = options.topicId;
    this.partition = options.partition;
    this.log = options.log;
    this.traffic = options.traffic;
    this.currentConfig = options.config;
    this.#highWatermark = clamp(options.highWatermark, options.log);
    this.missingEnd = options.missingEnd;
    this.reads = new ReplicaReads(this, options.traffic);
    this.start = new ReplicaStart(this, { isConfirmed: options.isStartConfirmed ?? true });
  }

  abstract get remoteTier(): RemoteTier<never> | null;
  abstract scheduleTick(): void;
  abstract onLogFailure(error: unknown): void;
  /** Tells the controller if the row's `synced` flag is out of date. */
  protected abstract reportIfSynced(): void;

  /** The newest accepted row; null before the first. */
  get rowOrNull(): PartitionRow | null {
    return this.acceptedRow;
  }

  get row(): PartitionRow {
    assert(this.acceptedRow !== null, "a replica in use has a row");
    return this.acceptedRow;
  }

  /** The role towards clients. A partition that is being restored is replicated, but serves no client. */
  get role(): Role["kind"] {
    return this.awaitsRestore ? "opening" : this.currentRole.kind;
  }

  /** The restore point is not yet on every replica that may be elected (docs/adr/0049). */
  get awaitsRestore(): boolean {
    return this.acceptedRow?.awaitsRestore === true;
  }

  /** Bytes sent to consumers since the replica was opened. */
  get consumedBytes(): number {
    return this.reads.consumedBytes;
  }

  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  /** Every record below this offset is committed and in no open transaction. It moves only with the high watermark. */
  get lastStableOffset(): Offset {
    return this.log.lastStableOffset(this.#highWatermark);
  }

  /** −1 before the first row. */
  get leaderEpoch(): LeaderEpoch {
    return this.acceptedRow?.leaderEpoch ?? NO_EPOCH;
  }

  /** Null unless this broker leads the partition. */
  get leadership(): Leadership | null {
    return this.currentRole.kind === "leader" ? this.currentRole.leadership : null;
  }

  get following(): Following | null {
    return this.currentRole.kind === "follower" ? this.currentRole.following : null;
  }

  get isLeading(): boolean {
    return this.currentRole.kind === "leader";
  }

  get producerLimit(): ProducerGate {
    return this.host.producerLimit;
  }

  /** From the topic's row; null if the topic has never been tiered. */
  get tiering(): TopicTiering | null {
    return this.host.cluster.topic(this.topicId)?.tiering ?? null;
  }

  /** From the topic's row; null unless the topic depends on a restore point. */
  get restore(): TopicRestore | null {
    return this.host.cluster.topic(this.topicId)?.restore ?? null;
  }

  get config(): LogConfig {
    return this.currentConfig;
  }

  /**
   * Every record that was in the log when this broker became the leader is committed. Until then, a request for the
   * latest offset gets OFFSET_NOT_AVAILABLE.
   */
  get isReadyAsLeader(): boolean {
    return this.leadership?.isReady === true && !this.awaitsRestore;
  }

  /** This broker leads, but another replica may have committed records beyond its log end; see Leadership. */
  get mayBeShort(): boolean {
    return this.leadership?.mayBeShort ?? false;
  }

  get isUnderMinIsr(): boolean {
    return this.row.isr.length < this.row.minIsr;
  }

  /** The log may have lost its first segments, and the other replicas have not answered that yet. */
  get awaitsStartCheck(): boolean {
    return !this.start.isChecked && this.start.isInferred;
  }

  /** Whether a consumer must retry instead of skipping to the log start. The first such call starts the wait. */
  mustAwaitStart(): boolean {
    if (!this.awaitsStartCheck) return false;
    const nowMs = this.host.clock.monotonic();
    this.#startAwaitedAtMs ??= nowMs;
    return nowMs - this.#startAwaitedAtMs < START_CHECK_MS_MAX;
  }

  /** Kafka's error code for a request with this leader epoch, or 0. An epoch of −1 is not checked. */
  errorForEpoch(named: LeaderEpoch): number {
    if (named < 0) return 0;
    const standing = leaderEpochStanding({ named, current: this.leaderEpoch });
    if (standing === "current") return 0;
    return standing === "stale" ? kafkaErrors.FENCED_LEADER_EPOCH : kafkaErrors.UNKNOWN_LEADER_EPOCH;
  }

  /**
   * Appends one validated batch, which then belongs to the log. Records get their offsets in the order of the calls.
   * With acks=all the batch is rejected with NOT_ENOUGH_REPLICAS while the ISR is below minIsr.
   */
  append(batch: Uint8Array, options: AppendOptions): AppendResult {
    const { leadership } = this;
    if (leadership === null) return NOT_LEADER;
    const obstacle = this.#obstacle(options.acks);
    if (obstacle !== null) return obstacle;
    const result = checkProducer(this, batch, options);
    // A restarted leader may have lost its log's tail, with the producer's previous batch. Until the in-sync followers
    // have compared their logs with this one, the producer gets a retriable error.
    const isGap = result?.kind === "refused" && result.errorCode === kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER;
    if (isGap && !leadership.isEndConfirmed) return NOT_LEADER;
    return result ?? this.#append(leadership, batch, options.nowMs);
  }

  /**
   * Appends a transaction marker. A repeated marker succeeds again. A marker is rejected like a batch with acks=all,
   * and with TRANSACTION_COORDINATOR_FENCED or INVALID_PRODUCER_EPOCH if a newer coordinator or producer is known.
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

  /** The result for an append that the leader must hold or reject; null if the leader may append. */
  #obstacle(acks: AppendOptions["acks"]): AppendResult | null {
    if (this.#hold.isClosed) return { kind: "held" };
    return acks === -1 && this.isUnderMinIsr ? NOT_ENOUGH_REPLICAS : null;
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
    this.producedBytes += batch.length;
    this.traffic.bytesIn += batch.length;
    this.traffic.recordsIn += lastOffset - baseOffset + 1;
    return { kind: "appended", baseOffset, lastOffset, logAppendTimeMs, logStart: log.logStart };
  }

  /** Holds appends until `resumeAppends`, or until the role ends, while backup takes end offsets. */
  pauseAppends(): void {
    this.#hold.close("backup");
  }

  resumeAppends(): void {
    this.#hold.open("backup");
  }

  /** Calls `retry` once appends are no longer held. Callers are resumed in the order of their calls. */
  whenReleased(retry: () => void): void {
    if (this.#hold.isClosed) this.#hold.park(retry);
    else retry();
  }

  /**
   * For acks=all. Calls `done`, possibly synchronously, with one of these codes:
   * - 0: everything up to `lastOffset` is committed
   * - REQUEST_TIMED_OUT: `timeoutMs` has passed
   * - NOT_ENOUGH_REPLICAS_AFTER_APPEND: an ISR below minIsr was committed
   * - NOT_LEADER_OR_FOLLOWER: this broker does not lead the partition
   */
  whenCommitted(lastOffset: Offset, options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    if (this.currentRole.kind !== "leader") done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else if (this.#highWatermark > lastOffset) done(0);
    else (this.#commitWaiters ??= new CommitWaiters(this.host.deadlines)).add(lastOffset, options, done);
  }

  /** Like `whenCommitted`, and then waits up to `timeoutMs` more until all in-sync replicas have synced the records. */
  whenSynced(lastOffset: Offset, options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    this.whenCommitted(lastOffset, options, (errorCode) => {
      if (errorCode === 0 && this.leadership !== null) this.leadership.syncs.add(lastOffset, options, done);
      else done(errorCode || kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    });
  }

  /**
   * For acks=1. Calls `done` with 0 once the leader has written everything up to `lastOffset` (synced, with
   * `flush.messages=1`); errors are as for `whenCommitted`. It waits for the commit instead while the record could be
   * lost with this log: when a leadership transfer has an unknown outcome, or a follower may still report a longer log,
   * which makes this leader resign.
   */
  whenWritten(lastOffset: Offset, options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    if (this.handOver?.isUndecided || this.leadership?.mayResign) this.whenCommitted(lastOffset, options, done);
    else if (this.log.ackableEnd > lastOffset) done(0);
    else if (this.currentRole.kind !== "leader") done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else (this.#writeWaiters ??= new CommitWaiters(this.host.deadlines)).add(lastOffset, options, done);
  }

  /** Calls `done` with 0 once followers confirm that this broker still led at the call; see `LeaderCheck.wait`. */
  checkLeader(options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    const { leadership } = this;
    if (leadership === null) done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else leadership.check.wait(options, done);
  }

  /** Reads whole batches, starting with the batch that contains `from`; see ReplicaReads. */
  read(from: Offset, options: ReadOptions): ReadResult | Promise<ReadResult> {
    return this.reads.read(from, options);
  }

  /** The in-sync followers that can serve a consumer at `from`, with their log ends. Empty except on the leader. */
  followersAt(from: Offset): readonly FollowerEnd[] {
    return this.leadership?.followersAt(from) ?? [];
  }

  /**
   * Hides everything below `before` from consumers (−1: everything below the high watermark). Retention removes the
   * files later. Calls `done` once no in-sync replica shows these records, with the lowest log start among them.
   * Errors: OFFSET_OUT_OF_RANGE for records that are not committed, NOT_LEADER_OR_FOLLOWER, and REQUEST_TIMED_OUT after
   * `timeoutMs`, in which case the deletion continues.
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
    this.handOver?.check();
    this.reportIfSynced();
  }

  onLeaderMarks(marks: { highWatermark: Offset; logStart: Offset }): void {
    const { log } = this;
    let hasChanged = this.reads.metLeader();
    this.lowerMissingEnd(marks.highWatermark);
    const highWatermark = marks.highWatermark < log.logEnd ? marks.highWatermark : log.logEnd;
    if (highWatermark > this.#highWatermark) {
      this.#highWatermark = highWatermark;
      log.producers.committed(highWatermark);
      hasChanged = true;
    }
    const logStart = marks.logStart < this.#highWatermark ? marks.logStart : this.#highWatermark;
    if (this.start.follow(logStart) || hasChanged) this.notify();
  }

  /** A lossy election may have discarded the missing records. After a crash, no election should wait for them again. */
  protected lowerMissingEnd(end: Offset): void {
    if (this.missingEnd === undefined || this.missingEnd <= end) return;
    this.missingEnd = end;
    // The periodic checkpoint retries a failed write, and reports it.
    this.checkpoint().catch(() => undefined);
  }

  onAckable(): void {
    const { log } = this;
    this.#writeWaiters?.passed(log.ackableEnd);
    if (this.currentRole.kind === "follower") this.host.ackLogEnd(this.currentRole.following);
    this.leadership?.advance();
    if (log.unwrittenBytes < UNWRITTEN_BYTES_MAX / 2) this.#hold.open("unwritten");
    this.reportIfSynced();
  }

  /**
   * Called after a truncation. The checkpoint is written before new records reuse offsets below the old high watermark:
   * after a crash, the old checkpoint would mark those records as committed.
   */
  async lowerHighWatermark(): Promise<void> {
    const before = this.#highWatermark;
    this.#highWatermark = clamp(before, this.log);
    this.start.onTruncation();
    if (this.#highWatermark >= before) return;
    this.completeness.forget();
    await this.checkpoint();
  }

  checkpoint(): Promise<void> {
    return this.host.checkpoint(this);
  }

  onHandOver(message: HandOver): void {
    const { leadership } = this;
    if (leadership?.epoch !== message.leaderEpoch) return;
    this.handOver ??= new HandOverWatch(this.host, this.#hold);
    this.handOver.start(message, leadership, this.log);
  }

  onHandOverVoid(message: HandOverVoid): void {
    this.handOver?.onVoid(message);
  }

  reportUnreadable(error: TidemarkError): void {
    const { topic, partition } = this;
    this.host.logger.error("cannot read a log segment", { topic, partition, code: error.code, why: error.message });
  }
  /** Ends the reads, the hand-over and the append hold of the role that the replica has just left. */
  protected endRoleWork(): void {
    this.reads.end();
    this.handOver?.end();
    this.#hold.open("unwritten");
    this.#hold.open("backup");
  }

  protected failWaitersBelowMinIsr(): void {
    this.#commitWaiters?.fail(kafkaErrors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
  }

  protected failWaiters(): void {
    this.#commitWaiters?.fail(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    this.#writeWaiters?.fail(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
  }
}

/** The records below the local log start are deleted or in the object store, so they are committed. */
function clamp(highWatermark: Offset, log: { localStart: Offset; logEnd: Offset }): Offset {
  if (highWatermark > log.logEnd) return log.logEnd;
  return highWatermark < log.localStart ? log.localStart : highWatermark;
}
