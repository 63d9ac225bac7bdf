import { assert } from "#base/assert.ts";
import type { BrokerId } from "#base/ids.ts";
import type { EventCause } from "#contract/cluster-events.ts";
import type { Registration } from "#contract/control.ts";
import { isSameList } from "#contract/packed-partitions.ts";
import type { Event } from "../machine/events.ts";
import { findingsOf } from "../machine/log-comparison/findings.ts";
import { arrivingOf, departingOf, isDraining, type PlannedMove } from "../machine/planned-moves.ts";
import { isReassigning, targetOf } from "../machine/reassignment.ts";
import { hasPageCache, isOlderCopy } from "../machine/restart.ts";
import { hasLeader, partitionOf, type State, UNKNOWN_STORAGE } from "../machine/state.ts";
import { isLossy } from "../machine/election-counts.ts";
import { joinedIsr, leftIsr, type Revision } from "./partition-effects.ts";

export interface Cause {
  readonly cause: EventCause;
  readonly brokers: readonly BrokerId[];
}

const because = (cause: EventCause, ...brokers: BrokerId[]): Cause => ({
  cause,
  brokers: brokers.sort((a, b) => a - b),
});

const DISK_CAUSES = { slowed: "disk-low", refused: "disk-full" } as const;
const DEGRADATION_CAUSES = {
  SlowDisk: "slow-disk",
  SlowReplication: "slow-replication",
  Pauses: "repeated-pauses",
  SessionExpired: "unstable-session",
} as const;

/**
 * The cause of all changes that an event leads to. Every client sees the cause of a change to a broker, so that cause
 * must not depend on any topic.
 * @param state  the state in which the event was decided.
 * @returns null if the cause differs by partition (`revisionCause`), or if the event is not recorded.
 */
export function commonCause(state: State, event: Event): Cause | null {
  switch (event.kind) {
    case "brokerRegistered":
      return registrationCause(state, event.registration);
    case "brokersLost":
      return lossCause(state, event);
    case "shutdownStarted":
    case "shutdownPrepared":
      return because("shutdown", event.broker);
    case "brokerRemovalRequested":
      return because("broker-removed", event.request.broker);
    case "diskShortageReported":
      return because(event.shortage === null ? "disk-freed" : DISK_CAUSES[event.shortage], event.broker);
    case "setAsideReported": {
      const isMore = (event.summary?.copies ?? 0) > (state.brokers.get(event.broker)?.setAside?.copies ?? 0);
      return isMore ? because("records-set-aside", event.broker) : null;
    }
    case "drainRequested":
      return because(event.request.isDraining ? "drain" : "drain-cancelled", event.request.broker);
    case "handOverAnswered":
      return handOverCause(event);
    case "logEndsReported":
      return comparisonCause(state, event);
    case "lossChecksAnswered":
    case "lossChecksDisproved":
      return because("loss-check", event.broker);
    case "conflictChecked":
      return because("log-conflict", event.conflict.follower);
    case "damageReported":
      if (event.report.failure !== undefined) return because("replica-failed", event.broker);
      return because(event.report.ranges.length > 0 ? "damage-found" : "damage-cleared", event.broker);
    case "damagedLeaderStuck":
      return because("damaged-leader", event.move.leader);
    case "uncleanElectionRequested":
      return because("unclean-election-requested");
    case "reassignmentRequested":
      return because("reassignment-requested");
    case "replicationFactorRequested":
      return because("replication-factor-requested");
    case "topicsCreateRequested":
      return because("topic-created");
    case "partitionsCreateRequested":
      return because("topic-grown");
    case "topicsDeleteRequested":
      return because("topic-deleted");
    case "mirrorAlterRequested":
      return because("mirroring");
    case "configsAlterRequested":
      return because("config-changed");
    case "storeReported":
    case "tieringReported":
    case "tieringReviewed":
    case "storeCheckSkipRequested":
      return tieringCause(state, event);
    default:
      return demotionCause(event) ?? backupCause(event);
  }
}

function demotionCause(event: Event): Cause | null {
  switch (event.kind) {
    case "brokerDegraded":
      return because(DEGRADATION_CAUSES[event.demotion.reason], event.broker);
    case "demotionRequested":
      return because(event.request.isDemoted ? "demotion-requested" : "demotion-ended", event.request.broker);
    case "demotedFollowersFound":
      return because("demotion", event.broker);
    case "demotedLeadersStuck":
      return because("demotion-forced", event.broker);
    case "demotionEnded":
      return because(event.cause, event.broker);
    default:
      return null;
  }
}

function comparisonCause(state: State, { partition, expired }: Extract<Event, { kind: "logEndsReported" }>): Cause {
  if (expired !== null) return because("log-comparison-timeout");
  const row = partitionOf(state, partition);
  // Before a wait expires, only `unclean.leader.election.enable` elects a leader without an awaited replica.
  const isForced = row !== null && !hasLeader(row) && findingsOf(state, row, partition.ends).wait.brokers.length > 0;
  return because(isForced ? "unclean-election" : "log-comparison");
}

function backupCause(event: Event): Cause | null {
  switch (event.kind) {
    case "clusterRestoreRequested":
    case "topicRestoreRequested":
      return because("restore-started");
    case "backupReported":
      if (event.report.type === "restoreUnpinned" || event.report.type === "nothingToRestore") return null;
      return because(event.report.type === "restoreLoaded" ? "restore-loaded" : "backup-conflict", event.broker);
    case "backupReviewed":
    case "historyCopied":
      return because("restore-completed");
    case "retentionResumeRequested":
      return because("retention-resumed");
    default:
      return null;
  }
}

function tieringCause(state: State, event: Extract<Event, { kind: `${"store" | "tiering"}${string}` }>): Cause | null {
  switch (event.kind) {
    case "storeReported": {
      if (event.store.failure !== undefined) return because("store-failed", event.broker);
      // Every start of a broker ends with a probe.
      const isFirstProbe = state.brokers.get(event.broker)?.objectStore?.failure?.reason === "Probing";
      return isFirstProbe ? null : because("store-available", event.broker);
    }
    case "tieringReported":
      if (event.report.type === "storePurged") return null;
      return because(event.report.type === "storeChecked" ? "store-checked" : "store-conflict", event.broker);
    case "tieringReviewed":
      return because("reconciliation");
    case "storeCheckSkipRequested":
      return because("store-check-skipped");
  }
}

/** The cause of one partition's change, for an event without a common cause. */
export function revisionCause(state: State, event: Event, revision: Revision): Cause {
  const { before, after } = revision;
  if (event.kind === "isrProposed") {
    // A leader proposes to remove a follower only after `replica.lag.time.max.ms`.
    const left = leftIsr(revision);
    if (left.length > 0) return because("follower-lagging", ...left);
    return because("follower-caught-up", ...joinedIsr(revision));
  }
  if (event.kind === "movesPlanned") return moveCause(state, event.moves, revision);
  if (isLossy(revision)) return because("unclean-election");
  if (!hasLeader(before) && hasLeader(after)) return because("replica-available", after.leader);
  return because(isReassigning(before) && !isReassigning(after) ? "reassignment" : "reconciliation");
}

function moveCause(state: State, moves: readonly PlannedMove[], { before, after }: Revision): Cause {
  const move = moves.find(
    ({ partition: { topicId, partition }, target }) =>
      partition === after.partition && topicId === after.topicId && isSameList(target, targetOf(after)),
  );
  assert(move !== undefined, "a row that planned moves have changed has the target of one of them");
  const departing = departingOf(move);
  const returned = arrivingOf(move).filter((id) => before.substitutes?.some(({ replaces }) => replaces === id));
  const isCorrection = departing.length > 0 && departing.every((id) => before.adding.includes(id));
  if (isCorrection && returned.some((id) => before.isr.includes(id))) return because("healing-cancelled", ...returned);
  if (isCorrection && !departing.some((id) => isDraining(state, id))) return because("move-target-down", ...departing);
  switch (move.cause) {
    case "healing":
    case "drain":
      return because(move.cause, ...departing);
    case "rebalance":
      return returned.length > 0 ? because("replicas-returned", ...returned) : because("rebalance");
    case "load":
      return because("load-balancing");
    case "diskUsage":
      return because("disk-balancing", ...departing);
  }
}

function registrationCause(state: State, registration: Registration): Cause | null {
  const id = registration.brokerId;
  const known = state.brokers.get(id);
  if (known === undefined) return because("broker-joined", id);
  if (known.incarnation === registration.incarnation) return known.isFenced ? because("broker-reconnected", id) : null;
  if (registration.cleanStopOf === known.incarnation) return because("restart-after-shutdown", id);
  // After a recovery of the metadata, the controller knows nothing about the previous process's disk.
  if (known.storageId === UNKNOWN_STORAGE) return because("broker-reconnected", id);
  if (known.storageId !== registration.storageId) return because("restart-with-empty-disk", id);
  if (registration.hasIoErrorMark) return because("restart-after-disk-failure", id);
  if (isOlderCopy(known, registration)) return because("restart-with-outdated-disk", id);
  return because(hasPageCache(known, registration) ? "restart-after-crash" : "restart-after-power-loss", id);
}

/** The exit of a broker that has announced its shutdown is expected, however the controller notices it. */
function lossCause(state: State, { brokers, cause }: Extract<Event, { kind: "brokersLost" }>): Cause {
  const lost = brokers.flatMap(({ broker, incarnation }) => {
    const record = state.brokers.get(broker);
    return record?.incarnation === incarnation && !record.isFenced ? [record] : [];
  });
  const failed = lost.filter(({ isShuttingDown }) => !isShuttingDown || cause === "disk-failed");
  if (failed.length === 0) return because("shutdown", ...lost.map(({ id }) => id));
  return because(cause, ...failed.map(({ id }) => id));
}

function handOverCause({ cause, broker, target }: Extract<Event, { kind: "handOverAnswered" }>): Cause {
  if (cause === "shutdown" || cause === "demotion" || cause === "damaged-leader") return because(cause, broker);
  return cause === "preferred-election" ? because(cause, target) : because(cause);
}
