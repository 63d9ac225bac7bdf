import type { DamagedReplica } from "./damage.ts";
import type {
  BrokerEpoch,
  BrokerId,
  ControllerEpoch,
  Incarnation,
  LeaderEpoch,
  Offset,
  PartitionEpoch,
  PartitionIndex,
  TopicId,
} from "../base/ids.ts";
import type { Able } from "./abilities.ts";
import type { BackupRow, CappedReplication, TopicRestore } from "./backup.ts";
import type { MoveCause } from "./balancing.ts";
import type { Demotion } from "./demotion.ts";
import type { Substitute } from "./healing.ts";
import type { KnownLoss } from "./known-loss.ts";
import type { LossCheck } from "./loss-check.ts";
import type { ClosedLog, PromotionRow, TopicMirror } from "./mirror.ts";
import type { ResourceOwner } from "./resource-owner.ts";
import type { RestoreRow } from "./restore.ts";
import type { GroupConfigRow } from "./group-settings.ts";
import type { QuotaRow } from "./quotas.ts";
import type { SecurityRows } from "./security.ts";
import type { TopicBudget } from "./tenant-storage.ts";
import type { BrokerStore, TopicTiering } from "./tiering.ts";

/**
 * Everything that the controller has decided about a partition. Only the controller changes rows. Each change adds 1 to
 * `partitionEpoch`. Read the lists of brokers that Kafka does not have through common/contract/replica-standing.ts.
 */
export interface PartitionRow {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  /** The first one is the preferred leader. Includes `adding` and `removing`. */
  readonly replicas: readonly BrokerId[];
  readonly adding: readonly BrokerId[];
  readonly removing: readonly BrokerId[];
  /** Why the controller started the running reassignment. Absent: an administrator did, or none is running. */
  readonly moveCause?: MoveCause | undefined;
  /** Bytes per second at which a leader may send to `adding`. It ends with the reassignment. Absent: no limit. */
  readonly moveThrottle?: number | undefined;
  /** Absent: none. An administrator's reassignment clears the list. */
  readonly substitutes?: readonly Substitute[] | undefined;
  /**
   * Brokers that are no replicas any more, and have not confirmed that they have deleted the data. A broker deletes a
   * replica's data only when a row names it here.
   */
  readonly removed: readonly BrokerId[];
  /** The `removed` brokers keep their data until min ISR intact replicas have synced the committed records. */
  readonly awaitsSync?: true | undefined;
  /**
   * Brokers of neither the original nor the target assignment that an election must wait for. Each is in `removing`, or
   * in `removed` until `awaitsSync` first ends. Absent: none.
   */
  readonly surplus?: readonly BrokerId[] | undefined;
  /** The partition epoch, if there is a `surplus`. A controller before version 0.5.0 updates neither field. */
  readonly surplusEpoch?: PartitionEpoch | undefined;
  /** −1 while the partition is offline. */
  readonly leader: BrokerId;
  readonly leaderEpoch: LeaderEpoch;
  readonly partitionEpoch: PartitionEpoch;
  /** In-sync replicas. Empty only while offline. */
  readonly isr: readonly BrokerId[];
  /** Eligible leader replicas (KIP-966): left the ISR while it was below min ISR, and hold everything committed. */
  readonly elr: readonly BrokerId[];
  /**
   * Replicas that were in `isr` or `elr` and have lost their page cache. When there are no others, the controller asks
   * them for their log ends.
   */
  readonly lost: readonly BrokerId[];
  /**
   * Replicas that may lack more than their page cache, because their disk failed or was damaged; all replicas after a
   * recovery of the metadata. If it includes all of `lost`, log comparison waits for every replica. Absent: none.
   */
  readonly incomplete?: readonly BrokerId[] | undefined;
  /**
   * Members of `isr` and `elr` that did not stop cleanly, and may have lost their log end unnoticed. They cannot lead
   * until a leader or the controller has compared their logs. Absent: none.
   */
  readonly uncompared?: readonly BrokerId[] | undefined;
  /** The `uncompared` replicas of a synced partition whose last write was torn by a power loss. Absent: none. */
  readonly torn?: readonly BrokerId[] | undefined;
  /** While offline: a high watermark that no log reaches among the replicas that have responded. Absent: none. */
  readonly missingEnd?: Offset | undefined;
  /** The leader of this epoch has missed a deletion of records, and advances its log start before it serves. */
  readonly missedDeletion?: { readonly leaderEpoch: LeaderEpoch; readonly logStart: Offset } | undefined;
  /** The effective `min.insync.replicas`, at most the size of the target assignment (controller/machine/min-isr.ts). */
  readonly minIsr: number;
  /** `flush.messages=1` applies, and every member of the ISR and ELR has synced the committed records. */
  readonly synced: boolean;
  /** The replicas that have reported damage. Absent: none. */
  readonly damaged?: readonly DamagedReplica[] | undefined;
  /** Replicas and `removed` brokers that have yet to set their copies aside; see `isDeclaredLost`. Absent: none. */
  readonly declaredLost?: readonly BrokerId[] | undefined;
  /**
   * The latest leader epoch in which committed records may have been lost: by an unclean election, by a log comparison
   * that was not clean, or by a log conflict (docs/adr/0043). Absent: none, or all replicas have been in sync since.
   */
  readonly lossyEpoch?: LeaderEpoch | undefined;
  /** Narrows `lossyEpoch` down to records. Read it with `lossOf`. */
  readonly knownLoss?: KnownLoss | undefined;
  /** Whether the latest lossy election has lost records. Outlives `lossyEpoch`. Absent: there was none recently. */
  readonly lossCheck?: LossCheck | undefined;
  /**
   * The topic is tiered, and a leader was elected that may lack records which are in the object store. No leader serves
   * until it has compared its log with the manifest (`storeChecked`), or an administrator overrides that.
   */
  readonly awaitsStore?: true | undefined;
  /** No leader serves until it has loaded the restore point of the topic's `restore`. Nothing overrides that. */
  readonly awaitsRestore?: true | undefined;
}

/** The fields that every row has. A codec that lists fields proves with this type that it has forgotten none. */
export type RequiredRowField = keyof {
  [Field in keyof PartitionRow as undefined extends PartitionRow[Field] ? never : Field]: unknown;
};

/** The Topic resource that manages a topic. */
export type TopicOwner = ResourceOwner;

/** The namespaces with which a Topic shares its topic. */
export interface TopicShares {
  readonly read?: readonly string[];
  readonly write?: readonly string[];
}

export interface TopicRow {
  readonly topicId: TopicId;
  readonly name: string;
  /** The topic's own settings: Kafka's keys with their values as text. */
  readonly config: Readonly<Record<string, string>>;
  readonly partitionCount: number;
  /** Absent if it was created through the Kafka API, and has no owner. */
  readonly owner?: TopicOwner;
  /** Namespace of the Topic or User that created it. Removed when a Topic of another namespace adopts it. */
  readonly madeIn?: string;
  /** Absent: none. They end when the owner's namespace loses the topic. */
  readonly shares?: TopicShares;
  /** Absent: the topic counts against no storage budget. */
  readonly budget?: TopicBudget;
  /** Absent: the topic has never been tiered. */
  readonly tiering?: TopicTiering;
  /** Absent: the topic was not restored, or it has its own copy of all records. */
  readonly restore?: TopicRestore;
  /** After a restore, nothing of the topic expires until an administrator resumes retention. */
  readonly isRetentionPaused?: true;
  readonly cappedReplication?: CappedReplication;
  /** Absent: the topic is writable. */
  readonly mirror?: TopicMirror;
  /**
   * Settings that a Topic does not reset by omitting them: those of a mirror's source, also after the promotion, and
   * those of kept-config.ts. `config` has them too, unless they were changed since.
   */
  readonly copiedConfig?: Readonly<Record<string, string>>;
  /** Of a promoted topic, by partition. A log that ends earlier lacks its closing markers, and is closed again. */
  readonly closedLogs?: readonly ClosedLog[];
  /**
   * The controller has put `flush.messages=1` into the `config` of this internal topic, because a user topic is synced.
   * Any other value is a user's, even with this mark. Absent: a value is a user's.
   */
  readonly syncsWithUserTopics?: true;
}

/** A deleted topic. The row stays until every replica has deleted its data, or has left the cluster. */
export interface DeletionRow {
  readonly topicId: TopicId;
  readonly name: string;
  /** Brokers that have not confirmed that they have deleted the data. */
  readonly waitingFor: readonly BrokerId[];
  /** Generations whose objects must be deleted (see TopicTiering). The row stays until none is left. */
  readonly purges?: readonly string[];
}

/** The address of a broker for the clients of a listener. */
export interface Endpoint {
  readonly listener: string;
  readonly host: string;
  readonly port: number;
}

/** Where other processes of the cluster reach a process. */
export interface ProcessAddress {
  readonly host: string;
  readonly port: number;
  /** The process speaks TLS. Undefined: it does not. */
  readonly tls?: boolean;
}

/** What a broker's disk allows of producers when it is nearly full. */
export type DiskShortage = "slowed" | "refused";

/** A broker, as all processes of the cluster see it. */
export interface BrokerRow extends Able {
  readonly id: BrokerId;
  readonly incarnation: Incarnation;
  readonly epoch: BrokerEpoch;
  readonly endpoints: readonly Endpoint[];
  /** The address for the other processes of the cluster. */
  readonly http: ProcessAddress;
  readonly rack: string | null;
  /** The machine that it runs on. Absent until the controller's host reports it. */
  readonly node?: string;
  /** A fenced broker has no session. It leads no partition, and soon leaves the metadata for clients. */
  readonly isFenced: boolean;
  readonly isShuttingDown: boolean;
  /** Absent: the broker is not demoted. */
  readonly demotion?: Demotion;
  /** Absent: it has enough space. */
  readonly diskShortage?: DiskShortage;
  /** The shortage is one of inodes, and not of bytes. Absent: false. */
  readonly lacksInodes?: boolean;
  /** Absent: the broker has no object store. */
  readonly objectStore?: BrokerStore;
}

/** Dynamic settings of the broker with an id, or of all brokers (""). */
export interface BrokerConfigRow {
  readonly broker: string;
  readonly config: Readonly<Record<string, string>>;
}

/** Names a state of the metadata. The controller epoch counts first, then the sequence. */
export interface MetadataVersion {
  readonly controllerEpoch: ControllerEpoch;
  readonly sequence: number;
}

/** True when `a` names a later state than `b`. */
export function isNewer(a: MetadataVersion, b: MetadataVersion | null): boolean {
  if (b === null) return true;
  return a.controllerEpoch !== b.controllerEpoch ? a.controllerEpoch > b.controllerEpoch : a.sequence > b.sequence;
}

export const isSameVersion = (a: MetadataVersion, b: MetadataVersion): boolean =>
  a.controllerEpoch === b.controllerEpoch && a.sequence === b.sequence;

/**
 * The rows that one commit has changed, or, in a snapshot, all rows. A row that is missing is never deleted for that.
 */
export interface MetadataRows {
  readonly brokers: readonly BrokerRow[];
  /** Brokers that were removed from the cluster, before the changes in `brokers`. A snapshot has none. */
  readonly removedBrokers?: readonly BrokerId[];
  readonly topics: readonly TopicRow[];
  /** Only with `Registered.since`: topics that a snapshot would not mention any more. */
  readonly goneTopics?: readonly TopicId[];
  readonly partitions: readonly PartitionRow[];
  readonly deletions: readonly DeletionRow[];
  readonly brokerConfigs: readonly BrokerConfigRow[];
  /** Users and ACLs. Absent in a delta that does not change them, and in a copy that the first release stored. */
  readonly security?: SecurityRows;
  /** Absent in a delta: they are as they were. Absent in a snapshot: the controller knows no quotas. */
  readonly quotas?: readonly QuotaRow[];
  /** Absent in a delta: they are as they were. Absent in a snapshot: the controller knows no settings of groups. */
  readonly groupConfigs?: readonly GroupConfigRow[];
  /** Absent in a delta: it is as it was. Absent in a snapshot: backup has never been enabled. */
  readonly backup?: BackupRow;
  /** Absent in a delta: it is as it was. Absent in a snapshot: the cluster was not created by a restore. */
  readonly restore?: RestoreRow;
  /** A delta has the new ones. Absent in a snapshot: there are none. */
  readonly promotions?: readonly PromotionRow[];
  /**
   * Whether healing is on while `replica.reassign.after.ms` is not set. Brokers only store it, for a recovery of the
   * metadata. Absent in a delta, and in metadata that 0.5.0 or earlier stored.
   */
  readonly healsByDefault?: boolean;
}
