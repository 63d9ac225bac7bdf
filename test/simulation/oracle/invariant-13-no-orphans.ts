import type { Facts, PartitionFacts } from "./facts.ts";
import { openTransactions } from "./open-transactions.ts";

/** The oldest open transaction of a partition, by the files of its leader. */
export interface OpenTransaction {
  readonly partition: PartitionFacts;
  readonly producerId: number;
  readonly firstOffset: number;
  readonly sinceMs: number;
}

export function* transactionsLeftOpen(facts: Facts): Generator<OpenTransaction> {
  for (const partition of facts.partitions.values()) {
    const mirror = partition.mirrors.get(partition.row?.leader ?? -1);
    if (partition.isDeleted || mirror === undefined) continue;
    for (const [producerId, firstOffset] of openTransactions(mirror, mirror.end)) {
      yield { partition, producerId, firstOffset, sinceMs: (partition.writtenAtUs[firstOffset] ?? 0) / 1000 };
    }
  }
}

/**
 * No partition has a transaction open that its coordinator does not know: the coordinator would end it after its
 * time-out. Looked at once all faults are over, `sinceMs`.
 */
export function checkNoOrphans(facts: Facts, { sinceMs, limitMs }: { sinceMs: number; limitMs: number }): void {
  for (const open of transactionsLeftOpen(facts)) {
    const ageMs = Math.round(facts.nowMs - Math.max(sinceMs, open.sinceMs));
    if (ageMs < limitMs) continue;
    const what = `a transaction of producer ${open.producerId} is open since offset ${open.firstOffset}`;
    return facts.fail(13, `${open.partition.name}: ${what}, and nobody has ended it for ${ageMs} ms`);
  }
}
