// The messages that a broker and the controller exchange, and the limits of their control stream.
import type {
  BrokerEpoch,
  BrokerId,
  ControllerEpoch,
  Incarnation,
  LeaderEpoch,
  PartitionEpoch,
  PartitionIndex,
  StorageId,
  TopicId,
} from "../base/ids.ts";
import type { Able } from "./abilities.ts";
import type { AdminRequest, AdminResponse } from "./admin-calls.ts";
import type { BrokerRow, Endpoint, MetadataRows, MetadataVersion, ProcessAddress } from "./rows.ts";
import type { BackupReport, FlushBackup } from "./backup-control.ts";
import type { ClusterEventMessage } from "./cluster-events.ts";
import type { DamageReport, SkipDamaged } from "./damage.ts";
import type { HandOver, HandOverProgress, HandOverReady, HandOverVoid } from "./hand-over.ts";
import type { CheckConflict, ConflictChecked, ConflictReport, LossReport, TruncateLog } from "./log-conflict.ts";
import type { LogTail } from "./log-tail.ts";
import type { LoadReport, QueryLoad } from "./load.ts";
import type { WaitingDeadLetters } from "./dead-letters.ts";
import type { MirrorLagSummary } from "./mirror-lag.ts";
import type { BrokerStore, TieringReport } from "./tiering.ts";
import type { TotalQuotaRules, TotalQuotasChanged } from "./total-quotas.ts";
import type { SetAsideSummary } from "./set-aside.ts";
import type { CopyProgress } from "./copy-progress.ts";
import type { WaitReport } from "./wait-report.ts";

/** Grows when a message changes its meaning. Processes refuse each other when their versions differ. */
export const CONTRACT_VERSION = 1;

/** A controller ends the stream of a broker that sends a longer line. */
export const CONTROL_LINE_BYTES_MAX = 64 * 1024 * 1024;

/** How often brokers send a heartbeat. A session expires if none arrives within the session timeout. */
export const HEARTBEAT_INTERVAL_MS = 500;

export interface PartitionName {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

/** An earlier process of a broker, as its data directory knows it. */
export interface Predecessor {
  /** Null for a process of version 0.1.0 that did not stop cleanly: it leaves no record of its incarnation. */
  readonly incarnation: Incarnation | null;
  /** Whether its unsynced writes have survived. Absent for a process of version 0.1.0. */
  readonly hasPageCache?: boolean;
}

/** The first message of a broker on a new control stream. */
export interface Registration extends Able {
  readonly type: "register";
  readonly contractVersion: number;
  /** The broker's version, such as "0.8.0". Absent from brokers of 0.7.0. */
  readonly release?: string;
  /** "" when the data folder is new. */
  readonly clusterId: string;
  readonly brokerId: BrokerId;
  readonly incarnation: Incarnation;
  readonly storageId: StorageId;
  readonly endpoints: readonly Endpoint[];
  readonly http: ProcessAddress;
  readonly rack: string | null;
  /**
   * When `bootId`, `device` and `mountId` are those of the last process, its unsynced writes are still in the page
   * cache.
   */
  readonly bootId: string;
  readonly device: string;
  readonly mountId: string;
  /** The process that has stopped cleanly, by the marker in the data folder; null without a marker. */
  readonly cleanStopOf: Incarnation | null;
  /**
   * The processes that ran in the data directory, from the last one that is known to have registered. A directory that
   * does not name the registered process is an older copy.
   */
  readonly predecessors: readonly Predecessor[];
  /** An earlier process could not write or sync to this folder. */
  readonly hasIoErrorMark: boolean;
  /**
   * Partitions that have lost more than an incomplete last write, or that end below their checkpointed high watermark.
   */
  readonly damaged: readonly PartitionName[];
  /**
   * Those of `damaged` for which every reason is a tear: a write that a power loss interrupted before its fsync had
   * completed (docs/adr/0008). Absent if there are none, and from brokers of 0.7.0.
   */
  readonly torn?: readonly PartitionName[];
  /** The newest metadata that this broker has received, which it keeps on disk; null when it has none. */
  readonly metadataVersion: MetadataVersion | null;
  /** `Registered.writer` of that metadata. Absent: the broker needs a snapshot. */
  readonly metadataWriter?: string | undefined;
  /** In place of `metadataVersion`, for a copy without a checksum. A controller weighs it against other evidence. */
  readonly unverifiedMetadataVersion?: MetadataVersion;
  /** See `Heartbeat`. */
  readonly lacksOauthKeys?: boolean;
  /** V8's heap limit, which limits new partitions. Absent: this broker sets no limit. */
  readonly heapLimitBytes?: number | undefined;
  /** See `Heartbeat`. */
  readonly objectStore?: BrokerStore;
}

/** The version of the metadata that a broker can report to a controller that has lost its own. */
export const keptVersionOf = (registration: Registration): MetadataVersion | null =>
  registration.metadataVersion ?? registration.unverifiedMetadataVersion ?? null;

/** Keeps the broker's session alive. `applied` is the version of its metadata. */
export interface Heartbeat extends Pick<BrokerRow, "diskShortage" | "lacksInodes"> {
  readonly type: "heartbeat";
  readonly brokerEpoch: BrokerEpoch;
  readonly applied: MetadataVersion | null;
  /** Absent: the broker has no set-aside records. */
  readonly setAside?: SetAsideSummary;
  /** The broker has no key of one of its OAuth issuers. Absent: false. */
  readonly lacksOauthKeys?: boolean;
  /** Absent: the broker leads no mirrored partition. */
  readonly mirrorLag?: MirrorLagSummary;
  /** Absent: no record waits for its dead letter. */
  readonly waitingDeadLetters?: readonly WaitingDeadLetters[];
  /** Absent from heartbeats that are sent ahead of schedule. */
  readonly waits?: WaitReport;
  /** Absent: the broker has no object store. */
  readonly objectStore?: BrokerStore;
}

/**
 * A leader's request to change the ISR. The controller rejects the request if one of the epochs has changed, or if a
 * member has registered again since the leader sent it.
 */
export interface IsrProposal extends PartitionName {
  readonly type: "isrProposal";
  readonly leaderEpoch: LeaderEpoch;
  readonly partitionEpoch: PartitionEpoch;
  readonly isr: readonly { readonly broker: BrokerId; readonly brokerEpoch: BrokerEpoch }[];
  /** Removed members that have lost acknowledged records, and must not enter the ELR. */
  readonly incomplete?: readonly BrokerId[] | undefined;
  /** Members of `PartitionRow.uncompared` whose current process has every committed record. */
  readonly compared?: readonly BrokerId[] | undefined;
  /** Grows by 1 with every message, also when the same ISR is proposed again. A refusal names it. */
  readonly attempt: number;
}

/** The response to `queryLogEnds`, after recovery. */
export interface LogEnds {
  readonly type: "logEnds";
  readonly query: number;
  /** `returned`: the intact log with which a replica that the row's `lossCheck` awaits has returned. */
  readonly ends: readonly (PartitionName & LogTail & { readonly returned?: LogTail | undefined })[];
}

/** This broker has deleted the data of a deleted topic. */
export interface TopicRemoved {
  readonly type: "topicRemoved";
  readonly topicId: TopicId;
}

/** This broker has deleted its replica of a partition, as the row of that leader epoch demands. */
export interface ReplicaRemoved extends PartitionName {
  readonly type: "replicaRemoved";
  readonly leaderEpoch: LeaderEpoch;
}

/** A leader reports whether `flush.messages=1` applies and all ISR members have synced their whole logs. */
export interface SyncedReport extends PartitionName {
  readonly type: "synced";
  readonly leaderEpoch: LeaderEpoch;
  /** The partition epoch of the reported ISR. A `true` about an older one is ignored. */
  readonly partitionEpoch: PartitionEpoch;
  readonly synced: boolean;
}

/** The broker is to stop, and asks the controller to move leadership away. The answer is `shutdownReady`. */
export interface ShutdownWish {
  readonly type: "shutdownWish";
}

/** The broker could not write or sync, and is about to exit. */
export interface StorageFailed {
  readonly type: "storageFailed";
}

/** The answer to `queryMetadata`: the newest metadata that this broker has received. */
export interface MetadataReport extends KeptMetadata {
  readonly type: "metadataReport";
}

/** The metadata that a broker keeps on disk, for a controller that has lost it. */
export interface KeptMetadata {
  readonly version: MetadataVersion;
  readonly rows: MetadataRows;
}

/** An administrative request of a client, which the controller decides. */
export interface AdminCall {
  readonly type: "admin";
  readonly call: number;
  readonly request: AdminRequest;
}

export type ToController =
  | Registration
  | Heartbeat
  | IsrProposal
  | LogEnds
  | HandOverReady
  | HandOverProgress
  | TopicRemoved
  | ReplicaRemoved
  | CopyProgress
  | LoadReport
  | SyncedReport
  | ShutdownWish
  | StorageFailed
  | DamageReport
  | ConflictReport
  | LossReport
  | ConflictChecked
  | TieringReport
  | BackupReport
  | MetadataReport
  | AdminCall;

/** The answer to a registration, when it is committed. */
export interface Registered {
  readonly type: "registered";
  readonly clusterId: string;
  readonly controllerEpoch: ControllerEpoch;
  readonly brokerEpoch: BrokerEpoch;
  readonly sessionTimeoutMs: number;
  readonly version: MetadataVersion;
  /** The controller's incarnation. With it, a version names one content even after a store was set back. */
  readonly writer: string;
  /**
   * `snapshot` has only the topics and partitions that have changed since this version: that of the `Snapshot` before
   * this message, or else the broker's own. Users and rules, quotas, and settings of groups are each absent unless one
   * of them has changed. Everything else is complete.
   */
  readonly since: MetadataVersion;
  readonly snapshot: MetadataRows;
  /** Absent: no namespace is a tenant, or the controller is of release 0.7.0. */
  readonly totalQuotas?: TotalQuotaRules | undefined;
}

/** All rows of a recent version. The broker acts on none of them before `Registered` has brought them up to date. */
export interface Snapshot {
  readonly type: "snapshot";
  readonly version: MetadataVersion;
  readonly rows: MetadataRows;
}

/** The controller refuses a registration. `reason` is one line for the broker's log. */
export interface Refused {
  readonly type: "refused";
  readonly code:
    | "NOT_CONTROLLER"
    | "WRONG_CLUSTER"
    | "WRONG_VERSION"
    | "DUPLICATE_BROKER"
    | "STALE_CONTROLLER"
    | "NOT_READY";
  readonly reason: string;
  /** The address of the active controller, when it is known. */
  readonly controller: { readonly host: string; readonly port: number; readonly path?: string } | null;
}

/**
 * The rows that one commit has changed. If its sequence number is not the previous one plus 1, the broker reconnects to
 * get the missing rows.
 */
export interface Delta {
  readonly type: "delta";
  readonly version: MetadataVersion;
  readonly rows: MetadataRows;
}

/** Shows that the controller is alive, and the newest committed version. */
export interface ControllerHeartbeat {
  readonly type: "controllerHeartbeat";
  readonly version: MetadataVersion;
  /** The controller is halted, or its store fails or does not respond. */
  readonly cannotCommit?: boolean;
}

/**
 * The controller has refused an ISR proposal, for its epochs or its members. An accepted one is answered by a new row.
 */
export interface IsrRefused extends PartitionName {
  readonly type: "isrRefused";
  readonly leaderEpoch: LeaderEpoch;
  readonly partitionEpoch: PartitionEpoch;
  /** The attempt that is refused. A later one may still be accepted. */
  readonly attempt: number;
  readonly reason: string;
}

/** An election stops waiting if the broker responds to no query with `extendFrom` for this long. */
export const EXTENSION_MS_MAX = 10_000;

export interface QueryLogEnds {
  readonly type: "queryLogEnds";
  readonly query: number;
  readonly partitions: readonly PartitionName[];
  /** The broker first extends the logs with the stranded batches of these brokers. */
  readonly extendFrom?: readonly BrokerId[] | undefined;
}

/** The controller has lost its metadata, and asks brokers for theirs before it answers their registrations. */
export interface QueryMetadata {
  readonly type: "queryMetadata";
}

/** The broker leads no partition any more, or no other one can be moved. It can exit. */
export interface ShutdownReady {
  readonly type: "shutdownReady";
}

export interface AdminAnswer {
  readonly type: "adminAnswer";
  readonly call: number;
  readonly response: AdminResponse;
}

/** The messages that concern a broker's replicas. */
export type ReplicaDirective = IsrRefused | QueryLogEnds | HandOver | HandOverVoid | CheckConflict | TruncateLog;

export type ToBroker =
  | Snapshot
  | Registered
  | Refused
  | Delta
  | ClusterEventMessage
  | ControllerHeartbeat
  | IsrRefused
  | QueryLogEnds
  | QueryMetadata
  | QueryLoad
  | TotalQuotasChanged
  | FlushBackup
  | HandOver
  | HandOverVoid
  | ShutdownReady
  | SkipDamaged
  | CheckConflict
  | TruncateLog
  | AdminAnswer;

/** A new controller names itself to brokers. They ignore a lower controller epoch than one that they have seen. */
export interface ControllerAnnouncement {
  readonly controllerEpoch: ControllerEpoch;
  readonly clusterId: string;
  readonly http: { readonly host: string; readonly port: number; readonly path?: string };
}
