import type { BrokerId, LeaderEpoch, PartitionIndex, TopicId } from "../base/ids.ts";
import type { OffsetRanges } from "../base/offset-ranges.ts";

/** A report lists at most this many ranges. The last one then covers all further damage. */
export const REPORTED_RANGES_MAX = 16;

/** How far a recovery of the metadata advances every epoch: more than the lost part of the history can have used. */
export const RECOVERY_EPOCHS_AHEAD = 1_000_000;

/** What is wrong with one replica. A replica without ranges and without a failure is intact. */
export interface ReplicaDamage {
  /** Offsets in the log that the replica cannot read. */
  readonly ranges: OffsetRanges;
  /** The parts of `ranges` that no reachable replica supplied in the last repair attempt. Absent: none. */
  readonly unavailable?: OffsetRanges;
  /**
   * The replica is offline, for example after a failed write or fsync, and may lack records that it has acknowledged.
   * The value identifies this failure in at most 128 characters.
   * Absent: the replica is online.
   */
  readonly failure?: string;
  /** Only in a row: its leader epoch before the controller recorded `failure`. Absent if stored before 0.5.0. */
  readonly failureEpoch?: LeaderEpoch;
}

/**
 * A broker sends the current state of a replica whenever it changes. At the start of each session the broker also
 * sends it for every replica that is damaged, or that the partition's row lists as damaged.
 */
export interface DamageReport extends ReplicaDamage {
  readonly type: "replicaDamage";
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

/** An entry of `PartitionRow.damaged`. */
export interface DamagedReplica extends ReplicaDamage {
  readonly broker: BrokerId;
}

/** An administrator asks the controller to skip the records of a partition that no replica can read. */
export interface SkipRequest {
  readonly kind: "skipDamaged";
  readonly topic: string;
  readonly partition: number;
  readonly validateOnly: boolean;
  /** Brokers that are down, and whose copies the skip does not wait for. Absent: none. */
  readonly declaredLost?: readonly BrokerId[];
}

/** An administrator discards records that no replica can read. The controller sends this to every replica. */
export interface SkipDamaged {
  readonly type: "skipDamaged";
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly ranges: OffsetRanges;
}
