import type { BrokerId, LeaderEpoch, PartitionEpoch, PartitionIndex, TopicId } from "../base/ids.ts";
import type { ThrottleDelay } from "./throttles.ts";

/** A leader's report on reassignments. */
export interface CopyProgress {
  readonly type: "copyProgress";
  readonly partitions: readonly {
    readonly topicId: TopicId;
    readonly partition: PartitionIndex;
    readonly leaderEpoch: LeaderEpoch;
    /** The bytes that new replicas still lack, and the other out-of-sync replicas of the target. */
    readonly missing: readonly { readonly broker: BrokerId; readonly bytes: number }[];
    /** In this partition epoch, all target replicas have synced what they copied. */
    readonly syncedEpoch?: PartitionEpoch;
  }[];
  /** Absent: no throttle key has delayed a follower. */
  readonly delays?: readonly ThrottleDelay[];
}
