import { assert } from "#base/assert.ts";
import { DONE, NO_ITEMS } from "#base/empty.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TidemarkError } from "#base/errors.ts";
import { type LeaderEpoch, lowerOffset, NO_EPOCH, type Offset, type PartitionIndex, type TopicId } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { TopicRestore } from "#contract/backup.ts";
import type { ReplicaDamage } from "#contract/damage.ts";
import type { TopicMirror } from "#contract/mirror.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import { type LogConfig, mustSync } from "../storage/log-config.ts";
import type { LogListener } from "../storage/log-core.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import type { RemoteState } from "../storage/remote/remote-state.ts";
import { Completeness } from "./completeness.ts";
import { reportOf } from "./damage/damage-reports.ts";
import type { Following } from "./follower/following.ts";
import { leaderEpochStanding } from "./leader-epochs.ts";
import type { FollowerEnd } from "./leader/leader-ports.ts";
import type { Leadership } from "./leader/leadership.ts";
import type { DeletionDone } from "./leader/record-deletion.ts";
import { SyncedReport } from "./leader/synced-report.ts";
import type { Term } from "./leader/term.ts";
import type { StoredPartition } from "./log-store.ts";
import { endsBeforeClosing, isPartlyClosed } from "./producers/closing-markers.ts";
import type { ProducerGate } from "./producers/producer-limit.ts";
import type { RemoteTier } from "./remote-tier.ts";
import type { ReadOptions, ReadResult } from "./replica-answers.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { ReplicaLifecycle } from "./replica-lifecycle.ts";
import { ReplicaReads } from "./replica-reads.ts";
import { ReplicaStart } from "./replica-start.ts";
import {
  acceptsRow,
  isFinal,
  isRestoring,
  type Permits,
  type ReplicaRole,
  type ReplicaState,
} from "./replica-state.ts";
import { ReplicaWrites } from "./replica-writes.ts";
import { SerialQueue } from "./serial-queue.ts";
import { applyLocalRetention, forgetRemote, mustForgetRemote, storeRemote } from "./tiered/tiered-replica.ts";
import { countIsrChange, type TopicTraffic } from "./topic-traffic.ts";

/** Consumers wait at most this long for the check of an inferred log start, because the other replicas may be down. */
const START_CHECK_MS_MAX = 5000;

/** A fetch that waits for a change of the replica. */
export interface ReplicaListener {
  /** The high watermark, the log start or the role changed. */
  onReplicaChange(): void;
}

/**
 * One partition on this broker: its log, its row and its high watermark. `lifecycle` changes its state, `writes` and
 * `reads` serve clients as far as that state permits, and `start` moves its log start offset.
 */
export class Replica implements LogListener {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly log: PartitionLog;
  readonly lifecycle: ReplicaLifecycle;
  readonly writes: ReplicaWrites;
  readonly reads: ReplicaReads;
  readonly start: ReplicaStart;
  readonly syncedReport: SyncedReport;
  readonly completeness = new Completeness();
  /** See ComparedReplica. */
  alignedEpoch = NO_EPOCH;
  /** See `LogTail.missingEnd`. */
  missingEnd: Offset | undefined;
  /** Bytes appended since the replica was opened: as the leader, and as an in-sync follower. */
  producedBytes = 0;
  replicatedBytes = 0;
  /** Bytes sent to consumers since the replica was opened. */
  consumedBytes = 0;
  readonly #host: ReplicaHost<Replica>;
  readonly #traffic: TopicTraffic;
  readonly #queue = new SerialQueue(this);
  #row: PartitionRow | null = null;
  #config: LogConfig;
  #highWatermark: Offset;
  /** Created on first use. */
  #listeners: Set<ReplicaListener> | null = null;
  #startAwaitedAtMs: number | null = null;
  #lossyElectionAtMs: number | null = null;
  #lossyEpoch = NO_EPOCH;
  #isTicking = false;
  #isSuspended = false;
  #unavailable: OffsetRanges = NO_ITEMS;
  #failure: string | null = null;

  constructor(host: ReplicaHost<Replica>, options: StoredPartition & { config: LogConfig; traffic: TopicTraffic }) {
    this.#host = host;
    this.topic = options.topic;
    this.topicId = options.topicId;
    this.partition = options.partition;
    this.log = options.log;
    this.#traffic = options.traffic;
    this.#config = options.config;
    this.#highWatermark = clamp(options.highWatermark, options.log);
    this.missingEnd = options.missingEnd;
    this.lifecycle = new ReplicaLifecycle(this, host, this.#queue);
    this.writes = new ReplicaWrites(this, host, options.traffic);
    this.reads = new ReplicaReads(this, options.traffic);
    this.start = new ReplicaStart(this, options);
    this.syncedReport = new SyncedReport(host.controller);
    this.log.listen(this);
  }

  get state(): ReplicaState {
    return this.lifecycle.current.state;
  }

  get permits(): Permits {
    return this.lifecycle.current.permits;
  }

  /** Null unless this broker is the elected leader. */
  get term(): Term | null {
    return this.lifecycle.current.term;
  }

  /** Null unless the replica replicates as the leader. */
  get leadership(): Leadership | null {
    return this.lifecycle.current.leadership;
  }

  get following(): Following | null {
    return this.lifecycle.current.following;
  }

  get isLeading(): boolean {
    return this.leadership !== null;
  }

  get isClosed(): boolean {
    return isFinal(this.state);
  }

  /** No replica is reported as offline while its partition is being restored. */
  get role(): ReplicaRole {
    return this.isRestoring ? "opening" : this.permits.role;
  }

  /** Clients get NOT_LEADER_OR_FOLLOWER, although the replica keeps its state; see Suspension. */
  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  setSuspended(isSuspended: boolean): void {
    if (isSuspended === this.#isSuspended) return;
    this.#isSuspended = isSuspended;
    if (isSuspended) this.writes.onSuspended();
    this.notify();
  }

  get isRestoring(): boolean {
    return isRestoring(this.#row);
  }

  /** The newest accepted row; null before the first. */
  get rowOrNull(): PartitionRow | null {
    return this.#row;
  }

  get row(): PartitionRow {
    assert(this.#row !== null, "a replica in use has a row");
    return this.#row;
  }

  /** −1 before the first row. */
  get leaderEpoch(): LeaderEpoch {
    return this.#row?.leaderEpoch ?? NO_EPOCH;
  }

  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  /** Every record below this offset is committed and in no open transaction. It moves only with the high watermark. */
  get lastStableOffset(): Offset {
    const { log, highWatermark } = this;
    const stable = log.lastStableOffset(highWatermark);
    // After a restart, the high watermark may lag behind a log start that tiering has moved.
    assert(stable <= highWatermark || stable === log.logStart, "the LSO does not exceed the high watermark");
    assert(stable >= log.logStart || stable === highWatermark, "the LSO is not below the log start offset");
    return stable;
  }

  get producerLimit(): ProducerGate {
    return this.#host.producerLimit;
  }

  /** From the topic's row; null if the topic has never been tiered. */
  get tiering(): TopicTiering | null {
    return this.#host.cluster.topic(this.topicId)?.tiering ?? null;
  }

  /** From the topic's row; null unless the topic depends on a restore point. */
  get restore(): TopicRestore | null {
    return this.#host.cluster.topic(this.topicId)?.restore ?? null;
  }

  /** From the topic's row; null unless the topic is mirrored. */
  get mirror(): TopicMirror | null {
    return this.#host.cluster.topic(this.topicId)?.mirror ?? null;
  }

  /** The topic was promoted, but this log lacks the markers that closed it. */
  get mustClose(): boolean {
    const closed = this.#host.cluster.topic(this.topicId)?.closedLogs?.[this.partition];
    // Only an election can discard the markers.
    if (closed === undefined || closed.leaderEpoch >= this.leaderEpoch) return false;
    return endsBeforeClosing(this.log, closed) || isPartlyClosed(this.log, closed);
  }

  get config(): LogConfig {
    return this.#config;
  }

  /** Null if the broker has no object store. */
  get remoteTier(): RemoteTier<Replica> | null {
    return this.#host.remoteTier;
  }

  get keptFrom(): Offset | null {
    return this.#host.remoteTier?.keptFrom?.(this) ?? null;
  }

  /** The leader epoch of the last possibly lossy election, also after the row has dropped it; −1 if none is known. */
  get lossyEpoch(): LeaderEpoch {
    return this.#lossyEpoch;
  }

  /** The time since this process learned of a possibly lossy election; infinite if it has learned of none. */
  get lossyElectionAgeMs(): number {
    return this.#host.clock.monotonic() - (this.#lossyElectionAtMs ?? Number.NEGATIVE_INFINITY);
  }

  /**
   * Every record that was in the log when this broker became the leader is committed. Until then, a request for the
   * latest offset gets OFFSET_NOT_AVAILABLE.
   */
  get isReadyAsLeader(): boolean {
    return this.leadership?.isReady === true && this.permits.write;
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
    const nowMs = this.#host.clock.monotonic();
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
    if (this.#listeners === null) return;
    // A listener that stops listening and starts again moves to the end of the set.
    let left = this.#listeners.size;
    for (const listener of this.#listeners) {
      if (left-- === 0) return;
      listener.onReplicaChange();
    }
  }

  /** The controller sent a row of this partition. A late or repeated row changes nothing. */
  applyRow(row: PartitionRow): void {
    const current = this.#row;
    const change = { me: this.#host.me, current, next: row };
    if (this.isClosed || !acceptsRow(change)) return;
    this.#row = row;
    if (row.lossyEpoch !== undefined) this.#host.keeper.pending.noteRow(row);
    this.#noteLossyElection(change);
    this.completeness.onRow(change);
    this.scheduleTick();
    if (current !== null && row.leader === this.#host.me) countIsrChange(this.#traffic, current.isr, row.isr);
    if (current === null) this.onTopicRow();
    this.lifecycle.onRow(change);
    if (row.isr.length < row.minIsr) this.writes.failWaitersBelowMinIsr();
    this.syncedReport.forget();
    this.#reportIfSynced();
    this.notify();
  }

  #noteLossyElection({ current, next }: { current: PartitionRow | null; next: PartitionRow }): void {
    const { lossyEpoch, lossCheck } = next;
    // The row keeps `lossCheck` for at least an hour, so a restarted or added replica learns of the election too.
    const checkedEpoch = lossCheck === undefined || lossCheck.result === "none" ? NO_EPOCH : lossCheck.leaderEpoch;
    const isMissedLoss = checkedEpoch > this.#lossyEpoch;
    // A partition with one replica keeps its `lossyEpoch`, so a restart alone must not count as a new loss.
    const isOldLoss = current === null && next.replicas.length === 1 && lossyEpoch !== next.leaderEpoch;
    const isNewLoss = lossyEpoch !== undefined && lossyEpoch !== current?.lossyEpoch && !isOldLoss;
    if (isNewLoss || isMissedLoss) this.#lossyElectionAtMs = this.#host.clock.monotonic();
    this.#lossyEpoch = lossyEpoch ?? (isMissedLoss ? checkedEpoch : this.#lossyEpoch);
  }

  configure(config: LogConfig): void {
    this.#config = config;
    this.log.configure(config);
    this.scheduleTick();
    this.#reportIfSynced();
  }

  /** The topic's row may have changed. */
  onTopicRow(): void {
    this.writes.onTopicRow();
    this.following?.storeOffered();
    if (!mustForgetRemote(this)) return;
    void this.maintain(async () => {
      await forgetRemote(this);
      this.following?.storeOffered();
      this.leadership?.pushStart();
    });
  }

  /** The broker has a new session with a controller. */
  onSession(): void {
    this.syncedReport.forget();
    this.leadership?.onSession();
    this.writes.handOver?.onSession();
    this.#reportIfSynced();
  }

  /** Completes the produce requests below `to`, and wakes the waiting fetches. */
  raiseHighWatermark(to: Offset): void {
    assert(this.following === null, "a follower takes its high watermark from the leader");
    assert(to > this.#highWatermark, "the high watermark never decreases");
    assert(to <= this.log.logEnd, "the high watermark does not exceed the log end offset");
    this.#highWatermark = to;
    this.log.producers.committed(to);
    this.writes.onCommitted(to);
    this.notify();
  }

  onLeaderMarks(marks: { highWatermark: Offset; logStart: Offset }): void {
    const { log } = this;
    assert(!this.isLeading, "a leader takes no high watermark from another replica");
    assert(this.#highWatermark <= log.logEnd, "a follower has every record below its high watermark");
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

  /**
   * Called after a truncation. The checkpoint is written before new records reuse offsets below the old high watermark:
   * after a crash, the old checkpoint would mark those records as committed.
   */
  async lowerHighWatermark(): Promise<void> {
    assert(!this.isLeading, "a leader never lowers its high watermark");
    const before = this.#highWatermark;
    this.#highWatermark = clamp(before, this.log);
    this.start.onTruncation();
    if (this.#highWatermark >= before) return;
    this.completeness.forget();
    await this.checkpoint();
  }

  /** A lossy election may have discarded the missing records. After a crash, no election should wait for them again. */
  lowerMissingEnd(end: Offset): void {
    if (this.missingEnd === undefined || this.missingEnd <= end) return;
    this.missingEnd = end;
    // The periodic checkpoint retries a failed write, and reports it.
    this.checkpoint().catch(() => undefined);
  }

  checkpoint(): Promise<void> {
    return this.#host.checkpoint(this);
  }

  onProgress(): void {
    this.writes.handOver?.check();
    this.#reportIfSynced();
  }

  onAckable(): void {
    const { leadership, following } = this;
    if (following !== null) return following.ackSoon?.();
    leadership?.advance();
    this.writes.onAckable();
    this.#reportIfSynced();
  }

  onThrottleEnd(): void {
    this.writes.resumeUnlessDiskIsBehind();
  }

  /** Tells the controller if the row's `synced` flag is out of date. */
  #reportIfSynced(): void {
    if (this.leadership !== null) this.syncedReport.update(this.leadership, this);
  }

  /**
   * On the leader: stores the summary of a confirmed manifest, applies local retention, and sends the summary to the
   * followers. False if it was not stored: this broker does not lead, the tiering epoch has ended, the remote
   * segments are no prefix of the log, or they lack records that the log has dropped.
   */
  async publishRemote(state: RemoteState): Promise<boolean> {
    if (!this.permits.tier || !(await storeRemote(this, state))) return false;
    this.leadership?.pushRemote();
    this.notify();
    void this.applyLocalRetention();
    return true;
  }

  /**
   * On the leader: deletes the committed records below `offset` in both tiers. Resolves to the log start that is stored
   * and confirmed. Only objects below that offset may be deleted.
   */
  async expireBelow(offset: Offset): Promise<Offset> {
    const { leadership, start } = this;
    if (leadership === null) return start.propagated;
    const before = start.propagated;
    if (start.advance(lowerOffset(offset, this.highWatermark))) this.notify();
    await start.whenSaved();
    if (start.propagated > before) this.leadership?.pushStart();
    return start.propagated;
  }

  applyLocalRetention(): Promise<void> {
    return this.isClosed || this.#row === null ? DONE : applyLocalRetention(this, this.#host);
  }

  onRetention(): void {
    if (this.following !== null) this.#host.reportLogStart(this.following);
    this.notify();
  }

  scheduleTick(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    this.leadership?.noteCaughtUp();
    this.#host.keepTicking(this);
  }

  /** Detects lagging followers, and a sync that moved no log end. "settled": no tick is due until `scheduleTick`. */
  tick(): "settled" | "active" {
    const { leadership, following } = this;
    let isSettled = true;
    if (leadership !== null) {
      leadership.tick();
      this.#reportIfSynced();
      // The controller sets `synced` only once the ELR is empty, and that row schedules a tick.
      const awaitsElr = !this.row.synced && this.row.elr.length > 0;
      isSettled = leadership.isSettled && (awaitsElr || this.row.synced === mustSync(this.#config));
    } else if (following !== null) {
      if (following.hasOtherSync) following.ackSoon?.();
      isSettled = following.isSettled;
    }
    this.#isTicking = !isSettled;
    return isSettled ? "settled" : "active";
  }

  /** Runs `work` between role changes and truncations. Skips it until the first row has brought the topic's config. */
  maintain(work: () => Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      this.#queue.run(async () => {
        if (!this.isClosed && this.#row !== null) await work();
      });
      this.#queue.run(resolve);
    });
  }

  cutLog(work: () => Promise<void>, done: () => void): void {
    assert(this.following !== null, "only a follower truncates its log");
    this.reads.end();
    this.notify();
    this.#queue.run(work);
    this.#queue.run(done);
  }

  /** Leaves the current role and closes the log (see `PartitionLog.close`). Resolves when no work is in progress. */
  close(options: { isDoomed?: boolean } = {}): Promise<void> {
    this.lifecycle.apply("close");
    return new Promise((resolve) => {
      this.#queue.run(() => this.log.close(options));
      this.#queue.run(resolve);
    });
  }

  /** Takes the replica offline permanently; see FailedReplicas. Resolves when its files are closed. */
  fail({ id, error }: { id: string; error: unknown }): Promise<void> {
    this.#failure = id;
    this.log.fail(error);
    this.lifecycle.apply("fail");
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

  reportUnreadable(error: TidemarkError): void {
    const { topic, partition } = this;
    this.#host.logger.error("cannot read a log segment", { topic, partition, code: error.code, why: error.message });
  }
}

/** The records below the local log start are deleted or in the object store, so they are committed. */
function clamp(highWatermark: Offset, log: { localStart: Offset; logEnd: Offset }): Offset {
  if (highWatermark > log.logEnd) return log.logEnd;
  return highWatermark < log.localStart ? log.localStart : highWatermark;
}
