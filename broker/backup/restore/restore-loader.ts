import type { Offset } from "#base/ids.ts";
import type { TopicRestore, Problem } from "#contract/backup.ts";
import type { PartitionInEpoch } from "#contract/backup-control.ts";
import type { MetadataRows, PartitionRow, TopicRow } from "#contract/rows.ts";
import type { Replica } from "../../replication/replica.ts";
import { isBadObjectError } from "../../remote/format/bad-object.ts";
import { STORE_BACKOFF } from "../../remote/remote-limits.ts";
import { RepeatedReports } from "../../tasks/repeated-reports.ts";
import type { StepResult, Task } from "../../tasks/task.ts";
import { failureOf } from "../catalog/backup-error.ts";
import { openPoint } from "../catalog/resolve.ts";
import { StoredBackup } from "../catalog/stored-backup.ts";
import { LoadCommit } from "./load-commit.ts";
import { type AwaitedReplica, PointLoad } from "./point-load.ts";
import { isLoadError } from "./replica-load.ts";
import { missingStoreError, type RestoreHost } from "./restore-host.ts";
import { REPORT_AGAIN_MS, StageFailure } from "./stage-failure.ts";

/** While partitions are being loaded or replicated. */
const TICK_MS = 25;
/** Partitions that are loaded together read each bundle once, so a load waits this long for the next log to open. */
const OPEN_WAIT_MS = 2000;

/** The partitions of one restore point that this broker leads and has not loaded. */
interface Job {
  readonly task: Task;
  /** How many of them have no open log, and since when. */
  unopened: { readonly count: number; readonly sinceMs: number } | null;
  load: PointLoad | null;
  /** The partitions of the next attempt. */
  opened: readonly AwaitedReplica[];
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
}

const jobKeyOf = ({ restore }: TopicRow): string =>
  [restore!.scope, restore!.point.generation, restore!.point.pointId].join("/");

/** Loads the restore points of the partitions that this broker leads with `awaitsRestore`, and reports them. */
export class RestoreLoader {
  readonly #host: RestoreHost;
  readonly #jobs = new Map<string, Job>();
  readonly #loaded = new WeakMap<Replica, Loaded>();
  readonly #ticker: Task;
  readonly #reports: RepeatedReports<Replica, PartitionInEpoch>;
  readonly #failure: StageFailure;
  /** The topics with `restore`; null after a change of topics. */
  #topics: readonly TopicRow[] | null = null;

  constructor(host: RestoreHost) {
    this.#host = host;
    this.#ticker = host.tasks.add({ step: () => this.#onTick() });
    this.#failure = new StageFailure(host, "load");
    this.#reports = new RepeatedReports(host.tasks, {
      repeatMs: REPORT_AGAIN_MS,
      reportOf: (replica) => this.#reportOf(replica),
      send: (partitions) => host.session.sendBackup({ type: "restoreLoaded", partitions }),
    });
  }

  onSession(): void {
    this.#topics = null;
    if (this.#awaited().length > 0) this.#ticker.wakeWithin(0);
  }

  onRows({ topics, deletions, partitions }: MetadataRows): void {
    if (topics.length + deletions.length > 0) this.#topics = null;
    if (partitions.some((row) => this.#isAwaited(row))) this.#ticker.wakeWithin(TICK_MS);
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

  #onTick(): void {
    const awaited = this.#awaited();
    const unloaded = awaited.filter(({ replica }) => replica === undefined || replica.state === "loading");
    const byJob = Map.groupBy(unloaded, ({ topic }) => jobKeyOf(topic));
    for (const [key, job] of this.#jobs) if (!byJob.has(key) && !job.task.isRunning) this.#jobs.delete(key);
    for (const [key, partitions] of byJob) this.#runIfDue(this.#jobs.get(key) ?? this.#addJob(key), partitions);
    this.#reports.update(awaited.flatMap(({ replica }) => replica ?? []).filter((one) => !this.#reports.has(one)));
    const failure = this.#jobs.values().find((job) => job.failure !== null)?.failure ?? this.#diskFailureOf(awaited);
    this.#failure.set(failure);
    if (awaited.length === 0 && this.#jobs.size === 0) return;
    this.#ticker.wakeWithin(failure !== null && unloaded.length === awaited.length ? REPORT_AGAIN_MS / 4 : TICK_MS);
  }

  #addJob(key: string): Job {
    const task = this.#host.tasks.add({ isPolled: true, backoff: () => STORE_BACKOFF, step: () => this.#attempt(job) });
    const job: Job = { task, unopened: null, load: null, opened: [], failure: null };
    this.#jobs.set(key, job);
    return job;
  }

  #runIfDue(job: Job, partitions: readonly Awaited[]): void {
    const { clock, session } = this.#host;
    const nowMs = clock.monotonic();
    const opened = partitions.flatMap(({ replica, topic }) => (replica === undefined ? [] : [{ replica, topic }]));
    const count = partitions.length - opened.length;
    if (job.unopened?.count !== count) job.unopened = { count, sinceMs: nowMs };
    const waitsForOthers = count > 0 && nowMs - job.unopened.sinceMs < OPEN_WAIT_MS;
    if (job.task.isRunning || opened.length === 0 || waitsForOthers || !session.isRegistered) return;
    job.opened = opened;
    job.task.wake();
  }

  async #attempt(job: Job): Promise<StepResult> {
    const { logger, tasks } = this.#host;
    const errors = await this.#run(job, job.opened);
    if (tasks.isStopped) return undefined;
    const [failure = null] = errors.map((error) => this.#problemOf(error));
    if (failure === null) logger.info("loaded partitions from a restore point", { partitions: job.opened.length });
    else if (failure.message !== job.failure?.message)
      logger.warn("cannot load a restore point; retrying", { ...failure });
    job.failure = failure;
    this.#ticker.wakeWithin(0);
    return failure === null ? undefined : "retry";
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
      this.#loaded.set(replica, { logStart, commit: null });
      this.#ticker.wakeWithin(TICK_MS);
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

  /** Null until the loaded log is replicated, and again once the row shows the report. */
  #reportOf(replica: Replica): PartitionInEpoch | null {
    const { topicId, partition, leadership } = replica;
    const loaded = this.#loaded.get(replica);
    if (loaded === undefined || leadership === null || !this.#isAwaited(replica.row)) return null;
    if (loaded.commit?.leadership !== leadership) loaded.commit = new LoadCommit(replica, { ...loaded, leadership });
    return loaded.commit.check() ? { topicId, partition, leaderEpoch: leadership.epoch } : null;
  }

  #diskFailureOf(awaited: readonly Awaited[]): Problem | null {
    const failed = awaited.find(({ replica }) => replica?.log.hasFailed === true);
    if (failed === undefined) return null;
    const { topic, row } = failed;
    const cause = `cannot load ${topic.name}-${row.partition}: its log on broker ${this.#host.me} has failed`;
    return { reason: "CopyFailed", message: `${cause}; check that the disk works and has free space` };
  }
}
