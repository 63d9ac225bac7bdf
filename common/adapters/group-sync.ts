import { closeSync, fdatasyncSync, fstatSync, openSync, statfsSync } from "node:fs";
import { release } from "node:os";
import { TidemarkError } from "../base/errors.ts";
import type { SystemCalls } from "./system-calls.ts";

/** For fewer files it does not pay to also write the data of every other program on the file system. */
export const GROUP_FILES_MIN = 32;
/** A group is complete when no file has joined it for this long. */
const GATHER_MS = 1;
/** A slower `syncfs` has mostly written other data. */
const SLOW_MS_PER_FILE = 2;
/** The first `syncfs` also writes the broker's own records, so one slow call proves nothing. */
const SLOW_CALLS_MAX = 3;
/** ext4 and XFS. On FUSE and some network file systems, `syncfs` does not reach the server's disk. */
const FILE_SYSTEM_TYPES = new Set([0xef53, 0x58465342]);

type Calls = Pick<SystemCalls, "syncFileSystem" | "hasWriteError">;

interface Member {
  readonly descriptor: number;
  readonly path: string;
  resolve(isSynced: boolean): void;
  reject(error: Error): void;
}

/** `syncfs` reports failed writes from Linux 5.8 on, and a failed journal commit from 5.17 on. */
function reportsErrors(): boolean {
  const [major = 0, minor = 0] = release().split(".", 2).map(Number);
  return major > 5 || (major === 5 && minor >= 17);
}

/** Replaces many concurrent fsyncs with one `syncfs`, which blocks the event loop (docs/adr/0071). */
export class GroupSync {
  readonly #calls: Calls;
  readonly #root: number;
  readonly #device: number;
  #members: Member[] = [];
  #slowCalls = 0;
  #isEnabled: boolean;

  /** Null unless `syncfs` is as reliable as fsync for the files below `root`. */
  static open(root: string, calls: Calls): GroupSync | null {
    try {
      const isReliable = reportsErrors() && FILE_SYSTEM_TYPES.has(statfsSync(root).type);
      return isReliable ? new GroupSync(root, calls) : null;
    } catch {
      return null;
    }
  }

  constructor(root: string, calls: Calls) {
    this.#calls = calls;
    this.#root = openSync(root, "r");
    this.#device = fstatSync(this.#root).dev;
    // If seccomp rejects this call, every file would seem to have failed.
    this.#isEnabled = !calls.hasWriteError(this.#root);
  }

  /**
   * True when the file or directory is durable. False if the caller must sync it.
   * @throws TidemarkError DISK_FAILED
   */
  sync(descriptor: number, path: string): Promise<boolean> {
    return new Promise((resolve, reject) => {
      // A partition directory may be a link to another volume.
      if (!this.#isEnabled || fstatSync(descriptor).dev !== this.#device) return resolve(false);
      if (this.#members.push({ descriptor, path, resolve, reject }) === 1) this.#gather();
    });
  }

  close(): void {
    this.#isEnabled = false;
    closeSync(this.#root);
  }

  #gather(): void {
    const count = this.#members.length;
    // Completed file operations run between a timer and an immediate, and their callers may join the group.
    setTimeout(() => setImmediate(() => (this.#members.length > count ? this.#gather() : this.#settle())), GATHER_MS);
  }

  #settle(): void {
    const members = this.#members;
    this.#members = [];
    const isSynced = this.#isEnabled && members.length >= GROUP_FILES_MIN && this.#syncAll(members.length);
    for (const member of members) {
      // `syncfs` does not report an earlier error that another process has already seen.
      if (isSynced && this.#calls.hasWriteError(member.descriptor)) {
        member.reject(new TidemarkError("DISK_FAILED", `the disk of ${member.path} failed: a write was lost`));
      } else member.resolve(isSynced);
    }
  }

  /** After a failure, only each file's own fsync can tell whether that file is affected. */
  #syncAll(fileCount: number): boolean {
    const startMs = performance.now();
    const isSynced = this.#calls.syncFileSystem(this.#root) && this.#flushDevice();
    this.#slowCalls = performance.now() - startMs > fileCount * SLOW_MS_PER_FILE ? this.#slowCalls + 1 : 0;
    this.#isEnabled = isSynced && this.#slowCalls < SLOW_CALLS_MAX;
    return isSynced;
  }

  /** On ext4 without a journal, `syncfs` writes the last metadata after it has flushed the device's cache. */
  #flushDevice(): boolean {
    try {
      fdatasyncSync(this.#root);
      return true;
    } catch {
      return false;
    }
  }
}
