import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import { type Backlog, backlogOf } from "../../remote/upload/backlog.ts";
import type { LeaderTerm } from "./leader-term.ts";

/** While space is short, a backlog of this fraction of a remote segment does not wait for the task interval. */
const SHORTAGE_FRACTION = 1 / 16;

export interface Occasion {
  /** `remote.log.manager.task.interval.ms` has passed. */
  readonly isRound: boolean;
  /** A replica of the partition is short of space. */
  readonly isShortOfSpace: boolean;
}

/** Decides which records of one partition are due for upload. */
export class UploadSchedule {
  readonly #term: LeaderTerm;
  /** The records below this offset are due, even if they do not fill a remote segment. */
  #dueEnd = FIRST_OFFSET;
  #ignoresLag = false;
  /** `max.compaction.lag.ms` overrides `remote.copy.lag.*` until the records below this offset are uploaded. */
  #overdueEnd = FIRST_OFFSET;
  /** The first record that is not uploaded, and when the leader first saw it. */
  #oldest: { readonly offset: Offset; readonly sinceMs: number } | null = null;
  #dueSinceMs: number | null = null;
  /** The log end when the term began. No replica's local cleaner has gone beyond it. */
  readonly #initialEnd: Offset;
  #isFirstManifest = false;

  constructor(term: LeaderTerm) {
    this.#term = term;
    this.#initialEnd = term.replica.log.logEnd;
  }

  /** Of the records above the published manifest. */
  get backlog(): Backlog {
    return this.#backlogAbove(this.#publishedEnd);
  }

  get isDue(): boolean {
    return this.next(this.#publishedEnd) !== null;
  }

  /** How long an upload has been due without progress. */
  get lagMs(): number {
    return this.#dueSinceMs === null || !this.isDue ? 0 : this.#term.context.clock.monotonic() - this.#dueSinceMs;
  }

  look({ isRound, isShortOfSpace }: Occasion): void {
    const { context, replica } = this.#term;
    const { config } = replica;
    const { remoteSegmentBytes, remoteSegmentMs } = context.config();
    const nowMs = context.clock.monotonic();
    const offset = higherOffset(this.#publishedEnd, replica.log.logStart);
    if (offset >= replica.lastStableOffset) this.#oldest = null;
    else if (this.#oldest?.offset !== offset) this.#oldest = { offset, sinceMs: nowMs };
    const isOverdue = config.isCompacted && this.#ageMs >= config.maxCompactionLagMs;
    if (isOverdue && offset >= this.#overdueEnd) this.#overdueEnd = replica.lastStableOffset;
    // With backup, records that wait for their remote segment are in bundles, all of which a restore must read.
    this.#ignoresLag = isShortOfSpace || context.isBackedUp() || offset < this.#overdueEnd;
    if (this.#oldest === null) return;
    const { to, closedEnd, sizeBytes } = this.backlog;
    if (isRound || isShortOfSpace) this.#dueEnd = higherOffset(this.#dueEnd, closedEnd);
    const isUrgent = isShortOfSpace && (isRound || sizeBytes >= remoteSegmentBytes * SHORTAGE_FRACTION);
    // Records are compacted only after their upload.
    const ageMsMax = Math.min(remoteSegmentMs, config.isCompacted ? config.maxCompactionLagMs : remoteSegmentMs);
    if (isUrgent || (isRound && this.#ageMs >= ageMsMax)) this.#dueEnd = higherOffset(this.#dueEnd, to);
    this.#dueSinceMs = this.isDue ? (this.#dueSinceMs ?? nowMs) : null;
  }

  /** Makes the whole backlog due. */
  hurry(): void {
    this.#dueEnd = higherOffset(this.#dueEnd, this.backlog.to);
  }

  /** The partition has no remote segments, and is about to get some. */
  beginFirstManifest(): void {
    const { config, log } = this.#term.replica;
    this.#isFirstManifest = config.isCompacted || log.compaction.supersededEnd > 0;
  }

  /**
   * Whether a manifest may end at `uploadedEnd`. Replicas that were compacted locally differ. If another replica
   * continued this one's upload, the store could have a value without its tombstone, or a transaction without its
   * marker. So one leader uploads all those records before it writes the first manifest.
   */
  mayEndAt(uploadedEnd: Offset): boolean {
    const { isReadyAsLeader, log } = this.#term.replica;
    this.#isFirstManifest &&= !isReadyAsLeader || higherOffset(uploadedEnd, log.logStart) < this.#firstEnd;
    return !this.#isFirstManifest;
  }

  onProgress(): void {
    this.#dueSinceMs = null;
  }

  /** The bounds of the next remote segment after `uploadedEnd`; null if none is due. */
  next(uploadedEnd: Offset): { readonly from: Offset; readonly to: Offset } | null {
    const { from, to, sizeBytes } = this.#backlogAbove(uploadedEnd);
    const mayCopy = this.#term.replica.config.tiering?.isCopyDisabled === false;
    if (this.#isFirstManifest && mayCopy && from < this.#firstEnd) return { from, to: this.#firstEnd };
    if (from >= to) return null;
    if (from < this.#dueEnd) return { from, to: lowerOffset(to, this.#dueEnd) };
    return sizeBytes >= this.#term.context.config().remoteSegmentBytes ? { from, to } : null;
  }

  get #firstEnd(): Offset {
    return lowerOffset(this.#initialEnd, this.#term.replica.lastStableOffset);
  }

  get #publishedEnd(): Offset {
    return this.#term.replica.log.remote?.endOffset ?? FIRST_OFFSET;
  }

  get #ageMs(): number {
    return this.#oldest === null ? 0 : this.#term.context.clock.monotonic() - this.#oldest.sinceMs;
  }

  #backlogAbove(uploadedEnd: Offset): Backlog {
    const { context, replica } = this.#term;
    const nowMs = context.clock.now();
    return backlogOf(replica, { uploadedEnd, nowMs, ageMs: this.#ageMs, ignoresLag: this.#ignoresLag });
  }
}
