import type { BrokerId } from "#base/ids.ts";
import type { Problem } from "#contract/backup.ts";
import type { BackupHost } from "../backup-host.ts";
import { failureOf } from "../catalog/backup-error.ts";
import type { PartitionFailure } from "./round-messages.ts";

/* Why an attempt gave no complete restore point. */

export const PAUSE_EXPIRED: Problem = {
  reason: "BrokersSlow",
  message: "brokers respond too slowly to take consistent end offsets; check their CPU and network",
};

export const METADATA_CHANGED: Problem = {
  reason: "MetadataChanged",
  message: "leaders or topics changed while the end offsets were taken",
};

export const STORE_UNAVAILABLE: Problem = {
  reason: "StoreUnavailable",
  message: "the backup coordinator's probe of the object store has not succeeded",
};

export const NO_CONTROLLER: Problem = {
  reason: "ControllerUnreachable",
  message: "the backup coordinator reaches neither the controller nor all brokers, so it may not know all leaders",
};

export const PREFIX_CONFLICT: Problem = {
  reason: "PrefixConflict",
  message: "another cluster with this cluster id writes to the backup; backup waits for a new generation",
};

export const BACKUP_DELETED: Problem = {
  reason: "BackupDamaged",
  message: "restore points were deleted from the object store; backup waits for a new generation",
};

export const brokersUnreachable = (brokers: readonly BrokerId[]): Problem => ({
  reason: "BrokerUnreachable",
  message: `the backup coordinator got no response from broker ${brokers.slice(0, 5).join(", ")}`,
});

export const partitionsNotReady = (count: number): Problem => ({
  reason: "PartitionUnavailable",
  message: `${count} ${count === 1 ? "partition has" : "partitions have"} no leader that is ready`,
});

/** `failures` is not empty. */
export function partitionsOutdated(failures: readonly PartitionFailure[]): Problem {
  const { reason, message } = failures[0]!;
  return {
    reason,
    message: failures.length === 1 ? message : `${message} (${failures.length} partitions are affected)`,
  };
}

/** Reports the error as a bug unless it is the store's. */
export function problemOf(error: unknown, host: Pick<BackupHost, "onBug">): Problem {
  const problem = failureOf(error);
  if (problem === null) host.onBug(error);
  return problem ?? { reason: "InternalError", message: String(error) };
}

/** A store fails single requests in normal operation, so a background task is failing only after this many in a row. */
export const FAILED_ATTEMPTS_MIN = 3;

export const expiryFailed = (cause: string): Problem => ({
  reason: "ExpiryFailed",
  message: `cannot delete expired objects: ${cause}`,
});
