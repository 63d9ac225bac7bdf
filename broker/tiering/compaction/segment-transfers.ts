import { backoffMs } from "#base/backoff.ts";
import { sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import { logName } from "../../storage/files/file-names.ts";
import type { AbortedTransaction } from "../../storage/producers/producer-state.ts";
import { baseOffsetOf, batchPositions, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { BadObjectError, DOWNLOAD_ATTEMPTS, isBadObjectError } from "../../remote/format/bad-object.ts";
import { abortedBetween, type SegmentIndex } from "../../remote/format/footer-codec.ts";
import { epochAt, type RemoteSegment, retentionTimeOf } from "../../remote/format/manifest.ts";
import { SegmentBuilder } from "../../remote/format/segment-builder.ts";
import { type BlockSpan, RANGE_BYTES, readBlocks, spanFrom } from "../../remote/read/block-run.ts";
import { readFooter } from "../../remote/read/read-footer.ts";
import type { Draft } from "../../remote/upload/draft-state.ts";
import type { SegmentRewrite } from "../upload/segment-rewrite.ts";
import type { UploadContext } from "../upload/upload-context.ts";
import type { ScratchDirectory, ScratchFile } from "../../remote/scratch-directory.ts";

const RANGES_AT_ONCE = 2;
/** A run may have worked for hours, so it outlasts a short outage of the store. */
const ATTEMPTS = 8;

export interface TransferParts {
  readonly rewrite: SegmentRewrite;
  readonly scratch: ScratchDirectory;
  /** Throws TermEndedError if the run must stop. */
  check(): void;
}

/** Consecutive remote segments whose batches are in the scratch directory. */
export interface Downloaded {
  readonly segments: readonly RemoteSegment[];
  readonly files: readonly ScratchFile[];
  /** For the footer of a remote segment that joins them. */
  readonly aborted: readonly AbortedTransaction[];
  /**
   * For the compactor: each footer's aborted transactions, limited to the offsets of its remote segment. Footers may
   * disagree after an election has lost a marker. A batch has the outcome that consumers read in its own footer.
   */
  readonly abortedRanges: readonly AbortedTransaction[];
  /** The producer state at the end of the last one. */
  readonly producerSnapshot: Uint8Array;
}

/** Moves remote segments between the object store and the scratch directory, and verifies them in both directions. */
export class SegmentTransfers {
  readonly #parts: TransferParts;
  readonly #context: UploadContext;

  constructor(parts: TransferParts) {
    this.#parts = parts;
    this.#context = parts.rewrite.term.context;
  }

  /** Replaces the content of the scratch directory. Reports a missing or damaged object for repair. */
  async download(segments: readonly RemoteSegment[]): Promise<Downloaded> {
    const { rewrite, scratch } = this.#parts;
    const { context, replica } = rewrite.term;
    const files: ScratchFile[] = [];
    const aborted = new Map<string, AbortedTransaction>();
    const abortedRanges: AbortedTransaction[] = [];
    let producerSnapshot: Uint8Array = new Uint8Array();
    await scratch.clear();
    for (const segment of segments) {
      const key = context.keys.segment(replica, segment);
      const name = logName(segment.baseOffset);
      try {
        const footer = await this.#retrying(() => readFooter(context.store, { key, segment }));
        await scratch.write(name, this.#batchesOf({ key, index: footer.index }));
        for (const one of abortedBetween(footer.index, { from: segment.baseOffset, to: segment.endOffset })) {
          // The later footer wins: a marker that an election has lost was appended again at another offset.
          aborted.set(`${one.producerId}/${one.firstOffset}`, one);
          const firstOffset = higherOffset(one.firstOffset, segment.baseOffset);
          abortedRanges.push({ ...one, firstOffset, lastOffset: lowerOffset(one.lastOffset, segment.endOffset) });
        }
        producerSnapshot = footer.producerSnapshot;
      } catch (error) {
        if (isBadObjectError(error)) await rewrite.onBadSource(segment);
        throw error;
      }
      files.push({ name, sizeBytes: segment.sizeBytes });
    }
    return { segments, files, aborted: [...aborted.values()], abortedRanges, producerSnapshot };
  }

  /** One downloaded remote segment from the batch with `logStart` on. Null if that is its first batch. */
  async withoutDeleted(downloaded: Downloaded, logStart: Offset): Promise<Downloaded | null> {
    const { segments, files } = downloaded;
    let position = 0;
    for await (const chunk of this.#parts.scratch.read(files)) {
      const at = batchPositions(chunk).find((one) => lastOffsetOf(chunk, one) >= logStart);
      position += at ?? chunk.length;
      if (at === undefined) continue;
      const rest = { ...segments[0]!, baseOffset: baseOffsetOf(chunk, at) };
      return position === 0 ? null : { ...downloaded, segments: [rest], files: [{ ...files[0]!, start: position }] };
    }
    return null;
  }

  /** Uploads `files` as one remote segment with the offsets and the producer state of `segments`. */
  async upload(
    { segments, files, aborted, producerSnapshot }: Downloaded,
    epochs: Draft["epochs"],
  ): Promise<RemoteSegment> {
    const { rewrite, scratch } = this.#parts;
    const builder = new SegmentBuilder({
      baseOffset: segments[0]!.baseOffset,
      producerSnapshot: null,
      epochAt: (offset) => epochAt(epochs, offset),
    });
    for await (const chunk of scratch.read(files)) {
      for (const turn of builder.addPaced([chunk], this.#context.clock)) await turn;
    }
    const { endOffset } = segments.at(-1)!;
    if (builder.endOffset !== endOffset) {
      throw new TidemarkError("LOG_CORRUPT", `a rewritten segment ends at ${builder.endOffset}, not at ${endOffset}`);
    }
    const built = builder.finish({ aborted, producerSnapshot });
    const segment = await this.#retrying(() => rewrite.put(built, () => scratch.read(files)));
    // Without records, retention counts from the upload time. A rewrite must not restart it.
    const timeOf = (source: RemoteSegment): number =>
      segment.maxTimestampMs < 0 ? Math.min(source.uploadedMs, retentionTimeOf(source)) : source.uploadedMs;
    return { ...segment, uploadedMs: segments.reduce((max, source) => Math.max(max, timeOf(source)), 0) };
  }

  async *#batchesOf(object: { key: string; index: SegmentIndex }): AsyncGenerator<Uint8Array> {
    const { index } = object;
    const belowOffset = Number.POSITIVE_INFINITY;
    for (let first = 0; first < index.endOffsets.length;) {
      const maxBytes = Math.min(RANGE_BYTES, this.#context.config().remoteFetchBytesPerSecondMax);
      const ranges: Promise<Uint8Array>[] = [];
      while (ranges.length < RANGES_AT_ONCE && first < index.endOffsets.length) {
        const span = spanFrom(index, { first, maxBytes, belowOffset });
        ranges.push(this.#retrying(() => this.#readSpan(object, span)));
        first = span.end;
      }
      yield* await Promise.all(ranges);
    }
  }

  async #readSpan(object: { key: string; index: SegmentIndex }, span: BlockSpan): Promise<Uint8Array> {
    await this.#context.reader.admitDownload(span.sizeBytes);
    const { bytes, endOffset } = await readBlocks(this.#context.store, object, span);
    if (endOffset < span.endOffset) throw new BadObjectError(object.key, `has a damaged block at offset ${endOffset}`);
    return bytes;
  }

  async #retrying<Result>(request: () => Promise<Result>): Promise<Result> {
    const { clock, limits } = this.#context;
    for (let attempt = 1; ; attempt++) {
      this.#parts.check();
      try {
        return await request();
      } catch (error) {
        if (!isObjectStoreError(error) || attempt >= (isBadObjectError(error) ? DOWNLOAD_ATTEMPTS : ATTEMPTS)) {
          throw error;
        }
      }
      await sleep(clock, backoffMs(attempt, limits.backoff));
    }
  }
}
