import type { Clock } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { lowerOffset, type Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import type { SipKey } from "#base/sip-hash.ts";
import type { Compactor } from "#ports/compactor.ts";
import type { CompactionRun, Dirtiness } from "../../storage/compaction/log-compaction.ts";
import { hasCompactionDeadline } from "../../storage/log-config.ts";
import { ItemBackoffs } from "../../tasks/item-backoffs.ts";
import type { Scheduler } from "../../tasks/scheduler.ts";
import type { Service } from "../../tasks/services.ts";
import type { Replica } from "../replica.ts";
import { isTiered } from "../tiered/remote-states.ts";

/** A partition that could not be compacted is left alone so long: most causes stay until a person removes them. */
const FAILURE_PAUSE_MS = 15 * 60_000;

/** Configuration in force now. */
export interface CleanerLimits {
  /** `log.cleaner.backoff.ms`. */
  readonly backoffMs: number;
  /** `log.cleaner.dedupe.buffer.size`. */
  readonly keyBytesMax: number;
  /** `log.cleaner.io.max.bytes.per.second`. */
  readonly bytesPerSecond: number;
}

export interface LogCleanerOptions {
  readonly tasks: Scheduler;
  readonly compactor: Compactor;
  replicas(): Iterable<Replica>;
  limits(): CleanerLimits;
  /** Topics whose owner rewrites their logs itself are not compacted. */
  isLeftAlone(topic: string): boolean;
}

/** What the cleaner has done since the start, and how things stand. */
export class CleanerFigures {
  runs = 0;
  failures = 0;
  bytesRead = 0;
  /** Of rewritten segments: what they had less what they have. */
  bytesRemoved = 0;
  /** Of the partition that needed it most when last looked: 0 to 1. */
  dirtyRatioMax = 0;
  /** Partitions left alone since a failure. */
  uncleanable = 0;
}

/**
 * Compacts the partitions of one broker, one after the other and the dirtiest first, whether it leads or follows: each
 * replica by itself. A partition that fails is left alone for a while; the others go on. Source: Kafka's LogCleaner.
 */
export class LogCleaner implements Service {
  readonly figures = new CleanerFigures();
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #logger: Logger;
  readonly #options: LogCleanerOptions;
  readonly #backoffs: ItemBackoffs<Replica>;

  constructor(ports: { clock: Clock; random: Random; logger: Logger }, options: LogCleanerOptions) {
    this.#clock = ports.clock;
    this.#random = ports.random;
    this.#logger = ports.logger;
    this.#options = options;
    this.#backoffs = new ItemBackoffs(ports.clock, () => ({ minMs: FAILURE_PAUSE_MS, maxMs: FAILURE_PAUSE_MS }));
  }

  start(): void {
    const intervalMs = (): number => this.#options.limits().backoffMs;
    this.#options.tasks.add({ intervalMs, step: () => this.#round() }).wakeWithin(intervalMs());
  }

  /** Compacts until nothing needs it. When the broker stops, a run in progress ends with its log. */
  async #round(): Promise<void> {
    let rollAtMs = this.#clock.monotonic();
    while (!this.#options.tasks.isStopped) {
      // A round on a busy broker may never end.
      if (this.#clock.monotonic() >= rollAtMs) {
        await this.#rollOverdue();
        rollAtMs = this.#clock.monotonic() + this.#options.limits().backoffMs;
      }
      if (!(await this.#cleanOne())) return;
    }
  }

  async #rollOverdue(): Promise<void> {
    const limited: Replica[] = [];
    for (const replica of this.#options.replicas()) {
      if (hasCompactionDeadline(replica.config) && this.#isCleaned(replica)) limited.push(replica);
    }
    for (const replica of limited) {
      if (this.#options.tasks.isStopped || this.#backoffs.isPaused(replica)) continue;
      await this.#attempt(replica, () => replica.log.compaction.rollIfOverdue(this.#momentOf(replica)));
    }
  }

  /** Tiered topics are compacted in the object store. */
  #isCleaned(replica: Replica): boolean {
    return replica.config.isCompacted && !this.#options.isLeftAlone(replica.topic) && !isTiered(replica);
  }

  /** False when no partition needs it. */
  async #cleanOne(): Promise<boolean> {
    const replica = await this.#dirtiest();
    if (replica === null || this.#options.tasks.isStopped) return false;
    await this.#attempt(replica, async () => {
      const { keyBytesMax, bytesPerSecond } = this.#options.limits();
      const limits = { keyBytesMax, bytesPerSecond, hashKey: randomHashKey(this.#random) };
      const request = { ...limits, ...this.#momentOf(replica) };
      this.#note(await replica.log.compaction.run(this.#options.compactor, request));
    });
    return true;
  }

  async #dirtiest(): Promise<Replica | null> {
    const replicas: Replica[] = [];
    for (const replica of this.#options.replicas()) {
      if (this.#isCleaned(replica) && replica.log.compaction.isDirty) replicas.push(replica);
      else this.#backoffs.reset(replica);
    }
    let most: { replica: Replica; dirtiness: Dirtiness } | null = null;
    let ratioMax = 0;
    for (const replica of replicas) {
      if (this.#backoffs.isPaused(replica)) continue;
      const dirtiness = await this.#attempt(replica, () => replica.log.compaction.dirtiness(this.#momentOf(replica)));
      if (dirtiness === null || dirtiness === undefined) continue;
      ratioMax = Math.max(ratioMax, dirtiness.ratio);
      const isDue = dirtiness.isOverdue || dirtiness.ratio > replica.config.minCleanableDirtyRatio;
      if (isDue && (most === null || isBefore(dirtiness, most.dirtiness))) most = { replica, dirtiness };
    }
    this.figures.dirtyRatioMax = ratioMax;
    this.figures.uncleanable = replicas.filter((replica) => this.#backoffs.hasFailed(replica)).length;
    return most?.replica ?? null;
  }

  #momentOf(replica: Replica): { lastStableOffset: Offset; nowMs: number } {
    return { lastStableOffset: decidedEnd(replica), nowMs: this.#clock.now() };
  }

  /** Undefined when `work` failed: then the replica is left alone for a while. */
  async #attempt<T>(replica: Replica, work: () => Promise<T>): Promise<T | undefined> {
    try {
      const result = await work();
      this.#backoffs.reset(replica);
      return result;
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      this.figures.failures++;
      const triedAgainMs = this.#backoffs.pause(replica, { isFailure: true });
      const { topic, partition } = replica;
      const fields = { topic, partition, code: error.code, why: error.message, triedAgainMs };
      if (!this.#options.tasks.isStopped) this.#logger.error("log compaction failed", fields);
      return undefined;
    }
  }

  #note(run: CompactionRun): void {
    this.figures.runs++;
    this.figures.bytesRead += run.readBytes;
    this.figures.bytesRemoved += run.bytesBefore - run.bytesAfter;
  }
}

/** Each run has its own key, so that no producer can choose record keys whose hashes collide. */
export function randomHashKey(random: Random): SipKey {
  const word = (): number => Math.floor(random.next() * 2 ** 32);
  return [word(), word(), word(), word()];
}

const isBefore = (one: Dirtiness, other: Dirtiness): boolean =>
  one.isOverdue === other.isOverdue ? one.ratio > other.ratio : one.isOverdue;

/**
 * The last stable offset, even where it lies below the log start. Records of an open transaction must replace nothing
 * there either: a deletion that was not confirmed yet is undone by a restart.
 */
function decidedEnd({ log, highWatermark }: Replica): Offset {
  const unstable = log.producers.firstUnstable(highWatermark);
  return unstable < 0 ? highWatermark : lowerOffset(unstable, highWatermark);
}
