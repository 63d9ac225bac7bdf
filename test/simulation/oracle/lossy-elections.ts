import type { PartitionFacts } from "./facts.ts";
import type { ProducerSession } from "./record-meaning.ts";

/* Limits the consequences of a loss to the records that it has hit. The ledger judges the loss itself. */

/** An election whose leader may lack committed records, including records that no client was told of. */
export interface LossyElection {
  readonly leaderEpoch: number;
  readonly atMs: number;
  /** The records below this offset have survived. */
  readonly keptTo: number;
  /** The leader must know the confirmed deletions below this offset. */
  readonly keptDeletionsTo: number;
}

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
