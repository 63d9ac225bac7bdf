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
import type { OffsetRanges } from "../base/offset-ranges.ts";
import type { Able } from "./abilities.ts";
import type { ReportResponse } from "./mirror-report-requests.ts";
import type { BrokerRow, Endpoint, MetadataRows, MetadataVersion, ProcessAddress, TopicOwner } from "./rows.ts";
import type { AclFilter, AclRow } from "./acls.ts";
import type { BackupReport, BackupRequest, BackupResponse, FlushBackup } from "./backup-control.ts";
import type { MirrorAdminRequest, MirrorResponse } from "./mirror.ts";
import type { MoveCause } from "./balancing.ts";
import type { ClusterEventMessage } from "./cluster-events.ts";
import type { DamageReport, SkipDamaged, SkipRequest } from "./damage.ts";
import type { HandOver, HandOverProgress, HandOverReady, HandOverVoid } from "./hand-over.ts";
import type { CheckConflict, ConflictChecked, ConflictReport, TruncateLog } from "./log-conflict.ts";
import type { LogTail } from "./log-tail.ts";
import type { LoadReport, QueryLoad } from "./load.ts";
import type { ManagedUser } from "./managed-user.ts";
import type { MirrorLagSummary } from "./mirror-lag.ts";
import type { BalancingRequest, BalancingResponse } from "./move-preview.ts";
import type { QuotaChange } from "./quotas.ts";
import type { BrokerStore, TieringReport } from "./tiering.ts";
import type { VerifierChange } from "./users.ts";
import type { SetAsideSummary } from "./set-aside.ts";
import type { CopyProgress } from "./copy-progress.ts";
import type { DemotionRequest } from "./demotion.ts";
import type { WaitReport } from "./wait-report.ts";
import type { DrainRequest } from "./drain.ts";

/** Grows when a message changes its meaning. Processes refuse each other when their versions differ. */
export const CONTRACT_VERSION = 1;

/** A broker's stream to the active controller. Both sides send messages as lines of JSON. */
export const CONTROL_PATH = "/v1/control";
/** A controller ends the stream of a broker that sends a longer line. */
export const CONTROL_LINE_BYTES_MAX = 64 * 1024 * 1024;
/** A new controller sends a `ControllerAnnouncement` by POST. The broker names its incarnation, and dials. */
export const ANNOUNCE_PATH = "/v1/controller";
/** GET answers `{"incarnation":"…"}`. Needs no token. */
export const INCARNATION_PATH = "/v1/incarnation";
/** A follower's stream to a leader. */
export const REPLICATION_PATH = "/v1/replication";
/** A broker's stream to another one, with the Kafka protocol. It passes on requests of HTTP clients. */
export const KAFKA_PATH = "/v1/kafka";
/** Where a broker refetches damaged ranges from another replica. Brokers before 0.2.0 respond with 404. */
export const REPAIR_PATH = "/v1/repair";
/** A broker without a controller asks a peer by POST whether it still leads. Brokers up to 0.5.0 respond with 404. */
export const PEER_VIEW_PATH = "/v1/peer-view";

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
   * does not name the registered process is an older copy. Absent from brokers of version 0.1.0.
   */
  readonly predecessors?: readonly Predecessor[];
  /** An earlier process could not write or sync to this folder. */
  readonly hasIoErrorMark: boolean;
  /**
   * Partitions that have lost more than an incomplete last write, or that end below their checkpointed high watermark.
   */
  readonly damaged: readonly PartitionName[];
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
  /** Absent from brokers before version 0.6.0, and from heartbeats that are sent ahead of schedule. */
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
  /** Removed members that have lost acknowledged records, and must not enter the ELR. Older controllers ignore it. */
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
  readonly writer?: string;
  /**
   * `snapshot` has only the topics and partitions that have changed since this version: that of the `Snapshot` before
   * this message, or else the broker's own. Users and rules, quotas, and settings of groups are each absent unless one
   * of them has changed. Everything else is complete.
   */
  readonly since?: MetadataVersion;
  readonly snapshot: MetadataRows;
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
  /** The broker first extends the logs with the stranded batches of these brokers. Version 0.2.0 ignores it. */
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

export interface NewTopic {
  readonly name: string;
  /** −1: the default (`num.partitions`). Ignored when there are `assignments`. */
  readonly partitionCount: number;
  /** −1: the default (`default.replication.factor`). */
  readonly replicationFactor: number;
  /** The brokers of each partition. Null when the controller shall place the replicas. */
  readonly assignments: readonly (readonly BrokerId[])[] | null;
  readonly config: Readonly<Record<string, string>>;
  /** The Topic resource that manages the topic. */
  readonly owner?: TopicOwner;
}

export interface ConfigChange {
  readonly key: string;
  readonly operation: "set" | "delete" | "append" | "subtract";
  /** Null for `delete` only. */
  readonly value: string | null;
}

export interface ConfigResource {
  readonly kind: "topic" | "broker" | "group";
  /** A topic's name, a broker's id, "" for all brokers, or a group's id. */
  readonly name: string;
}

/** Kafka's error code (0: none), and one line for people. */
export interface Outcome {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export type AdminRequest =
  | BackupRequest
  | MirrorAdminRequest
  | BalancingRequest
  | DemotionRequest
  | { readonly kind: "createTopics"; readonly topics: readonly NewTopic[]; readonly validateOnly: boolean }
  | {
      readonly kind: "deleteTopics";
      readonly topics: readonly { readonly name: string | null; readonly topicId: TopicId | null }[];
    }
  | {
      readonly kind: "createPartitions";
      readonly topics: readonly {
        readonly name: string;
        readonly totalCount: number;
        readonly assignments: readonly (readonly BrokerId[])[] | null;
      }[];
      readonly validateOnly: boolean;
    }
  | {
      readonly kind: "alterConfigs";
      readonly resources: readonly (ConfigResource & {
        readonly changes: readonly ConfigChange[];
        /** Keys that no change names go back to their defaults. */
        readonly replaces?: boolean;
        /** Set by the operator: a change of `spec.config` does not end the throttles of reassignments. */
        readonly keepsMoveThrottles?: boolean;
      })[];
      readonly validateOnly: boolean;
    }
  | {
      readonly kind: "electLeaders";
      readonly election: "preferred" | "unclean";
      /** Null: all partitions. */
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[] | null;
    }
  | { readonly kind: "allocateProducerIds" }
  /** Sets the Topic resource that manages a topic. Null: there is none any more. */
  | {
      readonly kind: "ownTopics";
      readonly topics: readonly { readonly topicId: TopicId; readonly owner: TopicOwner | null }[];
    }
  | {
      readonly kind: "alterReassignments";
      /** `replicas` names all brokers of the target, the preferred leader first. Null cancels a reassignment. */
      readonly partitions: readonly {
        readonly topic: string;
        readonly partition: number;
        readonly replicas: readonly BrokerId[] | null;
      }[];
      /** When false, a target with another number of replicas is refused. */
      readonly mayChangeReplicationFactor: boolean;
      /** See `PartitionRow.moveThrottle`. */
      readonly throttleBytesPerSecond?: number;
    }
  | {
      readonly kind: "listReassignments";
      /** Null: all partitions that are being reassigned. */
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[] | null;
    }
  /** Moves all replicas off a broker, a few partitions at a time. To be repeated until none is left. */
  | DrainRequest
  /**
   * Takes replicas apart that share a node, and moves replicas to brokers that have fewer, a few partitions at a time.
   * To be repeated until none is left to move.
   */
  | { readonly kind: "rebalance" }
  /** Changes the number of a topic's replicas, a few partitions at a time. To be repeated until none is left. */
  | { readonly kind: "setReplicationFactor"; readonly topic: string; readonly replicationFactor: number }
  /** Removes a broker that has no session and no replicas. */
  | { readonly kind: "removeBroker"; readonly broker: BrokerId }
  /** Sets the racks and nodes of brokers that do not know their own. */
  | { readonly kind: "setRacks"; readonly racks: readonly BrokerRack[] }
  | SkipRequest
  /** Lets the leaders of a topic serve that wait for the object store. `partition` null: all of them. */
  | {
      readonly kind: "skipStoreCheck";
      readonly topic: string;
      readonly partition: number | null;
      readonly validateOnly: boolean;
    }
  | { readonly kind: "alterUsers"; readonly changes: readonly VerifierChange[] }
  | { readonly kind: "createAcls"; readonly acls: readonly AclRow[] }
  | { readonly kind: "deleteAcls"; readonly filters: readonly AclFilter[] }
  /** Makes a user what its User resource says, with its rules, in one commit. `nowMs`: Unix time. */
  | { readonly kind: "manageUser"; readonly user: ManagedUser; readonly nowMs: number }
  /** Removes a user with its rules, if the resource of that uid has it. */
  | { readonly kind: "removeManagedUser"; readonly name: string; readonly uid: string }
  | { readonly kind: "alterQuotas"; readonly changes: readonly QuotaChange[]; readonly validateOnly: boolean };

export interface BrokerRack {
  readonly broker: BrokerId;
  /** Null: the broker counts as a rack of its own. */
  readonly rack: string | null;
  /** Absent: the broker counts as alone on its node. */
  readonly node?: string;
}

/** A partition that is being reassigned. */
export interface Reassignment {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  /** All replicas: first the target, then those that will be removed. */
  readonly replicas: readonly BrokerId[];
  readonly adding: readonly BrokerId[];
  readonly removing: readonly BrokerId[];
  /** Bytes that the new replicas still lack; null until a leader has reported them. */
  readonly missingBytes: number | null;
  /** Absent: an administrator started the reassignment. */
  readonly cause?: MoveCause;
  readonly throttleBytesPerSecond?: number;
}

export type AdminResponse =
  | BackupResponse
  | MirrorResponse
  | ReportResponse
  | BalancingResponse
  | {
      readonly kind: "createTopics";
      readonly topics: readonly (Outcome & {
        readonly name: string;
        readonly topicId: TopicId;
        readonly partitionCount: number;
        readonly replicationFactor: number;
        readonly config: Readonly<Record<string, string>>;
      })[];
    }
  | {
      readonly kind: "deleteTopics";
      readonly topics: readonly (Outcome & { readonly name: string | null; readonly topicId: TopicId })[];
    }
  | { readonly kind: "createPartitions"; readonly topics: readonly (Outcome & { readonly name: string })[] }
  | { readonly kind: "alterConfigs"; readonly resources: readonly (Outcome & ConfigResource)[] }
  | {
      readonly kind: "electLeaders";
      readonly partitions: readonly (Outcome & { readonly topic: string; readonly partition: number })[];
    }
  | { readonly kind: "ownTopics"; readonly topics: readonly (Outcome & { readonly topicId: TopicId })[] }
  /** Producer ids from `first` on. No other request gets them. */
  | { readonly kind: "allocateProducerIds"; readonly first: number; readonly count: number }
  | {
      readonly kind: "alterReassignments";
      readonly partitions: readonly (Outcome & { readonly topic: string; readonly partition: number })[];
    }
  | { readonly kind: "listReassignments"; readonly reassignments: readonly Reassignment[] }
  /** `assigned`: partitions with a replica on the broker. `unconfirmed`: partitions whose data it has yet to delete. */
  | ({ readonly kind: "drainBroker"; readonly assigned: number; readonly unconfirmed: number } & Outcome)
  /** `remaining`: partitions that are moving or have yet to move. */
  | ({ readonly kind: "rebalance"; readonly remaining: number } & Outcome)
  /** `remaining`: partitions that do not have the new number of replicas yet. */
  | ({ readonly kind: "setReplicationFactor"; readonly remaining: number } & Outcome)
  | ({ readonly kind: "removeBroker" } & Outcome)
  | ({ readonly kind: "demoteBroker" } & Outcome)
  | ({ readonly kind: "setRacks" } & Outcome)
  /** `ranges`: the offsets that every replica reports as damaged, and is told to skip. Empty with an error. */
  | ({ readonly kind: "skipDamaged"; readonly ranges: OffsetRanges } & Outcome)
  | ({ readonly kind: "skipStoreCheck"; readonly partitions: readonly number[] } & Outcome)
  /** Results in the order of the request, as for the next three. */
  | { readonly kind: "alterUsers"; readonly changes: readonly Outcome[] }
  | { readonly kind: "createAcls"; readonly acls: readonly Outcome[] }
  | { readonly kind: "deleteAcls"; readonly filters: readonly (Outcome & { readonly deleted: readonly AclRow[] })[] }
  /** `isNew`: there was no user of that name. `hasChanged`: something was not as the resource says. */
  | ({ readonly kind: "manageUser"; readonly isNew: boolean; readonly hasChanged: boolean } & Outcome)
  | ({ readonly kind: "removeManagedUser" } & Outcome)
  | { readonly kind: "alterQuotas"; readonly changes: readonly Outcome[] }
  /**
   * The controller cannot decide now: it is not active, or cannot reach its store. The error code is retriable.
   * `isMoving`: it has done nothing of the request, and the next controller is about to start.
   */
  | ({ readonly kind: "failed"; readonly isMoving?: boolean } & Outcome);
