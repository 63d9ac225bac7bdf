import type { Clock } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, type Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { RateLimiter } from "#base/rate-limiter.ts";
import type { MetadataRows } from "#contract/rows.ts";
import type { Disk } from "#ports/disk.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import type { Scheduler } from "../tasks/scheduler.ts";
import type { Service } from "../tasks/services.ts";
import type { Task } from "../tasks/task.ts";
import { loadProgress, type ScrubProgress, storeProgress } from "./scrub-progress.ts";

/** A pass is paced to take this fraction of the interval, which leaves room for growth and restarts. */
const INTERVAL_PART = 0.5;
const BYTES_PER_SECOND_MIN = 1024 * 1024;
/** Opening a segment and its indexes counts as reading this much, so that many small partitions are paced too. */
const SEGMENT_COST_BYTES = 16 * 1024;
/** How often the configuration is read while the scrub is idle, and how often its progress is stored. */
const CHECK_MS = 60_000;
/** A segment that keeps changing must not delay the other logs. */
const SEGMENT_ATTEMPTS_MAX = 3;
/** Shorter pauses are deferred until their sum reaches this length. */
const PAUSE_MS_MIN = 2;

export interface ScrubLimits {
  /** `log.scrub.interval.ms`; negative if the scrub is disabled. */
  readonly intervalMs: number;
  /** `log.scrub.io.max.bytes.per.second`. */
  readonly bytesPerSecondMax: number;
}

export interface ScrubberOptions {
  readonly tasks: Scheduler;
  logs(): Iterable<PartitionLog>;
  limits(): ScrubLimits;
  /** Verifies the files at the top of the data directory, and rewrites damaged ones. */
  verifyDirectory(): Promise<void>;
  onBug(error: unknown): void;
}

class ScrubFigures {
  bytesRead = 0;
  /** The Unix time since which all data has been verified or newly written; null while the scrub is not running. */
  verifiedAtMs: number | null = null;
}

/** Unwinds a pass when the broker stops or the scrub is disabled. */
class Interrupted extends Error {}

/**
 * Reads every replica of a broker once per interval, leaders and followers alike, so that damage is found and repaired
 * while other copies are still intact. The logs record what it finds.
 */
export class Scrubber implements Service {
  readonly figures = new ScrubFigures();
  readonly #ports: { clock: Clock; disk: Disk; logger: Logger };
  readonly #options: ScrubberOptions;
  readonly #task: Task;
  readonly #limiter: RateLimiter;
  #progress: ScrubProgress | null = null;
  #storedAtMs = 0;
  /** The bytes that the current pass must read, including `SEGMENT_COST_BYTES` for each segment. */
  #passBytes = 0;
  #isFirstPass = true;

  constructor(ports: { clock: Clock; disk: Disk; logger: Logger }, options: ScrubberOptions) {
    this.#ports = ports;
    this.#options = options;
    this.#limiter = new RateLimiter(ports.clock, BYTES_PER_SECOND_MIN);
    this.#task = options.tasks.add({
      isDue: () => this.#isEnabled,
      step: () => this.#run(),
      onError: (error) => {
        this.figures.verifiedAtMs = null;
        if (!(error instanceof Interrupted)) options.onBug(error);
      },
    });
  }

  onRows({ brokerConfigs }: MetadataRows): void {
    if (brokerConfigs.length > 0) this.#task.wake();
  }

  /** Starts the scrub, or makes it follow a new configuration. */
  onSession(): void {
    this.#task.wake();
  }

  async close(): Promise<void> {
    await this.#task.join();
    if (this.#progress?.pass) await storeProgress(this.#ports.disk, this.#progress);
  }

  get #isEnabled(): boolean {
    return !this.#options.tasks.isStopped && this.#options.limits().intervalMs > 0;
  }

  async #run(): Promise<never> {
    const { clock, disk } = this.#ports;
    this.#progress ??= (await loadProgress(disk)) ?? this.#firstProgress();
    for (;;) {
      const { verifiedAtMs, pass } = this.#progress;
      this.figures.verifiedAtMs = verifiedAtMs;
      // A time in the future means that the clock was set back.
      const ageMs = clock.now() - verifiedAtMs;
      const waitMs = pass === null && ageMs >= 0 ? this.#options.limits().intervalMs - ageMs : 0;
      if (waitMs > 0) await this.#sleep(Math.min(waitMs, CHECK_MS));
      else await this.#pass(verifiedAtMs, pass ?? { startedAtMs: clock.now(), folder: "", offset: FIRST_OFFSET });
    }
  }

  /** Without stored progress, the first pass starts immediately. In a new data directory it has nothing to read. */
  #firstProgress(): ScrubProgress {
    const nowMs = this.#ports.clock.now();
    return { verifiedAtMs: nowMs, pass: { startedAtMs: nowMs, folder: "", offset: FIRST_OFFSET } };
  }

  async #pass(verifiedAtMs: number, start: NonNullable<ScrubProgress["pass"]>): Promise<void> {
    const { clock, disk } = this.#ports;
    const { startedAtMs } = start;
    // A broker that has just started is busy with elections and with catching up.
    if (this.#isFirstPass) await this.#sleep(Math.min(this.#options.limits().intervalMs / 10, CHECK_MS));
    this.#isFirstPass = false;
    const logs = [...this.#options.logs()].sort((one, other) => (one.folder < other.folder ? -1 : 1));
    this.#passBytes = logs.reduce((sum, log) => sum + log.sizeBytes + log.segmentCount * SEGMENT_COST_BYTES, 0);
    for (const log of logs) {
      const { folder } = log;
      if (folder < start.folder) continue;
      await this.#verifyLog(log, folder === start.folder ? start.offset : FIRST_OFFSET, async (offset) => {
        this.#progress = { verifiedAtMs, pass: { startedAtMs, folder, offset } };
        if (clock.monotonic() - this.#storedAtMs < CHECK_MS) return;
        this.#storedAtMs = clock.monotonic();
        await storeProgress(disk, this.#progress);
      });
    }
    await this.#attempt("", () => this.#options.verifyDirectory());
    this.#progress = { verifiedAtMs: startedAtMs, pass: null };
    await storeProgress(disk, this.#progress);
    await this.#sleep(0);
  }

  /** Segments come and go meanwhile, so each one is looked up by offset. */
  async #verifyLog(log: PartitionLog, from: Offset, onVerified: (end: Offset) => Promise<void>): Promise<void> {
    const onBlock = async (sizeBytes: number): Promise<void> => {
      this.figures.bytesRead += sizeBytes;
      await this.#spend(sizeBytes);
    };
    const { logEnd } = log;
    for (let next = from, attempts = 0; !log.isClosed;) {
      const segment = log.segments.find(({ endOffset }) => endOffset > next);
      await this.#spend(SEGMENT_COST_BYTES);
      if (segment === undefined || segment.baseOffset >= logEnd) break;
      const { endOffset } = segment;
      const isDone = await this.#attempt(log.folder, async () => {
        const verified = await log.verifySegment(segment, { onBlock });
        if (verified?.gaps.some(({ start, end }) => start.offset === end.offset)) {
          await log.repair.removeSurplus(segment);
        }
        return verified !== null;
      });
      // A truncation interrupts the verification, and leaves the rest of the segment unverified.
      if (isDone === false && ++attempts < SEGMENT_ATTEMPTS_MAX) continue;
      attempts = 0;
      next = endOffset;
      await onVerified(next);
      if (next >= logEnd) break;
    }
    if (!log.isClosed) await this.#attempt(log.folder, () => log.stateFiles.repair());
  }

  /** Null if the disk has failed. */
  async #attempt<T>(folder: string, verify: () => Promise<T>): Promise<T | null> {
    try {
      return await verify();
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      if (!this.#options.tasks.isStopped)
        this.#ports.logger.warn("scrub cannot verify a file", { folder, why: error.message });
      return null;
    }
  }

  async #spend(sizeBytes: number): Promise<void> {
    if (!this.#isEnabled) throw new Interrupted();
    const { intervalMs, bytesPerSecondMax } = this.#options.limits();
    const neededPerSecond = (1000 * this.#passBytes) / (intervalMs * INTERVAL_PART);
    this.#limiter.perSecond = Math.min(bytesPerSecondMax, Math.max(BYTES_PER_SECOND_MIN, neededPerSecond));
    this.#limiter.charge(sizeBytes);
    const { debtMs } = this.#limiter;
    if (debtMs >= PAUSE_MS_MIN) await this.#sleep(debtMs);
  }

  async #sleep(pauseMs: number): Promise<void> {
    if (!this.#isEnabled) throw new Interrupted();
    await this.#task.sleep(pauseMs);
    if (!this.#isEnabled) throw new Interrupted();
  }
}
