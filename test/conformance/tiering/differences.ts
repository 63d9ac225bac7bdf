const COMPACTED = "Tidemark tiers compacted topics; Kafka rejects them.";

/** The steps in which Tidemark intentionally differs from Kafka, and why. */
export const differences: Readonly<Record<string, string>> = {
  "create tiered: cleanup.policy=compact": COMPACTED,
  "alter tiered: cleanup.policy=compact": COMPACTED,
  "highest timestamp is remote: max-timestamp":
    "Tidemark finds the highest timestamp in both tiers; Kafka returns the highest local one.",
  "deleted below 32: latest-tiered":
    "Once all remote records are deleted, Tidemark returns no offset; Kafka returns one below the log start.",
  "emptied: max-timestamp": "Once all records are deleted, Tidemark returns no offset; Kafka returns a deleted one.",
  "describe remote.storage.enable":
    "Tidemark also lists the synonym `log.remote.storage.enable`, a cluster-wide default that Kafka lacks.",
};
