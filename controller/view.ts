import type { BrokerId, TopicId } from "#base/ids.ts";
import type { Reassignment } from "#contract/admin-calls.ts";
import type { ControllerCondition, ControllerStanding } from "#contract/controller-status.ts";
import type { ElectionWait } from "#contract/election-wait.ts";
import type { GroupConfigs } from "#contract/group-settings.ts";
import { type CombinedReport, NO_REPORT } from "#contract/mirror-report.ts";
import type { Promotions } from "#contract/mirror.ts";
import type { Quotas } from "#contract/quotas.ts";
import type { BrokerRow, PartitionRow, TopicRow } from "#contract/rows.ts";
import type { Security } from "#contract/security.ts";
import type { StalledMoves } from "#contract/stalled-moves.ts";
import type { TenantStorage } from "#contract/tenant-storage.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import type { TieringStatus } from "#contract/tiering.ts";
import type { NamespaceUsages } from "./machine/namespace-usage.ts";
import { waitsOf } from "./machine/offline-partitions.ts";
import {
  clusterConfigOf,
  EMPTY_STORED_STATE,
  FIRST_VERSION,
  type State,
  stateOf,
  topicByName,
} from "./machine/state.ts";
import { tieringStatusOf } from "./machine/tiering/tiering-status.ts";
import { type Runtime, standingOf } from "./status.ts";
import { tenantStorageOf } from "./tenants/tenant-loads.ts";

/** How the process that hosts a controller reads what is committed. It is valid until the next commit. */
export interface ControllerView {
  /** Costs by the number of brokers, and with a backup, a restore or a mirror by the number of topics. */
  standing(): ControllerStanding;
  readonly topicCount: number;
  readonly deletionCount: number;
  topics(): Iterable<TopicRow>;
  topic(topicId: TopicId): TopicRow | null;
  topicNamed(name: string): TopicRow | null;
  /** Later commits change neither the list nor its rows. */
  partitionsOf(topicId: TopicId): readonly PartitionRow[];
  /** Partitions of a new topic that names no number. */
  defaultPartitionCount(): number;
  broker(broker: BrokerId): Pick<BrokerRow, "isFenced" | "isShuttingDown" | "demotion"> | null;
  /** Whether the broker is registered and not fenced. */
  isUp(broker: BrokerId): boolean;
  /** The local size that the partition's leader reported last; 0 without a report. */
  partitionBytes(row: PartitionRow): number;
  /** By namespace: the recent throttle time of a tenant's clients, in milliseconds per second. Absent: none. */
  tenantThrottleMs(): ReadonlyMap<string, number>;
  /** What an offline partition waits for. */
  waitOf(row: PartitionRow): ElectionWait;
  reassignments(): readonly Reassignment[];
  /** Why the moves of these partitions cannot progress. */
  stallsOf(rows: readonly PartitionRow[]): readonly StalledMoves[];
  /** Costs by the number of topics and of tiered partitions. Null: see `ControllerStatus.tiering`. */
  tiering(): TieringStatus | null;
  /** By namespace, for every tenant that has topics. Costs by the number of topics and of tenants' partitions. */
  tenantStorage(): ReadonlyMap<string, TenantStorage>;
  mirrorReport(): CombinedReport;
  readonly security: Security;
  readonly quotas: Quotas;
  readonly promotions: Promotions;
  readonly groupConfigs: GroupConfigs;
  readonly tenancy: Tenancy | null;
  readonly usages: NamespaceUsages;
}

export const viewOf = (state: State, runtime: Runtime): ControllerView => ({
  standing: () => standingOf(state, runtime),
  topicCount: state.topics.size,
  deletionCount: state.deletions.size,
  topics: () => state.topics.values(),
  topic: (topicId) => state.topics.get(topicId) ?? null,
  topicNamed: (name) => topicByName(state, name),
  partitionsOf: (topicId) => state.partitions.get(topicId) ?? [],
  defaultPartitionCount: () => clusterConfigOf(state).numPartitions,
  broker: (broker) => state.brokers.get(broker) ?? null,
  isUp: (broker) => state.brokers.get(broker)?.isFenced === false,
  partitionBytes: (row) => runtime.partitionBytes?.(row) ?? 0,
  tenantThrottleMs: () => runtime.tenantThrottleMs?.() ?? new Map(),
  waitOf: waitsOf(state, runtime.unreadable),
  reassignments: runtime.reassignments,
  stallsOf: (rows) => runtime.stallMonitor?.stallsOf(rows) ?? [],
  tiering: () => tieringStatusOf(state),
  tenantStorage: () => tenantStorageOf(state, runtime.loads ?? { partition: () => null }),
  mirrorReport: () => runtime.mirrorReports?.describe() ?? NO_REPORT,
  security: state.security,
  quotas: state.quotas,
  promotions: state.promotions,
  groupConfigs: state.groupConfigs,
  tenancy: state.tenancy,
  usages: state.usages,
});

/** Of a cluster that has no controller now. */
export const emptyView = (condition: ControllerCondition): ControllerView =>
  viewOf(stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {}), {
    condition,
    reason: null,
    problem: null,
    uncleanElections: 0,
    reassignments: () => [],
    silenceMs: () => null,
    unreadable: () => [],
    lacksOauthKeys: () => false,
    backup: () => ({}),
  });
