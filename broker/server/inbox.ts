import type { Lease, SlabPool } from "#base/slab-pool.ts";
import { type ReadPlanner, SlabReceiver } from "#base/slab-receiver.ts";
import { type FrameBudget, FrameCutter, type FrameProblem, ownBytes } from "#protocol/frames.ts";

/** What a client has sent and the broker has not begun yet: chunks, cut into requests one at a time. */
export class Inbox implements ReadPlanner {
  readonly #slabs: SlabReceiver | null;
  readonly #frames: FrameCutter;
  #first: Uint8Array | null = null;
  /** Copies of the chunks behind the first. Most connections never have any. */
  #later: Uint8Array[] | null = null;
  /** The cutter has the first chunk. It stays in `#first` until it is used up, so that later ones queue behind it. */
  #isCutting = false;

  constructor(requestBytesMax: number, budget: FrameBudget, slabs?: SlabPool) {
    this.#slabs = slabs === undefined ? null : new SlabReceiver(slabs);
    this.#frames = new FrameCutter(requestBytesMax, budget, this.#slabs);
  }

  /** Larger requests are a problem, from the next one on. */
  set requestBytesMax(sizeBytes: number) {
    this.#frames.sizeMax = sizeBytes;
  }

  get isEmpty(): boolean {
    return this.#first === null;
  }

  /** Why no more requests can be cut out of what the client sends. */
  get problem(): FrameProblem | null {
    return this.#frames.problem;
  }

  /** Whether the last request that `next` gave lies in memory that is reused: a chunk or a slab. */
  get isView(): boolean {
    return this.#frames.isView;
  }

  /** A chunk is the stream's again when the turn ends: `keep` has to be called before. */
  add(chunk: Uint8Array): void {
    if (this.#first === null) this.#first = chunk;
    else (this.#later ??= []).push(ownBytes(chunk));
  }

  /** The next whole request; null when the first chunk is used up, the budget has no room, or with a `problem`. */
  next(): Uint8Array | null {
    if (!this.#isCutting) this.#frames.push(this.#first!);
    this.#isCutting = true;
    const frame = this.#frames.next();
    if (frame === null && this.#frames.problem === null && !this.#frames.isBlocked) {
      this.#first = this.#later?.shift() ?? null;
      this.#isCutting = false;
    }
    return frame;
  }

  /** The lease of the request that `next` has just given, if it is in a slab. The caller releases it. */
  takeLease(): Lease | null {
    return this.#slabs?.end() ?? null;
  }

  nextRead(): Uint8Array | number | null {
    return this.isEmpty ? this.#frames.nextRead() : null;
  }

  /** Copies what is left of the first chunk. Others were copied when they came. */
  keep(): void {
    if (this.#first === null) return;
    if (this.#isCutting) this.#frames.keep();
    else this.#first = ownBytes(this.#first);
  }

  /** No request is cut afterwards. */
  clear(): void {
    this.takeLease()?.release();
    this.#first = null;
    this.#later = null;
  }
}
