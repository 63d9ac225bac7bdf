import { TidemarkError } from "#base/errors.ts";
import type { Disk } from "#ports/disk.ts";

export interface OverwriteOptions {
  readonly mustSync?: boolean;
  /** Called if the file was empty, so its directory entry may be new. */
  onCreated?(): void;
  /** Called before the fsync. */
  onWritten?(): void;
}

/** Creates or overwrites a small file in place. Unlike `replaceFile`, a crash can leave it torn. */
export async function overwriteFile(
  disk: Disk,
  path: string,
  content: Uint8Array,
  { mustSync = false, onCreated, onWritten }: OverwriteOptions = {},
): Promise<void> {
  const file = await disk.open(path, { create: true });
  if (file === null) throw new TidemarkError("DISK_FAILED", `${path} cannot be written`);
  try {
    if (file.sizeBytes === 0) onCreated?.();
    await file.write([content], 0);
    if (file.sizeBytes > content.length) await file.truncate(content.length);
    onWritten?.();
    if (mustSync) await file.sync();
  } finally {
    await file.close();
  }
}
