import { assert } from "#base/assert.ts";
import { type BrokerEpoch, type BrokerId, FIRST_OFFSET, type LeaderEpoch, type Offset } from "#base/ids.ts";
import type { IsrProposal, IsrRefused } from "#contract/control.ts";
import { isExcludedByDemotion } from "#contract/demoted-replicas.ts";
import { NO_BROKERS } from "#contract/packed-partitions.ts";
import { awaitsComparison, isUncompared } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { brokerEpochOf } from "../cluster-view.ts";
import {
  afterRefusal,
  afterTimeout,
  committedIsr,
  type IsrState,
  maximalIsr,
  mayJoinIsr,
  resent,
} from "./isr-state.ts";
import type { LeaderPorts, LedPartition } from "./leader-ports.ts";
import { type FollowerProgress, hasAll, isAwaited, isBehindItsAcks, lagMs } from "./progress.ts";
import type { RecordDeletion } from "./record-deletion.ts";

/** A proposal without a response after this time is sent again. */
const RESEND_MS = 3000;
/** How long the leader proposes nothing after the controller has rejected a proposal. */
const REJECTED_PAUSE_MS = 250;

/** The part of a leadership on which its proposals are based. */
interface ProposingLeader {
  readonly epoch: LeaderEpoch;
  readonly epochStart: Offset;
  readonly isEndKnown: boolean;
  readonly followers: readonly { readonly progress: FollowerProgress }[];
  readonly deletion: Pick<RecordDeletion, "isHiddenBy">;
  progressOf(broker: BrokerId): FollowerProgress | undefined;
  hasSyncedPromised(broker: BrokerId): boolean;
  electableReplicas(): readonly BrokerId[];
}

/** Decides which followers leave or join the ISR in one leader epoch, and proposes the changes to the controller. */
export class IsrProposals {
  /** The committed ISR and the pending proposal, if any. Only this class assigns it. */
  state: IsrState;
  readonly #ports: LeaderPorts;
  readonly #partition: LedPartition;
  readonly #leader: ProposingLeader;
  #pausedUntilMs = 0;

  constructor(ports: LeaderPorts, partition: LedPartition, leader: ProposingLeader) {
    this.#ports = ports;
    this.#partition = partition;
    this.#leader = leader;
    this.state = committedIsr(partition.row.isr);
  }

  /** No proposal is pending, every ISR member has every record, and no other replica can join. */
  get isSettled(): boolean {
    const { row, log } = this.#partition;
    if (this.state.kind !== "committed" || row.adding.length > 0 || this.#uncompared().length > 0) return false;
    return this.#leader.followers.every(({ progress }) => {
      if (row.isr.includes(progress.broker)) return hasAll(progress, log);
      return !progress.isAligned || (hasAll(progress, log) && this.#isExcluded(progress.broker));
    });
  }

  /** A newer row of the same leader epoch ends the pending proposal, whether or not the controller committed it. */
  onRow(row: PartitionRow): void {
    this.state = committedIsr(row.isr);
    this.#pausedUntilMs = 0;
  }

  /** Returns true if the rejection ends the pending proposal, and false if it is for an earlier attempt. */
  onRefused(refused: IsrRefused): boolean {
    const before = this.state;
    this.state = afterRefusal(before, refused);
    if (this.state === before) return false;
    this.#pausedUntilMs = this.#ports.clock.monotonic() + REJECTED_PAUSE_MS;
    return true;
  }

  resendIfOverdue(): void {
    const { state } = this;
    if (state.kind === "committed" || this.#ports.clock.monotonic() - state.sentAtMs < RESEND_MS) return;
    this.state = afterTimeout(state);
    this.resend();
  }

  /** Followers outside the ISR that have caught up and may join: the high watermark waits for them. */
  joining(): readonly BrokerId[] {
    if (this.#leader.followers.length + 1 === maximalIsr(this.state).length) return NO_BROKERS;
    const members = maximalIsr(this.state);
    if (this.#ports.clock.monotonic() < this.#pausedUntilMs) return NO_BROKERS;
    return this.#leader.followers
      .map(({ progress }) => progress)
      .filter((progress) => !members.includes(progress.broker) && this.#mayJoin(progress, FIRST_OFFSET, FIRST_OFFSET))
      .map((progress) => progress.broker);
  }

  /** Proposes to remove followers that lag, or to add followers that have caught up; one proposal at a time. */
  propose(): void {
    if (this.state.kind !== "committed" || this.isSettled) return;
    const view = this.#view();
    if (view.nowMs < this.#pausedUntilMs) return;
    const { isr } = this.state;
    const { highWatermark } = this.#partition;
    const lagTimeMsMax = this.#ports.lagTimeMsMax();
    const followers = this.#leader.followers.map(({ progress }) => progress);
    const removed = followers
      .filter((progress) => isr.includes(progress.broker) && lagMs(progress, view) > lagTimeMsMax)
      .map((progress) => progress.broker);
    const base = { isr, sentAtMs: view.nowMs };
    if (removed.length > 0) {
      assert(!removed.includes(this.#ports.me), "a leader never removes itself from the ISR");
      const incomplete = removed.filter((broker) => isBehindItsAcks(this.#leader.progressOf(broker)!));
      const proposal = {
        ...this.#proposal(isr.filter((broker) => !removed.includes(broker))),
        ...(incomplete.length > 0 ? { incomplete } : {}),
      };
      this.state = { kind: "pendingShrink", ...base, removed, proposal };
      this.#ports.controller.send(proposal);
      return;
    }
    const added = followers
      .filter((progress) => !isr.includes(progress.broker))
      .filter((progress) => this.#mayJoin(progress, highWatermark, this.#leader.epochStart))
      .filter((progress) => this.#leader.hasSyncedPromised(progress.broker))
      .map((progress) => progress.broker);
    const compared = this.#uncompared().filter((broker) => this.#hasCommitted(this.#leader.progressOf(broker)!));
    if (added.length + compared.length === 0) return;
    for (const broker of added) {
      const { logEnd, isAligned } = this.#leader.progressOf(broker)!;
      assert(this.#partition.row.replicas.includes(broker), "only an assigned replica joins the ISR");
      assert(isAligned, "a replica joins the ISR only with a prefix of the leader's log");
      assert(logEnd !== null && logEnd >= highWatermark, "a replica joins the ISR only with every committed record");
    }
    const proposal = { ...this.#proposal([...isr, ...added]), ...(compared.length > 0 ? { compared } : {}) };
    this.state = { kind: "pendingExpand", ...base, added, proposal };
    this.#ports.controller.send(proposal);
  }

  /** The in-sync followers that cannot be elected until this leader has compared their logs. */
  #uncompared(): readonly BrokerId[] {
    const { row } = this.#partition;
    if (!awaitsComparison(row)) return NO_BROKERS;
    return row.isr.filter((broker) => isUncompared(row, broker));
  }

  /** The follower's registered process has every record that may be committed. */
  #hasCommitted({ broker, brokerEpoch, isAligned, logEnd }: FollowerProgress): boolean {
    if (!isAligned || logEnd === null || brokerEpoch !== brokerEpochOf(this.#ports.cluster, broker)) return false;
    return logEnd >= this.#partition.highWatermark && logEnd >= this.#leader.epochStart;
  }

  #proposal(isr: readonly BrokerId[]): IsrProposal {
    const { topicId, partition, partitionEpoch } = this.#partition.row;
    assert(this.state.kind === "committed", "one ISR change is pending at a time");
    assert(this.state.isr === this.#partition.row.isr, "an ISR change is based on the row that it names");
    assert(this.#leader.epoch === this.#partition.row.leaderEpoch, "only a current leader proposes an ISR change");
    return {
      type: "isrProposal",
      topicId,
      partition,
      leaderEpoch: this.#leader.epoch,
      partitionEpoch,
      isr: isr.map((broker) => ({ broker, brokerEpoch: this.#brokerEpochOf(broker) })),
      attempt: this.#ports.nextAttempt(),
    };
  }

  /** The broker epoch that a member reported, or the epoch in the metadata if it has not opened a channel yet. */
  #brokerEpochOf(broker: BrokerId): BrokerEpoch {
    const reported = this.#leader.progressOf(broker)?.brokerEpoch ?? -1;
    return reported >= 0 ? (reported as BrokerEpoch) : brokerEpochOf(this.#ports.cluster, broker);
  }

  /** Sends the pending proposal again, as a new attempt. */
  resend(): void {
    if (this.state.kind === "committed") return;
    this.state = resent(this.state, { attempt: this.#ports.nextAttempt(), nowMs: this.#ports.clock.monotonic() });
    this.#ports.controller.send(this.state.proposal);
  }

  #mayJoin(progress: FollowerProgress, highWatermark: Offset, epochStart: Offset): boolean {
    const row = this.#ports.cluster.broker(progress.broker);
    // While the row is marked as synced, only a synced follower may join.
    if (row === undefined || (this.#partition.row.synced && !progress.isSynced)) return false;
    if (this.#isExcluded(progress.broker)) return false;
    if (!this.#partition.row.elr.includes(progress.broker) && this.#awaitsLongerLog()) return false;
    const { logEnd, isAligned, brokerEpoch } = progress;
    const { isFenced, isShuttingDown, epoch: brokerEpochInMetadata } = row;
    const isLagging = lagMs(progress, this.#view()) > this.#ports.lagTimeMsMax();
    const hidesDeleted = this.#leader.deletion.isHiddenBy(progress.broker);
    return mayJoinIsr(
      { logEnd, isAligned, isLagging, brokerEpoch, brokerEpochInMetadata, isFenced, isShuttingDown, hidesDeleted },
      { highWatermark, epochStart },
    );
  }

  #isExcluded(broker: BrokerId): boolean {
    return isExcludedByDemotion(this.#partition.row, broker, (id) => this.#ports.cluster.broker(id));
  }

  /** A live replica that is or last was in sync has not compared its log, which may have more committed records. */
  #awaitsLongerLog(): boolean {
    const others = this.#leader.isEndKnown
      ? NO_BROKERS
      : this.#leader.electableReplicas().filter((id) => id !== this.#ports.me);
    const live = others.filter((id) => this.#ports.cluster.broker(id)?.isFenced === false);
    return live.some((broker) => isAwaited(this.#leader.progressOf(broker)!, this.#view(), this.#ports.lagTimeMsMax()));
  }

  #view(): { nowMs: number; logEnd: Offset } {
    return { nowMs: this.#ports.clock.monotonic(), logEnd: this.#partition.log.logEnd };
  }
}
