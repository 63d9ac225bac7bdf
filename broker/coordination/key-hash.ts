/** Java's `String.hashCode`: with it Kafka's tools find the partition of a group or a transactional id. */
export function hashOf(key: string): number {
  let hash = 0;
  for (let at = 0; at < key.length; at++) hash = (Math.imul(hash, 31) + key.charCodeAt(at)) | 0;
  return hash;
}

/**
 * The partition of a coordinators' topic that has a key. Kafka takes the absolute value of the hash, and 0 for −2³¹,
 * which has none.
 */
export function partitionOfKey(key: string, partitions: number): number {
  const hash = hashOf(key);
  return hash === -0x8000_0000 ? 0 : Math.abs(hash) % partitions;
}
