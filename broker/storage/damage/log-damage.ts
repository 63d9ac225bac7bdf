import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import { isTidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { NO_ITEMS } from "#base/empty.ts";
import {
  areSameRanges,
  describeRanges,
  type OffsetRange,
  type OffsetRanges,
  rangesWithin,
  withoutRange,
  withRange,
} from "#base/offset-ranges.ts";
import { replaceFile } from "#ports/disk.ts";
import { readStored } from "#ports/stored-file.ts";
import { DAMAGED_RANGES_NAME } from "../files/file-names.ts";
import type { LogFolder } from "../log-folder.ts";

const FORMAT = 1;

export interface DamagedLog {
  readonly folder: LogFolder;
  readonly logger: Logger;
  readonly isClosed: boolean;
  readonly tiers: { readonly copyStart: Offset } | null;
  readonly listener: { onDamageChange?(): void } | null;
  later(work: () => Promise<void>): void;
  onRangesChange?(): void;
}

/**
 * The offsets of a log that cannot be read. Such a log still knows its end and the leader epoch of every offset, so it
 * keeps replicating while other replicas supply the damaged ranges.
 */
export class LogDamage {
  readonly #log: DamagedLog;
  #ranges: OffsetRanges;

  constructor(log: DamagedLog, ranges: OffsetRanges = NO_ITEMS) {
    this.#log = log;
    this.#ranges = ranges;
  }

  /** A range may span several segments. */
  get ranges(): OffsetRanges {
    return this.#ranges;
  }

  /** Damage below this offset is not listed: the object store has these records, and the local bytes are not read. */
  get ignoredEnd(): Offset {
    return this.#log.tiers?.copyStart ?? FIRST_OFFSET;
  }

  /** The first damaged range that contains `offset` or follows it. */
  firstFrom(offset: Offset): OffsetRange | undefined {
    return this.#ranges.length === 0 ? undefined : this.#ranges.find(({ to }) => to > offset);
  }

  /** `foundBy` names the operation that found the damage, for the log message. */
  add(found: OffsetRange, { foundBy }: { foundBy: string }): void {
    const range = { from: higherOffset(found.from, this.ignoredEnd), to: found.to };
    if (range.from >= range.to) return;
    const ranges = withRange(this.#ranges, range);
    if (areSameRanges(ranges, this.#ranges)) return;
    const fields = { folder: this.#log.folder.path, offsets: describeRanges([range]), foundBy };
    this.#log.logger.error("replica has damaged records", fields);
    this.#set(ranges);
  }

  /** The range is readable again. */
  remove(range: OffsetRange): void {
    this.#set(withoutRange(this.#ranges, range));
  }

  /** After truncation or retention, the log holds only the offsets in `bounds`. */
  keepWithin(bounds: OffsetRange): void {
    if (this.#ranges.length > 0) this.#set(rangesWithin(this.#ranges, bounds));
  }

  #set(ranges: OffsetRanges): void {
    if (areSameRanges(ranges, this.#ranges)) return;
    this.#ranges = ranges;
    if (this.#log.isClosed) return;
    this.#log.later(() => storeDamagedRanges(this.#log.folder, this.#ranges));
    this.#log.onRangesChange?.();
    this.#log.listener?.onDamageChange?.();
  }
}

/** A failure only sets `hasUnstoredDamage`: reads and the scrub find the same damage again without the file. */
export async function storeDamagedRanges(folder: LogFolder, ranges: OffsetRanges): Promise<void> {
  try {
    await writeDamagedRanges(folder, ranges);
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
  }
}

/** @throws TidemarkError */
export async function writeDamagedRanges(folder: LogFolder, ranges: OffsetRanges): Promise<void> {
  folder.hasUnstoredDamage = true;
  if (ranges.length === 0) await folder.remove(DAMAGED_RANGES_NAME);
  else await replaceFile(folder.shared.disk, pathIn(folder), encodeCheckedFile(FORMAT, ranges));
  folder.hasUnstoredDamage = false;
}

/** Empty if the file is missing or damaged. The ranges may be out of date: repair checks them against the segments. */
export async function loadDamagedRanges(folder: LogFolder): Promise<OffsetRanges> {
  const content = await readStored(folder.shared.disk, pathIn(folder));
  return (content === null ? undefined : (decodeCheckedFile(FORMAT, content) as OffsetRanges | undefined)) ?? NO_ITEMS;
}

const pathIn = (folder: LogFolder): string => `${folder.path}/${DAMAGED_RANGES_NAME}`;
