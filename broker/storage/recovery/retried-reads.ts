import type { DiskFile } from "#ports/disk.ts";
import { retryRead } from "#ports/stored-file.ts";
import type { ReadableFile } from "../damage/segment-survey.ts";

/** A block that stays unreadable is then read page by page, with as many attempts. */
const ATTEMPTS = 3;

/** Recovery truncates what it cannot read, possibly the last copy of a record, so it retries reads that fail. */
export function retryingReads(file: DiskFile): ReadableFile {
  return { read: (target, position) => retryRead(() => file.read(target, position), ATTEMPTS) };
}
