import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import { CUT_NAME } from "../files/file-names.ts";
import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogFolder } from "../log-folder.ts";
import type { RecoveredState } from "../recovery/decide/state-plan.ts";
import type { EpochFiles } from "./epoch-files.ts";
import { syncSegment } from "./log-syncer.ts";
import { type KnownProducers, producersAfterCut } from "../producers/producer-rebuild.ts";
import { replayProducers } from "../producers/producer-replay.ts";
import type { ProducerStates } from "../producers/producer-state.ts";
import type { Segment } from "../segment.ts";

/**
 * What of one log would survive a power cut as a whole: up to the recovery point the records are synced together with
 * their index entries, leader epochs and producer state, so that recovery need not read them. Calls take turns.
 */
export class LogPersistence {
  readonly #folder: LogFolder;
  readonly #epochs: LeaderEpochCache;
  readonly #epochFiles: EpochFiles;
  #recoveryPoint: Offset;
  /** Offsets of the snapshot files, rising. */
  #snapshots: readonly Offset[];
  /** Until all below is synced again, the folder says that the broker's checkpoint is wrong. */
  #cutUntil: Offset | null;
  /** See Cut.logStart. */
  #cutLogStart: Offset;

  constructor(folder: LogFolder, epochFiles: EpochFiles, loaded: RecoveredState) {
    this.#folder = folder;
    this.#epochs = loaded.epochs;
    this.#epochFiles = epochFiles;
    this.#recoveryPoint = loaded.recoveryPoint;
    this.#snapshots = loaded.snapshots.slice();
    this.#cutUntil = loaded.cut?.until ?? null;
    this.#cutLogStart = loaded.cut?.logStart ?? FIRST_OFFSET;
  }

  get snapshots(): readonly Offset[] {
    return this.#snapshots;
  }

  get recoveryPoint(): Offset {
    return this.#recoveryPoint;
  }

  /** Whether everything that belongs to a log ending at `end` is saved, besides cuts of segments. */
  isComplete(end: Offset, producers: ProducerStates): boolean {
    if (end > this.#recoveryPoint || this.#epochFiles.areDirty) return false;
    return producers.gap !== null || !this.#lacksSnapshot(end);
  }

  /** Whether producer state at `end` would have to be read out of the records. */
  #lacksSnapshot(end: Offset): boolean {
    return end > 0 && this.#snapshots.at(-1) !== end;
  }

  /**
   * Syncs everything below `target`, all of it written, with `snapshot` as the producer state there. Null: that state
   * has a gap. Recovery then replays from an older snapshot, and finds the gap again.
   */
  async flushTo(target: Offset, what: { segments: readonly Segment[]; snapshot: Uint8Array | null }): Promise<void> {
    const isAhead = target > this.#recoveryPoint;
    for (const segment of what.segments) {
      if (segment.baseOffset >= target || !segment.isOnDisk) continue;
      await syncSegment(this.#folder.shared, segment);
      if (!segment.areIndexesUnsynced) continue;
      await segment.syncIndexes();
      this.#folder.entriesChanged();
    }
    if (what.snapshot !== null && this.#lacksSnapshot(target)) {
      // Recovery discards a snapshot above the recovery point, but would trust this one after a failed fsync.
      if (!isAhead) await this.#folder.swapSnapshot(target, what.snapshot);
      else await this.#folder.writeSnapshot(target, what.snapshot);
      this.#snapshots = [...this.#snapshots, target];
    }
    await (this.#epochFiles.areDirty ? this.#epochFiles.write() : this.#epochFiles.save());
    await this.#folder.syncEntries();
    if (!isAhead) return;
    this.#recoveryPoint = target;
    await this.#forgetCut(target);
    if (what.snapshot === null) return;
    const bases = new Set(what.segments.map((segment) => segment.baseOffset));
    await this.dropSnapshots((at) => at < target && !bases.has(at));
  }

  async #forgetCut(syncedEnd: Offset): Promise<void> {
    if (this.#cutUntil === null || syncedEnd < this.#cutUntil) return;
    this.#cutUntil = null;
    await this.#folder.removeMark(CUT_NAME);
  }

  /**
   * Before the records at and above `end` go: others will stand there, and no checkpoint, however old, may vouch for
   * them, nor say that the log starts above.
   */
  async announceCut(end: Offset, logStart: Offset): Promise<void> {
    if (end >= this.#recoveryPoint && end >= logStart) return;
    const until = Math.max(this.#recoveryPoint, this.#cutUntil ?? 0, logStart) as Offset;
    await this.#folder.writeCut({ cutAt: end, until, logStart: higherOffset(logStart, this.#cutLogStart) });
    this.#cutLogStart = higherOffset(logStart, this.#cutLogStart);
    this.#cutUntil = until;
    if (end < this.#recoveryPoint) this.#recoveryPoint = end;
  }

  /** Producer state after a truncation: the newest remaining snapshot, and a replay that skips damaged ranges. */
  async rebuildProducers(
    current: KnownProducers,
    segments: readonly Segment[],
    at: { readonly from: Offset; readonly nowMs: number; readonly supersededEnd: Offset },
  ): Promise<{ states: ProducerStates; skipped: OffsetRanges }> {
    const snapshot = await this.#folder.newestSnapshot(this.#snapshots, at);
    const known = producersAfterCut({ current, snapshot, logStart: at.from });
    const end = segments.at(-1)!.endOffset;
    const abortedEnd = lowerOffset(current.states.gap?.abortedEnd ?? end, end);
    const { skipped } = await replayProducers(this.#folder.shared, {
      segments,
      known,
      epochs: this.#epochs,
      nowMs: at.nowMs,
      onAborted: (segment, aborted) => {
        if (aborted.lastOffset >= abortedEnd) segment.noteAborted(aborted);
      },
    });
    known.states.noteAbortedEnd(abortedEnd);
    return { states: known.states, skipped };
  }

  /** The local log is empty, and its leader epochs and producer state at `end` are synced. */
  restartedAt(end: Offset): void {
    this.#recoveryPoint = end;
  }

  /** Writes and syncs the producer state at `at`. The records below it must be synced, or in the object store. */
  async addSnapshot(at: Offset, content: Uint8Array): Promise<void> {
    await this.#folder.swapSnapshot(at, content);
    await this.#folder.syncEntries();
    this.#snapshots = [...this.#snapshots.filter((one) => one !== at), at].sort((one, other) => one - other);
  }

  async dropSnapshots(mustGo: (at: Offset) => boolean): Promise<void> {
    const doomed = this.#snapshots.filter(mustGo);
    this.#snapshots = this.#snapshots.filter((at) => !mustGo(at)).slice();
    for (const at of doomed) await this.#folder.removeSnapshot(at);
  }
}
