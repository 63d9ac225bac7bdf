import type { ReportedConflict } from "#contract/log-conflict.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { type Decision, decided } from "../decision.ts";
import { settleMembership } from "../elr.ts";
import type { Event } from "../events.ts";
import { canReportEnd } from "../offline-partitions.ts";
import { nextLeaderEpoch, revised } from "../partition-election.ts";
import { partitionOf, type State } from "../state.ts";

/** The leader has compared its log with that of a follower which has other records (docs/adr/0043). */
export function decideConflictChecked(state: State, event: Extract<Event, { kind: "conflictChecked" }>): Decision {
  const { broker, conflict, verdict } = event;
  const row = partitionOf(state, conflict);
  if (row === null || row.leader !== broker || row.leaderEpoch !== conflict.leaderEpoch) return decided([]);
  if (verdict === "resigned") {
    const next = afterResignation(state, row, conflict);
    return decided([{ kind: "partition", row: next }], { kind: "moved", isMoved: next.leader !== broker });
  }
  // Records that an earlier lossy election discarded are already counted.
  const isNewLoss = verdict === "superseded" && conflict.isCommitted && (row.lossyEpoch ?? -1) <= conflict.lastEpoch;
  const next = isNewLoss ? revised(row, { lossyEpoch: row.leaderEpoch }) : row;
  return decided(next === row ? [] : [{ kind: "partition", row: next }], { kind: "truncate" });
}

/**
 * The follower leads, unless its log may have changed since its report: then the old leader starts a new epoch. The
 * other eligible replicas may lack committed records, but they have the rest, so log comparison still waits for them.
 */
function afterResignation(
  state: State,
  row: PartitionRow,
  { follower, followerEpoch }: ReportedConflict,
): PartitionRow {
  const leaderEpoch = nextLeaderEpoch(row);
  const isUnchanged =
    row.replicas.includes(follower) &&
    canReportEnd(state, row, follower) &&
    state.brokers.get(follower)?.epoch === followerEpoch;
  if (!isUnchanged) return revised(row, { leaderEpoch });
  const notWhole = row.replicas.filter((replica) => replica !== follower);
  return revised(row, {
    leader: follower,
    leaderEpoch,
    synced: false,
    ...settleMembership(row, { isr: [follower], notWhole }),
  });
}
