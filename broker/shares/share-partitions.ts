import { partitionKey, type PartitionIndex } from "#base/ids.ts";
import { ShareCounts } from "./share-counts.ts";
import { SharePartition, type SharedReplica, type SharePorts } from "./share-partition.ts";
import type { ShareKey } from "./share-state-store.ts";

const nameOf = ({ group, topicId, partition }: ShareKey): string =>
  `${partitionKey({ topicId, partition: partition as PartitionIndex })} ${group}`;

/** The partitions that this broker leads, as share groups read them. */
export class SharePartitions {
  readonly counts = new ShareCounts();
  readonly #ports: SharePorts;
  readonly #all = new Map<string, SharePartition>();

  constructor(ports: Omit<SharePorts, "counts">) {
    this.#ports = { ...ports, counts: this.counts };
  }

  /** Number of records that members have. */
  get lockCount(): number {
    let count = 0;
    for (const partition of this.#all.values()) count += partition.lockCount;
    return count;
  }

  get(key: ShareKey): SharePartition | undefined {
    return this.#all.get(nameOf(key));
  }

  /** For one more reader, until it calls `leave` of the partition. */
  join(key: ShareKey, replica: SharedReplica): SharePartition {
    const name = nameOf(key);
    let partition = this.#all.get(name);
    if (partition === undefined) {
      const onOver = (over: SharePartition): void => {
        if (this.#all.get(name) === over) this.#all.delete(name);
      };
      partition = new SharePartition(this.#ports, { key, replica, onOver });
      this.#all.set(name, partition);
    }
    partition.join();
    return partition;
  }
}
