import type { FileRange } from "../base/file-range.ts";

/** Reads that bypass the page cache begin and end at multiples of this, in the file and in memory. */
export const DIRECT_ALIGN_BYTES = 4096;

/** A part of a file that is in the page cache. The caller must be done with it before it returns or waits. */
export interface CachedPart {
  /** Fills `target` from `position` of the file. False if that failed, or would wait for the device. */
  read(target: Uint8Array, position: number): boolean;
  firstBytes(sizeBytes: number): FileRange;
}

/**
 * One open file. Each read and write names its position. `write` resolves when the page cache has the bytes: they
 * survive a power cut only after `sync`.
 */
export interface DiskFile {
  /** The file's size after the last write or truncation by this handle. */
  readonly sizeBytes: number;
  /** Whether there was a write or truncation by this handle since its last sync. */
  readonly isUnsynced: boolean;
  /** Fills `target` from `position` on. Resolves to the number of bytes, which is less only at the end of the file. */
  read(target: Uint8Array, position: number): Promise<number>;
  /**
   * The same for records that `behindBytes` of newer ones follow; Infinity for those that were written long ago. A disk
   * that has this method keeps such reads from pushing the newest records out of the page cache. Unless it knows that
   * the bytes come from the page cache, it calls `onCacheMiss` before the read and after it.
   */
  readBacklog?(
    target: Uint8Array,
    at: { position: number; behindBytes: number; onCacheMiss?: () => void },
  ): Promise<number>;
  /**
   * Whether `readBacklog` would bypass the page cache. A target in a slab then saves a copy if its `byteOffset` equals
   * the position modulo DIRECT_ALIGN_BYTES.
   */
  bypassesCache?(read: { sizeBytes: number; behindBytes: number }): boolean;
  /**
   * In place of `readBacklog`, for a caller that sends the bytes on. Null unless the page cache has all of them. Disks
   * that cannot tell do not have this method.
   */
  cachedPart?(at: { position: number; sizeBytes: number; behindBytes: number }): CachedPart | null;
  /**
   * Reads up to 1 MiB at a time from the device, past the page cache, which may hide damage and is not to be evicted.
   * Disks without a page cache do not have this method.
   */
  readUncached?(target: Uint8Array, position: number): Promise<number>;
  /** Writes all of `chunks`, in order, from `position` on (one `writev`). */
  write(chunks: readonly Uint8Array[], position: number): Promise<void>;
  /**
   * Writes before it returns: the page cache takes the bytes in about the time of a copy. False if the write would
   * have to wait: the caller must then pass all of it to `write`. Throws the errors with which `write` rejects. Disks
   * on which every write takes long do not have this method.
   */
  writeNow?(chunks: readonly Uint8Array[], position: number): boolean;
  /**
   * After an append, by the only handle that appends: the disk may reserve space for more, up to a file size of
   * `sizeBytesMax`. That changes neither the size nor the content, and never fails a write.
   */
  reserveSpace?(sizeBytesMax: number): void;
  /** Frees the reserved space, also that of a crashed process, before a later `sync` or `close` resolves. */
  releaseSpace?(): void;
  /**
   * `fdatasync`. After a failure the kernel may have dropped the bytes, so a successful retry proves nothing.
   * `isUrgent`: it does not queue behind other files' syncs. A process has one such sync in flight at most.
   */
  sync(options?: { isUrgent: boolean }): Promise<void>;
  truncate(sizeBytes: number): Promise<void>;
  /** When the file was written last, milliseconds since 1970. */
  modifiedMs(): Promise<number>;
  close(): Promise<void>;
}

/**
 * A folder on a disk. Paths are relative to it, with `/` between their parts. Promises reject with TidemarkError
 * DISK_FULL, DISK_FAILED or FILE_REFUSED. The last one means that the system refuses a single path, for its
 * permissions, attributes or name. A missing file is no error: the result is null.
 */
export interface Disk {
  /** Opens for reading and writing; null when missing and not `create`. */
  open(path: string, options?: { create?: boolean }): Promise<DiskFile | null>;
  /** Whole content of a small file; null when missing. */
  readFile(path: string): Promise<Uint8Array | null>;
  /** Names in a folder, sorted; empty when the folder is missing. */
  list(path: string): Promise<string[]>;
  /**
   * A text that is another one after a file was written, after a folder's entries have changed, and in a copy of
   * either. Null when the path cannot be looked at. Disks that cannot tell do not have this method.
   */
  changeMark?(path: string): Promise<string | null>;
  makeFolder(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Removes a file or a whole folder, if it exists. */
  remove(path: string): Promise<void>;
  /** What is free for this process, and the size of the disk. Disks that cannot tell do not have this method. */
  space?(): Promise<DiskCapacity>;
  /**
   * Lets files reserve a fraction of `spareBytes`, and resolves when any excess is released. Nothing is reserved before
   * the first call. `space` counts reserved bytes as free.
   */
  limitReservations?(spareBytes: number): Promise<void>;
  /** Makes creations, renames and removals in this folder survive a power cut. */
  syncFolder(path: string): Promise<void>;
  /**
   * Runs `work` while the process serves no requests. The disk may then block the event loop if that is faster.
   * With `isShutdown` it may block for seconds, and serve many concurrent syncs together.
   */
  undisturbed?<T>(work: () => Promise<T>, options?: { isShutdown: boolean }): Promise<T>;
}

/** See {@link Disk.undisturbed}. */
export const undisturbed = <T>(disk: Disk, work: () => Promise<T>, options?: { isShutdown: boolean }): Promise<T> =>
  disk.undisturbed?.(work, options) ?? work();

/** Replaces a file, a large one piece by piece. After a crash it has either the old or the new content. */
export async function replaceFile(disk: Disk, path: string, content: Uint8Array | Iterable<Uint8Array>): Promise<void> {
  await swapFile(disk, path, content);
  await disk.syncFolder(path.includes("/") ? path.slice(0, path.lastIndexOf("/")) : "");
}

/** The same for a caller that syncs the folder itself. Until then a power cut may bring the old content back. */
export async function swapFile(disk: Disk, path: string, content: Uint8Array | Iterable<Uint8Array>): Promise<void> {
  const temporary = `${path}.tmp`;
  await disk.remove(temporary);
  const file = await disk.open(temporary, { create: true });
  if (file === null) throw new Error("open with create never returns null");
  try {
    let position = 0;
    for (const piece of "byteLength" in content ? [content] : content) {
      await file.write([piece], position);
      position += piece.length;
    }
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(temporary, path);
}

export interface DiskCapacity {
  readonly freeBytes: number;
  readonly sizeBytes: number;
  /** Absent if the file system does not limit the number of files. */
  readonly inodes?: { readonly free: number; readonly total: number } | undefined;
}
