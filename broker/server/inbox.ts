import type { Lease, SlabPool } from "#base/slab-pool.ts";
import { type ReadPlanner, SlabReceiver } from "#base/slab-receiver.ts";
import { type FrameBudget, FrameCutter, type FrameProblem, ownBytes } from "#protocol/frames.ts";

/** What a client has sent and the broker has not begun yet: chunks, cut into requests one at a time. */
export class Inbox implements ReadPlanner {
  readonly #slabs: SlabReceiver | null;
  readonly #frames: FrameCutter;
  #chunks: Uint8Array[] = [];
  /** The cutter has the first chunk. It stays in `#chunks` until it is used up, so that later ones queue behind it. */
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
    return this.#chunks.length === 0;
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
    this.#chunks.push(this.isEmpty ? chunk : ownBytes(chunk));
  }

  /** The next whole request; null when the first chunk is used up, the budget has no room, or with a `problem`. */
  next(): Uint8Array | null {
    if (!this.#isCutting) this.#frames.push(this.#chunks[0]!);
    this.#isCutting = true;
    const frame = this.#frames.next();
    if (frame === null && this.#frames.problem === null && !this.#frames.isBlocked) {
      this.#chunks.shift();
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
    const [chunk] = this.#chunks;
    if (chunk === undefined) return;
    if (this.#isCutting) this.#frames.keep();
    else this.#chunks[0] = ownBytes(chunk);
  }

  /** No request is cut afterwards. */
  clear(): void {
    this.takeLease()?.release();
    this.#chunks = [];
  }
}
