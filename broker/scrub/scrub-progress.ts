import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { Offset } from "#base/ids.ts";
import { type Disk, swapFile } from "#ports/disk.ts";

const NAME = "scrub-checkpoint";
const FORMAT = 1;

/** Stored so that a broker which restarts more often than the scrub interval still verifies everything. */
export interface ScrubProgress {
  /** Unix time. Everything was verified, or written, after it. */
  readonly verifiedAtMs: number;
  /** Null between two passes. */
  readonly pass: {
    readonly startedAtMs: number;
    /** Directories are verified in the order of their names. The pass continues at this offset of this one. */
    readonly folder: string;
    readonly offset: Offset;
  } | null;
}

/** Null if the file is missing, damaged or unreadable. */
export async function loadProgress(disk: Disk): Promise<ScrubProgress | null> {
  const content = await disk.readFile(NAME).catch(ignoreDiskError);
  return (content && (decodeCheckedFile(FORMAT, content) as ScrubProgress | undefined)) ?? null;
}

/** A failure only makes the next process repeat some work. */
export async function storeProgress(disk: Disk, progress: ScrubProgress): Promise<void> {
  await swapFile(disk, NAME, encodeCheckedFile(FORMAT, progress)).catch(ignoreDiskError);
}

function ignoreDiskError(error: unknown): null {
  if (!isTidemarkError(error)) throw error;
  return null;
}
