import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { hashOf } from "../coordination/key-hash.ts";
import type { CoordinatorPorts } from "../coordination/coordinator-partition.ts";
import { type CoordinatorTopic, LedPartitions } from "../coordination/led-partitions.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import type { ClusterOfGroup } from "./consumer/hosted-consumer-group.ts";
import { GroupPartition, type GroupPartitionPorts, type MirroredUntil } from "./group-partition.ts";
import type { GroupLimits } from "./classic/group-state.ts";
import type { MarkerOptions } from "../replication/producers/marker-stamps-state.ts";

export interface CoordinatorParts extends CoordinatorPorts {
  /** `__consumer_offsets`. */
  readonly topic: CoordinatorTopic;
  readonly random: Random;
  readonly limits: () => GroupLimits;
  /** The dependencies of a group with the `consumer` protocol (KIP-848). */
  readonly clusterOf: (id: string) => ClusterOfGroup;
  /** The dependencies of a share group. */
  readonly shareGroup: GroupPartitionPorts["shareGroup"];
  readonly mirroredTopicId: GroupPartitionPorts["mirroredTopicId"];
}

export type FoundPartition =
  | { readonly kind: "found"; readonly partition: GroupPartition }
  | { readonly kind: "refused"; readonly errorCode: number };

/** The groups that this broker coordinates: those of the partitions of `__consumer_offsets` that it leads. */
export class GroupCoordinator {
  readonly #parts: CoordinatorParts;
  readonly #led: LedPartitions<GroupPartition>;
  readonly #listeners = new Set<() => void>();

  constructor(parts: CoordinatorParts) {
    this.#parts = parts;
    const ports = { ...parts, newId: () => uuidFrom(parts.random.id()), onLoaded: () => this.#notify() };
    this.#led = new LedPartitions(parts.topic, (term) => new GroupPartition(ports, term));
  }

  /** The partition of a group, or the error code for its client. */
  find(group: string): FoundPartition {
    const partition = this.#led.ofKey(group, partitionFor);
    if (partition === undefined) return { kind: "refused", errorCode: kafkaErrors.NOT_COORDINATOR };
    if (!partition.isLoaded) return { kind: "refused", errorCode: kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS };
    return { kind: "found", partition };
  }

  /** False while this broker is still loading the partition of one of these groups (null: any partition). */
  isRead(groups: readonly string[] | null): boolean {
    if (groups === null) return this.partitions.every(({ isLoaded }) => isLoaded);
    const length = this.#parts.topic.partitionCount();
    return length === 0 || groups.every((group) => this.#led.get(partitionFor(group, length))?.isLoaded !== false);
  }

  /** Calls `onRead` whenever `isRead` may have become true. */
  listen(onRead: () => void): void {
    this.#listeners.add(onRead);
  }

  unlisten(onRead: () => void): void {
    this.#listeners.delete(onRead);
  }

  #notify(): void {
    for (const onRead of [...this.#listeners]) onRead();
  }

  /** Every partition that this broker leads, including those that are still loading. */
  get partitions(): readonly GroupPartition[] {
    return this.#led.all;
  }

  /** Call it when the metadata changes: loads and unloads partitions as their leadership requires. */
  refresh(): void {
    this.#led.refresh();
    this.#notify();
  }

  /**
   * Writes a transaction marker to a partition of `__consumer_offsets`. Calls `done` with 0 once the transaction's
   * offsets are applied or discarded. While the partition is loading, the error is NOT_LEADER_OR_FOLLOWER.
   */
  endTransaction(
    partition: number,
    end: TransactionEnd,
    options: MarkerOptions,
    done: (errorCode: number) => void,
  ): void {
    const led = this.#led.get(partition);
    if (led === undefined) done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else led.endTransaction(end, options, done);
  }

  /** These topics were created or deleted, or their partition count changed. */
  onTopicsChanged(topics: ReadonlySet<string>): void {
    for (const partition of this.#led.all) if (partition.isLoaded) partition.onTopicsChanged(topics);
  }

  /** Deletes the offsets of topics that no longer exist. */
  forget(isGone: (topic: string, topicId: TopicId) => boolean): void {
    for (const partition of this.#led.all) if (partition.isLoaded) partition.forget(isGone);
  }

  expire(retentionMs: number, mirroredUntil?: MirroredUntil): void {
    for (const partition of this.#led.all) if (partition.isLoaded) partition.expire(retentionMs, mirroredUntil);
  }

  stop(): void {
    this.#led.end();
    this.#notify();
  }
}

/**
 * The partition of a group, from the hash without its sign bit. Kafka uses the absolute value, so about half of all
 * groups map to a different partition there. This must not change: groups would no longer find their offsets.
 */
export const partitionFor = (group: string, partitions: number): number => (hashOf(group) & 0x7fff_ffff) % partitions;

/** Formats 32 hexadecimal digits as a UUID, like the member ids of Kafka. */
const uuidFrom = (id: string): string => id.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5");
