/* What the controller changed, when and why (docs/adr/0046). Events are for people: no decision depends on them. */

/** A reader must accept codes that it does not know, because a later version may add some. */
export type EventCause =
  | "controller-started"
  | "broker-joined"
  | "broker-reconnected"
  | "broker-removed"
  | "restart-after-shutdown"
  | "restart-after-crash"
  | "restart-after-power-loss"
  | "restart-after-disk-failure"
  | "restart-with-empty-disk"
  | "restart-with-outdated-disk"
  | "connection-refused"
  | "process-replaced"
  | "session-timeout"
  | "address-changed"
  | "disk-failed"
  | "shutdown"
  | "demotion"
  | "demotion-requested"
  | "demotion-forced"
  | "demotion-ended"
  | "demotion-reverted"
  | "slow-disk"
  | "slow-replication"
  | "repeated-pauses"
  | "unstable-session"
  | "disk-low"
  | "disk-full"
  | "disk-freed"
  | "follower-lagging"
  | "follower-caught-up"
  | "replica-available"
  | "preferred-election"
  | "preferred-election-requested"
  | "unclean-election"
  | "unclean-election-requested"
  | "log-comparison"
  | "log-comparison-timeout"
  | "loss-check"
  | "log-conflict"
  | "records-set-aside"
  | "damage-found"
  | "damage-cleared"
  | "damage-skipped"
  | "damaged-leader"
  | "replica-failed"
  | "reassignment"
  | "reassignment-requested"
  | "replication-factor-requested"
  | "drain"
  | "drain-cancelled"
  | "rebalance"
  | "healing"
  | "healing-cancelled"
  | "move-target-down"
  | "replicas-returned"
  | "load-balancing"
  | "disk-balancing"
  | "topic-created"
  | "topic-grown"
  | "topic-deleted"
  | "config-changed"
  | "store-failed"
  | "store-available"
  | "store-checked"
  | "store-check-skipped"
  | "store-conflict"
  | "backup-conflict"
  | "restore-started"
  | "restore-loaded"
  | "restore-completed"
  | "retention-resumed"
  | "mirroring"
  | "reconciliation";

/** What happened to a partition. `configured` and the last eight concern a whole topic, and list no partitions. */
export type EventEffect =
  | "created"
  | "deleted"
  | "configured"
  | "elected"
  | "offline"
  | "possible-loss"
  | "no-loss"
  | "records-discarded"
  | "isr-shrank"
  | "isr-grew"
  | "under-min-isr"
  | "min-isr-restored"
  | "reassignment-started"
  | "reassignment-completed"
  | "reassignment-cancelled"
  | "damaged"
  | "repaired"
  | "awaits-store"
  | "resumed"
  | "tiering-enabled"
  | "tiering-disabled"
  | "new-generation"
  | "restored"
  | "retention-resumed"
  | "mirrored"
  | "mirror-failed"
  | "promoted";

export interface TopicChange {
  readonly topic: string;
  readonly effect: EventEffect;
  readonly partitions: readonly number[];
}

/** Identifies and orders events. It is not a sequence number, which would reveal how many events a reader is denied. */
export interface EventPosition {
  readonly controllerEpoch: number;
  /** Unix time on the controller's clock. It increases strictly within a controller epoch. */
  readonly atMs: number;
}

/** The changes of one commit that have the same cause. */
export interface ClusterEvent extends EventPosition {
  readonly cause: EventCause;
  /** The brokers that the cause concerns: those that were lost, or the follower that lags. */
  readonly brokers: readonly number[];
  /** The state of a broker or of the controller changed, so every client may see the event. */
  readonly isClusterWide: boolean;
  /** The event was too large, and `changes` omits some topics. */
  readonly isPartial: boolean;
  readonly changes: readonly TopicChange[];
}

/** Follows the delta of its commit. After a registration, the controller repeats its recent events. */
export interface ClusterEventMessage {
  readonly type: "clusterEvent";
  readonly event: ClusterEvent;
}
