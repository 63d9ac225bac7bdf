import type { LeaderEpoch, Offset, TopicId } from "#base/ids.ts";

/** Names one partition as one share group reads it. */
export interface ShareKey {
  readonly group: string;
  readonly topicId: TopicId;
  readonly partition: number;
}

/** Neighbouring records that are in the same state. Both offsets belong to the batch. */
export interface StateBatch {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  /** Kafka's number: 0 available, 2 acknowledged, 4 archived. Locks are not stored. */
  readonly deliveryState: number;
  /** How often the records were handed out. */
  readonly deliveryCount: number;
}

/** Tells a state from an earlier one of the same key, which may have had the same state epoch. */
export interface StateVersion {
  readonly createdMs: number;
  readonly snapshotEpoch: number;
}

export interface StoredShare {
  /** Grows when an administrator moves the group's start: earlier writes are then refused. */
  readonly stateEpoch: number;
  /** Every record below has ended. −1: not set, so the partition's leader decides where the group begins. */
  readonly startOffset: Offset;
  /** By rising offsets, from `startOffset` on. */
  readonly batches: readonly StateBatch[];
  /**
   * The leader epoch of the last write: the offsets refer to that leader's log. Absent if an administrator has set the
   * start offset since, or if an older version has stored the state.
   */
  readonly writerEpoch?: LeaderEpoch | undefined;
  /** A write repeats the version that its leader has read. */
  readonly stateVersion?: StateVersion | undefined;
}

/**
 * Where the leader of a partition keeps what share groups have done with its records. The answers are Kafka's codes, 0
 * for success: FENCED_LEADER_EPOCH when a later leader has read the state, FENCED_STATE_EPOCH when the start of the
 * group was moved, GROUP_ID_NOT_FOUND or UNKNOWN_TOPIC_OR_PARTITION when nothing is kept under the key, and retriable
 * ones.
 */
export interface ShareStateStore {
  /** From then on, writes of earlier leader epochs are refused. */
  read(
    key: ShareKey,
    leaderEpoch: LeaderEpoch,
  ): Promise<{ readonly errorCode: number; readonly state: StoredShare | null }>;
  /**
   * Resolves once the change outlives any one broker. `batches` are those that have changed. −1 as `startOffset` leaves
   * the start as it is.
   */
  write(key: ShareKey, change: { readonly leaderEpoch: LeaderEpoch } & StoredShare): Promise<number>;
}
