import { assert } from "#base/assert.ts";
import { DONE, NO_BYTES } from "#base/nothing.ts";
import { missing } from "./open-files.ts";
import type { SharedStorage } from "./shared-storage.ts";

/** V8 keeps up to 64 bytes in its own heap, which costs less than memory beside it. */
const PENDING_ENTRIES_FIRST = 4;

/**
 * A file of entries of one size whose keys rise: those already written are read back on demand through the broker's
 * cache, the newest wait in memory. An idle segment thus holds a few hundred bytes.
 */
export class IndexFile {
  readonly path: string;
  /** This process has added an entry, and the segment is not sealed. */
  isGrowing = false;
  readonly #entryBytes: number;
  readonly #shared: SharedStorage;
  /** Entries in the file; −1 until `load` has looked. */
  #persisted: number;
  #pending = NO_BYTES;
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

  /** The file is known to hold so many entries. */
  found(count: number): void {
    this.#persisted = count;
  }

  /** The folder has no such file: the index is empty. */
  noteMissing(): void {
    this.#persisted = 0;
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

  /** The entries in the file, the newest pending ones left out. Incomplete ones at its end are ignored. */
  async load(): Promise<Uint8Array> {
    if (this.#persisted === 0) return NO_BYTES;
    const cached = this.#shared.indexes.get(this);
    if (cached !== undefined) return cached;
    const content = await this.#readAll();
    if (this.#persisted < 0) this.#persisted = content.length / this.#entryBytes;
    if (content.length > 0 && content.length === this.#persisted * this.#entryBytes) {
      this.#shared.indexes.put(this, content);
    }
    return content;
  }

  async #readAll(): Promise<Uint8Array> {
    const result = await this.#shared.files.use(this.path, { create: false }, async (file) => {
      const whole = this.#persisted < 0 ? file.sizeBytes : this.#persisted * this.#entryBytes;
      const content = new Uint8Array(whole - (whole % this.#entryBytes));
      const readBytes = await file.read(content, 0);
      return content.subarray(0, readBytes - (readBytes % this.#entryBytes));
    });
    return result === missing ? NO_BYTES : result;
  }

  /** Reads the file's last entry, which makes the index ready for appends without loading all; null when empty. */
  async loadLast(): Promise<Uint8Array | null> {
    if (this.#isMissing) return null;
    const entry = await this.#shared.files.use(this.path, { create: false }, async (file) => {
      if (!this.#hasStaleEnd) this.#persisted = Math.floor(file.sizeBytes / this.#entryBytes);
      const last = new Uint8Array(this.#entryBytes);
      if (this.#persisted > 0) await file.read(last, (this.#persisted - 1) * this.#entryBytes);
      return last;
    });
    if (entry === missing) this.#persisted = 0;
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
    if (this.#hasStaleEnd) await this.#cutFile();
    const count = this.#pendingCount;
    if (count === 0) return;
    this.#isMissing = false;
    const entries = this.#pending.subarray(0, count * this.#entryBytes);
    const position = this.#persisted * this.#entryBytes;
    await this.#shared.files.use(this.path, { create: true }, (file) => file.write([entries], position));
    this.#isUnsynced = true;
    this.#persisted += count;
    this.#pendingCount -= count;
    const leftBytes = this.#pendingCount * this.#entryBytes;
    this.#pending = leftBytes === 0 ? NO_BYTES : this.#pending.slice(entries.length, entries.length + leftBytes);
    this.#shared.indexes.forget(this);
  }

  /** Persists, then syncs. */
  async sync(): Promise<void> {
    await this.persist();
    if (!this.#isUnsynced) return;
    this.#isUnsynced = false;
    await this.#shared.files.use(this.path, { create: true }, (file) => file.sync());
  }

  /** Drops all entries, without a look at them. */
  clear(): void {
    this.#persisted = 0;
    this.truncate(0);
  }

  /**
   * Keeps the first `count` entries. A crash before the next sync may bring the others back: recovery drops them again.
   */
  truncate(count: number): void {
    this.#shared.indexes.forget(this);
    assert(this.isLoaded, "an index is truncated only once loaded");
    this.#pendingCount = Math.min(this.#pendingCount, Math.max(0, count - this.#persisted));
    if (this.#pendingCount === 0) this.#pending = NO_BYTES;
    this.#persisted = Math.min(this.#persisted, count);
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
