import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { lowerOffset, type Offset } from "#base/ids.ts";
import type { LogCompaction } from "../compaction/log-compaction.ts";
import { segmentNames } from "../files/file-names.ts";
import type { LogCore } from "../log-core.ts";
import type { AbortedTransaction } from "../producers/producer-state.ts";
import { createLostSegment } from "../recovery/log-files.ts";
import { type Segment, segmentHolding } from "../segment.ts";
import { dropLocalBelow } from "./local-start.ts";
import { PrefixWriter, stagedPathOf } from "./prefix-writer.ts";
import { removeTiers, writeTiers } from "./tiers-file.ts";
import { adoptRemoteEpochs, type Tiers } from "./tiers-state.ts";

/** Records of the object store that end where the local log starts. */
export interface Prefix {
  /** The first batch may start below `from`. */
  readonly from: Offset;
  readonly to: Offset;
  /** Verified, whole batches. Those outside of the offsets are skipped. */
  readonly batches: AsyncIterable<Uint8Array>;
  /** At least those whose markers are among the batches. */
  readonly aborted: readonly AbortedTransaction[];
  /** The producer state at `from`. Null if it is unknown, or if the records before it are deleted. */
  readonly producerSnapshot: Uint8Array | null;
  /** See LogCompaction.supersededEnd. */
  readonly supersededEnd: Offset;
}

/**
 * Moves the local log start downwards, for a log whose remote state is temporary (docs/adr/0049). Recovery removes the
 * segments below the start that `remote-state` has, so writing that file commits a prefix.
 */
export class LogPrefix {
  readonly #log: LogCore;
  readonly #compaction: LogCompaction;

  constructor(log: LogCore, compaction: LogCompaction) {
    this.#log = log;
    this.#compaction = compaction;
  }

  /**
   * Where the next prefix must end. If repair has left a damaged range to the store, the rest of that segment is
   * dropped first.
   * @throws TidemarkError LOG_CORRUPT if the store lacks the rest
   */
  async end(): Promise<Offset> {
    const log = this.#log;
    const holding = segmentHolding(log.segments, log.localStart);
    if (holding !== undefined && !this.#startsAt(log.localStart)) {
      const boundary = holding.baseOffset === log.localStart ? holding.baseOffset : holding.endOffset;
      if (boundary > (log.tiers?.remote.endOffset ?? 0)) {
        throw new TidemarkError("LOG_CORRUPT", `${holding.path} is damaged below offset ${log.localStart}`);
      }
      await dropLocalBelow(log, boundary, this.#compaction);
    }
    return log.localStart;
  }

  /**
   * Puts the records in front of the local log. False, without a change, if the log no longer starts at their end.
   * Appends and reads continue meanwhile. Rejects with the error of `batches`, or with TidemarkError.
   */
  async prepend(prefix: Prefix): Promise<boolean> {
    const log = this.#log;
    const writer = new PrefixWriter(log);
    try {
      for await (const bytes of prefix.batches) {
        if (!this.#startsAt(prefix.to)) return false;
        await writer.add(bytes, prefix);
      }
      await writer.finish();
      const { segments } = writer;
      if (segments.at(-1)?.endOffset !== prefix.to || segments[0]!.baseOffset > prefix.from) {
        throw new TidemarkError("LOG_CORRUPT", `no batches cover the offsets ${prefix.from}-${prefix.to - 1} exactly`);
      }
      for (const aborted of prefix.aborted.toSorted((one, other) => one.lastOffset - other.lastOffset)) {
        if (aborted.lastOffset < prefix.to) segmentHolding(segments, aborted.lastOffset)?.noteAborted(aborted);
      }
      return await log.turns.run(() => this.#commit(segments, prefix));
    } finally {
      await writer.discard();
    }
  }

  /**
   * Forgets the object store without moving the log start. The records that are not local become a damaged range, which
   * other replicas supply. A disk error fails the log.
   */
  async abandon(): Promise<void> {
    const log = this.#log;
    const work = async (): Promise<void> => {
      const range = { from: log.ends.logStart, to: log.copyStart };
      const { baseOffset } = log.segments[0]!;
      const lost = range.from < baseOffset ? [log.folder.newSegment(range.from, log.clock.now())] : [];
      for (const segment of lost) await createLostSegment(log.folder, segment, baseOffset);
      await removeTiers(log.folder);
      log.segments = [...lost, ...log.segments];
      log.tiers = null;
      log.damage.add(range, { foundBy: "restore" });
    };
    await log.turns.run(async () => {
      if (!log.isClosed && log.tiers !== null) await log.turns.swap(() => log.orFail(work));
    });
  }

  #startsAt(offset: Offset): boolean {
    const { tiers, segments, localStart, isClosed } = this.#log;
    return (
      !isClosed && tiers?.remote.isTemporary === true && segments[0]?.baseOffset === offset && localStart === offset
    );
  }

  async #commit(segments: readonly Segment[], prefix: Prefix): Promise<boolean> {
    const log = this.#log;
    // Leader epochs must not be saved during a truncation.
    if (!this.#startsAt(prefix.to) || log.turns.isCutting) return false;
    const { baseOffset } = segments[0]!;
    const { remote, logStart } = log.tiers!;
    const tiers: Tiers = { remote, logStart, localStart: baseOffset, copyStart: baseOffset };
    try {
      await this.#compaction.announce(lowerOffset(prefix.supersededEnd, log.persistence.recoveryPoint));
      if (adoptRemoteEpochs(log.epochs, remote, { from: baseOffset, to: prefix.to })) {
        await log.orFail(() => log.epochFiles.write());
      }
      for (const segment of segments) await this.#place(segment);
      if (prefix.producerSnapshot !== null && baseOffset === prefix.from) {
        await log.persistence.addSnapshot(baseOffset, prefix.producerSnapshot);
      }
      log.folder.entriesChanged();
      await log.folder.syncEntries();
      await writeTiers(log.folder, tiers);
    } catch (error) {
      // After any other error it is unknown which `remote-state` a restart would find.
      if (!isTidemarkError(error) || error.code !== "DISK_FULL") log.fail(error);
      else await log.orFail(() => this.#remove(segments));
      throw error;
    }
    log.segments = [...segments, ...log.segments];
    log.tiers = tiers;
    await log.indexes.store();
    return true;
  }

  async #place(segment: Segment): Promise<void> {
    const { folder } = this.#log;
    for (const name of segmentNames(segment.baseOffset)) await folder.shared.removeFile(`${folder.path}/${name}`);
    segment.seal();
    await segment.syncIndexes();
    await folder.shared.disk.rename(stagedPathOf(segment), segment.path);
    segment.isOnDisk = true;
    segment.found(segment.sizeBytes);
  }

  async #remove(segments: readonly Segment[]): Promise<void> {
    const { folder, persistence } = this.#log;
    for (const segment of segments) await folder.removeSegment(segment);
    await persistence.dropSnapshots((at) => at === segments[0]!.baseOffset);
  }
}
