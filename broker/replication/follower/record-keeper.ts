import type { Offset, TopicId } from "#base/ids.ts";
import type { PartitionName } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ComparedReplica, StoredName } from "../log-store.ts";

/** How long a follower waits after it could not set records aside. */
export const SET_ASIDE_AGAIN_MS = 5000;

export interface RemovedReplica extends ComparedReplica {
  /** See `Replica.maintain`. */
  maintain(work: () => Promise<unknown>): Promise<void>;
}

/** Keeps possibly committed records that a replica has to delete (docs/adr/0053). */
export interface RecordKeeper {
  /** Durably copies the records from `from` on. False if that failed or is no longer wanted: the log must stay. */
  keep(replica: ComparedReplica, request: { from: Offset; isWanted(): boolean }): Promise<boolean>;
  /**
   * Compares a removed replica with the leader of `row`, and sets aside the possibly committed records that the leader
   * lacks. Null if the replica must stay. `keepFrom`: the records are still in the log; see `LogStore.remove`.
   * @param replica  only a name if the log could not be opened
   */
  keepMissing(
    replica: RemovedReplica | StoredName,
    request: { row: PartitionRow; isWanted(): boolean },
  ): Promise<{ keepFrom?: Offset } | null>;
  readonly pending: {
    /** Must see every `lossyEpoch`, which the controller may clear at once. */
    noteRow(row: PartitionRow): void;
    /** See `LogTail.strandedEnd`. */
    endOf(partition: PartitionName): Offset | undefined;
  };
  deleteTopic(topicId: TopicId): Promise<void>;
}
