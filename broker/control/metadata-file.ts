import type { FileProblem } from "#base/checked-file.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { ControllerEpoch } from "#base/ids.ts";
import { type Logger, silent } from "#base/logging.ts";
import { Semaphore } from "#base/semaphore.ts";
import { compactRow } from "#contract/packed-partitions.ts";
import { isNewer, type MetadataRows, type MetadataVersion } from "#contract/rows.ts";
import { type Disk, replaceFile } from "#ports/disk.ts";
import { readOrDamaged } from "#ports/stored-file.ts";
import { type ImageUpdate, MetadataImage } from "./metadata-image.ts";
import { decodeMetadataJournal, JOURNAL_FILE, MetadataJournal } from "./metadata-journal.ts";
import { decodeMetadataJson, encodeMetadataJson, JSON_FILE } from "./metadata-json.ts";

/** They have the verifiers of passwords: only their owner may read them. */
export const METADATA_FILES: readonly string[] = [JSON_FILE, JOURNAL_FILE];

/** An image of so many rows is written whole at each change. */
const SMALL_ROWS_MAX = 500;
/** How every release begins the file. */
const JSON_HEAD = /^{"version":{"controllerEpoch":(\d+),"sequence":(\d+)}/;
const JSON_HEAD_BYTES = 100;

const DAMAGED_JSON: FileProblem = { file: JSON_FILE, problem: "the file is damaged or unreadable" };

/** The problems of a broker's copy of the metadata. Changes nothing. */
export async function checkMetadataFiles(disk: Disk): Promise<FileProblem[]> {
  const [json, journal] = [await readOrDamaged(disk, JSON_FILE), await readOrDamaged(disk, JOURNAL_FILE)];
  const problem = journal === null ? null : decodeMetadataJournal(journal).problem;
  return [
    ...(json !== null && decodeMetadataJson(json) === null ? [DAMAGED_JSON] : []),
    ...(problem === null ? [] : [{ file: JOURNAL_FILE, problem }]),
  ];
}

/**
 * Keeps the newest metadata that this broker received on its own disk. With it, the controller notices when its own
 * store was lost or set back, and the broker's next process needs only what has changed. A small image is in
 * `metadata.json`. A large one is in a journal.
 */
export class MetadataFile {
  readonly #disk: Disk;
  readonly #image: MetadataImage;
  readonly #journal: MetadataJournal;
  readonly #turn = new Semaphore(1);
  readonly #unsaved: ImageUpdate[] = [];
  /** What an earlier process stored, until this one has an image. */
  #earlier: MetadataImage | null = null;
  #isEarlierVerified = true;
  #wasDamaged = false;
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

  /** False while `newest` comes from a file without a checksum. */
  get isVerified(): boolean {
    return this.#earlier === null || this.#isEarlierVerified;
  }

  /** `load` found damage: the earlier process may have had newer metadata than `newest`. */
  get wasDamaged(): boolean {
    return this.#wasDamaged;
  }

  /** Reads what an earlier process stored; null if nothing of it is intact. The controller sends what is missing. */
  async load(logger: Logger = silent): Promise<MetadataRows | null> {
    const report = (problem: FileProblem): void => {
      this.#wasDamaged = true;
      logger.warn("stored metadata is damaged; fetching it from the controller", { ...problem });
    };
    const content = await readOrDamaged(this.#disk, JOURNAL_FILE);
    this.#hasJournal = content !== null;
    const { image = null, problem = null } = content === null ? {} : decodeMetadataJournal(content);
    if (problem !== null) report({ file: JOURNAL_FILE, problem });
    this.#earlier = image;
    if (image === null || (await this.#mayJsonBeNewer(image.version!))) await this.#loadJson(report);
    return this.#earlier?.snapshot() ?? null;
  }

  /** For the scrub: checks the files, and rewrites them from memory if one has a problem. */
  repair(): Promise<readonly FileProblem[]> {
    return this.#turn.pass(async () => {
      const problems = await checkMetadataFiles(this.#disk);
      // Updates that are about to be appended must not be in the snapshot too.
      if (problems.length === 0 || this.#image.version === null || this.#unsaved.length > 0) return [];
      await this.#writeWhole(this.#image.asUpdate());
      return problems;
    });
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
        // Unverified rows must not get a checksum.
        if (this.#hasJournal && this.isVerified && this.newest.version !== null)
          await this.#writeWhole(this.newest.asUpdate());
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
    await this.#writeWhole(this.#image.asUpdate());
  }

  /** Removes the other file, which would keep outdated rows, such as the verifiers of deleted users. */
  async #writeWhole(whole: ImageUpdate): Promise<void> {
    const isLarge = rowCountOf(whole.rows) > SMALL_ROWS_MAX;
    if (isLarge) {
      await this.#journal.begin(whole);
      await this.#disk.remove(JSON_FILE);
    } else {
      await replaceFile(this.#disk, JSON_FILE, encodeMetadataJson(whole));
      if (this.#hasJournal) await this.#journal.remove();
    }
    this.#hasJournal = isLarge;
  }

  /** A crash or an earlier release may have left both files. Reads only the beginning of `metadata.json`. */
  async #mayJsonBeNewer(version: MetadataVersion): Promise<boolean> {
    const head = Buffer.alloc(JSON_HEAD_BYTES);
    try {
      const file = await this.#disk.open(JSON_FILE);
      if (file === null) return false;
      try {
        await file.read(head, 0);
      } finally {
        await file.close();
      }
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
    }
    const [, epoch, sequence] = JSON_HEAD.exec(head.toString()) ?? [];
    if (epoch === undefined) return true;
    return isNewer({ controllerEpoch: Number(epoch) as ControllerEpoch, sequence: Number(sequence) }, version);
  }

  async #loadJson(report: (problem: FileProblem) => void): Promise<void> {
    const content = await readOrDamaged(this.#disk, JSON_FILE);
    if (content === null) return;
    const stored = decodeMetadataJson(content);
    if (stored === null) return report(DAMAGED_JSON);
    const { update, isVerified } = stored;
    const rows = { ...update.rows, partitions: update.rows.partitions.map(compactRow) };
    this.#earlier = new MetadataImage();
    this.#earlier.apply({ ...update, kind: "snapshot", rows });
    this.#isEarlierVerified = isVerified;
  }
}

const rowCountOf = ({ topics, partitions, security }: MetadataRows): number =>
  topics.length + partitions.length + (security === undefined ? 0 : security.users.length + security.acls.length);
