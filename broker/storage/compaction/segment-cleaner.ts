import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { type Offset, plusRecords } from "#base/ids.ts";
import type { Compactor, KeyJob, KeyResult, RewriteJob, RewriteResult, SourceSegment } from "#ports/compactor.ts";
import type { Disk } from "#ports/disk.ts";
import {
  baseOffsetOf,
  hasValidCrc,
  isControl,
  lastOffsetOf,
  leaderEpochOf,
  recordsCountOf,
} from "#protocol/records/record-batch.ts";
import { BatchRewrite, type FoundKeys, noteKeys } from "./batch-rewrite.ts";
import { type BatchVisitor, ScanBlock } from "../read/batch-scan.ts";
import { CleanedWriter } from "./cleaned-writer.ts";
import { CompactionPace } from "./compaction-pace.ts";
import { logName } from "../files/file-names.ts";
import { KeyMap } from "./key-map.ts";
import { RunTransactions } from "./run-transactions.ts";
import { SharedStorage } from "../shared-storage.ts";
import { SupersededOffsets } from "./superseded-offsets.ts";
import { type Span, VerifiedSpans } from "./verified-spans.ts";

/**
 * What is looked at, and what is gathered for the disk, in one step: a fraction of a millisecond of work. After each,
 * others may have a turn.
 */
const STEP_BYTES = 256 * 1024;

/** What is done with the batches of a segment, step by step. */
interface Steps {
  /** Takes the batch at `at`; false when it is too much for this step. */
  take: BatchVisitor;
  /** Takes the span that starts here without its bytes, if it can. Null if the next batch has to be read. */
  skip?(baseOffset: Offset, position: number): Span | null;
  /** Ends a step in which `readBytes` were taken; false when no more is wanted. */
  end(readBytes: number): Promise<boolean>;
}

/**
 * Compacts closed segments: finds the newest record of each key, then writes new segments without the older records.
 * It does not access the log object, and changes none of the log's files. Source: Kafka's Cleaner.
 */
export class SegmentCleaner implements Compactor {
  readonly #shared: SharedStorage;
  readonly #clock: Clock;
  readonly #hasIdleCpu: () => boolean;
  /** What a step has seen of it is written, or forgotten, when the step ends. */
  readonly #block = new ScanBlock(STEP_BYTES);
  #pace: CompactionPace | null = null;
  #keys: FoundKeys | null = null;

  /** `hasIdleCpu`: see CompactionPace. */
  constructor(disk: Disk, clock: Clock, hasIdleCpu = (): boolean => false) {
    this.#shared = new SharedStorage(disk);
    this.#clock = clock;
    this.#hasIdleCpu = hasIdleCpu;
  }

  async findKeys(job: KeyJob): Promise<KeyResult> {
    const { from } = job;
    const logEnd = job.sources.at(-1)?.endOffset ?? from;
    const keys = job.continues === true ? this.#continue(job) : this.#begin(job, job.to ?? logEnd);
    const { map, spans, transactions } = keys;
    let fullAt: typeof from | null = null;
    const steps: Steps = {
      take: (bytes, at, place) => {
        spans.add(bytes, at, place);
        if (isControl(bytes, at)) transactions.noteMarker(bytes, at);
        if (lastOffsetOf(bytes, at) < from || isControl(bytes, at) || transactions.isAborted(bytes, at)) return true;
        if (map.count + recordsCountOf(bytes, at) > map.countMax) {
          fullAt = baseOffsetOf(bytes, at);
          return false;
        }
        noteKeys(keys, bytes, at, from);
        return true;
      },
      end: async (readBytes) => {
        spans.end();
        await this.#pace?.spend(readBytes);
        return fullAt === null;
      },
    };
    let readBytes = 0;
    for (const source of job.sources) if (fullAt === null) readBytes += await this.#walk(job.folder, source, steps);
    const endOffset = fullAt === null || fullAt > from ? (fullAt ?? logEnd) : from;
    this.#keys = { ...keys, endOffset };
    return { endOffset, readBytes };
  }

  #begin(job: KeyJob, to: Offset): Omit<FoundKeys, "endOffset"> {
    this.#pace = new CompactionPace(this.#clock, job.bytesPerSecond, this.#hasIdleCpu);
    const map = new KeyMap({ bytesMax: job.keyBytesMax, keysMax: to - job.from, hashKey: job.hashKey });
    const superseded = new SupersededOffsets({ from: job.from, to });
    return { map, superseded, spans: new VerifiedSpans(), transactions: new RunTransactions(job.aborted) };
  }

  #continue(job: KeyJob): FoundKeys {
    assert(this.#keys !== null && this.#keys.endOffset <= job.from, "a key job continues an earlier one");
    this.#keys.transactions.setAborted(job.aborted);
    return this.#keys;
  }

  async rewrite(job: RewriteJob): Promise<RewriteResult> {
    const [first] = job.sources;
    assert(this.#keys !== null && first !== undefined, "the key map is built before segments are rewritten");
    const { folder, indexIntervalBytes } = job;
    const { baseOffset } = first;
    const keys = this.#keys;
    if (job.aborted !== undefined) keys.transactions.setAborted(job.aborted);
    const writer = await CleanedWriter.begin(this.#shared, { folder, baseOffset, indexIntervalBytes });
    const rewrite = new BatchRewrite(job, { keys, writer });
    this.#pace?.resume();
    try {
      let readBytes = 0;
      for (const source of job.sources) {
        readBytes += await this.#walk(folder, source, this.#rewriteSteps({ rewrite, writer, spans: keys.spans }));
      }
      const hasChanged = rewrite.hasChanged || writer.hasMerged || job.sources.length > 1;
      if (hasChanged) return { kind: "rewritten", readBytes, ...(await writer.finish()) };
      await writer.discard();
      return { kind: "same", readBytes };
    } catch (error) {
      // What cannot be removed now, the next run or start removes: the failure is what counts.
      await writer.discard().catch(() => undefined);
      throw error;
    } finally {
      await this.#shared.close();
    }
  }

  #rewriteSteps({
    rewrite,
    writer,
    spans,
  }: {
    rewrite: BatchRewrite;
    writer: CleanedWriter;
    spans: VerifiedSpans;
  }): Steps {
    const obsoleteAt = (baseOffset: Offset, position: number): Span | null => {
      const span = spans.startingAt(baseOffset, position);
      return span !== null && rewrite.isObsolete(span) ? span : null;
    };
    return {
      take: (bytes, at, { position, sizeBytes }) => {
        if (writer.pendingBytes >= STEP_BYTES || obsoleteAt(baseOffsetOf(bytes, at), position) !== null) return false;
        rewrite.take(bytes.subarray(at, at + sizeBytes));
        return true;
      },
      skip: (baseOffset, position) => {
        const span = obsoleteAt(baseOffset, position);
        if (span !== null) rewrite.drop(span);
        return span;
      },
      end: async (readBytes) => {
        await this.#pace?.spend(readBytes + writer.pendingBytes);
        await writer.flush();
        return true;
      },
    };
  }

  /** Walks the batches of a segment, each verified. Resolves to the bytes read. */
  async #walk(folder: string, source: SourceSegment, steps: Steps): Promise<number> {
    const path = `${folder}/${logName(source.baseOffset)}`;
    let position = 0;
    let skippedBytes = 0;
    let next = source.baseOffset;
    let epochIndex = -1;
    const visit = (bytes: Uint8Array, at: number, place: { position: number; sizeBytes: number }): boolean => {
      if (next === source.endOffset) return false;
      if (baseOffsetOf(bytes, at) !== next || !hasValidCrc(bytes, at)) throw damaged(path, place.position);
      while ((source.epochs[epochIndex + 1]?.[1] ?? Number.POSITIVE_INFINITY) <= next) epochIndex++;
      const epoch = source.epochs[epochIndex]?.[0] ?? leaderEpochOf(bytes, at);
      if (epoch !== leaderEpochOf(bytes, at)) throw damaged(path, place.position);
      if (!steps.take(bytes, at, place)) return false;
      next = (lastOffsetOf(bytes, at) + 1) as typeof next;
      return true;
    };
    try {
      await this.#shared.files.useExisting(path, async (file) => {
        while (position < source.sizeBytes && next < source.endOffset) {
          const skipped = steps.skip?.(next, position) ?? null;
          if (skipped !== null) {
            next = plusRecords(skipped.lastOffset, 1);
            position += skipped.sizeBytes;
            skippedBytes += skipped.sizeBytes;
            await steps.end(0);
            continue;
          }
          const end = await this.#block.scan(file, { from: position, to: source.sizeBytes }, visit);
          // Cut meanwhile between two batches, the file ends before it should: nothing more would ever come.
          const isCutOff = end.kind === "end" && end.position < source.sizeBytes;
          // Bytes after the last batch hold no offsets.
          const isBroken = end.kind === "bad" || end.kind === "short" || isCutOff;
          if (isBroken && next !== source.endOffset) throw damaged(path, end.position);
          const readBytes = end.position - position;
          position = end.position;
          if (!(await steps.end(readBytes))) return;
        }
        if (next !== source.endOffset) throw damaged(path, position);
      });
    } finally {
      await this.#shared.files.forget(path);
    }
    return position - skippedBytes;
  }

  release(): void {
    this.#keys = null;
    this.#pace = null;
  }
}

const damaged = (path: string, position: number): TidemarkError =>
  new TidemarkError("LOG_CORRUPT", `${path} is damaged at byte ${position}`);
