import type { Problem } from "#contract/backup.ts";
import type { Disk } from "#ports/disk.ts";
import { ScratchDirectory } from "./scratch-directory.ts";

/** Copies the history of one restored partition on this broker. */
export interface PartitionCopy {
  /** False after the replica has closed, or has left the role that the copy belongs to. */
  readonly isCurrent: boolean;
  /** `step` has work to do. */
  readonly isDue: boolean;
  /** A fault that keeps `step` from being due. */
  readonly obstacle: Problem | null;
  /** This broker may report the partition as copied. */
  readonly isDone: boolean;
  /** Both are estimates until the first step has read the manifest. */
  readonly totalBytes: number;
  readonly remainingBytes: number;
  /** The disk space that the rest of the copy takes permanently. */
  readonly diskBytes: number;
  /**
   * Copies a part, and keeps it across a crash. `slot` is unique among the steps in progress. Resolves to false without
   * progress. Rejects with ObjectStoreError or TidemarkError.
   */
  step(slot: number): Promise<boolean>;
}

/** The name ends with a letter, because that of a partition's directory ends with a number. */
export const scratchOf = (disk: Disk, slot: number): ScratchDirectory =>
  new ScratchDirectory(disk, `history-copy-${(10 + slot).toString(36)}`);
