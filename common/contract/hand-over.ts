/* The messages of a leadership transfer, between the controller and the old leader. */
import type { BrokerId, LeaderEpoch, PartitionIndex, TopicId } from "../base/ids.ts";

interface Attempt {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  /** Grows by 1 with every `handOver` of this controller. The other messages repeat it. */
  readonly attempt: number;
}

/** The terms of a hand-over that the controller replaces with a forced election if it does not finish. */
export interface Ultimatum {
  /** The time until that election, at most. */
  readonly remainingMs: number;
  /** The replicas that may take over if the target is not ready after 500 ms. */
  readonly alternatives: readonly BrokerId[];
}

/**
 * Asks a leader to hold appends until `target` has its whole log, for 500 ms at most. The response is `handOverReady`.
 */
export interface HandOver extends Attempt {
  readonly type: "handOver";
  readonly leaderEpoch: LeaderEpoch;
  readonly target: BrokerId;
  /**
   * The leader holds appends for that time instead, and sends `handOverProgress`. It never gives up by itself: the
   * partition's new row or `handOverVoid` ends the hand-over.
   */
  readonly ultimatum?: Ultimatum;
}

/**
 * When `isReady` is true, the leader holds appends, and the target has its whole log. The leader then treats acks=1
 * like acks=all, until it gets the partition's new row or `handOverVoid`, or another session begins. `isReady` is false
 * when the target was not ready after 500 ms.
 */
export interface HandOverReady extends Attempt {
  readonly type: "handOverReady";
  readonly leaderEpoch: LeaderEpoch;
  /** The requested target, or one of the alternatives. */
  readonly target: BrokerId;
  readonly isReady: boolean;
}

/** The target or an alternative has acknowledged more records in the last 500 ms. */
export interface HandOverProgress extends Attempt {
  readonly type: "handOverProgress";
}

/** The hand-over has failed. The leader continues as before. */
export interface HandOverVoid extends Attempt {
  readonly type: "handOverVoid";
}
