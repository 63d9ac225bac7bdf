import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import { failureOf, isBackupError } from "../catalog/backup-error.ts";

/** An administrator's request is rejected, with Kafka's error code and one line. */
export class Rejection extends Error {
  override readonly name = "Rejection";
  readonly errorCode: number;

  constructor(errorCode: number, message: string) {
    super(message);
    this.errorCode = errorCode;
  }
}

export const invalid = (message: string): Rejection => new Rejection(kafkaErrors.INVALID_REQUEST, message);
export const notFound = (message: string): Rejection => new Rejection(kafkaErrors.RESOURCE_NOT_FOUND, message);

const isRejection = (error: unknown): error is Rejection => Error.isError(error) && error.name === "Rejection";

/** The response to a Rejection or an error of the catalog. Any other error is a bug, and is thrown. */
export function outcomeOf(error: unknown): Outcome {
  if (isRejection(error)) return { errorCode: error.errorCode, errorMessage: error.message };
  const failure = failureOf(error);
  if (failure === null) throw error;
  return { errorCode: errorCodeOf(error), errorMessage: failure.message };
}

function errorCodeOf(error: unknown): number {
  if (isObjectStoreError(error)) return kafkaErrors.KAFKA_STORAGE_ERROR;
  if (!isBackupError(error) || error.reason === "BackupDamaged") return kafkaErrors.CORRUPT_MESSAGE;
  const isMissing = error.reason === "NoBackup" || error.reason === "PointNotFound";
  return isMissing ? kafkaErrors.RESOURCE_NOT_FOUND : kafkaErrors.INVALID_REQUEST;
}
