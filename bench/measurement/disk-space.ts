import { statfsSync } from "node:fs";
import { spaceOf } from "#adapters/file-system-space.ts";

/** One produce round takes at most 36 GB, and brokers throttle producers when the disk is nearly full. */
const FREE_BYTES_MIN = 45e9;

/** @throws Error unless the disk of `directory` has space for a produce round */
export function requireDiskSpace(directory: string): void {
  const { freeBytes } = spaceOf(statfsSync(directory), { isRoot: false });
  if (freeBytes < FREE_BYTES_MIN) throw new Error(`${directory} needs 45 GB of free disk space`);
}
