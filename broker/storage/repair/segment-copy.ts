import { assert } from "#base/assert.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { Offset } from "#base/ids.ts";
import { covers } from "#base/offset-ranges.ts";
import { type ReadableFile, surveySegment, zeroingUnreadable } from "../damage/segment-survey.ts";
import { CLEANED_SUFFIX, logName } from "../files/file-names.ts";
import { SpaceGuard } from "../files/space-guard.ts";
import type { LogCore } from "../log-core.ts";
import type { LogFolder } from "../log-folder.ts";
import type { Segment } from "../segment.ts";
import { assertOpen } from "./intact-read.ts";

/** Index entries hold positions as int32. */
export const SEGMENT_BYTES_MAX = 2 ** 31 - 1;
const BLOCK_BYTES = 1024 * 1024;
/** Synced piece by piece, so that no fsync delays those of other logs for long. */
const UNSYNCED_BYTES_MAX = 16 * 1024 * 1024;

/** The file as it is being copied: its bytes from `position` on are `chunk`. */
function withBytes(file: ReadableFile, chunk: Uint8Array, position: number): ReadableFile {
  return {
    async read(target, from) {
      const length = await zeroingUnreadable(file).read(target, from);
      const [start, end] = [Math.max(from, position), Math.min(from + length, position + chunk.length)];
      if (start < end) target.set(chunk.subarray(start - position, end - position), start - from);
      return length;
    },
  };
}

/** A copy of a closed segment's file in which some byte ranges are replaced. Recovery deletes a leftover copy. */
export class SegmentCopy {
  readonly name: string;
  readonly #log: LogCore;
  readonly #folder: LogFolder;
  readonly #segment: Segment;
  readonly #path: string;
  readonly #space: SpaceGuard;
  /** The original is copied up to this position. */
  #copiedTo = 0;
  #pending: Uint8Array[] = [];
  #pendingBytes = 0;
  #writtenBytes = 0;
  #syncedBytes = 0;

  constructor(log: LogCore, segment: Segment) {
    const { folder } = log;
    this.#log = log;
    this.#folder = folder;
    this.#segment = segment;
    this.name = `${logName(segment.baseOffset)}.repair${CLEANED_SUFFIX}`;
    this.#path = `${folder.path}/${this.name}`;
    this.#space = new SpaceGuard(folder.shared.disk, `repair ${segment.path}`);
  }

  /** Runs `work`, and then deletes the copy unless `work` has renamed it. */
  async using(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } finally {
      await this.#folder.shared.removeFile(this.#path);
    }
  }

  /** Ranges must be replaced in order. */
  async replace({ from, to }: { from: number; to: number }, chunks: readonly Uint8Array[]): Promise<void> {
    assert(from >= this.#copiedTo && to >= from, "byte ranges are replaced in order");
    await this.#copyUpTo(from);
    for (const chunk of chunks) await this.#add(chunk);
    this.#copiedTo = to;
  }

  /** Copies the rest, syncs and closes the copy. Resolves to its size. */
  async finish(): Promise<number> {
    await this.#copyUpTo(this.#segment.writtenBytes);
    await this.#write({ isLast: true });
    await this.#folder.shared.files.forget(this.#path);
    return this.#writtenBytes;
  }

  async #copyUpTo(end: number): Promise<void> {
    while (this.#copiedTo < end) {
      const position = this.#copiedTo;
      const chunk = new Uint8Array(Math.min(BLOCK_BYTES, end - position));
      assertOpen(this.#log);
      // Bytes beyond the end of a short file stay zeros, and so remain a gap.
      await this.#folder.shared.files.useExisting(this.#segment.path, (file) => this.#read(file, chunk, position));
      this.#copiedTo += chunk.length;
      await this.#add(chunk);
    }
  }

  /**
   * Pages that cannot be read become zeros only if the segment has no gap beyond its known damage. Otherwise the read
   * error fails the copy: the error may be transient, and the bytes may be the only copy of their records.
   */
  async #read(file: ReadableFile, chunk: Uint8Array, position: number): Promise<void> {
    try {
      await file.read(chunk, position);
    } catch (error) {
      if (!isTidemarkError(error) || error.code !== "DISK_FAILED") throw error;
      await zeroingUnreadable(file).read(chunk, position);
      if (!(await this.#hasOnlyKnownGaps(withBytes(file, chunk, position)))) throw error;
    }
  }

  async #hasOnlyKnownGaps(file: ReadableFile): Promise<boolean> {
    const { baseOffset, endOffset, writtenBytes } = this.#segment;
    const { epochs, damage } = this.#log;
    const expected = { sizeBytes: writtenBytes, endOffset, epochAt: (offset: Offset) => epochs.epochAt(offset) };
    const gaps = await surveySegment(file, { start: { position: 0, offset: baseOffset }, expected });
    return gaps.every(
      ({ start, end }) => start.offset === end.offset || covers(damage.ranges, { from: start.offset, to: end.offset }),
    );
  }

  async #add(chunk: Uint8Array): Promise<void> {
    this.#pending.push(chunk);
    this.#pendingBytes += chunk.length;
    if (this.#pendingBytes >= BLOCK_BYTES) await this.#write({ isLast: false });
  }

  async #write({ isLast }: { isLast: boolean }): Promise<void> {
    const [bytes, position] = [Buffer.concat(this.#pending), this.#writtenBytes];
    const end = position + bytes.length;
    if (end > SEGMENT_BYTES_MAX) throw new TidemarkError("BAD_INPUT", `${this.#segment.path} would exceed 2 GiB`);
    await this.#space.require({ from: position, to: end });
    assertOpen(this.#log);
    const mustSync = isLast || end - this.#syncedBytes >= UNSYNCED_BYTES_MAX;
    await this.#folder.shared.files.use(this.#path, { create: true }, async (file) => {
      if (bytes.length > 0) await file.write([bytes], position);
      if (isLast && file.sizeBytes > end) await file.truncate(end);
      if (mustSync) await file.sync();
    });
    if (mustSync) this.#syncedBytes = end;
    this.#writtenBytes = end;
    this.#pending = [];
    this.#pendingBytes = 0;
  }
}
