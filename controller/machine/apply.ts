import type { BrokerId, TopicId } from "#base/ids.ts";
import type { BackupRow } from "#contract/backup.ts";
import type { RestoreRow } from "#contract/restore.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { DeletionRow, MetadataRows, MetadataVersion, PartitionRow, TopicRow } from "#contract/rows.ts";
import { type GroupConfigs, withGroupConfigRows } from "#contract/group-settings.ts";
import { type Promotions, withPromotionRows } from "#contract/mirror.ts";
import { type Quotas, withQuotaRows } from "#contract/quotas.ts";
import { type Security, withSecurityRows } from "#contract/security.ts";
import { defaultsOf } from "#contract/sync-default.ts";
import type { Change } from "./changes.ts";
import type { History } from "./history.ts";
import { HoldingsDraft } from "./holdings.ts";
import { LayeredMap } from "./layered-map.ts";
import { countUsage, type NamespaceUsage } from "./namespace-usage.ts";
import { type BrokerRecord, brokerRowOf, collisionKey, type State } from "./state.ts";
import { type FlushCounts, withCounted } from "./syncing/flush-counts.ts";

/** A changeable copy of the state. It shares with the state what it does not change. */
export interface Draft extends State {
  clusterId: string;
  version: MetadataVersion;
  nextBrokerEpoch: number;
  nextProducerId: number;
  history: History;
  defaults: ConfigMap;
  flushCounts: FlushCounts;
  security: Security;
  quotas: Quotas;
  groupConfigs: GroupConfigs;
  promotions: Promotions;
  backup: BackupRow | null;
  restore: RestoreRow | null;
  readonly brokers: Map<BrokerId, BrokerRecord>;
  readonly topics: LayeredMap<TopicId, TopicRow>;
  readonly topicIds: LayeredMap<string, TopicId>;
  readonly takenNames: LayeredMap<string, string>;
  readonly partitions: LayeredMap<TopicId, readonly PartitionRow[]>;
  readonly holdings: HoldingsDraft;
  readonly usages: LayeredMap<string, NamespaceUsage>;
  readonly deletions: LayeredMap<TopicId, DeletionRow>;
  readonly brokerConfigs: Map<string, ConfigMap>;
  /** Topics whose list of rows this draft has copied already, so that it can change the list in place. */
  readonly owned: Set<TopicId>;
}

/** A draft of a draft is valid until the first one is changed again. */
export const draftOf = (state: State): Draft => ({
  ...state,
  brokers: new Map(state.brokers),
  topics: new LayeredMap(state.topics),
  topicIds: new LayeredMap(state.topicIds),
  takenNames: new LayeredMap(state.takenNames),
  partitions: new LayeredMap(state.partitions),
  holdings: new HoldingsDraft(state.holdings),
  usages: new LayeredMap(state.usages),
  deletions: new LayeredMap(state.deletions),
  brokerConfigs: new Map(state.brokerConfigs),
  owned: new Set(),
});

/** The state after one commit. The controller applies commits with it, and every store that reads them back. */
export function apply(state: State, changes: readonly Change[], version: MetadataVersion): State {
  const draft = draftOf(state);
  applyAll(draft, changes);
  const { owned: _, ...after } = draft;
  return { ...after, version };
}

export function applyAll(draft: Draft, changes: readonly Change[]): void {
  for (const change of changes) applyOne(draft, change);
}

function applyOne(draft: Draft, change: Change): void {
  switch (change.kind) {
    case "cluster":
      draft.clusterId = change.clusterId;
      return;
    case "history":
      draft.history = change.history;
      return;
    case "broker":
      draft.brokers.set(change.broker.id, change.broker);
      draft.defaults = defaultsOf(draft.brokers.values());
      return;
    case "brokerRemoved":
      draft.brokers.delete(change.id);
      draft.brokerConfigs.delete(String(change.id));
      draft.defaults = defaultsOf(draft.brokers.values());
      return;
    case "partition":
      return applyPartition(draft, change.row);
    case "topic":
      return applyTopic(draft, change.row);
    case "topicDeleted":
      draft.flushCounts = withCounted(draft.flushCounts, draft.topics.get(change.row.topicId), -1);
      countUsage(draft.usages, draft.topics.get(change.row.topicId), -1);
      draft.topics.delete(change.row.topicId);
      if (draft.topicIds.get(change.row.name) === change.row.topicId) {
        draft.topicIds.delete(change.row.name);
        draft.takenNames.delete(collisionKey(change.row.name));
      }
      removePartitions(draft, change.row.topicId);
      return applyDeletion(draft, change.row);
    case "deletion":
      return applyDeletion(draft, change.row);
    case "rowsSwept":
      return removePartitions(draft, change.topicId);
    case "brokerConfig":
      draft.brokerConfigs.set(change.row.broker, change.row.config);
      return;
    case "nextBrokerEpoch":
      draft.nextBrokerEpoch = change.value;
      return;
    case "nextProducerId":
      draft.nextProducerId = change.value;
      return;
    case "security":
      draft.security = withSecurityRows(draft.security, change.rows);
      return;
    case "quotas":
      draft.quotas = withQuotaRows(draft.quotas, change.rows);
      return;
    case "groupConfigs":
      draft.groupConfigs = withGroupConfigRows(draft.groupConfigs, change.rows);
      return;
    case "promotions":
      draft.promotions = withPromotionRows(draft.promotions, change.rows);
      return;
    case "backup":
      draft.backup = change.row;
      return;
    case "restore":
      draft.restore = change.row;
      return;
  }
}

function applyTopic(draft: Draft, row: TopicRow): void {
  draft.flushCounts = withCounted(withCounted(draft.flushCounts, draft.topics.get(row.topicId), -1), row, 1);
  countUsage(draft.usages, draft.topics.get(row.topicId), -1);
  countUsage(draft.usages, row, 1);
  draft.topics.set(row.topicId, row);
  draft.topicIds.set(row.name, row.topicId);
  draft.takenNames.set(collisionKey(row.name), row.name);
}

function applyPartition(draft: Draft, row: PartitionRow): void {
  const { owned, holdings } = draft;
  let rows = draft.partitions.get(row.topicId) as PartitionRow[] | undefined;
  if (rows === undefined || !owned.has(row.topicId)) {
    rows = rows === undefined ? [] : [...rows];
    draft.partitions.set(row.topicId, rows);
    owned.add(row.topicId);
  }
  const before = rows[row.partition];
  if (before !== undefined) holdings.count(before, -1);
  holdings.count(row, 1);
  rows[row.partition] = row;
}

function removePartitions(draft: Draft, topicId: TopicId): void {
  // What is left of a damaged store has gaps.
  for (const row of draft.partitions.get(topicId) ?? []) if (row !== undefined) draft.holdings.count(row, -1);
  draft.partitions.delete(topicId);
}

function applyDeletion(draft: Draft, row: DeletionRow): void {
  if (row.waitingFor.length + (row.purges?.length ?? 0) === 0) draft.deletions.delete(row.topicId);
  else draft.deletions.set(row.topicId, row);
}

/** The rows that brokers receive after one commit: the last version of each. */
export function rowsOf(changes: readonly Change[]): MetadataRows {
  const brokers = new Map<BrokerId, BrokerRecord>();
  const removedBrokers = new Set<BrokerId>();
  const topics = new Map<TopicId, TopicRow>();
  const partitions = new Map<string, PartitionRow>();
  const deletions = new Map<TopicId, DeletionRow>();
  const brokerConfigs = new Map<string, ConfigMap>();
  const security = changes.find((change) => change.kind === "security");
  const quotas = changes.find((change) => change.kind === "quotas");
  const groupConfigs = changes.find((change) => change.kind === "groupConfigs");
  const promotions = changes.flatMap((change) => (change.kind === "promotions" ? change.rows : []));
  const backup = changes.findLast((change) => change.kind === "backup")?.row;
  const restore = changes.findLast((change) => change.kind === "restore")?.row ?? null;
  for (const change of changes) {
    if (change.kind === "broker") brokers.set(change.broker.id, change.broker);
    else if (change.kind === "brokerRemoved") {
      brokers.delete(change.id);
      removedBrokers.add(change.id);
    } else if (change.kind === "topic") topics.set(change.row.topicId, change.row);
    else if (change.kind === "partition") partitions.set(`${change.row.topicId}/${change.row.partition}`, change.row);
    else if (change.kind === "brokerConfig") brokerConfigs.set(change.row.broker, change.row.config);
    else if (change.kind === "topicDeleted" || change.kind === "deletion")
      deletions.set(change.row.topicId, change.row);
  }
  return {
    brokers: [...brokers.values()].map(brokerRowOf),
    ...(removedBrokers.size === 0 ? {} : { removedBrokers: [...removedBrokers] }),
    topics: [...topics.values()].filter((row) => !deletions.has(row.topicId)),
    partitions: [...partitions.values()].filter((row) => !deletions.has(row.topicId)),
    deletions: [...deletions.values()],
    brokerConfigs: [...brokerConfigs].map(([broker, config]) => ({ broker, config })),
    ...(security === undefined ? {} : { security: security.rows }),
    ...(quotas === undefined ? {} : { quotas: quotas.rows }),
    ...(groupConfigs === undefined ? {} : { groupConfigs: groupConfigs.rows }),
    ...(promotions.length === 0 ? {} : { promotions }),
    ...(backup === undefined ? {} : { backup }),
    ...(restore === null ? {} : { restore }),
  };
}
