import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { BackupProgress, BackupRow, BackupWindow, Problem } from "#contract/backup.ts";
import type { MetadataVersion } from "#contract/rows.ts";
import { STORE_BACKOFF } from "../../remote/remote-limits.ts";
import type { Task } from "../../tasks/task.ts";
import type { BackupHost } from "../backup-host.ts";
import type { BackupFailures, BackupFigures } from "../backup-metrics.ts";
import type { Loss } from "../catalog/losses.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import { ErasureDelays } from "../erasure/erasure-delays.ts";
import { Expiry } from "../expiry/expiry.ts";
import type { DamagedPart } from "../upload/object-check.ts";
import type { BackupAge } from "./backup-age.ts";
import { backupMetadataOf } from "./metadata-snapshot.ts";
import { NewerBackupCheck } from "./newer-backup-check.ts";
import { type AttemptOutcome, attemptPoint } from "./point-attempt.ts";
import { PointChain } from "./point-chain.ts";
import { PointVerifier } from "./point-verifier.ts";
import {
  BACKUP_DELETED,
  brokersUnreachable,
  expiryFailed,
  FAILED_ATTEMPTS_MIN,
  problemOf,
  STORE_UNAVAILABLE,
} from "./problems.ts";
import { requiredBrokers } from "./required-brokers.ts";
import { RoundPeers } from "./round-peers.ts";
import { RoundSchedule } from "./round-schedule.ts";

/** A list of restore points costs more CPU than the rest of a round. */
const INTERVALS_BETWEEN_CHECKS = 6;

export interface CoordinatorParts {
  readonly stored: StoredBackup;
  readonly writer: string;
  readonly age: BackupAge;
  readonly figures: BackupFigures;
  row(): BackupRow;
  /** Unique within the cluster. */
  newAttemptId(): string;
}

/** The latest attempt whose end offsets are in a stored restore point. */
interface Confirmed {
  readonly attempt: string;
  readonly brokers: readonly BrokerId[];
  readonly isComplete: boolean;
  readonly metadataJson: string;
  /** Of the broker's metadata when it was last found equal to `metadataJson`. */
  version: MetadataVersion | null;
  /** The latest time at which the restore point covered everything. */
  atMs: number;
}

interface Probed {
  /** The unfenced brokers that have responded, and the others. */
  readonly brokers: readonly BrokerId[];
  readonly silent: readonly BrokerId[];
  readonly hasChanges: boolean;
}

/** Runs the rounds that write restore points, and expiry, while this broker is the coordinating broker. */
export class BackupCoordinator {
  readonly #host: BackupHost;
  readonly #parts: CoordinatorParts;
  readonly #peers: RoundPeers;
  readonly #chain: PointChain;
  readonly #newerBackup: NewerBackupCheck;
  readonly #schedule: RoundSchedule;
  readonly #rounds: Task;
  readonly #expiry: Expiry;
  readonly #expiryTask: Task;
  readonly #verifier: PointVerifier;
  /** For the next probe. */
  #damaged: readonly DamagedPart[] | undefined;
  readonly #delays: ErasureDelays;
  #confirmed: Confirmed | null = null;
  /** The problem that has lasted long enough to be reported. */
  #failure: Problem | null = null;
  #expiryFailure: Problem | undefined;
  /** Monotonic times. */
  #unchangedAtMs: number;
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  /** Null unless a flush waits for the next round. */
  #nextRound: PromiseWithResolvers<boolean> | null = null;
  /** All unfenced brokers have responded to the last probe of this session, so their writers are known. */
  #knowsAllWriters = false;

  constructor(parent: BackupHost, parts: CoordinatorParts) {
    const host = { ...parent, tasks: parent.tasks.child() };
    const { clock, tasks } = host;
    this.#host = host;
    this.#parts = parts;
    this.#peers = new RoundPeers(host, parts.stored.id.generation);
    this.#chain = new PointChain(host, { ...parts, windowMs: () => parts.row().windowMs });
    this.#newerBackup = new NewerBackupCheck(host, parts.stored.store);
    this.#schedule = new RoundSchedule(() => parts.row().intervalMs);
    this.#unchangedAtMs = clock.monotonic();
    this.#expiry = new Expiry({
      ...host,
      backup: parts.stored,
      windowMs: () => parts.row().windowMs,
      current: () => {
        const { newest } = this.#chain;
        // A coordinator that starts on a full bucket confirms nothing until expiry has made room.
        if (newest === null || (this.#confirmed === null && this.#failure === null)) return null;
        return { pointId: newest.id, confirmedMs: this.#confirmed?.isComplete ? this.#confirmed.atMs : newest.timeMs };
      },
    });
    this.#delays = new ErasureDelays({
      ...{ clock, tasks, backup: parts.stored, windowMs: () => parts.row().windowMs },
      mayRun: () => this.#mayDelete,
      onError: (error) => void problemOf(error, host),
      onUnpinned: () => this.#expiry.onPoint(),
    });
    this.#expiryTask = tasks.addPolled(STORE_BACKOFF, {
      isDue: () => this.#mayDelete && this.#expiry.isDue,
      step: () => this.#expire(),
      onError: (error) => {
        const { message } = problemOf(error, host);
        if (this.#expiryTask.failures >= FAILED_ATTEMPTS_MIN) this.#expiryFailure = expiryFailed(message);
        if (!tasks.isStopped) host.logger.warn("cannot delete expired backup objects; retrying", { why: message });
      },
    });
    this.#verifier = new PointVerifier(host, {
      stored: parts.stored,
      newest: () => (tasks.isStopped || this.#chain.conflict !== null ? null : this.#chain.newest),
      onDamage: (losses) => this.#repair(losses),
    });
    this.#rounds = tasks.add({ step: () => this.#run() });
    this.#rounds.wakeWithin(0);
  }

  get window(): BackupWindow | null {
    return this.#chain.window;
  }

  get failures(): BackupFailures {
    return {
      failure: this.#failure ?? undefined,
      verificationFailure: this.#verifier.failure,
      expiryFailure: this.#expiryFailure,
    };
  }

  get isFailing(): boolean {
    return this.#schedule.isFailing;
  }

  /** Another broker may have been the coordinator while this one had no session. */
  onSession(): void {
    this.#chain.invalidate();
    this.#knowsAllWriters = false;
    this.#report();
  }

  /** Starts the next round without delay. Resolves when it has ended, to true if a restore point covers everything. */
  flush(): Promise<boolean> {
    this.#nextRound ??= Promise.withResolvers();
    this.#rounds.wakeWithin(0);
    return this.#nextRound.promise;
  }

  /** Keeps the controller's age current during a slow round, and between rounds more than `periodMs` apart. */
  async updateAge(periodMs: number): Promise<void> {
    this.#verifier.task.wake();
    const isInRound = this.#rounds.isRunning;
    if (!isInRound && this.#parts.row().intervalMs <= periodMs) return;
    if (!isInRound) await this.#observe();
    if (!this.#host.tasks.isStopped) this.#report();
  }

  stop(): void {
    this.#host.tasks.stop();
    this.#nextRound?.resolve(false);
  }

  get #mayDelete(): boolean {
    const { tasks, session, remote } = this.#host;
    return !tasks.isStopped && this.#chain.conflict === null && session.isRegistered && remote.health.isReadable;
  }

  async #run(): Promise<void> {
    const { clock } = this.#host;
    const startedAtMs = clock.monotonic();
    const flushed = this.#nextRound;
    this.#nextRound = null;
    const problem = await this.#round().catch((error: unknown) => problemOf(error, this.#host));
    flushed?.resolve(problem === null);
    if (this.#host.tasks.isStopped) return;
    const delayMs = this.#schedule.onRound({ problem, startedAtMs, nowMs: clock.monotonic() });
    if (this.#confirmed !== null) void this.#newerBackup.runIfDue(this.#parts.row());
    if (problem !== null) this.#parts.figures.onFailure(problem.reason);
    this.#setFailure(this.#chain.conflict ?? (this.#schedule.isFailing ? problem : null));
    this.#report();
    this.#expiryTask.wake();
    this.#verifier.task.wake();
    this.#delays.task.wake();
    this.#rounds.wakeWithin(delayMs);
  }

  /** Resolves to null if a complete restore point covers everything that was committed before the call. */
  async #round(): Promise<Problem | null> {
    const { clock } = this.#host;
    const chain = this.#chain;
    const startedAtMs = clock.monotonic();
    const { brokers, silent, hasChanges } = await this.#observe();
    if (chain.conflict !== null) return chain.conflict;
    if (!hasChanges) return null;
    if (this.#host.remote.health.isReadable) await this.#load();
    if (!this.#host.remote.health.isUsable) return STORE_UNAVAILABLE;
    const { pauseMs, isFailing: allowsPartial } = this.#schedule;
    if (silent.length > 0 && !allowsPartial) return brokersUnreachable(silent);
    const attempt = this.#parts.newAttemptId();
    const context = { host: this.#host, peers: this.#peers, chain };
    // The restore point's own time is later than this after a clock was ahead.
    const atMs = Math.floor(clock.now());
    const { age } = this.#parts;
    // Until a round is complete, the age omits what changed before the brokers started to back up.
    const ageMs = age.shared.coveredMs > 0 ? age.ageMs : null;
    const outcome = await attemptPoint(context, { attempt, brokers, pauseMs, allowsPartial, ageMs });
    if (outcome.kind === "failed" || this.#host.tasks.isStopped) return outcome.problem;
    this.#confirm(outcome, { attempt, brokers, atMs });
    if (outcome.problem === null) this.#unchangedAtMs = startedAtMs;
    await this.#probe();
    const checkMs = INTERVALS_BETWEEN_CHECKS * this.#parts.row().intervalMs;
    if (outcome.isWritten && clock.monotonic() - this.#checkedAtMs >= checkMs) await this.#checkForConflict();
    return outcome.problem;
  }

  /** Probes the brokers, and adds the changes that only the coordinator sees. */
  async #observe(): Promise<Probed> {
    const { clock } = this.#host;
    const startedAtMs = clock.monotonic();
    const nowMs = Math.floor(clock.now());
    const confirmed = this.#confirmed;
    const probed = await this.#probe();
    if (confirmed !== this.#confirmed) return { ...probed, hasChanges: true };
    if (confirmed === null || probed.silent.length > 0 || !this.#isCurrent(confirmed, probed.brokers)) {
      this.#parts.age.onChange(this.#unchangedAtMs);
      return { ...probed, hasChanges: true };
    }
    this.#unchangedAtMs = startedAtMs;
    if (!probed.hasChanges) confirmed.atMs = nowMs;
    return probed;
  }

  /** Also tells the brokers which attempt is confirmed, and exchanges the age with them. */
  async #probe(): Promise<Probed> {
    const { age } = this.#parts;
    const unfenced = this.#host.cluster.brokers().flatMap(({ id, isFenced }) => (isFenced ? [] : [id]));
    const required = requiredBrokers(this.#host);
    const request = { confirmed: this.#confirmed?.attempt ?? null, age: age.shared, damaged: this.#damaged };
    this.#damaged = undefined;
    // A demoted broker needs the age for its metrics, and may have written the newest restore point.
    for (const broker of unfenced.filter((id) => !required.includes(id))) {
      void this.#peers
        .ask(broker, "probe", request)
        .then((response) => response && this.#chain.onWriter(response.writer));
    }
    const responses = await this.#peers.askAll(required, "probe", request);
    for (const response of responses.values()) {
      age.merge(response.age);
      this.#chain.onWriter(response.writer);
    }
    this.#knowsAllWriters = responses.size === required.length;
    return {
      brokers: [...responses.keys()],
      silent: required.filter((broker) => !responses.has(broker)),
      hasChanges: responses.values().some(({ hasChanges }) => hasChanges),
    };
  }

  /** The newest restore point is complete, and has the current metadata and these brokers. */
  #isCurrent(confirmed: Confirmed, brokers: readonly BrokerId[]): boolean {
    const { cluster } = this.#host;
    if (!confirmed.isComplete || confirmed.brokers.join() !== brokers.join()) return false;
    if (confirmed.version === cluster.version) return true;
    const metadata = backupMetadataOf(this.#host, this.#parts.row());
    if (JSON.stringify(metadata) !== confirmed.metadataJson) return false;
    confirmed.version = cluster.version;
    return true;
  }

  async #load(): Promise<void> {
    const { clock } = this.#host;
    const { age } = this.#parts;
    const wasCovered = age.shared.coveredMs > 0;
    if (wasCovered && this.#chain.newest === null) this.#chain.invalidate();
    await this.#chain.load();
    const { newest, window } = this.#chain;
    if (wasCovered && newest === null) this.#chain.conflict ??= BACKUP_DELETED;
    // All brokers have restarted since the last complete restore point, so only the store knows its time.
    if (!wasCovered && newest !== null && newest.outdated.length > 0) {
      age.onChange(clock.monotonic() - (clock.now() - (window?.toMs ?? newest.timeMs)));
    }
  }

  #confirm(
    outcome: Extract<AttemptOutcome, { kind: "stored" }>,
    plan: Pick<Confirmed, "attempt" | "brokers" | "atMs">,
  ): void {
    const { age, figures } = this.#parts;
    const { timeMs, metadata, isWritten, problem } = outcome;
    const isComplete = problem === null;
    this.#confirmed = { ...plan, isComplete, metadataJson: JSON.stringify(metadata), version: null };
    if (isComplete) age.merge({ coveredMs: Math.max(timeMs, age.shared.coveredMs + 1), ageMs: null });
    if (!isWritten) return;
    figures.onPoint({ isComplete });
    this.#expiry.onPoint();
  }

  async #checkForConflict(): Promise<void> {
    await this.#chain.checkForConflict();
    this.#checkedAtMs = this.#host.clock.monotonic();
  }

  async #expire(): Promise<void> {
    // Expiry would delete the objects of another cluster's restore points.
    await this.#checkForConflict();
    if (!this.#mayDelete) return;
    const fromMs = await this.#expiry.run();
    this.#delays.onPass(this.#expiry.skipped);
    const { obstacle } = this.#expiry;
    this.#expiryFailure = obstacle === null ? undefined : expiryFailed(obstacle);
    const { window } = this.#chain;
    if (fromMs !== null && window !== null) this.#chain.window = { fromMs, toMs: window.toMs };
  }

  /** Has the next round replace the damaged objects, even in an idle cluster. */
  #repair(losses: readonly Loss[]): void {
    if (losses.length === 0) {
      this.#chain.invalidate();
      this.#confirmed = null;
    }
    // Tiered storage repairs its own objects.
    const { generation } = this.#parts.stored.id;
    const own = losses.filter(
      ({ part, entry }) => part === "tail" || entry.history?.manifest.generation === generation,
    );
    const parts = own.map(({ part, entry: { topicId, partition } }) => ({ topicId, partition, part }));
    this.#damaged = [...new Map(parts.map((one) => [`${partitionKey(one)} ${one.part}`, one])).values()];
  }

  #setFailure(failure: Problem | null): void {
    const { logger } = this.#host;
    if (failure !== null && failure.reason !== this.#failure?.reason) {
      logger.warn("cannot write a complete restore point; retrying", { reason: failure.reason, why: failure.message });
    } else if (failure === null && this.#failure !== null) logger.info("restore points are complete again");
    this.#failure = failure;
  }

  #report(): void {
    const { session } = this.#host;
    const { generation } = this.#parts.stored.id;
    if (this.#chain.conflict !== null && this.#knowsAllWriters)
      session.sendBackup({ type: "backupConflict", generation });
    // Before its first result, the coordinator does not know the window.
    if (this.#confirmed === null && this.#failure === null) return;
    const outage = this.#host.remote.health.isUsable ? this.#expiryFailure : STORE_UNAVAILABLE;
    const progress: BackupProgress = {
      generation,
      window: this.window,
      newerBackup: this.#newerBackup.found,
      ageMs: this.#parts.age.ageMs,
      coveredMs: this.#confirmed?.isComplete === true ? this.#confirmed.atMs : undefined,
      verifiedMs: this.#verifier.verifiedMs,
      ...this.failures,
      erasureDelays: this.#delays.report({ window: this.window, failure: this.#failure, outage }),
    };
    session.sendBackup({ type: "backupProgress", progress });
  }
}
