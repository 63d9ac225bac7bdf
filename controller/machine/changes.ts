import type { BrokerId, TopicId } from "#base/ids.ts";
import type { BackupRow } from "#contract/backup.ts";
import type { RestoreRow } from "#contract/restore.ts";
import type { BrokerConfigRow, DeletionRow, PartitionRow, TopicRow } from "#contract/rows.ts";
import type { GroupConfigRow } from "#contract/group-settings.ts";
import type { PromotionRow } from "#contract/mirror.ts";
import type { QuotaRow } from "#contract/quotas.ts";
import type { SecurityRows } from "#contract/security.ts";
import type { History } from "./history.ts";
import type { BrokerRecord } from "./state.ts";

/**
 * What one commit changes. Changes are stored, so each must stay readable. They are applied in order, and a store that
 * cannot write all of a commit at once keeps that order: rows come before the topic that makes them count, and a
 * deleted topic goes before its rows.
 */
export type Change =
  | { readonly kind: "cluster"; readonly clusterId: string }
  /** Written at every takeover: which versions the store had before. */
  | { readonly kind: "history"; readonly history: History }
  | { readonly kind: "broker"; readonly broker: BrokerRecord }
  /** The broker was removed for good. No partition is assigned to it. */
  | { readonly kind: "brokerRemoved"; readonly id: BrokerId }
  | { readonly kind: "partition"; readonly row: PartitionRow }
  | { readonly kind: "topic"; readonly row: TopicRow }
  /** The topic and its partitions are gone. The row stays until every replica has deleted its data. */
  | { readonly kind: "topicDeleted"; readonly row: DeletionRow }
  /** Fewer brokers still have data to delete. A row that waits for no broker and no purge is removed. */
  | { readonly kind: "deletion"; readonly row: DeletionRow }
  /** Removes the rows of a topic whose creation or deletion was cut off half-way. */
  | { readonly kind: "rowsSwept"; readonly topicId: TopicId }
  | { readonly kind: "brokerConfig"; readonly row: BrokerConfigRow }
  | { readonly kind: "nextBrokerEpoch"; readonly value: number }
  | { readonly kind: "nextProducerId"; readonly value: number }
  | { readonly kind: "security"; readonly rows: SecurityRows }
  | { readonly kind: "quotas"; readonly rows: readonly QuotaRow[] }
  | { readonly kind: "groupConfigs"; readonly rows: readonly GroupConfigRow[] }
  | { readonly kind: "promotions"; readonly rows: readonly PromotionRow[] }
  | { readonly kind: "backup"; readonly row: BackupRow }
  /** Null only in a recovery, after which brokers get a snapshot. */
  | { readonly kind: "restore"; readonly row: RestoreRow | null };

/** Kinds of which a commit has one change at most: a delta has room for one of each. */
export const SINGLE_KINDS: readonly Change["kind"][] = ["security", "quotas", "groupConfigs"];
