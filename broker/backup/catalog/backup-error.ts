import type { Problem } from "#contract/backup.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import { isBadObjectError } from "../../remote/format/bad-object.ts";

/** They are also reasons of a condition. */
export type BackupFailure =
  "NoBackup" | "ClusterIdRequired" | "PointNotFound" | "PinRejected" | "BackupDamaged" | "SourceStillWriting";

/** The object store works, but it has nothing that fits the request. The message is one line with a remedy. */
export class BackupError extends Error {
  override readonly name = "BackupError";
  readonly reason: BackupFailure;

  constructor(reason: BackupFailure, message: string) {
    super(message);
    this.reason = reason;
  }
}

export const isBackupError = (error: unknown): error is BackupError =>
  Error.isError(error) && error.name === "BackupError";

/** The reason and message of any error that the catalog rejects with. Null for another error, which is a bug. */
export function failureOf(error: unknown): Problem | null {
  if (isBadObjectError(error)) return { reason: "BackupDamaged", message: error.message };
  return isBackupError(error) || isObjectStoreError(error) ? { reason: error.reason, message: error.message } : null;
}
