import { type BrokerId, NO_BROKER, type PartitionIndex, type TopicId } from "#base/ids.ts";
import { compactRow, NO_BROKERS } from "#contract/packed-partitions.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { isAlive, type State } from "../state.ts";
import { firstEpochs } from "./epochs.ts";
import { hasGrounds } from "./grounds.ts";
import { chooseFirstLeader } from "./leader.ts";

export interface NewPartition {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly replicas: readonly BrokerId[];
  readonly minIsr: number;
  /** Present if the partition is restored: the highest leader epoch in its source. */
  readonly sourceEpochMax?: number | undefined;
}

/**
 * The first row of a partition. Nothing is committed yet, so every replica that is alive is in sync. If none is, all
 * are eligible, and the first one that comes back leads.
 */
export function firstRow(state: State, created: NewPartition): PartitionRow {
  const { topicId, partition, replicas, minIsr, sourceEpochMax } = created;
  const { leaderEpoch, partitionEpoch } = firstEpochs(sourceEpochMax);
  const isr = replicas.filter((broker) => isAlive(state, broker));
  const draft: PartitionRow = {
    topicId,
    partition,
    replicas,
    adding: NO_BROKERS,
    removing: NO_BROKERS,
    removed: NO_BROKERS,
    leader: NO_BROKER,
    leaderEpoch,
    partitionEpoch,
    isr,
    elr: isr.length === 0 ? replicas : NO_BROKERS,
    lost: NO_BROKERS,
    minIsr,
    synced: false,
  };
  const choice = chooseFirstLeader(state, draft);
  const row = compactRow(hasGrounds(state, {}, choice) ? choice.row : draft);
  return sourceEpochMax === undefined ? row : { ...row, awaitsRestore: true };
}
