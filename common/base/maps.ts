type MutableMap<K, V> = Pick<Map<K, V>, "get" | "delete"> & { set(key: K, value: V): unknown };

/** Adds `change` to the count of `key`. A key whose count is 0 has no entry. */
export function addCount<K>(counts: MutableMap<K, number>, key: K, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
