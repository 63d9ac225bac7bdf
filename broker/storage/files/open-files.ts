import { TidemarkError } from "#base/errors.ts";
import type { Disk, DiskFile } from "#ports/disk.ts";
import type { FileRoom } from "#ports/file-room.ts";

/** Of the least recently used, so many are looked at for one that costs nothing to close. */
const LOOKED_AT_MAX = 32;
/** This part of the files is kept free, so that opening one seldom waits until another is synced and closed. */
const SPARE_PART = 8;
/** The newest files, up to this part of the limit, are far from being closed. Reordering them would only cost time. */
const NEWEST_PART = 4;

interface OpenFile {
  readonly path: string;
  readonly opened: Promise<DiskFile | null>;
  /** Set once opened. */
  file: DiskFile | null;
  users: number;
  /** The value of `#moves` when the file became the newest. */
  movedAt: number;
  /** It was used since the last `closeUnused` began. */
  isRecent: boolean;
  /** Forgotten while in use: the last user closes it. */
  isForgotten: boolean;
}

interface UseOptions {
  readonly create: boolean;
  /** Files that are written stay open longer than those that are only read. `create` implies a write. */
  readonly isWrite?: boolean;
}

/** Answer of {@link OpenFiles.use} for a file that is not there. */
export const missing: unique symbol = Symbol("missing");

/**
 * Files by path. They stay open while they are used and there is room. A file is synced before it is closed: the system
 * reports a failed write-back only to processes that have the file open, so the error would be lost.
 */
export class OpenFiles {
  /** Written records may be lost, and no later use of the file may notice. */
  onFailure: (error: unknown, path: string) => void = () => undefined;
  readonly #disk: Disk;
  readonly #room: FileRoom;
  /** Oldest first, in order of use, except that a use does not move a file that is among the newest. */
  readonly #open = new Map<string, OpenFile>();
  /** Those of them that were opened to be read, and not written since. */
  readonly #onlyRead = new Set<OpenFile>();
  #moves = 0;
  /** Being synced and closed. */
  readonly #closing = new Map<string, Promise<void>>();
  /** Failures to sync a file before it was closed, by path: the next use of the file gets the error. */
  readonly #failures = new Map<string, unknown>();
  /** Open, being opened or being closed. */
  #taken = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(disk: Disk, room: FileRoom) {
    this.#disk = disk;
    this.#room = room;
    room.onLess = () => this.#makeRoom();
  }

  get count(): number {
    return this.#taken;
  }

  /** How many more files may be open now. */
  get freeCount(): number {
    return Math.max(0, this.#room.logFilesMax - this.#taken);
  }

  /**
   * Runs `work` on the file, and opens it if need be; `missing` when it does not exist and is not to be created. Waits
   * for room while all open files are in use. Of all callers, only one at a time may use further files within `work`,
   * or they could wait for each other.
   */
  async use<T>(path: string, options: UseOptions, work: (file: DiskFile) => Promise<T>): Promise<T | typeof missing> {
    for (;;) {
      const result = await this.#useOnce(path, options, work);
      // A missing file means that another caller was just looking for it without creating it: try again.
      if (result !== missing || !options.create) return result;
    }
  }

  async #useOnce<T>(
    path: string,
    options: UseOptions,
    work: (file: DiskFile) => Promise<T>,
  ): Promise<T | typeof missing> {
    const entry = this.#acquire(path, options);
    try {
      const file = await entry.opened;
      entry.file = file;
      return file === null ? missing : await work(file);
    } finally {
      if (entry.file === null && this.#open.get(path) === entry) this.#drop(entry);
      await this.#release(entry);
    }
  }

  /** As `use`, of a file that must exist. Throws DISK_FAILED when it is gone. */
  async useExisting<T>(path: string, work: (file: DiskFile) => Promise<T>, { isWrite = false } = {}): Promise<T> {
    const result = await this.use(path, { create: false, isWrite }, work);
    if (result === missing)
      throw new TidemarkError(
        "DISK_FAILED",
        `${path} no longer exists; other programs must not change the data directory`,
      );
    return result;
  }

  /** The file if it is open: for a write of this very turn. */
  held(path: string): DiskFile | null {
    const entry = this.#open.get(path);
    if (entry === undefined || entry.file === null) return null;
    this.#markUsed(entry);
    this.#onlyRead.delete(entry);
    return entry.file;
  }

  /** Like `held`, but does not count as a use. */
  peek(path: string): DiskFile | null {
    return this.#open.get(path)?.file ?? null;
  }

  /** Like `held`, for a read. */
  heldToRead(path: string): DiskFile | null {
    const entry = this.#open.get(path);
    const isOnlyRead = entry !== undefined && this.#onlyRead.has(entry);
    const file = this.held(path);
    if (isOnlyRead) this.#onlyRead.add(entry);
    return file;
  }

  /** Closes the file, now or when its last user is done. Before a removal or renaming, or when nothing is unsynced. */
  async forget(path: string): Promise<void> {
    if (this.#closing.has(path)) await this.#closing.get(path);
    this.#failures.delete(path);
    const entry = this.#open.get(path);
    if (entry === undefined) return;
    this.#drop(entry);
    entry.isForgotten = true;
    if (entry.users === 0) await this.#close(entry);
  }

  /** Closes the files of a directory whose log could not be opened. */
  async forgetFolder(folder: string): Promise<void> {
    const paths = [...this.#open.keys(), ...this.#closing.keys(), ...this.#failures.keys()];
    for (const path of paths) if (path.startsWith(`${folder}/`)) await this.forget(path);
  }

  /**
   * Closes the file if it has nothing to sync and no user: a write in progress has not marked the file as unsynced yet.
   * False if the file stays open.
   */
  async putAway(path: string): Promise<boolean> {
    const entry = this.#open.get(path);
    if (entry === undefined) return true;
    if (!isIdle(entry) || entry.file.isUnsynced) return false;
    await this.forget(path);
    return true;
  }

  /** Like `putAway`, but syncs the file if needed. A failure goes to `onFailure`. */
  async syncAndPutAway(path: string): Promise<void> {
    const entry = this.#open.get(path);
    if (entry !== undefined && isIdle(entry)) await this.#retire(entry);
  }

  /**
   * Closes the files that nobody has used since the last call. One at a time: clients' work on the disk comes first.
   */
  async closeUnused(): Promise<void> {
    const unused = [...this.#open.values()].filter(({ isRecent }) => !isRecent);
    for (const entry of this.#open.values()) entry.isRecent = false;
    for (const entry of unused) {
      if (!entry.isRecent && isIdle(entry) && this.#open.get(entry.path) === entry) await this.#retire(entry);
    }
  }

  async closeAll(): Promise<void> {
    for (const path of [...this.#open.keys(), ...this.#closing.keys()]) await this.forget(path);
  }

  #acquire(path: string, options: UseOptions): OpenFile {
    let entry = this.#open.get(path);
    const isWrite = options.create || options.isWrite === true;
    const isOnlyRead = (entry === undefined || this.#onlyRead.delete(entry)) && !isWrite;
    entry ??= {
      path,
      opened: this.#openFile(path, options),
      file: null,
      users: 0,
      movedAt: Number.NEGATIVE_INFINITY,
      isRecent: true,
      isForgotten: false,
    };
    this.#markUsed(entry);
    if (isOnlyRead) this.#onlyRead.add(entry);
    entry.users++;
    return entry;
  }

  #markUsed(entry: OpenFile): void {
    entry.isRecent = true;
    if (this.#moves - entry.movedAt < this.#room.logFilesMax / NEWEST_PART) return;
    entry.movedAt = ++this.#moves;
    this.#open.delete(entry.path);
    this.#open.set(entry.path, entry);
  }

  #drop(entry: OpenFile): void {
    this.#open.delete(entry.path);
    this.#onlyRead.delete(entry);
  }

  async #openFile(path: string, options: UseOptions): Promise<DiskFile | null> {
    if (this.#closing.has(path)) await this.#closing.get(path);
    if (this.#failures.has(path)) throw this.#failures.get(path);
    await this.#take();
    let file: DiskFile | null = null;
    try {
      file = await this.#disk.open(path, options);
    } finally {
      if (file === null) this.#giveBack();
    }
    return file;
  }

  async #release(entry: OpenFile): Promise<void> {
    entry.users--;
    if (entry.users > 0) return;
    if (entry.isForgotten) await this.#close(entry);
    else this.#makeRoom();
  }

  async #close({ opened }: OpenFile): Promise<void> {
    const file = await opened.catch(() => null); // the caller that opened it was told of the failure
    if (file === null) return;
    try {
      await file.close();
    } finally {
      this.#giveBack();
    }
  }

  /** Resolves when one more file may be opened. */
  #take(): Promise<void> | void {
    if (this.#taken < this.#room.logFilesMax) {
      this.#taken++;
      return this.#makeRoom();
    }
    const turn = new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#makeRoom();
    return turn;
  }

  #giveBack(): void {
    this.#taken--;
    while (this.#waiting.length > 0 && this.#taken < this.#room.logFilesMax) {
      this.#taken++;
      this.#waiting.shift()!();
    }
  }

  /** Closes idle files until enough are free, or about to be. */
  #makeRoom(): void {
    const { logFilesMax } = this.#room;
    const keptMax = logFilesMax - Math.floor(logFilesMax / SPARE_PART);
    while (this.#taken + this.#waiting.length - this.#closing.size > keptMax) {
      const idle = this.#idle();
      if (idle === null) return;
      void this.#retire(idle);
    }
  }

  #retire(idle: OpenFile & { file: DiskFile }): Promise<void> {
    this.#drop(idle);
    const closed = this.#syncAndClose(idle);
    this.#closing.set(idle.path, closed);
    return closed;
  }

  /**
   * An idle file to close. First one that was only read: a consumer of old segments must not close the files of
   * producers. Then one of the least recently used that has nothing to sync, or else the least recently used.
   */
  #idle(): (OpenFile & { file: DiskFile }) | null {
    for (const entry of this.#onlyRead) if (isIdle(entry)) return entry;
    let oldest: (OpenFile & { file: DiskFile }) | null = null;
    let lookedAt = 0;
    for (const entry of this.#open.values()) {
      if (!isIdle(entry)) continue;
      if (!entry.file.isUnsynced) return entry;
      oldest ??= entry;
      if (++lookedAt >= LOOKED_AT_MAX) break;
    }
    return oldest;
  }

  async #syncAndClose({ path, file }: OpenFile & { file: DiskFile }): Promise<void> {
    try {
      try {
        if (file.isUnsynced) await file.sync();
      } finally {
        await file.close();
      }
    } catch (error) {
      this.#failures.set(path, error);
      this.onFailure(error, path);
    }
    this.#closing.delete(path);
    this.#giveBack();
  }
}

const isIdle = (entry: OpenFile): entry is OpenFile & { file: DiskFile } => entry.users === 0 && entry.file !== null;
