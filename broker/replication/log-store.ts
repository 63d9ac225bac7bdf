import type { BrokerId, LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import type { DeletedPrefix } from "#base/log-prefix.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { LogConfig } from "../storage/log-config.ts";
import type { PartitionLog } from "../storage/partition-log.ts";

/** A partition's folder, opened. */
export interface StoredPartition {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly log: PartitionLog;
  /** As checkpointed; 0 when it was not. */
  readonly highWatermark: Offset;
  /** The checkpointed high watermark, if the log ends below it. */
  readonly missingEnd?: Offset | undefined;
  /** Recovery cut more than an incomplete last write, or the log ends below the checkpointed high watermark. */
  readonly isDamaged: boolean;
  /** False if the log start was inferred or has no checksum; see ReplicaStart. Omitted: true. */
  readonly isStartConfirmed?: boolean;
  /** See `LogTail.lastDeleted`. */
  readonly lastDeleted?: DeletedPrefix | undefined;
}

/** Names a partition's folder before it is opened. */
export interface StoredName {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

export interface ReopenOptions {
  /** Another replica has every committed record: a directory that cannot be opened is replaced with an empty one. */
  readonly mayDiscard?: boolean;
  /** The recovery point at the time of the failure, if a process that did not know of the failure may have moved it. */
  readonly syncedEnd?: Offset | undefined;
  /** Records of a later leader epoch are truncated if that epoch is damaged. Otherwise the log stays closed. */
  readonly leaderEpochMax?: LeaderEpoch | undefined;
}

/** Whether an intact leader has every committed record, and no election depends on the replica of `broker`. */
export function isRedundant(row: PartitionRow | undefined, broker: BrokerId): boolean {
  if (row === undefined || row.leader < 0 || row.isr.includes(broker) || row.elr.includes(broker)) return false;
  return !isDamaged(row, row.leader);
}

/** The log start of a replica, as its checkpoint gets it. */
export interface CheckpointedStart {
  readonly toStore: Offset;
  readonly isConfirmed: boolean;
  readonly lastDeleted?: DeletedPrefix | undefined;
}

/** What checkpoints are written from. */
export interface CheckpointSource extends StoredName {
  readonly highWatermark: Offset;
  readonly missingEnd?: Offset | undefined;
  readonly log: PartitionLog;
  /** Omitted: the start of `log`, confirmed. */
  readonly start?: CheckpointedStart;
}

export interface ComparedReplica extends Omit<CheckpointSource, "start"> {
  /** The latest leader epoch in which this process led, or found its log to be a prefix of the leader's log. */
  alignedEpoch: LeaderEpoch;
}

/**
 * The partitions in a broker's data folder. Calls for one folder come one after the other. Failures reject with
 * TidemarkError and end the process.
 */
export interface LogStore {
  /** Opens and recovers every partition that is there. Called once, before anything else. */
  recover(configOf: (topic: string) => LogConfig): Promise<StoredPartition[]>;
  /** Opens a partition's folder, made when missing. Rejects with LOG_CORRUPT or FILE_REFUSED for that folder alone. */
  open(name: StoredName, config: LogConfig, options?: ReopenOptions): Promise<StoredPartition>;
  /** Stores that a write or fsync of this log failed, for the next process. */
  markFailed(name: StoredName): Promise<void>;
  /** Recovers a failed log that is closed, once the controller knows of the failure. Null while the disk fails. */
  reopen(name: StoredName, config: LogConfig, options?: ReopenOptions): Promise<StoredPartition | null>;
  /** Deletes the directory of a closed log. With `keepFrom`, sets it aside for its records from that offset on. */
  remove(replica: ComparedReplica, keepFrom?: Offset): Promise<void>;
  /** The partitions of a topic whose directories could not be opened. */
  unopened(topicId: TopicId): StoredName[];
  /** Removes the directory if it is one of `unopened`. */
  removeUnopened(name: StoredName): Promise<void>;
  /** Keeps the folder of a closed log under a name that no partition has. */
  setAside(name: StoredName): Promise<void>;
  /** Closes the files that were not read or written since the last call. */
  closeUnused(): Promise<void>;
  /** Lets so many logs sync their files at the same time, as far as the open file limit allows. */
  beginShutdown?(logsAtOnce: number): void;
  /** Writes the checkpoints of all partitions. */
  checkpoint(partitions: readonly CheckpointSource[]): Promise<void>;
}
