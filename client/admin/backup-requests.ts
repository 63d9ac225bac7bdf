import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { BackupListing, VerificationReport } from "#contract/backup-reports.ts";
import {
  DESCRIBE_OPERATIONS,
  type DescribeBackupRequest,
  type DescribedBackup,
  describeBackup,
  NO_TIME,
} from "#protocol/apis/32006-describe-backup.ts";
import { ALTER_OPERATIONS, type AlteredBackup, alterBackup } from "#protocol/apis/32007-alter-backup.ts";
import { throwIfError } from "../errors.ts";
import { ADMIN_TIMEOUT_MS, type AdminClient } from "./admin-client.ts";
import { sendChangeIfSupported, sendIfSupported } from "./damage-requests.ts";

/* Tidemark's own APIs for backup. Every failure is a TidemarkError. */

export type BackupState = Pick<DescribedBackup, "status" | "restore">;

export interface BackupChange {
  readonly operation: keyof typeof ALTER_OPERATIONS;
  readonly target?: RestoreTarget;
  readonly name?: string;
  readonly topic?: string | undefined;
  readonly pins?: readonly string[];
  readonly generations?: readonly string[];
  readonly isForced?: boolean | undefined;
  readonly validateOnly?: boolean | undefined;
}

const wireTarget = (target: RestoreTarget = {}): DescribeBackupRequest["target"] => ({
  clusterId: target.clusterId ?? null,
  timeMs: target.timeMs ?? NO_TIME,
  name: target.name ?? null,
  allowPartial: target.allowPartial === true,
});

/** `response` is null if the broker does not support the request. */
async function checked<Response extends { errorCode: number; errorMessage: string | null }>(
  client: AdminClient,
  response: Response | null,
): Promise<Response> {
  if (response === null) {
    const problem = "the cluster has no backup: it has no object store, or its brokers do not support backup";
    throw new TidemarkError("REFUSED", problem);
  }
  const { errorCode, errorMessage } = response;
  // The client words a denial, and keeps its code for the console.
  if (errorCode === kafkaErrors.CLUSTER_AUTHORIZATION_FAILED) await client.call(async () => throwIfError(response));
  if (errorCode !== kafkaErrors.NONE) throw new TidemarkError("REFUSED", errorMessage ?? `error code ${errorCode}`);
  return response;
}

const describe = (
  client: AdminClient,
  operation: keyof typeof DESCRIBE_OPERATIONS,
  { target, isQuick = false }: { target?: RestoreTarget; isQuick?: boolean } = {},
): Promise<DescribedBackup | null> =>
  sendIfSupported(client, describeBackup, {
    operation: DESCRIBE_OPERATIONS[operation],
    target: wireTarget(target),
    isQuick,
    timeoutMs: ADMIN_TIMEOUT_MS,
  });

/** Both parts are null for a broker that does not support backup. */
export async function backupState(client: AdminClient): Promise<BackupState> {
  const response = await describe(client, "status");
  const { status = null, restore = null } = response === null ? {} : await checked(client, response);
  return { status, restore };
}

/** The backups of the cluster and of its ancestors. */
export const listClusterBackups = async (client: AdminClient): Promise<readonly BackupListing[]> =>
  (await checked(client, await describe(client, "list"))).backups;

/** Has a broker verify a restore point. The client keeps its connection, so every poll reaches that broker. */
export async function verifyInCluster(
  client: AdminClient,
  options: { target: RestoreTarget; isQuick: boolean; onProgress(verifiedBytes: number): void },
): Promise<VerificationReport> {
  for (let { target } = options; ;) {
    const { isDone, verification } = await checked(client, await describe(client, "verify", { ...options, target }));
    if (verification === null) throw new TidemarkError("REFUSED", "the broker has sent no result");
    if (isDone) return verification;
    options.onProgress(verification.verifiedBytes);
    const { clusterId, generation, pointId } = verification.point;
    target = { clusterId: `${clusterId}/${generation}`, name: pointId, allowPartial: target.allowPartial };
  }
}

export async function changeBackup(client: AdminClient, change: BackupChange): Promise<AlteredBackup> {
  const response = await sendChangeIfSupported(client, alterBackup, {
    operation: ALTER_OPERATIONS[change.operation],
    target: wireTarget(change.target),
    name: change.name ?? "",
    topic: change.topic ?? null,
    pins: change.pins ?? [],
    generations: change.generations ?? [],
    isForced: change.isForced === true,
    validateOnly: change.validateOnly === true,
    timeoutMs: ADMIN_TIMEOUT_MS,
  });
  return await checked(client, response);
}
