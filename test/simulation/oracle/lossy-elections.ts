import type { LossyElection, PartitionFacts } from "./facts.ts";
import type { ProducerSession } from "./record-meaning.ts";

/* Limits the consequences of a loss to the records that it has hit. The ledger judges the loss itself. */

/** Must be called after the committed records that the leader lacks were discarded. */
export function noteLossyElection(partition: PartitionFacts, of: { atMs: number; knowsDeletions: boolean }): void {
  const { committed, leaderEnd, adoptableTo, row } = partition;
  const keptTo = Math.min(committed.findLastIndex((id) => id !== undefined) + 1, Math.max(leaderEnd, adoptableTo));
  const keptDeletionsTo = of.knowsDeletions ? Math.min(keptTo, leaderEnd) : 0;
  partition.lossyElections.push({ leaderEpoch: row?.leaderEpoch ?? -1, atMs: of.atMs, keptTo, keptDeletionsTo });
}

export const lossyElectionsAfter = ({ lossyElections }: PartitionFacts, leaderEpoch: number): LossyElection[] =>
  lossyElections.filter((election) => election.leaderEpoch > leaderEpoch);

export const mayBeLost = (partition: PartitionFacts, record: { offset: number; leaderEpoch: number }): boolean =>
  partition.hasLost && lossyElectionsAfter(partition, record.leaderEpoch).some(({ keptTo }) => keptTo <= record.offset);

/** Whether a loss may have left a gap in the sequence numbers of a producer session. */
export const mayHaveSequenceGap = (
  partition: PartitionFacts,
  { producerId, producerEpoch }: ProducerSession,
): boolean =>
  partition.ledger
    .written()
    .some((one) => one.producerId === producerId && one.producerEpoch === producerEpoch && mayBeLost(partition, one));
