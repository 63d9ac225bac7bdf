import type { Clock } from "#base/clock.ts";
import type { BrokerEpoch, BrokerId, LeaderEpoch, Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { NO_ITEMS } from "#base/empty.ts";
import type { IsrProposal, IsrRefused } from "#contract/control.ts";
import { NO_BROKERS } from "#contract/packed-partitions.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import { type Alignment, alignmentOf } from "./alignment.ts";
import { type BrokersView, brokerEpochOf, type ControllerLink } from "../cluster-view.ts";
import { isCompleteIn } from "../completeness.ts";
import type { Deadlines } from "../deadlines.ts";
import { highWatermarkMembers, nextHighWatermark } from "./high-watermark.ts";
import {
  afterRefusal,
  afterTimeout,
  committedIsr,
  type IsrState,
  maximalIsr,
  mayJoinIsr,
  resent,
} from "./isr-state.ts";
import { LeaderCheck } from "./leader-check.ts";
import { epochBefore } from "../leader-epochs.ts";
import {
  afterClose,
  afterLogEnd,
  afterOpen,
  afterQuiet,
  countsLogEnd,
  type FollowerProgress,
  hasAll,
  type FollowerAck,
  isAwaited,
  lagMs,
  newProgress,
} from "./progress.ts";
import { type DeletionDone, RecordDeletion } from "./record-deletion.ts";
import { Verification } from "../producers/verification-state.ts";

/** One follower's channel, as the leader pushes to it. */
export interface PushTarget {
  /** There is more to push. */
  wake(): void;
  /** Only the high watermark moved. */
  wakeMark(): void;
  /** Records were deleted: the follower is to hide them, too, and to say so. */
  wakeStart(): void;
  /** The follower is to say whether it still follows in this leader epoch. */
  ask(question: number): void;
  /** This leader epoch is over, or the follower opened a newer channel. */
  end(): void;
}

/** A follower and its log end, as it counts. */
export interface FollowerEnd {
  readonly broker: BrokerId;
  readonly logEnd: Offset;
}

/** What a leadership stands on; shared by all partitions of a broker. */
export interface LeaderPorts {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: BrokersView;
  readonly controller: ControllerLink;
  readonly deadlines: Deadlines;
  /** `replica.lag.time.max.ms`, as in force now. */
  lagTimeMsMax(): number;
  /** +1 at every call: names one sending of a proposal. */
  nextAttempt(): number;
}

/** The partition that is led, as its leadership sees and moves it. */
export interface LedPartition {
  readonly row: PartitionRow;
  readonly log: PartitionLog;
  readonly start: { readonly confirmed: Offset };
  readonly highWatermark: Offset;
  readonly completeFromEpoch: LeaderEpoch;
  readonly hasLedUnconfirmed: boolean;
  raiseHighWatermark(to: Offset): void;
  /** A follower's counted log end moved. */
  onProgress(): void;
  /** Something has changed that may need `tick`. */
  scheduleTick(): void;
}

/** Another replica of the partition. */
interface Follower {
  progress: FollowerProgress;
  /** Its newest channel; null while it has none. */
  target: PushTarget | null;
  /** An ack from a process that is not in the metadata yet. It applies once the process is. */
  early: FollowerAck | null;
}

/** A proposal that was not answered by then is sent again. */
const RESEND_MS = 3000;
/** After a refusal, how long before the same ISR may be proposed again. */
const REFUSED_PAUSE_MS = 250;

/**
 * One broker's leading of one partition in one leader epoch: how far each follower is, what is committed, and whom to
 * propose for the ISR. It ends with the epoch; nothing it counted is carried over.
 */
export class Leadership {
  readonly epoch: LeaderEpoch;
  /** Log end at the start of the epoch. */
  readonly epochStart: Offset;
  readonly #ports: LeaderPorts;
  readonly #partition: LedPartition;
  readonly deletion: RecordDeletion;
  #check: LeaderCheck | null = null;
  #verification: Verification | null = null;
  #followers: readonly Follower[] = NO_ITEMS;
  #isr: IsrState;
  #pausedUntilMs = 0;
  /** This process has held the log since the epoch of its last record, so no record can have gone unnoticed. */
  readonly #isEndKnown: boolean;
  #isEndConfirmed: boolean;

  constructor(ports: LeaderPorts, partition: LedPartition) {
    this.#ports = ports;
    this.#partition = partition;
    this.epoch = partition.row.leaderEpoch;
    this.epochStart = partition.log.logEnd;
    const wasInSync = isCompleteIn((this.epoch - 1) as LeaderEpoch, partition);
    this.#isEndConfirmed = this.epoch === 0 || (wasInSync && !partition.hasLedUnconfirmed);
    const lastEpoch = Math.max(0, epochBefore(partition.log, this.epochStart)) as LeaderEpoch;
    this.#isEndKnown = this.epoch === 0 || isCompleteIn(lastEpoch, partition);
    this.#isr = committedIsr(partition.row.isr);
    this.deletion = new RecordDeletion(ports, this, partition.start.confirmed);
    this.#addFollowers();
  }

  get log(): PartitionLog {
    return this.#partition.log;
  }

  /** Made at first use: only coordinators ask whether they still lead. */
  get check(): LeaderCheck {
    this.#check ??= new LeaderCheck(this.#ports, this);
    return this.#check;
  }

  /** See LeaderCheck.openQuestion. */
  get openQuestion(): number | null {
    return this.#check?.openQuestion ?? null;
  }

  /** Made for the first transaction. */
  get verification(): Verification {
    this.#verification ??= new Verification();
    return this.#verification;
  }

  /** See Verification.expire. */
  expireGuards(options: { nowMs: number; producerIdExpirationMs: number }): void {
    this.#verification?.expire(options);
  }

  get isr(): IsrState {
    return this.#isr;
  }

  /** There are more records for the followers. */
  pushRecords(): void {
    for (const { target } of this.#followers) target?.wake();
  }

  /** There is a new high watermark for them. */
  pushMark(): void {
    for (const { target } of this.#followers) target?.wakeMark();
  }

  ask(question: number): void {
    for (const { target } of this.#followers) target?.ask(question);
  }

  /** The lowest log end that a follower gave in this epoch; null while one gave none. */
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

  #follower(broker: BrokerId): Follower | undefined {
    for (const follower of this.#followers) if (follower.progress.broker === broker) return follower;
    return undefined;
  }

  /**
   * Members of the committed ISR that follow now and hold what stands at `from`, or would be given it next. Followers
   * confirm their log start only where it differs from this one, so none is named for what is deleted here.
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

  /** Neither in sync nor about to be: it was never, or not lately, at the end of the log. */
  isCatchingUp(broker: BrokerId): boolean {
    if (maximalIsr(this.#isr).includes(broker)) return false;
    const progress = this.progressOf(broker);
    return progress !== undefined && lagMs(progress, this.#view()) > this.#ports.lagTimeMsMax();
  }

  /** Bytes that each replica which is being added still lacks, by the share of offsets. */
  missingBytes(): { broker: BrokerId; bytes: number }[] {
    const { row, log } = this.#partition;
    const offsets = Math.max(1, log.logEnd - log.copyStart);
    return row.adding.map((broker) => {
      const end = Math.max(this.progressOf(broker)?.logEnd ?? 0, log.copyStart);
      return { broker, bytes: Math.round((log.sizeBytes * (log.logEnd - end)) / offsets) };
    });
  }

  /** Everything that was in the log when this epoch began is committed. Before that the latest offset is not known. */
  get isReady(): boolean {
    return this.#partition.highWatermark >= this.epochStart && this.isEndConfirmed;
  }

  /**
   * The log is known to have every committed record. A leader that has restarted may have lost the end of its log
   * unnoticed, until its in-sync followers have compared their logs with it (docs/adr/0043).
   */
  get isEndConfirmed(): boolean {
    this.#isEndConfirmed ||= this.#partition.row.isr.every(
      (broker) => broker === this.#ports.me || (this.progressOf(broker)?.logEnd ?? null) !== null,
    );
    return this.#isEndConfirmed;
  }

  /** An in-sync follower, or an absent replica that was in sync last, may have committed records beyond the end. */
  get mayBeShort(): boolean {
    const { elr, lost } = this.#partition.row;
    return !this.isEndConfirmed || (!this.#isEndKnown && elr.length + lost.length > 0);
  }

  /** An in-sync follower may still report a longer log. False below minIsr, where no request could commit. */
  get mayResign(): boolean {
    return !this.isEndConfirmed && this.#partition.row.isr.length >= this.#partition.row.minIsr;
  }

  /** A follower opens the partition in this epoch; when aligned, `target` is pushed to from its log end on. */
  opened(
    broker: BrokerId,
    open: { brokerEpoch: BrokerEpoch; lastEpoch: LeaderEpoch; logEnd: Offset },
    target: PushTarget,
  ): Alignment | null {
    const follower = this.#follower(broker);
    if (follower === undefined) return null;
    this.#partition.scheduleTick();
    const alignment = alignmentOf(this.#logView(), open);
    const isAligned = alignment.kind === "aligned";
    const { brokerEpoch, logEnd } = open;
    const lacksCommitted = logEnd < this.#partition.highWatermark && this.#partition.row.isr.includes(broker);
    const after = afterOpen(follower.progress, { brokerEpoch, logEnd, isAligned, lacksCommitted });
    follower.progress = after.progress;
    follower.early = null;
    follower.target?.end();
    follower.target = target;
    if (after.hasLostWrites) this.#reportLostWrites(broker, logEnd);
    this.deletion.reopened(broker);
    return alignment;
  }

  /** A follower acks its log end; `target` is the channel on which the ack arrived. */
  onAck(broker: BrokerId, ack: FollowerAck, target: PushTarget): void {
    const follower = this.#follower(broker);
    if (follower === undefined) return;
    // An older stream of the same epoch may still deliver acks: only those of the newest channel apply.
    if (ack.leaderEpoch === this.epoch && follower.target !== target) return;
    this.#count(follower, ack);
  }

  /** The follower's stream broke or it closed the partition. */
  closed(broker: BrokerId, target: PushTarget): void {
    const follower = this.#follower(broker);
    if (follower?.target !== target) return;
    follower.target = null;
    follower.progress = afterClose(afterQuiet(follower.progress, this.#view()));
  }

  /**
   * Whether a follower that has just opened a channel must confirm its log start: a deletion waits for it, or the
   * follower may join the ISR.
   */
  mustAskStart(broker: BrokerId): boolean {
    if (this.deletion.isHiddenBy(broker)) return false;
    return this.deletion.isWaiting || !this.#partition.row.isr.includes(broker);
  }

  /** The follower's log begins there, after a crash, too. */
  started(broker: BrokerId, logStart: Offset): void {
    this.deletion.started(broker, logStart);
    this.#propose();
  }

  /** Hides records from readers, and has the followers do so; `done` once all that live have, or with an error. */
  deleteBefore(offset: Offset, options: { timeoutMs: number }, done: DeletionDone): void {
    this.deletion.wait(offset, options, done);
    for (const { target } of this.#followers) target?.wakeStart();
  }

  /** More of the leader's own log counts. */
  advance(): void {
    const { row, log, highWatermark } = this.#partition;
    const joining = this.#joining();
    const members = highWatermarkMembers(this.#isr, joining);
    const followerEnds: (Offset | null)[] = [];
    for (const broker of members) {
      if (broker !== this.#ports.me) followerEnds.push(this.progressOf(broker)?.logEnd ?? null);
    }
    const next = nextHighWatermark({
      previous: highWatermark,
      leaderEnd: log.ackableEnd,
      followerEnds,
      isrSize: row.isr.length,
      minIsr: row.minIsr,
    });
    if (next > highWatermark) this.#partition.raiseHighWatermark(next);
  }

  /** A newer row of the same epoch decides every proposal. */
  onRow(row: PartitionRow): void {
    const left = this.#isr.isr.filter((broker) => !row.isr.includes(broker));
    this.#isr = committedIsr(row.isr);
    this.#pausedUntilMs = 0;
    this.#addFollowers();
    this.#forgetRemoved();
    for (const broker of left) if (this.mustAskStart(broker)) this.#follower(broker)?.target?.wakeStart();
    this.advance();
    this.deletion.check();
    this.#check?.review();
    this.#propose();
  }

  /** The rows of brokers changed: an ack that was ignored may now apply, and a follower may be free to join. */
  onBrokers(): void {
    for (const follower of this.#followers) {
      const { early } = follower;
      follower.early = null;
      if (early !== null) this.#count(follower, early);
    }
    this.advance();
    this.#propose();
  }

  onRefused(refused: IsrRefused): void {
    const before = this.#isr;
    this.#isr = afterRefusal(before, refused);
    if (this.#isr === before) return;
    this.#ports.logger.info("ISR change rejected by the controller", { ...this.#name(), reason: refused.reason });
    this.#pausedUntilMs = this.#ports.clock.monotonic() + REFUSED_PAUSE_MS;
    this.advance();
    this.deletion.check();
    this.#check?.review();
  }

  /** A new session with a controller: messages of the earlier one may be lost. */
  onSession(): void {
    this.#resend();
    this.#propose();
  }

  /** Time alone changes nothing: no proposal is open, the ISR has everything, and no other replica follows. */
  get isSettled(): boolean {
    const { row, log } = this.#partition;
    if (this.#isr.kind !== "committed" || row.adding.length > 0) return false;
    return this.#followers.every(({ progress }) =>
      row.isr.includes(progress.broker) ? hasAll(progress, log) : !progress.isAligned,
    );
  }

  /** Followers that have everything are caught up at this moment. */
  noteCaughtUp(): void {
    for (const follower of this.#followers) follower.progress = afterQuiet(follower.progress, this.#view());
  }

  /** Called a few times a second unless `isSettled`, because followers fall behind as time passes. */
  tick(): void {
    this.noteCaughtUp();
    const state = this.#isr;
    if (state.kind !== "committed" && this.#ports.clock.monotonic() - state.sentAtMs >= RESEND_MS) {
      this.#isr = afterTimeout(state);
      this.#resend();
    }
    this.#propose();
    this.advance();
  }

  /** The epoch is over for this broker: ends every channel and every wait. */
  end(): void {
    for (const follower of this.#followers) {
      follower.target?.end();
      follower.target = null;
    }
    this.deletion.end();
    this.#check?.end();
  }

  /** Every ISR member has synced all that its counted log end covers, with `flush.messages=1` in force there. */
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
      this.#followers = this.#followers.concat([{ progress, target: null, early: null }]);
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

  #count(follower: Follower, ack: FollowerAck): void {
    this.#partition.scheduleTick();
    const { progress } = follower;
    const { broker } = progress;
    const { log } = this.#partition;
    const brokerEpoch = brokerEpochOf(this.#ports.cluster, broker);
    const { logEnd } = ack;
    const counts = countsLogEnd(ack, {
      leaderEpoch: this.epoch,
      brokerEpoch,
      isAligned: progress.isAligned,
      copyStart: log.copyStart,
      logStart: log.logStart,
      logEnd: log.logEnd,
      epochBefore: epochBefore(log, logEnd),
    });
    if (!counts) {
      if (ack.leaderEpoch === this.epoch && ack.brokerEpoch > brokerEpoch) follower.early = ack;
      return;
    }
    const after = afterLogEnd(progress, ack, this.#view());
    follower.progress = after.progress;
    if (after.hasLostWrites) this.#reportLostWrites(broker, logEnd);
    this.advance();
    if (progress.logEnd === null || !this.#isr.isr.includes(broker)) this.#propose();
    this.#partition.onProgress();
  }

  #reportLostWrites(broker: BrokerId, logEnd: Offset): void {
    this.#ports.logger.warn("follower lost writes: its log end offset is below the offset that it acknowledged", {
      ...this.#name(),
      broker,
      logEnd,
    });
    this.#propose();
  }

  #view(): { nowMs: number; logEnd: Offset } {
    return { nowMs: this.#ports.clock.monotonic(), logEnd: this.#partition.log.logEnd };
  }

  #logView(): Parameters<typeof alignmentOf>[0] {
    const { log } = this.#partition;
    return {
      copyStart: log.copyStart,
      logEnd: log.logEnd,
      firstEpoch: log.logEnd > log.copyStart ? log.epochAt(log.copyStart) : this.epoch,
      lastEpoch: this.epoch,
      endOffsetFor: (epoch) => log.endOffsetFor(epoch),
    };
  }

  #name(): { topicId: string; partition: number; leaderEpoch: number } {
    const { topicId, partition } = this.#partition.row;
    return { topicId, partition, leaderEpoch: this.epoch };
  }

  #mayJoin(progress: FollowerProgress, highWatermark: Offset, epochStart: Offset): boolean {
    const row = this.#ports.cluster.broker(progress.broker);
    // A row that promises synced members admits no other.
    if (row === undefined || (this.#partition.row.synced && !progress.isSynced)) return false;
    if (!this.#partition.row.elr.includes(progress.broker) && this.#awaitsLongerLog()) return false;
    const { logEnd, isAligned, brokerEpoch } = progress;
    const { isFenced, isShuttingDown, epoch: brokerEpochInMetadata } = row;
    const isLagging = lagMs(progress, this.#view()) > this.#ports.lagTimeMsMax();
    const hidesDeleted = this.deletion.isHiddenBy(progress.broker);
    return mayJoinIsr(
      { logEnd, isAligned, isLagging, brokerEpoch, brokerEpochInMetadata, isFenced, isShuttingDown, hidesDeleted },
      { highWatermark, epochStart },
    );
  }

  /** A live replica that is or last was in sync has not compared its log, which may have more committed records. */
  #awaitsLongerLog(): boolean {
    const others = this.#isEndKnown ? NO_BROKERS : this.electableReplicas().filter((id) => id !== this.#ports.me);
    const live = others.filter((id) => this.#ports.cluster.broker(id)?.isFenced === false);
    return live.some((broker) => isAwaited(this.progressOf(broker)!, this.#view(), this.#ports.lagTimeMsMax()));
  }

  /** Replicas that may lead next. */
  electableReplicas(): readonly BrokerId[] {
    const { elr, lost } = this.#partition.row;
    return [...maximalIsr(this.#isr), ...elr, ...lost];
  }

  /** Followers outside the ISR that have caught up and may join: the high watermark waits for them. */
  #joining(): readonly BrokerId[] {
    if (this.#followers.length + 1 === maximalIsr(this.#isr).length) return NO_BROKERS;
    const members = maximalIsr(this.#isr);
    if (this.#ports.clock.monotonic() < this.#pausedUntilMs) return NO_BROKERS;
    return this.#followers
      .map(({ progress }) => progress)
      .filter((progress) => !members.includes(progress.broker) && this.#mayJoin(progress, ANY, ANY))
      .map((progress) => progress.broker);
  }

  /** Proposes to remove followers that lag, or to add followers that have caught up; one proposal at a time. */
  #propose(): void {
    if (this.#isr.kind !== "committed" || this.isSettled) return;
    const view = this.#view();
    if (view.nowMs < this.#pausedUntilMs) return;
    const { isr } = this.#isr;
    const { highWatermark } = this.#partition;
    const lagTimeMsMax = this.#ports.lagTimeMsMax();
    const followers = this.#followers.map(({ progress }) => progress);
    const removed = followers
      .filter((progress) => isr.includes(progress.broker) && lagMs(progress, view) > lagTimeMsMax)
      .map((progress) => progress.broker);
    const base = { isr, sentAtMs: view.nowMs };
    if (removed.length > 0) {
      const proposal = this.#proposal(isr.filter((broker) => !removed.includes(broker)));
      this.#isr = { kind: "pendingShrink", ...base, removed, proposal };
      this.#send(proposal);
      return;
    }
    const added = followers
      .filter((progress) => !isr.includes(progress.broker))
      .filter((progress) => this.#mayJoin(progress, highWatermark, this.epochStart))
      .map((progress) => progress.broker);
    if (added.length === 0) return;
    const proposal = this.#proposal([...isr, ...added]);
    this.#isr = { kind: "pendingExpand", ...base, added, proposal };
    this.#send(proposal);
  }

  #proposal(isr: readonly BrokerId[]): IsrProposal {
    const { topicId, partition, partitionEpoch } = this.#partition.row;
    return {
      type: "isrProposal",
      topicId,
      partition,
      leaderEpoch: this.epoch,
      partitionEpoch,
      isr: isr.map((broker) => ({ broker, brokerEpoch: this.#shownEpoch(broker) })),
      attempt: this.#ports.nextAttempt(),
    };
  }

  /** The broker epoch that a member showed here; of one that has not opened yet, what the metadata says. */
  #shownEpoch(broker: BrokerId): BrokerEpoch {
    const shown = this.progressOf(broker)?.brokerEpoch ?? -1;
    return shown >= 0 ? (shown as BrokerEpoch) : brokerEpochOf(this.#ports.cluster, broker);
  }

  #resend(): void {
    if (this.#isr.kind === "committed") return;
    this.#isr = resent(this.#isr, { attempt: this.#ports.nextAttempt(), nowMs: this.#ports.clock.monotonic() });
    this.#send(this.#isr.proposal);
  }

  #send(proposal: IsrProposal): void {
    this.#ports.controller.send(proposal);
  }
}

const ANY = 0 as Offset;
