import { assert } from "#base/assert.ts";
import { TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import type { LogCompaction } from "./compaction/log-compaction.ts";
import type { LogCore } from "./log-core.ts";
import { decodeSnapshot, encodeSnapshot } from "./producers/producer-snapshot.ts";
import { ProducerStates } from "./producers/producer-state.ts";
import { truncateSegment } from "./read/log-times.ts";
import { createSegment } from "./recovery/log-files.ts";
import { beginReset, endReset } from "./recovery/log-reset.ts";
import type { RestartPoint } from "./remote/remote-state.ts";
import { isRemoteState } from "./remote/remote-state-codec.ts";
import { beginRestart, endRestart, removeTiers, type Restart, writeTiers } from "./remote/tiers-file.ts";
import { epochsOf, firstReadable, remoteBelow, storeCovers, tiersBelow } from "./remote/tiers-state.ts";

/** Checks a restart point. Throws BAD_INPUT if a log that restarts there would lack offsets or producer state. */
export function restartOf({ offset, logStart, remote, producerSnapshot }: RestartPoint): Restart {
  // The store has deleted the records below its start.
  const start = lowerOffset(higherOffset(logStart, remote.startOffset), offset);
  if (!isRemoteState(remote) || !storeCovers(remote, { from: start, to: offset })) {
    throw new TidemarkError("BAD_INPUT", `cannot restart a log at offset ${offset}: the object store ends below it`);
  }
  if (decodeSnapshot(producerSnapshot, 0)?.isBelow(offset) !== true) {
    throw new TidemarkError("BAD_INPUT", `cannot restart a log at offset ${offset}: the producer snapshot is invalid`);
  }
  const tiers = { remote: remoteBelow(remote, offset), logStart: start, localStart: offset, copyStart: offset };
  return { tiers, producerSnapshot };
}

/** One removal of records from the end of a log. It runs while nothing is written, synced, flushed or read. */
export class LogTruncation {
  readonly #log: LogCore;
  readonly #compaction: LogCompaction;

  constructor(log: LogCore, compaction: LogCompaction) {
    this.#log = log;
    this.#compaction = compaction;
  }

  /** See PartitionLog.truncateTo. */
  async truncateTo(offset: Offset): Promise<void> {
    const log = this.#log;
    if (offset >= log.ends.logEnd) return;
    if (offset < this.#compaction.supersededEnd) {
      const first = lowerOffset(offset, log.copyStart);
      return await (this.#isInStore(first) ? this.#restartWithin(first) : this.resetTo(FIRST_OFFSET));
    }
    const index = log.segments.findLastIndex((segment) => segment.baseOffset <= offset);
    const segment = log.segments[index];
    if (segment === undefined || offset < firstReadable(log)) return await this.#emptyAt(offset);
    const end = await log.reader.positionOf(segment, offset);
    // The bytes before `end` may be a damaged range that was left to the store.
    const readable = firstReadable(log);
    if (readable > segment.baseOffset && end.offset <= readable) return await this.#emptyAt(readable);
    assert(end.offset <= offset, "a truncation keeps no record at or above its offset");
    await this.#announce(end.offset);
    if (log.tiers !== null) await this.#cutTiers(end.offset);
    await this.#removeFrom(index + 1);
    if (segment.isOnDisk) await truncateSegment(log, segment, end);
    await this.#cutState(end.offset);
    if (!end.endsInGap) return;
    // No batch confirms the log end, so the name of a new segment must.
    log.roll();
    await createSegment(log.folder, log.active);
  }

  /** Unsynced records will reuse the offsets from `end` on, so no stored file may still call these offsets synced. */
  async #announce(end: Offset): Promise<void> {
    const { ends, folder, persistence } = this.#log;
    // First in memory, or a periodic checkpoint could record the old value again.
    ends.lowerSynced(end);
    await folder.shared.lowerSyncedEnd(folder.path, end);
    await persistence.announceCut(end, ends.logStart);
  }

  /** Durably, before other records take these offsets: the store would appear to have a copy of them. */
  async #cutTiers(end: Offset): Promise<void> {
    const log = this.#log;
    const tiers = tiersBelow(log.tiers!, end);
    if (tiers === log.tiers && tiers.isUnstored !== true) return;
    await writeTiers(log.folder, tiers);
    log.tiers = { ...tiers, isUnstored: false };
  }

  /** Whether a log that is empty at `offset` can keep its log start. */
  #isInStore(offset: Offset): boolean {
    const { tiers, ends } = this.#log;
    return tiers !== null && ends.logStart < offset && storeCovers(tiers.remote, { from: ends.logStart, to: offset });
  }

  #emptyAt(offset: Offset): Promise<void> {
    return this.#isInStore(offset) ? this.#restartWithin(offset) : this.resetTo(offset);
  }

  /** See PartitionLog.resetTo. */
  async resetTo(offset: Offset): Promise<void> {
    const log = this.#log;
    await this.#announce(offset);
    await beginReset(log.folder, offset);
    if (log.tiers !== null) await removeTiers(log.folder);
    await this.#removeFrom(0);
    await log.persistence.dropSnapshots(() => true);
    log.epochs.clear();
    await log.epochFiles.write();
    const segment = await createSegment(log.folder, log.folder.newSegment(offset, log.clock.now()));
    await this.#compaction.emptied();
    await endReset(log.folder, offset);
    log.segments = [segment];
    log.tiers = null;
    log.damage.keepWithin({ from: offset, to: offset });
    await this.#cutState(offset);
    log.ends.restartAt(offset);
  }

  async #restartWithin(offset: Offset): Promise<void> {
    const { folder, ends, tiers, persistence, clock } = this.#log;
    const states = persistence.snapshots.includes(offset) ? await folder.readSnapshot(offset, clock.now()) : null;
    // Compaction may have removed the marker of an open transaction.
    const producerSnapshot = encodeSnapshot(states?.hasOpenTransaction === false ? states : new ProducerStates());
    await this.restart(restartOf({ offset, logStart: ends.logStart, remote: tiers!.remote, producerSnapshot }));
  }

  /** See PartitionLog.restartAt. After a crash, `finishRestart` repeats the steps that follow `beginRestart`. */
  async restart(restart: Restart): Promise<void> {
    const log = this.#log;
    const { folder, persistence, epochs, ends } = log;
    const { tiers, producerSnapshot } = restart;
    const offset = tiers.localStart;
    await this.#announce(tiers.logStart < ends.logStart ? tiers.logStart : offset);
    await beginRestart(folder, restart);
    await this.#removeFrom(0);
    await persistence.dropSnapshots(() => true);
    await persistence.addSnapshot(offset, producerSnapshot);
    epochs.clear();
    epochs.replaceBelow(offset, epochsOf(tiers.remote));
    await log.epochFiles.write();
    const segment = await createSegment(folder, folder.newSegment(offset, log.clock.now()));
    await this.#compaction.emptied();
    await endRestart(folder);
    log.segments = [segment];
    log.tiers = tiers;
    ends.restartAbove({ logStart: tiers.logStart, logEnd: offset });
    persistence.restartedAt(offset);
    await this.#cutState(offset);
  }

  /** Removes segments, newest first, so that a crash leaves no hole. */
  async #removeFrom(index: number): Promise<void> {
    const log = this.#log;
    while (log.segments.length > index) await log.folder.removeSegment(log.segments.pop()!);
  }

  /** Rolls all state that is derived from the records back to `end`. */
  async #cutState(end: Offset): Promise<void> {
    const log = this.#log;
    log.tail.clear();
    log.reader.reset();
    if (log.epochs.truncateFromEnd(end)) log.epochFiles.areDirty = true;
    const current = { states: log.producers, upTo: log.ends.logEnd };
    log.ends.cutTo(end);
    this.#compaction.cutTo(end);
    log.damage.keepWithin({ from: log.copyStart, to: end });
    log.aborted.cutTo(end);
    await log.persistence.dropSnapshots((at) => at > end);
    const at = { from: firstReadable(log), nowMs: log.clock.now(), supersededEnd: this.#compaction.supersededEnd };
    const { states, skipped } = await log.persistence.rebuildProducers(current, log.segments, at);
    log.producers = states;
    for (const range of skipped) log.damage.add(range, { foundBy: "producer replay" });
  }
}
