import { mkdir, stat } from "node:fs/promises";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";
import { TidemarkError } from "../base/errors.ts";
import { hasFileLocks, isFileLocked, lockFile } from "./file-lock.ts";
import { DIRECTORY_MODE } from "./file-modes.ts";

/** A lock on a directory. It lasts until it is released or the process exits, also by SIGKILL. */
export interface FolderLock {
  release(): Promise<void>;
}

/** The two locks of a directory. */
export interface LockNames {
  /** The file with the kernel's lock, which excludes every process that can see the directory. */
  readonly file: string;
  /**
   * The local socket that is the only lock of version 0.1.0. On Linux its name is abstract, so it excludes only
   * processes of the same network namespace.
   */
  readonly socket: string;
}

/** Not `.lock`: version 0.1.0 deletes a file of that name. */
export const LOCK_FILE = "tidemark.lock";

const isLinux = (): boolean => process.platform === "linux";

/**
 * Locks a directory against every other process, and creates the directory if it is missing.
 * @throws TidemarkError FOLDER_IN_USE
 */
export async function lockFolder(folder: string): Promise<FolderLock> {
  await mkdir(folder, { recursive: true, mode: DIRECTORY_MODE });
  const lock = await acquireLock(namesOf(folder, await stat(folder, { bigint: true })));
  if (lock !== null) return lock;
  throw new TidemarkError("FOLDER_IN_USE", `${folder} is in use by another process; stop it, or use another directory`);
}

/** Whether a process has locked the directory. See `isLockHeld`. */
export async function isFolderHeld(folder: string): Promise<boolean> {
  const found = await stat(folder, { bigint: true }).catch(() => null);
  return found !== null && isLockHeld(namesOf(folder, found));
}

const namesOf = (folder: string, { dev, ino }: { dev: bigint; ino: bigint }): LockNames => ({
  file: join(folder, LOCK_FILE),
  socket: isLinux() ? `\0tidemark-folder-${dev}-${ino}` : join(folder, ".lock"),
});

/** Null when another process holds either lock. */
export async function acquireLock({ file, socket }: LockNames): Promise<FolderLock | null> {
  // Only Linux listens: the path of a socket file is limited to about 100 bytes on macOS, and Windows has none.
  const server = isLinux() ? await listen(socket) : undefined;
  if (server === null || (server === undefined && (await isListening(socket)))) return null;
  const closeSocket = async (): Promise<void> => {
    if (server !== undefined) await new Promise((resolve) => server.close(resolve));
  };
  if (server !== undefined && !hasFileLocks()) return { release: closeSocket };
  let unlock: (() => void) | null = null;
  try {
    unlock = await lockFile(file);
  } finally {
    if (unlock === null) await closeSocket();
  }
  if (unlock === null) return null;
  return {
    release: () => {
      unlock();
      return closeSocket();
    },
  };
}

/**
 * Whether a process holds the lock, even a stopped process. On Linux only processes of this network namespace count:
 * callers want to connect to the holder's loopback ports.
 */
export const isLockHeld = async ({ file, socket }: LockNames): Promise<boolean> =>
  (await isListening(socket)) || (!isLinux() && isFileLocked(file));

function isListening(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    const settle = (isHeld: boolean): void => {
      socket.destroy();
      resolve(isHeld);
    };
    socket.once("connect", () => settle(true)).once("error", () => settle(false));
  });
}

/** Null when another process listens at `path`. */
function listen(path: string): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EADDRINUSE") resolve(null);
      else reject(error);
    });
    server.listen({ path, exclusive: true }, () => {
      server.unref();
      resolve(server);
    });
  });
}
