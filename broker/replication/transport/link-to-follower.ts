import type { Clock, Timer } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { Fifo } from "#base/fifo.ts";
import { type BrokerId, type Offset, type PartitionIndex, type TopicId, NO_OFFSET } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { writeAndRelease } from "#base/memory-pool.ts";
import { type Lease, releaseAll } from "#base/slab-pool.ts";
import type { ByteStream } from "#ports/network.ts";
import { baseOffsetOf } from "#protocol/records/record-batch.ts";
import type { Alignment } from "../leader/alignment.ts";
import { offsetAfter } from "../batch-walk.ts";
import { Channel } from "./leader-channel.ts";
import { PACED_FRAME_BYTES, PacedCopy } from "./copy-pacer.ts";
import type { CopyThrottle } from "./copy-throttle.ts";
import { FrameDecoder } from "./frame-decoder.ts";
import {
  type CheckedFrame,
  encodeCheck,
  encodeDataHeader,
  encodeEnded,
  encodeMarks,
  encodeOpened,
  encodePing,
  encodeStart,
  encodeSync,
  type FromFollower,
  type FromLeader,
  type HelloFrame,
  type OpenedFrame,
  type OpenFrame,
  REPLICATION_VERSION,
  type StartedFrame,
  type SyncedFrame,
  type AckFrame,
} from "./frames.ts";
import { type Contact, KeepAlive } from "./keep-alive.ts";
import { AckWaits, type LinkSample } from "./link-waits.ts";
import { PendingMarks } from "./pending-marks.ts";
import { deletedEpochBelow } from "../last-deleted.ts";
import { leaderEpochStanding } from "../leader-epochs.ts";
import type { RackTraffic } from "../rack-traffic.ts";
import type { Replica } from "../replica.ts";
import { RestartPoints, type RestartPointsHost, skipsRemoteRecords } from "../tiered/restart-points.ts";
import { encodeRemote, encodeRestartPoint } from "./remote-frames.ts";

/** Limits of the bytes pushed and not yet acked by the follower: for one channel, and for all channels of a stream. */
const CHANNEL_WINDOW_BYTES = 8 * 1024 * 1024;
const LINK_WINDOW_BYTES = 32 * 1024 * 1024;
/** Limit of the bytes that the network has not accepted yet. Above it, pushing pauses. */
const PENDING_BYTES_MAX = 4 * 1024 * 1024;
/** Bytes of one data frame, unless a single batch is larger; the next channel has its turn after it. */
const PUSH_BYTES_MAX = 256 * 1024;
const DISK_READ_BYTES = 1024 * 1024;
/** Maximum number of disk reads in flight for one follower. */
const DISK_READS_MAX = 2;
const READ_AGAIN_MS = 250;
const RESTART_POINT_AGAIN_MS = 1000;

export interface LinkToFollowerHost extends RestartPointsHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  /** "" until the cluster id is known. */
  clusterId(): string;
  get(topicId: TopicId, partition: PartitionIndex): Replica | undefined;
  /** Whether consumers read from followers, too. */
  followersServeReads(): boolean;
  /** Limits the rate of pushes to replicas that are catching up. All links share it. */
  readonly copyThrottle: CopyThrottle;
  /** Only the leader counts a stream, in both directions, so that a sum over brokers has each byte once. */
  readonly rackTraffic: RackTraffic;
}

/**
 * The leader's side of one follower's stream. It pushes records as soon as they are appended, with the frames of many
 * channels in one write, and never more than the follower's acks allow.
 */
export class LinkToFollower {
  readonly ackWaits = new AckWaits();
  readonly #host: LinkToFollowerHost;
  readonly #stream: ByteStream;
  readonly #decoder: FrameDecoder;
  readonly #channels = new Map<number, Channel>();
  /** By partition: a follower has one channel at a time. */
  readonly #newest = new Map<Replica, Channel>();
  /** Channels that may have records to push, served round-robin. */
  readonly #queue = new Fifo<Channel>();
  readonly #marks: PendingMarks<Channel>;
  /** Follower log end offsets that fall inside a batch. An empty follower must restart at this log's start. */
  readonly #misaligned = new WeakMap<Replica, Offset>();
  /** The leases of the push in progress. */
  readonly #leases: Lease[] = [];
  /** Runs while a channel waits for the replication throttle. */
  #budgetTimer: Timer | null = null;
  #restartPoints: RestartPoints | null = null;
  #follower: BrokerId | null = null;
  #unackedBytes = 0;
  #diskReads = 0;
  #isFlushQueued = false;
  #isClosed = false;
  readonly #keepAlive: KeepAlive;
  readonly #onClosed: (link: LinkToFollower) => void;

  constructor(host: LinkToFollowerHost, stream: ByteStream, onClosed: (link: LinkToFollower) => void) {
    this.#host = host;
    this.#stream = stream;
    this.#onClosed = onClosed;
    this.#keepAlive = new KeepAlive(host.clock);
    this.#marks = new PendingMarks(host, (channels) => this.#sendMarks(channels));
    this.#decoder = new FrameDecoder({ allocate: null }, (frame) => this.#onFrame(frame));
    stream.onData = (chunk) => this.#onData(chunk);
    stream.onDrain = () => this.#scheduleFlush();
    stream.onClose = () => this.#closed();
  }

  /** −1 before the follower's first frame. */
  get follower(): BrokerId {
    return this.#follower ?? (-1 as BrokerId);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Bytes pushed and not yet acked. */
  get unackedBytes(): number {
    return this.#unackedBytes;
  }

  get contact(): Contact | null {
    return this.#follower === null ? null : { peer: this.#follower, atMs: this.#keepAlive.readAtMs };
  }

  takeSample(nowMs: number): LinkSample {
    const channels = this.#unackedBytes > 0 ? this.#channels.values() : [];
    return { peer: this.follower, ...this.ackWaits.takeSample({ channels, unackedBytes: this.#unackedBytes }, nowMs) };
  }

  close(): void {
    this.#stream.destroy();
    this.#closed();
  }

  /** Queues a channel that may have more records to push. */
  queue(channel: Channel): void {
    if (channel.isQueued || this.#isClosed) return;
    channel.isQueued = true;
    this.#queue.push(channel);
    this.#scheduleFlush();
  }

  queueMark(channel: Channel): void {
    if (!this.#isClosed) this.#marks.add(channel);
  }

  sendStart(channel: Channel): void {
    if (this.#isClosed || !channel.isLive) return;
    const { start } = channel.replica;
    start.save(() => {
      if (this.#isClosed || !channel.isLive) return;
      this.#write(encodeStart({ handle: channel.frame.handle, logStart: start.propagated }));
    });
  }

  sendRemote(channel: Channel): void {
    const { log, highWatermark, start } = channel.replica;
    if (log.remote === null || this.#isClosed || !channel.isLive) return;
    this.#write(encodeRemote({ handle: channel.frame.handle, highWatermark, logStart: start.propagated }, log.remote));
  }

  sendCheck(channel: Channel, question: number): void {
    if (this.#isClosed || !channel.isLive) return;
    this.#write(encodeCheck({ handle: channel.frame.handle, question }));
  }

  sendSync(channel: Channel, end: Offset): void {
    channel.isSyncing = true;
    this.#write(encodeSync({ kind: "sync", handle: channel.frame.handle, end }));
  }

  sendEnded(channel: Channel): void {
    this.#write(encodeEnded(channel.frame.handle));
  }

  #onData(chunk: Uint8Array): void {
    if (this.#isClosed) return;
    this.#keepAlive.onRead();
    this.ackWaits.onHeard(this.#keepAlive.readAtMs);
    try {
      this.#decoder.push(chunk);
      this.#host.rackTraffic.addForBroker(this.follower, chunk.length);
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      this.#refuse(error.message);
    }
  }

  #onFrame(frame: FromFollower | FromLeader): void {
    if (this.#isClosed) return;
    if (this.#follower === null && frame.kind !== "hello") return this.#refuse("the first frame is not a handshake");
    switch (frame.kind) {
      case "hello":
        return this.#onHello(frame);
      case "open":
        return this.#onOpen(frame);
      case "ack":
        return this.#onAck(frame);
      case "started":
        return this.#onStarted(frame);
      case "checked":
        return this.#onChecked(frame);
      case "synced":
        return this.#onSynced(frame);
      case "close":
        return this.#onClose(frame.handle);
      case "ping":
        return;
      default:
        this.#refuse(`unexpected frame of kind ${frame.kind} from a follower`);
    }
  }

  #onHello(frame: HelloFrame): void {
    const { me } = this.#host;
    if (frame.version !== REPLICATION_VERSION)
      return this.#refuse(`replication protocol version ${frame.version} is not supported`);
    if (frame.clusterId !== this.#host.clusterId()) return this.#refuse("the follower belongs to another cluster");
    if (frame.leader !== me)
      return this.#refuse(`the follower expects broker ${frame.leader}, but this is broker ${me}`);
    this.#follower = frame.follower;
  }

  #onOpen(frame: OpenFrame): void {
    const { handle } = frame;
    if (this.#channels.has(handle)) return this.#refuse(`handle ${handle} is in use`);
    const replica = this.#host.get(frame.topicId, frame.partition);
    const leadership = replica?.leadership ?? null;
    if (replica === undefined || leadership === null) return this.#refuseChannel(handle);
    const standing = leaderEpochStanding({ named: frame.leaderEpoch, current: leadership.epoch });
    if (standing !== "current") return this.#refuseChannel(handle);
    const channel = new Channel(this, frame, replica);
    const hasNothingToLose = frame.lastEpoch < 0 || frame.logEnd <= replica.log.logStart;
    const isMisaligned = hasNothingToLose && this.#misaligned.get(replica) === frame.logEnd;
    const alignment = leadership.opened(this.follower, isMisaligned ? { ...frame, logEnd: NO_OFFSET } : frame, channel);
    if (alignment === null) return this.#refuseChannel(handle);
    this.#replace(channel);
    channel.leadership = leadership;
    channel.isAligned = alignment.kind === "aligned";
    this.#channels.set(handle, channel);
    this.#newest.set(replica, channel);
    this.#write(encodeOpened(answerOf(channel, alignment)));
    if (!channel.isAligned) return;
    if (skipsRemoteRecords(replica, this.follower, frame)) void this.#sendRestartPoint(channel);
    else this.sendRemote(channel);
    this.queue(channel);
    if (leadership.mustAskStart(this.follower)) this.sendStart(channel);
    const question = leadership.openQuestion;
    if (question !== null) this.sendCheck(channel, question);
  }

  /** Without a restart point, the follower copies the records if this broker has them, and otherwise asks again. */
  async #sendRestartPoint(channel: Channel): Promise<void> {
    const { replica, frame } = channel;
    const isWanted = (): boolean => channel.isLive;
    channel.isReading = true;
    channel.leadership?.setPaused(this.follower, channel, { isPaused: true });
    this.#restartPoints ??= new RestartPoints(this.#host);
    const point = await this.#restartPoints.find(replica, frame.logEnd, isWanted);
    if (!channel.isLive) return;
    if (point !== null) return this.#write(encodeRestartPoint(frame.handle, point));
    this.sendRemote(channel);
    if (frame.logEnd < replica.log.copyStart) return this.#resumeAfter(channel, RESTART_POINT_AGAIN_MS);
    channel.leadership?.setPaused(this.follower, channel, { isPaused: false });
    channel.isReading = false;
    this.queue(channel);
  }

  /** Drops the follower's previous channel for the partition. The stream is ordered, so all its acks have arrived. */
  #replace(channel: Channel): void {
    const before = this.#newest.get(channel.replica);
    if (before === undefined) return;
    this.#channels.delete(before.frame.handle);
    this.#forget(before);
  }

  #refuseChannel(handle: number): void {
    this.#write(encodeOpened({ kind: "opened", handle, outcome: "refused" }));
  }

  #onAck(frame: AckFrame): void {
    const channel = this.#channels.get(frame.handle);
    if (channel === undefined) return;
    this.#unackedBytes -= channel.release(frame.logEnd, this.#keepAlive.readAtMs);
    if (this.#queue.size > 0) this.#scheduleFlush();
    if (channel.paced !== null) this.#host.copyThrottle.pacer.onAck(channel.paced, frame.logEnd);
    const { leaderEpoch, brokerEpoch } = channel.frame;
    const { lastEpoch, logEnd, isSynced } = frame;
    // The ack is passed on even if the channel's leader epoch has ended: only `countsLogEnd` validates acks.
    const leadership = channel.replica.leadership;
    leadership?.onAck(this.follower, { leaderEpoch, brokerEpoch, lastEpoch, logEnd, isSynced }, channel);
    if (channel.pushedEnd < channel.replica.log.logEnd) this.queue(channel);
  }

  #onStarted({ handle, logStart }: StartedFrame): void {
    const channel = this.#channels.get(handle);
    if (channel?.isLive !== true) return;
    channel.replica.start.corroborate(logStart);
    channel.leadership?.started(this.follower, logStart);
  }

  #onChecked({ handle, question }: CheckedFrame): void {
    const channel = this.#channels.get(handle);
    if (channel?.isLive === true) channel.leadership?.check.answered(this.follower, question);
  }

  #onSynced({ handle, end }: SyncedFrame): void {
    const channel = this.#channels.get(handle);
    if (channel?.isLive !== true) return;
    channel.isSyncing = false;
    channel.syncedEnd = end;
    channel.leadership?.onReplicaSynced();
  }

  #onClose(handle: number): void {
    const channel = this.#channels.get(handle);
    if (channel === undefined) return;
    this.#channels.delete(handle);
    if (this.#newest.get(channel.replica) === channel) this.#newest.delete(channel.replica);
    this.#forget(channel);
    this.#write(encodeEnded(handle));
  }

  #forget(channel: Channel): void {
    channel.isAligned = false;
    channel.retry?.cancel();
    this.#unackedBytes -= channel.release(channel.pushedEnd);
    channel.leadership?.closed(this.follower, channel);
  }

  #scheduleFlush(): void {
    if (this.#isFlushQueued || this.#isClosed) return;
    this.#isFlushQueued = true;
    this.#host.clock.soon(this.#flush);
  }

  /** Pushes one frame per channel, round-robin, until nothing is left or the limits on bytes in flight are reached. */
  readonly #flush = (): void => {
    this.#isFlushQueued = false;
    if (this.#isClosed || this.#queue.size === 0) return;
    this.#stream.cork();
    const nowMs = this.#host.clock.monotonic();
    const blocked: Channel[] = [];
    while (this.#queue.size > 0 && this.#hasRoom()) {
      const channel = this.#queue.shift();
      channel.isQueued = false;
      const outcome = this.#push(channel, nowMs);
      if (outcome === "done") continue;
      channel.isQueued = true;
      if (outcome === "more") this.#queue.push(channel);
      else blocked.push(channel);
    }
    for (const channel of blocked) this.#queue.push(channel);
    this.#marks.onPush();
    const hadRoom = this.#hasRoom();
    this.#stream.uncork();
    if (!hadRoom && this.#hasRoom()) this.#scheduleFlush();
  };

  #hasRoom(): boolean {
    return this.#unackedBytes < LINK_WINDOW_BYTES && this.#stream.pendingBytes < PENDING_BYTES_MAX;
  }

  /** Pushes one frame. An ack, a completed disk read or a drained stream requeues a blocked channel. */
  #push(channel: Channel, nowMs: number): "done" | "more" | "blocked" {
    if (!channel.isLive || channel.isReading) return "done";
    const { log } = channel.replica;
    if (channel.pushedEnd >= log.logEnd) return "done";
    if (channel.pushedEnd < log.copyStart) {
      // Retention has removed the next records: the follower has to open a new channel and start over.
      channel.end();
      return "done";
    }
    if (channel.unackedBytes >= CHANNEL_WINDOW_BYTES) return "done";
    if (this.#mustWait(channel)) return "blocked";
    const leases = this.#leases;
    const chunks = log.readTail(channel.pushedEnd, { endOffset: log.logEnd, maxBytes: PUSH_BYTES_MAX, leases });
    if (chunks === null) {
      if (this.#diskReads >= DISK_READS_MAX) return "blocked";
      void this.#readDisk(channel);
      return "done";
    }
    this.#send(channel, chunks, nowMs);
    releaseAll(leases);
    return channel.isLive && channel.pushedEnd < log.logEnd ? "more" : "done";
  }

  /** A follower that is far behind is throttled. A follower that is in sync, or about to be, never is. */
  #mustWait(channel: Channel): boolean {
    const { copyThrottle } = this.#host;
    const { replica } = channel;
    const isCatchingUp = this.#isCatchingUp(channel);
    const isPaced = isCatchingUp && copyThrottle.isPaced(replica.row, this.follower);
    channel.paced = isPaced ? (channel.paced ?? new PacedCopy(replica)) : null;
    if (!isCatchingUp) return false;
    const { paced } = channel;
    const waitMs = paced === null ? copyThrottle.waitMs(replica.row, this.follower) : copyThrottle.pacer.waitMs(paced);
    if (waitMs === 0) return false;
    this.#budgetTimer ??= this.#host.clock.after(waitMs, () => {
      this.#budgetTimer = null;
      this.#scheduleFlush();
    });
    return true;
  }

  #isCatchingUp(channel: Channel): boolean {
    return channel.leadership?.isCatchingUp(this.follower) ?? false;
  }

  async #readDisk(channel: Channel): Promise<void> {
    const { log } = channel.replica;
    channel.isReading = true;
    this.#diskReads++;
    const leases: Lease[] = [];
    try {
      // The follower would reject a damaged batch, but this broker has to notice it too.
      const limits = { endOffset: log.logEnd, maxBytes: diskReadBytesOf(channel), verify: true, leases };
      const chunks = await log.read(channel.pushedEnd, limits);
      channel.isReading = false;
      channel.hasReadFailed = false;
      if (channel.isLive && !this.#isClosed) this.#send(channel, chunks, this.#host.clock.monotonic());
    } catch (error) {
      if (channel.isLive && !this.#isClosed) this.#readLater(channel, error);
    } finally {
      releaseAll(leases);
      this.#diskReads--;
      if (channel.isLive) this.queue(channel);
      this.#scheduleFlush();
    }
  }

  /** An empty log can start at any offset: at an earlier log start of this log, or where its recovery has left it. */
  #endMisaligned(channel: Channel): void {
    const { replica, pushedEnd: logEnd } = channel;
    if (this.#misaligned.get(replica) !== logEnd) {
      const fields = { topic: replica.topic, partition: replica.partition, follower: this.follower, logEnd };
      this.#host.logger.warn("follower's log ends inside a batch; closing its replication channel", fields);
    }
    this.#misaligned.set(replica, logEnd);
    channel.end();
  }

  /** The channel stays open, and continues when the range is repaired. */
  #readLater(channel: Channel, error: unknown): void {
    const { topic, partition } = channel.replica;
    const fields = { topic, partition, follower: this.follower, error: String(error) };
    if (!channel.hasReadFailed) this.#host.logger.warn("cannot read records for a follower; retrying", fields);
    channel.hasReadFailed = true;
    this.#resumeAfter(channel, READ_AGAIN_MS);
  }

  #resumeAfter(channel: Channel, delayMs: number): void {
    channel.isReading = true;
    channel.retry = this.#host.clock.after(delayMs, () => {
      channel.isReading = false;
      this.queue(channel);
    });
  }

  #send(channel: Channel, chunks: readonly Uint8Array[], nowMs: number): void {
    const last = chunks[chunks.length - 1];
    if (last === undefined) return;
    if (baseOffsetOf(chunks[0]!, 0) < channel.pushedEnd) return this.#endMisaligned(channel);
    let bytes = 0;
    for (const chunk of chunks) bytes += chunk.length;
    const { highWatermark, start, row, log } = channel.replica;
    const isCatchingUp = this.#isCatchingUp(channel);
    if (isCatchingUp) this.#host.copyThrottle.spend(bytes, row, this.follower);
    const { handle } = channel.frame;
    this.#write(encodeDataHeader({ handle, highWatermark, logStart: start.propagated }, bytes));
    for (const chunk of chunks) writeAndRelease(this.#stream, chunk);
    this.#host.rackTraffic.addForBroker(this.follower, bytes);
    const end = offsetAfter(last);
    const isBacklog = isCatchingUp || (end < log.logEnd && !row.isr.includes(this.follower));
    channel.notePush({ end, bytes, awaitedSinceMs: isBacklog ? null : nowMs });
    if (channel.paced !== null) this.#host.copyThrottle.pacer.onSent(channel.paced, { bytes, end: channel.pushedEnd });
    channel.sentMark = highWatermark;
    this.#unackedBytes += bytes;
  }

  /** Sends the high watermarks that could not be sent together with records. */
  #sendMarks(channels: readonly Channel[]): void {
    this.#stream.cork();
    for (const channel of channels) {
      const { highWatermark, start } = channel.replica;
      channel.sentMark = highWatermark;
      this.#write(encodeMarks({ handle: channel.frame.handle, highWatermark, logStart: start.propagated }));
    }
    this.#stream.uncork();
  }

  checkKeepAlive(): void {
    if (this.#isClosed) return;
    const action = this.#keepAlive.check();
    if (action === "close") this.close();
    else if (action === "ping") this.#write(encodePing());
  }

  #write(bytes: Uint8Array): void {
    this.#keepAlive.onWrite();
    this.#host.rackTraffic.addForBroker(this.follower, bytes.length);
    this.#stream.write(bytes);
  }

  #refuse(reason: string): void {
    this.#host.logger.warn("replication stream rejected", { remote: this.#stream.remote, reason });
    this.close();
  }

  #closed(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#decoder.stop();
    this.#marks.stop();
    this.#budgetTimer?.cancel();
    this.#queue.clear();
    for (const channel of this.#channels.values()) this.#forget(channel);
    this.#channels.clear();
    this.#newest.clear();
    this.#onClosed(this);
  }
}

/** A paced copy that cannot keep up with its producers in small frames uses large frames. */
const diskReadBytesOf = ({ paced }: Channel): number =>
  paced === null || paced.creditBytes >= DISK_READ_BYTES ? DISK_READ_BYTES : PACED_FRAME_BYTES;

function answerOf(channel: Channel, alignment: Alignment): OpenedFrame {
  const { handle } = channel.frame;
  const { highWatermark, start } = channel.replica;
  const { completeFromEpoch } = channel.replica.completeness;
  const claim = { completeFromEpoch, logStart: start.propagated };
  switch (alignment.kind) {
    case "aligned":
      channel.sentMark = highWatermark;
      return { kind: "opened", handle, outcome: "aligned", highWatermark, logStart: start.propagated };
    case "diverged":
      return { kind: "opened", handle, outcome: "diverged", end: alignment.end, claim };
    case "restart": {
      const deletedEpoch = deletedEpochBelow(start.lastDeleted, alignment.copyStart);
      return { kind: "opened", handle, outcome: "restart", logStart: alignment.copyStart, deletedEpoch, claim };
    }
  }
}
