import { assert } from "#base/assert.ts";
import { crc32c } from "#base/crc32c.ts";
import { isUnreadable } from "#base/errors.ts";
import { DONE, NO_BYTES } from "#base/empty.ts";
import type { DiskFile } from "#ports/disk.ts";
import { missing } from "../files/open-files.ts";
import type { SharedStorage } from "../shared-storage.ts";

/** V8 keeps up to 64 bytes in its own heap, which costs less than memory beside it. */
const PENDING_ENTRIES_FIRST = 4;

/** The length and the CRC-32C of an index. */
export type Checksum = readonly [sizeBytes: number, crc: number];

/** Signed, so that V8 stores it without a heap object. */
export const crcOfEntries = (entries: Uint8Array, seed = 0): number =>
  entries.length === 0 ? seed : crc32c(entries, seed >>> 0) | 0;

/**
 * A file of entries of one size whose keys rise: those already written are read back on demand through the broker's
 * cache, the newest wait in memory. An idle segment thus holds a few hundred bytes.
 */
export class IndexFile {
  readonly path: string;
  /** This process has added an entry, and the segment is not sealed. */
  isGrowing = false;
  /** The file cannot be read, or has changed since it was written or first read. It reads as empty until replaced. */
  isDamaged = false;
  readonly #entryBytes: number;
  readonly #shared: SharedStorage;
  /** Entries in the file; −1 until `load` has looked. */
  #persisted: number;
  /** Of the entries in the file; null until they were read. */
  #crc: number | null;
  /** Incremented when entries are dropped, which invalidates reads and writes in flight. */
  #version = 0;
  #pending: Uint8Array = NO_BYTES;
  #pendingCount = 0;
  #isUnsynced = false;
  /** The file may have entries beyond `#persisted`, which were dropped. The next `persist` cuts them off. */
  #hasStaleEnd = false;
  /** There is no such file yet, so nobody needs to look for it. */
  #isMissing = false;
  /** Persists take turns: each begins where the one before ended. */
  #persisting: Promise<void> = DONE;

  constructor(shared: SharedStorage, path: string, options: { entryBytes: number; isNew: boolean }) {
    this.#shared = shared;
    this.path = path;
    this.#entryBytes = options.entryBytes;
    this.#persisted = options.isNew ? 0 : -1;
    this.#crc = options.isNew ? 0 : null;
  }

  get isLoaded(): boolean {
    return this.#persisted >= 0;
  }

  /** Entries in all. Only once loaded. */
  get count(): number {
    assert(this.isLoaded, "an index is counted only once loaded");
    return this.#persisted + this.#pendingCount;
  }

  get pendingCount(): number {
    return this.#pendingCount;
  }

  /** Entries in memory, `pendingCount` of them. */
  get pending(): Uint8Array {
    return this.#pending;
  }

  /** Whether there is anything that a sync would save. */
  get isUnsynced(): boolean {
    return this.#isUnsynced || this.#hasStaleEnd || this.#pendingCount > 0;
  }

  /** Of all entries, pending ones included. Null if the file is damaged or was not read yet. */
  get checksum(): Checksum | null {
    if (this.#crc === null || this.isDamaged) return null;
    return [this.count * this.#entryBytes, crcOfEntries(this.#pendingEntries, this.#crc)];
  }

  get #pendingEntries(): Uint8Array {
    return this.#pending.subarray(0, this.#pendingCount * this.#entryBytes);
  }

  /** The file is known to hold so many entries. */
  found(count: number, crc: number | null = null): void {
    this.#persisted = count;
    this.#crc = crc;
  }

  /** The folder has no such file: the index is empty. */
  noteMissing(): void {
    this.found(0, 0);
    this.#isMissing = true;
  }

  /** An earlier process may have changed the file without a sync: the next one is not left out. */
  doubt(): void {
    this.#isUnsynced = true;
  }

  /** Room for one more entry; the caller fills `entryBytes` from the returned position of `pending` on. */
  grow(): number {
    const at = this.#pendingCount * this.#entryBytes;
    if (at === this.#pending.length) {
      const wider = new Uint8Array(at === 0 ? PENDING_ENTRIES_FIRST * this.#entryBytes : at * 2);
      wider.set(this.#pending);
      this.#pending = wider;
    }
    this.#pendingCount++;
    this.isGrowing = true;
    return at;
  }

  /** The entries in the file, without those that are not written yet. An incomplete last entry is ignored. */
  async load(): Promise<Uint8Array> {
    for (;;) {
      if (this.#persisted === 0) this.#crc = 0;
      if (this.#persisted === 0 || this.isDamaged) return NO_BYTES;
      const cached = this.#shared.indexes.get(this);
      if (cached !== undefined) return cached;
      const [version, persisted] = [this.#version, this.#persisted];
      const content = await this.#readAll(persisted);
      if (version === this.#version && persisted === this.#persisted) return this.#accept(content);
    }
  }

  /** Calls `use` with all entries as of one moment: those in the file, and the pending ones that follow them. */
  async read<T>(use: (persisted: Uint8Array, pending: Uint8Array) => T): Promise<T> {
    for (;;) {
      const version = this.#version;
      const content = await this.load();
      const isCurrent = version === this.#version && content.length === this.#persisted * this.#entryBytes;
      if (isCurrent || this.isDamaged) return use(content, this.#pendingEntries);
    }
  }

  /** A copy of all entries. */
  async entries(): Promise<Uint8Array> {
    return await this.read((persisted, pending) => Buffer.concat([persisted, pending]));
  }

  #accept(content: Uint8Array | null): Uint8Array {
    if (this.#persisted < 0) this.#persisted = (content?.length ?? 0) / this.#entryBytes;
    const crc = content?.length === this.#persisted * this.#entryBytes ? crcOfEntries(content) : null;
    if (content === null || crc === null || crc !== (this.#crc ?? crc)) {
      this.isDamaged = true;
      return NO_BYTES;
    }
    this.#crc = crc;
    if (content.length > 0) this.#shared.indexes.put(this, content);
    return content;
  }

  /** `count` entries, or all if it is −1. Null after a read error. */
  async #readAll(count: number): Promise<Uint8Array | null> {
    const result = await this.#useForReading(async (file) => {
      const whole = count < 0 ? file.sizeBytes : count * this.#entryBytes;
      const content = new Uint8Array(whole - (whole % this.#entryBytes));
      const readBytes = await file.read(content, 0);
      return content.subarray(0, readBytes - (readBytes % this.#entryBytes));
    });
    return result === missing ? NO_BYTES : result;
  }

  /** Null after a read error. */
  async #useForReading<T>(work: (file: DiskFile) => Promise<T>): Promise<T | typeof missing | null> {
    return await this.#shared.files.use(this.path, { create: false }, work).catch((error: unknown) => {
      if (isUnreadable(error)) return null;
      throw error;
    });
  }

  /** Reads the file's last entry, which makes the index ready for appends without loading all; null when empty. */
  async loadLast(): Promise<Uint8Array | null> {
    if (this.#isMissing) return null;
    const entry = await this.#useForReading(async (file) => {
      if (this.#persisted < 0) this.#persisted = Math.floor(file.sizeBytes / this.#entryBytes);
      const last = new Uint8Array(this.#entryBytes);
      if (this.#persisted > 0) await file.read(last, (this.#persisted - 1) * this.#entryBytes);
      return last;
    });
    if (entry === null) this.isDamaged = true;
    if (this.#persisted < 0) this.#persisted = 0;
    return entry === missing || this.#persisted === 0 ? null : entry;
  }

  /** Moves what waits in memory to the file. */
  persist(): Promise<void> {
    if (this.#pendingCount === 0 && !this.#hasStaleEnd) return this.#persisting;
    const turn = this.#persisting.then(() => this.#persistNow());
    this.#persisting = turn.catch(() => undefined); // the caller of this turn is told
    return turn;
  }

  async #persistNow(): Promise<void> {
    while (this.#hasStaleEnd) await this.#cutFile();
    const count = this.#pendingCount;
    if (count === 0) return;
    this.#isMissing = false;
    const entries = this.#pending.subarray(0, count * this.#entryBytes);
    const position = this.#persisted * this.#entryBytes;
    const version = this.#version;
    await this.#shared.files.use(this.path, { create: true }, (file) => file.write([entries], position));
    this.#isUnsynced = true;
    if (version !== this.#version) return await this.#persistNow();
    if (this.#crc !== null) this.#crc = crcOfEntries(entries, this.#crc);
    this.#persisted += count;
    this.#pendingCount -= count;
    const leftBytes = this.#pendingCount * this.#entryBytes;
    this.#pending = leftBytes === 0 ? NO_BYTES : this.#pending.slice(entries.length, entries.length + leftBytes);
    this.#shared.indexes.forget(this);
  }

  /** Persists, then syncs. After a failed fsync all entries are pending again, because a retry would write nothing. */
  async sync(): Promise<void> {
    await this.persist();
    if (!this.#isUnsynced) return;
    this.#isUnsynced = false;
    try {
      await this.#shared.files.use(this.path, { create: true }, (file) => file.sync());
    } catch (error) {
      await this.read((persisted, pending) => this.isDamaged || this.replace(Buffer.concat([persisted, pending])));
      throw error;
    }
  }

  /** Drops all entries, without a look at them. */
  clear(): void {
    this.found(0, 0);
    this.isDamaged = false;
    this.truncate(0);
  }

  /** Replaces all entries. The index keeps `entries`, and writes them with the next `persist`. */
  replace(entries: Uint8Array): void {
    this.clear();
    this.#pending = entries;
    this.#pendingCount = entries.length / this.#entryBytes;
  }

  /**
   * Keeps the first `count` entries. A crash before the next sync may bring the others back: recovery drops them again.
   * `loaded` is the result of `load`, from which the new checksum is computed.
   */
  truncate(count: number, loaded: Uint8Array = NO_BYTES): void {
    this.#version++;
    this.#shared.indexes.forget(this);
    assert(this.isLoaded, "an index is truncated only once loaded");
    this.#pendingCount = Math.min(this.#pendingCount, Math.max(0, count - this.#persisted));
    if (this.#pendingCount === 0) this.#pending = NO_BYTES;
    if (count < this.#persisted) {
      const keptBytes = count * this.#entryBytes;
      this.found(count, keptBytes <= loaded.length ? crcOfEntries(loaded.subarray(0, keptBytes)) : null);
    }
    this.#hasStaleEnd = !this.#isMissing;
  }

  async #cutFile(): Promise<void> {
    const sizeBytes = this.#persisted * this.#entryBytes;
    await this.#shared.files.use(this.path, { create: false }, async (file) => {
      if (file.sizeBytes <= sizeBytes) return;
      await file.truncate(sizeBytes);
      this.#isUnsynced = true;
    });
    this.#hasStaleEnd = sizeBytes > this.#persisted * this.#entryBytes;
  }
}
