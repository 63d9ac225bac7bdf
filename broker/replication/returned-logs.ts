import type { BrokerId, LeaderEpoch } from "#base/ids.ts";
import type { LogTail } from "#contract/log-tail.ts";
import { pendingCheckOf } from "#contract/loss-check.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { RecordKeeper } from "./follower/record-keeper.ts";
import { epochBefore } from "./leader-epochs.ts";
import type { Replica } from "./replica.ts";

/*
 * The logs with which replicas have returned after lossy elections. A follower truncates and extends its log as soon as
 * it has a leader, so the controller's later query could not tell what the election has missed (docs/adr/0043).
 */
const returnedLogs = new WeakMap<Replica, { readonly leaderEpoch: LeaderEpoch; readonly tail: LogTail }>();

interface ReturningBroker {
  readonly me: BrokerId;
  readonly keeper: RecordKeeper;
}

/** Must precede `replica.applyRow(row)`. Not for a log that was created or reopened for this row. */
export function noteReturn(replica: Replica, row: PartitionRow, { me, keeper }: ReturningBroker): void {
  const check = pendingCheckOf(row);
  if (check === null || replica.leaderEpoch >= check.leaderEpoch) return;
  const { log, missingEnd, damageReport } = replica;
  const isIntact = missingEnd === undefined && damageReport.failure === undefined && log.damage.ranges.length === 0;
  if (!isIntact || !check.awaited.some(({ broker }) => broker === me)) return;
  const tail = {
    lastEpoch: epochBefore(log, log.logEnd),
    logEnd: log.logEnd,
    strandedEnd: keeper.pending.endOf(replica),
  };
  returnedLogs.set(replica, { leaderEpoch: check.leaderEpoch, tail });
}

/** Undefined unless the log was intact when the replica learned of the election that its row checks. */
export function returnedLogOf(replica: Replica): LogTail | undefined {
  const noted = returnedLogs.get(replica);
  return noted?.leaderEpoch === replica.rowOrNull?.lossCheck?.leaderEpoch ? noted?.tail : undefined;
}
