import type { Disk, DiskFile } from "#ports/disk.ts";

/** The disk does no more at a time: what comes beyond waits here, with nothing open. */
const AT_ONCE_MAX = 16;

/**
 * A disk for files that are opened, used once and closed again. All partitions together use a limited number at a time.
 * A caller that has such a file open must not wait for another one.
 */
export class BriefDisk implements Disk {
  readonly space?: NonNullable<Disk["space"]>;
  readonly #disk: Disk;
  #free = AT_ONCE_MAX;
  readonly #waiting: (() => void)[] = [];

  constructor(disk: Disk) {
    this.#disk = disk;
    if (disk.space !== undefined) this.space = disk.space.bind(disk);
  }

  /** Allows `count` more files at a time from now on. */
  raiseLimit(count: number): void {
    for (let added = 0; added < count; added++) this.#giveBack();
  }

  async open(path: string, options?: { create?: boolean }): Promise<DiskFile | null> {
    await this.#take();
    let file: DiskFile | null = null;
    try {
      file = await this.#disk.open(path, options);
    } finally {
      if (file === null) this.#giveBack();
    }
    return file === null ? null : new BriefFile(file, () => this.#giveBack());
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

/**
 * A file that reports when it is closed. It is a class because V8 creates an object literal with getters slowly, and a
 * broker that shuts down opens several files for each partition.
 */
class BriefFile implements DiskFile {
  readonly #file: DiskFile;
  readonly #onClosed: () => void;

  constructor(file: DiskFile, onClosed: () => void) {
    this.#file = file;
    this.#onClosed = onClosed;
  }

  get sizeBytes(): number {
    return this.#file.sizeBytes;
  }

  get isUnsynced(): boolean {
    return this.#file.isUnsynced;
  }

  read(target: Uint8Array, position: number): Promise<number> {
    return this.#file.read(target, position);
  }

  write(chunks: readonly Uint8Array[], position: number): Promise<void> {
    return this.#file.write(chunks, position);
  }

  sync(): Promise<void> {
    return this.#file.sync();
  }

  truncate(sizeBytes: number): Promise<void> {
    return this.#file.truncate(sizeBytes);
  }

  modifiedMs(): Promise<number> {
    return this.#file.modifiedMs();
  }

  close(): Promise<void> {
    return this.#file.close().finally(this.#onClosed);
  }
}
