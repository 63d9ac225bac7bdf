import { Backoff, backoffMs } from "#base/backoff.ts";
import type { Clock, Timer } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { Fifo } from "#base/fifo.ts";
import { type BrokerEpoch, type BrokerId, FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import type { Logger } from "#base/logging.ts";
import { AdaptiveTimeout } from "#base/adaptive-timeout.ts";
import { isInSlab, type SlabPool } from "#base/slab-pool.ts";
import { REPLICATION_PATH } from "#contract/internal-routes.ts";
import type { Address, ByteStream, Network } from "#ports/network.ts";
import { type CopySpace, PAUSED_COPY_RETRY_MS } from "../follower/copy-space.ts";
import type { Following } from "../follower/following.ts";
import { isSyncForCommit } from "../requested-sync.ts";
import { FrameBuffers } from "./frame-buffers.ts";
import { FrameDecoder } from "./frame-decoder.ts";
import {
  type CheckFrame,
  type DataFrame,
  encodeChecked,
  encodeClose,
  encodeHello,
  encodeOpen,
  encodePing,
  encodeStarted,
  encodeSync,
  encodeAck,
  type FromFollower,
  type FromLeader,
  type MarksFrame,
  type OpenedFrame,
  type RemoteFrame,
  REPLICATION_VERSION,
  type RestartPointFrame,
  type StartFrame,
  type SyncFrame,
} from "./frames.ts";
import { type Contact, KeepAlive } from "./keep-alive.ts";
import type { LinkSample } from "./link-waits.ts";
import { RetryStreak } from "./retry-streak.ts";

const DIAL_TIMEOUT_MS = 1000;
const BACKOFF = { minMs: 10, maxMs: 200 };
/** Each restart point may cost the leader a request to the object store. */
const RESTART_POINT_AGAIN_MS = 1000;
/** A channel that stays open this long has worked, even if its partition is idle. */
const STABLE_CHANNEL_MS = 5000;

/** Why a follower opens another channel. */
const REOPEN_REASONS = {
  refused: "the leader rejects the channel; the brokers may have different metadata",
  ended: "the leader closes the channel; see the leader's log",
  conflict: "the leader lacks records that may be committed",
  diverged: "the log diverges from the leader's log",
  restart: "the leader tells the follower to empty its log",
  restartPoint: "the leader tells the follower to skip the records that are in the object store",
  corrupt: "the leader sends invalid record batches",
  gap: "the leader's batches do not start at the log end offset",
  unended: "the leader may have compacted the marker of an open transaction",
} as const;

export interface LinkToLeaderHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly network: Network;
  readonly slabs?: SlabPool | undefined;
  readonly copySpace?: CopySpace;
  clusterId(): string;
  /** Broker epoch of this process. */
  brokerEpoch(): BrokerEpoch;
  /** HTTP address of a broker; null while it is not known. */
  addressOf(broker: BrokerId): Address | null;
}

/** One partition's channel, as its follower sees it. */
interface Channel {
  readonly handle: number;
  readonly following: Following;
  /** `asked`: awaits the leader's response. `closing`: closed by this follower, awaits the leader's confirmation. */
  state: "asked" | "aligned" | "closing" | "closed";
  isAckQueued: boolean;
  /** The log start offset that the leader waits for this follower to reach; null if the leader is not waiting. */
  wantedStart: Offset | null;
  /** Buffers of the records that are not written to the log file yet, in offset order. */
  readonly unwritten: Fifo<{ readonly end: Offset; readonly buffer: Uint8Array }>;
}

/** A partition that is replicated over this link. */
interface Copy {
  channel: Channel | null;
  /** The channels that have ended since replication last made progress; null until one has. */
  failed: { readonly streak: RetryStreak; readonly logEnd: Offset; readonly atMs: number } | null;
  retry: Timer | null;
}

/**
 * A follower's link to one leader. It opens a channel for every partition that it replicates from that leader, appends
 * what the leader pushes, and acks its log ends. All acks of one event loop turn share one write.
 */
export class LinkToLeader {
  readonly leader: BrokerId;
  readonly #host: LinkToLeaderHost;
  readonly #copies = new Map<Following, Copy>();
  readonly #channels = new Map<number, Channel>();
  /** Channels whose log end is to be acked. */
  readonly #acks = new Fifo<Channel>();
  readonly #buffers = new FrameBuffers();
  #stream: ByteStream | null = null;
  #dialled: Address | null = null;
  /** The dial in progress. A dial to a newer address replaces it. */
  #dialling: object | null = null;
  /**
   * Extends the connect timeout under load. With a fixed timeout, a follower that is short of CPU time would never
   * connect, and would block acks=all until it leaves the ISR.
   */
  readonly #timeout: AdaptiveTimeout;
  #isStopped = false;
  readonly #redialBackoff = new Backoff(BACKOFF);
  readonly #redials = new RetryStreak();
  /** All partitions of a link may fail for the same reason. */
  readonly #limitedLogger: Logger;
  #redial: Timer | null = null;
  #nextHandle = 1;
  /** Since when this follower has tried to reach the leader; null once the leader has responded on a stream. */
  #diallingSinceMs: number | null = null;
  #receivedBytes = 0;
  readonly #keepAlive: KeepAlive;

  constructor(host: LinkToLeaderHost, leader: BrokerId) {
    this.#host = host;
    this.leader = leader;
    this.#keepAlive = new KeepAlive(host.clock);
    this.#timeout = new AdaptiveTimeout(host.clock);
    this.#limitedLogger = new LimitedLogger(host);
  }

  get isConnected(): boolean {
    return this.#stream !== null;
  }

  get contact(): Contact | null {
    return this.#stream === null ? null : { peer: this.leader, atMs: this.#keepAlive.readAtMs };
  }

  takeSample(nowMs: number): LinkSample {
    const awaitsLeader = this.#stream === null ? this.#copies.size > 0 : this.#channels.size > 0;
    if (!awaitsLeader) this.#diallingSinceMs = null;
    const bytes = this.#receivedBytes;
    this.#receivedBytes = 0;
    return { peer: this.leader, waitMs: nowMs - (this.#diallingSinceMs ?? nowMs), bytes };
  }

  follow(following: Following): void {
    if (this.#copies.has(following) || this.#isStopped) return;
    if (this.#copies.size === 0) this.#redials.reset();
    this.#copies.set(following, { channel: null, failed: null, retry: null });
    if (this.#stream !== null) this.#open(following);
    else this.#dialNow();
  }

  unfollow(following: Following): void {
    const copy = this.#copies.get(following);
    if (copy === undefined) return;
    copy.retry?.cancel();
    this.#copies.delete(following);
    if (copy.channel !== null) this.#closeChannel(copy.channel);
  }

  /** This follower has removed records that the leader still has, so it reports its log start to the leader. */
  reportLogStart(following: Following): void {
    const channel = this.#copies.get(following)?.channel;
    if (channel?.state !== "aligned") return;
    channel.wantedStart = higherOffset(channel.wantedStart ?? FIRST_OFFSET, following.partition.log.logStart);
    this.#confirmStart(channel);
  }

  /** Broker metadata has changed: a restarted leader may have a new address. */
  onBrokers(): void {
    const address = this.#host.addressOf(this.leader);
    if (address === null || this.#copies.size === 0) return;
    if (this.#hasDialled(address)) return;
    this.#stream?.destroy();
    if (this.#stream === null) this.#dialNow();
  }

  stop(): void {
    this.#isStopped = true;
    this.#redial?.cancel();
    for (const { retry } of this.#copies.values()) retry?.cancel();
    this.#copies.clear();
    this.#stream?.destroy();
  }

  #hasDialled({ host, port }: Address): boolean {
    return this.#dialled?.host === host && this.#dialled.port === port;
  }

  #dialNow(): void {
    this.#redialBackoff.reset();
    this.#redial?.cancel();
    this.#redial = null;
    void this.#dial();
  }

  async #dial(): Promise<void> {
    if (this.#isStopped || this.#stream !== null || this.#copies.size === 0) return;
    const address = this.#host.addressOf(this.leader);
    if (address === null) return this.#redialLater("its address is unknown");
    if (this.#dialling !== null && this.#hasDialled(address)) return;
    this.#diallingSinceMs ??= this.#host.clock.monotonic();
    const dialling = {};
    this.#dialling = dialling;
    this.#dialled = address;
    const result = await this.#timeout.attempt(DIAL_TIMEOUT_MS, (limit) =>
      this.#host.network.exchange(address, REPLICATION_PATH, limit),
    );
    if (this.#dialling !== dialling) {
      if (result.kind === "accepted") result.stream.destroy();
      return;
    }
    this.#dialling = null;
    if (result.kind === "accepted") {
      if (this.#isStopped || this.#copies.size === 0) result.stream.destroy();
      else this.#connect(result.stream);
      return;
    }
    const why = result.kind === "refused" ? `${result.status} ${result.text}` : result.reason;
    this.#host.logger.debug("cannot connect to the leader", { leader: this.leader, why });
    this.#redialLater(why);
  }

  #redialLater(why: string): void {
    if (this.#isStopped || this.#copies.size === 0) return;
    if (this.#redials.add(this.#host.clock.monotonic())) {
      const fields = { leader: this.leader, attempts: this.#redials.count, why };
      this.#host.logger.warn("cannot open a replication stream to the leader; retrying", fields);
    }
    this.#redial?.cancel();
    this.#redial = this.#host.clock.after(this.#redialBackoff.nextMs(), () => void this.#dial());
  }

  #connect(stream: ByteStream): void {
    const { me: follower, slabs } = this.#host;
    this.#stream = stream;
    this.#keepAlive.onRead();
    const decoder = new FrameDecoder({ allocate: (sizeBytes) => this.#buffers.take(sizeBytes), slabs }, (frame) =>
      this.#onFrame(frame),
    );
    stream.readPlanner = decoder;
    stream.onData = (chunk) => this.#onData(decoder, chunk);
    stream.onClose = () => {
      decoder.stop();
      this.#disconnected();
    };
    stream.cork();
    const clusterId = this.#host.clusterId();
    this.#write(encodeHello({ version: REPLICATION_VERSION, follower, leader: this.leader, clusterId }));
    for (const following of [...this.#copies.keys()]) this.#open(following);
    stream.uncork();
  }

  #disconnected(): void {
    this.#stream = null;
    for (const channel of this.#channels.values()) this.#drop(channel);
    for (const copy of this.#copies.values()) {
      copy.retry?.cancel();
      copy.retry = null;
    }
    this.#redialLater("the stream was closed");
  }

  /** Opens a channel, unless the partition has one or is no longer replicated. */
  #open(following: Following): void {
    const copy = this.#copies.get(following);
    if (copy === undefined || copy.channel !== null || this.#stream === null) return;
    copy.retry?.cancel();
    copy.retry = null;
    if (!following.isCopying) return this.#openLater(following);
    if (this.#host.copySpace?.staysPaused(following) === true) return this.#openLater(following, PAUSED_COPY_RETRY_MS);
    const { topicId, partition } = following.partition;
    const handle = this.#nextHandle++;
    const channel: Channel = {
      handle,
      following,
      state: "asked",
      isAckQueued: false,
      wantedStart: null,
      unwritten: new Fifo(),
    };
    copy.channel = channel;
    this.#channels.set(handle, channel);
    const brokerEpoch = this.#host.brokerEpoch();
    this.#write(encodeOpen({ handle, topicId, partition, brokerEpoch, ...following.channelStart() }));
  }

  /** The partition's channel has ended, and another will follow. Warns if that repeats without progress. */
  #noteFailure(following: Following, reason: keyof typeof REOPEN_REASONS): void {
    const copy = this.#copies.get(following);
    if (copy === undefined) return;
    const { topic, partition, log } = following.partition;
    const [atMs, logEnd] = [this.#host.clock.monotonic(), log.logEnd];
    const { failed } = copy;
    const isRepeated = failed !== null && logEnd <= failed.logEnd && atMs - failed.atMs < STABLE_CHANNEL_MS;
    const streak = isRepeated ? failed.streak : new RetryStreak();
    // A follower that alternates between appending and truncating makes no progress.
    copy.failed = { streak, atMs, logEnd: isRepeated ? failed.logEnd : logEnd };
    if (!streak.add(atMs)) return;
    const fields = { topic, partition, leader: this.leader, logEnd, attempts: streak.count };
    this.#limitedLogger.warn("replication channel keeps reopening", { ...fields, why: REOPEN_REASONS[reason] });
  }

  #openLater(following: Following, delayMs?: number): void {
    const copy = this.#copies.get(following);
    if (copy === undefined || copy.retry !== null) return;
    copy.retry = this.#host.clock.after(delayMs ?? backoffMs(copy.failed?.streak.count ?? 1, BACKOFF), () => {
      copy.retry = null;
      if (this.#copies.get(following) === copy) this.#open(following);
    });
  }

  /** The channel keeps its handle until the leader confirms: frames for it may still be in flight. */
  #closeChannel(channel: Channel): void {
    if (channel.state === "closing" || this.#channels.get(channel.handle) !== channel) return;
    channel.state = "closing";
    this.#write(encodeClose(channel.handle));
  }

  #onData(decoder: FrameDecoder, chunk: Uint8Array): void {
    if (this.#stream === null) return;
    this.#keepAlive.onRead();
    try {
      decoder.push(chunk);
      if (decoder.isInFrame && this.#keepAlive.isProgressDue) this.#write(encodePing());
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      this.#host.logger.warn("replication stream to the leader closed after an error", {
        leader: this.leader,
        reason: error.message,
      });
      this.#stream?.destroy();
    }
  }

  #onFrame(frame: FromFollower | FromLeader): void {
    if (this.#stream === null) return;
    switch (frame.kind) {
      case "opened":
        return this.#onOpened(frame);
      case "data":
        return this.#onRecords(frame);
      case "marks":
        return this.#onMarks(frame);
      case "start":
        return this.#onStart(frame);
      case "remote":
        return this.#onRemote(frame);
      case "restartPoint":
        return this.#onRestartPoint(frame);
      case "check":
        return this.#onCheck(frame);
      case "sync":
        return void this.#onSync(frame);
      case "ended":
        return this.#onEnded(frame.handle);
      case "ping":
        return;
      default:
        this.#host.logger.warn("unexpected frame from the leader; closing the replication stream", {
          leader: this.leader,
          kind: frame.kind,
        });
        this.#stream.destroy();
    }
  }

  /** Handles the result of the leader's log comparison: replicate, truncate first, start over, or retry later. */
  #onOpened(frame: OpenedFrame): void {
    this.#diallingSinceMs = null;
    this.#redialBackoff.reset();
    this.#redials.reset();
    const channel = this.#channels.get(frame.handle);
    if (channel === undefined) return;
    if (channel.state !== "asked") {
      if (frame.outcome !== "aligned") this.#drop(channel);
      return;
    }
    const { following } = channel;
    if (frame.outcome === "aligned") {
      channel.state = "aligned";
      if (following.isCopying) following.onAligned(frame);
      following.ackSoon = () => this.#queueAck(channel);
      following.ackSoon();
      if (following.partition.log.logStart > frame.logStart) this.reportLogStart(following);
      return;
    }
    this.#drop(channel);
    if (frame.outcome === "refused") {
      this.#noteFailure(following, "refused");
      return this.#openLater(following);
    }
    this.#write(encodeClose(frame.handle));
    if (!following.isCopying) return;
    const mayTruncate = following.mayTruncate(frame);
    this.#noteFailure(following, mayTruncate ? frame.outcome : "conflict");
    if (!mayTruncate) return this.#openLater(following);
    following.truncate(frame, () => this.#open(following));
  }

  #onRecords(frame: DataFrame): void {
    this.#receivedBytes += frame.batches.length;
    const channel = this.#channels.get(frame.handle);
    if (channel === undefined || channel.state === "asked") return;
    const { following } = channel;
    // A leader may still push after this follower has left its epoch. Those records must not enter this log.
    if (!following.isCopying) return;
    const result = this.#host.copySpace?.admit(following, frame) === false ? "paused" : following.append(frame.batches);
    if (result === "appended") {
      if (!isInSlab(frame.batches))
        channel.unwritten.push({ end: following.partition.log.logEnd, buffer: frame.batches });
      following.partition.onLeaderMarks(frame);
      following.storeOffered();
      return this.#confirmStart(channel);
    }
    this.#closeChannel(channel);
    const copy = this.#copies.get(following);
    if (copy?.channel !== channel) return;
    copy.channel = null;
    if (result === "paused") return this.#openLater(following, PAUSED_COPY_RETRY_MS);
    this.#noteFailure(following, result);
    if (result === "unended") following.dropOpen(() => this.#open(following));
    else this.#openLater(following);
  }

  #onMarks(frame: MarksFrame): void {
    const channel = this.#channels.get(frame.handle);
    if (channel?.following.isCopying !== true) return;
    channel.following.partition.onLeaderMarks(frame);
    channel.following.storeOffered();
    this.#confirmStart(channel);
  }

  #onRemote(frame: RemoteFrame): void {
    const channel = this.#channels.get(frame.handle);
    if (channel?.state !== "aligned" || !channel.following.isCopying) return;
    channel.following.partition.onLeaderMarks(frame);
    channel.following.offerRemote(frame.state);
    this.#confirmStart(channel);
  }

  #onRestartPoint({ handle, point }: RestartPointFrame): void {
    const channel = this.#channels.get(handle);
    if (channel?.state !== "aligned") return;
    const { following } = channel;
    this.#closeChannel(channel);
    const copy = this.#copies.get(following);
    if (copy?.channel !== channel) return;
    copy.channel = null;
    this.#noteFailure(following, "restartPoint");
    if (following.mayRestartAt(point)) return following.restartAt(point, () => this.#open(following));
    this.#openLater(following, RESTART_POINT_AGAIN_MS);
  }

  /** The leader has handled a DeleteRecords request, whose client waits until no in-sync replica serves the records. */
  #onStart({ handle, logStart }: StartFrame): void {
    const channel = this.#channels.get(handle);
    if (channel?.following.isCopying !== true) return;
    const { partition } = channel.following;
    channel.wantedStart = logStart;
    partition.onLeaderMarks({ highWatermark: partition.highWatermark, logStart });
    channel.following.storeOffered();
    this.#confirmStart(channel);
  }

  /**
   * Reports the log start to the leader, once it has reached the offset that the leader requested. That may require a
   * later high watermark: a follower hides only records that it knows to be committed.
   */
  #confirmStart(channel: Channel): void {
    const { wantedStart, handle } = channel;
    const { partition } = channel.following;
    const { logStart } = partition.log;
    if (wantedStart === null || logStart < wantedStart) return;
    channel.wantedStart = null;
    partition.start.save(() => {
      if (this.#channels.get(handle) === channel) this.#write(encodeStarted({ handle, logStart }));
    });
  }

  /** No response while the log is being truncated: the leader repeats the check on the next channel. */
  #onCheck({ handle, question }: CheckFrame): void {
    const channel = this.#channels.get(handle);
    if (channel?.state !== "aligned" || !channel.following.isCopying) return;
    this.#write(encodeChecked({ handle, question }));
  }

  /** A failure or a truncation ends the channel. The leader then repeats its request on the next channel. */
  async #onSync({ handle, end }: SyncFrame): Promise<void> {
    const channel = this.#channels.get(handle);
    if (channel?.state !== "aligned" || !channel.following.isCopying) return;
    const { log, row } = channel.following.partition;
    if (log.durableEnd < end && !(await log.sync({ delaysCommits: isSyncForCommit(row, this.#host.me) }))) return;
    if (this.#channels.get(handle) !== channel || channel.state !== "aligned") return;
    this.#write(encodeSync({ kind: "synced", handle, end: log.durableEnd }));
  }

  #onEnded(handle: number): void {
    const channel = this.#channels.get(handle);
    if (channel === undefined) return;
    const wasClosing = channel.state === "closing";
    this.#drop(channel);
    if (wasClosing) return;
    this.#write(encodeClose(handle));
    this.#noteFailure(channel.following, "ended");
    // If the leader's epoch has ended, this broker will soon get a row that says so, which cancels this retry.
    this.#openLater(channel.following);
  }

  #drop(channel: Channel): void {
    this.#channels.delete(channel.handle);
    channel.state = "closed";
    const copy = this.#copies.get(channel.following);
    if (copy?.channel === channel) copy.channel = null;
  }

  #queueAck(channel: Channel): void {
    if (channel.state !== "aligned" || channel.isAckQueued) return;
    channel.isAckQueued = true;
    this.#acks.push(channel);
    if (this.#acks.size === 1) this.#host.clock.soon(this.#sendAcks);
  }

  readonly #sendAcks = (): void => {
    const stream = this.#stream;
    stream?.cork();
    while (this.#acks.size > 0) {
      const channel = this.#acks.shift();
      channel.isAckQueued = false;
      if (channel.state !== "aligned") continue;
      this.#reuseBuffers(channel);
      const { lastEpoch, logEnd, isSynced } = channel.following.ack();
      this.#write(encodeAck({ handle: channel.handle, lastEpoch, logEnd, isSynced }));
    }
    stream?.uncork();
  };

  /**
   * Reuses the memory of written records: a follower's log caches none for readers. If the replica has changed its
   * role, readers may still use that memory, so it is not reused.
   */
  #reuseBuffers({ following, unwritten }: Channel): void {
    if (!following.isCopying) return;
    const { writtenEnd } = following.partition.log;
    while (unwritten.first !== undefined && unwritten.first.end <= writtenEnd) {
      this.#buffers.giveBack(unwritten.shift().buffer);
    }
  }

  checkKeepAlive(): void {
    if (this.#stream === null) return;
    const action = this.#keepAlive.check();
    if (action === "close" || this.#copies.size === 0) this.#stream.destroy();
    else if (action === "ping") this.#write(encodePing());
  }

  #write(bytes: Uint8Array): void {
    this.#keepAlive.onWrite();
    this.#stream?.write(bytes);
  }
}
