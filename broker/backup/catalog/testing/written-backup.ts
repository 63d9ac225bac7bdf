import { type LeaderEpoch, offset, type PartitionIndex, type TimestampMs, type TopicId } from "#base/ids.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { BackedUpTopic, BackupMetadata } from "#contract/backup-metadata.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { batchOf } from "../../../storage/testing/log-fixture.ts";
import { bodyOf } from "../../../remote/format/object-body.ts";
import { StoredPartition, stamped } from "../../../remote/read/testing/stored-partition.ts";
import { pointIdOf } from "../../format/backup-keys.ts";
import { type Chunk, encodeBundle } from "../../format/bundle-codec.ts";
import type { BundleRun, History, PartitionBackup, RestorePoint } from "../../format/restore-point.ts";
import { StoredBackup } from "../stored-backup.ts";

export const TOPIC_ID = "1".repeat(32) as TopicId;
export const WINDOW_MS = 80_000;
export const TIERED_TOPIC: BackedUpTopic = {
  ...{ topicId: TOPIC_ID, name: "orders", config: {} },
  ...{ partitionCount: 1, replicationFactor: 1, isTiered: true },
};

/** One batch for each value, from offset `from` on. */
export function chunkOf(values: readonly string[], { from = 0, epoch = 1, partition = 0 } = {}): Chunk {
  const batches = values.map((value) => batchOf([value]));
  return {
    ...{ topicId: TOPIC_ID, partition: partition as PartitionIndex, leaderEpoch: epoch as LeaderEpoch },
    ...{ from: offset(from), to: offset(from + values.length) },
    pieces: stamped(batches, { baseOffset: from, epoch }),
  };
}

type Range = readonly [number, number];

export function runOf([from, to]: Range, [first, last]: Range, { writer = "bb", epoch = 1 } = {}): BundleRun {
  const sequences = { firstSequence: first, lastSequence: last };
  return { writer, leaderEpoch: epoch as LeaderEpoch, ...sequences, from: offset(from), to: offset(to), sizeBytes: 1 };
}

export function entryOf(
  tail: readonly BundleRun[],
  { partition = 0, history = null as History | null, logStart = 0 } = {},
): PartitionBackup {
  const leaderEpoch = tail.at(-1)?.leaderEpoch ?? (1 as LeaderEpoch);
  return {
    ...{ topicId: TOPIC_ID, partition: partition as PartitionIndex, leaderEpoch, history, tail },
    logStart: offset(logStart),
    endOffset: tail.at(-1)?.to ?? history?.endOffset ?? offset(logStart),
    epochs: [{ epoch: leaderEpoch, startOffset: offset(0) }],
  };
}

/** A backup of the topic `orders`, written by hand. The history of its partition 0 is in generation `aa`. */
export class WrittenBackup {
  readonly clock: FakeClock;
  readonly store: MemoryObjectStore;
  readonly backup: StoredBackup;
  readonly partition: StoredPartition;
  newest: RestorePoint | null = null;

  constructor({ clusterId = "c", generation = "aa", beside = null as WrittenBackup | null, pageSize = 1000 } = {}) {
    this.clock = beside?.clock ?? new FakeClock();
    this.store = beside?.store ?? new MemoryObjectStore({ clock: this.clock, pageSize });
    this.backup = new StoredBackup(this.store, { clusterId, generation });
    this.partition = new StoredPartition(this.store);
  }

  /** The last manifest of `partition`. */
  get history(): History {
    const { id, endOffset } = this.partition.manifest;
    return { manifest: id, endOffset, sizeBytes: 1 };
  }

  bundle(sequence: number, chunks: readonly Chunk[], writer = "bb"): Promise<void> {
    const name = { writer, sequence };
    return this.store.put(this.backup.keys.bundle(name), bodyOf(Buffer.concat(encodeBundle(name, chunks))));
  }

  /** Writes a restore point with its own metadata, a second from now. */
  async point(
    partitions: readonly PartitionBackup[] = [entryOf([])],
    {
      isPartial = false,
      metadata = {} as Partial<BackupMetadata>,
      previous = this.newest?.id ?? null,
      aheadMs = 0,
    } = {},
  ): Promise<RestorePoint> {
    this.clock.jump(1000);
    const timeMs = Math.max(this.clock.now() + aheadMs, (this.newest?.timeMs ?? 0) + 1) as TimestampMs;
    const id = pointIdOf({ timeMs, writer: "bb", isPartial });
    const topic = { topicId: TOPIC_ID, name: "orders", config: {}, replicationFactor: 1, isTiered: false };
    await this.backup.putMetadata(id, {
      ...{ name: "main", ancestors: [], topics: [{ ...topic, partitionCount: partitions.length }] },
      ...{ brokerConfigs: [], security: null, quotas: [], groupConfigs: [] },
      ...{ isSecured: false, producerIdBound: 0, windowMs: WINDOW_MS, ...metadata },
    });
    const outdated = isPartial ? [{ topicId: TOPIC_ID, partition: 0 as PartitionIndex }] : [];
    this.newest = { id, timeMs, previous, metadata: id, writers: {}, partitions, outdated };
    await this.backup.putPoint(this.newest);
    return this.newest;
  }
}
