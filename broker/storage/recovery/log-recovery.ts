import { assert } from "#base/assert.ts";
import { higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import {
  areSameRanges,
  type OffsetRange,
  type OffsetRanges,
  rangesWithin,
  withoutRange,
  withRange,
} from "#base/offset-ranges.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { storeDamagedRanges } from "../damage/log-damage.ts";
import {
  CHECKED_SUFFIX,
  CUT_NAME,
  DAMAGE_NAME,
  EPOCHS_NAME,
  logName,
  REMOTE_STATE_NAME,
  UNCONFIRMED_NAME,
} from "../files/file-names.ts";
import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import { mustSync } from "../log-config.ts";
import type { LogFolder } from "../log-folder.ts";
import type { KnownProducers } from "../producers/producer-rebuild.ts";
import { replayProducers } from "../producers/producer-replay.ts";
import { ProducerStates } from "../producers/producer-state.ts";
import { type EpochCandidate, epochCandidates } from "./decide/epoch-evidence.ts";
import { type PlannedLog, planStart } from "./decide/start-plan.ts";
import { planState, type RecoveredState, type StatePlan } from "./decide/state-plan.ts";
import { durableEndOf, gapRules, planTail, type ScanResult, type TailPlan } from "./decide/tail-plan.ts";
import { readLogDirectory, type RecoveryOptions } from "./log-directory.ts";
import { createLostSegment, createSegment, putFilesAway } from "./log-files.ts";
import { UNLIMITED } from "./decide/log-marks.ts";
import { retryingReads } from "./retried-reads.ts";
import { endsAt, gapsAtEnd, truncateFile } from "./segment-end.ts";
import { confirmedEpochs } from "./stored-epochs.ts";
import { type LogEnd, strandedBatches } from "./stranded-batches.ts";
import { rewriteTail } from "./tail-rewrite.ts";
import { firstScanned, type ScanOptions, type PlacedStretch, scanTail } from "./tail-scan.ts";
import { markTorn } from "./tear-marker.ts";
import { isTornBatch } from "./torn-batch.ts";
import { writeUnconfirmed } from "./unconfirmed-tail.ts";
import { removeTiers, writeTiersUnlessFull } from "../remote/tiers-file.ts";
import { firstReadable, type Tiers } from "../remote/tiers-state.ts";
import { keepAside } from "../repair/quarantine.ts";
import { noTimestamp, type Segment } from "../segment.ts";
import { unlessFull } from "../files/unless-full.ts";

/** What recovery found and did. */
export interface Recovery {
  /** Bytes of log removed at the end. */
  readonly cutBytes: number;
  /** The replica is possibly incomplete: its end or its leader epochs cannot be vouched for. */
  readonly isDamaged: boolean;
  /** Only a tear explains `isDamaged`, so no synced record is known or suspected to be missing. Omitted: false. */
  readonly isTorn?: boolean;
  /** Bytes of log scanned or replayed. 0 after a clean stop. */
  readonly scannedBytes: number;
}

/** A log's state in memory, rebuilt. */
export interface LoadedLog extends RecoveredState {
  /** At least one; the last is the active one. */
  readonly segments: Segment[];
  readonly producers: ProducerStates;
  readonly recovery: Recovery;
  /** Recovery has written the unsynced records again, and has synced them. Otherwise see InheritedTail. */
  readonly isRewritten?: boolean;
  /** The directory may have the file `unconfirmed-epochs`. */
  readonly hasUnconfirmed?: boolean;
}

/**
 * Brings a log back, whatever happened to its directory: intact, with damaged ranges, or possibly incomplete
 * (docs/adr/0008). Below the recovery point only the end of each segment is verified; above it, everything is.
 */
export async function recoverLog(folder: LogFolder, options: RecoveryOptions): Promise<LoadedLog> {
  const { stored, segments } = await readLogDirectory(folder, options);
  return await new LogRecovery(folder, options, { log: { ...stored, ...planStart(stored) }, segments }).run();
}

/** Reads the batches that the plans in decide/ need, and applies the plans in an order that any crash may interrupt. */
class LogRecovery {
  readonly #options: RecoveryOptions;
  readonly #folder: LogFolder;
  readonly #log: PlannedLog;
  readonly #segments: Segment[];
  #damaged: OffsetRanges;
  #storedDamaged: OffsetRanges;
  #isIncomplete: boolean;
  /** Defined while a tear at this offset is the only reason for `#isIncomplete`. */
  #tornEnd: Offset | undefined;
  #hasUnconfirmed: boolean;
  #producers = new ProducerStates();
  #cutBytes = 0;
  #scannedBytes = 0;

  constructor(
    folder: LogFolder,
    options: RecoveryOptions,
    { log, segments }: { log: PlannedLog; segments: Segment[] },
  ) {
    this.#options = options;
    this.#folder = folder;
    this.#log = log;
    this.#segments = segments;
    this.#damaged = log.damaged;
    this.#storedDamaged = log.damaged;
    this.#isIncomplete = log.names.has(DAMAGE_NAME);
    this.#tornEnd = log.tornEnd;
    this.#hasUnconfirmed = log.names.has(UNCONFIRMED_NAME);
  }

  get #active(): Segment {
    return this.#segments.at(-1)!;
  }

  async run(): Promise<LoadedLog> {
    const [folder, log, segments] = [this.#folder, this.#log, this.#segments];
    if (log.lostFrom !== null) {
      const lost = folder.newSegment(log.lostFrom, this.#options.clock.now());
      segments.unshift(await createLostSegment(folder, lost, log.firstBase));
    }
    const isRewritten = !log.isClean && (await this.#rewriteUnsynced());
    const evidence = await confirmedEpochs(folder, segments, epochCandidates(log));
    const { known, knownEnd } = evidence;
    const isReady = log.isClean && knownEnd === log.trusted && (await this.#openActive(known));
    await this.#checkEnds(isReady ? segments.length - 1 : firstScanned(segments, knownEnd), known);
    if (isReady) await this.#replayAll(known);
    const epochs = isReady ? known : await this.#recoverTail(evidence);
    assert(this.#producers.isBelow(this.#active.endOffset), "producer state has no batch above the log end");
    const plan = planState(log, { logEnd: this.#active.endOffset, epochs, damaged: this.#damaged });
    return { ...(await this.#applyState(plan)), isRewritten, hasUnconfirmed: this.#hasUnconfirmed };
  }

  /**
   * Any process that did not close the log may have seen an fsync fail. False if the tail is left to the log's first
   * fsync. With `flush.messages=1` it is not: a retry of a batch that was evicted after the scan would be acknowledged.
   */
  async #rewriteUnsynced(): Promise<boolean> {
    const { mustRewrite, trusted, checkpoint } = this.#log;
    const syncedEnd = higherOffset(trusted, checkpoint?.syncedEnd ?? trusted);
    const isDue = mustSync(this.#options.config) && !(await endsAt(this.#folder, this.#active, syncedEnd));
    const from = mustRewrite ? trusted : isDue ? syncedEnd : UNLIMITED;
    if (from !== UNLIMITED) await rewriteTail(this.#folder, this.#segments, from);
    // The fsync may also have been that of a repair, whose range stays stored until its batches are synced.
    for (const [index, segment] of this.#segments.entries()) {
      const offsets = { from: segment.baseOffset, to: this.#segments[index + 1]?.baseOffset ?? UNLIMITED };
      const [first] = rangesWithin(this.#storedDamaged, offsets);
      if (first !== undefined && first.from < from) await rewriteTail(this.#folder, [segment], first.from);
    }
    return from !== UNLIMITED;
  }

  /** After a clean stop: false unless the last segment ends at the recovery point and has its last index entries. */
  async #openActive(epochs: LeaderEpochCache): Promise<boolean> {
    const active = this.#active;
    const gaps = await gapsAtEnd(this.#folder, active, { endOffset: this.#log.trusted, epochs });
    if (gaps.length > 0) return false;
    active.endOffset = this.#log.trusted;
    if (!active.isOnDisk) return true;
    await orUnreadable(active.offsetIndex.file.loadLast(), null);
    const newest = await orUnreadable(active.timeIndex.loadLast(), null);
    if (!active.offsetIndex.file.isLoaded || (newest === null && !active.isEmpty)) return false;
    active.maxTimestamp = newest ?? noTimestamp(active.baseOffset);
    return true;
  }

  /** Verifies the ends of the first `count` segments, which are below the recovery point. */
  async #checkEnds(count: number, epochs: LeaderEpochCache): Promise<void> {
    for (const segment of this.#segments.slice(0, count)) {
      const { endOffset } = segment;
      for (const { start, end } of await gapsAtEnd(this.#folder, segment, { endOffset, epochs })) {
        if (start.offset === end.offset) await truncateFile(this.#folder, segment, start.position);
        else this.#addDamaged([{ from: start.offset, to: end.offset }]);
      }
    }
  }

  async #replayAll(epochs: LeaderEpochCache): Promise<void> {
    const known = await this.#loadProducers(this.#log.trusted);
    const { readBytes, skipped } = await replayProducers(this.#folder.shared, {
      segments: this.#segments,
      known,
      epochs,
      nowMs: this.#options.clock.now(),
      onAborted: (where, aborted) => where.noteAborted(aborted),
    });
    this.#scannedBytes += readBytes;
    this.#addDamaged(skipped);
  }

  /** Scans what the checkpoint does not vouch for, and ends the log as planned. Resolves to the log's epochs. */
  async #recoverTail(evidence: EpochCandidate): Promise<LeaderEpochCache> {
    const log = this.#log;
    const scan = await this.#scan({ from: evidence.knownEnd, evidence, ...gapRules(log) }, log.trusted);
    const plan = planTail(log, evidence, scan);
    const { epochs, rejected, end } = plan;
    this.#damaged = withoutRange(this.#damaged, { from: scan.start, to: UNLIMITED });
    this.#addDamaged(plan.damaged);
    if (plan.mayBeTorn && (await this.#isTornAt(rejected!))) await this.#noteTorn(end);
    else if (plan.isIncomplete) await this.#noteIncomplete();
    if (rejected !== null) {
      const hasRejectedEpoch = rejected.epoch !== null && rejected.epoch > epochs.latest;
      await this.#keepStranded({ ...rejected, hasRejectedEpoch });
      await this.#removeAfter(rejected.segment);
    }
    if (plan.isEndDamaged) await this.#keepDamagedEnd(end);
    else if (rejected !== null) this.#cutBytes += await truncateFile(this.#folder, rejected.segment, rejected.position);
    if (plan.mustRescan) await this.#rescan(lowerOffset(evidence.knownEnd, end), plan);
    this.#hasUnconfirmed ||= plan.unconfirmed !== undefined;
    const isOutdated = log.unconfirmed !== undefined && log.unconfirmed.to !== this.#active.endOffset;
    if (plan.unconfirmed !== undefined) await unlessFull(writeUnconfirmed(this.#folder, plan.unconfirmed));
    else if (isOutdated) await this.#folder.remove(UNCONFIRMED_NAME);
    return epochs;
  }

  #isTornAt({ segment, position, from }: LogEnd): Promise<boolean> {
    return this.#folder.shared.files.useExisting(segment.path, (file) =>
      isTornBatch({ ...retryingReads(file), sizeBytes: file.sizeBytes }, { position, offset: from }),
    );
  }

  /** Rebuilds indexes and producer state from the batches that stay. */
  async #rescan(from: Offset, plan: TailPlan<LogEnd>): Promise<void> {
    const { epochs, end, isEndDamaged } = plan;
    const evidence = { known: epochs, knownEnd: UNLIMITED, recorded: null };
    const snapshotEnd = isEndDamaged ? this.#log.trusted : lowerOffset(this.#log.trusted, end);
    const again = await this.#scan({ from, evidence, canKeep: () => true, confirms: () => true }, snapshotEnd);
    this.#addDamaged(again.damaged);
    // The disk may fail a read that succeeded before.
    const [lost] = again.stretches;
    if (lost === undefined) return;
    await this.#noteIncomplete();
    await this.#keepStranded(lost);
    this.#cutBytes += await truncateFile(this.#folder, lost.segment, lost.position);
    // The snapshot remembers batches that are gone now, or the file now ends with a gap.
    if (again.snapshotEnd > lost.from || lost.segment.endOffset !== lost.from) {
      await this.#rescan(lowerOffset(from, lost.from), { ...plan, end: lost.from, isEndDamaged: false });
    }
  }

  /** An intact batch after the end of the log may be the last copy of committed records. */
  async #keepStranded(end: LogEnd): Promise<void> {
    const durableEnd = durableEndOf(this.#log);
    await this.#options.keepStranded?.(strandedBatches(this.#folder, this.#segments, { end, durableEnd }));
  }

  async #scan(
    options: Pick<ScanOptions, "from" | "evidence" | "canKeep" | "confirms">,
    snapshotEnd: Offset,
  ): Promise<ScanResult<PlacedStretch>> {
    const { config, clock } = this.#options;
    const scan = await scanTail(this.#folder, this.#segments, {
      ...options,
      syncedEnd: this.#log.syncedEnd,
      producers: await this.#loadProducers(snapshotEnd),
      indexIntervalBytes: config.indexIntervalBytes,
      nowMs: clock.now(),
    });
    this.#scannedBytes += scan.readBytes;
    return scan;
  }

  /** The offsets up to the recovery point are not used again: appends go to a new segment. */
  async #keepDamagedEnd(end: Offset): Promise<void> {
    const last = this.#active;
    // The segment now ends at the recovery point, so no later fsync covers the bytes that follow.
    if (last.isOnDisk) await this.#folder.shared.files.useExisting(last.path, (file) => file.sync());
    else await createLostSegment(this.#folder, last, this.#log.trusted);
    last.endOffset = this.#log.trusted;
    const next = this.#folder.newSegment(this.#log.trusted, this.#options.clock.now());
    this.#segments.push(await createSegment(this.#folder, next));
    this.#addDamaged([{ from: end, to: this.#log.trusted }]);
  }

  /** Removes the segments after `last`, the newest first, so that a crash leaves no hole. */
  async #removeAfter(last: Segment): Promise<void> {
    const doomed = this.#segments.slice(this.#segments.indexOf(last) + 1);
    if (doomed.length > 0 && !this.#isIncomplete) await this.#noteIncomplete();
    for (const { baseOffset } of doomed) await keepAside(this.#folder, { name: logName(baseOffset) });
    for (const segment of doomed.toReversed()) {
      this.#segments.pop();
      this.#cutBytes += segment.sizeBytes;
      await this.#folder.removeSegment(segment);
    }
  }

  #addDamaged(ranges: readonly OffsetRange[]): void {
    for (const range of ranges) this.#damaged = withRange(this.#damaged, range);
  }

  async #storeDamaged(): Promise<void> {
    if (areSameRanges(this.#damaged, this.#storedDamaged)) return;
    await storeDamagedRanges(this.#folder, this.#damaged);
    this.#storedDamaged = this.#damaged;
  }

  /** Runs before any truncation, so that a crash after the truncation does not hide it from the next start. */
  async #noteIncomplete(): Promise<void> {
    if (this.#isIncomplete && this.#tornEnd === undefined) return;
    this.#isIncomplete = true;
    this.#tornEnd = undefined;
    // A start that finds the `damaged` file does not trust the page cache, and keeps only the gaps that were stored.
    await this.#storeDamaged();
    // A write that a full disk interrupted must not keep the broker from starting.
    await unlessFull(this.#folder.markDamaged());
  }

  /** Like `#noteIncomplete`. An earlier reason stays, so a tear never replaces damage. */
  async #noteTorn(end: Offset): Promise<void> {
    if (this.#tornEnd === end) return;
    const isMarked = !this.#isIncomplete && (await unlessFull(markTorn(this.#folder, end)));
    if (!isMarked) return await this.#noteIncomplete();
    this.#isIncomplete = true;
    this.#tornEnd = end;
  }

  /** Starts producer state from the newest snapshot that lies in the log and not above `end`. */
  async #loadProducers(end: Offset): Promise<KnownProducers> {
    const { tiers, snapshots, supersededEnd } = this.#log;
    const from = firstReadable({ tiers, segments: this.#segments });
    const range = { from, to: end, supersededEnd, nowMs: this.#options.clock.now() };
    const known = (await this.#folder.newestSnapshot(snapshots, range)) ?? { states: new ProducerStates(), upTo: from };
    this.#producers = known.states;
    await this.#cutAborted(known.upTo);
    return known;
  }

  /**
   * Takes the indexes of aborted transactions back to where producer state is known: what was synced before that is
   * true, and the replay brings the rest again.
   */
  async #cutAborted(upTo: Offset): Promise<void> {
    for (const segment of this.#segments) {
      if (segment.aborted === null || (segment.endOffset < upTo && segment !== this.#active)) continue;
      await segment.aborted.truncateTo(upTo);
      segment.aborted.file.doubt();
    }
  }

  async #applyState({ state, ...plan }: StatePlan): Promise<LoadedLog> {
    const folder = this.#folder;
    this.#damaged = state.damaged;
    const isTearOutdated = this.#tornEnd !== undefined && this.#tornEnd !== this.#active.endOffset;
    if (plan.isIncomplete || isTearOutdated) await this.#noteIncomplete();
    await this.#storeDamaged();
    if (plan.mustRemoveCut) await folder.removeMark(CUT_NAME);
    if (plan.mustWriteCut) await folder.writeCut(state.cut!);
    const dropped = this.#log.snapshots.slice(state.snapshots.length);
    for (const at of dropped.toReversed()) await folder.removeSnapshot(at);
    // The removal is synced, because a snapshot implies synced records.
    if (dropped.length > 0) await folder.shared.disk.syncFolder(folder.path);
    if (state.tiers === null && this.#log.names.has(REMOTE_STATE_NAME)) await removeTiers(folder);
    const tiers = state.tiers && (await this.#storeTiers(state.tiers));
    if (plan.mustCopyEpochs) {
      await folder.remove(EPOCHS_NAME + CHECKED_SUFFIX);
      await unlessFull(folder.writeEpochsCopy(state.epochs));
    }
    await putFilesAway(folder, this.#segments);
    const recovery: Recovery = {
      cutBytes: this.#cutBytes,
      isDamaged: this.#isIncomplete,
      ...(this.#tornEnd === undefined ? {} : { isTorn: true }),
      scannedBytes: this.#scannedBytes,
    };
    return { ...state, tiers, segments: this.#segments, producers: this.#producers, recovery };
  }

  async #storeTiers(tiers: Tiers): Promise<Tiers> {
    // Without `remote-state`, only the name of this file would show where an empty local log ends.
    if (!this.#active.isOnDisk) await unlessFull(createSegment(this.#folder, this.#active));
    return tiers === this.#log.tiers ? tiers : await writeTiersUnlessFull(this.#folder, tiers);
  }
}
