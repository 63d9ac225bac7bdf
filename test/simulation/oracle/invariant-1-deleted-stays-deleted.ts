import type { Facts, PartitionFacts } from "./facts.ts";
import type { Invariant } from "./invariant.ts";

/**
 * Records whose deletion was confirmed are shown by no later leader. Auditors look at the end, when nobody reads from
 * one that was left behind any more.
 */
export function deletedStaysDeleted(facts: Facts): Invariant {
  return {
    read(partition, { reader, fetchOffset }, batches) {
      const { confirmedDeletedTo: deletedTo, hasLost, unclean, name } = partition;
      if (!reader.startsWith("auditor") || fetchOffset >= deletedTo || batches.length === 0) return;
      // One elected uncleanly was never asked to delete anything.
      if (hasLost || unclean !== null) return;
      facts.fail(1, `${name}: ${reader} is shown records at ${fetchOffset}; all below ${deletedTo} were deleted`);
    },
  };
}

/** A client was told that the records below `offset` are deleted, so some broker's files must already hide them. */
export function confirmDeletion(facts: Facts, partition: PartitionFacts, offset: number): void {
  partition.confirmedDeletedTo = Math.max(partition.confirmedDeletedTo, offset);
  const isStored =
    partition.storedLogStart >= offset || partition.mirrors.values().some(({ start }) => start >= offset);
  if (!isStored) facts.fail(1, `${partition.name}: the deletion below ${offset} was confirmed before it was stored`);
}
