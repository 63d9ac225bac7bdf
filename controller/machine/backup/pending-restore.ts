import { kafkaErrors } from "#base/error-codes.ts";
import { AUTO_RESTORE, BACKUP_CHECK, can, RESTORE_SOURCE } from "#contract/abilities.ts";
import type { BackupOptions } from "#contract/backup-options.ts";
import { type BackupCheck, isPending, type PendingRestore, type RestoreReason } from "#contract/restore.ts";
import { ADMIN_USER } from "#contract/users.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";
import { hasObjectStore, storeOffer } from "../tiering/store-location.ts";
import { wantedBackupRow } from "./backup-row.ts";

export interface RestoreProblem {
  readonly reason: RestoreReason;
  readonly message: string;
}

/** False for a cluster that was created for a restore from a named source. */
const mayStartEmpty = (row: PendingRestore): boolean => (row.automatic ?? row.backupCheck) !== undefined;

function requestedCheck({ name, namespace, restore }: BackupOptions): BackupCheck {
  return { name, namespace, ignored: restore?.backupCheck?.ignored };
}

function requestedSuccessorCheck({ backupOptions, clusterId }: State): BackupCheck | undefined {
  const { name, namespace, restore } = backupOptions;
  const check = restore?.successorCheck;
  return check === undefined || check.ignored === clusterId ? undefined : { name, namespace, ignored: check.ignored };
}

const isSameCheck = (one: BackupCheck | undefined, other: BackupCheck | undefined): boolean =>
  one?.name === other?.name && one?.ignored === other?.ignored;

/** One broker is enough, and it reports itself why it cannot read the store. */
function checkObstacle({ brokers, backupOptions }: State): RestoreProblem | null {
  if (backupOptions.restore?.hasOutdatedBrokers === true) {
    return { reason: "WaitingForBrokers", message: "not every broker runs with the requested object store yet" };
  }
  const old = brokers.values().find((broker) => !can(broker, AUTO_RESTORE));
  if (old !== undefined) {
    const has = `broker ${old.id} has no object store`;
    return { reason: "BrokerUnsupported", message: `${has}; restart it with the store` };
  }
  if (brokers.values().some(({ isFenced }) => !isFenced)) return null;
  return { reason: "WaitingForBrokers", message: "no broker is running" };
}

/** Why brokers cannot look for a restore point, and none can be imported; null if nothing is in the way. */
export function importObstacle(state: State): RestoreProblem | null {
  const { restore: options } = state.backupOptions;
  const isChecking = options?.backupCheck !== undefined;
  if (isChecking && isPending(state.restore) && mayStartEmpty(state.restore)) return checkObstacle(state);
  if (options === null || isChecking) {
    const has = "the cluster was created for a restore that is no longer requested";
    return { reason: "RestoreNotRequested", message: `${has}; request it again, or delete the cluster and its data` };
  }
  if (options.hasOutdatedBrokers === true) {
    return { reason: "WaitingForBrokers", message: "not every broker runs with the requested restore yet" };
  }
  const needed = [
    ...(options.automatic === "only" ? [] : [RESTORE_SOURCE]),
    ...(options.automatic ? [AUTO_RESTORE] : []),
  ];
  const brokers = [...state.brokers.values()];
  const old = brokers.find((broker) => !needed.every((ability) => can(broker, ability)));
  if (old !== undefined) {
    const has = `broker ${old.id} has no restore source`;
    return { reason: "BrokerUnsupported", message: `${has}; restart it with the source` };
  }
  const liveCount = brokers.filter(({ isFenced }) => !isFenced).length;
  if (liveCount < options.brokerCount) {
    return { reason: "WaitingForBrokers", message: `${liveCount} of ${options.brokerCount} brokers are running` };
  }
  // The import decides where each topic's history goes.
  const offer = hasObjectStore(state) ? storeOffer(state) : null;
  return offer === null || offer.kind === "ready" ? null : { reason: "WaitingForStore", message: offer.reason };
}

/** The row of a new metadata store. */
export const firstPendingRow = (options: BackupOptions): PendingRestore => ({
  phase: "awaitingBrokers",
  ...(options.restore?.backupCheck && { backupCheck: requestedCheck(options) }),
});

/** The row of a pending restore that the host's options call for; the same object if nothing changes. */
export function wantedPendingRow(state: State, row: PendingRestore): PendingRestore {
  const { name, namespace, settings, restore } = state.backupOptions;
  const phase = importObstacle(state) === null ? "resolving" : "awaitingBrokers";
  const isChecking = restore?.backupCheck !== undefined && mayStartEmpty(row);
  // A broker without the check searches as for an automatic restore, and the controller rejects its offer.
  const isSearching =
    restore?.automatic !== undefined || (isChecking && state.brokers.values().some((one) => !can(one, BACKUP_CHECK)));
  const requested = isSearching && settings ? { name, namespace, intervalMs: settings.intervalMs } : undefined;
  const automatic = restore === null ? row.automatic : requested;
  // The field outlasts a requested restore, so that the cluster has both choices again if the request is withdrawn.
  const backupCheck = isChecking ? requestedCheck(state.backupOptions) : row.backupCheck;
  const successorCheck = requestedSuccessorCheck(state);
  const isSame =
    phase === row.phase &&
    automatic?.intervalMs === row.automatic?.intervalMs &&
    isSameCheck(backupCheck, row.backupCheck) &&
    isSameCheck(successorCheck, row.successorCheck);
  if (isSame) return row;
  return {
    phase,
    ...(automatic && { automatic }),
    ...(backupCheck && { backupCheck }),
    ...(successorCheck && { successorCheck }),
  };
}

/**
 * Ends a pending restore, so that the cluster starts empty. An update cannot remove a row, so brokers learn of the end
 * from the row of the backup, or else from the first topic.
 */
export function emptyStart(state: State): Change[] {
  const row = wantedBackupRow({ ...state, restore: null });
  return [{ kind: "restore", row: null }, ...(row === null ? [] : [{ kind: "backup", row } as const])];
}

/** Whether the host's options end a pending restore, whatever the object store has. */
export function isEmptyStartRequested(state: State): boolean {
  const { restore: row, backupOptions, clusterId } = state;
  if (!isPending(row)) return false;
  if (backupOptions.restore !== null) return backupOptions.restore.backupCheck?.ignored === clusterId;
  if (row.backupCheck !== undefined) return true;
  return row.automatic !== undefined && wantedBackupRow({ ...state, restore: null }) !== null;
}

/** Whatever the request would create could collide with the restore point. Null: the event is decided as usual. */
export function deferredByRestore(state: State, event: Event): Decision | null {
  if (!isPending(state.restore) || !createsMetadata(event)) return null;
  const errorMessage = state.backupOptions.restore?.backupCheck
    ? "the new cluster has not started, because it may have a backup to restore; see the Cluster's condition Ready"
    : "the cluster is being restored; retry the request";
  const response = { kind: "failed", errorCode: kafkaErrors.NOT_CONTROLLER, errorMessage } as const;
  return decided([], { kind: "admin", response });
}

function createsMetadata(event: Event): boolean {
  switch (event.kind) {
    case "topicsCreateRequested":
    case "topicRestoreRequested":
    case "mirrorAlterRequested":
    case "producerIdsRequested":
    case "aclsCreateRequested":
    case "userManageRequested":
    case "quotasAlterRequested":
      return true;
    case "usersAlterRequested":
      // An administrator must be able to log in and see why the restore waits.
      return event.request.changes.some(({ user }) => user !== ADMIN_USER);
    case "configsAlterRequested":
      return event.request.resources.some(({ kind }) => kind === "group");
    default:
      return false;
  }
}
