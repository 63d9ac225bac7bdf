import type { LossyElection, PartitionFacts } from "./facts.ts";
import type { ProducerSession } from "./record-meaning.ts";

/* Limits the consequences of a loss to the records that it has hit. The ledger judges the loss itself. */

/** Must be called after the committed records that the leader lacks were discarded. */
export function noteLossyElection(partition: PartitionFacts, of: { atMs: number; knowsDeletions: boolean }): void {
  const { committed, leaderEnd, adoptableTo, row } = partition;
  const keptTo = Math.min(committed.findLastIndex((id) => id !== undefined) + 1, Math.max(leaderEnd, adoptableTo));
  const keptDeletionsTo = of.knowsDeletions ? Math.min(keptTo, leaderEnd) : 0;
  const leaderEpoch = row?.leaderEpoch ?? -1;
  partition.lossyElections.push({ leaderEpoch, atMs: of.atMs, leaderEnd, keptTo, keptDeletionsTo });
}

export const lossyElectionsAfter = ({ lossyElections }: PartitionFacts, leaderEpoch: number): LossyElection[] =>
  lossyElections.filter((election) => election.leaderEpoch > leaderEpoch);

export const mayBeLost = (partition: PartitionFacts, record: { offset: number; leaderEpoch: number }): boolean =>
  partition.hasLost && lossyElectionsAfter(partition, record.leaderEpoch).some(({ keptTo }) => keptTo <= record.offset);

/** A mirror fills a gap of its source with an empty batch. An election can truncate that batch and lose no record. */
export function isTruncatedSourceGap(partition: PartitionFacts, at: { offset: number; leaderEpoch: number }): boolean {
  if (partition.sourceGaps?.has(at.offset) !== true) return false;
  return lossyElectionsAfter(partition, at.leaderEpoch).some(({ leaderEnd }) => leaderEnd <= at.offset);
}

/** Whether a loss may have left a gap before this batch. A committed batch of its session closes all earlier gaps. */
export function mayHaveSequenceGap(
  partition: PartitionFacts,
  batch: ProducerSession & { readonly baseSequence: number },
): boolean {
  const { ledger } = partition;
  let [lastLost, lastKept] = [-1, -1];
  for (const record of ledger.written()) {
    const { producerId, producerEpoch, baseSequence } = record;
    if (producerId !== batch.producerId || producerEpoch !== batch.producerEpoch) continue;
    if (mayBeLost(partition, record)) lastLost = Math.max(lastLost, baseSequence);
    else if (baseSequence < batch.baseSequence && ledger.entries.has(record)) {
      lastKept = Math.max(lastKept, baseSequence);
    }
  }
  return lastLost > lastKept;
}
