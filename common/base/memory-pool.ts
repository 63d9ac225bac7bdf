const owners = new WeakMap<ArrayBufferLike, MemoryPool>();

/**
 * Blocks of memory that are used again. The garbage collector would free blocks of a mebibyte only when dozens of them
 * have piled up. A block that is never given back is collected.
 */
export class MemoryPool {
  readonly blockBytes: number;
  readonly #blocksMax: number;
  readonly #free: Uint8Array[] = [];

  /** Keeps at most `blocksMax` free blocks. */
  constructor(blockBytes: number, blocksMax: number) {
    this.blockBytes = blockBytes;
    this.#blocksMax = blocksMax;
  }

  /** A block, with the bytes of its last use. */
  take(): Uint8Array {
    const known = this.#free.pop();
    if (known !== undefined) return known;
    const block = new Uint8Array(this.blockBytes);
    owners.set(block.buffer, this);
    return block;
  }

  /** To be called once for each `take`, when the block is no longer read. */
  giveBack(block: Uint8Array): void {
    if (this.#free.length < this.#blocksMax) this.#free.push(block);
  }
}

/** Smaller views are hardly ever of a pool's block, so they are not looked up. */
const VIEW_BYTES_MIN = 64 * 1024;

/** Gives the block of which `chunk` is a view back to its pool, if it comes from one. */
export function releaseBlock(chunk: Uint8Array): void {
  const owner = chunk.length < VIEW_BYTES_MIN ? undefined : owners.get(chunk.buffer);
  owner?.giveBack(new Uint8Array(chunk.buffer));
}

/** Writes `chunk` to a stream. When it was sent, gives its block back to the pool, if it comes from one. */
export function writeAndRelease(
  stream: { write(chunk: Uint8Array, onSent?: () => void): void },
  chunk: Uint8Array,
): void {
  const owner = chunk.length < VIEW_BYTES_MIN ? undefined : owners.get(chunk.buffer);
  if (owner === undefined) stream.write(chunk);
  else stream.write(chunk, () => owner.giveBack(new Uint8Array(chunk.buffer)));
}
