import type { BackupStatus } from "#contract/backup.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import {
  DESCRIBE_OPERATIONS,
  type DescribeBackupRequest,
  type DescribeBackupResponse,
  describeBackup,
} from "#protocol/apis/32006-describe-backup.ts";
import { type Call, type Handler, handler } from "../handler.ts";
import { DONE, invalid, knowsBackup, restoreTargetOf, withBackupAdmin } from "../shared/backup-calls.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";

/*
 * DescribeBackup: 0, at any broker. It requires DESCRIBE on the cluster. The status comes from the controller; the
 * other operations read the object store.
 */

type Result = Omit<DescribeBackupResponse, "throttleTimeMs">;

function statusOf({ settings, waiting, conflict, progress }: BackupStatus): Result["status"] {
  const failure = progress?.failure ?? progress?.verificationFailure ?? progress?.expiryFailure;
  return {
    ...settings,
    window: progress?.window ?? null,
    ageMs: Math.round(progress?.ageMs ?? -1),
    problem: (waiting ?? failure ?? conflict)?.message ?? null,
  };
}

async function status(broker: BrokerContext, timeoutMs: number): Promise<Result> {
  // Every console asks, so a cluster without backup and restore responds while its controller is down.
  if (broker.image.backup === null && broker.image.restore === null) return DONE;
  const response = await askController(broker, { kind: "describeBackup" }, timeoutMs);
  if (response.kind === "failed") return response;
  const { backup, restore } = response;
  return { ...DONE, status: backup && statusOf(backup), restore };
}

async function resultOf(request: DescribeBackupRequest, broker: BrokerContext): Promise<Result> {
  const { operation, isQuick, timeoutMs } = request;
  const limits = { timeoutMs, isChange: false };
  switch (operation) {
    case DESCRIBE_OPERATIONS.status:
      return await status(broker, timeoutMs);
    case DESCRIBE_OPERATIONS.list:
      return await withBackupAdmin(broker, limits, async (admin) => ({ backups: await admin.list() }));
    case DESCRIBE_OPERATIONS.verify:
      return await withBackupAdmin(broker, limits, (admin) => admin.verify(restoreTargetOf(request.target), isQuick));
    default:
      return invalid(`the operation ${operation} is unknown`);
  }
}

async function describe(
  request: DescribeBackupRequest,
  call: Call<DescribeBackupResponse>,
  broker: BrokerContext,
): Promise<void> {
  call.answer({ throttleTimeMs: 0, ...(clusterDenial(call, "DESCRIBE") ?? (await resultOf(request, broker))) });
}

export const describeBackupHandler: Handler = {
  ...handler(describeBackup, { served: { min: 0, max: 0 } }, describe),
  isListed: knowsBackup,
};
