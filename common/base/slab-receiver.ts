import type { Lease, SlabPool } from "./slab-pool.ts";

/** Reading a frame's start separately costs a system call, which is more than copying a smaller frame. */
const DIRECT_PAGES_MIN = 16;
/** A read reaches this far beyond the frame, so that it also returns the next frame's size. */
const LOOKAHEAD_PAGES = 1 / 4;

/** Tells a stream where to put its next chunk. A stream may ignore it. */
export interface ReadPlanner {
  /**
   * Called after each chunk. A view: the stream leases it, and reads into it. A number: the stream reads at most so
   * many bytes into its own memory. Null: the stream reads as usual.
   */
  nextRead(): Uint8Array | number | null;
}

/** Receives one stream's large frames in slabs. It holds a slab only while a frame is incomplete. */
export class SlabReceiver {
  readonly #pool: SlabPool;
  readonly #lookaheadBytes: number;
  #lease: Lease | null = null;
  /** The newest frame is worth direct reads, so the next one probably is too. */
  #isDirect = false;

  constructor(pool: SlabPool) {
    this.#pool = pool;
    this.#lookaheadBytes = pool.pageBytes * LOOKAHEAD_PAGES;
  }

  accepts(sizeBytes: number): boolean {
    return sizeBytes >= this.#pool.slabBytesMin;
  }

  /** The memory for a frame; null if the caller has to allocate it. */
  begin(sizeBytes: number): Uint8Array | null {
    const pool = this.#pool;
    this.#lease = this.accepts(sizeBytes) ? pool.take(sizeBytes + this.#lookaheadBytes) : null;
    this.#isDirect = this.#lease !== null && sizeBytes >= DIRECT_PAGES_MIN * pool.pageBytes;
    return this.#lease?.bytes.subarray(0, sizeBytes) ?? null;
  }

  /** Whether the stream has read `chunk` to this position of the current frame, so that it needs no copy. */
  isInPlace(chunk: Uint8Array, filledBytes: number): boolean {
    const bytes = this.#lease?.bytes;
    return bytes !== undefined && chunk.byteOffset === bytes.byteOffset + filledBytes && chunk.buffer === bytes.buffer;
  }

  /** See ReadPlanner. Every byte that was received for the current frame must be among its `filledBytes`. */
  nextRead(filledBytes: number): Uint8Array | number | null {
    if (!this.#isDirect) return null;
    return this.#lease?.bytes.subarray(filledBytes) ?? this.#lookaheadBytes;
  }

  /** The frame is complete or abandoned. Its lease passes to the caller. */
  end(): Lease | null {
    const lease = this.#lease;
    this.#lease = null;
    return lease;
  }
}
