import type { MetadataRows } from "#contract/rows.ts";

/**
 * A component of backup or restore. It is created at the broker's first registration, because keys need the cluster id
 * and stored metadata may be a copy's. It starts no timer and draws no random number until the metadata gives it work.
 */
export interface BackupPart {
  /** The broker has registered, and its metadata is current. */
  onSession(): void;
  /** The metadata has changed, and the replicas have their rows. `rows` lacks security, quotas and group settings. */
  onRows(rows: MetadataRows): void;
  /** Does not wait: a request in progress may still take effect, as after a crash. */
  stop(): void;
}
