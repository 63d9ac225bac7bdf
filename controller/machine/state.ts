import {
  type BrokerId,
  controllerEpoch,
  NO_BROKER,
  type PartitionIndex,
  type StorageId,
  type TopicId,
  partitionIndex,
} from "#base/ids.ts";
import { type BackupOptions, NO_BACKUP_OPTIONS } from "#contract/backup-options.ts";
import type { BackupRow } from "#contract/backup.ts";
import {
  type BrokerConfig,
  type BrokerConfigLayers,
  type ConfigMap,
  effectiveBrokerConfig,
  effectiveTopicConfig,
  type TopicConfig,
} from "#contract/config-values.ts";
import type {
  BrokerConfigRow,
  BrokerRow,
  DeletionRow,
  MetadataRows,
  MetadataVersion,
  PartitionRow,
  TopicRow,
} from "#contract/rows.ts";
import {
  type GroupConfigRow,
  type GroupConfigs,
  NO_GROUP_CONFIGS,
  withGroupConfigRows,
} from "#contract/group-settings.ts";
import { NO_PROMOTIONS, type PromotionRow, type Promotions, withPromotionRows } from "#contract/mirror.ts";
import { NO_QUOTAS, type QuotaRow, type Quotas, withQuotaRows } from "#contract/quotas.ts";
import type { RestoreRow } from "#contract/restore.ts";
import { NO_SECURITY, type Security, type SecurityRows, securityRowsOf, withSecurityRows } from "#contract/security.ts";
import type { SetAsideSummary } from "#contract/set-aside.ts";
import { withDefaultMinIsr } from "#contract/size-defaults.ts";
import { defaultsOf } from "#contract/sync-default.ts";
import { isAvailableBroker } from "#contract/demoted-replicas.ts";
import type { ReplacementDrain } from "#contract/drain.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import type { History } from "./history.ts";
import { type Holdings, HoldingsDraft } from "./holdings.ts";
import { type NamespaceUsages, usagesOf } from "./namespace-usage.ts";
import { type FlushCounts, NO_FLUSH_COUNTS, withCounted } from "./syncing/flush-counts.ts";

/** Of a broker whose entry was rebuilt from what other brokers knew of it. */
export const UNKNOWN_STORAGE = "" as StorageId;

/** A broker in the registry: what all see, and what tells whether its next process still has its data. */
export interface BrokerRecord extends BrokerRow {
  readonly storageId: StorageId;
  readonly bootId: string;
  readonly device: string;
  readonly mountId: string;
  /** Gets no new replicas, and what it has is moved to others. */
  readonly isDraining: boolean;
  /** Absent: the broker is not draining, or not for a volume replacement. */
  readonly replacement?: ReplacementDrain;
  /** Absent: the broker has no set-aside records. */
  readonly setAside?: SetAsideSummary;
  /** See `Registration`. */
  readonly heapLimitBytes?: number;
  /** See `Registration`. A later controller can tell from it, before its takeover, whether it supports the broker. */
  readonly release?: string;
}

/** Everything that is stored, as plain values: the content of a snapshot. */
export interface StoredState {
  readonly clusterId: string;
  readonly nextBrokerEpoch: number;
  readonly nextProducerId: number;
  readonly brokers: readonly BrokerRecord[];
  readonly topics: readonly TopicRow[];
  readonly partitions: readonly PartitionRow[];
  readonly deletions: readonly DeletionRow[];
  readonly brokerConfigs: readonly BrokerConfigRow[];
  readonly history: History;
  /** Absent before the first user and the first rule: until then it is stored as the first release stores it. */
  readonly security?: SecurityRows;
  /** Absent while there are none. */
  readonly quotas?: readonly QuotaRow[];
  /** Absent while there are none. */
  readonly groupConfigs?: readonly GroupConfigRow[];
  /** Absent while there are none. */
  readonly promotions?: readonly PromotionRow[];
  readonly backup?: BackupRow;
  readonly restore?: RestoreRow;
}

/** What distinguishes this controller from those of the cluster's copies. */
export interface Host {
  /** See `MetadataStore.identity`. */
  readonly storeIdentity: string;
  /** Random, in hexadecimal digits. */
  readonly incarnation: string;
}

const NO_HOST: Host = { storeIdentity: "", incarnation: "" };

/** A leader was chosen without grounds, which is a bug (next-row/grounds.ts). */
export interface RejectedElection {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly reason: string;
}

/** What the controller knows of the cluster: committed, and nothing else. Values are replaced, never changed. */
export interface State {
  readonly clusterId: string;
  /** What the brokers are started with: given at each start, not stored. */
  readonly staticConfig: ConfigMap;
  /** Given by the host, not stored. */
  readonly backupOptions: BackupOptions;
  /** Given by the host, not stored. Null: no namespace is a tenant. */
  readonly tenancy: Tenancy | null;
  /** Set at the takeover, not stored. */
  readonly host: Host;
  /** Set while a running controller decides, not stored. Absent, as in tests: a leader without grounds throws. */
  readonly onElectionRejected?: ((rejection: RejectedElection) => void) | undefined;
  readonly version: MetadataVersion;
  readonly nextBrokerEpoch: number;
  readonly nextProducerId: number;
  readonly brokers: ReadonlyMap<BrokerId, BrokerRecord>;
  /** `BrokerConfigLayers.defaults`, which follow from `brokers`. */
  readonly defaults: ConfigMap;
  readonly topics: ReadonlyMap<TopicId, TopicRow>;
  readonly topicIds: ReadonlyMap<string, TopicId>;
  /** Names of topics, by `collisionKey`. */
  readonly takenNames: ReadonlyMap<string, string>;
  /** By topic id, then by partition. */
  readonly partitions: ReadonlyMap<TopicId, readonly PartitionRow[]>;
  readonly holdings: Holdings;
  readonly flushCounts: FlushCounts;
  readonly usages: NamespaceUsages;
  readonly deletions: ReadonlyMap<TopicId, DeletionRow>;
  readonly brokerConfigs: ReadonlyMap<string, ConfigMap>;
  readonly history: History;
  readonly security: Security;
  readonly quotas: Quotas;
  readonly groupConfigs: GroupConfigs;
  readonly promotions: Promotions;
  /** Null: backup has never been enabled. */
  readonly backup: BackupRow | null;
  /** Null: the cluster was not created by a restore. */
  readonly restore: RestoreRow | null;
}

export const EMPTY_STORED_STATE: StoredState = {
  clusterId: "",
  nextBrokerEpoch: 1,
  nextProducerId: 0,
  brokers: [],
  topics: [],
  partitions: [],
  deletions: [],
  brokerConfigs: [],
  history: { floor: controllerEpoch(0), ends: [] },
};

export const FIRST_VERSION: MetadataVersion = { controllerEpoch: controllerEpoch(0), sequence: 0 };

/** Names that differ only in '.' and '_' are one name in metrics. */
export const collisionKey = (name: string): string => name.replaceAll(".", "_");

export function stateOf(stored: StoredState, version: MetadataVersion, staticConfig: ConfigMap): State {
  const holdings = new HoldingsDraft();
  for (const row of stored.partitions) holdings.count(row, 1);
  const partitions = Map.groupBy(stored.partitions, ({ topicId }) => topicId);
  for (const rows of partitions.values()) rows.sort((a, b) => a.partition - b.partition);
  return {
    clusterId: stored.clusterId,
    staticConfig,
    backupOptions: NO_BACKUP_OPTIONS,
    tenancy: null,
    host: NO_HOST,
    version,
    nextBrokerEpoch: stored.nextBrokerEpoch,
    nextProducerId: stored.nextProducerId,
    brokers: new Map(stored.brokers.map((broker) => [broker.id, broker])),
    defaults: defaultsOf(stored.brokers.values()),
    topics: new Map(stored.topics.map((topic) => [topic.topicId, topic])),
    topicIds: new Map(stored.topics.map((topic) => [topic.name, topic.topicId])),
    takenNames: new Map(stored.topics.map(({ name }) => [collisionKey(name), name])),
    partitions,
    holdings,
    flushCounts: stored.topics.reduce((counts, topic) => withCounted(counts, topic, 1), NO_FLUSH_COUNTS),
    usages: usagesOf(stored.topics),
    deletions: new Map(stored.deletions.map((row) => [row.topicId, row])),
    brokerConfigs: new Map(stored.brokerConfigs.map(({ broker, config }) => [broker, config])),
    history: stored.history,
    security: stored.security === undefined ? NO_SECURITY : withSecurityRows(NO_SECURITY, stored.security),
    quotas: withQuotaRows(NO_QUOTAS, stored.quotas ?? []),
    groupConfigs: withGroupConfigRows(NO_GROUP_CONFIGS, stored.groupConfigs ?? []),
    promotions: withPromotionRows(NO_PROMOTIONS, stored.promotions ?? []),
    backup: stored.backup ?? null,
    restore: stored.restore ?? null,
  };
}

export function storedOf(state: State): StoredState {
  return {
    clusterId: state.clusterId,
    nextBrokerEpoch: state.nextBrokerEpoch,
    nextProducerId: state.nextProducerId,
    brokers: [...state.brokers.values()],
    topics: [...state.topics.values()],
    partitions: [...state.partitions.values()].flat(),
    deletions: [...state.deletions.values()],
    brokerConfigs: [...state.brokerConfigs].map(([broker, config]) => ({ broker, config })),
    history: state.history,
    ...(hasSecurity(state) ? { security: securityRowsOf(state.security) } : {}),
    ...(state.quotas.size > 0 ? { quotas: [...state.quotas.values()] } : {}),
    ...(state.groupConfigs.size > 0 ? { groupConfigs: [...state.groupConfigs.values()] } : {}),
    ...promotionRowsOf(state),
    ...backupRowsOf(state),
  };
}

const promotionRowsOf = ({ promotions }: State): Pick<StoredState, "promotions"> =>
  promotions.size === 0 ? {} : { promotions: [...promotions.values()] };

/** The rows of backup and restore that exist. */
export const backupRowsOf = ({ backup, restore }: State): Pick<StoredState, "backup" | "restore"> => ({
  ...(backup === null ? {} : { backup }),
  ...(restore === null ? {} : { restore }),
});

/** Whether there has been a user or a rule: what is stored has to be read by a release that knows them. */
export const hasSecurity = ({ security }: State): boolean =>
  security.decoyKey !== "" || security.users.size + security.acls.size > 0;

/** A broker as all others see it. */
export const brokerRowOf = (record: BrokerRecord): BrokerRow => ({
  id: record.id,
  incarnation: record.incarnation,
  epoch: record.epoch,
  endpoints: record.endpoints,
  http: record.http,
  rack: record.rack,
  ...(record.node === undefined ? {} : { node: record.node }),
  isFenced: record.isFenced,
  isShuttingDown: record.isShuttingDown,
  ...(record.demotion === undefined ? {} : { demotion: record.demotion }),
  ...(record.diskShortage === undefined ? {} : { diskShortage: record.diskShortage }),
  ...(record.lacksInodes === true ? { lacksInodes: true } : {}),
  ...(record.abilities === undefined ? {} : { abilities: record.abilities }),
  ...(record.objectStore === undefined ? {} : { objectStore: record.objectStore }),
});

/** What brokers are told besides topics and partitions. Of three kinds of rows there may be many. */
export const rowsBesideTopics = (
  state: State,
  isWanted: (kind: "security" | "quotas" | "groupConfigs") => boolean,
): Omit<MetadataRows, "topics" | "partitions"> => ({
  brokers: [...state.brokers.values()].map(brokerRowOf),
  deletions: [...state.deletions.values()],
  brokerConfigs: [...state.brokerConfigs].map(([broker, config]) => ({ broker, config })),
  ...(isWanted("security") ? { security: securityRowsOf(state.security) } : {}),
  ...(isWanted("quotas") ? { quotas: [...state.quotas.values()] } : {}),
  ...(isWanted("groupConfigs") ? { groupConfigs: [...state.groupConfigs.values()] } : {}),
  ...promotionRowsOf(state),
  ...backupRowsOf(state),
  healsByDefault: state.history.healsByDefault === true,
});

/** Everything that brokers are told, as one snapshot. */
export const snapshotRows = (state: State): MetadataRows => ({
  ...rowsBesideTopics(state, () => true),
  topics: [...state.topics.values()],
  partitions: [...state.topics.keys()].flatMap((topicId) => state.partitions.get(topicId) ?? []),
});

export const partitionOf = (state: State, name: { topicId: TopicId; partition: PartitionIndex }): PartitionRow | null =>
  state.partitions.get(name.topicId)?.[name.partition] ?? null;

export const topicByName = (state: State, name: string): TopicRow | null => {
  const topicId = state.topicIds.get(name);
  return topicId === undefined ? null : (state.topics.get(topicId) ?? null);
};

/** Every partition of every topic, in the order of their creation. */
export function* allPartitions(state: State): Generator<{ topic: TopicRow; row: PartitionRow }> {
  for (const topic of state.topics.values()) {
    for (const row of state.partitions.get(topic.topicId) ?? []) yield { topic, row };
  }
}

/** Those of `allPartitions` that are wanted. It makes no object for the others: 100,000 take a few milliseconds. */
export function partitionsWhere(
  state: State,
  isWanted: (row: PartitionRow) => boolean,
): { topic: TopicRow; row: PartitionRow }[] {
  const found: { topic: TopicRow; row: PartitionRow }[] = [];
  for (const topic of state.topics.values()) {
    for (const row of state.partitions.get(topic.topicId) ?? []) if (isWanted(row)) found.push({ topic, row });
  }
  return found;
}

/** Has a session, as far as is known. */
export function isAlive(state: State, broker: BrokerId): boolean {
  const record = state.brokers.get(broker);
  return record !== undefined && !record.isFenced;
}

export const isShuttingDown = (state: State, broker: BrokerId): boolean =>
  state.brokers.get(broker)?.isShuttingDown ?? false;

export const isDemoted = (state: State, broker: BrokerId): boolean => state.brokers.get(broker)?.demotion !== undefined;

/** A leaving broker is elected only if no other replica can lead. */
export const isLeaving = (state: State, broker: BrokerId): boolean =>
  isShuttingDown(state, broker) || isDemoted(state, broker);

/** May get a leadership that it does not have yet. */
export const isAvailable = (state: State, broker: BrokerId): boolean => isAvailableBroker(state.brokers.get(broker));

export const hasLeader = (row: PartitionRow): boolean => row.leader !== NO_BROKER;

/** What speaks where a topic is silent. A single broker's own setting says nothing of topics. */
export const topicLayers = (state: State): BrokerConfigLayers => ({
  broker: {},
  cluster: state.brokerConfigs.get("") ?? {},
  static: withDefaultMinIsr(state.staticConfig),
  defaults: state.defaults,
});

export const topicConfigOf = (state: State, topic: Pick<TopicRow, "config">): TopicConfig =>
  effectiveTopicConfig(topic.config, topicLayers(state));

export const clusterConfigOf = (state: State): BrokerConfig => effectiveBrokerConfig(topicLayers(state));

export function partitionByName(state: State, name: { topic: string; partition: number }): PartitionRow | null {
  const topic = topicByName(state, name.topic);
  if (topic === null || name.partition < 0) return null;
  return partitionOf(state, { topicId: topic.topicId, partition: partitionIndex(name.partition) });
}
