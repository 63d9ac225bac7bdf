import type { Clock, Timer } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { lowerOffset, type Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import type { SipKey } from "#base/sip-hash.ts";
import type { Compactor } from "#ports/compactor.ts";
import type { CompactionRun, Dirtiness } from "../../storage/compaction/log-compaction.ts";
import type { Replica } from "../replica.ts";
import { isTiered } from "../tiered/remote-states.ts";

/** A partition that could not be compacted is left alone so long: most causes stay until a person removes them. */
const FAILURE_PAUSE_MS = 15 * 60_000;
/** Longer than any timer can run: such a time means never. */
const TIMER_MS_MAX = 2 ** 31 - 1;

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
export class LogCleaner {
  readonly figures = new CleanerFigures();
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #logger: Logger;
  readonly #options: LogCleanerOptions;
  /** When a replica that failed is tried again. */
  readonly #pausedUntilMs = new Map<Replica, number>();
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(ports: { clock: Clock; random: Random; logger: Logger }, options: LogCleanerOptions) {
    this.#clock = ports.clock;
    this.#random = ports.random;
    this.#logger = ports.logger;
    this.#options = options;
  }

  start(): void {
    const backoffMs = Math.min(this.#options.limits().backoffMs, TIMER_MS_MAX);
    this.#timer = this.#clock.after(backoffMs, () => void this.#round());
  }

  /** Begins no further run. A run under way ends with its log. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Compacts until nothing needs it, then waits. */
  async #round(): Promise<void> {
    while (!this.#isStopped && (await this.#cleanOne())) continue;
    if (!this.#isStopped) this.start();
  }

  /** False when no partition needs it. */
  async #cleanOne(): Promise<boolean> {
    const replica = await this.#dirtiest();
    if (replica === null || this.#isStopped) return false;
    await this.#attempt(replica, async () => {
      const { keyBytesMax, bytesPerSecond } = this.#options.limits();
      const limits = { keyBytesMax, bytesPerSecond, hashKey: randomHashKey(this.#random) };
      const request = { ...limits, lastStableOffset: decidedEnd(replica), nowMs: this.#clock.now() };
      this.#note(await replica.log.compaction.run(this.#options.compactor, request));
    });
    return true;
  }

  async #dirtiest(): Promise<Replica | null> {
    const { isLeftAlone } = this.#options;
    // Tiered topics are compacted in the object store.
    const isCleaned = (replica: Replica): boolean =>
      replica.config.isCompacted && replica.log.compaction.isDirty && !isLeftAlone(replica.topic) && !isTiered(replica);
    const replicas = [...this.#options.replicas()].filter(isCleaned);
    for (const paused of this.#pausedUntilMs.keys()) if (!replicas.includes(paused)) this.#pausedUntilMs.delete(paused);
    let most: { replica: Replica; dirtiness: Dirtiness } | null = null;
    let ratioMax = 0;
    for (const replica of replicas) {
      if ((this.#pausedUntilMs.get(replica) ?? 0) > this.#clock.monotonic()) continue;
      const dirtiness = await this.#attempt(replica, () => this.#dirtinessOf(replica));
      if (dirtiness === null || dirtiness === undefined) continue;
      ratioMax = Math.max(ratioMax, dirtiness.ratio);
      const isDue = dirtiness.isOverdue || dirtiness.ratio > replica.config.minCleanableDirtyRatio;
      if (isDue && (most === null || isBefore(dirtiness, most.dirtiness))) most = { replica, dirtiness };
    }
    this.figures.dirtyRatioMax = ratioMax;
    this.figures.uncleanable = this.#pausedUntilMs.size;
    return most?.replica ?? null;
  }

  #dirtinessOf(replica: Replica): Promise<Dirtiness | null> {
    return replica.log.compaction.dirtiness({ lastStableOffset: decidedEnd(replica), nowMs: this.#clock.now() });
  }

  /** Undefined when `work` failed: then the replica is left alone for a while. */
  async #attempt<T>(replica: Replica, work: () => Promise<T>): Promise<T | undefined> {
    try {
      const result = await work();
      this.#pausedUntilMs.delete(replica);
      return result;
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      this.figures.failures++;
      this.#pausedUntilMs.set(replica, this.#clock.monotonic() + FAILURE_PAUSE_MS);
      this.figures.uncleanable = this.#pausedUntilMs.size;
      const { topic, partition } = replica;
      const fields = { topic, partition, code: error.code, why: error.message, triedAgainMs: FAILURE_PAUSE_MS };
      if (!this.#isStopped) this.#logger.error("log compaction failed", fields);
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
