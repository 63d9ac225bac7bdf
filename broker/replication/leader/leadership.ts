import { assert } from "#base/assert.ts";
import {
  type BrokerEpoch,
  type BrokerId,
  FIRST_OFFSET,
  type LeaderEpoch,
  lowerOffset,
  type Offset,
} from "#base/ids.ts";
import { NO_ITEMS } from "#base/empty.ts";
import type { IsrRefused } from "#contract/control.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { canSpare, hasLastMembers, isUncompared, lastMembersOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import { type Alignment, alignmentOf, emptyEndMaxOf, logViewOf } from "./alignment.ts";
import { brokerEpochOf } from "../cluster-view.ts";
import { highWatermarkMembers, nextHighWatermark } from "./high-watermark.ts";
import { IsrProposals } from "./isr-proposals.ts";
import { type IsrState, maximalIsr } from "./isr-state.ts";
import { LeaderCheck } from "./leader-check.ts";
import { epochBefore } from "../leader-epochs.ts";
import { historyStart } from "../log-history.ts";
import type { FollowerEnd, LeaderPorts, LedPartition, PushTarget } from "./leader-ports.ts";
import {
  countsLogEnd,
  type FollowerProgress,
  type FollowerAck,
  lagMs,
  newProgress,
  noteAck,
  noteOpen,
  noteQuiet,
} from "./progress.ts";
import { type DeletionDone, RecordDeletion } from "./record-deletion.ts";
import { isSyncForCommit } from "../requested-sync.ts";
import { SyncWaiters } from "./sync-waiters.ts";
import { Verification } from "../producers/verification-state.ts";

/** Another replica of the partition. */
interface Follower {
  readonly progress: FollowerProgress;
  /** The follower's newest channel; null while it has none. */
  target: PushTarget | null;
  /** An ack from a process that is not in the metadata yet. It applies once the process is. */
  earlyAck: FollowerAck | null;
}

/**
 * A broker's leadership of one partition in one leader epoch. It tracks the followers' channels and acks, and advances
 * the high watermark; `IsrProposals` changes the ISR. No progress carries over to the next epoch.
 */
export class Leadership {
  readonly epoch: LeaderEpoch;
  /** Log end at the start of the epoch. */
  readonly epochStart: Offset;
  readonly #ports: LeaderPorts;
  readonly #partition: LedPartition;
  readonly deletion: RecordDeletion;
  #check: LeaderCheck | null = null;
  #syncs: SyncWaiters | null = null;
  #verification: Verification | null = null;
  #followers: readonly Follower[] = NO_ITEMS;
  readonly #proposals: IsrProposals;
  /** This process has held the log since the epoch of its last record, so no record can have gone unnoticed. */
  readonly isEndKnown: boolean;
  #isEndConfirmed: boolean;
  #isSyncing = false;
  #hasEnded = false;

  constructor(ports: LeaderPorts, partition: LedPartition) {
    this.#ports = ports;
    this.#partition = partition;
    this.epoch = partition.row.leaderEpoch;
    this.epochStart = partition.log.logEnd;
    const lastEpoch = epochBefore(partition.log, this.epochStart);
    assert(lastEpoch <= this.epoch, "a leader has no record of a later leader epoch");
    assert(partition.highWatermark <= this.epochStart, "a leader epoch starts at or above the high watermark");
    const end = partition.completeness.leaderEnd({ epoch: this.epoch, lastEpoch });
    this.#isEndConfirmed = end.isEndConfirmed;
    this.isEndKnown = end.isEndKnown;
    this.#proposals = new IsrProposals(ports, partition, this);
    this.deletion = new RecordDeletion(ports, this, partition.start.confirmed);
    this.#addFollowers();
  }

  get log(): PartitionLog {
    return this.#partition.log;
  }

  /** Created on first use: only coordinators check whether they still lead. */
  get check(): LeaderCheck {
    this.#check ??= new LeaderCheck(this.#ports, this);
    return this.#check;
  }

  /** See LeaderCheck.openQuestion. */
  get openQuestion(): number | null {
    return this.#check?.openQuestion ?? null;
  }

  /** Created on first use. */
  get syncs(): SyncWaiters {
    this.#syncs ??= new SyncWaiters(this.#ports, this);
    return this.#syncs;
  }

  /** See PushTarget.requestSync. A follower is asked to sync only records that it has acked. */
  requestSync(broker: BrokerId, end: Offset): Offset {
    if (broker === this.#ports.me) return this.#syncOwnLog(end);
    const follower = this.#follower(broker);
    const acked = follower?.progress.logEnd ?? FIRST_OFFSET;
    if (follower?.progress.isSynced === true) return acked;
    return follower?.target?.requestSync(lowerOffset(end, acked)) ?? FIRST_OFFSET;
  }

  #syncOwnLog(end: Offset): Offset {
    const { log } = this;
    if (log.durableEnd < end && log.writtenEnd >= end && !this.#isSyncing) {
      this.#isSyncing = true;
      void log.sync({ delaysCommits: isSyncForCommit(this.#partition.row, this.#ports.me) }).then((isSynced) => {
        this.#isSyncing = false;
        if (isSynced && !this.#hasEnded) this.onReplicaSynced();
      });
    }
    return log.durableEnd;
  }

  /** Whether a follower has synced enough to join the ISR (`SyncWaiters.promisedEnd`). If not, it is asked to. */
  hasSyncedPromised(broker: BrokerId): boolean {
    // Only transactions wait for syncs, so without them no earlier leader has reported one.
    if (this.#syncs === null && this.#ports.cluster.topicByName(TRANSACTIONS_TOPIC) === undefined) return true;
    const end = this.#syncs?.promisedEnd ?? this.epochStart;
    return this.requestSync(broker, end) >= end;
  }

  onReplicaSynced(): void {
    this.advance();
    this.#proposals.propose();
    this.#partition.onProgress();
  }

  /** Created for the first transaction. */
  get verification(): Verification {
    this.#verification ??= new Verification();
    return this.#verification;
  }

  /** See Verification.expire. */
  expireGuards(options: { nowMs: number; producerIdExpirationMs: number }): void {
    this.#verification?.expire(options);
  }

  get followers(): readonly { readonly progress: FollowerProgress }[] {
    return this.#followers;
  }

  get isr(): IsrState {
    return this.#proposals.state;
  }

  /** Wakes the followers' channels for new records. */
  pushRecords(): void {
    for (const { target } of this.#followers) target?.wake();
  }

  /** Sends the log start to the followers. Those of a tiered partition apply no retention by themselves. */
  pushStart(): void {
    for (const { target } of this.#followers) target?.wakeStart();
  }

  pushRemote(): void {
    for (const { target } of this.#followers) target?.wakeRemote();
  }

  ask(question: number): void {
    for (const { target } of this.#followers) target?.ask(question);
  }

  /** The lowest log end offset that a follower acked in this epoch; null until every follower has acked. */
  get slowestEnd(): Offset | null {
    let slowest: Offset | null = this.#partition.log.logEnd;
    for (const { progress } of this.#followers) {
      const { logEnd } = progress;
      if (logEnd === null) return null;
      if (logEnd < slowest) slowest = logEnd;
    }
    return slowest;
  }

  progressOf(broker: BrokerId): FollowerProgress | undefined {
    return this.#follower(broker)?.progress;
  }

  /** The log end that a replica, also the leader, has acked in this epoch. Null before a follower's first ack. */
  ackedEndOf(broker: BrokerId): Offset | null {
    return broker === this.#ports.me ? this.#partition.log.ackableEnd : (this.progressOf(broker)?.logEnd ?? null);
  }

  #follower(broker: BrokerId): Follower | undefined {
    for (const follower of this.#followers) if (follower.progress.broker === broker) return follower;
    return undefined;
  }

  /**
   * The connected members of the committed ISR that have the record at `from`, or receive it next. Followers confirm
   * their log start only if it differs from the leader's, so none is returned for an offset that the leader deleted.
   */
  followersAt(from: Offset): FollowerEnd[] {
    if (from < this.#partition.log.logStart) return [];
    return this.#partition.row.isr.flatMap((broker) => {
      const progress = this.progressOf(broker);
      if (progress === undefined || !progress.isAligned) return [];
      const { logEnd } = progress;
      if (logEnd === null || logEnd < from || this.deletion.startOf(broker) > from) return [];
      return [{ broker, logEnd }];
    });
  }

  /** The follower is outside the maximal ISR, and has not recently been at the end of the log. */
  isCatchingUp(broker: BrokerId): boolean {
    if (maximalIsr(this.#proposals.state).includes(broker)) return false;
    const progress = this.progressOf(broker);
    return progress !== undefined && lagMs(progress, this.#view()) > this.#ports.lagTimeMsMax();
  }

  /** The bytes that the target replicas of a reassignment still lack, estimated from their share of the offsets. */
  missingBytes(): { broker: BrokerId; bytes: number }[] {
    const { row, log } = this.#partition;
    if (row.adding.length + row.removing.length === 0) return [];
    const offsets = Math.max(1, log.logEnd - log.copyStart);
    const isAwaited = (id: BrokerId): boolean =>
      row.adding.includes(id) || !(row.isr.includes(id) || row.removing.includes(id));
    return row.replicas.filter(isAwaited).map((broker) => {
      const acked = this.progressOf(broker)?.logEnd ?? 0;
      // A replica that has copied nothing yet skips the remote segments.
      const end = Math.max(acked <= historyStart(log) ? (log.remote?.endOffset ?? 0) : acked, log.copyStart);
      return { broker, bytes: Math.round((log.sizeBytes * (log.logEnd - end)) / offsets) };
    });
  }

  /** Every record from before this epoch is committed. Until then, the latest offset is unknown. */
  get isReady(): boolean {
    return this.#partition.highWatermark >= this.epochStart && this.isEndConfirmed;
  }

  /**
   * The log is known to have every committed record. A leader that has restarted may have lost the end of its log
   * unnoticed, until its in-sync followers have compared their logs with it (docs/adr/0043).
   */
  get isEndConfirmed(): boolean {
    this.#isEndConfirmed ||= this.#partition.row.isr.every((broker) => this.ackedEndOf(broker) !== null);
    return this.#isEndConfirmed;
  }

  /** An in-sync follower, or an absent replica that was in sync last, may have committed records beyond the end. */
  get mayBeShort(): boolean {
    return !this.isEndConfirmed || (!this.isEndKnown && hasLastMembers(this.#partition.row));
  }

  /** An in-sync follower may still report a longer log. False below minIsr, where no request could commit. */
  get mayResign(): boolean {
    return !this.isEndConfirmed && this.#partition.row.isr.length >= this.#partition.row.minIsr;
  }

  /** A follower opens a channel in this epoch. If it is aligned, the leader pushes to `target` from its log end. */
  opened(
    broker: BrokerId,
    open: { brokerEpoch: BrokerEpoch; lastEpoch: LeaderEpoch; logEnd: Offset },
    target: PushTarget,
  ): Alignment | null {
    assert(!this.#hasEnded, "only a current leader accepts a channel");
    const follower = this.#follower(broker);
    if (follower === undefined) return null;
    this.#partition.scheduleTick();
    if (this.#mustCopyAgain(broker, open)) {
      noteOpen(follower.progress, { ...open, isAligned: false, lacksCommitted: true });
      this.#proposals.propose();
      return null;
    }
    const { row, highWatermark, isRestoring } = this.#partition;
    const emptyEndMax = emptyEndMaxOf(this, { highWatermark, isElectable: this.electableReplicas().includes(broker) });
    const alignment = alignmentOf(logViewOf(this.log, this.epoch), { ...open, emptyEndMax });
    const isAligned = alignment.kind === "aligned";
    const { brokerEpoch, logEnd } = open;
    // The followers of a partition that is being restored start in the ISR, with empty logs.
    const lacksCommitted = logEnd < highWatermark && row.isr.includes(broker) && !isRestoring;
    const outcome = noteOpen(follower.progress, { brokerEpoch, logEnd, isAligned, lacksCommitted });
    follower.earlyAck = null;
    follower.target?.end();
    follower.target = target;
    if (outcome === "lostWrites") this.#reportLostWrites(broker, logEnd);
    this.deletion.reopened(broker);
    return alignment;
  }

  /**
   * After tiering is disabled, a follower may be empty because it never had the records locally. As a leader it would
   * delete them on all replicas, so it leaves the ISR and starts over, if the partition can spare it.
   */
  #mustCopyAgain(broker: BrokerId, { lastEpoch, logEnd }: { lastEpoch: LeaderEpoch; logEnd: Offset }): boolean {
    const { row, log, tiering } = this.#partition;
    const lacksRecords = tiering?.isEnabled === false && lastEpoch < 0 && logEnd > log.logStart;
    return lacksRecords && row.isr.includes(broker) && canSpare(row, [broker]);
  }

  /** A follower acks its log end; `target` is the channel on which the ack arrived. */
  onAck(broker: BrokerId, ack: FollowerAck, target: PushTarget): void {
    assert(!this.#hasEnded, "only a current leader gets acks");
    const follower = this.#follower(broker);
    if (follower === undefined) return;
    // An older stream of the same epoch may still deliver acks: only those of the newest channel apply.
    if (ack.leaderEpoch === this.epoch && follower.target !== target) return;
    this.#applyAck(follower, ack);
  }

  /**
   * A paused channel waits for a restart point. Its follower counts as not aligned meanwhile: the high watermark waits
   * for a follower that is about to join the ISR, and must never wait for the object store.
   */
  setPaused(broker: BrokerId, target: PushTarget, { isPaused }: { isPaused: boolean }): void {
    const follower = this.#follower(broker);
    if (follower?.target === target) follower.progress.isAligned = !isPaused;
  }

  /** The follower's stream broke or it closed the partition. */
  closed(broker: BrokerId, target: PushTarget): void {
    const follower = this.#follower(broker);
    if (follower?.target !== target) return;
    follower.target = null;
    noteQuiet(follower.progress, this.#view());
    // Earlier acks still apply, but later acks do not until a channel opens again.
    follower.progress.isAligned = false;
  }

  /**
   * Whether a follower that has just opened a channel must confirm its log start: a deletion waits for it, or the
   * follower may join the ISR.
   */
  mustAskStart(broker: BrokerId): boolean {
    if (this.deletion.isHiddenBy(broker)) return false;
    return this.deletion.isWaiting || !this.#partition.row.isr.includes(broker);
  }

  /** The follower confirms a log start offset that survives a crash. */
  started(broker: BrokerId, logStart: Offset): void {
    this.deletion.started(broker, logStart);
    this.#proposals.propose();
  }

  /** Tells the followers to hide deleted records. Calls `done` once all electable replicas have, or with an error. */
  deleteBefore(offset: Offset, options: { timeoutMs: number }, done: DeletionDone): void {
    assert(offset <= this.#partition.highWatermark, "only committed records are deleted");
    this.deletion.wait(offset, options, done);
    this.pushStart();
  }

  /**
   * Raises the high watermark as far as the leader's log and the followers' acks allow. Every commit goes this way:
   * from a write or an ack to this method, and on to the replica's waiting requests.
   */
  advance(): void {
    const { row, log, highWatermark } = this.#partition;
    assert(log.logEnd >= this.epochStart, "a leader keeps the records of earlier leader epochs");
    const joining = this.#proposals.joining();
    const members = highWatermarkMembers(this.#proposals.state, joining);
    const input = { previous: highWatermark, members, isrSize: row.isr.length, minIsr: row.minIsr };
    const next = nextHighWatermark(input, this);
    if (next !== highWatermark) this.#commit(next);
    this.#syncs?.review(joining);
  }

  #commit(end: Offset): void {
    const { row, log } = this.#partition;
    assert(row.leaderEpoch === this.epoch, "a leader commits only in its own leader epoch");
    assert(row.isr.length >= row.minIsr, "nothing is committed below min ISR");
    assert(end <= log.ackableEnd, "the leader has written every record that it commits");
    for (const { progress } of this.#followers) {
      assert((progress.logEnd ?? -1) >= end || !row.isr.includes(progress.broker), "the whole ISR has acked a commit");
    }
    this.#partition.raiseHighWatermark(end);
    for (const { target } of this.#followers) target?.wakeMark();
  }

  /** Applies a newer row of the same leader epoch. */
  onRow(row: PartitionRow): void {
    assert(row.leaderEpoch === this.epoch && row.leader === this.#ports.me, "a leadership gets only its own rows");
    const left = this.#proposals.state.isr.filter((broker) => !row.isr.includes(broker));
    this.#proposals.onRow(row);
    this.#addFollowers();
    this.#forgetRemoved();
    for (const broker of left) this.#onLeft(broker);
    this.advance();
    this.deletion.check();
    this.#check?.review();
    this.#proposals.propose();
  }

  #onLeft(broker: BrokerId): void {
    const follower = this.#follower(broker);
    // The follower may now start over; see `alignmentOf`.
    if (follower?.progress.logEnd === null) follower.target?.end();
    else if (this.mustAskStart(broker)) follower?.target?.wakeStart();
  }

  /** The rows of brokers changed: an ack that was ignored may now apply, and a follower may be free to join. */
  onBrokers(): void {
    for (const follower of this.#followers) {
      const { earlyAck } = follower;
      follower.earlyAck = null;
      if (earlyAck !== null) this.#applyAck(follower, earlyAck);
    }
    if (!this.isSettled) this.#partition.scheduleTick();
    this.advance();
    this.#proposals.propose();
  }

  onRefused(refused: IsrRefused): void {
    if (!this.#proposals.onRefused(refused)) return;
    this.#ports.logger.info("ISR change rejected by the controller", { ...this.#name(), reason: refused.reason });
    this.advance();
    this.deletion.check();
    this.#check?.review();
  }

  /** A new session with a controller: messages of the earlier one may be lost. */
  onSession(): void {
    this.#proposals.resend();
    this.#proposals.propose();
  }

  /** True if the ISR cannot change through the passing of time alone. */
  get isSettled(): boolean {
    return this.#proposals.isSettled;
  }

  /** Records that the followers which have every record are caught up at this moment. */
  noteCaughtUp(): void {
    const view = this.#view();
    for (const { progress } of this.#followers) noteQuiet(progress, view);
  }

  /** Called a few times a second unless `isSettled`, because followers fall behind as time passes. */
  tick(): void {
    // Records are pushed before they are written. A follower does not lag by records that its leader has yet to write.
    const written = { nowMs: this.#ports.clock.monotonic(), logEnd: this.#partition.log.writtenEnd };
    for (const { progress } of this.#followers) noteQuiet(progress, written);
    this.#proposals.resendIfOverdue();
    this.#proposals.propose();
    this.advance();
  }

  /** The epoch has ended for this broker: closes every channel and fails every waiting request. */
  end(): void {
    assert(!this.#hasEnded, "a leadership ends once");
    this.#hasEnded = true;
    for (const follower of this.#followers) {
      follower.target?.end();
      follower.target = null;
    }
    this.deletion.end();
    this.#check?.end();
    this.#syncs?.end();
  }

  /** Every in-sync follower applies `flush.messages=1`, and has synced every record that it acked. */
  isEveryFollowerSynced(): boolean {
    return this.#partition.row.isr.every(
      (broker) => broker === this.#ports.me || this.progressOf(broker)?.isSynced === true,
    );
  }

  #addFollowers(): void {
    const { row } = this.#partition;
    for (const broker of row.replicas) {
      if (broker === this.#ports.me || this.#follower(broker) !== undefined) continue;
      const isInIsr = row.isr.includes(broker);
      const progress = newProgress(broker, { ...this.#view(), isInIsr });
      this.#followers = this.#followers.concat([{ progress, target: null, earlyAck: null }]);
    }
  }

  #forgetRemoved(): void {
    const { replicas } = this.#partition.row;
    for (const follower of this.#followers) {
      if (replicas.includes(follower.progress.broker)) continue;
      this.#followers = this.#followers.filter((one) => one !== follower);
      follower.target?.end();
    }
  }

  #applyAck(follower: Follower, ack: FollowerAck): void {
    this.#partition.scheduleTick();
    const { progress } = follower;
    const { broker } = progress;
    const { log } = this.#partition;
    const brokerEpoch = brokerEpochOf(this.#ports.cluster, broker);
    const { logEnd } = ack;
    const isValid = countsLogEnd(ack, {
      leaderEpoch: this.epoch,
      brokerEpoch,
      isAligned: progress.isAligned,
      copyStart: historyStart(log),
      logEnd: log.logEnd,
      epochBefore: epochBefore(log, logEnd),
    });
    if (!isValid) {
      if (ack.leaderEpoch === this.epoch && ack.brokerEpoch > brokerEpoch) follower.earlyAck = ack;
      return;
    }
    assert(logEnd <= log.logEnd, "an accepted ack does not exceed the leader's log end offset");
    assert((progress.logEnd ?? 0) <= log.logEnd, "a leader keeps every record that a follower has acked");
    const isFirst = progress.logEnd === null;
    if (noteAck(progress, ack, this.#view()) === "lostWrites") this.#reportLostWrites(broker, logEnd);
    this.advance();
    const isMember = this.#proposals.state.isr.includes(broker) && !isUncompared(this.#partition.row, broker);
    if (isFirst || !isMember) this.#proposals.propose();
    this.#partition.onProgress();
  }

  #reportLostWrites(broker: BrokerId, logEnd: Offset): void {
    this.#ports.logger.warn("follower lost writes: its log end offset is below the offset that it acknowledged", {
      ...this.#name(),
      broker,
      logEnd,
    });
    this.#proposals.propose();
  }

  #view(): { nowMs: number; logEnd: Offset } {
    return { nowMs: this.#ports.clock.monotonic(), logEnd: this.#partition.log.logEnd };
  }

  #name(): { topicId: string; partition: number; leaderEpoch: number } {
    const { topicId, partition } = this.#partition.row;
    return { topicId, partition, leaderEpoch: this.epoch };
  }

  /** Replicas that may lead next. */
  electableReplicas(): readonly BrokerId[] {
    return [...maximalIsr(this.#proposals.state), ...lastMembersOf(this.#partition.row)];
  }
}
