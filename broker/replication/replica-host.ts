import type { ClusterView } from "./cluster-view.ts";
import type { Following } from "./follower/following.ts";
import type { RecordKeeper } from "./follower/record-keeper.ts";
import type { LeaderPorts } from "./leader/leader-ports.ts";
import type { CheckpointSource } from "./log-store.ts";
import type { ProducerGate } from "./producers/producer-limit.ts";
import type { RemoteTier } from "./remote-tier.ts";

/** What a replica needs of its broker. */
export interface ReplicaHost<Replica> extends LeaderPorts {
  readonly cluster: ClusterView;
  readonly keeper: RecordKeeper;
  /** Null if the broker has no object store. */
  readonly remoteTier: RemoteTier<Replica> | null;
  /** The disk will soon be so full that producers are throttled. */
  readonly isShortOfSpace: boolean;
  /** The limit on the producer ids of all partitions. */
  readonly producerLimit: ProducerGate;
  /** Copies from the leader from now on, until `unfollow`. */
  follow(following: Following): void;
  unfollow(following: Following): void;
  /** Tells the leader that a follower has removed old records, so that it sends no consumer there for them. */
  reportLogStart(following: Following): void;
  /** Makes the replica's high watermark, which was just lowered, the one that a restart begins with. */
  checkpoint(replica: CheckpointSource): Promise<void>;
  /** Calls the replica's `tick` a few times a second, until that says "settled". */
  keepTicking(replica: Replica): void;
  /** The replica's damaged ranges changed, or it failed. */
  onDamage(replica: Replica): void;
  /** Tells the controller the replica's `damageReport`. */
  reportDamage(replica: Replica): void;
  /** Work on the replica's files failed. */
  onReplicaFailure(replica: Replica, error: unknown): void;
}
