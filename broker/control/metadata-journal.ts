import { encodeRecord, readRecord } from "#base/checked-record.ts";
import { TidemarkError } from "#base/errors.ts";
import type { Logger } from "#base/logging.ts";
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

export const unreadable = (file: string): TidemarkError =>
  new TidemarkError("LOG_CORRUPT", `${file} in the data folder is unreadable; restore or remove it`);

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

  /**
   * The image as of the last update that is whole; null when there is no file. Damage behind the snapshot does not keep
   * the broker from starting: a power cut can leave it, and the controller sends what is lacking.
   * @throws TidemarkError LOG_CORRUPT
   */
  async read(logger: Logger): Promise<MetadataImage | null> {
    const file = await this.#disk.readFile(JOURNAL_FILE);
    if (file === null) return null;
    const image = new MetadataImage();
    const joiner = new PieceJoiner();
    const parse = (value: unknown): ImageUpdate => {
      if (!updateShape(value)) throw unreadable(JOURNAL_FILE);
      return value as ImageUpdate;
    };
    let read = readRecord(file, 0);
    for (; read.kind === "record"; read = readRecord(file, read.end)) {
      for (const update of joiner.push([read.value], parse)) image.apply(update);
    }
    if (image.version === null) throw unreadable(JOURNAL_FILE);
    if (read.kind === "corrupt") {
      const fields = { why: read.reason, version: image.version };
      logger.warn(`${JOURNAL_FILE} is damaged; the updates from there on are left to the controller`, fields);
    }
    return image;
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
