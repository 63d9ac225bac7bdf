import { isTidemarkError } from "#base/errors.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import type { Logger } from "#base/logging.ts";
import type { Problem } from "#contract/backup.ts";
import type { BackupReport, PartitionInEpoch } from "#contract/backup-control.ts";
import type { MetadataRows, TopicRow } from "#contract/rows.ts";
import type { Replica } from "../../replication/replica.ts";
import { type BadObjectError, isBadObjectError } from "../../remote/format/bad-object.ts";
import { sourceObjectOf } from "../../remote/store/overlay-store.ts";
import { STORE_BACKOFF } from "../../remote/remote-limits.ts";
import type { BackupHost } from "../backup-host.ts";
import { failureOf } from "../catalog/backup-error.ts";
import { DiskCopy } from "./disk-copy.ts";
import { checkRoom } from "./disk-room.ts";
import { type PartitionCopy, scratchOf } from "../../remote/partition-copy.ts";
import { Pool } from "../../tasks/pool.ts";
import { RepeatedReports } from "../../tasks/repeated-reports.ts";
import type { Task } from "../../tasks/task.ts";

const TICK_MS = 500;
const REPORT_AGAIN_MS = 5000;
/** A step has at most 8 MiB of records in memory. */
const STEPS_AT_ONCE = 4;
/** Loading goes first, because a partition serves only after it. A partition that cannot be loaded delays no longer. */
const LOADING_MS_MAX = 30_000;

interface Job {
  readonly copy: PartitionCopy;
  readonly task: Task;
  /** Of the last step. */
  failure: Problem | null;
}

const hasHistory = ({ restore, tiering }: TopicRow): boolean => restore !== undefined && tiering?.isEnabled === true;

/** Copies the history of this broker's restored partitions, and reports to the controller (docs/adr/0049). */
export class HistoryCopies {
  readonly #host: BackupHost;
  readonly #logger: Logger;
  readonly #jobs = new Map<Replica, Job>();
  readonly #pool: Pool;
  readonly #ticker: Task;
  readonly #reports: RepeatedReports<BackupReport["type"], BackupReport>;
  /** Of the last tick. Between ticks, a job may belong to an earlier leader epoch. */
  #latest: readonly BackupReport[] = [];
  /** False while no topic has history to copy. */
  #isActive = false;
  #loadingUntilMs = 0;
  #isLoading = false;

  constructor(host: BackupHost) {
    this.#host = host;
    this.#logger = new LimitedLogger(host);
    this.#pool = new Pool(host.clock, STEPS_AT_ONCE);
    this.#ticker = host.tasks.add({ intervalMs: () => TICK_MS, isDue: () => this.#isActive, step: () => this.#tick() });
    this.#reports = new RepeatedReports(host.tasks, {
      repeatMs: REPORT_AGAIN_MS,
      reportOf: (type) => this.#latest.find((report) => report.type === type) ?? null,
      send: (reports) => reports.forEach((report) => host.session.sendBackup(report)),
    });
  }

  onSession(): void {
    this.#setReports([]);
    if (this.#host.cluster.topics().some(hasHistory)) this.#start();
  }

  onRows({ topics }: MetadataRows): void {
    if (topics.some(hasHistory)) this.#start();
  }

  #start(): void {
    const { clock, tasks, disk, onBug } = this.#host;
    if (this.#isActive) return;
    this.#isActive = true;
    this.#loadingUntilMs = clock.monotonic() + LOADING_MS_MAX;
    this.#ticker.wakeWithin(TICK_MS);
    // An earlier process may have left scratch files.
    const onError = (error: unknown): void => (isTidemarkError(error) ? undefined : onBug(error));
    for (let count = 0; count < STEPS_AT_ONCE; count++) {
      tasks.add({ pool: () => this.#pool, step: (slot) => scratchOf(disk, slot).clear(), onError }).wake();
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
    for (const { task } of this.#jobs.values()) task.wake();
    this.#report();
    if (cluster.topics().some(hasHistory)) return;
    this.#isActive = false;
    this.#setReports([]);
  }

  #copyOf(replica: Replica): PartitionCopy | null {
    const host = this.#host;
    const { restore, partition } = replica;
    if (restore === null || partition >= restore.partitionCount || replica.tiering?.isEnabled !== true) return null;
    if (restore.history === "disks") return new DiskCopy(replica, host, () => checkRoom(host, this.#sum("diskBytes")));
    return host.tiering?.copyHistory(replica, (sizeBytes) => checkRoom(host, sizeBytes)) ?? null;
  }

  #jobOf(replica: Replica, copy: PartitionCopy): Job {
    const task = this.#host.tasks.addPolled(STORE_BACKOFF, {
      owner: copy,
      pool: () => this.#pool,
      isDue: () => !this.#isLoading && copy.isDue,
      step: async (slot) => {
        const hasProgress = await copy.step(slot);
        job.failure = null;
        return hasProgress;
      },
      onError: (error) => {
        if (!this.#host.tasks.isStopped && copy.isCurrent) job.failure = this.#problemOf(replica, error);
      },
    });
    const job: Job = { copy, task, failure: null };
    return job;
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
    this.#setReports([
      { type: "restoreProgress", stage: "copy", copiedBytes, totalBytes, failure },
      { type: "historyCopied", partitions },
    ]);
  }

  #setReports(reports: readonly BackupReport[]): void {
    this.#latest = reports;
    this.#reports.update(["restoreProgress", "historyCopied"]);
  }
}
