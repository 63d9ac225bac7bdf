import { type OffsetRanges, rangesWithin, withoutRange } from "#base/offset-ranges.ts";
import type { Disk } from "#ports/disk.ts";
import { IndexRebuild, type RebuiltLog } from "../indexes/index-rebuild.ts";
import type { SegmentIndexes } from "../indexes/segment-indexes.ts";
import { INTERRUPTED } from "../log-turns.ts";
import type { Segment } from "../segment.ts";
import { fileOf, isDamageError, rangeOf } from "./segment-inspector.ts";
import type { Gap, ReadableFile, SurveyHooks } from "./segment-survey.ts";

interface VerifiedLog extends RebuiltLog {
  readonly indexes: SegmentIndexes;
}

export interface VerifyHooks extends Pick<SurveyHooks, "onBlock"> {
  /** Names the caller in the log message about new damage. */
  readonly foundBy?: string;
}

export interface VerifiedSegment {
  /** In order. A gap at the end has no offsets if the file is merely too long. */
  readonly gaps: readonly Gap[];
  /** The suffixes of the index files that were wrong and are rebuilt. */
  readonly wrongFiles: readonly string[];
}

/** Thrown to end a verification whose segment has changed. */
const OVERTAKEN = new Error("the segment was truncated, replaced or removed");

/** See PartitionLog.verifySegment. */
export async function verifySegment(
  log: VerifiedLog,
  segment: Segment,
  hooks: VerifyHooks,
): Promise<VerifiedSegment | null> {
  const verification = new Verification(log, segment);
  try {
    return await verification.run(hooks);
  } catch (error) {
    // Retention removes files without waiting for reads.
    if (error === OVERTAKEN || (isDamageError(error) && verification.isOvertaken)) return null;
    throw error;
  }
}

/** The size of the file that has this path now; 0 if there is none. */
export async function sizeAt(disk: Disk, path: string): Promise<number> {
  const file = await disk.open(path, { create: false });
  const sizeBytes = file?.sizeBytes ?? 0;
  await file?.close();
  return sizeBytes;
}

/** Blocks truncation and swaps only during single steps, never while it is throttled. */
class Verification {
  readonly #log: VerifiedLog;
  readonly #segment: Segment;
  readonly #truncations: number;
  /** The segment, and those before it that were replayed. */
  readonly #read = new Set<Segment>();
  /** The bytes of the file beyond those that the log has appended. */
  #growth: Gap | null = null;

  constructor(log: VerifiedLog, segment: Segment) {
    this.#log = log;
    this.#segment = segment;
    this.#truncations = segment.truncations;
    this.#read.add(segment);
  }

  get isOvertaken(): boolean {
    const { isClosed, failure, segments } = this.#log;
    if (isClosed || failure !== null || this.#segment.truncations !== this.#truncations) return true;
    return [...this.#read].some((segment) => !segments.includes(segment));
  }

  async run({ onBlock, foundBy = "scrub" }: VerifyHooks): Promise<VerifiedSegment> {
    const [log, segment] = [this.#log, this.#segment];
    const known = log.damage.ranges;
    const rebuild = await this.#step(async () => {
      await this.#reopen();
      await log.indexes.check(segment);
      for (const file of segment.indexFiles) await file.load();
      return await IndexRebuild.start(log, segment, { foundBy, isInterruptible: true });
    });
    const afterBlock = async (sizeBytes: number): Promise<void> => {
      await onBlock?.(sizeBytes);
      // A gap that was found before a truncation must not be recorded after it.
      if (this.isOvertaken) throw OVERTAKEN;
    };
    await rebuild.survey({ fileOf: (one) => this.#fileOf(one), onBlock: afterBlock });
    await this.#step(() =>
      log.indexes.exclusively(segment, async () => {
        this.#removeReadable(known, rebuild);
        if (!segment.areIndexesVerified || !segment.isAbortedVerified) await log.indexes.finish(rebuild);
      }),
    );
    await this.#release();
    // While the segment has other gaps, the extra bytes may hold the missing records.
    const gaps = rebuild.gaps.length === 0 && this.#growth !== null ? [this.#growth] : rebuild.gaps;
    return { gaps, wrongFiles: rebuild.wrongFiles };
  }

  /** The scrub reads every segment once, so what it has read must not fill the caches of indexes and open files. */
  async #release(): Promise<void> {
    const { files, indexes } = this.#log.folder.shared;
    for (const file of this.#segment.indexFiles) if (!file.isGrowing) indexes.forget(file);
    for (const segment of this.#read) {
      if (segment === this.#log.segments.at(-1)) continue;
      for (const { path } of [segment, ...segment.indexFiles]) await files.putAway(path);
    }
  }

  /** Open files and cached indexes would hide what has happened in the directory. */
  async #reopen(): Promise<void> {
    const { disk, files, indexes } = this.#log.folder.shared;
    const { path, writtenBytes } = this.#segment;
    // A file that is in use or unsynced stays open, unless it was deleted or replaced by one of another size.
    const isClosed = await files.putAway(path);
    const fileBytes = await sizeAt(disk, path);
    // Read after the file's size, so that a concurrent append does not look like growth.
    const { sizeBytes, endOffset: offset } = this.#segment;
    if (fileBytes > sizeBytes) {
      this.#growth = { start: { position: sizeBytes, offset }, end: { position: fileBytes, offset } };
      // It may be the same file, and a new descriptor need not report an earlier writeback error.
      await files.syncAndPutAway(path);
    } else if (!isClosed && fileBytes < writtenBytes) await files.forget(path);
    for (const file of this.#segment.indexFiles) {
      indexes.forget(file);
      await files.putAway(file.path);
    }
  }

  /** Only ranges that were known before the survey: a read may have found newer damage behind it. */
  #removeReadable(known: OffsetRanges, { gaps, end }: IndexRebuild): void {
    let readable = rangesWithin(known, { from: this.#segment.baseOffset, to: end.offset });
    for (const gap of gaps) readable = withoutRange(readable, rangeOf(gap));
    for (const range of readable) this.#log.damage.remove(range);
  }

  #fileOf(segment: Segment): ReadableFile {
    this.#read.add(segment);
    const file = fileOf(this.#log, segment, { isUncached: true });
    return { read: (target, position) => this.#step(() => file.read(target, position)) };
  }

  /** Runs `work` once, while no files are swapped. */
  async #step<T>(work: () => Promise<T>): Promise<T> {
    let result: Promise<T> | null = null;
    const value = await this.#log.turns.stable(async () => {
      if (this.isOvertaken) throw OVERTAKEN;
      result ??= work().catch((error: unknown) => {
        throw error === INTERRUPTED ? OVERTAKEN : error;
      });
      return await result;
    });
    if (this.isOvertaken) throw OVERTAKEN;
    return value;
  }
}
