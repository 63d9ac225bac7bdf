import { kafkaErrors } from "#base/error-codes.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { MetadataImage } from "./metadata-image.ts";

/** Whether the cluster has a backup or a restore. */
export const hasBackupRows = (image: MetadataImage): boolean => image.backup !== null || image.restore !== null;

/** The response in a cluster without backup rows. Null: the request goes to the controller. */
export function responseWithoutBackup({ kind }: AdminRequest): AdminResponse | null {
  if (kind === "describeBackup") return { kind, backup: null, restore: null };
  if (kind !== "offerRestore" && kind !== "restoreTopic" && kind !== "resumeRetention") return null;
  const errorMessage = "the cluster has no backup, and nothing was restored into it";
  return { kind: "failed", errorCode: kafkaErrors.INVALID_REQUEST, errorMessage };
}
