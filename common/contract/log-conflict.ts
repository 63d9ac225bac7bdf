import type { BrokerEpoch, BrokerId, LeaderEpoch, Offset, PartitionIndex, TopicId } from "../base/ids.ts";

/*
 * A follower has records that its leader lacks, and that may be committed (docs/adr/0043). The follower reports the
 * conflict to the controller, the controller asks the leader, and the leader's verdict decides. The controller keeps no
 * state in between: the follower repeats its report until it is told to truncate or the leader epoch ends.
 */

/** The follower's side of a conflict. */
export interface LogConflict {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly leaderEpoch: LeaderEpoch;
  /** The follower would have to truncate its log here. */
  readonly from: Offset;
  /** Leader epoch of the follower's record before `from`; −1 if it has none. */
  readonly epochBefore: LeaderEpoch;
  /** Leader epochs of the first and of the last record that it would remove. */
  readonly firstEpoch: LeaderEpoch;
  readonly lastEpoch: LeaderEpoch;
  readonly logStart: Offset;
  /** The follower's high watermark is above `from`. */
  readonly isCommitted: boolean;
  /** The follower has every committed record of this leader epoch and of later ones; −1 if it cannot be sure. */
  readonly completeFromEpoch: LeaderEpoch;
}

/** A conflict and the process that reported it. */
export interface ReportedConflict extends LogConflict {
  readonly follower: BrokerId;
  readonly followerEpoch: BrokerEpoch;
}

export type ConflictVerdict =
  /** The leader has committed nothing that the follower lacks, and has stopped leading. The follower's log wins. */
  | "resigned"
  /** Other records are or may be committed at those offsets. The leader's log wins. */
  | "superseded"
  /** The leader would have the follower's records if they had been committed. */
  | "neverCommitted";

/** From a follower. */
export interface ConflictReport {
  readonly type: "logConflict";
  readonly conflict: LogConflict;
}

/** From a follower that sets committed records aside without a conflict. It disproves the row's loss check. */
export interface LossReport {
  readonly type: "committedRecordsLost";
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

/** To the leader. */
export interface CheckConflict {
  readonly type: "checkConflict";
  readonly conflict: ReportedConflict;
}

/** From the leader. It repeats `resigned` in every session until the leader epoch ends. */
export interface ConflictChecked {
  readonly type: "conflictChecked";
  readonly conflict: ReportedConflict;
  readonly verdict: ConflictVerdict;
  /** The replicas whose logs have been a prefix of the leader's in this leader epoch. */
  readonly followers: readonly BrokerId[];
}

/** To the follower: it may truncate its log at `from` in this leader epoch. */
export interface TruncateLog {
  readonly type: "truncateLog";
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly leaderEpoch: LeaderEpoch;
  readonly from: Offset;
}
