import { assert } from "#base/assert.ts";
import { isTidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import { unlessFull } from "../files/unless-full.ts";
import type { LogCore } from "../log-core.ts";
import { createSegment } from "../recovery/log-files.ts";
import { segmentHolding } from "../segment.ts";
import { keepSnapshotAt } from "./local-snapshots.ts";
import type { RemoteState } from "./remote-state.ts";
import { isRemoteState } from "./remote-state-codec.ts";
import { hasRoomToFlush, rollIfRoom } from "./spare-room.ts";
import { areSameTiers, removeTiers, writeTiersUnlessFull } from "./tiers-file.ts";
import { adoptRemoteEpochs, endsInSameEpoch, storeCovers, type Tiers } from "./tiers-state.ts";

/*
 * Everything that moves the local log start upwards (docs/adr/0048). `remote-state` is written before a segment is
 * removed. A full disk reverses that order, and a crash in between then leaves a damaged range that the store covers.
 */

/** See PartitionLog.setRemote. */
export async function setRemote(log: LogCore, remote: RemoteState, compaction: Compaction): Promise<boolean> {
  assert(isRemoteState(remote), "a remote state has ordered offsets and epochs");
  const isAccepted = await inTurn(log, async () => {
    if (!accepts(log, remote)) return false;
    const tiers = withRemote(log, remote);
    const offset = higherOffset(remote.cleanedEnd, lostEnd(log));
    const next = movedTo(log, tiers, { offset, isDamaged: false, compaction });
    // A leader sends its state again on every channel that a follower opens.
    const isStored = log.tiers !== null && log.tiers.isUnstored !== true && areSameTiers(next, log.tiers);
    if (!isStored) await apply(log, next);
    return true;
  });
  return isAccepted === true;
}

function accepts(log: LogCore, remote: RemoteState): boolean {
  const { tiers, ends, epochs } = log;
  if (remote.endOffset > ends.logEnd || !endsInSameEpoch(remote, epochs)) return false;
  if (tiers === null) return true;
  const remoteOnly = { from: ends.logStart, to: tiers.localStart };
  return remote.tieringEpoch >= tiers.remote.tieringEpoch && storeCovers(remote, remoteOnly);
}

function withRemote(log: LogCore, remote: RemoteState): Tiers {
  const { localStart, copyStart, logStart } = log.tiers ?? {
    logStart: FIRST_OFFSET,
    localStart: log.copyStart,
    copyStart: log.copyStart,
  };
  // The log start in memory may not be checkpointed yet, and the store no longer has the records below its own start.
  const deletedEnd = higherOffset(logStart, lowerOffset(remote.startOffset, log.ends.logStart));
  const isCovered = storeCovers(remote, { from: deletedEnd, to: localStart });
  return { remote, logStart: isCovered ? deletedEnd : localStart, localStart, copyStart };
}

/** The end of the empty segments that recovery has created in place of missing first segments. */
function lostEnd({ segments }: LogCore): Offset {
  const first = segments.find((segment) => !segment.isEmpty) ?? segments.at(-1)!;
  return first === segments[0] ? FIRST_OFFSET : first.baseOffset;
}

/** See PartitionLog.clearRemote. */
export async function clearRemote(log: LogCore): Promise<void> {
  await inTurn(log, async () => {
    if (log.tiers === null || log.tiers.localStart > log.ends.logStart) return;
    await removeTiers(log.folder);
    log.tiers = null;
  });
}

/** See PartitionLog.dropLocalBelow. */
export async function dropLocalBelow(log: LogCore, offset: Offset, compaction: Compaction): Promise<void> {
  await moveLocalStart(log, { offset, isDamaged: false, compaction });
}

/** Moves the local log start past the damaged ranges that no replica can supply, as far as the store has them. */
export async function leaveToStore(log: LogCore, unavailable: OffsetRanges, compaction: Compaction): Promise<void> {
  const endOffset = log.tiers?.remote.endOffset ?? FIRST_OFFSET;
  const last = unavailable.findLast(({ from }) => from < endOffset);
  if (last === undefined) return;
  const before = log.copyStart;
  await moveLocalStart(log, { offset: last.to, isDamaged: true, compaction });
  if (log.copyStart === before) return;
  const fields = { folder: log.folder.path, localStart: log.localStart };
  log.logger.info("no replica has the damaged records; serving them from the object store", fields);
}

interface Compaction {
  readonly supersededEnd: Offset;
}

interface Move {
  readonly compaction: Compaction;
  readonly offset: Offset;
  /** The local records below `offset` cannot be read any more, even if their segment stays. */
  readonly isDamaged: boolean;
}

async function moveLocalStart(log: LogCore, move: Move): Promise<void> {
  const step = async (): Promise<void> => {
    if (log.tiers === null) return;
    const next = movedTo(log, log.tiers, move);
    if (next !== log.tiers || next.isUnstored === true) await apply(log, next);
  };
  // The flushed segments go first, because a roll and a flush need space.
  await inTurn(log, step);
  const end = reachable(log, log.tiers, move.offset);
  if (end === null || log.isClosed || log.failure !== null) return;
  if (end === log.ends.logEnd) await rollIfRoom(log, () => end === log.ends.logEnd);
  const copyStart = move.isDamaged ? end : (segmentHolding(log.segments, end)?.baseOffset ?? FIRST_OFFSET);
  if (copyStart <= log.copyStart) return;
  await orFail(log, async () => {
    if (log.persistence.recoveryPoint < copyStart && (await hasRoomToFlush(log)) && !log.isClosed) await log.flush();
  });
  await inTurn(log, step);
}

/** As much of `offset` as the store covers from the log start on; null if that is nothing. */
function reachable(log: LogCore, tiers: Tiers | null, offset: Offset): Offset | null {
  if (tiers === null || tiers.remote.startOffset > log.ends.logStart) return null;
  return lowerOffset(offset, tiers.remote.endOffset);
}

/** The same object if nothing changes. */
function movedTo(log: LogCore, tiers: Tiers, { offset, isDamaged, compaction }: Move): Tiers {
  const end = reachable(log, tiers, offset);
  if (end === null) return tiers;
  // Recovery rebuilds leader epochs and producer state from the records above the recovery point.
  const flushedEnd = lowerOffset(end, log.persistence.recoveryPoint);
  const keptFrom = isDamaged && flushedEnd === end ? end : segmentHolding(log.segments, flushedEnd)?.baseOffset;
  const copyStart = higherOffset(tiers.copyStart, keptFrom ?? FIRST_OFFSET);
  const hasDropped = (log.segments[1]?.baseOffset ?? Number.POSITIVE_INFINITY) <= copyStart;
  const wanted = higherOffset(tiers.localStart, end);
  // The log cleaner ran before the topic was tiered: a value in the store may have lost its tombstone on this disk.
  const compactedEnd = lowerOffset(compaction.supersededEnd, tiers.remote.endOffset);
  const localStart = wanted > log.ends.logStart ? higherOffset(wanted, compactedEnd) : wanted;
  const hasMoved = localStart > higherOffset(tiers.localStart, log.ends.logStart) || copyStart > log.copyStart;
  if (!hasMoved && !hasDropped) return tiers;
  const logStart = higherOffset(tiers.logStart, tiers.remote.startOffset);
  return { remote: tiers.remote, logStart, localStart, copyStart };
}

/** Stores `tiers`, puts them into effect, and removes the segments below them. Runs in a turn of the log. */
async function apply(log: LogCore, tiers: Tiers): Promise<void> {
  const { folder, persistence } = log;
  assert(tiers.localStart >= (log.tiers?.localStart ?? 0), "an upload never lowers the local log start");
  assert(tiers.localStart <= log.ends.logEnd, "the local log start does not exceed the log end");
  assert(tiers.copyStart <= Math.max(log.copyStart, tiers.remote.endOffset), "only uploaded records are dropped");
  assert(tiers.copyStart <= Math.max(log.copyStart, persistence.recoveryPoint), "only flushed records are dropped");
  const count = log.segments.findLastIndex(({ baseOffset }) => baseOffset <= tiers.copyStart);
  if (count > 0) {
    await log.endWalEntriesIn(log.segments.slice(0, count));
    const first = log.segments[count]!;
    if (first.baseOffset === tiers.copyStart) await keepSnapshotAt(log, first.baseOffset);
    // Without `remote-state`, only the name of this file would show where the log ends.
    if (!first.isOnDisk) await unlessFull(createSegment(folder, first));
  }
  log.tiers = await writeTiersUnlessFull(folder, tiers);
  // `correctLogStart` may have lowered the log start during the write.
  log.ends.hideBelow(tiers.logStart);
  const leaving = log.segments.slice(0, Math.max(0, count));
  if (count > 0) {
    log.segments = log.segments.slice(count);
    log.turns.removed();
  }
  log.damage.keepWithin({ from: log.copyStart, to: log.ends.logEnd });
  for (const segment of leaving) await folder.removeSegment(segment);
  await persistence.dropSnapshots((at) => at < tiers.copyStart);
  if (log.tiers.isUnstored === true && count > 0) log.tiers = await writeTiersUnlessFull(folder, tiers);
  if (count > 0) keepEpochs(log, tiers);
}

/** The log keeps the leader epochs of both tiers. They also show recovery that segments below the first one existed. */
function keepEpochs({ epochs, epochFiles, ends, segments }: LogCore, tiers: Tiers): void {
  const { baseOffset } = segments[0]!;
  const isAdopted = adoptRemoteEpochs(epochs, tiers.remote, { from: ends.logStart, to: baseOffset });
  const isTruncated = epochs.truncateFromStart(lowerOffset(tiers.logStart, baseOffset));
  if (isAdopted || isTruncated) epochFiles.areDirty = true;
}

/** Null if the log has closed or failed. */
const inTurn = <T>(log: LogCore, work: () => Promise<T>): Promise<T | null> =>
  orFail(log, () => log.turns.run(async () => (log.isClosed ? null : await work())));

/** A disk error fails the log, whose listener takes the replica offline. */
async function orFail<T>(log: LogCore, work: () => Promise<T>): Promise<T | null> {
  try {
    return await work();
  } catch (error) {
    if (!isTidemarkError(error) && error !== log.failure) throw error;
    log.fail(error);
    return null;
  }
}
