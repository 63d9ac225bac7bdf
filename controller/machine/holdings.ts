import { type BrokerId, NO_BROKER } from "#base/ids.ts";
import { addCount } from "#base/maps.ts";
import type { PartitionRow } from "#contract/rows.ts";

/** Sums over all partitions. They are kept up with every change, so that a new topic need not read all rows. */
export interface Holdings {
  readonly partitionCount: number;
  /** Replicas that each broker has or is getting, without those that it gives up. */
  readonly replicas: ReadonlyMap<BrokerId, number>;
  /** Replicas that running reassignments will remove from each broker. */
  readonly removing: ReadonlyMap<BrokerId, number>;
  /** Online partitions of which each broker is the preferred leader. Who leads now depends on who was away. */
  readonly preferred: ReadonlyMap<BrokerId, number>;
}

export class HoldingsDraft implements Holdings {
  partitionCount: number;
  readonly replicas: Map<BrokerId, number>;
  readonly removing: Map<BrokerId, number>;
  readonly preferred: Map<BrokerId, number>;

  constructor(from?: Holdings) {
    this.partitionCount = from?.partitionCount ?? 0;
    this.replicas = new Map(from?.replicas);
    this.removing = new Map(from?.removing);
    this.preferred = new Map(from?.preferred);
  }

  /** Counts a row in, or out. */
  count({ replicas, removing, leader }: PartitionRow, step: 1 | -1): void {
    this.partitionCount += step;
    for (const broker of replicas) addCount(removing.includes(broker) ? this.removing : this.replicas, broker, step);
    if (leader !== NO_BROKER) addCount(this.preferred, replicas[0] ?? leader, step);
  }
}
