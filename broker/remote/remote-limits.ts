/** The limits of tiering that have no configuration key. The simulator and tests scale them down. */
export interface TieringLimits {
  readonly backoffMsMin: number;
  readonly backoffMsMax: number;
  /** The broker reports a store to the controller as failed once probes have failed for this long. */
  readonly failureMs: number;
  /** Without a compaction, remote segments are merged once this many fit into one. At least 2. */
  readonly mergeSegmentsMin: number;
}

export const DEFAULT_TIERING_LIMITS: TieringLimits = {
  backoffMsMin: 200,
  backoffMsMax: 10_000,
  failureMs: 15_000,
  mergeSegmentsMin: 64,
};

/** The delay after `failures` consecutive failures, from 1. */
export const backoffMs = (failures: number, limits: TieringLimits): number =>
  Math.min(limits.backoffMsMax, limits.backoffMsMin * 2 ** (failures - 1));
