import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import type { HandOver } from "#contract/hand-over.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import type { TopicMirror } from "#contract/mirror.ts";
import { endMarker, type TransactionEnd } from "#protocol/records/end-marker.ts";
import { batchPositions, producerIdOf, recordsCountOf } from "#protocol/records/record-batch.ts";
import { AppendHold } from "./leader/append-hold.ts";
import { CommitWaiters } from "./leader/commit-waiters.ts";
import { HandOverWatch } from "./leader/hand-over.ts";
import type { LeaderPorts } from "./leader/leader-ports.ts";
import type { Leadership } from "./leader/leadership.ts";
import { contiguousBatches, corrupt, type SourceBatches } from "./mirror/mirrored-batches.ts";
import { MirroredPartition, writeRejection } from "./mirror/mirrored-partition.ts";
import { type AppendingPartition, checkProducer } from "./producers/batch-admission.ts";
import { closingMarkers } from "./producers/closing-markers.ts";
import { InheritedTransactions, type InheritingReplica } from "./producers/inherited-transactions.ts";
import { type MarkerOptions, type MarkerStamp, MarkerStamps } from "./producers/marker-stamps-state.ts";
import { IDLE_MS_MIN } from "./producers/producer-limit.ts";
import { checkRetried, type RetriedBatch } from "./producers/retried-batch.ts";
import type { AppendOptions, AppendResult, MirrorResult, Rejection } from "./replica-answers.ts";
import type { Permits } from "./replica-state.ts";
import type { TopicTraffic } from "./topic-traffic.ts";

const NOT_LEADER: Rejection = { kind: "refused", errorCode: kafkaErrors.NOT_LEADER_OR_FOLLOWER };
const NOT_ENOUGH_REPLICAS: Rejection = { kind: "refused", errorCode: kafkaErrors.NOT_ENOUGH_REPLICAS };
const STALLED: Rejection = {
  ...NOT_ENOUGH_REPLICAS,
  errorMessage: "an in-sync replica does not respond, and no controller can remove it from the ISR",
};
const UNKNOWN_TRANSACTIONS: Rejection = {
  kind: "refused",
  errorCode: kafkaErrors.KAFKA_STORAGE_ERROR,
  errorMessage: "damaged records may hide open transactions; see `tidemark topics show`",
};
const MIRRORED: MirrorResult = { kind: "appended", abortedTransactions: 0 };
/** Appends are held while more bytes than this wait for the disk, until half of them are written. */
const UNWRITTEN_BYTES_MAX = 32 * 1024 * 1024;

interface WrittenReplica extends AppendingPartition, InheritingReplica {
  readonly topic: string;
  readonly mirror: TopicMirror | null;
  readonly mustClose: boolean;
  readonly permits: Permits;
  readonly leadership: Leadership | null;
  readonly leaderEpoch: LeaderEpoch;
  readonly highWatermark: Offset;
  readonly isUnderMinIsr: boolean;
  readonly isSuspended: boolean;
  producedBytes: number;
  scheduleTick(): void;
}

/** The part of ReplicaWrites that handlers and coordinators use. */
export type Writes = Pick<
  ReplicaWrites,
  | "append"
  | "appendEnd"
  | "acceptStamp"
  | "appendMirrored"
  | "closeMirrored"
  | "mirror"
  | "checkRetried"
  | "isUnconfirmed"
  | "confirm"
  | "whenReleased"
  | "whenCommitted"
  | "whenSynced"
  | "whenWritten"
>;

/** The appends of producers, coordinators and the mirror to one replica, and the requests that wait for them. */
export class ReplicaWrites {
  readonly #replica: WrittenReplica;
  readonly #ports: LeaderPorts;
  readonly #traffic: TopicTraffic;
  readonly #hold = new AppendHold();
  /** Null unless the topic is mirrored, or has just become writable. */
  mirror: MirroredPartition | null = null;
  /** Set by StalledPartitions. A commit or the end of the role clears it at once. */
  isStalled = false;
  // These five are created on first use: most of a broker's partitions need few of them.
  handOver: HandOverWatch | null = null;
  #commitWaiters: CommitWaiters | null = null;
  #writeWaiters: CommitWaiters | null = null;
  #inherited: InheritedTransactions | null = null;
  #stamps: MarkerStamps | null = null;

  constructor(replica: WrittenReplica, ports: LeaderPorts, traffic: TopicTraffic) {
    this.#replica = replica;
    this.#ports = ports;
    this.#traffic = traffic;
  }

  /**
   * Appends one validated batch, which then belongs to the log. Records get their offsets in the order of the calls.
   * With acks=all the batch is rejected with NOT_ENOUGH_REPLICAS while the ISR is below minIsr, and while the
   * partition is stalled.
   */
  append(batch: Uint8Array, options: AppendOptions): AppendResult {
    const { permits, leadership } = this.#replica;
    if (!permits.write) return NOT_LEADER;
    assert(leadership !== null, "only a leader accepts writes");
    if (this.mirror !== null) {
      const rejection = this.mirror.rejectionOf(batch, this.#replica.log.producers);
      if (rejection !== null) return rejection;
      if (this.mirror.isObsolete) this.mirror = null;
    }
    const obstacle = this.#outageRejection(batch, options) ?? this.#obstacle(options.acks);
    if (obstacle !== null) return obstacle;
    // Every client retries after this error.
    if (this.#replica.lossyEpoch >= 0 && this.isUnconfirmed(producerIdOf(batch, 0))) return NOT_ENOUGH_REPLICAS;
    const result = checkProducer(this.#replica, batch, options);
    // A restarted leader may have lost its log's tail, with the producer's previous batch. Until the in-sync followers
    // have compared their logs with this one, the producer gets a retriable error.
    const isGap = result?.kind === "refused" && result.errorCode === kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER;
    if (isGap && !leadership.isEndConfirmed) return NOT_LEADER;
    return result ?? this.#append(leadership, batch, options.nowMs, options.blocksProducer);
  }

  /**
   * Appends a transaction marker. A repeated marker succeeds again. A marker is rejected like a batch with acks=all,
   * and with TRANSACTION_COORDINATOR_FENCED or INVALID_PRODUCER_EPOCH if a newer coordinator or producer is known.
   * A marker whose stamp may be superseded gets NOT_LEADER_OR_FOLLOWER, after which a waiting coordinator retries.
   */
  appendEnd(end: TransactionEnd, options: MarkerOptions & { readonly nowMs: number }): AppendResult {
    const { permits, leadership } = this.#replica;
    if (!permits.write) return NOT_LEADER;
    assert(leadership !== null, "only a leader accepts writes");
    const mirror = this.mirror?.row ?? null;
    const obstacle = mirror === null ? this.#obstacle(-1) : writeRejection(this.#replica.topic, mirror);
    if (obstacle !== null) return obstacle;
    const errorCode = this.#replica.log.producers.checkEnd(end, options.transactionVersion);
    if (errorCode !== 0) return { kind: "refused", errorCode };
    if (!this.acceptStamp(end, options.stamp)) return NOT_LEADER;
    leadership.verification.ended(end, options.transactionVersion);
    return this.#append(leadership, endMarker(end, options.nowMs), options.nowMs);
  }

  /** See MarkerStamps.accept. A marker without a stamp is always accepted. */
  acceptStamp(end: TransactionEnd, stamp: MarkerStamp | undefined): boolean {
    if (stamp === undefined) return true;
    const now = { leaderEpoch: this.#replica.leaderEpoch, nowMs: this.#ports.clock.monotonic() };
    return (this.#stamps ??= new MarkerStamps()).accept(end, stamp, now);
  }

  /** Stamps expire with their producers, whose number is limited. */
  expireStamps(): void {
    this.#stamps?.expire(this.#replica.log.producers, this.#ports.clock.monotonic() - IDLE_MS_MIN);
  }

  /**
   * Appends the source's batches at their own offsets, all or none; the log may keep their memory. They are held and
   * rejected like a batch with acks=all. The caller has checked the topic's row.
   */
  appendMirrored(source: SourceBatches): MirrorResult {
    const { permits, leadership, log } = this.#replica;
    if (!permits.write) return NOT_LEADER;
    assert(leadership !== null && this.mirror !== null, "only the leader of a mirrored partition copies the source");
    if (source.records.length === 0 && source.gapEnd <= log.logEnd) return MIRRORED;
    const obstacle = this.#obstacle(-1);
    if (obstacle !== null) return obstacle;
    const batches = contiguousBatches(source, { logEnd: log.logEnd, leaderEpoch: leadership.epoch });
    if ("kind" in batches) return batches;
    if (batches.length === 0) return MIRRORED;
    const producers = this.#beforeAppend(leadership);
    const result = log.appendAsFollower(batches);
    if (result.kind === "corrupt") return corrupt(result.reason);
    assert(result.kind === "appended", "placeholders fill every gap");
    for (const at of batchPositions(batches)) this.#traffic.recordsIn += recordsCountOf(batches, at);
    this.#afterAppend(leadership, producers, batches.length);
    return MIRRORED;
  }

  /** Closes the log for a promotion (closing-markers.ts), once in each term. An empty log needs no marker. */
  closeMirrored(): MirrorResult {
    const { permits, leadership, log } = this.#replica;
    if (!permits.write) return NOT_LEADER;
    assert(leadership !== null && this.mirror !== null, "only the leader of a mirrored partition closes it");
    const obstacle = this.#obstacle(-1);
    if (obstacle !== null) return obstacle;
    // A follower may still report records that this leader lost in a restart.
    if (log.logEnd === 0 && !leadership.isEndConfirmed) return NOT_LEADER;
    if (log.logEnd === 0 || log.logEnd === this.mirror.closedEnd) return MIRRORED;
    if (log.producers.gap !== null) return UNKNOWN_TRANSACTIONS;
    const abortedTransactions = this.#close(leadership);
    this.mirror.closedEnd = log.logEnd;
    return { kind: "appended", abortedTransactions };
  }

  /** Returns the number of aborted transactions. */
  #close(leadership: Leadership): number {
    const nowMs = this.#ports.clock.now();
    const markers = closingMarkers(this.#replica.log.producers, nowMs);
    for (const marker of markers) this.#append(leadership, marker, nowMs);
    return markers.length - 1;
  }

  /** The topic's row may have changed. */
  onTopicRow(): void {
    const { topic, mirror, leadership } = this.#replica;
    if (mirror !== null) this.mirror ??= new MirroredPartition(topic, this.#ports.clock);
    if (this.mirror !== null) this.mirror.row = mirror;
    if (this.mirror?.isObsolete === true) this.mirror = null;
    if (leadership !== null && this.#replica.mustClose) this.#close(leadership);
  }

  /** The replica has begun to lead, and has appended nothing yet. */
  onLead(): void {
    this.mirror?.onLead();
    this.onTopicRow();
  }

  /** The error code for a duplicate, once `whenCommitted` or `whenWritten` has succeeded for it. */
  checkRetried(batch: RetriedBatch): Promise<number> {
    return checkRetried(this.#replica.log, batch);
  }

  /** Whether a lossy election may have discarded the marker of the producer's open transaction. */
  isUnconfirmed(producerId: number): boolean {
    if (this.#replica.lossyEpoch < 0) return false;
    return (this.#inherited ??= new InheritedTransactions(this.#replica)).isUnconfirmed(producerId);
  }

  /** The coordinator has yet to end the producer's open transaction in this partition. */
  confirm(producerId: number): void {
    this.#inherited?.confirm(producerId);
  }

  /** Coordinators are exempt: they stay loaded, and expect their log to accept records until the term ends. */
  #outageRejection(batch: Uint8Array, { acks, transactionVersion }: AppendOptions): Rejection | null {
    const { isSuspended, topic, log } = this.#replica;
    if (!(isSuspended || this.isStalled) || isInternalTopic(topic)) return null;
    if (isSuspended) return NOT_LEADER;
    if (acks !== -1) return null;
    // The retry of an appended batch waits for its commit: a rejection would say that the batch is not in the log.
    return log.producers.check(batch, 0, transactionVersion).kind === "duplicate" ? null : STALLED;
  }

  onSuspended(): void {
    if (!isInternalTopic(this.#replica.topic)) this.failWaiters();
  }

  /** The result for an append that the leader must hold or reject; null if the leader may append. */
  #obstacle(acks: AppendOptions["acks"]): Rejection | { readonly kind: "held" } | null {
    if (this.#hold.isClosed) return { kind: "held" };
    return acks === -1 && this.#replica.isUnderMinIsr ? NOT_ENOUGH_REPLICAS : null;
  }

  #append(leadership: Leadership, batch: Uint8Array, nowMs: number, blocksProducer = false): AppendResult {
    const { log } = this.#replica;
    const producers = this.#beforeAppend(leadership);
    const appended = log.appendAsLeader(batch, { leaderEpoch: leadership.epoch, nowMs });
    this.#afterAppend(leadership, producers, batch.length, blocksProducer);
    const { baseOffset, lastOffset, logAppendTimeMs } = appended;
    this.#traffic.recordsIn += lastOffset - baseOffset + 1;
    return { kind: "appended", baseOffset, lastOffset, logAppendTimeMs, logStart: log.logStart };
  }

  /** Returns the number of known producers, for `#afterAppend`. */
  #beforeAppend(leadership: Leadership): number {
    const { log } = this.#replica;
    assert(leadership.epoch === this.#replica.leaderEpoch, "a leader appends in its row's leader epoch");
    assert(log.logEnd >= this.#replica.highWatermark, "an append reuses no committed offset");
    this.#replica.scheduleTick();
    return log.producers.size;
  }

  #afterAppend(leadership: Leadership, producersBefore: number, sizeBytes: number, blocksProducer = false): void {
    const { log } = this.#replica;
    this.#replica.producerLimit.count(log.producers.size - producersBefore);
    // A coordinator's appends follow one another, as in a transaction's commit, so their waits would add up.
    if (blocksProducer || isInternalTopic(this.#replica.topic)) leadership.pushRecords();
    else this.#ports.pushModerator.onAppend(leadership, sizeBytes);
    if (log.unwrittenBytes > UNWRITTEN_BYTES_MAX || log.isThrottled) this.#hold.close("unwritten");
    this.#replica.producedBytes += sizeBytes;
    this.#traffic.bytesIn += sizeBytes;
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
    if (this.#replica.leadership === null) done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else if (this.#replica.highWatermark > lastOffset) done(0);
    else (this.#commitWaiters ??= new CommitWaiters(this.#ports.deadlines)).add(lastOffset, options, done);
  }

  /** Like `whenCommitted`, and then waits up to `timeoutMs` more until all in-sync replicas have synced the records. */
  whenSynced(lastOffset: Offset, options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    this.whenCommitted(lastOffset, options, (errorCode) => {
      const { leadership } = this.#replica;
      if (errorCode === 0 && leadership !== null) leadership.syncs.add(lastOffset, options, done);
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
    const { log, leadership } = this.#replica;
    if (this.handOver?.isUndecided || leadership?.mayResign) this.whenCommitted(lastOffset, options, done);
    else if (log.ackableEnd > lastOffset) done(0);
    else if (leadership === null) done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else (this.#writeWaiters ??= new CommitWaiters(this.#ports.deadlines)).add(lastOffset, options, done);
  }

  onHandOver(message: HandOver): void {
    const { leadership } = this.#replica;
    if (leadership?.epoch !== message.leaderEpoch) return;
    this.handOver ??= new HandOverWatch(this.#ports, this.#hold);
    this.handOver.start(message, leadership, this.#replica.log);
  }

  onCommitted(highWatermark: Offset): void {
    this.isStalled = false;
    this.#commitWaiters?.passed(highWatermark);
  }

  /** The log has written or synced more records. */
  onAckable(): void {
    this.#writeWaiters?.passed(this.#replica.log.ackableEnd);
    this.resumeUnlessDiskIsBehind();
  }

  resumeUnlessDiskIsBehind(): void {
    const { log } = this.#replica;
    if (log.unwrittenBytes < UNWRITTEN_BYTES_MAX / 2 && !log.isThrottled) this.#hold.open("unwritten");
  }

  /** Ends the hand-over and releases the held appends. */
  onRoleEnd(): void {
    this.isStalled = false;
    this.handOver?.end();
    this.#hold.open("unwritten");
    this.#hold.open("backup");
  }

  failWaitersBelowMinIsr(): void {
    this.#commitWaiters?.fail(kafkaErrors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
  }

  failWaiters(): void {
    this.#commitWaiters?.fail(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    this.#writeWaiters?.fail(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
  }
}
