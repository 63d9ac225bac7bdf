import type { EventCause, EventEffect } from "#contract/cluster-events.ts";

export type Kind = "broker" | "election" | "isr" | "reassignment" | "repair" | "topic";
export type Severity = "info" | "warning" | "error";

interface CauseWording {
  readonly kind: Kind;
  /** An effect may raise it. */
  readonly severity: Severity;
  /** @param brokers  "broker 2" or "brokers 1 and 2". */
  text(brokers: string): string;
}

const cause =
  (severity: Severity) =>
  (kind: Kind, text: CauseWording["text"]): CauseWording => ({ kind, severity, text });
const [info, warning, error] = [cause("info"), cause("warning"), cause("error")] as const;

export const CAUSES: Readonly<Record<EventCause, CauseWording>> = {
  "controller-started": info("broker", () => "a controller became active"),
  "broker-joined": info("broker", (who) => `${who} joined the cluster`),
  "broker-reconnected": info("broker", (who) => `${who} reconnected to the controller`),
  "broker-removed": info("broker", (who) => `${who} was removed from the cluster`),
  "restart-after-shutdown": info("broker", (who) => `${who} restarted after a clean shutdown`),
  "restart-after-crash": info("broker", (who) => `${who} restarted after a crash, with its page cache intact`),
  "restart-after-power-loss": warning(
    "broker",
    (who) => `${who} restarted without its page cache, as after a power loss or a move to another machine`,
  ),
  "restart-after-disk-failure": warning("broker", (who) => `${who} restarted after a disk failure`),
  "restart-with-empty-disk": warning("broker", (who) => `${who} restarted with a new data directory`),
  "restart-with-outdated-disk": warning("broker", (who) => `${who} restarted with an outdated data directory`),
  "connection-refused": warning("broker", (who) => `${who} went down: connection refused`),
  "process-replaced": warning("broker", (who) => `${who} went down: another process responds at its address`),
  "session-timeout": warning("broker", (who) => `${who} stopped responding: session timeout`),
  "address-changed": warning("broker", (who) => `the address of ${who} no longer belongs to this cluster`),
  "disk-failed": error("broker", (who) => `the disk of ${who} failed`),
  shutdown: info("broker", (who) => `clean shutdown of ${who}`),
  "slow-disk": warning("broker", (who) => `${who} was demoted, because its disk is slow or hangs`),
  "slow-replication": warning("broker", (who) => `${who} was demoted, because its replication is slow or interrupted`),
  "repeated-pauses": warning("broker", (who) => `${who} was demoted, because its process pauses repeatedly`),
  "unstable-session": warning("broker", (who) => `${who} was demoted, because its session expired without a restart`),
  "demotion-requested": info("broker", (who) => `an administrator demoted ${who}`),
  demotion: info("broker", (who) => `${who} is demoted`),
  "demotion-forced": warning("broker", (who) => `${who} is demoted, and could not transfer its leaderships`),
  "demotion-ended": info("broker", (who) => `the demotion of ${who} ended`),
  "demotion-reverted": warning(
    "broker",
    (who) => `the demotion of ${who} was reverted, because other brokers are slow`,
  ),
  "disk-low": warning("broker", (who) => `the disk of ${who} is nearly full, so producers are throttled`),
  "disk-full": error("broker", (who) => `the disk of ${who} is full or out of inodes, so writes are rejected`),
  "disk-freed": info("broker", (who) => `the disk of ${who} has enough space again`),
  "follower-lagging": warning("isr", (who) => `${who} fell behind the leader`),
  "follower-caught-up": info("isr", (who) => `${who} caught up with the leader`),
  "replica-available": info("election", (who) => `an eligible replica became available on ${who}`),
  "preferred-election": info("election", (who) => `leadership returned to the preferred leader, ${who}`),
  "preferred-election-requested": info("election", () => "an administrator requested a preferred leader election"),
  "unclean-election": error("election", () => "no eligible replica was available, and unclean elections are enabled"),
  "unclean-election-requested": warning("election", () => "an administrator requested an unclean leader election"),
  "log-comparison": info("election", () => "no replica was known to be complete, so their logs were compared"),
  "log-comparison-timeout": warning("election", () => "log comparison timed out while replicas were still missing"),
  "loss-check": info("election", (who) => `the log on ${who} was compared with the log of an unclean election`),
  "log-conflict": warning("repair", (who) => `the log on ${who} conflicted with the leader's log`),
  "damage-found": warning("repair", (who) => `${who} found damaged records`),
  "damage-cleared": info("repair", (who) => `the damage on ${who} was repaired or skipped`),
  "records-set-aside": warning("broker", (who) => `${who} set aside possibly committed records`),
  "damage-skipped": warning("repair", () => "an administrator skipped damaged records"),
  "damaged-leader": warning("repair", (who) => `the leader's replica on ${who} was damaged`),
  "replica-failed": warning("repair", (who) => `a write failed or a partition directory disappeared on ${who}`),
  reassignment: info("reassignment", () => "a reassignment was ready to complete"),
  "reassignment-requested": info("reassignment", () => "an administrator changed the replica assignment"),
  "replication-factor-requested": info("reassignment", () => "the replication factor was changed"),
  drain: info("reassignment", (who) => `a drain of ${who} was requested`),
  "drain-cancelled": info("reassignment", (who) => `the drain of ${who} was cancelled, or its volume was replaced`),
  rebalance: info("reassignment", () => "replicas were rebalanced over brokers, nodes and racks"),
  healing: warning("reassignment", (who) => `${who} went down and did not recover within replica.reassign.after.ms`),
  "healing-cancelled": info("reassignment", (who) => `${who} caught up before healing was complete`),
  "move-target-down": warning(
    "reassignment",
    (who) => `${who} went down or ran out of disk space while receiving replicas`,
  ),
  "replicas-returned": info("reassignment", (who) => `${who} returned after healing or a volume replacement`),
  "load-balancing": info("reassignment", () => "the load of the brokers was uneven"),
  "disk-balancing": info("reassignment", (who) => `the disk usage of ${who} was too high`),
  "topic-created": info("topic", () => "topic creation was requested"),
  "topic-grown": info("topic", () => "more partitions were requested"),
  "topic-deleted": info("topic", () => "topic deletion was requested"),
  "config-changed": info("topic", () => "a configuration was changed"),
  "store-failed": warning("broker", (who) => `${who} cannot use the object store`),
  "store-available": info("broker", (who) => `${who} reached the object store`),
  "store-checked": info("election", (who) => `${who} compared its log with the object store`),
  "store-check-skipped": warning("election", () => "an administrator skipped the object store check"),
  "store-conflict": warning("topic", (who) => `${who} found objects that a copy of this cluster wrote`),
  "backup-conflict": warning("broker", (who) => `${who} found restore points that a copy of this cluster wrote`),
  "restore-started": info("topic", () => "a restore was requested"),
  "restore-loaded": info("topic", (who) => `${who} loaded a restore point`),
  "restore-completed": info("topic", () => "a restore was completed"),
  "retention-resumed": info("topic", () => "an administrator resumed retention"),
  mirroring: info("topic", () => "the mirror requested a change"),
  reconciliation: info("isr", () => "the controller applied the current settings and broker states"),
};

interface EffectWording {
  readonly severity: Severity;
  text(subject: { text: string; isPlural: boolean }): string;
}

const effect = (severity: Severity, singular: string, plural = singular): EffectWording => ({
  severity,
  text: ({ text, isPlural }) => `${text} ${isPlural ? plural : singular}`,
});

/** In the order in which a sentence lists them. */
export const EFFECTS: Readonly<Record<EventEffect, EffectWording>> = {
  offline: effect("error", "went offline"),
  "possible-loss": effect("error", "may have lost acknowledged records"),
  "no-loss": effect("info", "lost no acknowledged records"),
  "records-discarded": effect("error", "lost the records that no replica could read"),
  "under-min-isr": effect("error", "is below min.insync.replicas", "are below min.insync.replicas"),
  "awaits-store": effect("warning", "waits for the object store", "wait for the object store"),
  resumed: effect("info", "no longer waits for the object store", "no longer wait for the object store"),
  damaged: effect("warning", "has a damaged replica", "have a damaged replica"),
  repaired: effect("info", "has a readable replica again", "have a readable replica again"),
  elected: effect("info", "elected a new leader"),
  "isr-shrank": effect("info", "lost an in-sync replica"),
  "isr-grew": effect("info", "gained an in-sync replica"),
  "min-isr-restored": effect("info", "reached min.insync.replicas again"),
  "reassignment-started": effect("info", "started a reassignment"),
  "reassignment-completed": effect("info", "completed a reassignment"),
  "reassignment-cancelled": effect("info", "returned to the original replicas"),
  created: effect("info", "was created", "were created"),
  deleted: effect("info", "was deleted", "were deleted"),
  configured: effect("info", "has new settings", "have new settings"),
  "tiering-enabled": effect("info", "became tiered"),
  "tiering-disabled": effect("info", "is no longer tiered", "are no longer tiered"),
  "new-generation": effect("warning", "moved to a new prefix in the object store"),
  restored: effect("info", "no longer needs the restore point", "no longer need the restore point"),
  "retention-resumed": effect("info", "is subject to retention again", "are subject to retention again"),
  mirrored: effect("info", "became a mirror", "became mirrors"),
  "mirror-failed": effect("error", "is no longer copied from the source", "are no longer copied from the source"),
  promoted: effect("info", "was promoted", "were promoted"),
};
