import type { Intended } from "./surface.ts";

/**
 * Changes of what was released that were meant. `name` and `what` are the line that `make compat` prints, cut after the
 * name; `reason` says why the change benefits users of the old behaviour. An outdated entry also fails.
 */
export const intended: readonly Intended[] = [];

/** A released behaviour that was a wrong result, and that `make compat` cannot see. */
export interface Corrected {
  /** Its entry in CHANGELOG.md, which says what an affected user has to do. */
  readonly title: string;
  readonly reason: string;
  /** The test of the new behaviour. */
  readonly test: string;
}

export const corrected: readonly Corrected[] = [];
