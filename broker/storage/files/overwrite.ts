import { TidemarkError } from "#base/errors.ts";
import type { Disk } from "#ports/disk.ts";

/** Creates or overwrites a small file in place. Unlike `replaceFile`, a crash can leave it torn. */
export async function overwriteFile(
  disk: Disk,
  path: string,
  content: Uint8Array,
  { mustSync = false, onWritten }: { mustSync?: boolean; onWritten?: () => void } = {},
): Promise<void> {
  const file = await disk.open(path, { create: true });
  if (file === null) throw new TidemarkError("DISK_FAILED", `${path} cannot be written`);
  try {
    await file.write([content], 0);
    if (file.sizeBytes > content.length) await file.truncate(content.length);
    onWritten?.();
    if (mustSync) await file.sync();
  } finally {
    await file.close();
  }
}
