import type { BackoffLimits } from "#base/backoff.ts";
import { type Clock, sleep } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { BrokerId, Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { commonRanges, covers, describeRanges, type OffsetRanges, withRange } from "#base/offset-ranges.ts";
import { Semaphore } from "#base/semaphore.ts";
import { EXTENSION_MS_MAX, type QueryLogEnds } from "#contract/control.ts";
import type { SkipDamaged } from "#contract/damage.ts";
import { replicaShortageOf } from "#contract/removed-copies.ts";
import { isDeclaredLost, removedBrokersOf } from "#contract/replica-standing.ts";
import type { MetadataRows } from "#contract/rows.ts";
import type { ByteStream, Network } from "#ports/network.ts";
import type { ClusterView } from "../replication/cluster-view.ts";
import type { Replica } from "../replication/replica.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { PendingCopies } from "../set-aside/pending-copies.ts";
import type { RepairOutcome } from "../storage/repair/log-repair.ts";
import type { BatchKeeper, RepairRequest } from "../storage/repair/repair-attempt.ts";
import type { Source, Supply } from "../storage/repair/supply.ts";
import { Pool } from "../tasks/pool.ts";
import type { Service } from "../tasks/services.ts";
import type { StepResult, Task } from "../tasks/task.ts";
import { extendLog, isOffline, strandedSupply } from "./log-extension.ts";
import type { RepairFetch } from "./messages.ts";
import { startQuarantineSweep, type SweepHost } from "./quarantine-sweep.ts";
import { RepairTransport } from "./repair-transport.ts";
import { checkStarts, suppliedStart } from "./start-checks.ts";

/** Replicas that a broker repairs at a time. */
const ATTEMPTS_MAX = 2;
/** Logs that a broker extends at a time. */
const EXTENSIONS_MAX = 8;
const EXTENSION_RETRY_MS = 500;
const BACKOFF: BackoffLimits = { minMs: 100, maxMs: 30_000 };

export interface RepairHost extends Pick<SweepHost, "tasks" | "quarantine" | "onBug"> {
  readonly replicas: Pick<ReplicaManager, "me" | "clusterId" | "get" | "getByName" | "replicas">;
  readonly cluster: ClusterView & SweepHost["cluster"];
  readonly stranded: Pick<PendingCopies, "read" | "startAfter" | "keep" | "noteRow" | "reportWithin">;
}

/** Counters since the start of the broker. */
export interface RepairFigures {
  repairedRanges: number;
  repairedBytes: number;
  /** Attempts after which a range that they tried was still damaged. */
  failedAttempts: number;
  skippedRanges: number;
}

/** The repair of one replica, from its first damaged range until it has none. */
interface Job {
  readonly task: Task;
  /** The damaged ranges at the start of the last attempt. */
  tried: OffsetRanges;
  skip: OffsetRanges;
  /** The last problem that was logged. */
  problem: string;
}

/** Refetches the damaged ranges of this broker's replicas, and serves the other brokers' repairs (docs/adr/0042). */
export class RepairService implements Service {
  readonly figures: RepairFigures = { repairedRanges: 0, repairedBytes: 0, failedAttempts: 0, skippedRanges: 0 };
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #host: RepairHost;
  readonly #transport: RepairTransport;
  readonly #startChecks: Task;
  readonly #jobs = new Map<Replica, Job>();
  readonly #attempts: Pool;
  readonly #extensions = new Semaphore(EXTENSIONS_MAX);
  #state: "starting" | "running" | "stopped" = "starting";

  constructor(ports: { clock: Clock; network: Network; logger: Logger }, host: RepairHost) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#host = host;
    this.#attempts = new Pool(ports.clock, ATTEMPTS_MAX);
    this.#startChecks = host.tasks.add({
      backoff: () => BACKOFF,
      step: () =>
        checkStarts({
          tasks: host.tasks,
          replicas: () => host.replicas.replicas(),
          sourcesOf: (replica) => this.sourcesOf(replica),
          onBug: (error) => this.#onBug(error),
        }),
    });
    this.#transport = new RepairTransport(ports, (fetch) => this.#supply(fetch));
  }

  /** Serves a stream that another broker has opened at REPAIR_PATH. */
  accept(stream: ByteStream): void {
    this.#transport.serve(stream).catch((error: unknown) => this.#onBug(error));
  }

  /** The damaged ranges of the replica changed. */
  onDamage(replica: Replica): void {
    const { ranges } = replica.log.damage;
    const job = this.#jobs.get(replica);
    if (!ranges.every((range) => covers(job?.tried ?? [], range))) (job ?? this.#addJob(replica)).task.retryNow();
  }

  /** The broker has registered, so it knows the other replicas. */
  onSession(): void {
    if (this.#state === "starting") startQuarantineSweep(this.#host);
    this.#state = "running";
    this.onBrokers();
  }

  onRows({ brokers }: MetadataRows): void {
    if (brokers.length > 0) this.onBrokers();
  }

  /** A broker may have returned. */
  onBrokers(): void {
    if (this.#state !== "running") return;
    for (const task of this.#tasks) {
      task.resetBackoff();
      task.retryNow();
    }
  }

  /** Handles `tidemark topics skip-damaged`. It applies to offsets that are damaged now, never to later damage. */
  onSkip({ topicId, partition, ranges }: SkipDamaged): void {
    const replica = this.#host.replicas.get(topicId, partition);
    const job = replica && this.#jobs.get(replica);
    if (replica === undefined || job === undefined) return;
    job.skip = commonRanges(ranges, replica.log.damage.ranges).reduce(withRange, job.skip);
    job.task.retryNow();
  }

  /**
   * Handles `extendFrom`. Never rejects: the election proceeds with the log as it is. Resolves to false if the broker
   * is shutting down. It must then not respond, or the election would discard the batches that it has not fetched.
   */
  async extendLogs(query: QueryLogEnds): Promise<boolean> {
    await this.#extendLogs(query);
    return this.#state !== "stopped";
  }

  async #extendLogs({ partitions, extendFrom = [] }: QueryLogEnds): Promise<void> {
    for (const { topicId, partition } of partitions) {
      const replica = this.#host.replicas.get(topicId, partition);
      if (replica === undefined) continue;
      const { topic, log } = replica;
      const sources = extendFrom.map((id) => this.#strandedSourceAt(id, replica));
      const from = log.logEnd;
      try {
        const untilMs = this.#clock.monotonic() + EXTENSION_MS_MAX;
        const attempt = (): Promise<"done" | "retry"> => this.#extensions.pass(() => extendLog(replica, sources));
        // If a source has stopped, the controller notices that meanwhile, and waits for the source to return.
        while ((await attempt()) === "retry" && this.#clock.monotonic() < untilMs) {
          await sleep(this.#clock, EXTENSION_RETRY_MS);
        }
      } catch (error) {
        if (!isTidemarkError(error)) return this.#onBug(error);
        this.#logger.warn("cannot extend the log with set-aside batches", { topic, partition, why: error.message });
      }
      const to = log.logEnd;
      if (to <= from || !isOffline(replica)) continue;
      this.#logger.info("extended the log with set-aside batches", { topic, partition, from, to });
    }
  }

  stop(): void {
    this.#state = "stopped";
    this.#transport.stop();
  }

  /** Resolves when no attempt runs. Attempts end soon after their logs are closed. */
  async close(): Promise<void> {
    await Promise.all(this.#tasks.map((task) => task.join()));
  }

  async #supply({ clusterId, topicId, partition, ...request }: RepairFetch): Promise<Supply | null> {
    const replica =
      clusterId === this.#host.replicas.clusterId() ? this.#host.replicas.get(topicId, partition) : undefined;
    if (replica === undefined) return null;
    if (request.wantsStranded === true) return await this.#supplyStranded(replica, request.from);
    if (request.wantsStart !== true) return await replica.log.repair.supply(request, replica.highWatermark);
    const { to } = request;
    return { kind: "missing", to, start: suppliedStart(replica, { to, isInSync: this.#isInSync(replica) }) };
  }

  async #supplyStranded(replica: Replica, from: Offset): Promise<Supply> {
    const { stranded } = this.#host;
    const batches = await stranded.read(replica, from);
    return strandedSupply(batches, batches.length === 0 ? await stranded.startAfter(replica, from) : undefined);
  }

  #isInSync({ rowOrNull }: Replica): boolean {
    return rowOrNull?.isr.includes(this.#host.replicas.me) === true;
  }

  get #tasks(): Task[] {
    return [this.#startChecks, ...this.#jobs.values().map(({ task }) => task)];
  }

  #addJob(replica: Replica): Job {
    const task = this.#host.tasks.add({
      pool: () => this.#attempts,
      backoff: () => BACKOFF,
      isDue: () => this.#state === "running" && this.#jobs.get(replica) === job,
      step: async (): Promise<StepResult> => {
        await this.#attempt(replica, job);
        return this.#needsRepair(replica) ? "retry" : void this.#jobs.delete(replica);
      },
      onError: (error) => this.#onBug(error),
    });
    const job: Job = { task, tried: [], skip: [], problem: "" };
    this.#jobs.set(replica, job);
    return job;
  }

  #needsRepair(replica: Replica): boolean {
    const isHosted = this.#host.replicas.get(replica.topicId, replica.partition) === replica;
    const isOnline = isHosted && replica.damageReport.failure === undefined;
    return isOnline && replica.log.damage.ranges.length > 0 && this.#state === "running";
  }

  async #attempt(replica: Replica, job: Job): Promise<void> {
    const sources = this.#needsRepair(replica) ? this.sourcesOf(replica) : null;
    if (sources === null) return;
    sources.push(...this.#removedSourcesOf(replica));
    const { log, highWatermark, start } = replica;
    job.tried = log.damage.ranges;
    // Repair gives up deleted records only below a stored log start, and a follower may not store one for minutes.
    if (!start.isSaved && job.tried.some(({ from }) => from < log.logStart)) start.save(() => job.task.retryNow());
    const follower = replica.isLeading ? undefined : { isInSync: this.#isInSync(replica) };
    const request = { sources, highWatermark, deletedEnd: start.propagated, skip: job.skip, follower };
    const stranded = this.#strandedSourcesOf(replica);
    const outcome = await log.repair.attempt({ ...request, ...this.#keepingOf(replica), stranded });
    job.skip = commonRanges(job.skip, log.damage.ranges);
    if (this.#state === "running") this.#report(replica, job, outcome);
  }

  #keepingOf(replica: Replica): Pick<RepairRequest, "keeper" | "mayLackRecords"> {
    const { stranded } = this.#host;
    const row = replica.rowOrNull;
    const keeper: BatchKeeper = {
      keep: async (batches) => {
        await stranded.keep(replica, batches);
        // The next row may have no `lossyEpoch` any more.
        if (row !== null) stranded.noteRow(row);
      },
      report: (range) => stranded.reportWithin(replica, range),
    };
    const hasAllCommitted = this.#isInSync(replica) && replica.alignedEpoch === row?.leaderEpoch;
    return { keeper, mayLackRecords: !hasAllCommitted || row?.lossyEpoch !== undefined };
  }

  /** The brokers most likely to respond come first. Null if the metadata does not list the partition. */
  sourcesOf(replica: Replica): Source[] | null {
    const { cluster, replicas } = this.#host;
    const row = cluster.partition(replica.topicId, replica.partition);
    if (row === undefined) return null;
    const rank = (id: BrokerId): number =>
      (cluster.broker(id)?.isFenced === false ? 0 : 2) + (row.isr.includes(id) ? 0 : 1);
    const others = row.replicas.filter((id) => id !== replicas.me && !isDeclaredLost(row, id));
    return others.sort((one, other) => rank(one) - rank(other)).map((id) => this.#sourceAt(id, replica));
  }

  /** The running brokers that keep a removed copy, which may be the last intact one. */
  #removedSourcesOf(replica: Replica): Source[] {
    const { cluster, replicas } = this.#host;
    const row = cluster.partition(replica.topicId, replica.partition);
    if (row === undefined || replicaShortageOf(row) === null) return [];
    const keepers = removedBrokersOf(row).filter(
      (id) => id !== replicas.me && !isDeclaredLost(row, id) && cluster.broker(id)?.isFenced === false,
    );
    // A broker that has deleted its copy does not respond, and must not be awaited like a replica that is down.
    return keepers.map(
      (id) => async (request) => (await this.#sourceAt(id, replica)(request)) ?? { kind: "missing", to: request.to },
    );
  }

  /** The pending copies of the running replicas. A replica that needs the damaged range keeps its copy pending. */
  #strandedSourcesOf(replica: Replica): Source[] {
    const { cluster } = this.#host;
    const row = cluster.partition(replica.topicId, replica.partition);
    const holders = row?.replicas.filter((id) => !isDeclaredLost(row, id) && cluster.broker(id)?.isFenced === false);
    return (holders ?? []).map((id) => this.#strandedSourceAt(id, replica));
  }

  #strandedSourceAt(id: BrokerId, replica: Replica): Source {
    const peer = this.#sourceAt(id, replica);
    if (id !== this.#host.replicas.me) return (request) => peer({ ...request, wantsStranded: true });
    // An unreadable copy counts as a source that does not respond. An error would prevent every skip.
    return ({ from }) =>
      this.#supplyStranded(replica, from).catch((error: unknown) => {
        if (!isTidemarkError(error)) throw error;
        return null;
      });
  }

  #sourceAt(id: BrokerId, { topicId, partition }: Replica): Source {
    return async (request) => {
      const address = this.#host.cluster.broker(id)?.http;
      const fetch = { ...request, clusterId: this.#host.replicas.clusterId(), topicId, partition };
      const supply = address === undefined ? null : await this.#transport.fetch(address, fetch);
      // Without this error, the aborted fetch would suggest that the source is down, and a pending skip would proceed.
      if (this.#state !== "running") throw new TidemarkError("REFUSED", "the broker is shutting down");
      return supply;
    };
  }

  #report(replica: Replica, job: Job, { repaired, repairedBytes, skipped, unavailable, error }: RepairOutcome): void {
    const { topic, partition, log } = replica;
    const { figures } = this;
    const remains = commonRanges(job.tried, log.damage.ranges).length > 0;
    figures.repairedRanges += repaired.length;
    figures.repairedBytes += repairedBytes;
    figures.skippedRanges += skipped.length;
    if (remains && error !== "overtaken") figures.failedAttempts++;
    if (repaired.length > 0) {
      const fields = { topic, partition, offsets: describeRanges(repaired), bytes: repairedBytes };
      this.#logger.info("repaired damaged records from other replicas", fields);
    }
    if (skipped.length > 0) {
      this.#logger.error("skipped damaged records at an administrator's request; they are lost", {
        topic,
        partition,
        offsets: describeRanges(skipped),
      });
    }
    if (error === "overtaken") return job.task.resetBackoff();
    if (error === null) replica.setUnavailable(unavailable);
    const problem = error?.message ?? describeRanges(unavailable);
    if (problem === job.problem || !this.#needsRepair(replica)) return;
    job.problem = problem;
    if (error !== null) this.#logger.warn("repair failed; retrying", { topic, partition, why: problem });
    else if (problem !== "") {
      this.#logger.error("no reachable replica has the damaged records; retrying", {
        topic,
        partition,
        offsets: problem,
      });
    }
  }

  #onBug(error: unknown): void {
    this.#logger.error("repair failed unexpectedly", { error: Error.isError(error) ? error.stack : String(error) });
    this.#host.onBug(error);
  }
}
