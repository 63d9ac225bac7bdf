import { createHash } from "node:crypto";
import { existsSync, realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { acquireLock, type FolderLock, isLockHeld, LOCK_FILE, type LockNames } from "#adapters/folder-lock.ts";
import { failed } from "./files.ts";

/** The lock that `tidemark up` holds on its data directory. The socket keeps the name that version 0.1.0 uses. */
function namesOf(folder: string): LockNames {
  const realPath = existsSync(folder) ? realpathSync(folder) : path.resolve(folder);
  const digest = createHash("sha256").update(realPath).digest("hex").slice(0, 32);
  return {
    file: path.join(folder, LOCK_FILE),
    socket: process.platform === "linux" ? `\0tidemark-up-${digest}` : path.join(tmpdir(), `tidemark-${digest}.sock`),
  };
}

/**
 * Locks `folder`, which must exist; null when another process holds the lock.
 * @throws TidemarkError DISK_FULL, DISK_FAILED
 */
export async function lockDataDirectory(folder: string): Promise<FolderLock | null> {
  try {
    return await acquireLock(namesOf(folder));
  } catch (error) {
    throw failed(folder, error);
  }
}

/** Whether a process holds the lock of `folder`, which may have been deleted since. */
export const isDataDirectoryLocked = (folder: string): Promise<boolean> => isLockHeld(namesOf(folder));
