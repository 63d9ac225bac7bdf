import type { Clock } from "#base/clock.ts";
import type { BrokerId, Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import type { ClusterView, ControllerLink } from "../cluster-view.ts";
import type { Completeness } from "../completeness.ts";
import type { Deadlines } from "../deadlines.ts";
import type { PushModerator } from "./push-moderator.ts";

/** The leader's end of one follower's channel. */
export interface PushTarget {
  /** There are more records to push. */
  wake(): void;
  /** Only the high watermark moved. */
  wakeMark(): void;
  /** Records were deleted: the follower must hide them too, and confirm its log start. */
  wakeStart(): void;
  /** The leader has stored a new remote state. */
  wakeRemote(): void;
  /** Asks the follower to confirm that it still follows in this leader epoch. */
  ask(question: number): void;
  /** Returns the follower's synced end as far as it is known, and requests a sync if that is below `end`. */
  requestSync(end: Offset): Offset;
  /** The leader epoch has ended, or the follower opened a newer channel. */
  end(): void;
}

/** A follower and the log end offset that it has acked. */
export interface FollowerEnd {
  readonly broker: BrokerId;
  readonly logEnd: Offset;
}

/** The dependencies of a leader, shared by all partitions of a broker. */
export interface LeaderPorts {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: Pick<ClusterView, "broker" | "topicByName">;
  readonly controller: ControllerLink;
  readonly deadlines: Deadlines;
  readonly pushModerator: PushModerator;
  /** The current value of `replica.lag.time.max.ms`. */
  lagTimeMsMax(): number;
  /** Increases with every call. It identifies one attempt to send a proposal. */
  nextAttempt(): number;
}

/** The part of a replica that its leadership reads and updates. */
export interface LedPartition {
  readonly row: PartitionRow;
  readonly log: PartitionLog;
  readonly start: { readonly confirmed: Offset };
  readonly highWatermark: Offset;
  readonly tiering: TopicTiering | null;
  readonly isRestoring: boolean;
  readonly completeness: Completeness;
  raiseHighWatermark(to: Offset): void;
  /** The leader has accepted a follower's ack. */
  onProgress(): void;
  /** Something has changed that may need `tick`. */
  scheduleTick(): void;
}
