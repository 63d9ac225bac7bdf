import { closeSync, constants, openSync } from "node:fs";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import type * as Native from "fs-native-extensions";

/*
 * The kernel's lock on a file: an open file description lock (fcntl) on Linux, flock on macOS, LockFileEx on Windows.
 * It applies across namespaces, holds while its process is stopped, and ends when the file is closed, also by SIGKILL.
 */

const require = createRequire(import.meta.url);

/** How long a new owner waits for `isFileLocked` in other processes to release the file. */
const RETRIES_MAX = 100;
const RETRY_MS = 10;

const native = (): typeof Native => require("fs-native-extensions") as typeof Native;

/** False where the add-on has no binary for this platform, as on Alpine Linux. */
export function hasFileLocks(): boolean {
  try {
    native();
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ADDON_NOT_FOUND") return false;
    throw error;
  }
}

/**
 * Locks `file` exclusively, and creates it if it is missing. The file is never deleted: two processes could then each
 * lock another file of that name.
 * @returns the function that releases the lock; null when another process owns it.
 */
export async function lockFile(file: string): Promise<(() => void) | null> {
  const descriptor = openSync(file, constants.O_RDWR | constants.O_CREAT, 0o644);
  let isOwned = false;
  try {
    for (let retries = 0; retries < RETRIES_MAX; retries++) {
      isOwned = native().tryLock(descriptor);
      if (isOwned || hasOwner(descriptor)) break;
      await sleep(RETRY_MS);
    }
  } finally {
    if (!isOwned) closeSync(descriptor);
  }
  const release = (): void => {
    // The number of a closed descriptor may belong to another file by now.
    if (isOwned) closeSync(descriptor);
    isOwned = false;
  };
  return isOwned ? release : null;
}

/** Whether a process has locked `file` with `lockFile`. */
export function isFileLocked(file: string): boolean {
  let descriptor: number;
  try {
    descriptor = openSync(file, constants.O_RDONLY);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
  try {
    return hasOwner(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Probes with a shared lock, which only an owner's exclusive lock prevents. */
function hasOwner(descriptor: number): boolean {
  if (!native().tryLock(descriptor, { shared: true })) return true;
  native().unlock(descriptor);
  return false;
}
