import { brokerEpoch, type ControllerEpoch } from "#base/ids.ts";
import { RECOVERY_EPOCHS_AHEAD } from "#contract/damage.ts";
import type { GroupConfigRow } from "#contract/group-settings.ts";
import type { QuotaRow } from "#contract/quotas.ts";
import type { ResourceOwner } from "#contract/resource-owner.ts";
import { isPending } from "#contract/restore.ts";
import type { BrokerRow, MetadataRows, PartitionRow } from "#contract/rows.ts";
import type { SecurityRows } from "#contract/security.ts";
import type { Change } from "./changes.ts";
import type { History } from "./history.ts";
import { withRecoveredEpochs } from "./next-row/epochs.ts";
import { normalizedRow } from "./old-rows.ts";
import { withUnknownStandings } from "./standing/transitions.ts";
import { allPartitions, type BrokerRecord, type State, UNKNOWN_STORAGE } from "./state.ts";

const PRODUCER_IDS_AHEAD = 1_000_000_000;

/** How far above every known controller epoch a recovering controller begins. */
export const CONTROLLER_EPOCHS_AHEAD = 1000;

/**
 * A store that is missing or was set back knows neither who was in sync last nor which epochs were used. So everything
 * goes on beyond any epoch that may have been, nobody counts as in sync, and each partition waits for all its replicas
 * and is led by the fullest log among them. Topics, partitions and brokers are those of `kept`, the newest metadata
 * that a broker was ever told and the store never had; without it, those of the store.
 */
export function recoveredChanges(
  state: State,
  { kept, epoch }: { kept: MetadataRows | null; epoch: ControllerEpoch },
): Change[] {
  const partitions =
    kept === null ? [...allPartitions(state)].map(({ row }) => row) : kept.partitions.map(normalizedRow);
  const known = (kept?.brokers ?? []).map((broker) => broker.epoch + 1);
  const changes: Change[] = [
    { kind: "nextBrokerEpoch", value: Math.max(state.nextBrokerEpoch, ...known) + RECOVERY_EPOCHS_AHEAD },
    { kind: "nextProducerId", value: usedProducerIds(state, { kept, epoch }) + PRODUCER_IDS_AHEAD },
  ];
  if (kept !== null) changes.push(...forgotten(state, kept), ...brokersOf(state, kept));
  for (const row of partitions) changes.push({ kind: "partition", row: recoveredRow(row) });
  for (const row of kept?.topics ?? [...state.topics.values()].filter(hasLineage)) {
    changes.push({ kind: "topic", row: unbound(row) });
  }
  changes.push(...recoveredUsers(state, kept?.security));
  if (kept !== null) {
    for (const row of kept.deletions) changes.push({ kind: "deletion", row });
    for (const row of kept.brokerConfigs) changes.push({ kind: "brokerConfig", row });
    const quotas = kept.quotas === undefined ? [] : [...withoutValues(state), ...kept.quotas];
    if (quotas.length > 0) changes.push({ kind: "quotas", rows: quotas });
    const groups = kept.groupConfigs === undefined ? [] : [...withoutSettings(state), ...kept.groupConfigs];
    if (groups.length > 0) changes.push({ kind: "groupConfigs", rows: groups });
    if (kept.promotions !== undefined) changes.push({ kind: "promotions", rows: kept.promotions });
    if (kept.backup !== undefined) changes.push({ kind: "backup", row: kept.backup });
    // A new store may wait for a restore, although the brokers have the data of another cluster.
    // A broker may have missed the empty start of its cluster, which an update does not always show.
    const restore = isPending(kept.restore) && kept.topics.length > 0 ? null : (kept.restore ?? null);
    if (restore !== null || state.restore !== null) changes.push({ kind: "restore", row: restore });
  }
  return changes;
}

/** Versions that brokers received before a recovery are unrelated to this store, so its history starts again. */
export function recoveredHistory(
  stored: History,
  { kept, epoch }: { kept: MetadataRows | null; epoch: ControllerEpoch },
): History {
  // The brokers' copy takes precedence: a store that has replaced a lost one is marked like that of a new cluster.
  const healsByDefault = kept?.healsByDefault ?? stored.healsByDefault;
  return { floor: epoch, ends: [], ...(healsByDefault === true && { healsByDefault }) };
}

/** Brokers are not told which producer ids were issued, so each recovery begins a range of its own. */
function usedProducerIds(state: State, { kept, epoch }: { kept: MetadataRows | null; epoch: ControllerEpoch }): number {
  const { backup, restore = null } = kept ?? state;
  const first = restore === null || isPending(restore) ? 0 : restore.firstProducerId;
  return Math.max(state.nextProducerId, backup?.producerIdBound ?? 0, first + epoch * PRODUCER_IDS_AHEAD);
}

interface Owned {
  readonly owner?: ResourceOwner;
}

const hasLineage = ({ owner }: Owned): boolean => owner?.lineage !== undefined;

/** Whatever lost the metadata may have lost Topics and Users too: their absence is no longer a deletion. */
function unbound<Row extends Owned>(row: Row): Row {
  if (row.owner?.lineage === undefined) return row;
  const { lineage: _, ...owner } = row.owner;
  return { ...row, owner };
}

function recoveredUsers(state: State, kept: SecurityRows | undefined): Change[] {
  if (kept !== undefined && kept.decoyKey !== "") {
    return [{ kind: "security", rows: inPlaceOf(state, { ...kept, users: kept.users.map(unbound) }) }];
  }
  // A broker of the first release kept none: then those of the store count.
  const users = [...state.security.users.values()].filter(hasLineage).map(unbound);
  return users.length === 0 ? [] : [{ kind: "security", rows: { decoyKey: state.security.decoyKey, users, acls: [] } }];
}

/** The unknown standings end most fields of the row, which must not apply again after the next election. */
const recoveredRow = (row: PartitionRow): PartitionRow =>
  normalizedRow(withRecoveredEpochs({ ...withUnknownStandings(row), synced: false }));

/** Removes what the store has and the newest metadata lacks. No broker is told, so no data is deleted. */
function forgotten(state: State, kept: MetadataRows): Change[] {
  const topics = new Set(kept.topics.map(({ topicId }) => topicId));
  const deletions = new Set(kept.deletions.map(({ topicId }) => topicId));
  const configs = new Set(kept.brokerConfigs.map(({ broker }) => broker));
  const changes: Change[] = [];
  for (const { topicId, name } of state.topics.values()) {
    if (!topics.has(topicId)) changes.push({ kind: "topicDeleted", row: { topicId, name, waitingFor: [] } });
  }
  for (const { topicId, name } of state.deletions.values()) {
    if (!deletions.has(topicId)) changes.push({ kind: "deletion", row: { topicId, name, waitingFor: [] } });
  }
  for (const broker of state.brokerConfigs.keys()) {
    if (!configs.has(broker)) changes.push({ kind: "brokerConfig", row: { broker, config: {} } });
  }
  return changes;
}

/** Users and rules as brokers kept them, and none of those that the store has besides. */
const inPlaceOf = ({ security: { users, acls } }: State, kept: SecurityRows): SecurityRows => ({
  ...kept,
  removedUsers: [...users.keys()],
  removedAcls: [...acls.values()],
});

/** Takes every quota away that the store has. */
const withoutValues = ({ quotas }: State): QuotaRow[] =>
  [...quotas.values()].map(({ entity }) => ({ entity, values: {} }));

/** Takes the settings of every group away that the store has. */
const withoutSettings = ({ groupConfigs }: State): GroupConfigRow[] =>
  [...groupConfigs.keys()].map((group) => ({ group, config: {} }));

/** Fenced until they register; the identity of a disk is known only when the store had the same process. */
function brokersOf(state: State, kept: MetadataRows): Change[] {
  return kept.brokers.map((row) => ({ kind: "broker", broker: recoveredBroker(row, state.brokers.get(row.id)) }));
}

function recoveredBroker(row: BrokerRow, stored: BrokerRecord | undefined): BrokerRecord {
  const identity =
    stored?.incarnation === row.incarnation
      ? stored
      : { storageId: UNKNOWN_STORAGE, bootId: "", device: "", mountId: "" };
  const { storageId, bootId, device, mountId } = identity;
  const epoch = brokerEpoch(row.epoch);
  const isDraining = stored?.isDraining ?? false;
  return { ...row, epoch, isFenced: true, isShuttingDown: false, isDraining, storageId, bootId, device, mountId };
}
