import { murmur2 } from "#base/murmur2.ts";
import type { TopicPartition } from "../client/topic-partition.ts";

/** One of `count` processes that divide the partitions. Shard 0 also copies everything except records. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

/** What a mirror copies. Patterns are those of common/contract/name-patterns.ts. */
export interface MirrorSettings {
  readonly topics: readonly string[];
  /** The groups whose offsets are copied. */
  readonly groups: readonly string[];
  readonly copiesAcls: boolean;
  /** Adds topics also if the copy is less protected than the source. */
  readonly allowsOpen?: boolean;
  /** The topics that are promoted once they are copied completely. */
  readonly promote: readonly string[];
  /** The issues that do not prevent a promotion, as `kind:name`. */
  readonly accepted?: readonly string[];
  readonly shard: Shard;
  /** The limit of this process; null without a limit. */
  readonly bytesPerSecond: number | null;
}

/** Consecutive partitions go to different shards, so that a single large topic is divided evenly. */
export const isInShard = ({ index, count }: Shard, { topic, partition }: TopicPartition): boolean =>
  count === 1 || ((murmur2(Buffer.from(topic)) & 0x7fff_ffff) + partition) % count === index;
