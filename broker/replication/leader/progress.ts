import type { BrokerEpoch, BrokerId, LeaderEpoch, Offset } from "#base/ids.ts";

/** What a leader knows about one follower, within one leader epoch. */
export interface FollowerProgress {
  readonly broker: BrokerId;
  /** Broker epoch of the process that opened the newest channel; −1 before the first channel of this leader epoch. */
  brokerEpoch: BrokerEpoch;
  /** When the newest channel was opened, the follower's log was a prefix of the leader's. Log ends count only then. */
  isAligned: boolean;
  /** The follower's log end as it counts; null until the follower acked one in this leader epoch. */
  logEnd: Offset | null;
  /** The follower has synced everything below `logEnd`, and `flush.messages=1` is in force there. */
  isSynced: boolean;
  /** Monotonic time at which the follower last had everything that the leader had. */
  caughtUpAtMs: number;
  /** A log end of the leader, and when it was taken: a follower that reaches it was caught up at that time. */
  sampleEnd: Offset;
  sampledAtMs: number;
}

/** A follower's ack: "all below `logEnd` is in my log, and its last record is of `lastEpoch`". */
export interface FollowerAck {
  readonly leaderEpoch: LeaderEpoch;
  readonly brokerEpoch: BrokerEpoch;
  readonly lastEpoch: LeaderEpoch;
  readonly logEnd: Offset;
  readonly isSynced: boolean;
}

/** The leader's side at the moment an ack arrives. */
export interface LeaderView {
  readonly nowMs: number;
  readonly logEnd: Offset;
}

/**
 * A follower at the start of a leader epoch. A member of the ISR counts as caught up at this moment, so it has the full
 * lag time to open a channel. Any other follower has yet to show that it is caught up.
 */
export function newProgress(broker: BrokerId, leader: LeaderView & { isInIsr: boolean }): FollowerProgress {
  return {
    broker,
    brokerEpoch: -1 as BrokerEpoch,
    isAligned: false,
    logEnd: null,
    isSynced: false,
    caughtUpAtMs: leader.isInIsr ? leader.nowMs : Number.NEGATIVE_INFINITY,
    sampleEnd: leader.logEnd,
    sampledAtMs: leader.nowMs,
  };
}

/** A follower as it opens a channel: its process, its log end, and whether its log is a prefix of the leader's. */
export interface ChannelStart {
  readonly brokerEpoch: BrokerEpoch;
  readonly logEnd: Offset;
  readonly isAligned: boolean;
  /** The follower is in the ISR, and its log ends below the high watermark. */
  readonly lacksCommitted?: boolean;
}

/**
 * The follower has opened a channel. A log end below one that the follower acked earlier in this epoch, or below the
 * high watermark of an ISR member, means that it lost writes: the earlier ack no longer applies, and the follower
 * is out of sync at once.
 */
export function noteOpen(progress: FollowerProgress, channel: ChannelStart): "lostWrites" | "intact" {
  progress.brokerEpoch = channel.brokerEpoch;
  progress.isAligned = channel.isAligned;
  progress.isSynced = false;
  if (channel.lacksCommitted !== true && channel.logEnd >= (progress.logEnd ?? channel.logEnd)) return "intact";
  progress.logEnd = null;
  progress.caughtUpAtMs = Number.NEGATIVE_INFINITY;
  return "lostWrites";
}

/** What the leader checks a follower's ack against. */
export interface CountingContext {
  readonly leaderEpoch: LeaderEpoch;
  /** Broker epoch of the follower's process in the leader's metadata. */
  readonly brokerEpoch: BrokerEpoch;
  /** See `FollowerProgress.isAligned`. */
  readonly isAligned: boolean;
  /** Offset of the leader's first record that is still there. */
  readonly copyStart: Offset;
  readonly logEnd: Offset;
  /** Leader epoch of the leader's record before the acked log end; −1 when the leader has none. */
  readonly epochBefore: LeaderEpoch;
}

/**
 * Whether a follower's log end counts for the high watermark. It counts only in the current leader epoch, on a channel
 * whose logs matched, and from the process that the metadata knows. The follower's last record must also be the
 * leader's own: (epoch, offset) names one record for ever, so everything below it is the same too.
 */
export function countsLogEnd(ack: FollowerAck, context: CountingContext): boolean {
  if (ack.leaderEpoch !== context.leaderEpoch) return false;
  if (!context.isAligned || ack.brokerEpoch !== context.brokerEpoch) return false;
  if (ack.logEnd > context.logEnd) return false;
  // `alignmentOf` has accepted the empty log, or retention has emptied the log since.
  if (ack.lastEpoch === -1) return true;
  // The leader has no record below its first one to compare with.
  if (ack.logEnd <= context.copyStart) return true;
  return ack.lastEpoch === context.epochBefore;
}

/** Applies an ack that is valid (`countsLogEnd`). An ack below the previous one means that the follower lost writes. */
export function noteAck(progress: FollowerProgress, ack: FollowerAck, leader: LeaderView): "lostWrites" | "intact" {
  const { logEnd } = ack;
  const hasLostWrites = progress.logEnd !== null && logEnd < progress.logEnd;
  progress.logEnd = logEnd;
  progress.isSynced = ack.isSynced;
  if (hasLostWrites) {
    progress.caughtUpAtMs = Number.NEGATIVE_INFINITY;
    return "lostWrites";
  }
  if (logEnd >= progress.sampleEnd) {
    progress.caughtUpAtMs = Math.max(progress.caughtUpAtMs, progress.sampledAtMs);
    progress.sampleEnd = leader.logEnd;
    progress.sampledAtMs = leader.nowMs;
  }
  if (logEnd >= leader.logEnd) progress.caughtUpAtMs = leader.nowMs;
  return "intact";
}

/**
 * Time has passed. A follower that has everything states nothing, and stays caught up while its channel is open.
 * Otherwise the first record after a pause would find it behind for as long as the pause was.
 */
export function noteQuiet(progress: FollowerProgress, leader: LeaderView): void {
  if (progress.isAligned && hasAll(progress, leader)) progress.caughtUpAtMs = leader.nowMs;
}

/** The follower has acked the leader's own log end. */
export const hasAll = ({ logEnd }: FollowerProgress, leader: Pick<LeaderView, "logEnd">): boolean =>
  logEnd !== null && logEnd >= leader.logEnd;

/** Milliseconds since the follower last had everything; 0 while it has. */
export function lagMs(progress: FollowerProgress, leader: LeaderView): number {
  if (hasAll(progress, leader)) return 0;
  return leader.nowMs - progress.caughtUpAtMs;
}

/** Whether an ISR member has lost records that it had acknowledged, and has not caught up since. */
export const isBehindItsAcks = ({ caughtUpAtMs }: FollowerProgress): boolean =>
  caughtUpAtMs === Number.NEGATIVE_INFINITY;

/** The follower's log has been a prefix of the leader's in this leader epoch. */
export const hasFollowed = (progress: Pick<FollowerProgress, "isAligned" | "logEnd">): boolean =>
  progress.isAligned || progress.logEnd !== null;

/** Whether the follower has yet to compare its log, and still has time to. Its sample dates from the epoch's start. */
export const isAwaited = (progress: FollowerProgress, leader: LeaderView, timeoutMs: number): boolean =>
  !hasFollowed(progress) && leader.nowMs - progress.sampledAtMs <= timeoutMs;
