import type { BrokerId } from "../base/ids.ts";
import { isDamaged } from "./partition-damage.ts";
import type { PartitionRow } from "./rows.ts";

/*
 * A broker's standing in a partition: its placement, its eligibility, and two doubts about its log. The standing is
 * derived from the row, and never stored. controller/machine/standing/ has the transitions.
 * A question that returns a boolean allocates nothing, so the produce path may ask it.
 */

/** A broker's place in the assignment (docs/adr/0011). */
export type Placement =
  | "assigned"
  | "adding"
  | "removing"
  /** A replica that no assignment lists, and that the partition cannot spare yet. */
  | "surplus"
  /** No longer a replica. The replicas have not synced their logs since the removal. */
  | "retained"
  /** No longer a replica, and the replicas have synced since. Only `keepReasonOf` permits the deletion of the copy. */
  | "released"
  | "none";

interface PlacementFacts {
  /** In the assignment that a cancellation of the reassignment restores. */
  readonly isOriginal: boolean;
  readonly isTarget: boolean;
  /** An election may have to wait for the broker while it is down. */
  readonly mayBeAwaited: boolean;
  readonly mayHaveCopy: boolean;
}

export const PLACEMENTS: Readonly<Record<Placement, PlacementFacts>> = {
  assigned: { isOriginal: true, isTarget: true, mayBeAwaited: true, mayHaveCopy: true },
  adding: { isOriginal: false, isTarget: true, mayBeAwaited: true, mayHaveCopy: true },
  removing: { isOriginal: true, isTarget: false, mayBeAwaited: true, mayHaveCopy: true },
  surplus: { isOriginal: false, isTarget: false, mayBeAwaited: true, mayHaveCopy: true },
  retained: { isOriginal: false, isTarget: false, mayBeAwaited: true, mayHaveCopy: true },
  released: { isOriginal: false, isTarget: false, mayBeAwaited: false, mayHaveCopy: true },
  none: { isOriginal: false, isTarget: false, mayBeAwaited: false, mayHaveCopy: false },
};

export function placementOf(row: PartitionRow, broker: BrokerId): Placement {
  if (row.replicas.includes(broker)) {
    if (row.removing.includes(broker)) return isSurplus(row, broker) ? "surplus" : "removing";
    return row.adding.includes(broker) ? "adding" : "assigned";
  }
  if (isRemoved(row, broker)) return isSurplus(row, broker) ? "retained" : "released";
  return "none";
}

/** What a broker's log is known to hold (docs/adr/0043). */
export type Eligibility =
  | "inSync"
  /** In the ELR: the replica left the ISR after the last commit. */
  | "eligible"
  /** The replica was in the ISR or ELR, and may have lost records that it had acknowledged. */
  | "lost"
  | "outOfSync"
  /** An administrator has given up the copy (docs/adr/0042). It must be set aside before the replica joins the ISR. */
  | "declaredLost";

interface EligibilityFacts {
  /** The log has every committed record, unless it is uncompared. */
  readonly isEligible: boolean;
  /** No record was committed without this replica. */
  readonly hasAckedAllCommits: boolean;
  /** The replica is outside the ISR, but was a member at the last commit. */
  readonly isLastMember: boolean;
}

export const ELIGIBILITIES: Readonly<Record<Eligibility, EligibilityFacts>> = {
  inSync: { isEligible: true, hasAckedAllCommits: true, isLastMember: false },
  eligible: { isEligible: true, hasAckedAllCommits: true, isLastMember: true },
  lost: { isEligible: false, hasAckedAllCommits: true, isLastMember: true },
  outOfSync: { isEligible: false, hasAckedAllCommits: false, isLastMember: false },
  declaredLost: { isEligible: false, hasAckedAllCommits: false, isLastMember: false },
};

export function eligibilityOf(row: PartitionRow, broker: BrokerId): Eligibility {
  if (row.isr.includes(broker)) return "inSync";
  if (row.elr.includes(broker)) return "eligible";
  if (row.lost.includes(broker)) return "lost";
  // An older controller keeps `declaredLost` but ignores it. If it has admitted the replica, the declaration has ended.
  return row.declaredLost?.includes(broker) === true && mayHaveCopy(row, broker) ? "declaredLost" : "outOfSync";
}

/**
 * The first doubt: the replica has crashed, and may have lost its log end unnoticed. A row that a controller before
 * version 0.3.0 has stored may list its leader.
 */
export const isUncompared = (row: PartitionRow, broker: BrokerId): boolean =>
  broker !== row.leader && row.uncompared?.includes(broker) === true;

/** An uncompared replica whose last write is torn. Damage to its last acknowledged records would look the same. */
export const isTorn = (row: PartitionRow, broker: BrokerId): boolean =>
  isUncompared(row, broker) && row.torn?.includes(broker) === true;

/** The second doubt: the replica may lack records of any age, and not only those of its page cache. */
export const isIncomplete = (row: PartitionRow, broker: BrokerId): boolean => row.incomplete?.includes(broker) === true;

/* Who may lead? */

export const isEligible = (row: PartitionRow, broker: BrokerId): boolean =>
  ELIGIBILITIES[eligibilityOf(row, broker)].isEligible;

/** Whether the replica may be elected without a log comparison. */
export const mayLead = (row: PartitionRow, broker: BrokerId): boolean =>
  isEligible(row, broker) && !isUncompared(row, broker);

/** Whether the replica is known to have every committed record, and can read all of them. */
export const isIntactHolder = (row: PartitionRow, broker: BrokerId): boolean =>
  mayLead(row, broker) && !isDamaged(row, broker);

/** Whether any replica is uncompared. */
export const awaitsComparison = (row: PartitionRow): boolean => row.uncompared !== undefined;

/* Whose log counts in a log comparison? */

export const hasAckedAllCommits = (row: PartitionRow, broker: BrokerId): boolean =>
  ELIGIBILITIES[eligibilityOf(row, broker)].hasAckedAllCommits;

export const isLastMember = (row: PartitionRow, broker: BrokerId): boolean =>
  ELIGIBILITIES[eligibilityOf(row, broker)].isLastMember;

export const hasLastMembers = (row: PartitionRow): boolean => row.elr.length + row.lost.length > 0;

export const lastMembersOf = (row: PartitionRow): BrokerId[] => [...row.elr, ...row.lost];

/** Kafka's name for the last members that are no longer eligible (KIP-966). */
export const lastKnownElrOf = (row: PartitionRow): readonly BrokerId[] => row.lost;

/** A member that may have lost records, or its whole disk, cannot confirm a candidate's log end. */
const canMembersConfirmEnd = (row: PartitionRow): boolean => row.lost.length === 0;

/** Which of the records that it once stored the replica may lack, according to the faults that were reported. */
export function suspectedLossOf(row: PartitionRow, broker: BrokerId): "none" | "pageCache" | "any" {
  if (isIncomplete(row, broker) || isDamaged(row, broker)) return "any";
  return eligibilityOf(row, broker) === "lost" ? "pageCache" : "none";
}

export const isDeclaredLost = (row: PartitionRow | undefined, broker: BrokerId): boolean =>
  row?.declaredLost !== undefined && eligibilityOf(row, broker) === "declaredLost";

/* Who is awaited? */

export const mayBeAwaited = (row: PartitionRow, broker: BrokerId): boolean =>
  PLACEMENTS[placementOf(row, broker)].mayBeAwaited;

/**
 * The replicas that a partition without ISR and ELR cannot do without: the last members. If each of them has an empty
 * or damaged disk, it needs all replicas: one that left the ISR earlier may have the only copy of older records.
 */
export const awaitedReplicas = (row: PartitionRow): readonly BrokerId[] =>
  row.lost.every((broker) => isIncomplete(row, broker)) ? row.replicas : row.lost;

/** The replicas whose logs a clean election compares. @param row  has an ISR or ELR. */
export function comparedReplicas(row: PartitionRow): readonly BrokerId[] {
  const eligible = [...row.isr, ...row.elr];
  const areEnough = canMembersConfirmEnd(row) && eligible.length >= row.minIsr;
  return areEnough ? eligible : row.replicas.filter((broker) => !isDeclaredLost(row, broker));
}

/* Who has a copy, and whose copy can be spared? */

export const mayHaveCopy = (row: PartitionRow, broker: BrokerId): boolean =>
  PLACEMENTS[placementOf(row, broker)].mayHaveCopy;

export const brokersWithCopies = (row: PartitionRow): BrokerId[] => [...row.replicas, ...row.removed];

/** The brokers whose copies may have records that a skip would discard, in ascending order. */
export const copyHolders = (row: PartitionRow): BrokerId[] =>
  brokersWithCopies(row)
    .filter((broker) => !isDeclaredLost(row, broker))
    .sort((a, b) => a - b);

/** `surplus` or `retained`: the partition needs the copy, although no assignment lists it. */
export const isSurplus = (row: Pick<PartitionRow, "surplus">, broker: BrokerId): boolean =>
  row.surplus?.includes(broker) === true;

export const hasSurplus = (row: PartitionRow): boolean => row.surplus !== undefined;

/** `retained` or `released`: the broker must delete its copy once the partition can spare it, and confirm that. */
export const isRemoved = (row: PartitionRow | undefined, broker: BrokerId): boolean =>
  row?.removed.includes(broker) === true;

export const removedBrokersOf = (row: PartitionRow): readonly BrokerId[] => row.removed;

export const hasRemovedCopies = (row: PartitionRow): boolean => row.removed.length > 0;

/** Whether min ISR intact in-sync replicas remain without these brokers. */
export function canSpare(row: PartitionRow, brokers: readonly BrokerId[]): boolean {
  let holderCount = 0;
  for (const member of row.isr) if (!brokers.includes(member) && isIntactHolder(row, member)) holderCount++;
  return holderCount >= row.minIsr;
}
