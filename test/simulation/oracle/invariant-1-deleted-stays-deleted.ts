import type { Facts, PartitionFacts } from "./facts.ts";
import type { Invariant, RowChange } from "./invariant.ts";
import { lossyElectionsAfter } from "./lossy-elections.ts";

/**
 * Records whose deletion was confirmed are shown by no later leader. Auditors look at the end, when nobody reads from
 * one that was left behind any more.
 */
export function deletedStaysDeleted(facts: Facts): Invariant {
  return {
    read(partition, { reader, fetchOffset }, batches) {
      if (!reader.startsWith("auditor") || batches.length === 0) return;
      const [{ name }, deletedTo] = [partition, confirmedLogStart(partition)];
      if (fetchOffset >= deletedTo) return;
      facts.fail(1, `${name}: ${reader} is shown records at ${fetchOffset}; all below ${deletedTo} were deleted`);
    },
  };
}

/** A loss undoes an earlier deletion where its offsets are used again, or if the elected replica has missed it. */
export function confirmedLogStart(partition: PartitionFacts): number {
  const mayBeUndone = partition.hasLost || partition.unclean !== null;
  const starts = partition.confirmedDeletions.map(({ offset, leaderEpoch }) => {
    const elections = mayBeUndone ? lossyElectionsAfter(partition, leaderEpoch) : [];
    return Math.min(offset, ...elections.map(({ keptDeletionsTo }) => keptDeletionsTo));
  });
  return Math.max(0, ...starts);
}

/** Whether the new leader is a last in-sync replica with an intact disk. No deletion was confirmed without it. */
export function knowsDeletions(facts: Facts, { partition, before, after: { leader } }: RowChange): boolean {
  if (before === null || facts.damagedBrokers.has(leader) || partition.damage.has(leader)) return false;
  return [...before.isr, ...before.elr, ...before.lost].includes(leader) && !before.incomplete?.includes(leader);
}

/** A client was told that the records below `offset` are deleted, so some broker's files must already hide them. */
export function confirmDeletion(
  facts: Facts,
  partition: PartitionFacts,
  deletion: { offset: number; leaderEpoch: number },
): void {
  const { offset } = deletion;
  partition.confirmedDeletions.push(deletion);
  const isStored =
    partition.storedLogStart >= offset || partition.mirrors.values().some(({ start }) => start >= offset);
  if (!isStored) facts.fail(1, `${partition.name}: the deletion below ${offset} was confirmed before it was stored`);
}
