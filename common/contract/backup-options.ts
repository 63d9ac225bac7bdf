import { flag, nullable, object, optional, text, whole } from "../base/shape.ts";
import { backupSettings } from "./backup-shapes.ts";
import type { BackupSettings } from "./backup.ts";

/** What the host of a controller asks for: `tidemark up`, or the operator. The controller does not store it. */
export interface BackupOptions {
  /** The cluster's name in `tidemark backup list`. */
  readonly name: string;
  /** Absent on one machine. */
  readonly namespace?: string | undefined;
  /** Null: backup is off. */
  readonly settings: BackupSettings | null;
  /** The `ObjectStore.location` that the host gives to brokers. When it changes, backup waits until all have it. */
  readonly location?: string | undefined;
  /** Null: no restore is requested. It takes effect only if the controller creates the metadata store. */
  readonly restore: RestoreOptions | null;
}

export interface RestoreOptions {
  /** Replicas are assigned once this many brokers run. */
  readonly brokerCount: number;
  /** The new cluster authenticates its clients. */
  readonly isSecured: boolean;
  /** The administrator has asked explicitly for an open cluster, so the source may be a secured one. */
  readonly allowOpen: boolean;
  /**
   * Brokers look for the cluster's newest backup in its own object store. `only`: they have no other source, so a
   * cluster that has data, or has no backup, runs without a restore.
   */
  readonly automatic?: "only" | "withSource" | undefined;
  /**
   * Nothing is restored: a new cluster waits while its own object store may have a backup of its name. `ignored` ends
   * the wait if it is the cluster id of that backup, or the new cluster's own id.
   */
  readonly backupCheck?: { readonly ignored?: string | undefined } | undefined;
  /**
   * The source is not restored while the own object store may have the backup of a cluster that began with the same
   * restore and has written records since. `ignored` is as in `backupCheck`.
   */
  readonly successorCheck?: { readonly ignored?: string | undefined } | undefined;
  /** A broker may still run with an earlier source or target, so no restore point is imported. */
  readonly hasOutdatedBrokers?: boolean | undefined;
}

export const NO_BACKUP_OPTIONS: BackupOptions = { name: "", settings: null, restore: null };

export const backupOptionsShape = object({
  name: text,
  namespace: optional(text),
  settings: nullable(object(backupSettings)),
  location: optional(text),
  restore: nullable(object({ brokerCount: whole(1), isSecured: flag, allowOpen: flag })),
});
