import { every, type Timer } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import type { Logger } from "#base/logging.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { Problem } from "#contract/backup.ts";
import type { BackupReport, PartitionInEpoch } from "#contract/backup-control.ts";
import type { MetadataRows, TopicRow } from "#contract/rows.ts";
import type { Replica } from "../../replication/replica.ts";
import { BackgroundTask } from "../../tiering/background-task.ts";
import { type BadObjectError, isBadObjectError } from "../../remote/format/bad-object.ts";
import { sourceObjectOf } from "../../remote/store/overlay-store.ts";
import { DEFAULT_TIERING_LIMITS } from "../../remote/remote-limits.ts";
import type { BackupHost } from "../backup-host.ts";
import { failureOf } from "../catalog/backup-error.ts";
import { DiskCopy } from "./disk-copy.ts";
import { checkRoom } from "./disk-room.ts";
import { type PartitionCopy, scratchOf } from "../../remote/partition-copy.ts";

const TICK_MS = 500;
/** Reports that have not changed are repeated after this many ticks. */
const TICKS_BETWEEN_REPORTS = 10;
/** A step has at most 8 MiB of records in memory. */
const STEPS_AT_ONCE = 4;
/** Loading goes first, because a partition serves only after it. A partition that cannot be loaded delays no longer. */
const LOADING_MS_MAX = 30_000;

interface Job {
  readonly copy: PartitionCopy;
  readonly task: BackgroundTask;
  /** Of the last step. */
  failure: Problem | null;
}

const hasHistory = ({ restore, tiering }: TopicRow): boolean => restore !== undefined && tiering?.isEnabled === true;

/** Copies the history of this broker's restored partitions, and reports to the controller (docs/adr/0049). */
export class HistoryCopies {
  readonly #host: BackupHost;
  readonly #logger: Logger;
  readonly #jobs = new Map<Replica, Job>();
  readonly #turns = new Semaphore(STEPS_AT_ONCE);
  readonly #freeSlots = Array.from({ length: STEPS_AT_ONCE }, (_, slot) => slot);
  readonly #reported = new Map<BackupReport["type"], string>();
  /** Null while no topic has history to copy. */
  #timer: Timer | null = null;
  #ticks = 0;
  #loadingUntilMs = 0;
  #isLoading = false;
  #isStopped = false;

  constructor(host: BackupHost) {
    this.#host = host;
    this.#logger = new LimitedLogger(host);
  }

  onSession(): void {
    this.#reported.clear();
    if (this.#host.cluster.topics().some(hasHistory)) this.#start();
  }

  onRows({ topics }: MetadataRows): void {
    if (topics.some(hasHistory)) this.#start();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #start(): void {
    const { clock } = this.#host;
    if (this.#timer !== null || this.#isStopped) return;
    this.#loadingUntilMs = clock.monotonic() + LOADING_MS_MAX;
    this.#timer = every(clock, TICK_MS, () => this.#tick());
    // An earlier process may have left scratch files.
    for (let count = 0; count < STEPS_AT_ONCE; count++) {
      this.#inSlot((slot) => scratchOf(this.#host.disk, slot).clear()).catch((error: unknown) => {
        if (!isTidemarkError(error)) this.#host.onBug(error);
      });
    }
  }

  #tick(): void {
    const { cluster, clock } = this.#host;
    for (const [replica, { copy }] of this.#jobs) if (!copy.isCurrent) this.#jobs.delete(replica);
    this.#isLoading = false;
    for (const replica of this.#host.replicas()) {
      if (replica.restore === null || replica.rowOrNull === null) continue;
      this.#isLoading ||= replica.isRestoring && clock.monotonic() < this.#loadingUntilMs;
      const copy = this.#jobs.has(replica) ? null : this.#copyOf(replica);
      if (copy?.isCurrent === true) this.#jobs.set(replica, this.#jobOf(replica, copy));
    }
    for (const { task } of this.#jobs.values()) task.poke();
    this.#report();
    if (cluster.topics().some(hasHistory)) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  #copyOf(replica: Replica): PartitionCopy | null {
    const host = this.#host;
    const { restore, partition } = replica;
    if (restore === null || partition >= restore.partitionCount || replica.tiering?.isEnabled !== true) return null;
    if (restore.history === "disks") return new DiskCopy(replica, host, () => checkRoom(host, this.#sum("diskBytes")));
    return host.tiering?.copyHistory(replica, (sizeBytes) => checkRoom(host, sizeBytes)) ?? null;
  }

  #jobOf(replica: Replica, copy: PartitionCopy): Job {
    const isDue = (): boolean => !this.#isStopped && !this.#isLoading && copy.isDue;
    const task = new BackgroundTask(this.#host.clock, {
      limits: DEFAULT_TIERING_LIMITS,
      isDue,
      run: async () => {
        const hasProgress = await this.#inSlot(async (slot) => !isDue() || (await copy.step(slot)));
        job.failure = null;
        return hasProgress;
      },
      onError: (error) => {
        if (!this.#isStopped && copy.isCurrent) job.failure = this.#problemOf(replica, error);
      },
    });
    const job: Job = { copy, task, failure: null };
    return job;
  }

  #inSlot<Result>(work: (slot: number) => Promise<Result>): Promise<Result> {
    return this.#turns.pass(async () => {
      const slot = this.#freeSlots.shift()!;
      try {
        return await work(slot);
      } finally {
        this.#freeSlots.push(slot);
      }
    });
  }

  #problemOf({ topic, partition }: Replica, error: unknown): Problem | null {
    const problem = isTidemarkError(error)
      ? { reason: error.code === "DISK_FULL" ? "InsufficientCapacity" : "CopyFailed", message: error.message }
      : failureOf(error);
    if (problem === null) {
      this.#host.onBug(error);
      return null;
    }
    const { reason } = problem;
    const message = isBadObjectError(error) ? this.#defectOf(error) : problem.message;
    this.#logger.warn("cannot copy the history of a restored partition; retrying", { topic, partition, why: message });
    return { reason, message: `cannot copy the history of ${topic}-${partition}: ${message}` };
  }

  /** The administrator needs the key that the object has in the source. */
  #defectOf({ key, message }: BadObjectError): string {
    const inSource = sourceObjectOf(key, { keys: this.#host.remote.keys, cluster: this.#host.cluster });
    // A partial restore of a large history detects only missing objects.
    const skip = "to skip only this object, move it out of the store, and start a new restore with --allow-partial";
    const defect = message.replace(key, () => inSource?.key ?? key);
    return `${defect}; put it back, or delete its records or the topic; ${skip}`;
  }

  #sum(field: "totalBytes" | "remainingBytes" | "diskBytes"): number {
    return this.#jobs.values().reduce((sum, { copy }) => sum + copy[field], 0);
  }

  #report(): void {
    const partitions: PartitionInEpoch[] = [];
    let failure: Problem | undefined;
    for (const [{ topicId, partition, leaderEpoch }, job] of this.#jobs) {
      if (job.copy.isDone) partitions.push({ topicId, partition, leaderEpoch });
      else failure ??= job.copy.obstacle ?? job.failure ?? undefined;
    }
    const totalBytes = this.#sum("totalBytes");
    const copiedBytes = Math.max(0, totalBytes - this.#sum("remainingBytes"));
    if (++this.#ticks % TICKS_BETWEEN_REPORTS === 0) this.#reported.clear();
    this.#sendIfChanged({ type: "restoreProgress", stage: "copy", copiedBytes, totalBytes, failure });
    this.#sendIfChanged({ type: "historyCopied", partitions });
  }

  #sendIfChanged(report: BackupReport): void {
    const text = JSON.stringify(report);
    if (this.#reported.get(report.type) === text) return;
    this.#reported.set(report.type, text);
    this.#host.session.sendBackup(report);
  }
}
