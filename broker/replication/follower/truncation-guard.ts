import type { Clock } from "#base/clock.ts";
import {
  higherOffset,
  type LeaderEpoch,
  lowerOffset,
  NO_OFFSET,
  type Offset,
  type PartitionIndex,
  type TopicId,
} from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { covers } from "#base/offset-ranges.ts";
import { DAMAGE_FEATURE } from "#contract/features.ts";
import type { LogConflict } from "#contract/log-conflict.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import type { ControllerLink } from "../cluster-view.ts";
import { type Completeness, isCompleteIn } from "../completeness.ts";
import type { LeaderClaim } from "../transport/frames.ts";
import { epochBefore } from "../leader-epochs.ts";
import { historyStart } from "../log-history.ts";
import type { ReplicaStart } from "../replica-start.ts";

/** A report or its response may be lost. */
const REPORT_AGAIN_MS = 1000;

export interface GuardPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly controller: ControllerLink;
  /** A follower has found records below its high watermark that its leader lacks. */
  onLogConflict?(): void;
}

export interface GuardedPartition {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly log: PartitionLog;
  readonly start: Pick<ReplicaStart, "advance" | "save">;
  readonly highWatermark: Offset;
  readonly completeness: Completeness;
}

/** Keeps a follower from truncating records that may be committed, until the controller allows it (docs/adr/0043). */
export class TruncationGuard {
  readonly #ports: GuardPorts;
  readonly #partition: GuardedPartition;
  readonly #leaderEpoch: LeaderEpoch;
  #allowedFrom: Offset = NO_OFFSET;
  #reportedAtMs: number | null = null;

  constructor(ports: GuardPorts, partition: GuardedPartition, leaderEpoch: LeaderEpoch) {
    this.#ports = ports;
    this.#partition = partition;
    this.#leaderEpoch = leaderEpoch;
  }

  /** The controller has resolved the conflict at `from` in favour of the leader. */
  allow(from: Offset): void {
    this.#allowedFrom = from;
    this.#reportedAtMs = null;
  }

  /**
   * Whether the follower may remove its records from `from` on. If not, the conflict is reported.
   * @param leader  undefined if the leader is of an older version.
   */
  mayTruncate(from: Offset, leader: LeaderClaim | undefined): boolean {
    if (leader === undefined || !this.#ports.controller.hasFeature(DAMAGE_FEATURE)) return true;
    const { log, highWatermark, start, completeness, topicId, partition } = this.#partition;
    const first = higherOffset(from, historyStart(log));
    if (first >= log.logEnd || from === this.#allowedFrom) return true;
    // Nothing readable is removed, and the leader epochs of a damaged end may be wrong.
    if (covers(log.damage.ranges, { from: first, to: log.logEnd })) return true;
    const [firstEpoch, lastEpoch] = [log.epochAt(first), epochBefore(log, log.logEnd)];
    const isCommitted = highWatermark > first;
    // A follower that is behind the leader's log start could not hide the deleted records if it were elected.
    if (!isCommitted && (isCompleteIn(firstEpoch, leader) || highWatermark < leader.logStart)) return true;
    // The report may get this replica elected, and a restart must then find the records.
    if (log.writtenEnd < log.logEnd) return false;
    start.advance(lowerOffset(leader.logStart, from));
    const epochs = { leaderEpoch: this.#leaderEpoch, epochBefore: epochBefore(log, from), firstEpoch, lastEpoch };
    const { completeFromEpoch } = completeness;
    this.#report({ topicId, partition, from, logStart: log.logStart, isCommitted, completeFromEpoch, ...epochs });
    return false;
  }

  #report(conflict: LogConflict): void {
    const { clock, logger, controller } = this.#ports;
    const { topic, partition, log, highWatermark, start } = this.#partition;
    const nowMs = clock.monotonic();
    if (this.#reportedAtMs === null) {
      const fields = { topic, partition, from: conflict.from, to: log.logEnd, highWatermark };
      const message =
        "log conflict: the leader lacks records that may be committed; replication paused until it is resolved";
      if (conflict.isCommitted) logger.warn(message, fields);
      else logger.info(message, fields);
      if (conflict.isCommitted) this.#ports.onLogConflict?.();
    } else if (nowMs - this.#reportedAtMs < REPORT_AGAIN_MS) return;
    this.#reportedAtMs = nowMs;
    start.save(() => {
      if (controller.hasFeature(DAMAGE_FEATURE)) controller.send({ type: "logConflict", conflict });
    });
  }
}
