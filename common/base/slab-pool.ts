/*
 * Reusable memory for large batches (docs/adr/0069). Code passes slab bytes around as ordinary views, under one rule:
 * a function that keeps a view after it returns takes a lease (`leaseOf`) or a copy (`outsideSlabs`).
 */
import { assert } from "./assert.ts";
import { crcMemory, SCRATCH_BYTES } from "./crc32c.ts";

const PAGE_BYTES = 4096;
const ARENA_PAGES = 2048;
const SLAB_PAGES_MIN = 4;
const SLAB_PAGES_MAX = 512;
/** The share of a pool that may wait for slow sockets. */
const WAITING_SHARE = 1 / 8;
/** Read as a batch's length, four of these bytes exceed every view, so a loop over poisoned batches ends. */
const POISON = 0x5a;

export interface SlabOptions {
  /** Rounded down to whole arenas. */
  readonly limitBytes: number;
  /** All size thresholds are multiples of it, so that tests and the simulator reach them with small batches. */
  readonly pageBytes?: number;
  /** Overwrites released slabs, so that a use after the release makes a test fail. */
  readonly poisons?: boolean;
}

/** Consecutive pages of an arena. They are reused when the last lease is released; this object is not. */
export interface Slab {
  readonly arena: Arena;
  readonly firstPage: number;
  readonly endPage: number;
  readonly byteLength: number;
  leaseCount: number;
  waitingCount: number;
}

const arenas = new WeakMap<ArrayBufferLike, Arena>();

/** One WebAssembly memory, divided into pages. */
class Arena {
  readonly pool: SlabPool;
  readonly #memory: Uint8Array;
  readonly #slabOfPage = new Array<Slab | null>(ARENA_PAGES).fill(null);
  /** At the first page of each slab, its `endPage`; otherwise 0. A search would miss the CPU's cache at every Slab. */
  readonly #endPages = new Uint16Array(ARENA_PAGES);
  /** No run of free pages is longer. */
  #runPagesMax = ARENA_PAGES;

  constructor(pool: SlabPool) {
    this.pool = pool;
    this.#memory = crcMemory(SCRATCH_BYTES + pool.arenaBytes);
    arenas.set(this.#memory.buffer, this);
  }

  take(sizeBytes: number): Lease | null {
    const { pageBytes } = this.pool;
    const pages = Math.ceil(sizeBytes / pageBytes);
    const firstPage = pages > this.#runPagesMax ? -1 : this.#firstFit(pages);
    if (firstPage < 0) return null;
    const endPage = firstPage + pages;
    const slab = { arena: this, firstPage, endPage, byteLength: pages * pageBytes, leaseCount: 0, waitingCount: 0 };
    for (let page = firstPage; page < endPage; page++) this.#slabOfPage[page] = slab;
    this.#endPages[firstPage] = endPage;
    this.pool.usedBytes += slab.byteLength;
    const start = this.#startOf(firstPage);
    return new Lease(slab, this.#memory.subarray(start, start + sizeBytes));
  }

  free({ firstPage, endPage, byteLength }: Slab): void {
    for (let page = firstPage; page < endPage; page++) this.#slabOfPage[page] = null;
    this.#endPages[firstPage] = 0;
    this.#runPagesMax = ARENA_PAGES;
    this.pool.usedBytes -= byteLength;
    if (this.pool.poisons) this.#memory.fill(POISON, this.#startOf(firstPage), this.#startOf(endPage));
  }

  slabOf({ byteOffset, length }: Uint8Array): Slab {
    const slab = this.#slabOfPage[Math.floor((byteOffset - SCRATCH_BYTES) / this.pool.pageBytes)] ?? null;
    assert(slab !== null && byteOffset + length <= this.#startOf(slab.endPage), "a slab is used only while leased");
    return slab;
  }

  #startOf(page: number): number {
    return SCRATCH_BYTES + page * this.pool.pageBytes;
  }

  #firstFit(pages: number): number {
    let start = 0;
    for (let page = 0; page < ARENA_PAGES;) {
      const endPage = this.#endPages[page]!;
      if (endPage > 0) start = page = endPage;
      else if (++page - start === pages) return start;
    }
    this.#runPagesMax = pages - 1;
    return -1;
  }
}

/** Keeps a slab from being reused. Every holder has its own lease, so no holder can end another holder's. */
export class Lease {
  readonly slab: Slab;
  /** The view that the lease was taken for. */
  readonly bytes: Uint8Array;
  #state: "held" | "waiting" | "released" = "held";

  constructor(slab: Slab, bytes: Uint8Array) {
    this.slab = slab;
    this.bytes = bytes;
    slab.leaseCount++;
  }

  /** Asks to keep the slab until a peer has read it. If false, too many slabs wait: the holder makes a copy. */
  tryWait(): boolean {
    if (this.#state !== "held") return this.#state === "waiting";
    const { slab } = this;
    const { pool } = slab.arena;
    if (slab.waitingCount === 0 && pool.waitingBytes + slab.byteLength > pool.limitBytes * WAITING_SHARE) return false;
    if (slab.waitingCount++ === 0) pool.waitingBytes += slab.byteLength;
    this.#state = "waiting";
    return true;
  }

  /** Further calls do nothing. */
  release(): void {
    if (this.#state === "released") return;
    const { slab } = this;
    if (this.#state === "waiting" && --slab.waitingCount === 0) slab.arena.pool.waitingBytes -= slab.byteLength;
    this.#state = "released";
    if (--slab.leaseCount === 0) slab.arena.free(slab);
  }
}

/** A broker's slabs. It has no memory until the first slab is taken. */
export class SlabPool {
  readonly limitBytes: number;
  readonly pageBytes: number;
  readonly arenaBytes: number;
  /** Fewer bytes are cheaper to copy than to lease. */
  readonly slabBytesMin: number;
  readonly poisons: boolean;
  /** Bytes of the arenas, of the leased slabs in them, and of the slabs that wait for sockets. */
  sizeBytes = 0;
  usedBytes = 0;
  waitingBytes = 0;
  /** A WebAssembly memory cannot shrink. The references are weak, so a full garbage collection frees unused arenas. */
  readonly #arenas: WeakRef<Arena>[] = [];
  readonly #collected = new FinalizationRegistry<number>((bytes) => (this.sizeBytes -= bytes));

  constructor({ limitBytes, pageBytes = PAGE_BYTES, poisons = false }: SlabOptions) {
    this.pageBytes = pageBytes;
    this.arenaBytes = ARENA_PAGES * pageBytes;
    this.limitBytes = limitBytes - (limitBytes % this.arenaBytes);
    this.slabBytesMin = SLAB_PAGES_MIN * pageBytes;
    this.poisons = poisons;
  }

  /**
   * A slab with the bytes of its last use. Null if the size is unsuitable or the pool is full: the caller then uses
   * ordinary memory. The lowest free pages are taken, so that the last arenas become empty when the load falls.
   */
  take(sizeBytes: number): Lease | null {
    if (sizeBytes < this.slabBytesMin || sizeBytes > SLAB_PAGES_MAX * this.pageBytes) return null;
    for (let index = 0; index * this.arenaBytes < this.limitBytes; index++) {
      const lease = (this.#arenas[index]?.deref() ?? this.#addArena(index)).take(sizeBytes);
      if (lease !== null) return lease;
    }
    return null;
  }

  #addArena(index: number): Arena {
    const arena = new Arena(this);
    this.#arenas[index] = new WeakRef(arena);
    this.sizeBytes += this.arenaBytes;
    this.#collected.register(arena, this.arenaBytes);
    return arena;
  }
}

/** The offset rules out most views without the cost of `buffer`. */
const slabOf = (view: Uint8Array): Slab | undefined =>
  view.byteOffset < SCRATCH_BYTES || view.length === 0 ? undefined : arenas.get(view.buffer)?.slabOf(view);

/** `pageBytes` of the pool that holds `view`; undefined for ordinary memory. */
export const pageBytesOf = (view: Uint8Array): number | undefined => slabOf(view)?.arena.pool.pageBytes;

/** A new lease on the slab that holds `view`; null for ordinary memory. */
export function leaseOf(view: Uint8Array): Lease | null {
  const slab = slabOf(view);
  return slab === undefined ? null : new Lease(slab, view);
}

export const isInSlab = (view: Uint8Array): boolean => slabOf(view) !== undefined;

/** `view`, or a copy if it is in a slab. */
export const outsideSlabs = (view: Uint8Array): Uint8Array => (isInSlab(view) ? new Uint8Array(view) : view);

/** Releases the leases, and empties the list. */
export function releaseAll(leases: Lease[] | undefined): void {
  while (leases !== undefined && leases.length > 0) leases.pop()!.release();
}
