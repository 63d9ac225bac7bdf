import type { Clock } from "#base/clock.ts";
import { type BrokerId, type Offset, partitionKey, type TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { PartitionName } from "#contract/control.ts";
import { KEEP_REASONS, keepReasonOf, UNEXAMINED_COPY } from "#contract/removed-copies.ts";
import { isRemoved } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Scheduler } from "../tasks/scheduler.ts";
import type { Task } from "../tasks/task.ts";
import type { ClusterView } from "./cluster-view.ts";
import type { RecordKeeper } from "./follower/record-keeper.ts";
import type { StoredName } from "./log-store.ts";
import type { Replica } from "./replica.ts";

const COMPARE_AGAIN_MS = 1000;
/** Every removal waits briefly for a sync, which is not worth a warning. */
const FIRST_WARNING_MS = 10_000;
const WARNING_MS = 60_000;
const NAMED_MAX = 5;

interface RemovalHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: ClusterView;
  readonly keeper: RecordKeeper;
  get(topicId: TopicId, partition: number): Replica | undefined;
  /** Whether the partition has a directory that could not be opened. */
  isUnopened(name: StoredName): boolean;
  /** Deletes the partition's directory, and then confirms the removal. See `LogStore.remove` for `keepFrom`. */
  deleteRemoved(name: StoredName, keepFrom?: Offset): void;
  onStorageFailure(error: unknown): void;
}

interface KeptCopy {
  readonly name: StoredName;
  readonly sinceMs: number;
  readonly task: Task;
}

/**
 * The copies of partitions that this broker was removed from. Each stays until its partition can spare it, and until
 * the possibly committed records that the leader lacks are set aside (docs/adr/0011).
 */
export class RemovedReplicas {
  readonly #host: RemovalHost;
  readonly #tasks: Scheduler;
  /** By partition key. */
  readonly #kept = new Map<string, KeptCopy>();
  readonly #warnings: Task;

  constructor(host: RemovalHost, tasks: Scheduler) {
    this.#host = host;
    this.#tasks = tasks;
    this.#warnings = tasks.add({
      intervalMs: () => WARNING_MS,
      isDue: () => this.#kept.size > 0,
      step: () => this.#warn(),
    });
  }

  /** The row lists this broker in `removed`. To be called for each such row. */
  onRow(name: StoredName, row: PartitionRow): void {
    const replica = this.#host.get(name.topicId, name.partition);
    const copy = { isEmpty: this.#isEmpty(name, replica), isCompared: false };
    if (keepReasonOf(row, copy) === null) return this.#delete(name);
    // The replica goes offline, but stays open, so that a reassignment can add it again with its records.
    replica?.applyRow(row);
    (this.#kept.get(partitionKey(name)) ?? this.#add(name)).task.wake();
  }

  /** The partition is assigned to this broker again, or its row no longer lists this broker. */
  forget(name: PartitionName): void {
    this.#kept.delete(partitionKey(name));
  }

  #isEmpty(name: StoredName, replica: Replica | undefined): boolean {
    if (this.#host.keeper.pending.endOf(name) !== undefined) return false;
    return replica === undefined ? !this.#host.isUnopened(name) : replica.log.localStart >= replica.log.logEnd;
  }

  #add(name: StoredName): KeptCopy {
    const task = this.#tasks.add({
      intervalMs: () => COMPARE_AGAIN_MS,
      isDue: () => this.#isComparisonDue(copy),
      step: () => this.#settle(copy),
      onError: (error) => this.#host.onStorageFailure(error),
    });
    const copy: KeptCopy = { name, sinceMs: this.#host.clock.monotonic(), task };
    if (this.#kept.size === 0) this.#warnings.wakeWithin(FIRST_WARNING_MS);
    this.#kept.set(partitionKey(name), copy);
    return copy;
  }

  #rowOf({ name }: KeptCopy): PartitionRow | undefined {
    const row = this.#host.cluster.partition(name.topicId, name.partition);
    return isRemoved(row, this.#host.me) ? row : undefined;
  }

  #isComparisonDue(copy: KeptCopy): boolean {
    const row = this.#rowOf(copy);
    const isKept = !this.#tasks.isStopped && this.#kept.get(partitionKey(copy.name)) === copy;
    return isKept && row !== undefined && keepReasonOf(row, UNEXAMINED_COPY) === "comparisonDue";
  }

  async #settle(copy: KeptCopy): Promise<void> {
    const { name } = copy;
    const { keeper } = this.#host;
    const [row, replica] = [this.#rowOf(copy)!, this.#host.get(name.topicId, name.partition)];
    // The keeper skips work while the result is false, so it stays false even if the partition recovers.
    let isUninterrupted = true;
    const isWanted = (): boolean => {
      isUninterrupted &&=
        this.#isComparisonDue(copy) &&
        this.#rowOf(copy)?.leaderEpoch === row.leaderEpoch &&
        this.#host.get(name.topicId, name.partition) === replica;
      return isUninterrupted;
    };
    const outcome = await keeper.keepMissing(replica ?? name, { row, isWanted });
    if (outcome === null || !isWanted()) return;
    const compared = { isEmpty: false, isCompared: true };
    if (keepReasonOf(this.#rowOf(copy)!, compared) === null) this.#delete(name, outcome.keepFrom);
  }

  #delete(name: StoredName, keepFrom?: Offset): void {
    this.forget(name);
    this.#host.deleteRemoved(name, keepFrom);
  }

  #warn(): void {
    const nowMs = this.#host.clock.monotonic();
    const waiting = this.#kept.values().flatMap((copy) => {
      const row = this.#rowOf(copy);
      if (row === undefined) this.forget(copy.name);
      if (row === undefined || nowMs - copy.sinceMs < FIRST_WARNING_MS) return [];
      return [{ reason: keepReasonOf(row, UNEXAMINED_COPY)!, name: `${copy.name.topic}-${copy.name.partition}` }];
    });
    for (const [reason, copies] of Map.groupBy(waiting, ({ reason }) => reason)) {
      const partitions = copies.slice(0, NAMED_MAX).map(({ name }) => name);
      const fields = { why: KEEP_REASONS[reason], count: copies.length, partitions };
      this.#host.logger.warn("keeping removed replicas until their partitions can spare them", fields);
    }
  }
}
