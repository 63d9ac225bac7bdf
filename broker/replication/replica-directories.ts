import type { FailedReplicas } from "./damage/failed-replicas.ts";
import type { Offset } from "#base/ids.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { LogConfig } from "../storage/log-config.ts";
import type { LogStore, StoredName, StoredPartition } from "./log-store.ts";
import { Replica } from "./replica.ts";
import type { ReplicaHost } from "./replica-host.ts";
import type { ReplicaTable } from "./replica-table.ts";
import { KeyedQueues } from "./keyed-queues.ts";
import type { TopicTraffics } from "./topic-traffic.ts";

/** Directories that are created, closed or removed concurrently. Thousands at once would only use up memory. */
const FOLDERS_AT_ONCE = 128;

interface DirectoriesHost extends ReplicaHost<Replica> {
  readonly traffics: TopicTraffics;
  onStorageFailure(error: unknown): void;
}

export interface DirectoriesOptions {
  readonly logs: LogStore;
  logConfig(topic: string): LogConfig;
  onDamage?(replica: Replica): void;
}

/** Adds replicas to the broker's table and removes them, and runs the work on each directory in order. */
export class ReplicaDirectories {
  readonly #host: DirectoriesHost;
  readonly #options: DirectoriesOptions;
  readonly #table: ReplicaTable;
  readonly #failed: FailedReplicas;
  /** Serializes the work on each directory, by topic and partition, so that a recreated topic finds it free. */
  readonly #folders = new KeyedQueues({ onLogFailure: (error) => this.#host.onStorageFailure(error) });
  readonly #folderTurns = new Semaphore(FOLDERS_AT_ONCE);

  constructor(
    host: DirectoriesHost,
    options: DirectoriesOptions,
    parts: { table: ReplicaTable; failed: FailedReplicas },
  ) {
    this.#host = host;
    this.#options = options;
    this.#table = parts.table;
    this.#failed = parts.failed;
  }

  isHosted(replica: Replica): boolean {
    return this.#table.get(replica.topicId, replica.partition) === replica;
  }

  isUnopened(name: StoredName): boolean {
    return this.#options.logs.unopened(name.topicId).some(({ partition }) => partition === name.partition);
  }

  add(stored: StoredPartition): Replica {
    const { topic } = stored;
    const config = this.#options.logConfig(topic);
    // The topic's row may have changed while the log was being opened.
    stored.log.configure(config);
    const traffic = this.#host.traffics.add(topic);
    const replica = new Replica(this.#host, { ...stored, config, traffic });
    this.#table.add(replica);
    if (replica.log.damage.ranges.length > 0) this.#options.onDamage?.(replica);
    return replica;
  }

  /** Removes the replica from the table. Its log stays open. */
  drop(replica: Replica): void {
    this.#table.remove(replica);
    this.#failed.forget(replica);
    this.#host.traffics.remove(replica.topic);
  }

  /** Closes the replica and deletes its directory. See `LogStore.remove` for `keepFrom`. */
  remove(replica: Replica, keepFrom?: Offset): Promise<void> {
    this.drop(replica);
    // Close the replica now, even if its directory is busy: it must not ack data that is about to be deleted.
    const closed = replica.close({ isDoomed: true });
    return new Promise((resolve) => {
      this.enqueue(replica, async () => {
        await closed;
        await this.#options.logs.remove(replica, keepFrom);
        resolve();
      });
    });
  }

  setAside(replica: Replica, reason: string): void {
    const { topic, topicId, partition } = replica;
    this.#host.logger.warn("stray partition moved aside; it is not served", { topic, topicId, partition, reason });
    this.drop(replica);
    this.enqueue(replica, async () => {
      await replica.close();
      await this.#options.logs.setAside(replica);
    });
  }

  /** Runs `work` after all earlier work on the partition's directory. */
  enqueue(name: StoredName, work: () => Promise<void>): void {
    this.#folders.run(`${name.topic}-${name.partition}`, () => this.#folderTurns.pass(work));
  }

  /** Promises for the work that is queued now on the directories of `topic`, or on all directories. */
  completions(topic?: string): Promise<void>[] {
    return this.#folders.completions(topic === undefined ? "" : `${topic}-`);
  }
}
