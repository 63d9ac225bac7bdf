import { FIRST_OFFSET, higherOffset, lowerOffset, NO_EPOCH } from "#base/ids.ts";
import type { LogConflict } from "#contract/log-conflict.ts";
import { conflictVerdict } from "../../../broker/replication/damage/conflict-verdict.ts";
import {
  conflictOf,
  disprovesLossCheck,
  type Mismatch,
  truncationOf,
} from "../../../broker/replication/follower/mismatch.ts";
import { deletedEpochBelow } from "../../../broker/replication/last-deleted.ts";
import { alignmentOf, emptyEndMaxOf, logViewOf } from "../../../broker/replication/leader/alignment.ts";
import { countsLogEnd, hasFollowed, newProgress, noteOpen } from "../../../broker/replication/leader/progress.ts";
import { completeFromEpochOf } from "../../../controller/recovery/log-conflicts.ts";
import {
  appended,
  copyStartOf,
  deletedBelow,
  emptyLog,
  endOf,
  intactRecordsOf,
  lastDeletedOf,
  lastEpochOf,
  truncated,
  viewOf,
} from "../log.ts";
import { lowerMissingEnd, submit } from "../metadata.ts";
import { type Broker, isConnected, ownCompleteness, type Step, type World } from "../world.ts";
import { propose, setConfirmedStart, setProgress } from "./leader.ts";

/** Two running replicas in the same leader epoch. */
interface Channel {
  readonly leader: Broker;
  readonly follower: Broker;
}

export function* followerSteps(world: World, follower: Broker): Generator<Step> {
  const { id, log } = follower;
  const row = world.rowOf(follower);
  const leader = world.leaderOf(row);
  if (leader === null || !row.replicas.includes(id) || !world.rowOf(leader).replicas.includes(id)) return;
  const channelIn = (next: World): Channel => ({ leader: next.broker(leader.id), follower: next.broker(id) });
  const { isAligned, logEnd: ackedEnd } = leader.leadership!.followers[id]!;
  if (!isAligned || ackedEnd === null || endOf(log) < copyStartOf(leader.log)) {
    const label = (): string => `broker ${id} compares its log with that of leader ${leader.id}`;
    yield { label, isAutomatic: true, run: (next) => open(next, channelIn(next)) };
  }
  const hasStart = Math.min(log.logStart, log.followerOnlyFrom ?? Infinity) >= leader.log.logStart;
  const hasMarks = follower.highWatermark >= leader.highWatermark && hasStart;
  if (isAligned && endOf(log) >= copyStartOf(leader.log) && !(hasMarks && ackedEnd === endOf(leader.log))) {
    const label = (): string => `broker ${id} replicates from leader ${leader.id}`;
    yield { label, isAutomatic: true, run: (next) => replicate(next, channelIn(next)) };
  }
}

function open(world: World, channel: Channel): void {
  const { leader, follower } = channel;
  const { id } = follower;
  const { leaderEpoch, isr, elr, lost } = world.rowOf(leader);
  const logEnd = endOf(follower.log);
  const view = logViewOf(viewOf(leader.log, leaderEpoch), leaderEpoch);
  const isElectable = [...isr, ...elr, ...lost].includes(id);
  const emptyEndMax = emptyEndMaxOf(leader.leadership!, { highWatermark: leader.highWatermark, isElectable });
  const alignment = alignmentOf(view, { lastEpoch: lastEpochOf(follower.log), logEnd, emptyEndMax });
  const isInIsr = isr.includes(id);
  const progress = { ...newProgress(id, { nowMs: 0, logEnd, isInIsr }), ...leader.leadership!.followers[id] };
  const outcome = noteOpen(progress, {
    brokerEpoch: world.controller.brokerEpochOf(id),
    logEnd,
    isAligned: alignment.kind === "aligned",
    lacksCommitted: isInIsr && logEnd < leader.highWatermark,
  });
  setProgress(leader, id, progress);
  setConfirmedStart(leader, id, FIRST_OFFSET);
  if (outcome === "lostWrites" && isInIsr) return propose(world, leader, { removed: [id], incomplete: [id] });
  const claim = { completeFromEpoch: leader.completeness.completeFromEpoch, logStart: leader.log.logStart };
  switch (alignment.kind) {
    case "aligned":
      if (logEnd >= leader.highWatermark) ownCompleteness(follower).onCaughtUp(leaderEpoch);
      follower.alignedEpoch = world.rowOf(follower).lossyEpoch ?? NO_EPOCH;
      return acknowledge(world, channel);
    case "diverged":
      return truncate(world, channel, { outcome: "diverged", end: alignment.end, claim });
    case "restart": {
      const deletedEpoch = deletedEpochBelow(lastDeletedOf(leader.log), alignment.copyStart);
      return truncate(world, channel, { outcome: "restart", logStart: alignment.copyStart, deletedEpoch, claim });
    }
  }
}

/** The leader pushes at most one record. */
function replicate(world: World, channel: Channel): void {
  const { leader, follower } = channel;
  const at = endOf(follower.log);
  const isReadable = at < endOf(leader.log) && at !== leader.log.damagedOffset;
  if (isReadable) follower.log = appended(follower.log, leader.log.epochs[at]!, world.bounds);
  acknowledge(world, channel);
}

/** The follower applies the leader's high watermark and log start, and acks its log end. */
function acknowledge(world: World, { leader, follower }: Channel): void {
  const logEnd = endOf(follower.log);
  lowerMissingEnd(follower, leader.highWatermark);
  follower.highWatermark = higherOffset(follower.highWatermark, lowerOffset(leader.highWatermark, logEnd));
  follower.log = deletedBelow(follower.log, lowerOffset(leader.log.logStart, follower.highWatermark));
  const { leaderEpoch } = world.rowOf(leader);
  const brokerEpoch = world.controller.brokerEpochOf(follower.id);
  const ack = { leaderEpoch, brokerEpoch, lastEpoch: lastEpochOf(follower.log), logEnd, isSynced: false };
  const isValid = countsLogEnd(ack, {
    leaderEpoch,
    brokerEpoch,
    isAligned: true,
    copyStart: copyStartOf(leader.log),
    logEnd: endOf(leader.log),
    epochBefore: leader.log.epochs[logEnd - 1] ?? NO_EPOCH,
  });
  if (isValid) setProgress(leader, follower.id, { isAligned: true, logEnd });
}

function truncate(world: World, channel: Channel, mismatch: Mismatch): void {
  const { follower } = channel;
  const replica = () => ({ ...follower, log: viewOf(follower.log), row: world.rowOf(follower) });
  const found = conflictOf(replica(), mismatch);
  if (found !== null) {
    follower.log = deletedBelow(follower.log, found.deletedEnd);
    if (!isResolvedForLeader(world, channel, found.conflict)) return;
  } else if (isConnected(follower) && disprovesLossCheck(replica(), mismatch)) {
    submit(world, { kind: "lossChecksDisproved", broker: follower.id, partition: world.row });
  }
  const { offset, keepFrom } = truncationOf(replica(), mismatch);
  if (keepFrom !== null) world.setAside = intactRecordsOf(follower.log, keepFrom);
  follower.log =
    mismatch.outcome === "restart" ? emptyLog(offset, mismatch.deletedEpoch) : truncated(follower.log, offset);
  follower.highWatermark = higherOffset(follower.highWatermark, follower.log.logStart);
  if (follower.highWatermark <= offset) return;
  follower.highWatermark = offset;
  follower.checkpoint = offset;
  ownCompleteness(follower).forget();
}

/** Passes the report through the controller to the leader, and the verdict back. True if the follower may truncate. */
function isResolvedForLeader(world: World, { leader, follower }: Channel, reported: LogConflict): boolean {
  if (!isConnected(leader) || !isConnected(follower)) return false;
  const { row } = world;
  const { epochStart, followers: progress } = leader.leadership!;
  const conflict = {
    ...reported,
    completeFromEpoch: completeFromEpochOf(row, follower.id, reported),
    follower: follower.id,
    followerEpoch: world.controller.brokerEpochOf(follower.id),
  };
  const followers = row.replicas.filter((id) => hasFollowed(progress[id]!));
  const log = viewOf(leader.log, row.leaderEpoch);
  const offsets = { logStart: log.logStart, highWatermark: leader.highWatermark, epochStart };
  const epochs = { completeFromEpoch: leader.completeness.completeFromEpoch, lossyEpoch: row.lossyEpoch ?? NO_EPOCH };
  const verdict = conflictVerdict(
    { log, damaged: log.damage.ranges, ...offsets, ...epochs, hasFollowed: followers.includes(follower.id) },
    conflict,
  );
  if (verdict === null) return false;
  return (
    submit(world, { kind: "conflictChecked", broker: leader.id, conflict, verdict, followers })?.kind === "truncate"
  );
}
