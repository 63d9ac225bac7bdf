import { possibleLoss } from "#contract/loss-check.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { Intent } from "../next-row/intent.ts";
import { changesBetween, nextRow, rowChanges } from "../next-row/next-row.ts";
import { canReportEnd } from "../offline-partitions.ts";
import { withIncomplete } from "../standing/transitions.ts";
import { hasLeader, isAlive, partitionOf, type State } from "../state.ts";

type Checked = Extract<Event, { kind: "conflictChecked" }>;

/** The leader has compared its log with that of a follower which has other records (docs/adr/0043). */
export function decideConflictChecked(state: State, event: Checked): Decision {
  const { broker, conflict, verdict } = event;
  const row = partitionOf(state, conflict);
  if (row === null || row.leader !== broker || row.leaderEpoch !== conflict.leaderEpoch) return decided([]);
  if (verdict === "resigned") {
    const intent = intentAfterResignation(state, row, event);
    const next = nextRow(state, row, intent);
    const isRejected = intent.election?.kind === "conflict" && !hasLeader(next);
    return decided(changesBetween(row, next), { kind: "moved", isMoved: next.leader !== broker && !isRejected });
  }
  // Records that an earlier lossy election discarded are already counted.
  const isLoss = verdict === "superseded" && conflict.isCommitted;
  const isNewLoss = isLoss && (row.lossyEpoch ?? -1) <= conflict.lastEpoch;
  const lossyEpoch = isNewLoss ? row.leaderEpoch : row.lossyEpoch;
  // A replica that the election did not wait for may have committed records too.
  const isDisproved = isLoss && row.lossCheck !== undefined && row.lossCheck.result !== "possible";
  const lossCheck = isDisproved ? possibleLoss(lossyEpoch ?? row.leaderEpoch) : row.lossCheck;
  const changes = isLoss ? rowChanges(state, row, { draft: { ...row, lossyEpoch, lossCheck } }) : [];
  return decided(changes, { kind: "truncate" });
}

/**
 * The follower leads, unless its log may have changed since its report: then the old leader starts a new epoch. The
 * replicas that lose their eligibility may lack committed records, but they have the rest, so log comparison still
 * waits for them.
 */
function intentAfterResignation(state: State, row: PartitionRow, report: Checked): Intent {
  const { broker, followers } = report;
  const { follower, followerEpoch, isCommitted } = report.conflict;
  const isUnchanged =
    row.replicas.includes(follower) &&
    canReportEnd(state, row, follower) &&
    state.brokers.get(follower)?.epoch === followerEpoch;
  if (!isUnchanged) return { startsLeaderEpoch: true };
  // A follower that was out of sync has more than the leader, but eligible replicas may have more still.
  const eligible = [...row.isr, ...row.elr];
  const uncompared = eligible.includes(follower)
    ? []
    : eligible.filter((id) => id !== broker && !followers.includes(id));
  const notWhole = row.replicas.filter((id) => id !== follower && !uncompared.includes(id));
  const draft = isCommitted ? withIncomplete(row, [broker, ...followers]) : row;
  if (isCommitted && uncompared.length > 0) {
    // The leader has lost committed records, so it is treated as if its recovery had noticed that.
    return { draft, membership: { isr: row.isr, notWhole }, election: { kind: "members" } };
  }
  // This also happens without damage, so the partition waits for no broker that is down. The follower cannot commit
  // before the others in its ISR have compared their logs.
  const isr = [follower, ...uncompared.filter((id) => isAlive(state, id))];
  return { draft, election: { kind: "conflict", report, membership: { isr, notWhole } }, startsLeaderEpoch: true };
}
