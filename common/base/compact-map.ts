/**
 * A map for objects that exist by the ten thousand and mostly have no entry or one. It takes 48 bytes until its second
 * entry, while an empty `Map` takes about 200. Neither keys nor values may be undefined.
 */
export class CompactMap<K, V> implements ReadonlyMap<K, V> {
  /** The only entry, while `#map` is null. */
  #key: K | undefined = undefined;
  #value: V | undefined = undefined;
  #map: Map<K, V> | null = null;

  get size(): number {
    return this.#map?.size ?? (this.#key === undefined ? 0 : 1);
  }

  get(key: K): V | undefined {
    if (this.#map !== null) return this.#map.get(key);
    return key === this.#key ? this.#value : undefined;
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  set(key: K, value: V): this {
    if (this.#map !== null) this.#map.set(key, value);
    else if (this.#key === undefined || this.#key === key) {
      this.#key ??= key;
      this.#value = value;
    } else {
      this.#map = new Map<K, V>().set(this.#key, this.#value!).set(key, value);
      this.#key = this.#value = undefined;
    }
    return this;
  }

  delete(key: K): boolean {
    if (this.#map === null) {
      if (key !== this.#key) return false;
      this.#key = this.#value = undefined;
      return true;
    }
    const wasThere = this.#map.delete(key);
    if (this.#map.size === 0) this.#map = null;
    return wasThere;
  }

  /** Unlike the iterators of `Map`, those of this class may miss entries that are added while they run. */
  entries(): MapIterator<[K, V]> {
    return this.#map?.entries() ?? this.#only<[K, V]>([this.#key!, this.#value!]);
  }

  keys(): MapIterator<K> {
    return this.#map?.keys() ?? this.#only(this.#key!);
  }

  values(): MapIterator<V> {
    return this.#map?.values() ?? this.#only(this.#value!);
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }

  #only<T>(item: T): MapIterator<T> {
    return (this.#key === undefined ? [] : [item]).values();
  }
}
