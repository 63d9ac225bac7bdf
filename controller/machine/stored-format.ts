import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { needsMirroring } from "#contract/mirror.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Change } from "./changes.ts";
import { hasSecurity, type State } from "./state.ts";
import { anyTieredTopic, isTiered } from "./tiering/store-location.ts";
import { hasTransactions } from "./transactions.ts";

/** Formats of stored changes and snapshots. There is a new one when an earlier release would misread what is stored. */
export const CHANGES_VERSION = 1;
/** With users and rules: the first release would pass over them, and serve a closed cluster to everybody. */
const WITH_SECURITY = 2;
/** With quotas: on Kubernetes, a release that does not know their rows takes them for deleted topics. */
const WITH_QUOTAS = 3;
/** With transactions: an earlier release would let brokers join that take aborted data for committed. */
const WITH_TRANSACTIONS = 4;
/** With settings of groups: on Kubernetes, an earlier release takes their rows for deleted topics. */
const WITH_GROUP_CONFIGS = 5;
/** On Kubernetes, while the newest commits stand in a journal. */
export const WITH_JOURNAL = 6;
/** With tiered topics: an earlier release would let brokers join that serve only the local records. */
export const WITH_TIERING = 7;
/** With backup or a restore: an earlier release would stop the backup silently, or serve and expire restored topics. */
export const WITH_BACKUP = 8;
/** While a topic `needsMirroring`. Promotions alone do not need it: version 0.3.0 skips their rows. */
export const WITH_MIRRORING = 9;

export interface StoredKinds {
  readonly hasSecurity: boolean;
  readonly hasQuotas: boolean;
  readonly hasTransactions: boolean;
  readonly hasGroupConfigs: boolean;
  readonly hasTiering: boolean;
  readonly hasBackup: boolean;
  readonly hasMirroring: boolean;
}

/** What is stored has the oldest format that says all of it, so that an earlier release reads what it can. */
export function formatWith(kinds: StoredKinds): number {
  if (kinds.hasMirroring) return WITH_MIRRORING;
  if (kinds.hasBackup) return WITH_BACKUP;
  if (kinds.hasTiering) return WITH_TIERING;
  if (kinds.hasGroupConfigs) return WITH_GROUP_CONFIGS;
  if (kinds.hasTransactions) return WITH_TRANSACTIONS;
  if (kinds.hasQuotas) return WITH_QUOTAS;
  return kinds.hasSecurity ? WITH_SECURITY : CHANGES_VERSION;
}

export const formatOfChanges = (changes: readonly Change[]): number =>
  formatWith({
    hasSecurity: changes.some(({ kind }) => kind === "security"),
    hasQuotas: changes.some(({ kind }) => kind === "quotas"),
    hasTransactions: changes.some((change) => change.kind === "topic" && change.row.name === TRANSACTIONS_TOPIC),
    hasGroupConfigs: changes.some(({ kind }) => kind === "groupConfigs"),
    hasTiering: changes.some((change) => change.kind === "topic" && isTiered(change.row)),
    hasBackup: changes.some(({ kind }) => kind === "backup" || kind === "restore") || changes.some(marksTopic),
    hasMirroring: changes.some((change) => change.kind === "topic" && needsMirroring(change.row)),
  });

const isMarked = (topic: TopicRow): boolean => topic.restore !== undefined || topic.isRetentionPaused === true;
const marksTopic = (change: Change): boolean => change.kind === "topic" && isMarked(change.row);

/** False again once backup is off, every restore is done and retention is resumed, so that a rollback is possible. */
export function hasBackup({ backup, restore, topics }: State): boolean {
  if (backup === null && restore === null) return false;
  const isActive = backup?.isEnabled === true || (backup?.unpins?.length ?? 0) > 0;
  return isActive || (restore !== null && restore.phase !== "done") || topics.values().some(isMarked);
}

export const hasMirroring = ({ topics }: State): boolean => topics.values().some(needsMirroring);

export const hasTiering = (state: State): boolean => anyTieredTopic(state) !== null;

export const formatOfState = (state: State): number =>
  formatWith({
    hasSecurity: hasSecurity(state),
    hasQuotas: state.quotas.size > 0,
    hasTransactions: hasTransactions(state),
    hasGroupConfigs: state.groupConfigs.size > 0,
    hasTiering: hasTiering(state),
    hasBackup: hasBackup(state),
    hasMirroring: hasMirroring(state),
  });

export const isKnownFormat = (format: number): boolean =>
  (format >= CHANGES_VERSION && format <= WITH_GROUP_CONFIGS) || (format >= WITH_TIERING && format <= WITH_MIRRORING);
