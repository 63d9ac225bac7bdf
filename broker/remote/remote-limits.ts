import type { BackoffLimits } from "#base/backoff.ts";

/** The limits of tiering that have no configuration key. The simulator and tests scale them down. */
export interface TieringLimits {
  readonly backoff: BackoffLimits;
  /** The broker reports a store to the controller as failed once probes have failed for this long. */
  readonly failureMs: number;
  /** Without a compaction, remote segments are merged once this many fit into one. At least 2. */
  readonly mergeSegmentsMin: number;
}

export const STORE_BACKOFF: BackoffLimits = { minMs: 200, maxMs: 10_000 };

export const DEFAULT_TIERING_LIMITS: TieringLimits = {
  backoff: STORE_BACKOFF,
  failureMs: 15_000,
  mergeSegmentsMin: 64,
};
