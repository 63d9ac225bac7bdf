import { BACKUP, can } from "#contract/abilities.ts";
import type { BackupReason, BackupRow } from "#contract/backup.ts";
import { isPending } from "#contract/restore.ts";
import type { Change } from "../changes.ts";
import type { State } from "../state.ts";
import { storeOffer } from "../tiering/store-location.ts";

/* The steps in the life of the `BackupRow` (docs/adr/0049). */

/** Each new bound makes the backup coordinator write the metadata again. */
const PRODUCER_ID_BOUND_STEP = 1_000_000;

export interface BackupProblem {
  readonly reason: BackupReason;
  readonly message: string;
}

/** The controller's incarnation is random, so no copy of the cluster chooses the same name. */
const generationName = ({ host, version }: State): string =>
  `${host.incarnation.slice(-16)}${version.controllerEpoch}f${version.sequence}`;

const boundFor = (row: BackupRow | null, nextProducerId: number): number =>
  row !== null && row.producerIdBound >= nextProducerId ? row.producerIdBound : nextProducerId + PRODUCER_ID_BOUND_STEP;

export function withNewBackupGeneration(state: State, row: BackupRow): BackupRow {
  const { conflictAtMs: _, ...rest } = row;
  return { ...rest, generation: generationName(state), origin: state.host.storeIdentity };
}

/** The location that backup can use now, or why it has to wait. Fenced brokers count, because they may come back. */
export function backupLocation(state: State): string | BackupProblem {
  // The restore points of an empty cluster would be taken for the newest of a descendant.
  if (isPending(state.restore)) {
    return { reason: "WaitingForRestore", message: "backup starts once the cluster is restored or starts empty" };
  }
  if (state.brokers.size === 0) return { reason: "WaitingForBrokers", message: "no broker has registered yet" };
  const old = [...state.brokers.values()].find((broker) => !can(broker, BACKUP));
  if (old !== undefined) {
    const has = `broker ${old.id} has no object store`;
    return { reason: "WaitingForBrokers", message: `${has}; restart it with the store, or remove it` };
  }
  const offer = storeOffer(state);
  if (offer.kind === "none") return { reason: "WaitingForBrokers", message: offer.reason };
  const { location = offer.location } = state.backupOptions;
  if (location !== offer.location) {
    return { reason: "WaitingForBrokers", message: `the brokers have not been restarted with ${location} yet` };
  }
  const isProven = offer.kind === "ready" || state.backup?.location === location;
  return isProven ? location : { reason: "WaitingForStore", message: offer.reason };
}

/** The row that the host's options and the brokers call for; the same object if nothing changes. */
export function wantedBackupRow(state: State): BackupRow | null {
  const { backup: row, restore, host } = state;
  const { settings, name, namespace } = state.backupOptions;
  const location = settings === null ? null : backupLocation(state);
  const origin = row?.origin ?? host.storeIdentity;
  if (settings === null || typeof location !== "string") {
    if (row === null) return null;
    // With backup off, tiered storage would delete objects that the restore of a topic still needs.
    const isEnabled = row.isEnabled && state.topics.values().some((topic) => topic.restore?.scope === "topic");
    return unlessSame(row, { ...row, isEnabled, origin });
  }
  const next: BackupRow = {
    ...row,
    isEnabled: true,
    windowMs: settings.windowMs,
    intervalMs: settings.intervalMs,
    name,
    namespace,
    ancestors: row?.ancestors ?? (restore === null || isPending(restore) ? [] : restore.ancestors),
    generation: row?.generation ?? "",
    location,
    producerIdBound: boundFor(row, state.nextProducerId),
    origin,
  };
  return row?.location === location ? unlessSame(row, next) : withNewBackupGeneration(state, next);
}

const unlessSame = (row: BackupRow, next: BackupRow): BackupRow =>
  (Object.keys(next) as (keyof BackupRow)[]).every((field) => row[field] === next[field]) ? row : next;

/** A part of the commit that issues producer ids, so that the bound is never too low. */
export function raisedProducerIdBound({ backup }: State, nextProducerId: number): Change[] {
  if (backup?.isEnabled !== true || backup.producerIdBound >= nextProducerId) return [];
  return [{ kind: "backup", row: { ...backup, producerIdBound: boundFor(backup, nextProducerId) } }];
}

/** Like `generationsAtTakeover`. After a recovery, `wantedBackupRow` adds `origin`. */
export function backupAtTakeover(state: State, { isRecovery }: { isRecovery: boolean }): Change[] {
  const { backup } = state;
  if (backup === null || (!isRecovery && backup.origin === state.host.storeIdentity)) return [];
  const producerIdBound = boundFor(backup, state.nextProducerId);
  const { origin, ...unbound } = withNewBackupGeneration(state, { ...backup, producerIdBound });
  return [{ kind: "backup", row: isRecovery ? unbound : { ...unbound, origin } }];
}
