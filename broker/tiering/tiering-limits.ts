const MINUTE_MS = 60_000;

/** The intervals and sizes of tiering that have no configuration key. The simulator and tests scale them down. */
export interface TieringLimits {
  /** Records are uploaded at the latest this long after the leader saw them become stable. */
  readonly uploadAgeMs: number;
  /** Above this many bytes that await upload, a broker uploads its largest backlogs. */
  readonly pendingBytesMax: number;
  /** How often a leader lists a partition's objects to find orphans and missing objects. */
  readonly sweepIntervalMs: number;
  readonly backoffMsMin: number;
  readonly backoffMsMax: number;
  /** The broker reports a store to the controller as failed once probes have failed for this long. */
  readonly failureMs: number;
}

export const DEFAULT_TIERING_LIMITS: TieringLimits = {
  uploadAgeMs: 60 * MINUTE_MS,
  pendingBytesMax: 1024 * 1024 * 1024,
  sweepIntervalMs: 24 * 60 * MINUTE_MS,
  backoffMsMin: 200,
  backoffMsMax: 10_000,
  failureMs: 15_000,
};

/** The delay after `failures` consecutive failures, from 1. */
export const backoffMs = (failures: number, limits: TieringLimits): number =>
  Math.min(limits.backoffMsMax, limits.backoffMsMin * 2 ** (failures - 1));
