/** A broker records its incarnation in its data directory before it registers. */
export const RECORDS_INCARNATION = "records-incarnation";

/** A broker writes share groups' dead letters (docs/adr/0091). No broker older than 0.7.0 has this ability. */
export const DEAD_LETTERS = "dead-letters";

/** A broker syncs every record by default, once all brokers have this ability (sync-default.ts). 0.7.0 lacks it. */
export const SYNCS_BY_DEFAULT = "syncs-by-default";

/** A broker evaluates conditional ACLs, and tells the controller which namespace makes a request. 0.7.0 lacks it. */
export const TENANT_LIMITS = "tenant-limits";

/** A broker has an object store and serves tiered topics. It is not in `ABILITIES`, because it needs the store. */
export const TIERED_STORAGE = "tiered-storage";

/** A broker takes part in backup, and loads restored topics. It has an object store or a restore source. */
export const BACKUP = "backup";

/** A broker has the object store that its cluster is restored from. */
export const RESTORE_SOURCE = "restore-source";

/** A broker can restore its cluster from the cluster's own object store (docs/adr/0058). */
export const AUTO_RESTORE = "auto-restore";

/** A broker can look for a backup of its cluster's name without restoring it (`PendingRestore.backupCheck`). */
export const BACKUP_CHECK = "backup-check";

/**
 * What every broker of this version can do. Release 0.7.0 enables a function only if all brokers' rows have its
 * ability, so none may be removed from the registration or the row.
 */
export const ABILITIES: readonly string[] = [
  "transactions",
  "synced-transactions",
  "consumer-groups",
  "share-groups",
  RECORDS_INCARNATION,
  "compares-logs",
  "syncs-reassignments",
  "throttles-moves",
  "schema-registry",
  "mirroring",
  "demotion",
  "group-principals",
  DEAD_LETTERS,
  SYNCS_BY_DEFAULT,
  TENANT_LIMITS,
];

/** `ABILITIES`, and those of backup and restore as far as the broker has their object stores. */
export function abilitiesOf({ hasStore, hasSource }: { hasStore: boolean; hasSource: boolean }): readonly string[] {
  if (!hasStore && !hasSource) return ABILITIES;
  const withStore = hasStore ? [AUTO_RESTORE, BACKUP_CHECK] : [];
  return [...ABILITIES, BACKUP, ...(hasSource ? [RESTORE_SOURCE] : []), ...withStore];
}

/** The stored row of a broker that an older version registered may have no abilities, or only some. */
export interface Able {
  readonly abilities?: readonly string[];
}

export const can = ({ abilities }: Able, ability: string): boolean => abilities?.includes(ability) ?? false;
