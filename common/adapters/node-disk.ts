import {
  close,
  closeSync,
  constants,
  fstat,
  fstatSync,
  ftruncate,
  ftruncateSync,
  lstatSync,
  open as openFile,
  openSync,
  read,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  type Stats,
  statSync,
  unlinkSync,
  writeSync,
  writev,
  writevSync,
} from "node:fs";
import { chmod, mkdir, readdir, readFile, rename, stat, statfs, unlink } from "node:fs/promises";
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { backoffMs } from "../base/backoff.ts";
import { NO_ITEMS } from "../base/empty.ts";
import { isTidemarkError, TidemarkError } from "../base/errors.ts";
import type { CachedPart, Disk, DiskCapacity, DiskFile } from "../ports/disk.ts";
import { BacklogReads, type DirectSource } from "./backlog-reads.ts";
import { BlockingCalls } from "./blocking-calls.ts";
import { CachedReads } from "./cached-reads.ts";
import { DIRECT_BYTES_MAX } from "./direct-read.ts";
import { DIRECTORY_MODE, FILE_MODE } from "./file-modes.ts";
import { lockFolder } from "./folder-lock.ts";
import { capacityOf, isOutOfInodes } from "./file-system-space.ts";
import { GroupSync } from "./group-sync.ts";
import { SlowWrites } from "./slow-writes.ts";
import {
  BUSY_BYTES,
  freeSurplusBlocks,
  type GrowingFile,
  hasSurplusBlocks,
  type SpaceReservations,
} from "./space-reservations.ts";
import type { SystemCalls } from "./system-calls.ts";
import { removing, syncing } from "./thread-pool.ts";

const opening = promisify(openFile);
const stating = promisify(fstat);
const truncating = promisify(ftruncate);
const closing = promisify(close);

/** The most chunks that `writev` accepts in one call on every system. */
const WRITE_PARTS_MAX = 1024;
/** Most of a log's state files are smaller. The thread pool would cost more than writing or closing such a file. */
const SMALL_FILE_BYTES = 4096;
/** Codes for "too many open files": in this process (EMFILE), in the whole machine (ENFILE). */
const SHORT = new Set(["EMFILE", "ENFILE"]);
const SHORTAGE_BACKOFF = { minMs: 10, maxMs: 1000 };

/** A folder of this machine that belongs to this process alone. */
export interface OwnedFolder {
  readonly disk: Disk;
  release(): Promise<void>;
}

const OF_OWNER = 0o600;

interface DiskOptions {
  /** Files in the folder itself that only the owner may read, such as those with verifiers of passwords. */
  readonly secretFiles?: readonly string[];
  /** The maximum size of the page cache. If omitted, it is read from the operating system. */
  readonly memoryBytes?: number;
  /** Opens files without write access, as a read-only volume requires. */
  readonly isReadOnly?: boolean;
  /** Lets the disk serve reads from the page cache without the thread pool. */
  readonly systemCalls?: SystemCalls | null;
  /** For a worker thread: its calls block, at the thread's own priority, instead of using the process's pool. */
  readonly isBlocking?: boolean;
  /** Lets busy files reserve space. */
  readonly reservations?: SpaceReservations | null;
  /** See NodeDisk. */
  readonly onShortage?: (code: string) => void;
}

/**
 * Locks `path`, made when missing.
 * @throws TidemarkError FOLDER_IN_USE, DISK_FULL, DISK_FAILED or FILE_REFUSED
 */
export async function openFolder(path: string, options: DiskOptions = {}): Promise<OwnedFolder> {
  const lock = await failing(`${path} cannot be used`, lockFolder(path));
  // Earlier versions let everybody read them. A file that is missing, or another user's, is left as it is.
  for (const name of options.secretFiles ?? []) await chmod(join(path, name), OF_OWNER).catch(() => undefined);
  return { disk: new NodeDisk(path, options), release: () => lock.release() };
}

/**
 * The machine's file system below one folder. When too many files are open, in this process (EMFILE) or in the machine
 * (ENFILE), the disk itself is fine. So an operation does not fail then: it tries again until it can open its file, and
 * calls `onShortage` with the code before each new attempt.
 */
export class NodeDisk implements Disk {
  readonly #blocking: BlockingCalls;
  readonly #slowWrites = new SlowWrites();
  readonly #backlog: BacklogReads;
  readonly #cached: CachedReads | null;
  readonly #systemCalls: SystemCalls | null;
  readonly #root: string;
  readonly #onShortage: (code: string) => void;
  readonly #secretFiles: ReadonlySet<string>;
  readonly #access: number;
  readonly #reservations: SpaceReservations | null;

  constructor(root: string, options: DiskOptions = {}) {
    const { secretFiles = [], onShortage = () => undefined, memoryBytes, isReadOnly = false } = options;
    this.#access = isReadOnly ? constants.O_RDONLY : constants.O_RDWR;
    this.#backlog = new BacklogReads(memoryBytes);
    this.#cached = options.systemCalls ? new CachedReads(options.systemCalls) : null;
    this.#blocking = new BlockingCalls({ isAlways: options.isBlocking === true });
    this.#systemCalls = options.systemCalls ?? null;
    this.#root = root;
    this.#onShortage = onShortage;
    this.#reservations = options.reservations ?? null;
    // A file that is replaced is written under its temporary name first.
    this.#secretFiles = new Set(secretFiles.flatMap((name) => [name, `${name}.tmp`]));
  }

  undisturbed<T>(work: () => Promise<T>, { isShutdown = false } = {}): Promise<T> {
    const calls = isShutdown ? this.#systemCalls : null;
    return this.#blocking.during(work, calls && GroupSync.open(this.#root, calls));
  }

  /**
   * Whether a path exists; undefined unless a shutdown blocks without a time limit. The error for a missing file is
   * expensive. Removing or replacing a file frees blocks, which can wait for the device, so the thread pool does that.
   */
  #existsAtShutdown(path: string): boolean | undefined {
    if (this.#blocking.groupSync === null) return undefined;
    return this.#blocking.attempt(() => lstatSync(this.#full(path), { throwIfNoEntry: false }) !== undefined);
  }

  #full(path: string): string {
    return `${this.#root}/${path}`;
  }

  async #patiently<T>(work: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await withSpace(this.#reservations, work);
      } catch (error) {
        const { code = "" } = error as NodeJS.ErrnoException;
        if (!SHORT.has(code)) throw error;
        this.#onShortage(code);
        await sleep(backoffMs(attempt, SHORTAGE_BACKOFF));
      }
    }
  }

  async open(path: string, options: { create?: boolean } = {}): Promise<DiskFile | null> {
    const full = this.#full(path);
    const flags = this.#access | (options.create === true ? constants.O_CREAT : 0);
    const mode = this.#secretFiles.has(path) ? OF_OWNER : FILE_MODE;
    // A file that cannot even be created has lost its folder.
    const settled = options.create === true ? failing : unlessMissing;
    const descriptor =
      this.#blocking.attempt(() => openSync(full, flags, mode)) ??
      (await settled(
        path,
        this.#patiently(() => opening(full, flags, mode)),
      ));
    if (descriptor === null) return null;
    try {
      // The kernel has an open file's size in memory.
      let stats = fstatSync(descriptor);
      const reservations = this.#reservations;
      // A later release by another handle could cut off this handle's appends.
      const releasing = reservations?.release(stats.ino);
      if (releasing !== undefined) stats = await releasing.then(() => fstatSync(descriptor));
      const ofDisk = { blocking: this.#blocking, backlog: this.#backlog, slowWrites: this.#slowWrites };
      return new NodeFile(descriptor, { path: full, stats, reservations, cached: this.#cached, ...ofDisk });
    } catch (error) {
      throw failure(path, error as NodeJS.ErrnoException);
    }
  }

  async readFile(path: string): Promise<Uint8Array | null> {
    if (this.#existsAtShutdown(path) === false) return null;
    const full = this.#full(path);
    return this.#blocking.attempt(() => readFileSync(full)) ?? (await this.#found(path, () => readFile(full)));
  }

  async list(path: string): Promise<string[]> {
    const full = this.#full(path);
    const names = this.#blocking.attempt(() => readdirSync(full)) ?? (await this.#found(path, () => readdir(full)));
    return (names ?? []).sort();
  }

  async changeMark(path: string): Promise<string | null> {
    const full = this.#full(path);
    const found = this.#blocking.attempt(() => statSync(full)) ?? (await stat(full).catch(() => null));
    return found === null ? null : `${Math.floor(found.ctimeMs)}/${found.size}`;
  }

  #found<T>(path: string, look: () => Promise<T>): Promise<T | null> {
    return unlessMissing(path, this.#patiently(look));
  }

  async space(): Promise<DiskCapacity> {
    const space = capacityOf(await failing(this.#root, statfs(this.#root)));
    return { ...space, freeBytes: space.freeBytes + (this.#reservations?.reservedBytes ?? 0) };
  }

  async limitReservations(spareBytes: number): Promise<void> {
    await this.#reservations?.limit(spareBytes);
  }

  async makeFolder(path: string): Promise<void> {
    await failing(
      path,
      withSpace(this.#reservations, () => mkdir(this.#full(path), { recursive: true, mode: DIRECTORY_MODE })),
    );
  }

  async rename(from: string, to: string): Promise<void> {
    const mayBlock = this.#existsAtShutdown(to) !== true;
    if (mayBlock && this.#blocking.did(() => renameSync(this.#full(from), this.#full(to)))) return;
    await failing(from, rename(this.#full(from), this.#full(to)));
  }

  async remove(path: string): Promise<void> {
    const exists = this.#existsAtShutdown(path);
    if (exists === false) return;
    if (exists === undefined && this.#blocking.did(() => removeFile(this.#full(path)))) return;
    // `rm` needs three calls for a file.
    if (exists === true && (await unlink(this.#full(path)).catch(() => false)) !== false) return;
    await failing(
      path,
      this.#patiently(() => removing(this.#full(path))),
    );
  }

  async syncFolder(path: string): Promise<void> {
    // Windows rejects the fsync of a directory. NTFS journals directory entries, and Kafka skips the call too.
    if (process.platform === "win32") return;
    const full = this.#full(path);
    const descriptor =
      this.#blocking.attempt(() => openSync(full, constants.O_RDONLY)) ??
      (await failing(
        path,
        this.#patiently(() => opening(full, constants.O_RDONLY)),
      ));
    try {
      if ((await this.#blocking.groupSync?.sync(descriptor, path)) === true) return;
      await failing(path, syncing(descriptor));
    } finally {
      closeSync(descriptor);
    }
  }
}

/** Throws for a folder. Looks first, since the error for a missing file costs more than the look. */
function removeFile(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) unlinkSync(path);
}

const isFull = (error: unknown): boolean =>
  isTidemarkError(error) ? error.code === "DISK_FULL" : FULL.has((error as NodeJS.ErrnoException).code ?? "");

/** If `work` finds the disk full, releases all reserved space and repeats it once. */
async function withSpace<T>(reservations: SpaceReservations | null, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (reservations === null || !isFull(error)) throw error;
    await reservations.limit(0);
    return await work();
  }
}

interface OpenedFile {
  readonly path: string;
  readonly stats: Stats;
  readonly reservations: SpaceReservations | null;
  readonly blocking: BlockingCalls;
  readonly backlog: BacklogReads;
  readonly cached: CachedReads | null;
  readonly slowWrites: SlowWrites;
}

class NodeFile implements DiskFile, GrowingFile {
  readonly inode: number;
  readonly #descriptor: number;
  readonly #path: string;
  readonly #blocking: BlockingCalls;
  readonly #backlog: BacklogReads;
  readonly #cached: CachedReads | null;
  readonly #slowWrites: SlowWrites;
  readonly #reservations: SpaceReservations | null;
  #sizeBytes: number;
  /** The size at which `reserveSpace` next reports the file's growth. */
  #reportAtBytes = BUSY_BYTES;
  /** The file had reserved blocks when it was opened. */
  #hasSurplus: boolean;
  /** Resolves after the last of the queued changes; null if there is none. */
  #changes: Promise<void> | null = null;
  /** A direct read holds the inode's lock while it waits for the device, and a write would wait for that lock. */
  #directReads = 0;
  /** Null until the first direct read. */
  #directSource: DirectSource | null = null;
  isUnsynced = false;

  constructor(descriptor: number, { path, stats, reservations, blocking, backlog, cached, slowWrites }: OpenedFile) {
    this.#cached = cached;
    this.#blocking = blocking;
    this.#backlog = backlog;
    this.#slowWrites = slowWrites;
    this.#descriptor = descriptor;
    this.#path = path;
    this.#sizeBytes = stats.size;
    this.inode = stats.ino;
    this.#reservations = reservations;
    this.#hasSurplus = reservations !== null && hasSurplusBlocks(stats);
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    let filled = this.#blocking.attempt(() => readSync(this.#descriptor, target, 0, target.length, position)) ?? 0;
    while (filled < target.length) {
      const count = await this.#readSome(target, { filled, position: position + filled });
      if (count === 0) break;
      filled += count;
    }
    return filled;
  }

  async readBacklog(
    target: Uint8Array,
    { position, behindBytes, onCacheMiss }: { position: number; behindBytes: number; onCacheMiss?: () => void },
  ): Promise<number> {
    const isDirect = this.#backlog.isDirect({ sizeBytes: target.length, behindBytes, nowMs: performance.now() });
    const outcome = isDirect ? "miss" : this.#cached?.read(target, this.#descriptor, position);
    if (outcome === "filled") return target.length;
    if (outcome === "deferred") return await this.read(target, position);
    onCacheMiss?.();
    const length = await (isDirect ? this.readUncached(target, position) : this.read(target, position));
    onCacheMiss?.();
    return length;
  }

  bypassesCache({ sizeBytes, behindBytes }: { sizeBytes: number; behindBytes: number }): boolean {
    return this.#backlog.wouldBeDirect({ sizeBytes, behindBytes, nowMs: performance.now() });
  }

  cachedPart(at: { position: number; sizeBytes: number; behindBytes: number }): CachedPart | null {
    const { position, sizeBytes, behindBytes } = at;
    // Sending cached pages makes the kernel read ahead, so it counts like any other read of a backlog.
    const read = { sizeBytes, behindBytes, nowMs: performance.now() };
    if (this.#cached === null || this.#backlog.wouldBeDirect(read)) return null;
    return this.#cached.partOf({ descriptor: this.#descriptor, position, sizeBytes }, () =>
      this.#backlog.isDirect(read),
    );
  }

  async readUncached(target: Uint8Array, position: number): Promise<number> {
    this.#directReads++;
    this.#directSource ??= { descriptor: this.#descriptor };
    const reading = this.#backlog.read(this.#directSource, target.subarray(0, DIRECT_BYTES_MAX), position);
    const filled = await reading.finally(() => this.#directReads--);
    return filled + (await this.read(target.subarray(filled), position + filled));
  }

  #readSome(target: Uint8Array, at: { filled: number; position: number }): Promise<number> {
    return new Promise((resolve, reject) => {
      read(this.#descriptor, target, at.filled, target.length - at.filled, at.position, (error, count) =>
        error === null ? resolve(count) : reject(failure(this.#path, error)),
      );
    });
  }

  exclusively(change: (descriptor: number) => Promise<void>): Promise<void> {
    const result = this.#changes?.then(() => change(this.#descriptor)) ?? change(this.#descriptor);
    const onSettled = (): void => {
      if (this.#changes === settled) this.#changes = null;
    };
    const settled = result.then(onSettled, onSettled);
    this.#changes = settled;
    return result;
  }

  reserveSpace(sizeBytesMax: number): void {
    if (this.#sizeBytes < this.#reportAtBytes) return;
    this.#reportAtBytes = this.#sizeBytes + BUSY_BYTES;
    if (this.#slowWrites.allows(performance.now())) this.#reservations?.onGrown(this, sizeBytesMax);
  }

  releaseSpace(): void {
    if (this.#hasSurplus) void this.exclusively(freeSurplusBlocks);
    this.#hasSurplus = false;
    void this.#reservations?.release(this.inode);
  }

  writeNow(chunks: readonly Uint8Array[], position: number): boolean {
    if (this.#changes !== null || this.#directReads > 0) return false;
    const startedAtMs = performance.now();
    if (!this.#slowWrites.allows(startedAtMs) || chunks.length > WRITE_PARTS_MAX) return false;
    let rest = chunks;
    let at = position;
    while (rest.length > 0) {
      const count = this.#writeSomeNow(rest, at);
      if (count === null) return false;
      at += count;
      rest = without(rest, count);
    }
    if (at > this.#sizeBytes) this.#sizeBytes = at;
    this.isUnsynced = true;
    this.#slowWrites.note(startedAtMs, performance.now());
    return true;
  }

  /** Null if the disk is full, but `write` may free reserved space. */
  #writeSomeNow(chunks: readonly Uint8Array[], position: number): number | null {
    try {
      const first = chunks[0];
      if (first === undefined || chunks.length > 1) return writevSync(this.#descriptor, chunks, position);
      return writeSync(this.#descriptor, first, 0, first.length, position);
    } catch (error) {
      if (this.#reservations !== null && isFull(error)) return null;
      throw failure(this.#path, error as NodeJS.ErrnoException);
    }
  }

  async write(chunks: readonly Uint8Array[], position: number): Promise<void> {
    // An overwrite may have to read its page first.
    const isSmallAndNew = this.#sizeBytes === 0 && chunks.length === 1 && chunks[0]!.length <= SMALL_FILE_BYTES;
    if ((isSmallAndNew || this.#blocking.isAllowed) && this.writeNow(chunks, position)) return;
    await withSpace(this.#reservations, () => this.exclusively(() => this.#writeInPool(chunks, position)));
  }

  async #writeInPool(chunks: readonly Uint8Array[], position: number): Promise<void> {
    let at = position;
    if (chunks.length <= WRITE_PARTS_MAX) at = await this.#writeAll(chunks, at);
    else {
      for (let from = 0; from < chunks.length; from += WRITE_PARTS_MAX) {
        at = await this.#writeAll(chunks.slice(from, from + WRITE_PARTS_MAX), at);
      }
    }
    if (at > this.#sizeBytes) this.#sizeBytes = at;
    this.isUnsynced = true;
  }

  /** `writev` may write only a part, for instance when the disk fills up. Then this function tries the rest again. */
  async #writeAll(chunks: readonly Uint8Array[], position: number): Promise<number> {
    let rest = chunks.every((chunk) => chunk.length > 0) ? chunks : chunks.filter((chunk) => chunk.length > 0);
    let at = position;
    while (rest.length > 0) {
      const count = await this.#slowWrites.watchPoolWrite(this.#writeSome(rest, at));
      at += count;
      rest = without(rest, count);
    }
    return at;
  }

  #writeSome(chunks: readonly Uint8Array[], position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      writev(this.#descriptor, chunks, position, (error, count) => {
        if (error !== null) reject(failure(this.#path, error));
        else if (count === 0) reject(new TidemarkError("DISK_FAILED", `a write to ${this.#path} wrote no bytes`));
        else resolve(count);
      });
    });
  }

  async sync(options?: { isUrgent: boolean }): Promise<void> {
    if (this.#changes !== null) await this.#changes;
    // Set before the sync: a write during the sync may not be covered by it, and sets the flag again.
    this.isUnsynced = false;
    const { groupSync } = this.#blocking;
    if (groupSync !== null && (await groupSync.sync(this.#descriptor, this.#path))) return;
    await failing(this.#path, this.#slowWrites.watchSync(syncing(this.#descriptor, options)));
  }

  truncate(sizeBytes: number): Promise<void> {
    void this.#reservations?.release(this.inode);
    this.#reportAtBytes = sizeBytes + BUSY_BYTES;
    return this.exclusively(() => this.#truncate(sizeBytes));
  }

  async #truncate(sizeBytes: number): Promise<void> {
    this.#cached?.detachFrom(this.#descriptor);
    const isDone = this.#blocking.did(() => ftruncateSync(this.#descriptor, sizeBytes));
    if (!isDone) await failing(this.#path, truncating(this.#descriptor, sizeBytes));
    this.#sizeBytes = sizeBytes;
    this.isUnsynced = true;
  }

  async modifiedMs(): Promise<number> {
    const { mtimeMs } = await failing(this.#path, stating(this.#descriptor));
    return mtimeMs;
  }

  async close(): Promise<void> {
    void this.#reservations?.release(this.inode);
    if (this.#changes !== null) await this.#changes;
    if (this.#directSource !== null) await this.#backlog.close(this.#directSource);
    this.#cached?.detachFrom(this.#descriptor);
    // A network file system writes back before it closes, and the last close of a removed file frees its blocks.
    const isQuick = !this.isUnsynced && (this.#blocking.isAllowed || this.#sizeBytes <= SMALL_FILE_BYTES);
    if (!isQuick && this.#blocking.groupSync === null) return await failing(this.#path, closing(this.#descriptor));
    try {
      closeSync(this.#descriptor);
    } catch (error) {
      throw failure(this.#path, error as NodeJS.ErrnoException);
    }
  }
}

/** The bytes of `chunks` that follow the first `count` bytes. */
function without(chunks: readonly Uint8Array[], count: number): readonly Uint8Array[] {
  let skipped = 0;
  for (let index = 0; index < chunks.length; index++) {
    const chunk = chunks[index]!;
    if (skipped + chunk.length > count) return [chunk.subarray(count - skipped), ...chunks.slice(index + 1)];
    skipped += chunk.length;
  }
  return NO_ITEMS;
}

const FULL = new Set(["ENOSPC", "EDQUOT"]);
/** Codes that concern a single path. The disk itself works. */
const REFUSED = new Set([
  "EACCES",
  "EBUSY",
  "EEXIST",
  "EISDIR",
  "ELOOP",
  "ENAMETOOLONG",
  "ENOTDIR",
  "ENOTEMPTY",
  "EPERM",
]);

function failure(path: string, cause: NodeJS.ErrnoException): TidemarkError {
  if (FULL.has(cause.code ?? "")) {
    const state = cause.path !== undefined && isOutOfInodes(cause.path) ? "has no free inodes" : "is full";
    return new TidemarkError("DISK_FULL", `the disk of ${path} ${state}`, { cause });
  }
  if (REFUSED.has(cause.code ?? "")) {
    return new TidemarkError(
      "FILE_REFUSED",
      `the operating system rejected an operation on ${path}: ${cause.message}`,
      {
        cause,
      },
    );
  }
  return new TidemarkError("DISK_FAILED", `the disk of ${path} failed: ${cause.message}`, { cause });
}

async function failing<T>(path: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw isTidemarkError(error) ? error : failure(path, error as NodeJS.ErrnoException);
  }
}

async function unlessMissing<T>(path: string, work: Promise<T>): Promise<T | null> {
  try {
    return await work;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw failure(path, error as NodeJS.ErrnoException);
  }
}
