/*
 * Chooses the logs that a round of the background sync takes before they are due. Logs that became busy together would
 * otherwise be due together in every cycle, and their fsyncs would saturate the disk. Once they are staggered, each log
 * waits until it is due again, so pacing adds few fsyncs.
 */

/** A log is due at this size, because one fsync cannot be spread. Its data then costs far more IOPS than the fsync. */
export const UNSYNCED_BYTES_MAX = 16 * 1024 * 1024;
/** Below one disk request of a cloud volume, the number of fsyncs matters, and not their size. */
const LARGE_BYTES_MIN = 256 * 1024;

export interface Backlog {
  readonly sizeBytes: number;
  /** The age of the oldest unsynced write, in rounds. */
  readonly ageRounds: number;
  /** The rounds until the log is due by its age; 0 if it is due. */
  readonly roundsLeft: number;
}

interface Job<T> {
  readonly backlog: T;
  readonly roundsLeft: number;
  readonly cost: number;
}

/** The lowest cost per round at which every job is done when it is due. `jobs` are in the order of their due time. */
function evenPace(jobs: readonly Job<unknown>[]): number {
  let [total, pace] = [0, 0];
  for (const { cost, roundsLeft } of jobs) {
    total += cost;
    pace = Math.max(pace, total / (roundsLeft + 1));
  }
  return pace;
}

/** The first jobs that fit into `allowance`. It is not rounded up, so that a lone log waits until it is due. */
function within<T>(jobs: readonly Job<T>[], allowance: number): T[] {
  const taken: T[] = [];
  let total = 0;
  for (const { backlog, cost } of jobs) {
    total += cost;
    if (total > allowance) break;
    taken.push(backlog);
  }
  return taken;
}

/** The cost is the size that the log will have when it is due, if it keeps its rate. */
function jobInBytes<T extends Backlog>(backlog: T): Job<T> {
  const { sizeBytes, ageRounds } = backlog;
  const bytesPerRound = sizeBytes / Math.max(1, ageRounds);
  const roundsUntilFull = Math.max(0, Math.ceil((UNSYNCED_BYTES_MAX - sizeBytes) / bytesPerRound));
  const roundsLeft = Math.min(backlog.roundsLeft, roundsUntilFull);
  return { backlog, roundsLeft, cost: sizeBytes + bytesPerRound * roundsLeft };
}

/** Logs with short cycles are paced separately. They would always come first, and use up the others' allowance. */
function pacedByBytes<T extends Backlog>(backlogs: readonly T[]): T[] {
  const jobs = backlogs.map(jobInBytes).sort((a, b) => a.roundsLeft - b.roundsLeft);
  const byCycle = Map.groupBy(jobs, ({ backlog, roundsLeft }) => Math.ceil(Math.log2(backlog.ageRounds + roundsLeft)));
  return [...byCycle.values()].flatMap((group) => within(group, evenPace(group)));
}

/**
 * The logs to sync in this round, so that rounds have similar numbers of bytes and of fsyncs. It includes every log
 * that is due. `backlogs` and the result are oldest first.
 */
export function pacedRound<T extends Backlog>(backlogs: readonly T[]): T[] {
  const isLarge = ({ sizeBytes }: Backlog): boolean => sizeBytes >= LARGE_BYTES_MIN;
  const large = pacedByBytes(backlogs.filter(isLarge));
  const jobs = backlogs.map((backlog) => ({ backlog, roundsLeft: backlog.roundsLeft, cost: 1 }));
  const smallJobs = jobs.filter(({ backlog }) => !isLarge(backlog));
  const chosen = new Set([...large, ...within(smallJobs, evenPace(jobs) - large.length)]);
  return backlogs.filter((backlog) => backlog.roundsLeft === 0 || chosen.has(backlog));
}
