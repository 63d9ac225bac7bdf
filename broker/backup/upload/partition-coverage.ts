import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import { releaseBlock } from "#base/memory-pool.ts";
import { offsetAfter } from "../../replication/batch-walk.ts";
import { bytesBetween } from "../../storage/bytes-between.ts";
import type { RemoteState } from "../../storage/remote/remote-state.ts";
import { READ_BLOCK_BYTES } from "../../storage/shared-storage.ts";
import { compareNames, isSameManifest } from "../../remote/format/object-keys.ts";
import { epochsBetween } from "../../remote/upload/log-agreement.ts";
import { baseOffsetOf } from "#protocol/records/record-batch.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import { type BackupTerm, currentRemote } from "./backup-term.ts";
import {
  acceptsCompacted,
  type CompactionGuard,
  compactedEnd,
  EXPIRED_GUARD,
  hasCompactedBatch,
  newGuard,
  renewedGuard,
} from "./compaction-guard.ts";
import type { Continuation } from "./continuation.ts";
import { HistoryWriter } from "./history-writer.ts";
import { type KnownHistory, tieredHistory } from "./manifests.ts";
import type { Position } from "./position.ts";
import { bytesOfTail, runsOf, type Tail, tailBelow, tailFrom, type TailPiece, withPiece } from "./tail-state.ts";

/** Batches that continue a partition's tail. */
export interface ReadChunk {
  readonly from: Offset;
  readonly to: Offset;
  readonly batches: Uint8Array;
  readonly cleanedEnd: Offset;
}

export type LostPart = "history" | "tail";

/**
 * The history and the tail of one partition in one leader term. The tail includes bundles that are not stored yet. An
 * object that it has dropped is never named again, because expiry may delete it. Calls must not overlap, except
 * `look` and `onLost`.
 */
export class PartitionCoverage {
  readonly term: BackupTerm;
  #writer: HistoryWriter;
  #history: KnownHistory | null;
  #tail: Tail;
  /** For the next chunk. */
  #guard: CompactionGuard;
  readonly #logStartMin: Offset;
  /** The log start of the newest position. */
  #logStart: Offset;
  #lost: LostPart | null = null;

  constructor(term: BackupTerm, { history, tail, logStartMin, guard }: Continuation, since: TailPiece["since"]) {
    // The entry does not say whether its chunks were compacted.
    const mayBeCompacted = compactedEnd(term) > 0;
    this.term = term;
    this.#writer = new HistoryWriter(term, history);
    this.#history = history;
    this.#tail = tail.map((run) => ({
      ...run,
      cleanedEnd: mayBeCompacted ? run.to : FIRST_OFFSET,
      isInherited: true,
      since,
    }));
    this.#guard = guard;
    this.#logStartMin = logStartMin;
    this.#logStart = logStartMin;
  }

  get writer(): HistoryWriter {
    return this.#writer;
  }

  get tail(): Tail {
    return this.#tail;
  }

  get logStart(): Offset {
    return this.#logStart;
  }

  /** Where the next chunk starts. */
  get end(): Offset {
    return this.#tail.at(-1)?.to ?? this.#history?.endOffset ?? this.#logStart;
  }

  /** A manifest that no entry names yet, or a lost object, would change the entry. */
  get hasNewHistory(): boolean {
    return this.#lost !== null || this.#writer.isLost || this.#isNew(this.#writer.newest);
  }

  /** A manifest that the next entry will name already has the next records, or the log no longer has them. */
  get awaitsPosition(): boolean {
    const { replica } = this.term;
    const { end } = this;
    const offeredEnd = Math.max(this.#writer.newest?.endOffset ?? 0, currentRemote(replica)?.endOffset ?? 0);
    return offeredEnd > end || replica.log.logStart > end;
  }

  /** An estimate of the bytes from `end` to `to`. */
  bytesUpTo(to: Offset): number {
    return bytesBetween(this.term.replica.log.segments, { from: this.end, to });
  }

  /** Notes what the log cleaner has done. Called periodically. */
  look(): void {
    this.#guard = renewedGuard(this.term, this.#guard, this.end);
    this.#writer.look();
  }

  /** An object is missing. The next position drops that part, which is then uploaded again. */
  onLost(part: LostPart): void {
    if (this.#lost !== "history") this.#lost = part;
  }

  /** Takes the manifests and the log start of a position, and drops what they make unnecessary. */
  moveTo(position: Position): void {
    const { remote, writtenHistory } = position;
    const isTiered = this.term.replica.tiering?.isEnabled === true;
    // Tiered storage removes only remote segments below a log start that all electable replicas have stored.
    const deletedEnd = higherOffset(this.#logStartMin, remote?.startOffset ?? FIRST_OFFSET);
    this.#logStart = higherOffset(position.logStart, deletedEnd);
    const isPurged = this.#history !== null && !this.#isOwn(this.#history) && !isTiered;
    if (isPurged || this.#writer.isLost || this.#lost === "history") this.#restart();
    else if (this.#lost === "tail") this.#dropTail();
    this.#lost = null;
    if (position.historyWriter === this.#writer && this.#isNew(writtenHistory)) this.#adopt(writtenHistory!);
    if (this.#history !== null && this.#history.endOffset <= this.#logStart) this.#replaceHistory(null);
    if (this.#history === null) this.#tail = this.#tail.filter(({ to }) => to > this.#logStart);
    if ((this.#history?.startOffset ?? this.#tail[0]?.from ?? FIRST_OFFSET) > this.#logStart) this.#restart();
    if (remote !== null && this.#prefers(remote)) this.#replaceHistory(tieredHistory(remote));
  }

  /**
   * Lets a restore do without old bundles. A small tail is dropped, so that the next bundle has it again; this returns
   * its size then. A larger one gets a remote segment.
   */
  renewTail(): number {
    const { context, replica } = this.term;
    const { log } = replica;
    const from = this.#history?.endOffset ?? this.#logStart;
    const sizeBytes = Math.max(bytesOfTail(this.#tail), bytesBetween(log.segments, { from, to: this.end }));
    const isPassedByCleaner = this.#history !== null && log.compaction.supersededEnd > from;
    const isReadable = from >= log.copyStart && log.damage.firstFrom(from) === undefined;
    if (sizeBytes > context.limits.smallTailBytes || isPassedByCleaner || !isReadable) {
      this.#writer.hurry();
      return 0;
    }
    this.#dropTail();
    return sizeBytes;
  }

  /**
   * Reads verified batches from `end` on. Null if the log has none below `to`. "restarted": the log cleaner has removed
   * too much, and `end` is the log start now. Rejects with LOG_CORRUPT if the first batch is damaged.
   */
  async read({ to, maxBytes }: { to: Offset; maxBytes: number }): Promise<ReadChunk | "restarted" | null> {
    const { term, end } = this;
    const { log } = term.replica;
    const isFirst = this.#history === null && this.#tail.length === 0;
    this.#guard = isFirst ? newGuard(term) : renewedGuard(term, this.#guard, end);
    const guard = this.#guard;
    const views: Uint8Array[] = [];
    let [at, sizeBytes, cleanedEnd] = [end, 0, FIRST_OFFSET];
    while (at < to && sizeBytes < maxBytes) {
      const limits = { endOffset: to, maxBytes: Math.min(READ_BLOCK_BYTES, maxBytes - sizeBytes), verify: true };
      term.check();
      // A log that is truncated or closed during the read may return anything, or fail.
      const read = await log.read(at, limits).finally(() => term.check());
      if (read.length === 0) break;
      if (at < compactedEnd(term) && hasCompactedBatch(read)) {
        if (!acceptsCompacted(term, guard, at)) return this.#restart();
        cleanedEnd = compactedEnd(term);
      }
      views.push(...read);
      sizeBytes += read.reduce((sum, { length }) => sum + length, 0);
      at = offsetAfter(read.at(-1)!);
    }
    if (views.length === 0) return null;
    const from = baseOffsetOf(views[0]!, 0);
    // The log start may be inside a batch. Any other end is, only if the log differs from the stored batches.
    if (from !== end && !isFirst) return this.#restart();
    // A put may be repeated, and the store would release the log's pooled blocks in the first attempt.
    const batches = Buffer.concat(views, sizeBytes);
    for (const view of views) releaseBlock(view);
    return { from, to: at, batches, cleanedEnd };
  }

  /** Appends the chunk that `read` has returned. */
  add({ from, to, batches, cleanedEnd }: ReadChunk, bundle: { sequence: number; since: TailPiece["since"] }): void {
    const { sequence, since } = bundle;
    const sizeBytes = batches.length;
    const { context, leaderEpoch } = this.term;
    const run = { writer: context.writer, leaderEpoch, firstSequence: sequence, lastSequence: sequence };
    this.#tail = withPiece(this.#tail, { ...run, from, to, sizeBytes, cleanedEnd, isInherited: false, since });
    this.#guard = renewedGuard(this.term, this.#guard, to);
  }

  /** For the position of the last `moveTo`. Null if history and tail do not describe the partition at that position. */
  entryAt({ topicId, partition, leaderEpoch, endOffset }: Position): PartitionBackup | null {
    const logStart = this.#logStart;
    const tail = logStart < endOffset ? tailBelow(this.#tail, endOffset) : [];
    const known = this.#history;
    if (this.end < endOffset || logStart > endOffset || (known?.endOffset ?? FIRST_OFFSET) > endOffset) return null;
    if (known === null && (tail[0]?.from ?? logStart) > logStart) return null;
    // Records above the position have replaced some of its records.
    if (tail.some(({ cleanedEnd }) => cleanedEnd > endOffset)) return null;
    // The next leader compares the last record with its log, also if the tail is empty.
    const from = lowerOffset(tail[0]?.from ?? endOffset, plusRecords(higherOffset(endOffset, 1 as Offset), -1));
    return {
      ...{ topicId, partition, leaderEpoch, logStart, endOffset },
      history: known && { manifest: known.manifest, endOffset: known.endOffset, sizeBytes: known.sizeBytes },
      tail: runsOf(tail),
      epochs: epochsBetween(this.term.replica.log, { from, to: endOffset }),
    };
  }

  #isOwn({ manifest }: KnownHistory): boolean {
    return manifest.generation === this.term.context.generation;
  }

  #isNew(written: KnownHistory | null): boolean {
    return written !== null && (this.#history === null || !isSameManifest(written.manifest, this.#history.manifest));
  }

  /** Whether the manifest of tiered storage replaces the history. It does only once it has caught up. */
  #prefers(remote: RemoteState): boolean {
    const current = this.#history;
    if (remote.endOffset <= this.#logStart) return false;
    if (current === null) return true;
    if (this.#isOwn(current)) return remote.endOffset >= current.endOffset;
    const { generation } = remote.manifest;
    if (generation === current.manifest.generation) return compareNames(remote.manifest, current.manifest) > 0;
    return generation === this.term.replica.tiering?.generation;
  }

  #adopt(history: KnownHistory): void {
    const tail = tailFrom(this.#tail, history.endOffset);
    this.#history = history;
    this.#tail = tail;
    // Compacted chunks fit only the batches that they were read with: they may lack the tombstone of another's value.
    const isUsable = tail[0]?.from === history.endOffset && tail.every(({ cleanedEnd }) => cleanedEnd === 0);
    if (!isUsable) this.#dropTail();
  }

  /** The writer's later manifests would name the remote segments of the old history. */
  #replaceHistory(history: KnownHistory | null): void {
    this.#writer.end();
    this.#writer = new HistoryWriter(this.term, history);
    if (history === null) this.#history = null;
    else this.#adopt(history);
  }

  #dropTail(): void {
    this.#tail = [];
    this.#guard = this.#history?.guard ?? EXPIRED_GUARD;
  }

  #restart(): "restarted" {
    this.#replaceHistory(null);
    this.#dropTail();
    return "restarted";
  }
}
