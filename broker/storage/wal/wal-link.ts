import type { Offset, TopicId } from "#base/ids.ts";
import { type LogConfig, mustSync } from "../log-config.ts";
import type { SegmentWrite, WalSegment } from "./commit-format.ts";
import type { MemberLog, RingMember } from "./ring-member.ts";
import type { WalLimits } from "./wal-limits.ts";

/** What a link needs of its log. */
export interface LinkedLog {
  readonly folder: { readonly path: string; readonly topicId: TopicId };
  readonly config: LogConfig;
  /** See SharedStorage. */
  readonly awaitedSyncs: number;
  readonly ends: { readonly syncedEnd: Offset; readonly ackableEnd: Offset };
  readonly epochs: { readonly version: number };
  readonly turns: { readonly isStable: boolean; readonly version: number };
  readonly failure: unknown;
  readonly isClosed: boolean;
  readonly listener: { onThrottleEnd?(): void } | null;
  onLoggedAhead(endOffset: Offset): void;
  /** Starts the fsync that the configuration asks for, unless the link `isCovering`. */
  syncIfDue(): void;
  syncTo(end: Offset): Promise<boolean>;
  /** Throws if the log has failed, also meanwhile. */
  syncSegments(segments: readonly WalSegment[]): Promise<void>;
}

/** What a link needs of the write-ahead log. */
export interface LinkHost {
  readonly limits: WalLimits;
  heldBytes: number;
  /** Null if there is no ring. The member can write once the checkpoint lists it. */
  join(folder: LinkedLog["folder"], log: MemberLog): RingMember | null;
  /** The member's segments are synced. Its entries end with the next checkpoint. */
  end(member: RingMember): void;
  /** Resolves when every entry that has ended cannot be replayed into this directory any more. */
  saveEndsOf(folder: string): Promise<void>;
}

/**
 * A write that is synced in its segment. That sync also makes the segment's name, its leader epochs, a truncation and
 * an inherited tail durable. So the writes after it need only their bytes made durable, while none of these changes.
 */
interface Anchor {
  readonly segment: WalSegment;
  readonly endOffset: Offset;
  readonly epochsVersion: number;
  readonly turnsVersion: number;
}

/**
 * Decides for each write of one log whether the write-ahead log makes it durable, or the segment's fsync. Entries
 * continue an anchor without a gap. Any other write is synced in its segment, and is the next anchor.
 */
export class WalLink implements MemberLog {
  /** Every write since the anchor is in the write-ahead log, or will be: the log needs no further fsync for them. */
  isCovering = false;
  readonly #log: LinkedLog;
  readonly #host: LinkHost;
  #member: RingMember | null = null;
  #anchor: Anchor | null = null;
  /** Copies of the writes that wait for the anchor's fsync or the join. A busy log would otherwise never catch up. */
  #held: SegmentWrite[] = [];
  #heldBytes = 0;
  #progress: PromiseWithResolvers<void> | null = null;

  constructor(log: LinkedLog, host: LinkHost) {
    this.#log = log;
    this.#host = host;
  }

  get hasFailed(): boolean {
    return this.#log.failure !== null;
  }

  /** See PartitionLog.isThrottled. */
  get isThrottled(): boolean {
    const member = this.#member;
    return member !== null && member.ring.isCongested && member.stagedEnd > this.#log.ends.ackableEnd;
  }

  /** Called when the page cache has the write, while its chunks are still valid. */
  onWrite(write: SegmentWrite): void {
    const { config, turns, epochs, isClosed } = this.#log;
    const mayUseWal = mustSync(config) && turns.isStable && !isClosed && !this.hasFailed;
    const isSmall = write.sizeBytes <= this.#host.limits.entryBytesMax;
    if (mayUseWal && (isSmall || this.#isFsyncDearer(write)) && this.#continuesAnchor(write) && this.#add(write)) {
      this.isCovering = true;
      return;
    }
    this.#dropAnchor();
    if (!mayUseWal) return;
    const { segment, endOffset } = write;
    this.#anchor = { segment, endOffset, epochsVersion: epochs.version, turnsVersion: turns.version };
    if (isSmall && this.#member?.isListed !== true) this.#member = this.#host.join(this.#log.folder, this);
  }

  /** Producers send larger batches while they wait for a queue of fsyncs, which would keep that queue long. */
  #isFsyncDearer({ sizeBytes }: SegmentWrite): boolean {
    const { entryBytesMax, crowdedSyncsMin } = this.#host.limits;
    const isCrowded = this.#log.awaitedSyncs >= crowdedSyncsMin;
    return isCrowded && sizeBytes <= 2 * entryBytesMax && this.#member?.ring.hasShortQueue === true;
  }

  #continuesAnchor({ segment }: SegmentWrite): boolean {
    const anchor = this.#anchor;
    const { epochs, turns } = this.#log;
    return (
      anchor?.segment === segment && anchor.epochsVersion === epochs.version && anchor.turnsVersion === turns.version
    );
  }

  #add(write: SegmentWrite): boolean {
    const member = this.#member;
    if (member === null || member.state === "ending" || !member.ring.takesEntries) return false;
    // The checkpoint that lists the member would otherwise wait behind all logs' fsyncs, with each of its own.
    if (member.state === "joining")
      return this.#log.awaitedSyncs >= this.#host.limits.crowdedSyncsMin && this.#hold(write);
    return this.#log.ends.syncedEnd >= this.#anchor!.endOffset ? member.stage(write) : this.#hold(write);
  }

  #hold(write: SegmentWrite): boolean {
    const host = this.#host;
    const { heldBytesMax, commitBytesMax } = host.limits;
    // Half is reserved for the logs that hold writes already. Otherwise thousands of logs would take the memory from
    // each other, and none would keep its writes until its fsync ends.
    const bytesMax = this.#held.length === 0 ? heldBytesMax / 2 : heldBytesMax;
    if (host.heldBytes + write.sizeBytes > bytesMax) return false;
    // So many bytes are worth an fsync, and a segment that hangs must not take the memory of the others.
    if (this.#heldBytes + write.sizeBytes > commitBytesMax) return false;
    host.heldBytes += write.sizeBytes;
    this.#heldBytes += write.sizeBytes;
    this.#held.push({ ...write, chunks: [Buffer.concat(write.chunks)] });
    return true;
  }

  /** The log's synced end has risen. */
  onSynced(): void {
    this.#wake();
    this.#stageHeld();
  }

  onJoined(): void {
    this.#stageHeld();
  }

  #stageHeld(): void {
    const { syncedEnd } = this.#log.ends;
    if (this.#held.length === 0 || syncedEnd < this.#anchor!.endOffset || this.#member!.state === "joining") return;
    const isStaged = this.#takeHeld().every((write) => write.endOffset <= syncedEnd || this.#member!.stage(write));
    if (!isStaged) this.bypass();
  }

  onCommitted(endOffset: Offset): void {
    this.#log.onLoggedAhead(endOffset);
    this.#wake();
  }

  onRingUnavailable(): void {
    this.bypass();
    this.#log.listener?.onThrottleEnd?.();
  }

  /** What is written and not durable yet is synced in its segment after all. */
  bypass(): void {
    this.#dropAnchor();
    if (!this.hasFailed && !this.#log.isClosed) this.#log.syncIfDue();
  }

  /** Resolves when more may be durable, or the link has stopped covering. */
  progress(): Promise<void> {
    this.#progress ??= Promise.withResolvers();
    return this.#progress.promise;
  }

  syncTo(end: Offset): Promise<boolean> {
    return this.#log.syncTo(end);
  }

  hasEntriesIn(segments: readonly WalSegment[]): boolean {
    const member = this.#member;
    return member?.isListed === true && member.segments.some((segment) => segments.includes(segment));
  }

  /**
   * Syncs every segment that has entries, and then ends the entries. In the opposite order, a power loss would take
   * the bytes that only the write-ahead log has. If the sync fails, the entries stay live until the log is recovered.
   * No write may be staged meanwhile.
   */
  async leave(): Promise<void> {
    this.bypass();
    const member = this.#member;
    if (member === null) return;
    member.state = "ending";
    if (member.isListed) await this.#log.syncSegments(member.segments);
    this.#host.end(member);
    this.#member = null;
  }

  /** Before a segment is changed or removed: a replay would write the old bytes over the new ones. */
  async endEntries(): Promise<void> {
    // The entries of a failed log stay live, also after they have moved out of the ring.
    if (this.hasFailed) throw this.#log.failure;
    if (this.#member !== null && this.#member.segments.length > 0) await this.leave();
    else this.bypass();
    await this.#host.saveEndsOf(this.#log.folder.path);
  }

  #dropAnchor(): void {
    this.#anchor = null;
    this.isCovering = false;
    if (this.#held.length > 0) this.#takeHeld();
    this.#wake();
  }

  #takeHeld(): SegmentWrite[] {
    const held = this.#held;
    this.#held = [];
    this.#host.heldBytes -= this.#heldBytes;
    this.#heldBytes = 0;
    return held;
  }

  #wake(): void {
    this.#progress?.resolve();
    this.#progress = null;
  }
}
