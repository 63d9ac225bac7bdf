import { sleep } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { VerificationReport } from "#contract/backup-reports.ts";
import type { Scheduler } from "../../tasks/scheduler.ts";
import { qualifiedId, type ResolvedPoint } from "../catalog/resolve.ts";
import { type Verification, verifyPoint } from "../catalog/verify.ts";
import type { OwnBackups } from "./own-backups.ts";
import { Rejection } from "./rejection.ts";
import { verificationReportOf } from "./reports.ts";

/** A request waits this long for the result, and then gets the progress. */
const WAIT_MS = 1000;
/** A verification whose client has stopped asking ends after this time. */
const ABANDONED_MS = 10_000;

export interface VerificationState {
  readonly isDone: boolean;
  readonly verification: VerificationReport;
}

interface Job {
  readonly resolved: ResolvedPoint;
  readonly isQuick: boolean;
  readonly result: Promise<Verification>;
  readonly progress: { verifiedBytes: number; askedAtMs: number; isRunning: boolean };
}

/**
 * Verifies restore points for clients. A verification takes longer than any request may, so its client polls. One runs
 * at a time, which bounds the memory and the bandwidth that clients can take from the broker.
 */
export class Verifications {
  readonly #tasks: Scheduler;
  readonly #backups: OwnBackups;
  #job: Job | null = null;

  constructor(tasks: Scheduler, backups: OwnBackups) {
    this.#tasks = tasks;
    this.#backups = backups;
  }

  async poll(target: RestoreTarget, isQuick: boolean): Promise<VerificationState> {
    const job = this.#jobFor(target, isQuick) ?? this.#start(await this.#backups.resolve(target), isQuick);
    const { resolved, progress } = job;
    progress.askedAtMs = this.#tasks.clock.monotonic();
    try {
      const result = await Promise.race([job.result, sleep(this.#tasks.clock, WAIT_MS).then(() => null)]);
      if (result !== null) return { isDone: true, verification: verificationReportOf(resolved, result) };
      const partial = { partitionCount: resolved.point.partitions.length, problems: [], ...progress };
      return { isDone: false, verification: verificationReportOf(resolved, partial) };
    } finally {
      // The result is delivered once: objects may be damaged or repaired before the next request.
      if (!progress.isRunning && this.#job === job) this.#job = null;
    }
  }

  #jobFor({ clusterId, name }: RestoreTarget, isQuick: boolean): Job | null {
    const job = this.#job;
    if (job === null || this.#isAbandoned(job.progress)) return null;
    const { ref } = job.resolved;
    return clusterId === qualifiedId(ref) && name === ref.pointId && isQuick === job.isQuick ? job : null;
  }

  #isAbandoned({ askedAtMs }: Job["progress"]): boolean {
    return this.#tasks.isStopped || this.#tasks.clock.monotonic() - askedAtMs > ABANDONED_MS;
  }

  #start(resolved: ResolvedPoint, isQuick: boolean): Job {
    if (this.#job?.progress.isRunning === true) {
      const message = "the broker is verifying another restore point; retry later, or verify with --store";
      throw new Rejection(kafkaErrors.THROTTLING_QUOTA_EXCEEDED, message);
    }
    const progress = { verifiedBytes: 0, askedAtMs: this.#tasks.clock.monotonic(), isRunning: true };
    const onProgress = (verifiedBytes: number): void => {
      progress.verifiedBytes = verifiedBytes;
      if (this.#isAbandoned(progress)) throw new Rejection(kafkaErrors.REQUEST_TIMED_OUT, "the verification has ended");
    };
    const result = verifyPoint(resolved, { isQuick, onProgress }).finally(() => {
      progress.isRunning = false;
    });
    // The next poll gets the failure, if there is a next one.
    result.catch(() => {});
    this.#job = { resolved, isQuick, result, progress };
    return this.#job;
  }
}
