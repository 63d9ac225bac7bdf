import type { BackupGap, BackupWindow } from "./backup.ts";

/* What `tidemark backup` prints as JSON, whether a broker or the command itself has read the object store. */

export interface PointReport {
  readonly clusterId: string;
  readonly generation: string;
  readonly pointId: string;
  readonly timeMs: number;
}

export interface PinReport {
  readonly name: string;
  readonly pointId: string;
  readonly timeMs: number;
}

export interface BackupListing {
  readonly clusterId: string;
  readonly generation: string;
  /** Null if the newest restore point is damaged. */
  readonly name: string | null;
  /** Also null for a cluster on one machine. */
  readonly namespace: string | null;
  /** The restore points that the cluster and its ancestors were restored from, newest first. */
  readonly ancestors: readonly PointReport[];
  /** Null without a complete restore point. */
  readonly window: BackupWindow | null;
  /** Within the window, oldest first. */
  readonly gaps: readonly BackupGap[];
  readonly newest: { readonly pointId: string; readonly timeMs: number; readonly isPartial: boolean };
  readonly pins: readonly PinReport[];
}

export interface VerificationReport {
  readonly point: PointReport;
  readonly isPartial: boolean;
  readonly partitionCount: number;
  readonly verifiedBytes: number;
  /** 0 if the restore point can be restored. `problems` has the first ones. */
  readonly problemCount: number;
  readonly problems: readonly { readonly topic: string; readonly partition: number; readonly message: string }[];
  readonly warnings: readonly string[];
}

/** `tidemark backup remove`. */
export interface RemovalRequest {
  /** `NAME`, or `GENERATION/NAME`. */
  readonly pins: readonly string[];
  readonly generations: readonly string[];
  /** The administrator states that no other cluster uses them. */
  readonly isForced: boolean;
  readonly validateOnly: boolean;
}

export interface RemovalReport {
  readonly pins: readonly (Omit<PointReport, "clusterId"> & { readonly name: string })[];
  readonly generations: readonly {
    readonly generation: string;
    /** Of the removed objects, as is `sizeBytes`. */
    readonly objectCount: number;
    readonly sizeBytes: number;
    /** The objects that are still needed. */
    readonly keptCount: number;
  }[];
  /** Empty if the request names only pins. */
  readonly otherGenerations: readonly string[];
}
