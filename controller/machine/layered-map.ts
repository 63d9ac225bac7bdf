/** A copy costs as much as the changes that it takes along. Beyond so many they are merged into a new base. */
const CHANGES_MAX = 128;

/**
 * A map that is cheap to copy: all copies share a base that never changes, and each has its own changes on top. Every
 * decision copies the controller's maps, and changes few of their ten thousand entries. Keys keep the order in which
 * they were first set.
 */
export class LayeredMap<K, V extends object | string> implements ReadonlyMap<K, V> {
  #base: ReadonlyMap<K, V>;
  /** Null: the key was deleted. */
  #changes = new Map<K, V | null>();
  #size: number;

  /** A copy of `source`. Unless that is a LayeredMap, it must not change afterwards. */
  constructor(source: ReadonlyMap<K, V>) {
    this.#size = source.size;
    this.#base = source;
    if (!(source instanceof LayeredMap)) return;
    if (source.#changes.size > CHANGES_MAX) source.#merged();
    this.#base = source.#base;
    this.#changes = new Map(source.#changes);
  }

  get size(): number {
    return this.#size;
  }

  get(key: K): V | undefined {
    const changed = this.#changes.get(key);
    return changed === undefined ? this.#base.get(key) : (changed ?? undefined);
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  set(key: K, value: V): void {
    if (!this.has(key)) this.#size++;
    this.#changes.set(key, value);
  }

  delete(key: K): void {
    if (!this.has(key)) return;
    this.#size--;
    this.#changes.set(key, null);
  }

  /* A pass over all entries costs as much as a merge, so these merge first. */

  entries(): MapIterator<[K, V]> {
    return this.#merged().entries();
  }

  keys(): MapIterator<K> {
    return this.#merged().keys();
  }

  values(): MapIterator<V> {
    return this.#merged().values();
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    this.#merged().forEach(visit);
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }

  #merged(): ReadonlyMap<K, V> {
    if (this.#changes.size === 0) return this.#base;
    const base = new Map(this.#base);
    for (const [key, value] of this.#changes) {
      if (value === null) base.delete(key);
      else base.set(key, value);
    }
    this.#base = base;
    this.#changes.clear();
    return base;
  }
}
