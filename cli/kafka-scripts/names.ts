/** The scripts that the development image implements, without `.sh`. */
export const IMPLEMENTED_SCRIPTS = [
  "kafka-topics",
  "kafka-broker-api-versions",
  "kafka-cluster",
  "kafka-storage",
  "cub",
] as const;

/** The scripts that only name the command that replaces them. */
export const REPLACED_SCRIPTS: Readonly<Record<string, string>> = {
  "kafka-acls": "tidemark acls",
  "kafka-configs": "tidemark configs",
  "kafka-console-consumer": "tidemark consume",
  "kafka-console-producer": "tidemark produce",
  "kafka-consumer-groups": "tidemark groups",
  "kafka-get-offsets": "tidemark topics show",
  "kafka-metadata-quorum": "tidemark health",
  "kafka-reassign-partitions": "tidemark reassign",
  "kafka-server-start": "/etc/kafka/docker/run",
  "kafka-share-groups": "tidemark groups",
  "kafka-transactions": "tidemark transactions",
};
