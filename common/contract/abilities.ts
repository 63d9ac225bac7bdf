/** A broker serves transactions, and knows what they leave in its partitions. */
export const TRANSACTIONS = "transactions";

/** A broker coordinates consumer groups of KIP-848, and keeps their records when it rewrites its log. */
export const CONSUMER_GROUPS = "consumer-groups";

/** A broker serves share groups (KIP-932), and keeps their records when it rewrites its log. */
export const SHARE_GROUPS = "share-groups";

/** A broker records its incarnation in its data directory before it registers. */
export const RECORDS_INCARNATION = "records-incarnation";

/** A leader reports when it has compared the log of a restarted in-sync follower (`IsrProposal.compared`). */
const COMPARES_LOGS = "compares-logs";

/** A broker syncs its log before a reassignment removes other replicas (`CopyProgress.syncedEpoch`). */
const SYNCS_REASSIGNMENTS = "syncs-reassignments";

/** A leader applies the throttle of a reassignment (`PartitionRow.moveThrottle`). */
export const THROTTLES_MOVES = "throttles-moves";

/** A broker serves SyncTxnPartitions and FindTxnOutcomes (docs/adr/0052). */
export const SYNCED_TRANSACTIONS = "synced-transactions";

/** A broker treats `__tidemark_schemas` as an internal topic, whether or not its schema registry is on. */
export const SCHEMA_REGISTRY = "schema-registry";

/** A leader rejects producers of a mirrored topic, and appends the source's batches (docs/adr/0074). */
export const MIRRORING = "mirroring";

/** A broker reports its waits, and as a leader keeps demoted followers out of the ISR (docs/adr/0081). */
export const DEMOTION = "demotion";

/** The schema registry's leader applies the ACLs of a caller's groups (docs/adr/0084). */
export const GROUP_PRINCIPALS = "group-principals";

/** A broker writes share groups' dead letters, and tells the controller who names their topic (docs/adr/0091). */
export const DEAD_LETTERS = "dead-letters";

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
 * What a broker of this version can do beyond those of the first release, as far as it takes the whole cluster: clients
 * are told of it only once every broker can.
 */
export const ABILITIES: readonly string[] = [
  TRANSACTIONS,
  SYNCED_TRANSACTIONS,
  CONSUMER_GROUPS,
  SHARE_GROUPS,
  RECORDS_INCARNATION,
  COMPARES_LOGS,
  SYNCS_REASSIGNMENTS,
  THROTTLES_MOVES,
  SCHEMA_REGISTRY,
  MIRRORING,
  DEMOTION,
  GROUP_PRINCIPALS,
  DEAD_LETTERS,
];

/** `ABILITIES`, and those of backup and restore as far as the broker has their object stores. */
export function abilitiesOf({ hasStore, hasSource }: { hasStore: boolean; hasSource: boolean }): readonly string[] {
  if (!hasStore && !hasSource) return ABILITIES;
  const withStore = hasStore ? [AUTO_RESTORE, BACKUP_CHECK] : [];
  return [...ABILITIES, BACKUP, ...(hasSource ? [RESTORE_SOURCE] : []), ...withStore];
}

/** Absent in what a broker of an earlier version says of itself, and in what an earlier controller says of any. */
export interface Able {
  readonly abilities?: readonly string[];
}

export const can = ({ abilities }: Able, ability: string): boolean => abilities?.includes(ability) ?? false;

/** Whether every broker of a cluster can do something, dead ones too: they may come back as they were. */
export const canAll = (brokers: readonly Able[], ability: string): boolean =>
  brokers.length > 0 && brokers.every((broker) => can(broker, ability));
