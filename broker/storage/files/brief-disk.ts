import type { Disk, DiskFile } from "#ports/disk.ts";

/** The disk does no more at a time: what comes beyond waits here, with nothing open. */
const AT_ONCE_MAX = 16;

/**
 * A disk for files that are opened, used once and closed again. All partitions together use a limited number at a time.
 * A caller that has such a file open must not wait for another one.
 */
export class BriefDisk implements Disk {
  readonly #disk: Disk;
  #free = AT_ONCE_MAX;
  readonly #waiting: (() => void)[] = [];

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  async open(path: string, options?: { create?: boolean }): Promise<DiskFile | null> {
    await this.#take();
    let file: DiskFile | null = null;
    try {
      file = await this.#disk.open(path, options);
    } finally {
      if (file === null) this.#giveBack();
    }
    return file === null ? null : this.#returning(file);
  }

  /** The file, whose end lets the next one begin. */
  #returning(file: DiskFile): DiskFile {
    return {
      get sizeBytes() {
        return file.sizeBytes;
      },
      get isUnsynced() {
        return file.isUnsynced;
      },
      read: (target, position) => file.read(target, position),
      write: (chunks, position) => file.write(chunks, position),
      sync: () => file.sync(),
      truncate: (sizeBytes) => file.truncate(sizeBytes),
      modifiedMs: () => file.modifiedMs(),
      close: () => file.close().finally(() => this.#giveBack()),
    };
  }

  readFile(path: string): Promise<Uint8Array | null> {
    return this.#inTurn(() => this.#disk.readFile(path));
  }

  list(path: string): Promise<string[]> {
    return this.#inTurn(() => this.#disk.list(path));
  }

  makeFolder(path: string): Promise<void> {
    return this.#disk.makeFolder(path);
  }

  rename(from: string, to: string): Promise<void> {
    return this.#disk.rename(from, to);
  }

  remove(path: string): Promise<void> {
    return this.#inTurn(() => this.#disk.remove(path));
  }

  syncFolder(path: string): Promise<void> {
    return this.#inTurn(() => this.#disk.syncFolder(path));
  }

  async #inTurn<T>(work: () => Promise<T>): Promise<T> {
    await this.#take();
    try {
      return await work();
    } finally {
      this.#giveBack();
    }
  }

  #take(): Promise<void> | void {
    if (this.#free === 0) return new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#free--;
  }

  #giveBack(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#free++;
    else next();
  }
}
