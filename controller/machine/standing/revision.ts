import { type BrokerId, NO_BROKER } from "#base/ids.ts";
import { isDeclaredLost, isEligible, isSurplus, isTorn, isUncompared } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { moveThrottleOf } from "#contract/throttles.ts";
import { damageOfReplicas } from "../damage.ts";
import { withCurrentLossCheck } from "../log-comparison/current-loss-check.ts";

/** The draft without the standings and optional fields that no longer apply. @param before  the committed row. */
export function withCurrentStandings(before: PartitionRow, draft: PartitionRow): PartitionRow {
  const declared = withCurrentDeclarations(draft);
  return tidied(withCurrentLossCheck(before, withCurrentMove(withCurrentComparison(declared))));
}

/** Omits the fields of moves that do not apply to the row's assignment. */
function withCurrentMove(row: PartitionRow): PartitionRow {
  if (!("moveCause" in row || "moveThrottle" in row || "substitutes" in row || "surplus" in row)) return row;
  const {
    moveCause,
    moveThrottle: _,
    substitutes: listed = [],
    surplus: _surplus,
    surplusEpoch: _epoch,
    ...rest
  } = row;
  const surplus = [...row.removing, ...(row.awaitsSync === true ? row.removed : [])].filter((id) => isSurplus(row, id));
  const moveThrottle = moveThrottleOf(row);
  const isTarget = (broker: BrokerId): boolean => row.replicas.includes(broker) && !row.removing.includes(broker);
  const substitutes = listed.filter(({ broker, replaces }) => isTarget(broker) && !isTarget(replaces));
  return {
    ...rest,
    ...(moveCause === undefined || row.adding.length + row.removing.length === 0 ? {} : { moveCause }),
    ...(moveThrottle === undefined ? {} : { moveThrottle }),
    ...(substitutes.length === 0 ? {} : { substitutes }),
    ...(surplus.length === 0 ? {} : { surplus }),
  };
}

/** Omits the fields of log comparison that do not apply to the row's leader and members. */
function withCurrentComparison(row: PartitionRow): PartitionRow {
  const hasDoubt = "uncompared" in row || "torn" in row;
  if (!(hasDoubt || "missingEnd" in row || "missedDeletion" in row || "knownLoss" in row)) return row;
  const { uncompared: _, torn: _torn, missingEnd, missedDeletion, knownLoss, ...rest } = row;
  const uncompared = row.replicas.filter((broker) => isEligible(row, broker) && isUncompared(row, broker));
  const torn = uncompared.filter((broker) => isTorn(row, broker));
  return {
    ...rest,
    ...(uncompared.length === 0 ? {} : { uncompared }),
    ...(torn.length === 0 ? {} : { torn }),
    ...(missingEnd === undefined || row.leader !== NO_BROKER ? {} : { missingEnd }),
    // The draft still has the old leader epoch, while an election's `missedDeletion` already has the new one.
    ...(missedDeletion !== undefined && missedDeletion.leaderEpoch >= row.leaderEpoch ? { missedDeletion } : {}),
    ...(knownLoss !== undefined && knownLoss.lossyEpoch === row.lossyEpoch ? { knownLoss } : {}),
  };
}

/** Omits the empty optional fields, so that the rows of healthy partitions share one shape. */
function tidied(row: PartitionRow): PartitionRow {
  const mayWait = "awaitsStore" in row || "awaitsRestore" in row;
  if (!("damaged" in row || "lossyEpoch" in row || "incomplete" in row || mayWait)) return row;
  const { damaged: _, lossyEpoch, incomplete: listed, awaitsStore, awaitsRestore, ...rest } = row;
  const damaged = damageOfReplicas(row);
  // An offline row keeps every entry, so that a recovered row stays recognizable when a disk is replaced.
  const incomplete = (row.leader === NO_BROKER ? row.replicas : row.lost).filter((broker) => listed?.includes(broker));
  return {
    ...rest,
    ...(damaged === undefined ? {} : { damaged }),
    ...(lossyEpoch === undefined ? {} : { lossyEpoch }),
    ...(incomplete.length === 0 ? {} : { incomplete }),
    ...(awaitsStore === undefined ? {} : { awaitsStore }),
    ...(awaitsRestore === undefined ? {} : { awaitsRestore }),
  };
}

/** `next` without the declarations that have ended, so that a later change of the ISR cannot revive one. */
function withCurrentDeclarations(next: PartitionRow): PartitionRow {
  if (!("declaredLost" in next)) return next;
  const { declaredLost: listed = [], ...rest } = next;
  const declaredLost = listed.filter((broker) => isDeclaredLost(next, broker));
  return declaredLost.length === 0 ? rest : { ...rest, declaredLost };
}

/** A controller before version 0.5.0 may have assigned the partition to a broker that `surplus` still lists. */
export function withoutStaleSurplus(row: PartitionRow): PartitionRow {
  if (row.surplus === undefined || row.surplusEpoch === row.partitionEpoch) return row;
  const { surplus: _surplus, surplusEpoch: _epoch, ...rest } = row;
  return rest;
}
