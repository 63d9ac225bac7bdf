import { partitionKey, type PartitionIndex } from "#base/ids.ts";
import { type StatePool, unlimitedPool } from "../../../client-state/state-pool.ts";
import type { HostedReplica } from "../../../replication/hosted-replica.ts";
import { ArchiveLog, type ArchiveLogPorts } from "./archive-log.ts";
import { DeadLetterQueue, type DeadLetterQueuePorts } from "./dead-letter-queue.ts";
import { ShareCounts } from "./share-counts.ts";
import { SharePartition, type SharePorts, sharePartitionBytes } from "./share-partition.ts";
import type { ShareKey } from "./share-state-store.ts";

const nameOf = ({ group, topicId, partition }: ShareKey): string =>
  `${partitionKey({ topicId, partition: partition as PartitionIndex })} ${group}`;

/** The partitions that this broker leads, as share groups read them. */
export class SharePartitions {
  readonly counts = new ShareCounts();
  readonly archiveLog: ArchiveLog;
  readonly deadLetters: DeadLetterQueue;
  /** For share partitions and share sessions. */
  readonly pool: StatePool;
  memoryBytes = 0;
  readonly #ports: SharePorts;
  readonly #all = new Map<string, SharePartition>();

  constructor(
    ports: Omit<SharePorts, "counts" | "memory" | "archiveLog" | "deadLetters"> &
      ArchiveLogPorts &
      DeadLetterQueuePorts,
    pool: StatePool = unlimitedPool("share_sessions"),
  ) {
    this.archiveLog = new ArchiveLog(ports);
    this.deadLetters = new DeadLetterQueue(ports);
    this.pool = pool;
    pool.add(this);
    const memory = {
      count: (bytes: number): void => {
        this.memoryBytes += bytes;
      },
      admitsRuns: () => pool.admitsToLimit(1),
    };
    this.#ports = { ...ports, counts: this.counts, archiveLog: this.archiveLog, deadLetters: this.deadLetters, memory };
  }

  /** Whether `join` may be called: the partition is open already, or there is memory for it. */
  admits(key: ShareKey): boolean {
    return this.#all.has(nameOf(key)) || this.pool.admitsGrowth(sharePartitionBytes(key.group));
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
  join(key: ShareKey, replica: HostedReplica): SharePartition {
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
