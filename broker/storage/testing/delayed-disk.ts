import type { Disk, DiskFile } from "#ports/disk.ts";

/** Null: the operation does not wait. */
export type Delay = (operation: string, path: string) => Promise<void> | null;

/** A disk whose operations wait before they take effect and before they return, so that they overtake each other. */
export function delayedDisk(disk: Disk, delay: Delay): Disk {
  const delayed = async <T>(operation: string, path: string, work: () => Promise<T>): Promise<T> => {
    await delay(operation, path);
    const result = await work();
    await delay(`after ${operation}`, path);
    return result;
  };
  const fileOf = (file: DiskFile, path: string): DiskFile => ({
    get sizeBytes() {
      return file.sizeBytes;
    },
    get isUnsynced() {
      return file.isUnsynced;
    },
    read: (target, position) => delayed("read", path, () => file.read(target, position)),
    write: (chunks, position) => delayed("write", path, () => file.write(chunks, position)),
    sync: (options) => delayed("sync", path, () => file.sync(options)),
    truncate: (sizeBytes) => delayed("truncate", path, () => file.truncate(sizeBytes)),
    modifiedMs: () => file.modifiedMs(),
    close: () => file.close(),
  });
  return {
    ...disk,
    open: async (path, options) => {
      const file = await delayed("open", path, () => disk.open(path, options));
      return file && fileOf(file, path);
    },
    rename: (from, to) => delayed("rename", from, () => disk.rename(from, to)),
    remove: (path) => delayed("remove", path, () => disk.remove(path)),
    syncFolder: (path) => delayed("syncFolder", path, () => disk.syncFolder(path)),
  };
}
