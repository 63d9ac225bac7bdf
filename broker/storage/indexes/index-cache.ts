/** What an array of bytes takes besides its bytes. */
const OVERHEAD_BYTES = 256;

/** Contents by their reader, the least recently used first. */
class Shelf {
  readonly contents = new Map<object, Uint8Array>();
  bytes = 0;

  get(index: object): Uint8Array | undefined {
    const content = this.take(index);
    if (content !== undefined) this.put(index, content);
    return content;
  }

  put(index: object, content: Uint8Array): void {
    this.contents.set(index, content);
    this.bytes += content.length + OVERHEAD_BYTES;
  }

  take(index: object): Uint8Array | undefined {
    const content = this.contents.get(index);
    if (content === undefined) return undefined;
    this.contents.delete(index);
    this.bytes -= content.length + OVERHEAD_BYTES;
    return content;
  }

  shrinkTo(bytesMax: number, spared: object): void {
    for (const oldest of this.contents.keys()) {
      if (this.bytes <= bytesMax || oldest === spared) return;
      this.take(oldest);
    }
  }
}

/**
 * Contents of index files; beyond `bytesMax` the least recently used go. Indexes of growing segments and those of
 * closed ones can each count on half of the room, so that a reader of old records does not push out what the others
 * need. The key is the reading object, not the path: a read of a removed file may end when another file has its path.
 */
export class IndexCache {
  readonly #bytesMax: number;
  readonly #growing = new Shelf();
  readonly #closed = new Shelf();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get(index: object): Uint8Array | undefined {
    return this.#growing.get(index) ?? this.#closed.get(index);
  }

  put(index: { readonly isGrowing: boolean }, content: Uint8Array): void {
    this.forget(index);
    (index.isGrowing ? this.#growing : this.#closed).put(index, content);
    const half = this.#bytesMax / 2;
    this.#closed.shrinkTo(Math.max(half, this.#bytesMax - this.#growing.bytes), index);
    this.#growing.shrinkTo(Math.max(half, this.#bytesMax - this.#closed.bytes), index);
  }

  forget(index: object): void {
    this.#growing.take(index);
    this.#closed.take(index);
  }
}
