import type { Timer } from "#base/clock.ts";
import { Fifo } from "#base/fifo.ts";
import { FIRST_OFFSET, NO_OFFSET, type Offset } from "#base/ids.ts";
import type { PushTarget } from "../leader/leader-ports.ts";
import type { Leadership } from "../leader/leadership.ts";
import type { Replica } from "../replica.ts";
import type { OpenFrame } from "./frames.ts";
import type { PacedCopy } from "./copy-pacer.ts";
import type { AckWaits, Push } from "./link-waits.ts";

/** The stream that carries a channel; see LinkToFollower. */
interface ChannelLink {
  readonly ackWaits: AckWaits;
  queue(channel: Channel): void;
  queueMark(channel: Channel): void;
  sendStart(channel: Channel): void;
  sendRemote(channel: Channel): void;
  sendCheck(channel: Channel, question: number): void;
  sendSync(channel: Channel, end: Offset): void;
  sendEnded(channel: Channel): void;
}

interface Pushed extends Push {
  readonly end: Offset;
}

/** One partition's channel, as its leader sees it, from `open` to `close` or the end of the stream. */
export class Channel implements PushTarget {
  readonly link: ChannelLink;
  readonly frame: OpenFrame;
  readonly replica: Replica;
  /** The leadership in whose epoch the channel was opened. An old channel stays until the follower closes it. */
  leadership: Leadership | null = null;
  /** The follower's log is a prefix of the leader's, so the leader may push records. */
  isAligned = false;
  isQueued = false;
  /** A disk read or the lookup of a restart point is in progress, or waits for its retry. */
  isReading = false;
  hasReadFailed = false;
  retry: Timer | null = null;
  /** Where the next push starts. */
  pushedEnd: Offset;
  /** See MarkedChannel. */
  sentMark = NO_OFFSET;
  pendingMark = NO_OFFSET;
  /** From the follower's last `synced` frame. One `sync` frame is in flight at a time. */
  syncedEnd = FIRST_OFFSET;
  isSyncing = false;
  unackedBytes = 0;
  /** Null unless the channel is the paced copy of an automatic move. */
  paced: PacedCopy | null = null;
  readonly #unacked = new Fifo<Pushed>();

  constructor(link: ChannelLink, frame: OpenFrame, replica: Replica) {
    this.link = link;
    this.frame = frame;
    this.replica = replica;
    this.pushedEnd = frame.logEnd;
  }

  get isLive(): boolean {
    return this.isAligned && this.leadership !== null && this.replica.leadership === this.leadership;
  }

  /** Since when a commit has waited for the follower's next ack; null if none does. */
  get awaitedSinceMs(): number | null {
    const oldest = this.#unacked.first;
    return oldest !== undefined && this.isLive ? oldest.awaitedSinceMs : null;
  }

  notePush(push: Pushed): void {
    this.pushedEnd = push.end;
    this.#unacked.push(push);
    this.unackedBytes += push.bytes;
  }

  /** Removes the pushes up to `logEnd` from the window, after an ack or at the channel's end. Returns their bytes. */
  release(logEnd: Offset, ackedAtMs?: number): number {
    const unacked = this.#unacked;
    let bytes = 0;
    while (unacked.first !== undefined && unacked.first.end <= logEnd) {
      const push = unacked.shift();
      bytes += push.bytes;
      if (ackedAtMs !== undefined) this.link.ackWaits.onAcked(push, ackedAtMs);
    }
    this.unackedBytes -= bytes;
    return bytes;
  }

  wake(): void {
    this.link.queue(this);
  }

  wakeMark(): void {
    this.link.queueMark(this);
  }

  wakeStart(): void {
    this.link.sendStart(this);
  }

  wakeRemote(): void {
    this.link.sendRemote(this);
  }

  ask(question: number): void {
    this.link.sendCheck(this, question);
  }

  requestSync(end: Offset): Offset {
    if (this.syncedEnd < end && !this.isSyncing && this.isLive) this.link.sendSync(this, end);
    return this.syncedEnd;
  }

  end(): void {
    this.isAligned = false;
    this.link.sendEnded(this);
  }
}
