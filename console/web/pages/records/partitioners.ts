/* The choices of a field that selects a partitioner. */
export const HASHES = [
  ["java", "Java (murmur2)"],
  ["librdkafka", "librdkafka (CRC-32)"],
] as const;
export const COPY_PARTITIONERS = [...HASHES, ["same", "Same partition number"]] as const;
export const PARTITIONER_HINT = "Must match the topic's producers, or the key lands in another partition.";
