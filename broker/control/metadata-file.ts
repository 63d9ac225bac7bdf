import { isTidemarkError } from "#base/errors.ts";
import { controllerEpoch } from "#base/ids.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import { type Logger, silent } from "#base/logging.ts";
import { object, optional, text } from "#base/shape.ts";
import { Turnstile } from "#base/turnstile.ts";
import { compactRow } from "#contract/packed-partitions.ts";
import { metadataRows, metadataVersion } from "#contract/row-shapes.ts";
import { isNewer, type MetadataRows } from "#contract/rows.ts";
import { type Disk, replaceFile } from "#ports/disk.ts";
import { type ImageUpdate, MetadataImage } from "./metadata-image.ts";
import { JOURNAL_FILE, MetadataJournal, unreadable } from "./metadata-journal.ts";

const JSON_FILE = "metadata.json";
/** They have the verifiers of passwords: only their owner may read them. */
export const METADATA_FILES: readonly string[] = [JSON_FILE, JOURNAL_FILE];

/** An image of so many rows is written whole at each change. */
const SMALL_ROWS_MAX = 500;
/** How every release begins the file. */
const JSON_HEAD = /^{"version":{"controllerEpoch":(\d+),"sequence":(\d+)}/;
const JSON_HEAD_BYTES = 100;

const jsonShape = object({ version: metadataVersion, writer: optional(text), rows: metadataRows });

/**
 * Keeps the newest metadata that this broker received on its own disk. With it, the controller notices when its own
 * store was lost or set back, and the broker's next process needs only what has changed. A small image is in
 * `metadata.json`. A large one is in a journal, and in `metadata.json` too after a clean stop, for earlier releases.
 */
export class MetadataFile {
  readonly #disk: Disk;
  readonly #image: MetadataImage;
  readonly #journal: MetadataJournal;
  readonly #turn = new Turnstile(1);
  readonly #unsaved: ImageUpdate[] = [];
  /** What an earlier process stored, until this one has an image. */
  #earlier: MetadataImage | null = null;
  #hasJournal = false;

  constructor(disk: Disk, image: MetadataImage) {
    this.#disk = disk;
    this.#image = image;
    this.#journal = new MetadataJournal(disk);
  }

  /** The newest metadata that this broker ever received, in memory or on disk. Without a version when there is none. */
  get newest(): MetadataImage {
    return this.#earlier ?? this.#image;
  }

  /**
   * Reads what an earlier process stored; null when there is nothing.
   * @throws TidemarkError LOG_CORRUPT
   */
  async load(logger: Logger = silent): Promise<MetadataRows | null> {
    const journaled = await this.#journal.read(logger);
    this.#hasJournal = journaled !== null;
    this.#earlier = journaled === null || (await this.#isJsonNewer(journaled)) ? await this.#readJson() : journaled;
    return this.#earlier?.snapshot() ?? null;
  }

  /** Stores an update that the image has applied. Those that come during a write share the next one. */
  async save(update: ImageUpdate): Promise<void> {
    this.#earlier = null;
    if (this.#unsaved.push(update) === 1) await this.#turn.pass(() => this.#write());
  }

  /** After the last update of a process that stops cleanly. The next one then has no updates to replay. */
  close(): Promise<void> {
    return this.#turn.pass(async () => {
      try {
        if (!this.#hasJournal) return;
        const whole = this.newest.asUpdate();
        await this.#writeJson(whole);
        await this.#journal.begin(whole);
      } catch (error) {
        if (!isTidemarkError(error) || error.code !== "DISK_FULL") throw error;
        for (const file of METADATA_FILES) await this.#disk.remove(`${file}.tmp`);
      }
    });
  }

  async #write(): Promise<void> {
    const updates = this.#unsaved.splice(0);
    const fits = this.#journal.hasRoom && updates.every(({ kind }) => kind !== "snapshot");
    if (fits && (await this.#journal.append(updates))) return;
    // The image has every update, also those that came just now.
    this.#unsaved.length = 0;
    const whole = this.#image.asUpdate();
    const isLarge = rowCountOf(whole.rows) > SMALL_ROWS_MAX;
    await (isLarge ? this.#journal.begin(whole) : this.#writeJson(whole));
    if (this.#hasJournal && !isLarge) await this.#journal.remove();
    this.#hasJournal = isLarge;
  }

  #writeJson({ version, writer, rows }: ImageUpdate): Promise<void> {
    return replaceFile(this.#disk, JSON_FILE, encoded(jsonPieces({ version, writer, rows })));
  }

  /** An earlier release may have run since the journal was written. Reads only the beginning of the file. */
  async #isJsonNewer({ version }: MetadataImage): Promise<boolean> {
    const file = await this.#disk.open(JSON_FILE);
    if (file === null) return false;
    const head = Buffer.alloc(JSON_HEAD_BYTES);
    try {
      await file.read(head, 0);
    } finally {
      await file.close();
    }
    const [, epoch, sequence] = JSON_HEAD.exec(head.toString()) ?? [];
    if (epoch === undefined) throw unreadable(JSON_FILE);
    return isNewer({ controllerEpoch: controllerEpoch(Number(epoch)), sequence: Number(sequence) }, version);
  }

  async #readJson(): Promise<MetadataImage | null> {
    const bytes = await this.#disk.readFile(JSON_FILE);
    if (bytes === null) return null;
    const stored = parseJson(bytes);
    if (stored === null) throw unreadable(JSON_FILE);
    const image = new MetadataImage();
    const rows = { ...stored.rows, partitions: stored.rows.partitions.map(compactRow) };
    image.apply({ ...stored, kind: "snapshot", rows });
    return image;
  }
}

const rowCountOf = ({ topics, partitions, security }: MetadataRows): number =>
  topics.length + partitions.length + (security === undefined ? 0 : security.users.length + security.acls.length);

function* encoded(texts: Iterable<string>): Generator<Uint8Array> {
  for (const one of texts) yield Buffer.from(one);
}

function parseJson(bytes: Uint8Array): Omit<ImageUpdate, "kind"> | null {
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return jsonShape(value) ? (value as Omit<ImageUpdate, "kind">) : null;
  } catch {
    return null;
  }
}
