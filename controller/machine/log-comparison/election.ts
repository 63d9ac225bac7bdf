import { type BrokerId, FIRST_OFFSET, higherOffset, type LeaderEpoch, lowerOffset, type Offset } from "#base/ids.ts";
import { leaderDeletedEnd } from "#base/log-prefix.ts";
import { anyLossBefore, bothLosses, type KnownLoss, lossOf } from "#contract/known-loss.ts";
import { committedEpochOf } from "#contract/log-tail.ts";
import { isLastMember } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { nextLeaderEpoch } from "../next-row/epochs.ts";
import { settleMembership } from "../standing/elr.ts";
import { withCompared, withComparedMembers, withoutLastMembers } from "../standing/transitions.ts";
import { isShuttingDown, type State } from "../state.ts";
import { continuesEmptied, isCurrent, isLastIsrKnown } from "./best-log.ts";
import { type Findings, omitsStrandedBatches } from "./findings.ts";
import { compareEnds, epochsOf, provenDeletedEnd } from "./log-order.ts";
import { checkOfElection } from "./loss-check.ts";

/** Whether an ELR member has reported its log, and nothing casts doubt on the best log. Any other election is lossy. */
export const isCleanElection = (findings: Findings): boolean =>
  findings.wait.reason === "UncleanShutdown" && findings.wait.brokers.length === 0 && !omitsStrandedBatches(findings);

/** What follows from electing `best`: the membership, the record of a possible loss, and a deletion that it missed. */
export function rowAfterComparison(state: State, findings: Findings, best: ReplicaEnd): PartitionRow {
  const { row, ends, wait } = findings;
  const equal = ends.filter((end) => compareEnds(end, best) === 0).map(({ broker }) => broker);
  const winner = { leader: best.broker, equal, short: shortMembers(findings, best) };
  const led = wait.reason === "UncleanShutdown" ? afterCrash(state, findings, winner) : afterLoss(findings, winner);
  const leaderEpoch = nextLeaderEpoch(row);
  const next = isCleanElection(findings)
    ? led
    : {
        ...led,
        lossyEpoch: leaderEpoch,
        knownLoss: lossAfterElection(row, best, leaderEpoch),
        lossCheck: checkOfElection(state, findings, { best, leaderEpoch }),
      };
  const logStart = lowerOffset(deletedEndOf(findings, best), best.logEnd);
  if (logStart <= (best.logStart ?? FIRST_OFFSET)) return next;
  return { ...next, missedDeletion: { leaderEpoch, logStart } };
}

function lossAfterElection(row: PartitionRow, best: ReplicaEnd, lossyEpoch: LeaderEpoch): KnownLoss {
  // Recovered metadata may not know of an earlier loss.
  if (best.highWatermark === undefined || !isLastIsrKnown(row)) return anyLossBefore(lossyEpoch);
  const { epoch, endOffset } = epochsOf(best)[0]!;
  // Before the first loss, an offset identifies a committed record, so all of them below a log start were deleted.
  if (committedEpochOf(best) === null && row.lossyEpoch === undefined) {
    return { lossyEpoch, keptEpoch: row.leaderEpoch, keptEnd: best.logStart ?? FIRST_OFFSET };
  }
  // A log has every committed record before its last committed one, unless an earlier election has lost that record.
  if (!isCurrent(row, best) && epoch > lossOf(row).keptEpoch) return anyLossBefore(lossyEpoch);
  return bothLosses(lossOf(row), { lossyEpoch, keptEpoch: epoch, keptEnd: endOffset });
}

interface Winner {
  readonly leader: BrokerId;
  /** The replicas that have the leader's log, including the leader. */
  readonly equal: readonly BrokerId[];
  /** The ELR members that may lack records below the leader's high watermark. */
  readonly short: readonly BrokerId[];
}

/** A leader that has missed a lossy election restores the committed records that the election discarded. */
function shortMembers({ row, ends }: Findings, best: ReplicaEnd): readonly BrokerId[] {
  if (row.elr.includes(best.broker) || isCurrent(row, best)) return [];
  const logEndOf = (id: BrokerId): Offset => ends.find(({ broker }) => broker === id)?.logEnd ?? FIRST_OFFSET;
  return row.elr.filter((id) => logEndOf(id) < (best.highWatermark ?? FIRST_OFFSET));
}

/** An absent member stays eligible until the ISR reaches minIsr, because nothing is committed without it until then. */
function afterCrash(state: State, findings: Findings, { leader, equal, short }: Winner): PartitionRow {
  const { row } = findings;
  // A leader that has yet to consult the object store may extend its log.
  const isFinal = isCleanElection(findings) && row.awaitsStore !== true && row.awaitsRestore !== true;
  const inSync = isFinal ? equal.filter((broker) => row.elr.includes(broker) && !isShuttingDown(state, broker)) : [];
  const compared = { ...withCompared(row, equal), synced: row.synced && row.elr.includes(leader) };
  return { ...compared, ...settleMembership(compared, { isr: [leader, ...inSync], notWhole: short }) };
}

/**
 * The new leader's disk may fail too. Until minIsr is reached, an equal log has every committed record, and the next
 * comparison needs the other members again.
 */
function afterLoss({ row, ends }: Findings, { leader, equal }: Winner): PartitionRow {
  const led = { ...withoutLastMembers(row), isr: [leader], synced: false };
  if (row.minIsr === 1) return led;
  const others = row.replicas.filter(
    (id) => isLastMember(row, id) && id !== leader && ends.some(({ broker }) => broker === id),
  );
  return withComparedMembers(led, {
    equal: others.filter((broker) => equal.includes(broker)),
    different: isLastIsrKnown(row) ? others.filter((broker) => !equal.includes(broker)) : [],
  });
}

/**
 * Another replica's log start may date from before a lossy election, which has reused the offsets. So it applies only
 * if it is the current log start of a member, or as far as the winner has the very records that were deleted.
 */
function deletedEndOf(findings: Findings, best: ReplicaEnd): Offset {
  const { row, ends } = findings;
  const isCurrentMember = (end: ReplicaEnd): boolean =>
    isLastMember(row, end.broker) && (isCurrent(row, end) || (isLastIsrKnown(row) && continuesEmptied(row, best, end)));
  const logStarts = ends.filter(isCurrentMember).map(({ logStart = FIRST_OFFSET }) => logStart);
  // Without a lossy election, the members have every confirmed deletion.
  const mayHaveLoss = row.lossyEpoch !== undefined || !isCleanElection(findings);
  const provenEnds = mayHaveLoss ? ends.map((end) => adoptableEnd(row, best, end)) : [];
  return [...logStarts, ...provenEnds].reduce(higherOffset, FIRST_OFFSET);
}

/** The own retention of a follower that was out of sync may have had an outdated config, so it does not count. */
function adoptableEnd(row: PartitionRow, best: ReplicaEnd, end: ReplicaEnd): Offset {
  const provenEnd = provenDeletedEnd(best, { by: end });
  const wasInSync = isLastIsrKnown(row) && isLastMember(row, end.broker);
  return wasInSync ? provenEnd : lowerOffset(provenEnd, leaderDeletedEnd(end.lastDeleted));
}
