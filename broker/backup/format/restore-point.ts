import type { LeaderEpoch, Offset, TimestampMs } from "#base/ids.ts";
import type { BackupGap } from "#contract/backup.ts";
import type { EpochStart, ManifestId } from "../../storage/remote/remote-state.ts";
import type { PartitionRef } from "../../remote/format/object-keys.ts";

/** Consecutive offsets of a partition that one leader put into bundles in one leader epoch. */
export interface BundleRun {
  /** Of the broker process. */
  readonly writer: string;
  /** Chunks of any other leader epoch do not belong to the run. */
  readonly leaderEpoch: LeaderEpoch;
  /** The range of bundles with the chunks of the run. Any of these bundles may lack such a chunk, or not exist. */
  readonly firstSequence: number;
  readonly lastSequence: number;
  /** Batch boundaries. The chunks may have batches outside of them, which a restore ignores. */
  readonly from: Offset;
  readonly to: Offset;
  /** Of the batches; may be too high after the run was shortened. */
  readonly sizeBytes: number;
}

/** The manifest with a partition's older records: that of tiered storage, or one that backup wrote. */
export interface History {
  readonly manifest: ManifestId;
  /** The manifest's `endOffset`. */
  readonly endOffset: Offset;
  readonly sizeBytes: number;
}

/** One partition in a restore point. `history` and then `tail` cover `logStart` to `endOffset` without a gap. */
export interface PartitionBackup extends PartitionRef {
  /** Of the leader that reported it. No batch has a higher one. */
  readonly leaderEpoch: LeaderEpoch;
  readonly logStart: Offset;
  /** The high watermark. */
  readonly endOffset: Offset;
  readonly history: History | null;
  /** Ascending. The first run starts at the end of `history` or, without one, at or below `logStart`. */
  readonly tail: readonly BundleRun[];
  /** The leader epochs of the batches in `tail`, ascending. The first may start below the tail. */
  readonly epochs: readonly EpochStart[];
}

export interface RestorePoint {
  readonly id: string;
  /** When the end offsets were taken. */
  readonly timeMs: TimestampMs;
  /** The newest restore point that the coordinator knew. New leaders continued from that one. */
  readonly previous: string | null;
  /** The name of the object with its `BackupMetadata`. */
  readonly metadata: string;
  /** For each broker process that took part, the sequence of its last bundle when the end offsets were taken. */
  readonly writers: Readonly<Record<string, number>>;
  readonly partitions: readonly PartitionBackup[];
  /** Empty in a complete point. These partitions have their entry of an earlier point, or none. */
  readonly outdated: readonly PartitionRef[];
  /** The backup's interval. Absent if 0.3.0 or an earlier release wrote the restore point, as is `gaps`. */
  readonly intervalMs?: number;
  /** The gaps of the window up to this restore point, oldest first. */
  readonly gaps?: readonly BackupGap[];
}
