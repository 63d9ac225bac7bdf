import { kafkaErrors } from "#base/error-codes.ts";
import { AUTO_RESTORE, can, RESTORE_SOURCE } from "#contract/abilities.ts";
import { isPending, type PendingRestore, type RestoreReason } from "#contract/restore.ts";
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

/** Why no restore point can be imported now; null if one can. */
export function importObstacle(state: State): RestoreProblem | null {
  const { restore: options } = state.backupOptions;
  if (options === null) {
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
    const has = `broker ${old.id} has no restore source, or runs a version without this kind of restore`;
    return { reason: "BrokerUnsupported", message: `${has}; restart it with the source and this version` };
  }
  const liveCount = brokers.filter(({ isFenced }) => !isFenced).length;
  if (liveCount < options.brokerCount) {
    return { reason: "WaitingForBrokers", message: `${liveCount} of ${options.brokerCount} brokers are running` };
  }
  // The import decides where each topic's history goes.
  const offer = hasObjectStore(state) ? storeOffer(state) : null;
  return offer === null || offer.kind === "ready" ? null : { reason: "WaitingForStore", message: offer.reason };
}

/** The row of a pending restore that the host's options call for. */
export function wantedPendingRow(state: State, row: PendingRestore): PendingRestore {
  const { name, namespace, settings, restore } = state.backupOptions;
  const phase = importObstacle(state) === null ? "resolving" : "awaitingBrokers";
  const requested = restore?.automatic && settings ? { name, namespace, intervalMs: settings.intervalMs } : undefined;
  const automatic = restore === null ? row.automatic : requested;
  if (phase === row.phase && automatic?.intervalMs === row.automatic?.intervalMs) return row;
  return { phase, ...(automatic && { automatic }) };
}

/**
 * Ends a pending automatic restore, so that the cluster starts empty. No changes unless backup starts in the same
 * commit: an update cannot remove a row, so brokers learn of the end from the row of the backup.
 */
export function emptyStart(state: State): Change[] {
  if (!isPending(state.restore) || state.restore.automatic === undefined) return [];
  const row = wantedBackupRow({ ...state, restore: null });
  return row === null
    ? []
    : [
        { kind: "restore", row: null },
        { kind: "backup", row },
      ];
}

/** Whatever the request would create could collide with the restore point. Null: the event is decided as usual. */
export function deferredByRestore(state: State, event: Event): Decision | null {
  if (!isPending(state.restore) || !createsMetadata(event)) return null;
  const errorMessage = "the cluster is being restored; retry the request";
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
