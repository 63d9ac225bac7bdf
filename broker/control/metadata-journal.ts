import { encodeRecord, readRecord } from "#base/checked-record.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { object, oneOf, optional, text } from "#base/shape.ts";
import { inRowPieces, PieceJoiner } from "#contract/row-pieces.ts";
import { metadataRows, metadataVersion } from "#contract/row-shapes.ts";
import { type Disk, replaceFile } from "#ports/disk.ts";
import { type ImageUpdate, MetadataImage } from "./metadata-image.ts";

export const JOURNAL_FILE = "metadata.journal";

/** The file is written anew when it has grown by its snapshot's size, and by this much. */
const GROWTH_BYTES_MIN = 256 * 1024;

const updateShape = object({
  kind: oneOf("snapshot", "catchUp", "delta"),
  version: metadataVersion,
  writer: optional(text),
  rows: metadataRows,
});

export interface JournalContent {
  /** As of the last intact update; null if the snapshot is damaged. */
  readonly image: MetadataImage | null;
  /** Null if the file is intact, or ends in an incomplete write. */
  readonly problem: string | null;
}

/** Accepts any content. The updates before a damaged record lead to a version that the controller did send. */
export function decodeMetadataJournal(file: Uint8Array): JournalContent {
  const image = new MetadataImage();
  const joiner = new PieceJoiner();
  const ending = (problem: string | null): JournalContent =>
    image.version === null ? { image: null, problem: problem ?? "the snapshot is incomplete" } : { image, problem };
  let read = readRecord(file, 0);
  try {
    for (let number = 1; read.kind === "record"; number++, read = readRecord(file, read.end)) {
      if (read.number !== number) return ending("a record is out of sequence");
      for (const update of joiner.push([read.value], parseUpdate)) image.apply(update);
    }
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return ending(error.message);
  }
  return ending(read.kind === "corrupt" ? read.reason : null);
}

function parseUpdate(value: unknown): ImageUpdate {
  if (!updateShape(value)) throw new TidemarkError("LOG_CORRUPT", "a record is not an update");
  return value as ImageUpdate;
}

/** A large image on disk: a snapshot, then the updates since. Each line of them is a record with a checksum. */
export class MetadataJournal {
  readonly #disk: Disk;
  #records = 0;
  #sizeBytes = 0;
  #sizeBytesMax = 0;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** False until this process has begun the file: the end of an earlier one's may be torn. */
  get hasRoom(): boolean {
    return this.#sizeBytes < this.#sizeBytesMax;
  }

  async begin(snapshot: ImageUpdate): Promise<void> {
    [this.#records, this.#sizeBytes, this.#sizeBytesMax] = [0, 0, 0];
    await replaceFile(this.#disk, JOURNAL_FILE, this.#recordsOf(snapshot));
    this.#sizeBytesMax = 2 * this.#sizeBytes + GROWTH_BYTES_MIN;
  }

  /** @returns false when a person has removed the file. */
  async append(updates: readonly ImageUpdate[]): Promise<boolean> {
    const file = await this.#disk.open(JOURNAL_FILE);
    if (file === null) return false;
    try {
      const position = this.#sizeBytes;
      const records = updates.flatMap((update) => [...this.#recordsOf(update)]);
      await file.write([Buffer.concat(records)], position);
      await file.sync();
      return true;
    } finally {
      await file.close();
    }
  }

  remove(): Promise<void> {
    this.#sizeBytesMax = 0;
    return this.#disk.remove(JOURNAL_FILE);
  }

  *#recordsOf(update: ImageUpdate): Generator<Uint8Array> {
    for (const line of inRowPieces(update)) {
      const record = encodeRecord(++this.#records, line);
      this.#sizeBytes += record.length;
      yield record;
    }
  }
}
