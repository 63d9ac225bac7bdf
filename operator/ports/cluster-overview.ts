import type { PendingDeletion } from "#contract/resource-owner.ts";
import type { BrokerId } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { AclRow } from "#contract/acls.ts";
import type { BrokerStatus, ControllerStanding } from "#contract/controller-status.ts";
import type { Demotion } from "#contract/demotion.ts";
import type { ElectionWait } from "#contract/election-wait.ts";
import type { LossResult } from "#contract/loss-check.ts";
import type { CurrentUser } from "#contract/managed-user.ts";
import type { CombinedReport } from "#contract/mirror-report.ts";
import type { MirrorFailure } from "#contract/mirror.ts";
import type { ResourceOwner } from "#contract/resource-owner.ts";
import type { BrokerRow, TopicRow } from "#contract/rows.ts";
import type { SkipAdvice } from "#contract/skip-advice.ts";
import type { StalledMoves } from "#contract/stalled-moves.ts";
import type { TieringStatus } from "#contract/tiering.ts";
import type { NamedPartition } from "#contract/wait-advice.ts";
import type { Tally } from "./tally.ts";
import type { TenantOverview, TenantProblems } from "./tenant-overview.ts";

/** What is wrong with the partitions of a cluster or of a topic, or under way. */
export interface PartitionHealth {
  readonly count: number;
  readonly offline: Tally;
  /** What the offline partitions wait for, by reason. */
  readonly waits: readonly ElectionWait[];
  /** An offline partition in which an unclean election would succeed; null if there is none. */
  readonly advisedPartition: NamedPartition | null;
  /** The leader does not serve until it has compared its log with the object store (`awaitsStore`). */
  readonly awaitingStore: Tally;
  /** The leader does not serve until it has loaded a restore point (`awaitsRestore`). */
  readonly awaitingRestore: Tally;
  /** A replica is not in sync, other than one that is being added or is no longer needed. */
  readonly underReplicated: Tally;
  /** Under-replicated, and not only because a demotion keeps a replica out of the ISR. */
  readonly lagging: Tally;
  /** The brokers that a demotion keeps out of an ISR. */
  readonly excludedBrokers: readonly BrokerId[];
  /** Offline or under-replicated. */
  readonly notWhole: Tally;
  readonly underMinIsr: Tally;
  /** A replica has offsets that it cannot read. */
  readonly damaged: Tally;
  /** A replica is offline because a write failed or its directory disappeared. */
  readonly failed: Tally;
  /** Some offsets are damaged on every replica. */
  readonly noIntactCopy: Tally;
  /** The brokers with damaged or failed replicas. */
  readonly damagedOn: readonly BrokerId[];
  /** The first partition of `noIntactCopy`; null if there is none. */
  readonly firstLoss:
    | (SkipAdvice & { readonly topic: string; readonly partition: number; readonly ranges: OffsetRanges })
    | null;
  readonly reassigning: number;
  /** Why moves of these partitions cannot progress. */
  readonly stalls: readonly StalledMoves[];
  /** What running copies still lack; null unless every leader has reported it. */
  readonly bytesLeft: number | null;
  /** The replication factors that partitions are to have, each once. */
  readonly factors: readonly number[];
  /** Of one topic: see `fragileFactorOf`. */
  readonly fragileFactor?: number | null;
}

export interface BrokerOverview extends BrokerStatus {
  /** Of `unconfirmed`: copies that may have records which the current replicas lack, or have not synced to disk. */
  readonly retained: number;
  /** Partitions that it hosts and that have no other in-sync replica, apart from those still being added. */
  readonly onlyCopies: number;
  /**
   * Its partitions that are `lagging`, except those that have lost records or wait for the store. If the broker is
   * demoted, its own replicas do not count.
   */
  readonly underReplicated: Tally;
  /** Partitions that have it in their ISR although it is demoted. */
  readonly affected: Tally;
  /** Partitions that it has yet to catch up with. */
  readonly behind: Tally;
  /** Partitions that would fall below their min ISR without it, and for which waiting would help. */
  readonly dependent: Tally;
  /** Partitions of which no other broker is known to have every record. Only of a fenced broker. */
  readonly lastCopies: Tally;
  /** Brokers that have a replica of any of its partitions, unless it replaces its own. Only of a fenced broker. */
  readonly peers: readonly BrokerId[];
  /**
   * Partitions with offsets that are damaged on every other in-sync replica. For a broker with a session: only while
   * repair can still fetch the offsets from it.
   */
  readonly lastIntactCopies: Tally;
}

/** The broker is down, and all its replicas were re-created elsewhere meanwhile: no partition waits for it. */
export const isVacated = ({ isFenced, assigned, unconfirmed }: BrokerStatus): boolean =>
  isFenced && assigned === 0 && unconfirmed > 0;

export const vacatedBrokers = (status: ClusterOverview | null): number[] =>
  (status?.brokers ?? []).filter(isVacated).map(({ id }) => id);

export type DemotedBroker = BrokerOverview & { readonly demotion: Demotion };

export const demotedBrokers = (status: ClusterOverview | null): DemotedBroker[] =>
  (status?.brokers ?? []).filter((broker): broker is DemotedBroker => broker.demotion !== undefined);

/** The demoted brokers that count as unavailable. No partition misses a broker without replicas. */
export const demotedReplicaHosts = (status: ClusterOverview | null): DemotedBroker[] =>
  demotedBrokers(status).filter(({ assigned }) => assigned > 0);

/** Of these brokers, which share a node, only `spare` may stop together: some partition needs the others. */
export interface StopLimit {
  readonly brokers: readonly number[];
  readonly spare: number;
}

/** The part of the controller's tiering status that no partition affects. */
export type TieringOverview = Pick<
  TieringStatus,
  "location" | "tieredTopicCount" | "tieredTopics" | "skippedTopicCount" | "skippedTopics" | "purgingTopicCount"
>;

/** The object store that may have the only copy of some records; null if no topic is tiered. */
export const usedStoreOf = ({ tiering }: ClusterOverview): string | null =>
  tiering !== null && tiering.tieredTopicCount > 0 ? tiering.location : null;

/** The topics that wait for the Cluster's deletion delay. */
export interface PendingDeletionsOverview {
  readonly count: number;
  /** The first topics, by deadline. `resource` is the namespace and name of the deleted Topic. */
  readonly topics: readonly (PendingDeletion & {
    readonly name: string;
    readonly resource: string;
    readonly partitionCount: number;
  })[];
}

/** A cluster as its reconciler sees it. The size depends on the brokers, not on topics or partitions. */
export interface ClusterOverview extends Omit<ControllerStanding, "brokers"> {
  /** Why the controller does not take over from an old release, and what to do. */
  readonly takeoverRefusal?: string;
  readonly brokers: readonly BrokerOverview[];
  readonly topicCount: number;
  readonly deletionCount: number;
  readonly pendingDeletions: PendingDeletionsOverview;
  /** Null: the cluster has no object store, and no topic asks for one. */
  readonly tiering: TieringOverview | null;
  /** Identifies this cluster together with the topics whose retention is paused; null if there is none. */
  readonly pausedTopicsHash: string | null;
  readonly partitions: PartitionHealth;
  /** Partitions by the result of their `lossCheck`. Absent: 0. */
  readonly lossResults: Readonly<Partial<Record<LossResult, number>>>;
  /** Brokers that are missing or damaged in partitions which cannot lose another one. */
  readonly urgentlyMissed: readonly BrokerId[];
  readonly stopLimits: readonly StopLimit[];
  /** Partitions that could be on more nodes or racks, except those of excluded topics. */
  readonly misplaced: Tally;
  /** Partitions with two replicas on one node. */
  readonly crowded: Tally;
}

/** What it means for the partitions that some brokers share nodes. */
export interface SharedNodesOverview {
  /** Partitions with two replicas on one node. */
  readonly crowded: Tally;
  /** Limits on the in-sync replicas that a drain may stop. */
  readonly evictionLimits: readonly StopLimit[];
}

/** One name of a topic, and what a new topic needs to know of the brokers. */
export interface TopicOverview {
  /** Null: there is no such topic. */
  readonly row: TopicRow | null;
  readonly partitions: PartitionHealth;
  readonly brokers: BrokerSpread;
  /** See `ClusterQuestions.awaitsRestore`. */
  readonly awaitsRestore: boolean;
}

export interface BrokerSpread {
  readonly count: number;
  readonly nodeCount: number;
  /** Of every broker with a session. */
  readonly areRacksKnown: boolean;
  readonly areNodesKnown: boolean;
  /** Every registered broker has the same object store. */
  readonly hasObjectStore: boolean;
}

/** What decides the conditional ACLs of a tenant's Users. */
export interface TenantStanding {
  /** Every broker has the ability `TENANT_LIMITS`. */
  readonly areLimitsEnforced: boolean;
  /** The prefixes on which users of the namespace already have ACLs. */
  readonly heldPrefixes: readonly string[];
}

/** The patterns of `spec.mirror`. */
export interface MirrorSelection {
  readonly topics: readonly string[];
  readonly promote: readonly string[];
}

/** The mirrored and promoted topics. Its tallies count topics. */
export interface MirrorOverview {
  readonly copying: Tally;
  readonly promoting: Tally;
  /** The partitions that a mirror should be copying. */
  readonly partitionCount: number;
  readonly failed: Tally;
  readonly firstFailure: MirrorFailure | null;
  /** Whether the topic of `firstFailure` resumes when it returns to the source. */
  readonly isRecoverable: boolean;
  /** Only the most urgent issues that need action. It has no age, which would change the status at every poll. */
  readonly report: Omit<CombinedReport, "ageMs">;
  readonly promotedCount: number;
  /** The patterns that match neither a mirrored nor a promoted topic. */
  readonly unmatched: readonly string[];
  readonly unmatchedPromote: readonly string[];
  /** Mirrored topics that are no longer selected. */
  readonly unselected: Tally;
  /** Selected topics that were created here, and so are not mirrored. */
  readonly local: Tally;
}

/** What a controller that decides can be asked. Arguments and answers may pass between threads. */
export interface ClusterQuestions {
  /** Kubernetes' uid of the root MetadataShard. */
  storeUid(): string;
  /** The requested restore has not created its topics and users, so Topics and Users must not create or change any. */
  awaitsRestore(): boolean;
  topic(name: string): TopicOverview;
  /** @param groups  the brokers of each node that has more than one. */
  sharedNodes(groups: readonly (readonly number[])[]): SharedNodesOverview;
  /** By broker: the size of its replicas, including those that will move back to it. It reads every partition. */
  replicaBytes(): ReadonlyMap<number, number>;
  /** Those of them that exist. */
  topicRows(names: readonly string[]): readonly TopicRow[];
  /** Names of the topics that a Topic resource manages. */
  ownedTopics(): readonly string[];
  mirror(selection: MirrorSelection | null): MirrorOverview;
  /** The Cluster's generation whose limits the controller enforces. Tenants wait until it is the current one. */
  limitsGeneration(): number | undefined;
  tenantStanding(namespace: string): TenantStanding;
  /** `problems` is by namespace. With tenants, it reads every partition that they have. */
  tenants(): { readonly tenants: readonly TenantOverview[]; readonly problems: ReadonlyMap<string, TenantProblems> };
  /** The internal port of the registry's leader, or else of any live broker; null if there is none. */
  registryBroker(): BrokerRow["http"] | null;
  user(name: string): CurrentUser;
  /** The ACLs of group principals that no User resource manages. */
  unmanagedGroupAcls(): readonly AclRow[];
  ownedUsers(): readonly { readonly name: string; readonly owner: ResourceOwner }[];
}

/** What has changed in a cluster since its reconcilers were last told. */
export interface ClusterUpdate {
  /** The controller has begun or ceased to decide, or a restore has advanced: anything may differ. */
  readonly isEverything: boolean;
  /** Topics that were made, changed or deleted. */
  readonly topics: readonly string[];
  /** Topics with a changed partition. */
  readonly partitionsOf: readonly string[];
  readonly hasBrokers: boolean;
  /** Users, their rights or their quotas. */
  readonly hasAccess: boolean;
}

export const EMPTY_UPDATE: ClusterUpdate = {
  isEverything: false,
  topics: [],
  partitionsOf: [],
  hasBrokers: false,
  hasAccess: false,
};

export const NO_TALLY: Tally = { count: 0, names: [] };

export const NO_PARTITIONS: PartitionHealth = {
  count: 0,
  offline: NO_TALLY,
  waits: [],
  awaitingStore: NO_TALLY,
  awaitingRestore: NO_TALLY,
  underReplicated: NO_TALLY,
  lagging: NO_TALLY,
  excludedBrokers: [],
  notWhole: NO_TALLY,
  underMinIsr: NO_TALLY,
  damaged: NO_TALLY,
  failed: NO_TALLY,
  noIntactCopy: NO_TALLY,
  damagedOn: [],
  advisedPartition: null,
  firstLoss: null,
  reassigning: 0,
  stalls: [],
  bytesLeft: null,
  factors: [],
};

/** orders-0, orders-1 and 7 more. */
export function listNames({ count, names }: Tally): string {
  const others = count - names.length;
  return others === 0 ? names.join(", ") : `${names.join(", ")} and ${others} more`;
}
