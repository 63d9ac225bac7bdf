import type { ReplicaMirror } from "./replica-mirror.ts";

/**
 * Transactions of which a replica's files have records below `end` and no marker: the first offset of each by its
 * producer's id.
 */
export function openTransactions(mirror: ReplicaMirror, end: number): ReadonlyMap<number, number> {
  const open = new Map<number, number>();
  for (const { baseOffset, producerId, isTransactional, isControl } of mirror.batches) {
    if (baseOffset >= end) break;
    if (isControl) open.delete(producerId);
    else if (isTransactional && !open.has(producerId)) open.set(producerId, baseOffset);
  }
  return open;
}
