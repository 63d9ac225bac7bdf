import { within } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type DescribeBackupRequest, NO_TIME } from "#protocol/apis/32006-describe-backup.ts";

/* What the handlers of DescribeBackup and AlterBackup share. */

type BackupAdmin = NonNullable<NonNullable<BrokerContext["backup"]>["admin"]>;

export const DONE: Outcome = { errorCode: kafkaErrors.NONE, errorMessage: null };

/** A cluster that has never had an object store or a restore does not advertise these APIs. */
export const knowsBackup = ({ backup, image }: BrokerContext): boolean =>
  backup !== null || image.backup !== null || image.restore !== null;

export const invalid = (errorMessage: string): Outcome => ({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage });

export const restoreTargetOf = (target: DescribeBackupRequest["target"]): RestoreTarget => ({
  clusterId: target.clusterId ?? undefined,
  timeMs: target.timeMs === NO_TIME ? undefined : target.timeMs,
  name: target.name ?? undefined,
  allowPartial: target.allowPartial,
});

/** Runs `use` for at most `timeoutMs`, and turns its failure into an error code. */
export async function withBackupAdmin<Result extends object>(
  { backup, deadlines }: BrokerContext,
  { timeoutMs, isChange }: { timeoutMs: number; isChange: boolean },
  use: (admin: BackupAdmin) => Promise<Result>,
): Promise<Outcome & Partial<Result>> {
  const admin = backup?.admin ?? null;
  const failure = (outcome: Outcome): Outcome & Partial<Result> => outcome as Outcome & Partial<Result>;
  if (admin === null) return failure(invalid("the cluster has no object store, and therefore no backup"));
  const attempt = use(admin).then(
    (result) => ({ ...DONE, ...result }),
    (error: unknown) => failure(admin.outcomeOf(error)),
  );
  const consequence = isChange ? "; the change may still be applied" : "";
  const errorMessage = `the object store or the controller has not responded in time${consequence}`;
  const timedOut = { errorCode: kafkaErrors.REQUEST_TIMED_OUT, errorMessage };
  return (await within(deadlines, Math.max(0, timeoutMs), attempt)) ?? failure(timedOut);
}
