import type { Clock } from "#base/clock.ts";
import { NO_OFFSET, type Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { LogConflict } from "#contract/log-conflict.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import type { ControllerLink } from "../cluster-view.ts";
import type { ReplicaStart } from "../replica-start.ts";
import { conflictOf, disprovesLossCheck, type Mismatch, type MismatchedFollower } from "./mismatch.ts";

/** A report or its response may be lost. */
const REPORT_AGAIN_MS = 1000;

export interface GuardPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly controller: ControllerLink;
  /** A follower has found records below its high watermark that its leader lacks. */
  onLogConflict?(): void;
}

export interface GuardedPartition extends MismatchedFollower {
  readonly topic: string;
  readonly log: PartitionLog;
  readonly start: Pick<ReplicaStart, "advance" | "save">;
}

/** Keeps a follower from truncating records that may be committed, until the controller allows it (docs/adr/0043). */
export class TruncationGuard {
  readonly #ports: GuardPorts;
  readonly #partition: GuardedPartition;
  #allowedFrom: Offset = NO_OFFSET;
  #reportedAtMs: number | null = null;

  constructor(ports: GuardPorts, partition: GuardedPartition) {
    this.#ports = ports;
    this.#partition = partition;
  }

  /** The controller has resolved the conflict at `from` in favour of the leader. */
  allow(from: Offset): void {
    this.#allowedFrom = from;
    this.#reportedAtMs = null;
  }

  /** Whether the follower may remove the records that differ from the leader's. If not, the conflict is reported. */
  mayTruncate(mismatch: Mismatch): boolean {
    const found = conflictOf(this.#partition, mismatch);
    if (found === null && disprovesLossCheck(this.#partition, mismatch)) {
      const { topicId, partition } = this.#partition.row;
      this.#ports.controller.send({ type: "committedRecordsLost", topicId, partition });
    }
    if (found === null || found.conflict.from === this.#allowedFrom) return true;
    const { log, start } = this.#partition;
    // The report may get this replica elected, and a restart must then find the records.
    if (log.writtenEnd < log.logEnd) return false;
    start.advance(found.deletedEnd);
    this.#report(found.conflict);
    return false;
  }

  #report(conflict: LogConflict): void {
    const { clock, logger, controller } = this.#ports;
    const { topic, log, highWatermark, start } = this.#partition;
    const nowMs = clock.monotonic();
    if (this.#reportedAtMs === null) {
      const fields = { topic, partition: conflict.partition, from: conflict.from, to: log.logEnd, highWatermark };
      const message =
        "log conflict: the leader lacks records that may be committed; replication paused until it is resolved";
      if (conflict.isCommitted) logger.warn(message, fields);
      else logger.info(message, fields);
      if (conflict.isCommitted) this.#ports.onLogConflict?.();
    } else if (nowMs - this.#reportedAtMs < REPORT_AGAIN_MS) return;
    this.#reportedAtMs = nowMs;
    start.save(() => controller.send({ type: "logConflict", conflict }));
  }
}
