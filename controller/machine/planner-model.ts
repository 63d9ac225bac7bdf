import type { BrokerId } from "#base/ids.ts";
import { isAvailableBroker } from "#contract/demoted-replicas.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import type {
  ClusterModel,
  PartitionLoad,
  PlannerBroker,
  PlannerPartition,
  Planning,
  TopicModel,
} from "#planner/model.ts";
import { type Growth, replicasMaxOf } from "./partition-memory.ts";
import { isReassigning, targetOf } from "./reassignment.ts";
import { type BrokerRecord, hasLeader, type State } from "./state.ts";

const STEP_PARTITIONS = 256;

export interface RowPartition extends PlannerPartition {
  readonly row: PartitionRow;
}

export interface ModelOptions {
  readonly partitionLoad?: ((row: PartitionRow) => PartitionLoad | undefined) | undefined;
  readonly brokerLoad?: ((id: BrokerId) => Pick<PlannerBroker, "disk"> | undefined) | undefined;
  /** A broker that has paused its copies for lack of disk space gets no further replicas. */
  readonly isCopyPaused?: ((id: BrokerId) => boolean) | undefined;
  /** Partitions that are being reassigned or have no leader are always immovable. */
  readonly isImmovable?: ((topic: TopicRow, row: PartitionRow) => boolean) | undefined;
}

/** The planner's view of the cluster, as it will be after the running reassignments. */
export function* modelOf(state: State, options: ModelOptions = {}): Planning<ClusterModel<RowPartition>> {
  const partitions: RowPartition[] = [];
  const incomingBytes = new Map<BrokerId, number>();
  for (const topic of state.topics.values()) {
    for (const row of state.partitions.get(topic.topicId) ?? []) {
      const partition = rowPartition(topic, row, options);
      for (const id of row.adding) {
        if (!row.isr.includes(id))
          incomingBytes.set(id, (incomingBytes.get(id) ?? 0) + (partition.load?.copyBytes ?? 0));
      }
      if (partitions.push(partition) % STEP_PARTITIONS === 0) yield;
    }
  }
  const brokers = [...state.brokers.values()].map((record): PlannerBroker => {
    const { disk } = options.brokerLoad?.(record.id) ?? {};
    const reserved = disk && { ...disk, usedBytes: disk.usedBytes + (incomingBytes.get(record.id) ?? 0) };
    const broker = { ...plannerBroker(state, record), disk: reserved };
    return options.isCopyPaused?.(record.id) === true ? { ...broker, isDiskShort: true } : broker;
  });
  return { brokers, partitions };
}

/** Reads only the partitions of one topic; null stands for a new topic. */
export function topicModelOf(state: State, topic: TopicRow | null, growth?: Growth): TopicModel<RowPartition> {
  return {
    brokers: [...state.brokers.values()].map((record) => plannerBroker(state, record, growth)),
    partitions:
      topic === null ? [] : (state.partitions.get(topic.topicId) ?? []).map((row) => rowPartition(topic, row, {})),
    replicas: state.holdings.replicas,
    leaders: state.holdings.preferred,
  };
}

const rowPartition = (topic: TopicRow, row: PartitionRow, options: ModelOptions): RowPartition => ({
  topic: topic.name,
  partition: row.partition,
  replicas: row.removing.length === 0 ? row.replicas : targetOf(row),
  isImmovable: isReassigning(row) || !hasLeader(row) || options.isImmovable?.(topic, row) === true,
  load: options.partitionLoad?.(row),
  row,
});

function plannerBroker(state: State, record: BrokerRecord, growth?: Growth): PlannerBroker {
  const { id, rack, node, isDraining, diskShortage } = record;
  return {
    id,
    rack,
    node,
    state: isDraining ? "draining" : isAvailableBroker(record) ? "available" : "unavailable",
    nodesMin: record.replacement?.nodesMin,
    replicasMax: replicasMaxOf(state, record, growth),
    isDiskShort: diskShortage !== undefined,
  };
}
