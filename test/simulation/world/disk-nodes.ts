import { type ByteRange, touches, without } from "./byte-ranges.ts";
import { WALL_START_MS } from "./process.ts";
import type { SeededRandom } from "../../harness/random.ts";

export const SECTOR_BYTES = 512;
export const PAGE_BYTES = 4096;

/** What was written or cut since the platter last had it all. */
type Change =
  | { readonly kind: "write"; readonly position: number; readonly length: number }
  | { readonly kind: "truncate"; readonly sizeBytes: number };

/** How much of what was not synced a loss of power takes. */
export interface Loss {
  readonly random: SeededRandom;
  /** Probability that one sector, or one change of a folder, reached the platter by itself. */
  readonly keptShare: number;
  /** Probability that a file's new size reached the platter without its bytes, as on ext4. Omitted: 0. */
  readonly keptSizeShare?: number;
}

const NO_RANGES: readonly ByteRange[] = [];

function grown(buffer: Uint8Array, sizeBytes: number): Uint8Array {
  if (sizeBytes <= buffer.length) return buffer;
  // Most files are small, and Node's buffer pool serves those without an allocation each.
  const pooled = Buffer.allocUnsafe(Math.max(sizeBytes, buffer.length * 2, 256)).fill(0, buffer.length);
  const larger = new Uint8Array(pooled.buffer, pooled.byteOffset, pooled.length);
  larger.set(buffer);
  return larger;
}

/** A file: what the page cache has, what the platter has, and the changes between them. */
export class FileNode {
  parent: FolderNode | null;
  name: string;
  sizeBytes = 0;
  modifiedMs = WALL_START_MS;
  /** Changes when the file is replaced by a copy, as its inode and change time do. */
  generation = 0;
  /** A fault has removed the file. Writes through open handles fail. */
  isLost = false;
  /** Bytes that a failed fsync has dropped: the page cache has them, and no later fsync writes them. */
  dropped: readonly ByteRange[] = NO_RANGES;
  /** The broker has survived that failed fsync, or has reported it. */
  isDropKnown = false;
  /** Bytes that faults have left different from what the broker wrote. */
  #damaged: readonly ByteRange[] = NO_RANGES;
  /** What the broker had written at the time of the last fault, including the bytes that faults have cut off. */
  #written: readonly (number | undefined)[] = [];
  #unreadable: readonly ByteRange[] = NO_RANGES;
  #cache: Uint8Array = new Uint8Array(0);
  #platter: Uint8Array = new Uint8Array(0);
  #platterBytes = 0;
  /** Changes beyond the first `#syncedCount`. */
  #changes: Change[] = [];
  #syncedCount = 0;
  #faultCount = 0;

  constructor(parent: FolderNode, name: string) {
    this.parent = parent;
    this.name = name;
  }

  /** The content as the page cache has it: a view, to be read at once. */
  get content(): Uint8Array {
    return this.#cache.subarray(0, this.sizeBytes);
  }

  /** Number of all changes so far: what a sync that starts now will cover. */
  get changeCount(): number {
    return this.#syncedCount + this.#changes.length;
  }

  /** Another one after each change of the content, also by a fault. */
  get version(): number {
    return this.changeCount + this.#faultCount;
  }

  get path(): string {
    const above = this.parent?.path ?? "";
    return above === "" ? this.name : `${above}/${this.name}`;
  }

  get isDamaged(): boolean {
    return this.#damaged.length > 0 || this.#unreadable.length > 0;
  }

  /** The bytes that were written since the last fsync. */
  get dirty(): ByteRange[] {
    return this.#changes.flatMap((change) =>
      change.kind === "write" ? [{ from: change.position, to: change.position + change.length }] : [],
    );
  }

  /** The platter lacks some of the dropped bytes. A dropped write may have repeated what the platter had already. */
  get lacksDropped(): boolean {
    return this.dropped.some((range) => !this.isOnPlatter(range));
  }

  /** Whether a power loss would leave these bytes as they are. */
  isOnPlatter({ from, to }: ByteRange): boolean {
    const platter = this.#platter.subarray(0, this.#platterBytes);
    return Buffer.compare(this.content.subarray(from, to), platter.subarray(from, to)) === 0;
  }

  isReadable(from: number, to: number): boolean {
    return this.#unreadable.length === 0 || !touches(this.#unreadable, { from, to: Math.min(to, this.sizeBytes) });
  }

  /** A fault changes the content, in the page cache and on the platter. */
  damage(content: Uint8Array, unreadablePage?: number): void {
    const before = this.content;
    const written = [...before, ...this.#written.slice(before.length)];
    for (const { from, to } of this.#damaged) for (let at = from; at < to; at++) written[at] = this.#written[at];
    this.#written = written;
    const damaged: ByteRange[] = [];
    for (let at = 0; at < content.length; at++) {
      if (content[at] !== before[at] && at < this.#platterBytes) this.#platter[at] = content[at] as number;
      if (content[at] === written[at]) continue;
      const from = damaged.at(-1)?.to === at ? (damaged.pop() as ByteRange).from : at;
      damaged.push({ from, to: at + 1 });
    }
    this.#damaged = damaged;
    if (unreadablePage !== undefined) {
      const page = { from: unreadablePage * PAGE_BYTES, to: (unreadablePage + 1) * PAGE_BYTES };
      this.#unreadable = [...this.#unreadable, page];
    }
    if (content.length !== this.sizeBytes) this.generation++;
    this.dropped = without(this.dropped, { from: content.length, to: Number.POSITIVE_INFINITY });
    this.#cache = content.slice();
    this.sizeBytes = content.length;
    this.#platterBytes = Math.min(this.#platterBytes, content.length);
    this.#faultCount++;
  }

  /** An older copy has replaced the file: a broker wrote its content, and none of its pages is unreadable. */
  markUndamaged(): void {
    this.#damaged = NO_RANGES;
    this.#unreadable = NO_RANGES;
  }

  /** A failed fsync, as on Linux: the dirty pages become clean, and reads see them until they are evicted. */
  dropDirty(): void {
    this.dropped = [...this.dropped, ...this.dirty];
    this.isDropKnown = false;
    this.loseUnnoticed();
  }

  #overwrite(from: number, to: number): void {
    if (!this.isDamaged && this.dropped.length === 0) return;
    this.dropped = without(this.dropped, { from, to });
    this.#damaged = without(this.#damaged, { from, to });
    // A disk remaps a bad page when it is written.
    this.#unreadable = this.#unreadable.filter((page) => !touches([page], { from, to }));
  }

  read(target: Uint8Array, position: number): number {
    const count = Math.max(0, Math.min(target.length, this.sizeBytes - position));
    target.set(this.#cache.subarray(position, position + count));
    return count;
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    this.#cache = grown(this.#cache, end);
    if (position > this.sizeBytes) this.#cache.fill(0, this.sizeBytes, position);
    this.#cache.set(bytes, position);
    this.sizeBytes = Math.max(this.sizeBytes, end);
    this.#overwrite(position, end);
    this.#changes.push({ kind: "write", position, length: bytes.length });
  }

  truncate(sizeBytes: number): void {
    this.#cache = grown(this.#cache, sizeBytes);
    if (sizeBytes > this.sizeBytes) this.#cache.fill(0, this.sizeBytes, sizeBytes);
    this.sizeBytes = sizeBytes;
    this.#overwrite(sizeBytes, Number.POSITIVE_INFINITY);
    this.#written = this.#written.slice(0, sizeBytes);
    this.#changes.push({ kind: "truncate", sizeBytes });
  }

  /** The changes up to `changeCount` reach the platter. */
  sync(changeCount: number): void {
    const fresh = this.#changes.splice(0, Math.max(0, changeCount - this.#syncedCount));
    this.#syncedCount += fresh.length;
    for (const change of fresh) this.#toPlatter(change, () => true);
  }

  /**
   * The disk failed to take what was written, and nobody had the file open who could be told: the next sync finds
   * nothing to do.
   */
  loseUnnoticed(): void {
    this.#syncedCount += this.#changes.length;
    this.#changes = [];
  }

  /** The power went: unsynced sectors are kept or lost one by one, and the page cache is what the platter has. */
  losePower(loss: Loss): void {
    const { random, keptShare, keptSizeShare = 0 } = loss;
    for (const change of this.#changes) {
      if (change.kind === "truncate" && !random.chance(keptShare)) continue;
      this.#toPlatter(change, () => random.chance(keptShare));
    }
    if (this.sizeBytes > this.#platterBytes && keptSizeShare > 0 && random.chance(keptSizeShare)) {
      this.#toPlatter({ kind: "truncate", sizeBytes: this.sizeBytes }, () => true);
    }
    this.#syncedCount += this.#changes.length;
    this.#changes = [];
    this.sizeBytes = this.#platterBytes;
    this.#cache = this.#platter.slice(0, this.#platterBytes);
    this.dropped = NO_RANGES;
    this.#damaged = without(this.#damaged, { from: this.sizeBytes, to: Number.POSITIVE_INFINITY });
    this.#unreadable = this.#unreadable.filter(({ from }) => from < this.sizeBytes);
  }

  #toPlatter(change: Change, isKept: () => boolean): void {
    if (change.kind === "truncate") {
      this.#platter = grown(this.#platter, change.sizeBytes);
      this.#platter.fill(0, Math.min(change.sizeBytes, this.#platterBytes));
      this.#platterBytes = change.sizeBytes;
      return;
    }
    const end = change.position + change.length;
    for (let at = change.position; at < end;) {
      const next = Math.min(end, at - (at % SECTOR_BYTES) + SECTOR_BYTES);
      if (isKept()) this.#keepSector(at, next);
      at = next;
    }
  }

  #keepSector(from: number, to: number): void {
    const end = Math.min(to, this.#cache.length);
    if (end <= from) return;
    this.#platter = grown(this.#platter, end);
    if (from > this.#platterBytes) this.#platter.fill(0, this.#platterBytes, from);
    this.#platter.set(this.#cache.subarray(from, end), from);
    this.#platterBytes = Math.max(this.#platterBytes, end);
  }
}

export type Node = FileNode | FolderNode;

/** One change of names that is atomic: a creation, a removal, or both ends of a rename. */
export interface NameChange {
  readonly parts: readonly { readonly folder: FolderNode; readonly name: string; readonly node: Node | null }[];
}

export class FolderNode {
  parent: FolderNode | null;
  name: string;
  /** See `FileNode.generation`. */
  generation = 0;
  entries = new Map<string, Node>();
  /** What the platter has of the names. */
  platter = new Map<string, Node>();

  constructor(parent: FolderNode | null, name: string) {
    this.parent = parent;
    this.name = name;
  }

  /** Path from the root, without a leading slash. */
  get path(): string {
    if (this.parent === null) return "";
    const above = this.parent.path;
    return above === "" ? this.name : `${above}/${this.name}`;
  }
}
