import { assert } from "#base/assert.ts";
import { FIRST_OFFSET, type Offset } from "#base/ids.ts";
import type { WalMember } from "../directory/stored-wal.ts";
import { encodeLogName, type SegmentWrite, type WalSegment } from "./commit-format.ts";
import type { RingWriter } from "./commit-queue.ts";
import type { Ring } from "./ring.ts";

/** What the write-ahead log needs of an open log. */
export interface MemberLog {
  readonly hasFailed: boolean;
  /** The records below this offset are durable, although their segment may not be synced. */
  onCommitted(endOffset: Offset): void;
  /** The checkpoint lists the member, so it may write. */
  onJoined(): void;
  /** The ring has stopped or stalled, or the join is slow. What waits for the ring may never be written to it. */
  onRingUnavailable(): void;
  /** Syncs the segments. False if the log fails, closes or is truncated first. */
  syncTo(end: Offset): Promise<boolean>;
}

/** A log's use of a ring, from its listing in the checkpoint until its entries end. A later use gets another id. */
export class RingMember implements RingWriter {
  readonly id: number;
  readonly encodedName: Uint8Array;
  readonly listed: WalMember;
  readonly ring: Ring;
  readonly log: MemberLog;
  /** Entries of a member that the durable checkpoint does not list would never be replayed. */
  state: "joining" | "writing" | "ending" = "joining";
  /** The end of the last live entry. */
  stagedEnd = FIRST_OFFSET;
  /** Called when its entries have ended. */
  onEnded: (() => void) | null = null;
  /** Each segment with the sequence number of its last entry. */
  readonly #segments = new Map<WalSegment, number>();

  constructor(ring: Ring, listed: WalMember, log: MemberLog) {
    this.id = listed.id;
    this.encodedName = encodeLogName(listed);
    this.listed = listed;
    this.ring = ring;
    this.log = log;
  }

  get isListed(): boolean {
    return this.ring.listed.members.has(this.id);
  }

  /** The segments that a replay may write to. */
  get segments(): WalSegment[] {
    return [...this.#segments.keys()];
  }

  /** False if the write must be synced in its segment. */
  stage(write: SegmentWrite): boolean {
    const sequence = this.state === "writing" ? this.ring.stage(this, write) : null;
    if (sequence === null) return false;
    assert(write.endOffset > this.stagedEnd, "the live entries of a log are in the order of their offsets");
    this.stagedEnd = write.endOffset;
    this.#segments.set(write.segment, sequence);
    return true;
  }

  onCommitted(endOffset: Offset): void {
    // After the end of the entries, a truncation may have given these offsets to other records.
    if (this.state === "writing") this.log.onCommitted(endOffset);
  }

  /** The durable checkpoint says that no commit before this one is replayed. */
  forgetBefore(sequence: number): void {
    for (const [segment, last] of this.#segments) if (last < sequence) this.#segments.delete(segment);
    // A log without entries stays a member when it is truncated, and may never reach its old end again.
    if (this.#segments.size === 0) this.stagedEnd = FIRST_OFFSET;
  }
}
