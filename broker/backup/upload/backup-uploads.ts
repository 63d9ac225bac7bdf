import { isTidemarkError } from "#base/errors.ts";
import { partitionKey } from "#base/ids.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { BackupId } from "#contract/backup.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import { isTermEnded } from "../../replication/leader/term.ts";
import type { Replica } from "../../replication/replica.ts";
import { newWriter, type PartitionRef } from "../../remote/format/object-keys.ts";
import { ManifestCache } from "../../remote/read/manifest-cache.ts";
import type { Task } from "../../tasks/task.ts";
import { StoredBackup } from "../catalog/stored-backup.ts";
import { BackupKeys } from "../format/backup-keys.ts";
import type { PartitionBackup, RestorePoint } from "../format/restore-point.ts";
import type { BackupLimits } from "./backup-limits.ts";
import type { BackupTerm } from "./backup-term.ts";
import { renewOldTails, type Target, withoutBacklogs } from "./bundle-plan.ts";
import { BundleWriter } from "./bundle-writer.ts";
import { ErasureReview } from "./erasure-review.ts";
import { entriesOf, LedPartitions } from "./led-partitions.ts";
import { type DamagedPart, ObjectCheck } from "./object-check.ts";
import { type Position, positionOf } from "./position.ts";
import type { BackupContext, UploadHost } from "./upload-context.ts";

/** An idle broker looks at its partitions only in one of this many ticks. */
const IDLE_TICKS = 20;

/** What follows "partition NAME" in the message of each reason. */
const FAILURES = {
  CatchingUp: "is still being uploaded",
  Damaged: "has damaged records; its backup continues when they are repaired",
  Restoring: "is being restored; its backup starts when its history has been copied",
  LeaderChanged: "has changed its leader",
} as const;

/** Why a partition has no entry. */
export interface CoverFailure extends PartitionRef {
  readonly reason: keyof typeof FAILURES;
  readonly message: string;
}

/** Each position is in one of the two lists. */
export interface Covered {
  readonly entries: readonly PartitionBackup[];
  readonly failures: readonly CoverFailure[];
}

/** Uploads the records of the partitions that one broker leads, for one backup (docs/adr/0049). */
export class BackupUploads {
  readonly #context: BackupContext;
  readonly #partitions: LedPartitions;
  readonly #bundles: BundleWriter;
  readonly #erasure: ErasureReview;
  /** Only one piece of work changes tails at a time. */
  readonly #turns = new Semaphore(1);
  readonly #earlyBundles: Task;
  readonly #check: ObjectCheck;
  readonly #checking: Task;
  /** Null unless the last look at the partitions found no work. */
  #idle: { readonly progress: number; ticks: number } | null = null;
  #serial = 0;
  /** Of the newest position that `cover` has had. An older one could name objects that were dropped since. */
  #coveredSerial = 0;
  #coveredSequence = 0;

  constructor(host: UploadHost, options: { backupId: BackupId; limits: BackupLimits }) {
    const context = contextOf(host, options.backupId, options.limits);
    const { tasks, limits, health } = context;
    this.#context = context;
    this.#partitions = new LedPartitions(context, (error, term) => this.#onError(error, term));
    this.#bundles = new BundleWriter(context, new BackupKeys(options.backupId));
    this.#erasure = new ErasureReview(context, this.#partitions);
    this.#earlyBundles = tasks.addPolled(limits.backoff, {
      isDue: () => health.isUsable && this.#earlyTargets().length > 0,
      step: () => this.#turns.pass(() => this.#writeEarlyBundle()),
      onError: (error) => this.#onError(error),
    });
    this.#check = new ObjectCheck(context, new StoredBackup(host.store, options.backupId));
    this.#checking = tasks.addPolled(limits.backoff, {
      isDue: () => health.isUsable && this.#check.isDue,
      step: () => this.#check.run(),
      onError: (error) => this.#onError(error),
    });
    tasks.every(limits.tickMs, () => this.#tick());
  }

  /** Names this process in bundles, remote segments and manifests. */
  get writer(): string {
    return this.#context.writer;
  }

  /** Of the last bundle. Positions that are taken later are at or above the ends of its chunks. */
  get lastSequence(): number {
    return this.#bundles.lastSequence;
  }

  get uploadedBytes(): number {
    return this.#context.figures.uploadedBytes;
  }

  /** One more restore point would have shorter tails or fewer deleted records, even if no offset has changed. */
  get hasNewHistory(): boolean {
    return this.#partitions.all.some(({ hasNewHistory }) => hasNewHistory) || this.#erasure.isDue;
  }

  onDamaged(damaged: readonly DamagedPart[]): void {
    this.#check.onDamaged(damaged);
  }

  /** Null unless the replica is a leader that knows its committed records and awaits neither store nor restore. */
  position(replica: Replica): Position | null {
    return positionOf(replica, this.#partitions.get(replica)?.writer ?? null, ++this.#serial);
  }

  /**
   * Resolves when stored objects cover the positions, except those with a large backlog. `previous` gives the restore
   * point that new leaders continue, and is called only if there are any. Rejects with ObjectStoreError.
   */
  cover(positions: readonly Position[], previous: () => Promise<RestorePoint | null>): Promise<Covered> {
    return this.#turns.pass(async () => {
      const targets = await this.#moveTo(positions, previous);
      const hasNews = this.lastSequence > this.#coveredSequence || targets.some((one) => one.coverage.end < one.to);
      if (hasNews) renewOldTails(this.#context, targets, this.#bundles.now);
      this.#erasure.run(targets.map(({ coverage }) => coverage));
      this.#idle = null;
      await this.#bundle(targets.filter(({ coverage, to }) => coverage.end < to));
      this.#coveredSequence = this.lastSequence;
      const reported = targets.flatMap(({ coverage, position }) => {
        const entry = coverage.term.isCurrent ? coverage.entryAt(position) : null;
        return entry === null ? [] : [{ coverage, position, entry }];
      });
      this.#check.onReported(reported);
      const covered = new Set(reported.map(({ position }) => position));
      const failures = positions.filter((one) => !covered.has(one)).map((one) => this.#failureOf(one));
      return { entries: reported.map(({ entry }) => entry), failures };
    });
  }

  /** Does not wait: a request in progress may still take effect, as after a crash. */
  stop(): void {
    this.#context.tasks.stop();
    this.#partitions.stop();
  }

  #tick(): void {
    const { progress } = this.#partitions;
    this.#checking.wake();
    if (this.#idle?.progress === progress && ++this.#idle.ticks < IDLE_TICKS) return;
    const hasHistoryWork = this.#partitions.tick() || this.#context.throttle.isExhausted;
    const hasBundleWork = this.#earlyTargets().length > 0;
    if (hasBundleWork) this.#earlyBundles.wake();
    this.#idle = hasHistoryWork || hasBundleWork ? null : { progress, ticks: 0 };
  }

  async #moveTo(
    positions: readonly Position[],
    previous: () => Promise<RestorePoint | null>,
  ): Promise<(Target & { readonly position: Position })[]> {
    const fresh = positions.filter(({ serial }) => serial > this.#coveredSerial);
    this.#coveredSerial = fresh.reduce((max, { serial }) => Math.max(max, serial), this.#coveredSerial);
    const newcomers = fresh.filter((one) => this.#isEligible(one) && !this.#partitions.isEstablished(one.replica));
    const entries = entriesOf(newcomers.length === 0 ? null : await previous());
    const rejected = new Set<Position>();
    for (const position of newcomers) {
      const found = entries.get(partitionKey(position)) ?? null;
      const isDeposed = found !== null && found.entry.leaderEpoch > position.leaderEpoch;
      if (isDeposed || !this.#isEligible(position)) rejected.add(position);
      else await this.#partitions.establish(position.replica, found, this.#bundles.now).catch(unlessOfOnePartition);
    }
    return fresh.flatMap((position) => {
      const coverage = this.#partitions.get(position.replica);
      if (coverage === undefined || rejected.has(position) || !this.#isEligible(position)) return [];
      coverage.moveTo(position);
      return [{ coverage, position, to: position.endOffset }];
    });
  }

  #isEligible(position: Position): boolean {
    return !this.#context.tasks.isStopped && position.term.isReady && !this.#isRestoring(position);
  }

  #isRestoring({ topicId }: Position): boolean {
    return this.#context.cluster.topic(topicId)?.restore !== undefined;
  }

  /** Resolves when the bundles are stored. A large backlog gets remote segments instead. */
  async #bundle(targets: readonly Target[]): Promise<void> {
    const bundled = new Set(withoutBacklogs(this.#context, targets));
    for (const target of targets) if (!bundled.has(target)) target.coverage.writer.hurry();
    try {
      for (const target of bundled) await this.#bundleUpTo(target);
    } finally {
      this.#bundles.seal();
    }
    await this.#bundles.flush();
  }

  async #bundleUpTo(target: Target): Promise<void> {
    const { coverage, to } = target;
    try {
      for (let restarts = 0; coverage.end < to;) {
        const outcome = await this.#bundles.addChunk(coverage, to);
        if (outcome === null) return;
        if (outcome === "added") continue;
        // The whole log is pending again. If it is small, the restore point need not be partial.
        if (restarts++ > 0 || withoutBacklogs(this.#context, [target]).length === 0) return;
      }
    } catch (error) {
      unlessOfOnePartition(error);
    }
  }

  #failureOf(position: Position): CoverFailure {
    const { topicId, partition, replica, endOffset } = position;
    const damaged = replica.log.damage.firstFrom(this.#partitions.get(replica)?.end ?? position.logStart);
    let reason: CoverFailure["reason"] = damaged !== undefined && damaged.from < endOffset ? "Damaged" : "CatchingUp";
    if (this.#isRestoring(position)) reason = "Restoring";
    else if (!position.term.isReady || this.#partitions.get(replica) === undefined) reason = "LeaderChanged";
    return { topicId, partition, reason, message: `partition ${replica.topic}-${partition} ${FAILURES[reason]}` };
  }

  /** Empty unless they fill a bundle. */
  #earlyTargets(): Target[] {
    const pending = this.#partitions.all
      .map((coverage) => ({ coverage, to: coverage.term.replica.highWatermark }))
      .filter(({ coverage, to }) => coverage.end < to && !coverage.awaitsPosition)
      .filter(({ coverage }) => coverage.term.replica.log.damage.firstFrom(coverage.end) === undefined);
    const targets = withoutBacklogs(this.#context, pending);
    const sizeBytes = targets.reduce((sum, { coverage, to }) => sum + coverage.bytesUpTo(to), 0);
    return sizeBytes >= this.#context.limits.bundleBytes ? targets : [];
  }

  /** Takes the largest partitions, so that slow ones have chunks in few bundles. False if it read nothing. */
  async #writeEarlyBundle(): Promise<boolean> {
    const before = this.lastSequence;
    try {
      for (const { coverage, to } of this.#earlyTargets().reverse()) {
        if (this.lastSequence > before) break;
        await this.#bundles.addChunk(coverage, to).catch(unlessOfOnePartition);
      }
    } finally {
      this.#bundles.seal();
    }
    return this.lastSequence > before;
  }

  #onError(error: unknown, term?: BackupTerm): void {
    const { logger } = this.#context;
    if (this.#context.tasks.isStopped || term?.isCurrent === false || isTermEnded(error)) return;
    const fields = { ...term?.names, why: Error.isError(error) ? error.message : String(error) };
    if (isObjectStoreError(error) || isTidemarkError(error)) {
      logger.warn("cannot upload records for the backup; retrying", fields);
    } else {
      logger.error("backup failed with an internal error", fields);
      this.#context.onBug(error);
    }
  }
}

/** A lost leadership or an unreadable log leaves one partition without an entry. Other errors concern all. */
function unlessOfOnePartition(error: unknown): void {
  if (!isTermEnded(error) && !isTidemarkError(error)) throw error;
}

function contextOf(host: UploadHost, { generation }: BackupId, limits: BackupLimits): BackupContext {
  const { health, keys, throttle } = host.remote;
  return {
    ...{ ...host, health, keys, throttle, generation, limits },
    tasks: host.tasks.child(),
    logger: new LimitedLogger(host),
    manifests: new ManifestCache({ store: host.store, keys }),
    writer: newWriter(host.random),
    figures: { uploadedBytes: 0 },
  };
}
