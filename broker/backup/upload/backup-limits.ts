import { DEFAULT_TIERING_LIMITS, type TieringLimits } from "../../remote/remote-limits.ts";

/** The limits of backup's uploads that have no configuration key. The simulator and tests scale them down. */
export interface BackupLimits extends TieringLimits {
  readonly tickMs: number;
  /** A bundle ends at this size, and starts before the next restore point if this much is pending. */
  readonly bundleBytes: number;
  /** Bundles in memory, in addition to the one that is being filled. */
  readonly bundlesInFlight: number;
  /** A backlog below this size goes into bundles, however small the configuration makes remote segments. */
  readonly backlogBytesMin: number;
  /** An old tail up to this size is copied into a new bundle. A larger one gets a remote segment. */
  readonly smallTailBytes: number;
}

export const DEFAULT_BACKUP_LIMITS: BackupLimits = {
  ...DEFAULT_TIERING_LIMITS,
  tickMs: 250,
  bundleBytes: 8 * 1024 * 1024,
  bundlesInFlight: 3,
  backlogBytesMin: 64 * 1024 * 1024,
  smallTailBytes: 256 * 1024,
};
