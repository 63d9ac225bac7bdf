import { crc32c } from "#base/crc32c.ts";
import { isTidemarkError } from "#base/errors.ts";
import { partitionKey } from "#base/ids.ts";
import type { TieringReport } from "#contract/tiering.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import { isTermEnded } from "../../replication/leader/term.ts";
import type { Pool } from "../../tasks/pool.ts";
import type { Task } from "../../tasks/task.ts";
import { type FencedError, isFencedError, retireGeneration } from "./fencing.ts";
import type { LeaderTerm } from "./leader-term.ts";
import { PartitionUploader } from "./partition-uploader.ts";
import type { Occasion } from "./upload-schedule.ts";

export interface UploadPools {
  readonly uploads: Pool;
  /** A partition that awaits the store is offline, so its check does not queue behind uploads. */
  readonly checks: Pool;
}

/** Runs the steps of one leader term when they are due, handles their errors, and reports to the controller. */
export class LedPartition {
  readonly uploader: PartitionUploader;
  readonly term: LeaderTerm;
  readonly task: Task;
  /** Once it is set, this term writes nothing more. */
  #conflict: FencedError | null = null;
  #sweepPeriod: number;

  constructor(term: LeaderTerm, pools: UploadPools) {
    const { tasks, limits, health } = term.context;
    this.term = term;
    this.uploader = new PartitionUploader(term, () => this.task.wakeWithin(0));
    this.#sweepPeriod = this.#periodNow();
    this.task = tasks.addPolled(limits.backoff, {
      owner: term,
      pool: () => (term.isCheckingStore ? pools.checks : pools.uploads),
      // A step without a backlog is short. The largest backlogs follow.
      priority: () => this.uploader.schedule.backlog.sizeBytes || Number.MAX_SAFE_INTEGER,
      isDue: () => this.#conflict === null && health.isUsable && this.uploader.isDue,
      step: () => this.uploader.step().finally(() => term.context.reports.update([this])),
      onError: (error) => this.onError(error),
    });
  }

  /** Another leader writes to the store, so this term writes nothing more. */
  get isFenced(): boolean {
    return this.#conflict !== null;
  }

  /** Notes what has become due. */
  look(occasion: Occasion): void {
    if (this.report() !== null) this.term.context.reports.update([this]);
    if (!this.term.replica.isLeading) return;
    this.uploader.schedule.look(occasion);
    if (!occasion.isRound) return;
    const period = this.#periodNow();
    this.uploader.onRound({ isSweepDue: period !== this.#sweepPeriod });
    this.#sweepPeriod = period;
  }

  /**
   * The term is over. If it met another writer and the controller has started a new generation in the same leader
   * epoch, that writer is a copy of the cluster: this resolves to the work that fences it.
   */
  end(): (() => Promise<void>) | null {
    const term = this.term;
    const { replica } = term;
    term.end();
    const isInherited = replica.tiering?.inherits.includes(term.tiering.generation) === true;
    const isCopy = this.#conflict !== null && isInherited && replica.leaderEpoch === term.leaderEpoch;
    return isCopy ? () => retireGeneration(term) : null;
  }

  onError(error: unknown): void {
    const { context, names } = this.term;
    if (!this.term.isCurrent || isTermEnded(error)) return;
    const why = Error.isError(error) ? error.message : String(error);
    if (isFencedError(error)) {
      this.#conflict = error;
      context.logger.warn("uploads stopped: another leader writes to the object store", { ...names, why });
      context.reports.update([this]);
    } else if (isObjectStoreError(error) || isTidemarkError(error)) {
      context.logger.warn("cannot update a partition in the object store; retrying", { ...names, why });
    } else {
      context.logger.error("tiering failed with an internal error", { ...names, why });
      context.onBug(error);
    }
  }

  /** What the controller must learn about this term, until the rows show it. */
  report(): TieringReport | null {
    const { replica, leaderEpoch, tiering, isCurrent } = this.term;
    const { topicId, partition } = replica;
    if (!isCurrent) return null;
    if (this.#conflict !== null) {
      const { claimedEpoch } = this.#conflict;
      const { generation } = tiering;
      return { type: "storeConflict", topicId, partition, generation, leaderEpoch, claimedEpoch };
    }
    const isChecked = this.term.isCheckingStore && this.uploader.isChecked;
    return isChecked ? { type: "storeChecked", topicId, partition, leaderEpoch } : null;
  }

  /** Each partition has its own fixed time in the interval, so restarts and elections neither skip nor add sweeps. */
  #periodNow(): number {
    const { context, replica } = this.term;
    const phase = crc32c(Buffer.from(partitionKey(replica))) / 2 ** 32;
    return Math.floor(context.clock.now() / context.config().remoteOrphanCheckIntervalMs + phase);
  }
}
