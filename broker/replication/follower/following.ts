import { assert } from "#base/assert.ts";
import type { Timer } from "#base/clock.ts";
import {
  type BrokerId,
  type LeaderEpoch,
  lowerOffset,
  NO_OFFSET,
  type Offset,
  type PartitionIndex,
  type TopicId,
} from "#base/ids.ts";
import type { TruncateLog } from "#contract/log-conflict.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { type LogConfig, mustSync } from "../../storage/log-config.ts";
import type { RemoteState, RestartPoint } from "../../storage/remote/remote-state.ts";
import { remoteBelow } from "../../storage/remote/tiers-state.ts";
import { batchPositions, isPlaceholder, isSourceGap } from "#protocol/records/record-batch.ts";
import { epochBefore } from "../leader-epochs.ts";
import type { ProducerGate } from "../producers/producer-limit.ts";
import type { ReplicaStart } from "../replica-start.ts";
import { isNewer } from "../tiered/remote-states.ts";
import {
  applyLocalRetention,
  mustForgetRemote,
  restartAtPoint,
  storeRemote,
  type TieredReplica,
  type TierPorts,
  truncateBothTiers,
} from "../tiered/tiered-replica.ts";
import { type Mismatch, truncationOf } from "./mismatch.ts";
import { type RecordKeeper, SET_ASIDE_AGAIN_MS } from "./record-keeper.ts";
import { type GuardPorts, TruncationGuard } from "./truncation-guard.ts";

type FollowerPorts = GuardPorts & TierPorts & { readonly me: BrokerId; readonly keeper: RecordKeeper };

/** The partition that is followed, as its following sees and changes it. */
export interface FollowedPartition extends TieredReplica {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly start: TieredReplica["start"] & Pick<ReplicaStart, "save">;
  readonly config: LogConfig;
  readonly row: PartitionRow;
  /** See ComparedReplica. */
  alignedEpoch: LeaderEpoch;
  readonly producerLimit: ProducerGate;
  replicatedBytes: number;
  /** The leader says what is committed, and where its log begins. */
  onLeaderMarks(marks: { highWatermark: Offset; logStart: Offset }): void;
  /** Stops serving reads. After the queued work on the log, runs the truncation `work` and then `done`. */
  cutLog(work: () => Promise<void>, done: () => void): void;
}

/**
 * One broker's following of one partition in one leader epoch. It appends what the leader pushes, acks its log end,
 * and cuts its log where it differs from the leader's. It ends with the epoch.
 */
export class Following {
  readonly partition: FollowedPartition;
  readonly leader: BrokerId;
  readonly epoch: LeaderEpoch;
  /** Sends an ack at the end of this event loop turn. The link to the leader sets it for each aligned channel. */
  ackSoon: (() => void) | null = null;
  readonly #ports: FollowerPorts;
  /** Created when the logs differ. */
  #guard: TruncationGuard | null = null;
  #state: "copying" | "cutting" | "ended" = "copying";
  /** Whether the last ack reported the whole log as synced. */
  #ackedSynced = false;
  /** Where the log ended when the channel was opened, if a transaction was open then that may still be; else −1. */
  #carriedEnd: Offset = NO_OFFSET;
  /** The leader's remote state, until this follower can store it. */
  #offered: RemoteState | null = null;
  #retry: Timer | null = null;

  constructor(
    partition: FollowedPartition,
    { leader, leaderEpoch }: { readonly leader: BrokerId; readonly leaderEpoch: LeaderEpoch },
    ports: FollowerPorts,
  ) {
    assert(leader >= 0 && leader !== ports.me, "a follower's leader is another broker");
    this.partition = partition;
    this.leader = leader;
    this.epoch = leaderEpoch;
    this.#ports = ports;
  }

  /** The follower accepts pushed batches: its leader epoch is current, and its log is not being truncated. */
  get isCopying(): boolean {
    return this.#state === "copying";
  }

  /** The epoch is over for this broker. */
  end(): void {
    assert(this.#state !== "ended", "a follower leaves its leader epoch once");
    this.#state = "ended";
    this.#retry?.cancel();
  }

  /** Where the log ends, for the leader to compare with its own. */
  channelStart(): { leaderEpoch: LeaderEpoch; lastEpoch: LeaderEpoch; logEnd: Offset } {
    const { log } = this.partition;
    assert(this.isCopying, "a follower opens no channel while it truncates");
    this.#carriedEnd = log.producers.hasOpenTransaction ? log.logEnd : NO_OFFSET;
    return { leaderEpoch: this.epoch, lastEpoch: epochBefore(log, log.logEnd), logEnd: log.logEnd };
  }

  /** This log is a prefix of the leader's. */
  onAligned(marks: { highWatermark: Offset; logStart: Offset }): void {
    const { partition } = this;
    assert(partition.alignedEpoch <= this.epoch, "a follower never aligns with an earlier leader");
    if (partition.log.logEnd >= marks.highWatermark) partition.completeness.onCaughtUp(this.epoch);
    partition.onLeaderMarks(marks);
    partition.alignedEpoch = this.epoch;
  }

  /** Whether `truncate` may follow this response. If not, the follower keeps its log and asks again. */
  mayTruncate(mismatch: Mismatch): boolean {
    this.#guard ??= new TruncationGuard(this.#ports, this.partition);
    return this.#guard.mayTruncate(mismatch);
  }

  /** The leader has sent its remote state on an aligned channel. */
  offerRemote(state: RemoteState): void {
    const { highWatermark } = this.partition;
    // A follower that stays behind the uploads would otherwise never drop a local segment.
    const isBehind = this.#offered !== null && highWatermark > state.startOffset && highWatermark < state.endOffset;
    if (isBehind) this.#store(remoteBelow(state, highWatermark));
    this.#offered = state;
    this.storeOffered();
  }

  /** The high watermark, the log start or the topic's row has changed. */
  storeOffered(): void {
    const state = this.#offered;
    if (state === null || this.partition.highWatermark < state.endOffset) return;
    const { log, tiering } = this.partition;
    if ((tiering?.epoch ?? -1) < state.tieringEpoch || mustForgetRemote(this.partition)) return;
    // The state lacks records that this log has dropped, and that the leader has yet to declare deleted.
    if (log.logStart < lowerOffset(state.startOffset, log.localStart)) return;
    this.#offered = null;
    this.#store(state);
  }

  #store(state: RemoteState): void {
    const { partition } = this;
    const { tiering, log } = partition;
    assert(state.endOffset <= partition.highWatermark, "a follower stores the remote state of committed records only");
    if (tiering === null || !isNewer(state, log.remote, tiering)) return;
    storeRemote(partition, state)
      .then((isStored) => (isStored ? applyLocalRetention(partition, this.#ports) : undefined))
      .catch((error: unknown) => partition.onLogFailure(error));
  }

  /** False while leader and follower have different rows of the topic. */
  mayRestartAt({ offset, remote }: RestartPoint): boolean {
    const { log, tiering } = this.partition;
    return this.isCopying && offset > log.logEnd && remote.tieringEpoch === tiering?.epoch;
  }

  /**
   * Skips the records below the point, then calls `done`. The log is a prefix of the leader's and ends below the point,
   * so every record that it drops is in the object store.
   */
  restartAt(point: RestartPoint, done: () => void): void {
    this.#cut(done, async () => {
      if (point.remote.tieringEpoch !== this.partition.tiering?.epoch) return;
      const { topic, partition, log } = this.partition;
      const fields = { topic, partition, from: log.logEnd, to: point.offset };
      this.#ports.logger.info("skipping records that are in the object store", fields);
      await restartAtPoint(this.partition, point);
    });
  }

  onTruncateLog({ leaderEpoch, from }: TruncateLog): void {
    if (leaderEpoch === this.epoch) this.#guard?.allow(from);
  }

  /** What the follower acknowledges. */
  ack(): { lastEpoch: LeaderEpoch; logEnd: Offset; isSynced: boolean } {
    const { log } = this.partition;
    const logEnd = log.ackableEnd;
    this.#ackedSynced = this.#isSynced();
    return { lastEpoch: epochBefore(log, logEnd), logEnd, isSynced: this.#ackedSynced };
  }

  /** Another ack is due, although the log end has not moved. */
  get hasOtherSync(): boolean {
    return this.#isSynced() !== this.#ackedSynced;
  }

  /** The last ack satisfies the configuration: no later sync makes another ack due. */
  get isSettled(): boolean {
    return this.#ackedSynced === mustSync(this.partition.config);
  }

  #isSynced(): boolean {
    const { log, config } = this.partition;
    return mustSync(config) && log.durableEnd >= log.ackableEnd;
  }

  /** Appends what the leader pushed. After any result but "appended" the follower opens a new channel. */
  append(batches: Uint8Array): "appended" | "corrupt" | "gap" | "unended" {
    assert(this.isCopying, "a follower appends nothing while it truncates, or after its leader epoch");
    const gapAt = this.#hasCarriedOpen() ? firstPlaceholder(batches) : -1;
    if (gapAt < 0) return this.#append(batches);
    const before = gapAt === 0 ? "appended" : this.#append(batches.subarray(0, gapAt));
    if (before !== "appended") return before;
    // A marker in front of the gap may have ended the transaction.
    return this.#hasCarriedOpen() ? "unended" : this.#append(batches.subarray(gapAt));
  }

  #append(batches: Uint8Array): "appended" | "corrupt" | "gap" {
    const { log, topic, partition } = this.partition;
    const producers = log.producers.size;
    // What a replica copies in order to catch up is not load that a plan could balance.
    if (this.partition.row.isr.includes(this.#ports.me)) this.partition.replicatedBytes += batches.length;
    const result = log.appendAsFollower(batches);
    this.partition.producerLimit.count(log.producers.size - producers);
    if (result.kind === "corrupt") {
      this.#ports.logger.warn("received invalid record batches from the leader", {
        topic,
        partition,
        why: result.reason,
      });
    }
    return result.kind;
  }

  /**
   * Whether a transaction is still open that was when the channel was opened. Where the leader has compacted what
   * follows, the marker may have gone with that: nothing would end the transaction, or the marker of another one would.
   */
  #hasCarriedOpen(): boolean {
    if (this.#carriedEnd < 0) return false;
    const { producers, remote, copyStart } = this.partition.log;
    const { firstOpen } = producers;
    // Starting over would bring the same transaction back, with the producer state of a restart point.
    const isRemote = remote !== null && firstOpen < copyStart;
    if (firstOpen >= 0 && firstOpen < this.#carriedEnd && !isRemote) return true;
    this.#carriedEnd = NO_OFFSET;
    return false;
  }

  /** After "unended": cuts the log back to where its oldest open transaction begins, then calls `done`. */
  dropOpen(done: () => void): void {
    this.#cut(done, async () => {
      const { log, topic, partition } = this.partition;
      const from = log.producers.firstOpen;
      this.#ports.logger.info(
        "replicating an open transaction again, because the leader may have compacted its marker",
        {
          topic,
          partition,
          from,
        },
      );
      // Where its first record is gone, only an empty log knows nothing of it.
      if (from < log.copyStart && log.remote === null) await log.resetTo(log.copyStart);
      else await truncateBothTiers(this.partition, from);
      await this.partition.lowerHighWatermark();
    });
  }

  /** Removes the records that differ from the leader's, then calls `done`. */
  truncate(mismatch: Mismatch, done: () => void): void {
    this.#cut(done, () => this.#discard(mismatch));
  }

  async #discard(mismatch: Mismatch): Promise<"postponed" | undefined> {
    const { topic, partition, log, highWatermark, start } = this.partition;
    const { logger, keeper } = this.#ports;
    const { offset, isLoss, keepFrom } = truncationOf(this.partition, mismatch);
    assert(mismatch.outcome === "restart" || offset <= log.logEnd, "a truncation point does not exceed the log end");
    const from = keepFrom ?? offset;
    const fields = { topic, partition, leaderEpoch: this.epoch, from, to: log.logEnd, highWatermark };
    if (keepFrom !== null) {
      const isWanted = (): boolean => this.#state === "cutting";
      if (!(await keeper.keep(this.partition, { from, isWanted })) || !isWanted()) return "postponed";
      logger.warn("truncating possibly committed records: the log diverges from the leader's log", fields);
    } else if (isLoss) {
      logger.warn("truncating records below the high watermark: the log diverges from the leader's log", fields);
    } else if (from < log.logEnd) {
      logger.info("truncating uncommitted records: the log diverges from the leader's log", fields);
    }
    assert(this.epoch === this.partition.row.leaderEpoch, "only the current leader causes a truncation");
    if (mismatch.outcome === "restart") await start.resetLog(offset, mismatch.deletedEpoch);
    else await truncateBothTiers(this.partition, offset);
    await this.partition.lowerHighWatermark();
    return undefined;
  }

  #cut(done: () => void, work: () => Promise<"postponed" | undefined>): void {
    assert(this.isCopying, "a follower runs one truncation at a time");
    this.#state = "cutting";
    this.#offered = null;
    const resume = (): void => {
      if (this.#state === "cutting") this.#state = "copying";
    };
    this.partition.cutLog(async () => {
      // The epoch may have ended before the turn of this cut came.
      if (this.#state !== "cutting") return;
      if ((await work()) !== "postponed") resume();
      else if (this.#state === "cutting") this.#retry = this.#ports.clock.after(SET_ASIDE_AGAIN_MS, resume);
    }, done);
  }
}

/**
 * Position of the first placeholder that may have replaced a marker; −1 when there is none. A mirrored log has source
 * gaps even above its high watermark, where a truncation would take committed records from an in-sync follower.
 */
function firstPlaceholder(batches: Uint8Array): number {
  for (const at of batchPositions(batches)) if (isPlaceholder(batches, at) && !isSourceGap(batches, at)) return at;
  return -1;
}
