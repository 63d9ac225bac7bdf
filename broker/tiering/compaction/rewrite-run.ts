import { TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import type { SipKey } from "#base/sip-hash.ts";
import type { Compactor, SourceSegment } from "#ports/compactor.ts";
import { packAborted } from "../../storage/compaction/run-transactions.ts";
import { CLEANED_SUFFIX } from "../../storage/files/file-names.ts";
import { bytesOf, type RemoteSegment } from "../../remote/format/manifest.ts";
import type { Draft } from "../../remote/upload/draft-state.ts";
import type { LeaderTerm } from "../upload/leader-term.ts";
import type { Replacement } from "../upload/segment-rewrite.ts";
import { cleanableSegments, dirtySegments, groupsOf, mergeableRun, type PlanLimits } from "./rewrite-plan.ts";
import { SCRATCH_DIRECTORY } from "../../remote/scratch-directory.ts";
import { SegmentTransfers, type TransferParts } from "./segment-transfers.ts";

const LEADER_CHECK_TIMEOUT_MS = 30_000;

/**
 * One compaction, merge or trim of a partition's remote segments. The scratch directory holds one group at a time.
 * All results take effect in one manifest, so a run that ends early changes nothing.
 */
export class RewriteRun {
  readBytes = 0;
  /** The size of the sources minus that of their replacements. */
  removedBytes = 0;
  readonly #parts: TransferParts;
  readonly #term: LeaderTerm;
  readonly #transfers: SegmentTransfers;

  constructor(parts: TransferParts) {
    this.#parts = parts;
    this.#term = parts.rewrite.term;
    this.#transfers = new SegmentTransfers(parts);
  }

  /** Resolves to false if nothing was committed. Rejects with BAD_INPUT if the keys of one batch do not fit. */
  async compact(compactor: Compactor, hashKey: SipKey): Promise<boolean> {
    const { context, replica } = this.#term;
    const draft = await this.#parts.rewrite.load();
    const lag = { minLagMs: replica.config.minCompactionLagMs, nowMs: context.clock.now() };
    const cleanable = cleanableSegments(draft, lag);
    const dirty = dirtySegments(cleanable, draft.cleanedEnd);
    if (dirty.length === 0) return false;
    const cleanedEnd = await this.#findKeys(compactor, { draft, dirty, hashKey });
    const replacements: Replacement[] = [];
    const covered = cleanable.filter(({ baseOffset }) => baseOffset < cleanedEnd);
    for (const group of groupsOf(covered, planLimitsOf(this.#term))) {
      const sources = this.#undeleted(group);
      if (sources.length > 0) replacements.push(await this.#rewrite(compactor, { draft, sources }));
    }
    await this.#confirmLeadership();
    return await this.#commit({ replacements, cleanedEnd });
  }

  /** Joins small remote segments without changing their batches. Resolves to false if nothing was committed. */
  async merge(): Promise<boolean> {
    const draft = await this.#parts.rewrite.load();
    const sources = mergeableRun(draft, planLimitsOf(this.#term));
    if (sources === null) return false;
    const output = await this.#transfers.upload(await this.#transfers.download(sources), draft.epochs);
    return await this.#commit({ replacements: [{ sources, outputs: [output] }], cleanedEnd: draft.cleanedEnd });
  }

  /** Removes the deleted batches of the first remote segment. Resolves to an offset at or below which no batch ends. */
  async trim(): Promise<Offset> {
    const { segments, logStart, epochs, cleanedEnd } = await this.#parts.rewrite.load();
    const sources = segments.slice(0, 1).filter((one) => one.baseOffset < logStart && logStart < one.endOffset);
    if (sources.length === 0) return logStart;
    const trimmed = await this.#transfers.withoutDeleted(await this.#transfers.download(sources), logStart);
    if (trimmed === null) return logStart;
    const outputs = [await this.#transfers.upload(trimmed, epochs)];
    return (await this.#commit({ replacements: [{ sources, outputs }], cleanedEnd })) ? logStart : FIRST_OFFSET;
  }

  /** Resolves to the offset below which the compactor knows the newest record of each key. */
  async #findKeys(
    compactor: Compactor,
    { draft, dirty, hashKey }: { draft: Draft; dirty: readonly RemoteSegment[]; hashKey: SipKey },
  ): Promise<Offset> {
    const config = this.#term.context.config();
    const start = higherOffset(draft.cleanedEnd, dirty[0]!.baseOffset);
    let end = start;
    let continues = false;
    for (const segment of dirty) {
      if (this.#undeleted([segment]).length === 0) {
        end = segment.endOffset;
        continue;
      }
      const { abortedRanges } = await this.#transfers.download([segment]);
      this.#parts.check();
      const found = await compactor.findKeys({
        folder: SCRATCH_DIRECTORY,
        sources: sourcesOf([segment], draft),
        from: end,
        to: dirty.at(-1)!.endOffset,
        continues,
        keyBytesMax: config.logCleanerDedupeBufferBytes,
        hashKey,
        aborted: packAborted(abortedRanges),
        bytesPerSecond: config.logCleanerIoBytesPerSecondMax,
      });
      this.readBytes += found.readBytes;
      continues = true;
      end = found.endOffset;
      if (end < segment.endOffset) break;
    }
    if (end > start) return end;
    const why = `the batch at offset ${start} has more keys than fit in log.cleaner.dedupe.buffer.size; increase it`;
    throw new TidemarkError("BAD_INPUT", why);
  }

  /** A remote segment from which nothing is removed replaces itself. */
  async #rewrite(
    compactor: Compactor,
    { draft, sources }: { draft: Draft; sources: readonly RemoteSegment[] },
  ): Promise<Replacement> {
    const { context, replica } = this.#term;
    const downloaded = await this.#transfers.download(sources);
    this.#parts.check();
    // The commit of an earlier run has failed, so consumers still read the values that its tombstones replace.
    const followsUnconfirmed = draft.cleanedEnd > (replica.log.remote?.cleanedEnd ?? 0);
    const result = await compactor.rewrite({
      folder: SCRATCH_DIRECTORY,
      sources: sourcesOf(sources, draft),
      // Older values stay readable until the commit, so a tombstone's retention starts as late as possible.
      nowMs: context.clock.now(),
      deleteRetentionMs: replica.config.deleteRetentionMs,
      keepsTombstones: followsUnconfirmed || replica.config.keepsTombstones,
      // Nothing reads the indexes of a scratch file.
      indexIntervalBytes: Number.MAX_SAFE_INTEGER,
      rememberedOfProducers: replica.log.producers.oldestOffsets(),
      aborted: packAborted(downloaded.abortedRanges),
    });
    this.readBytes += result.readBytes;
    if (result.kind === "same") return { sources, outputs: sources };
    const files = [{ name: `${downloaded.files[0]!.name}${CLEANED_SUFFIX}`, sizeBytes: result.sizeBytes }];
    // No aborted record is left. An entry whose marker was removed would hide committed records.
    return { sources, outputs: [await this.#transfers.upload({ ...downloaded, files, aborted: [] }, draft.epochs)] };
  }

  /** A deposed leader can confirm manifests until its successor claims, and may have missed a change of the config. */
  async #confirmLeadership(): Promise<void> {
    const errorCode = await new Promise<number>((resolve) =>
      this.#term.replica.checkLeader({ timeoutMs: LEADER_CHECK_TIMEOUT_MS }, resolve),
    );
    if (errorCode !== 0) throw new TidemarkError("REFUSED", "the followers did not confirm that this broker leads");
  }

  async #commit(change: { replacements: readonly Replacement[]; cleanedEnd: Offset }): Promise<boolean> {
    this.#parts.check();
    if (!(await this.#parts.rewrite.commit(change))) return false;
    for (const { sources, outputs } of change.replacements) this.removedBytes += bytesOf(sources) - bytesOf(outputs);
    return true;
  }

  /** Retention continues during a run. The log start is not used here, because a restart may lower it. */
  #undeleted(segments: readonly RemoteSegment[]): RemoteSegment[] {
    const startOffset = this.#term.replica.log.remote?.startOffset ?? 0;
    return segments.filter(({ endOffset }) => endOffset > startOffset);
  }
}

export const planLimitsOf = ({ context, replica }: LeaderTerm): PlanLimits & { readonly countMin: number } => ({
  config: replica.config,
  segmentBytes: context.config().remoteSegmentBytes,
  countMin: context.limits.mergeSegmentsMin,
});

function sourcesOf(segments: readonly RemoteSegment[], draft: Draft): SourceSegment[] {
  const epochs = draft.epochs.map(({ epoch, startOffset }) => [epoch, startOffset] as const);
  return segments.map(({ baseOffset, endOffset, sizeBytes }) => ({ baseOffset, endOffset, sizeBytes, epochs }));
}
