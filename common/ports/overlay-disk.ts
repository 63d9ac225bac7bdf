import { TidemarkError } from "../base/errors.ts";
import type { Disk, DiskFile } from "./disk.ts";

interface Patch {
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** A file or a directory. */
class Entry {
  /** Its path on the underlying disk; null if it was created in the overlay. */
  readonly source: string | null;
  /** Null until they are listed. */
  children: Map<string, Entry> | null = null;
  /** Null until the file is opened. */
  sizeBytes: number | null = null;
  /** How much of the source has survived truncations. */
  sourceBytes = 0;
  patches: Patch[] = [];

  constructor(source: string | null) {
    this.source = source;
  }
}

/** Reads another disk and keeps all changes in memory, so that recovery can run without modifying a directory. */
export class OverlayDisk implements Disk {
  readonly #under: Disk;
  readonly #root = new Entry("");

  constructor(under: Disk) {
    this.#under = under;
  }

  async open(path: string, { create = false } = {}): Promise<DiskFile | null> {
    const entry = (await this.#find(path)) ?? (create ? await this.#put(path, new Entry(null)) : null);
    if (entry === null) return null;
    const source = entry.source === null ? null : await this.#under.open(entry.source);
    if (entry.sizeBytes === null) {
      entry.sizeBytes = source?.sizeBytes ?? 0;
      entry.sourceBytes = entry.sizeBytes;
    }
    return new OverlayFile(entry, source);
  }

  async readFile(path: string): Promise<Uint8Array | null> {
    const file = await this.open(path);
    if (file === null) return null;
    try {
      const content = new Uint8Array(file.sizeBytes);
      await file.read(content, 0);
      return content;
    } finally {
      await file.close();
    }
  }

  async list(path: string): Promise<string[]> {
    const entry = await this.#find(path);
    return entry === null ? [] : [...(await this.#childrenOf(entry)).keys()].sort();
  }

  async makeFolder(path: string): Promise<void> {
    if ((await this.#find(path)) !== null) return;
    await this.makeFolder(parentOf(path));
    await this.#put(path, new Entry(null));
  }

  async rename(from: string, to: string): Promise<void> {
    const entry = await this.#find(from);
    if (entry === null) throw new TidemarkError("DISK_FAILED", `${from} does not exist`);
    await this.remove(from);
    await this.#put(to, entry);
  }

  async remove(path: string): Promise<void> {
    const parent = await this.#find(parentOf(path));
    if (parent !== null) (await this.#childrenOf(parent)).delete(nameOf(path));
  }

  async syncFolder(): Promise<void> {}

  async #find(path: string): Promise<Entry | null> {
    if (path === "") return this.#root;
    const parent = await this.#find(parentOf(path));
    return parent && ((await this.#childrenOf(parent)).get(nameOf(path)) ?? null);
  }

  async #put(path: string, entry: Entry): Promise<Entry> {
    const parent = await this.#find(parentOf(path));
    if (parent === null) throw new TidemarkError("DISK_FAILED", `the directory of ${path} does not exist`);
    (await this.#childrenOf(parent)).set(nameOf(path), entry);
    return entry;
  }

  async #childrenOf(entry: Entry): Promise<Map<string, Entry>> {
    if (entry.children !== null) return entry.children;
    const { source } = entry;
    const names = source === null ? [] : await this.#under.list(source);
    entry.children ??= new Map(names.map((name) => [name, new Entry(source === "" ? name : `${source}/${name}`)]));
    return entry.children;
  }
}

const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf("/")));
const nameOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1);

class OverlayFile implements DiskFile {
  readonly isUnsynced = false;
  readonly #entry: Entry;
  readonly #source: DiskFile | null;

  constructor(entry: Entry, source: DiskFile | null) {
    this.#entry = entry;
    this.#source = source;
  }

  get sizeBytes(): number {
    return this.#entry.sizeBytes ?? 0;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    const wanted = target.subarray(0, Math.max(0, this.sizeBytes - position));
    const ofSource = wanted.subarray(0, Math.max(0, this.#entry.sourceBytes - position));
    const source = this.#source;
    const length = (await (source?.readUncached?.(ofSource, position) ?? source?.read(ofSource, position))) ?? 0;
    wanted.fill(0, length);
    for (const patch of this.#entry.patches) {
      const at = patch.position - position;
      if (at >= wanted.length || -at >= patch.bytes.length) continue;
      wanted.set(patch.bytes.subarray(Math.max(0, -at), wanted.length - at), Math.max(0, at));
    }
    return wanted.length;
  }

  async write(chunks: readonly Uint8Array[], position: number): Promise<void> {
    const bytes = Buffer.concat(chunks);
    this.#entry.patches.push({ position, bytes });
    this.#entry.sizeBytes = Math.max(this.sizeBytes, position + bytes.length);
  }

  async truncate(sizeBytes: number): Promise<void> {
    const entry = this.#entry;
    entry.sizeBytes = sizeBytes;
    entry.sourceBytes = Math.min(entry.sourceBytes, sizeBytes);
    entry.patches = entry.patches
      .filter(({ position }) => position < sizeBytes)
      .map(({ position, bytes }) => ({ position, bytes: bytes.subarray(0, sizeBytes - position) }));
  }

  async sync(): Promise<void> {}

  async modifiedMs(): Promise<number> {
    return (await this.#source?.modifiedMs()) ?? 0;
  }

  async close(): Promise<void> {
    await this.#source?.close();
  }
}
