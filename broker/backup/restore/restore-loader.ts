import { backoffMs } from "#base/backoff.ts";
import type { Timer } from "#base/clock.ts";
import type { Offset } from "#base/ids.ts";
import type { TopicRestore, Problem } from "#contract/backup.ts";
import type { PartitionInEpoch } from "#contract/backup-control.ts";
import type { MetadataRows, PartitionRow, TopicRow } from "#contract/rows.ts";
import type { Replica } from "../../replication/replica.ts";
import { isBadObjectError } from "../../remote/format/bad-object.ts";
import { STORE_BACKOFF } from "../../remote/remote-limits.ts";
import { failureOf } from "../catalog/backup-error.ts";
import { openPoint } from "../catalog/resolve.ts";
import { StoredBackup } from "../catalog/stored-backup.ts";
import { LoadCommit } from "./load-commit.ts";
import { type AwaitedReplica, PointLoad } from "./point-load.ts";
import { isLoadError } from "./replica-load.ts";
import { missingStoreError, type RestoreHost } from "./restore-host.ts";

/** While partitions are being loaded or replicated. */
const TICK_MS = 25;
const REPORT_AGAIN_MS = 1000;
/** Partitions that are loaded together read each bundle once, so a load waits this long for the next log to open. */
const OPEN_WAIT_MS = 2000;

/** The partitions of one restore point that this broker leads and has not loaded. */
interface Job {
  /** How many of them have no open log, and since when. */
  unopened: { readonly count: number; readonly sinceMs: number } | null;
  load: PointLoad | null;
  isRunning: boolean;
  failures: number;
  retryAtMs: number;
  failure: Problem | null;
}

interface Awaited {
  readonly row: PartitionRow;
  readonly topic: TopicRow;
  readonly replica: Replica | undefined;
}

interface Loaded {
  readonly logStart: Offset;
  commit: LoadCommit | null;
  reportedAtMs: number;
}

const jobKeyOf = ({ restore }: TopicRow): string =>
  [restore!.scope, restore!.point.generation, restore!.point.pointId].join("/");

/** Loads the restore points of the partitions that this broker leads with `awaitsRestore`, and reports them. */
export class RestoreLoader {
  readonly #host: RestoreHost;
  readonly #jobs = new Map<string, Job>();
  readonly #loaded = new WeakMap<Replica, Loaded>();
  /** The topics with `restore`; null after a change of topics. */
  #topics: readonly TopicRow[] | null = null;
  #tick: { readonly timer: Timer; readonly atMs: number } | null = null;
  #reported: { readonly failure: Problem; readonly atMs: number } | null = null;
  #isStopped = false;

  constructor(host: RestoreHost) {
    this.#host = host;
  }

  onSession(): void {
    this.#topics = null;
    if (this.#awaited().length > 0) this.#tickWithin(0);
  }

  onRows({ topics, deletions, partitions }: MetadataRows): void {
    if (topics.length + deletions.length > 0) this.#topics = null;
    if (partitions.some((row) => this.#isAwaited(row))) this.#tickWithin(TICK_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#tick?.timer.cancel();
  }

  #isAwaited({ awaitsRestore, leader }: PartitionRow): boolean {
    return awaitsRestore === true && leader === this.#host.me;
  }

  #awaited(): Awaited[] {
    const { cluster } = this.#host;
    const awaited: Awaited[] = [];
    this.#topics ??= cluster.topics().filter(({ restore }) => restore !== undefined);
    for (const topic of this.#topics) {
      for (const row of cluster.partitions(topic.topicId)) {
        if (this.#isAwaited(row)) awaited.push({ row, topic, replica: this.#host.replica(row.topicId, row.partition) });
      }
    }
    return awaited;
  }

  #tickWithin(delayMs: number): void {
    const { clock } = this.#host;
    const atMs = clock.monotonic() + delayMs;
    if (this.#isStopped || (this.#tick !== null && this.#tick.atMs <= atMs)) return;
    this.#tick?.timer.cancel();
    this.#tick = { atMs, timer: clock.after(delayMs, () => this.#onTick()) };
  }

  #onTick(): void {
    this.#tick = null;
    const awaited = this.#awaited();
    const unloaded = awaited.filter(({ replica }) => replica === undefined || replica.state === "loading");
    const byJob = Map.groupBy(unloaded, ({ topic }) => jobKeyOf(topic));
    for (const [key, job] of this.#jobs) if (!byJob.has(key) && !job.isRunning) this.#jobs.delete(key);
    for (const [key, partitions] of byJob) this.#runIfDue(this.#jobOf(key), partitions);
    this.#reportLoaded(awaited);
    const failure = this.#reportFailure(awaited);
    if (awaited.length === 0 && this.#jobs.size === 0) return;
    this.#tickWithin(failure !== null && unloaded.length === awaited.length ? REPORT_AGAIN_MS / 4 : TICK_MS);
  }

  #jobOf(key: string): Job {
    const job = this.#jobs.get(key) ?? {
      unopened: null,
      load: null,
      isRunning: false,
      failures: 0,
      retryAtMs: 0,
      failure: null,
    };
    this.#jobs.set(key, job);
    return job;
  }

  #runIfDue(job: Job, partitions: readonly Awaited[]): void {
    const { clock, session, logger } = this.#host;
    const nowMs = clock.monotonic();
    const opened = partitions.flatMap(({ replica, topic }) => (replica === undefined ? [] : [{ replica, topic }]));
    const count = partitions.length - opened.length;
    if (job.unopened?.count !== count) job.unopened = { count, sinceMs: nowMs };
    const waitsForOthers = count > 0 && nowMs - job.unopened.sinceMs < OPEN_WAIT_MS;
    if (job.isRunning || nowMs < job.retryAtMs || opened.length === 0 || waitsForOthers || !session.isRegistered)
      return;
    job.isRunning = true;
    void this.#run(job, opened).then((errors) => {
      job.isRunning = false;
      if (this.#isStopped) return;
      const [failure = null] = errors.map((error) => this.#problemOf(error));
      if (failure === null) logger.info("loaded partitions from a restore point", { partitions: opened.length });
      else if (failure.message !== job.failure?.message)
        logger.warn("cannot load a restore point; retrying", { ...failure });
      job.failure = failure;
      job.failures = failure === null ? 0 : job.failures + 1;
      if (failure !== null) job.retryAtMs = clock.monotonic() + backoffMs(job.failures, STORE_BACKOFF);
      this.#tickWithin(0);
    });
  }

  async #run(job: Job, awaited: readonly AwaitedReplica[]): Promise<readonly unknown[]> {
    try {
      const restore = awaited[0]!.topic.restore!;
      job.load ??= await this.#open(restore);
      // Elections may have ended leader epochs meanwhile.
      return await job.load.run(awaited.filter(({ replica }) => replica.state === "loading"));
    } catch (error) {
      return [error];
    }
  }

  async #open({ scope, point, isInOwnStore = scope === "topic" }: TopicRestore): Promise<PointLoad> {
    const { clock, logger, restore, store: own } = this.#host;
    const store = isInOwnStore ? own : (restore?.store ?? null);
    if (store === null) throw missingStoreError(this.#host);
    const onLoaded = (replica: Replica, { logStart }: { readonly logStart: Offset }): void => {
      this.#loaded.set(replica, { logStart, commit: null, reportedAtMs: Number.NEGATIVE_INFINITY });
      this.#tickWithin(TICK_MS);
    };
    return new PointLoad({ clock, logger, onLoaded }, await openPoint(new StoredBackup(store, point), point.pointId));
  }

  #problemOf(error: unknown): Problem {
    if (isBadObjectError(error)) {
      return {
        reason: "BackupDamaged",
        message: `${error.message}; \`tidemark backup verify\` finds an intact restore point`,
      };
    }
    const problem = isLoadError(error) ? { reason: "BackupDamaged", message: error.message } : failureOf(error);
    if (problem === null) this.#host.onBug(error);
    return problem ?? { reason: "BackupDamaged", message: `cannot load the restore point: ${String(error)}` };
  }

  #reportLoaded(awaited: readonly Awaited[]): void {
    const nowMs = this.#host.clock.monotonic();
    const partitions: PartitionInEpoch[] = [];
    for (const { replica, row } of awaited) {
      const loaded = replica === undefined ? undefined : this.#loaded.get(replica);
      const leadership = replica?.leadership ?? null;
      if (loaded === undefined || leadership === null || nowMs - loaded.reportedAtMs < REPORT_AGAIN_MS) continue;
      if (loaded.commit?.leadership !== leadership) loaded.commit = new LoadCommit(replica!, { ...loaded, leadership });
      if (!loaded.commit.check()) continue;
      loaded.reportedAtMs = nowMs;
      partitions.push({ topicId: row.topicId, partition: row.partition, leaderEpoch: leadership.epoch });
    }
    if (partitions.length > 0) this.#host.session.sendBackup({ type: "restoreLoaded", partitions });
  }

  #diskFailureOf(awaited: readonly Awaited[]): Problem | null {
    const failed = awaited.find(({ replica }) => replica?.log.hasFailed === true);
    if (failed === undefined) return null;
    const { topic, row } = failed;
    const cause = `cannot load ${topic.name}-${row.partition}: its log on broker ${this.#host.me} has failed`;
    return { reason: "CopyFailed", message: `${cause}; check that the disk works and has free space` };
  }

  #reportFailure(awaited: readonly Awaited[]): Problem | null {
    const failure = this.#jobs.values().find((job) => job.failure !== null)?.failure ?? this.#diskFailureOf(awaited);
    const atMs = this.#host.clock.monotonic();
    const last = this.#reported;
    if (
      failure === null ? last === null : failure.message === last?.failure.message && atMs - last.atMs < REPORT_AGAIN_MS
    )
      return failure;
    this.#reported = failure === null ? null : { failure, atMs };
    this.#host.session.sendBackup({ type: "restoreProgress", stage: "load", failure: failure ?? undefined });
    return failure;
  }
}
