import { assert } from "#base/assert.ts";
import { TidemarkError } from "#base/errors.ts";
import type { Offset } from "#base/ids.ts";
import type { DiskFile } from "#ports/disk.ts";
import { baseOffsetOf, batchPositions } from "#protocol/records/record-batch.ts";
import { TEMPORARY_SUFFIX } from "../files/file-names.ts";
import { batchPlaceOf } from "../indexes/index-builder.ts";
import type { LogCore } from "../log-core.ts";
import type { Segment } from "../segment.ts";

/** A long sync would delay the syncs of other logs. */
const UNSYNCED_BYTES_MAX = 16 * 1024 * 1024;

/** Recovery removes such a file. */
export const stagedPathOf = ({ path }: Segment): string => `${path}.prefix${TEMPORARY_SUFFIX}`;

/**
 * Writes consecutive batches into segments that are not part of the log yet. Their records are in temporary files, and
 * their indexes in memory. Calls must not overlap, and reject with TidemarkError.
 */
export class PrefixWriter {
  /** Oldest first. */
  readonly segments: Segment[] = [];
  readonly #log: LogCore;
  /** Of the last segment. */
  #file: DiskFile | null = null;
  #unsyncedBytes = 0;

  constructor(log: LogCore) {
    this.#log = log;
  }

  /** Adds the batches of `bytes` that have offsets in `[from, to)`. The caller has verified them. */
  async add(bytes: Uint8Array, { from, to }: { readonly from: Offset; readonly to: Offset }): Promise<void> {
    const { config, clock } = this.#log;
    const roll = { limits: config, nowMs: clock.now(), pendingBytes: 0 };
    let [start, end] = [0, 0];
    for (const at of batchPositions(bytes)) {
      const place = batchPlaceOf(bytes, at);
      if (place.lastOffset < from) continue;
      if (place.lastOffset >= to) break;
      const baseOffset = baseOffsetOf(bytes, at);
      const last = this.segments.at(-1);
      if (last !== undefined && baseOffset !== last.endOffset) {
        throw new TidemarkError("LOG_CORRUPT", `the batch after offset ${last.endOffset - 1} starts at ${baseOffset}`);
      }
      if (last === undefined || last.mustRollFor(place, roll)) {
        await this.#write(bytes.subarray(start, end));
        await this.#roll(baseOffset);
        start = at;
      }
      this.segments.at(-1)!.note(place, config.indexIntervalBytes);
      end = at + place.sizeBytes;
    }
    await this.#write(bytes.subarray(start, end));
  }

  /** Syncs and closes the last file. */
  async finish(): Promise<void> {
    await this.#file?.sync();
    await this.#close();
  }

  /** Removes the files that the log has not taken. */
  async discard(): Promise<void> {
    const log = this.#log;
    await this.#close();
    // The directory of a closed log may belong to another topic.
    for (const segment of this.segments) {
      if (!segment.isOnDisk && !log.isClosed) await log.folder.shared.disk.remove(stagedPathOf(segment));
    }
  }

  async #write(bytes: Uint8Array): Promise<void> {
    if (bytes.length === 0) return;
    const [segment, file] = [this.segments.at(-1), this.#file];
    assert(segment !== undefined && file !== null, "batches are written into an open segment");
    await file.write([bytes], segment.writtenBytes);
    segment.writtenBytes += bytes.length;
    this.#unsyncedBytes += bytes.length;
    if (this.#unsyncedBytes < UNSYNCED_BYTES_MAX) return;
    this.#unsyncedBytes = 0;
    await file.sync();
  }

  async #roll(baseOffset: Offset): Promise<void> {
    const log = this.#log;
    const { disk } = log.folder.shared;
    await this.finish();
    const segment = log.folder.newSegment(baseOffset, log.clock.now());
    const path = stagedPathOf(segment);
    // The log closes only between turns, so the directory is still its own.
    this.#file = await log.turns.run(async () => {
      if (log.isClosed) return null;
      await disk.remove(path);
      return await disk.open(path, { create: true });
    });
    if (this.#file === null) throw new TidemarkError("REFUSED", `${log.folder.path} is closed`);
    this.segments.push(segment);
  }

  async #close(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    this.#unsyncedBytes = 0;
    await file?.close();
  }
}
