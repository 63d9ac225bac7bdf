import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import type { StatePool } from "../client-state/state-pool.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import type { CoordinatorReplica } from "../coordination/coordinator-replica.ts";
import { hashOf } from "../coordination/key-hash.ts";
import { type CoordinatedRow, LedPartitions } from "../coordination/led-partitions.ts";
import type { TransactionEnd } from "../wire/records/end-marker.ts";
import type { ClusterOfGroup } from "./consumer/hosted-consumer-group.ts";
import { GroupPartition, type GroupPartitionPorts } from "./group-partition.ts";
import type { GroupLimits } from "./classic/group-state.ts";

export interface CoordinatorParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly deadlines: Deadlines;
  readonly memory: StatePool;
  /** The partitions of `__consumer_offsets` in order. Empty while the topic does not exist. */
  rows(): readonly CoordinatedRow[];
  replica(partition: number): CoordinatorReplica | undefined;
  readonly limits: () => GroupLimits;
  /** A partition smaller than this is never rewritten. */
  readonly rewriteBytesMin: () => number;
  /** What a group of KIP-848 needs. */
  readonly clusterOf: (id: string) => ClusterOfGroup;
  /** What a share group needs. */
  readonly shareGroup: GroupPartitionPorts["shareGroup"];
}

export type FoundPartition =
  | { readonly kind: "found"; readonly partition: GroupPartition }
  | { readonly kind: "refused"; readonly errorCode: number };

/** The groups that this broker coordinates: those of the partitions of `__consumer_offsets` that it leads. */
export class GroupCoordinator {
  readonly #parts: CoordinatorParts;
  readonly #led = new LedPartitions<GroupPartition>();
  readonly #listeners = new Set<() => void>();

  constructor(parts: CoordinatorParts) {
    this.#parts = parts;
  }

  /** The partition that has a group, or the error code for its client. */
  find(group: string): FoundPartition {
    const rows = this.#parts.rows();
    if (rows.length === 0) return { kind: "refused", errorCode: kafkaErrors.NOT_COORDINATOR };
    const partition = this.#led.get(partitionFor(group, rows.length));
    if (partition === undefined) return { kind: "refused", errorCode: kafkaErrors.NOT_COORDINATOR };
    if (!partition.isLoaded) return { kind: "refused", errorCode: kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS };
    return { kind: "found", partition };
  }

  /** False while this broker still reads a partition that has one of these groups (null: any partition). */
  isRead(groups: readonly string[] | null): boolean {
    if (groups === null) return this.partitions.every(({ isLoaded }) => isLoaded);
    const { length } = this.#parts.rows();
    return length === 0 || groups.every((group) => this.#led.get(partitionFor(group, length))?.isLoaded !== false);
  }

  /** Has `onRead` called whenever `isRead` may have become true. */
  listen(onRead: () => void): void {
    this.#listeners.add(onRead);
  }

  unlisten(onRead: () => void): void {
    this.#listeners.delete(onRead);
  }

  #notify(): void {
    for (const onRead of [...this.#listeners]) onRead();
  }

  /** Every partition that this broker leads, also those that are still being read. */
  get partitions(): readonly GroupPartition[] {
    return this.#led.all;
  }

  /** To be called when the metadata changes: begins with partitions that this broker leads, and ends the others. */
  refresh(): void {
    this.#led.refresh(this.#parts.rows(), (index, epoch) => {
      return new GroupPartition(
        {
          clock: this.#parts.clock,
          logger: this.#parts.logger,
          deadlines: this.#parts.deadlines,
          memory: this.#parts.memory,
          newId: () => uuidFrom(this.#parts.random.id()),
          rewriteBytesMin: this.#parts.rewriteBytesMin,
          limits: this.#parts.limits,
          clusterOf: this.#parts.clusterOf,
          shareGroup: this.#parts.shareGroup,
          onLoaded: () => this.#notify(),
        },
        { index, epoch, replica: () => this.#parts.replica(index) },
      );
    });
    this.#notify();
  }

  /**
   * Writes the end of a transaction into a partition of `__consumer_offsets`. Calls `done` with 0 when the offsets that
   * the transaction has written there count, or are gone. NOT_LEADER_OR_FOLLOWER comes also while the groups are read.
   */
  endTransaction(
    partition: number,
    end: TransactionEnd,
    transactionVersion: number,
    done: (errorCode: number) => void,
  ): void {
    const led = this.#led.get(partition);
    if (led === undefined) done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else led.endTransaction(end, transactionVersion, done);
  }

  /** Topics have appeared, have gone, or have other partitions. */
  onTopicsChanged(topics: ReadonlySet<string>): void {
    for (const partition of this.#led.all) if (partition.isLoaded) partition.onTopicsChanged(topics);
  }

  /** Deletes the offsets of topics that no longer exist. */
  forget(isGone: (topic: string, topicId: TopicId) => boolean): void {
    for (const partition of this.#led.all) if (partition.isLoaded) partition.forget(isGone);
  }

  expire(retentionMs: number): void {
    for (const partition of this.#led.all) if (partition.isLoaded) partition.expire(retentionMs);
  }

  stop(): void {
    this.#led.end();
    this.#notify();
  }
}

/**
 * The partition that has a group: by the hash without its sign bit. Kafka takes the absolute value, so that about half
 * of all groups have another partition there. It stays like this: groups would not find their offsets.
 */
export const partitionFor = (group: string, partitions: number): number => (hashOf(group) & 0x7fff_ffff) % partitions;

/** Writes 32 hexadecimal digits as a UUID, like the member ids of Kafka. */
const uuidFrom = (id: string): string => id.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5");
