import { assert } from "./assert.ts";

/** An empty queue frees a larger ring. */
const IDLE_SLOTS_MAX = 256;

/**
 * A queue in a ring buffer, for paths that run for each batch. An array that becomes empty gives up its memory, and
 * allocates room for 17 items at the next `push`.
 */
export class Fifo<T> {
  /** Its length is 0 or a power of two. */
  #ring: (T | undefined)[] = [];
  #head = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get first(): T | undefined {
    return this.#size === 0 ? undefined : this.#ring[this.#head];
  }

  push(item: T): void {
    if (this.#size === this.#ring.length) this.#grow();
    this.#ring[(this.#head + this.#size++) & (this.#ring.length - 1)] = item;
  }

  /** Removes and returns the oldest item. The queue must not be empty. */
  shift(): T {
    assert(this.#size > 0, "only a queue with items is shifted");
    const item = this.#ring[this.#head]!;
    this.#ring[this.#head] = undefined;
    this.#head = (this.#head + 1) & (this.#ring.length - 1);
    if (--this.#size === 0 && this.#ring.length > IDLE_SLOTS_MAX) this.clear();
    return item;
  }

  /** A copy of the items, oldest first. */
  toArray(): T[] {
    const ring = this.#ring;
    return Array.from({ length: this.#size }, (_, index) => ring[(this.#head + index) & (ring.length - 1)]!);
  }

  clear(): void {
    this.#ring = [];
    this.#head = 0;
    this.#size = 0;
  }

  #grow(): void {
    const old = this.#ring;
    const ring = new Array<T | undefined>(Math.max(2, 2 * old.length)).fill(undefined);
    for (let index = 0; index < old.length; index++) ring[index] = old[(this.#head + index) & (old.length - 1)];
    this.#ring = ring;
    this.#head = 0;
  }
}
