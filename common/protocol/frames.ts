import type { SlabReceiver } from "../base/slab-receiver.ts";
import { SIZE_BYTES } from "./frame.ts";

/** A frame up to this size may be a view on the chunk it came in: the log copies the records of so small a frame. */
export const VIEW_BYTES_MAX = 16 * 1024 - 1;
/** Memory for a frame is set aside before its bytes come, */
const CAPACITY_BYTES = 1024 * 1024;
/** and no more than this before as many have come: a client that only announces a large frame costs little. */
const FIRST_CAPACITY_BYTES = 16 * 1024;

/** Why a stream cannot be cut into frames: its first bytes are HTTP or TLS, or a frame's size is out of bounds. */
export type FrameProblem =
  | { readonly kind: "http" }
  | { readonly kind: "tls" }
  | { readonly kind: "size"; readonly size: number; readonly sizeMax: number };

export interface FrameBudget {
  /** Whether a frame of this size may be allocated now. Asked again until it returns true, and then not again. */
  reserveFrame(sizeBytes: number): boolean;
}

/**
 * Cuts chunks into frames, each without its size prefix. A small frame that lies within one chunk is a view on that
 * chunk (`isView`), and valid for as long as the chunk is. Any other frame is gathered in a buffer of its own, which
 * grows as its bytes arrive. With a budget, a frame above 16 KiB is reserved and allocated in one piece instead.
 * With `slabs`, a large frame is a view on a slab, whose lease the caller takes from `slabs` before the next frame.
 */
export class FrameCutter {
  /** A larger frame is a problem. A change counts for frames whose size was not read yet. */
  sizeMax: number;
  #chunk: Uint8Array | null = null;
  #at = 0;
  /** The part of a size prefix that was read, when a chunk ended within the prefix. */
  #prefix = 0;
  #prefixBytes = 0;
  #gathered: Uint8Array | null = null;
  #gatheredBytes = 0;
  #frameBytes = -1;
  #isFirst = true;
  /** The last frame that was gathered was a large one. Over TLS no chunk alone shows that a client sends much. */
  #wasLarge = false;
  problem: FrameProblem | null = null;
  /** Whether the frame that `next` gave last is a view on the chunk or on a slab. */
  isView = false;

  /** `next` returned null because the budget has no memory for the frame. The chunk is not used up. */
  isBlocked = false;
  readonly #budget: FrameBudget | null;
  readonly #slabs: SlabReceiver | null;
  #isInSlab = false;

  constructor(frameBytesMax: number, budget: FrameBudget | null = null, slabs: SlabReceiver | null = null) {
    this.#slabs = slabs;
    this.sizeMax = frameBytesMax;
    this.#budget = budget;
  }

  /** Hands over the next chunk, after `next` has returned null for the one before. */
  push(chunk: Uint8Array): void {
    this.#chunk = chunk;
    this.#at = 0;
  }

  /** See ReadPlanner. The chunk must be used up. */
  nextRead(): Uint8Array | number | null {
    return this.#isInSlab ? this.#slabs!.nextRead(this.#gatheredBytes) : null;
  }

  /** Copies what is left of the chunk, before the stream uses the chunk's memory again. */
  keep(): void {
    if (this.#chunk === null) return;
    this.#chunk = ownBytes(this.#chunk.subarray(this.#at));
    this.#at = 0;
  }

  /** The next whole frame. Null when more bytes are needed, or when there is a `problem`. */
  next(): Uint8Array | null {
    if (this.problem !== null) return null;
    if (this.#frameBytes < 0 && !this.#readSize()) return null;
    return this.#gathered === null ? this.#viewOrGather() : this.#gather(this.#gathered);
  }

  #readSize(): boolean {
    const chunk = this.#chunk;
    if (chunk === null) return false;
    while (this.#prefixBytes < SIZE_BYTES) {
      if (this.#at === chunk.length) return this.#useUp();
      this.#prefix = (this.#prefix << 8) | chunk[this.#at++]! | 0;
      this.#prefixBytes++;
    }
    const size = this.#prefix;
    this.#prefix = 0;
    this.#prefixBytes = 0;
    if (this.#isFirst) this.problem = foreignProtocol(size);
    this.#isFirst = false;
    if (this.problem === null && (size < 0 || size > this.sizeMax))
      this.problem = { kind: "size", size, sizeMax: this.sizeMax };
    if (this.problem !== null) return false;
    this.#frameBytes = size;
    return true;
  }

  #useUp(): false {
    this.#chunk = null;
    return false;
  }

  #viewOrGather(): Uint8Array | null {
    const chunk = this.#chunk;
    const size = this.#frameBytes;
    this.#isInSlab = false;
    if (chunk === null || chunk.length - this.#at < size || size > VIEW_BYTES_MAX || this.#slabs?.accepts(size)) {
      const hasSentMuch = this.#wasLarge || (chunk !== null && chunk.length - this.#at >= FIRST_CAPACITY_BYTES);
      this.#gathered = this.#allocate(hasSentMuch ? CAPACITY_BYTES : FIRST_CAPACITY_BYTES);
      if (this.#gathered === null) return null;
      this.#wasLarge = size > FIRST_CAPACITY_BYTES;
      this.#gatheredBytes = 0;
      return this.#gather(this.#gathered);
    }
    const frame = chunk.subarray(this.#at, this.#at + size);
    this.isView = true;
    this.#at += size;
    this.#frameBytes = -1;
    return frame;
  }

  /** Memory for the current frame, of at least `wantedBytes` unless the frame is smaller. Null when it is blocked. */
  #allocate(wantedBytes: number): Uint8Array | null {
    const size = this.#frameBytes;
    const capacity = Math.min(size, wantedBytes);
    if (this.#budget !== null && capacity > FIRST_CAPACITY_BYTES) this.isBlocked = !this.#budget.reserveFrame(size);
    else if (capacity < size) return Buffer.allocUnsafeSlow(capacity);
    if (this.isBlocked) return null;
    const slab = this.#slabs?.begin(size) ?? null;
    this.#isInSlab = slab !== null;
    return slab ?? Buffer.allocUnsafeSlow(size);
  }

  #gather(gathered: Uint8Array): Uint8Array | null {
    const chunk = this.#chunk;
    if (chunk === null) return null;
    const size = this.#frameBytes;
    const taken = Math.min(size - this.#gatheredBytes, chunk.length - this.#at);
    const needed = this.#gatheredBytes + taken;
    let target = gathered;
    if (needed > gathered.length) {
      const larger = this.#allocate(Math.max(needed, CAPACITY_BYTES, gathered.length * 2));
      if (larger === null) return null;
      target = larger;
      target.set(gathered.subarray(0, this.#gatheredBytes));
      this.#gathered = target;
    }
    if (this.#slabs?.isInPlace(chunk, this.#gatheredBytes) !== true)
      target.set(taken === chunk.length ? chunk : chunk.subarray(this.#at, this.#at + taken), this.#gatheredBytes);
    this.#at += taken;
    this.#gatheredBytes = needed;
    if (needed < size) {
      this.#chunk = null;
      return null;
    }
    this.#gathered = null;
    this.#frameBytes = -1;
    this.isView = this.#isInSlab;
    return target;
  }
}

/** A copy in memory of its own. */
export const ownBytes = (bytes: Uint8Array): Uint8Array => new Uint8Array(bytes);

const HTTP_METHODS = ["GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC", "CONN", "TRAC", "PRI "];
const HTTP_STARTS: ReadonlySet<number> = new Set(HTTP_METHODS.map((method) => Buffer.from(method).readInt32BE(0)));

/** Recognizes clients of other protocols by the first four bytes that they send, read as a size. */
function foreignProtocol(size: number): FrameProblem | null {
  if (HTTP_STARTS.has(size)) return { kind: "http" };
  // A TLS record: handshake (22), version 3.x.
  return size >>> 16 === 0x1603 ? { kind: "tls" } : null;
}
