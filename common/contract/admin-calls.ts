// The administrative requests that the controller decides, and its responses.
import type { BrokerId, PartitionIndex, TopicId } from "../base/ids.ts";
import type { OffsetRanges } from "../base/offset-ranges.ts";
import type { ReportResponse } from "./mirror-report-requests.ts";
import type { TopicOwner, TopicShares } from "./rows.ts";
import type { AclFilter, AclRow } from "./acls.ts";
import type { BackupRequest, BackupResponse } from "./backup-control.ts";
import type { MirrorAdminRequest, MirrorResponse } from "./mirror.ts";
import type { MoveCause } from "./balancing.ts";
import type { SkipRequest } from "./damage.ts";
import type { ConfigAuthor } from "./group-settings.ts";
import type { ManagedUser } from "./managed-user.ts";
import type { BalancingRequest, BalancingResponse } from "./move-preview.ts";
import type { QuotaChange } from "./quotas.ts";
import type { ViolatedLimit } from "./tenant-policy.ts";
import type { VerifierChange } from "./users.ts";
import type { DemotionRequest } from "./demotion.ts";
import type { DrainRequest } from "./drain.ts";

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
  /** Present if a limit of a tenant is the cause. */
  readonly violatedLimit?: ViolatedLimit;
}

/** The User or Topic that makes a request. The limits of its namespace apply. */
export interface Requester {
  readonly namespace: string;
  /** Topics that only a conditional ACL allows. The broker's metadata may be stale, so the controller checks again. */
  readonly ownTopics?: readonly string[];
}

interface Requested {
  /** Absent: an administrator, or a broker of 0.7.0. */
  readonly requester?: Requester | undefined;
}

export type AdminRequest =
  | BackupRequest
  | MirrorAdminRequest
  | BalancingRequest
  | DemotionRequest
  | (Requested & {
      readonly kind: "createTopics";
      readonly topics: readonly NewTopic[];
      readonly validateOnly: boolean;
    })
  | (Requested & {
      readonly kind: "deleteTopics";
      readonly topics: readonly { readonly name: string | null; readonly topicId: TopicId | null }[];
    })
  | (Requested & {
      readonly kind: "createPartitions";
      readonly topics: readonly {
        readonly name: string;
        readonly totalCount: number;
        readonly assignments: readonly (readonly BrokerId[])[] | null;
      }[];
      readonly validateOnly: boolean;
    })
  | (Requested & {
      readonly kind: "alterConfigs";
      readonly resources: readonly (ConfigResource & {
        readonly changes: readonly ConfigChange[];
        /** Keys that no change names go back to their defaults. */
        readonly replaces?: boolean;
        /** Set by the operator: a change of `spec.config` does not end the throttles of reassignments. */
        readonly keepsMoveThrottles?: boolean;
        /** The client that changes a group's settings, if ACLs apply to it. */
        readonly author?: ConfigAuthor;
      })[];
      readonly validateOnly: boolean;
    })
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
      readonly topics: readonly {
        readonly topicId: TopicId;
        readonly owner: TopicOwner | null;
        /** The keys in which the topic matches its Topic. They no longer count as kept from an earlier owner. */
        readonly managedKeys?: readonly string[];
        /** Absent: they stay as they are. */
        readonly shares?: TopicShares;
      }[];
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
  | (Requested & { readonly kind: "setReplicationFactor"; readonly topic: string; readonly replicationFactor: number })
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
