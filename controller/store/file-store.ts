import { encodeRecord, HEADER_BYTES, headerOf } from "#base/checked-record.ts";
import { type Clock, nextTurn } from "#base/clock.ts";
import { NO_BYTES } from "#base/empty.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import type { Logger } from "#base/logging.ts";
import { isSameVersion } from "#contract/rows.ts";
import { type Disk, type DiskFile, replaceFile } from "#ports/disk.ts";
import { apply } from "../machine/apply.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, type State, stateOf, storedOf } from "../machine/state.ts";
import { STORED_FORMAT } from "../machine/stored-format.ts";
import type { CommitOutcome, Loaded, MetadataStore, StoreWrite, Written } from "./metadata-store.ts";
import {
  corruptStore,
  JOURNAL,
  readStoreFiles,
  SNAPSHOT,
  type StoreDamage,
  type StoredCommit,
  type StoredSnapshot,
} from "./store-files.ts";

/** They have the verifiers of passwords: only their owner may read them. */
export const STORE_FILES: readonly string[] = [JOURNAL, SNAPSHOT];
/** A journal this long, and longer than the snapshot, is replaced by a new snapshot. */
const JOURNAL_BYTES_MIN_DEFAULT = 1024 * 1024;

/**
 * The controller's state in a folder of its own: a snapshot, and a journal of the commits since, each synced before it
 * counts. Record numbers go on from the snapshot into the journal, so a crash between the two leaves a journal whose
 * first records are merely known already. The folder is this process's alone: the Disk holds its lock. Files that
 * another program deletes or changes are rewritten from memory.
 */
export class FileStore implements MetadataStore {
  readonly identity: string | undefined;
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #journalBytesMin: number;
  /** `Disk.changeMark` of each existing file after this store's last write to it. */
  readonly #marks = new Map<string, string | null>();
  #journal: DiskFile | null = null;
  /** Position after the last whole record. */
  #end = 0;
  /**
   * The last record that `load` found, until the next commit writes it again. Its fsync may have failed, which leaves
   * it readable in the page cache, although no later fsync writes it.
   */
  #inherited: Uint8Array = NO_BYTES;
  #number = 0;
  #state: State = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});
  #writer = "";
  #snapshotBytes = 0;
  /** The last queued operation on the files. Once one has failed, all later ones fail. */
  #queue: Promise<unknown> = Promise.resolve();
  #isFull = false;
  #damage: StoreDamage | null = null;
  #acceptsDamage = false;
  /** The files do not hold `#state`: they must be rewritten before the next commit. */
  #needsRewrite = false;

  constructor(
    ports: { disk: Disk; clock: Clock; logger: Logger },
    options: { journalBytesMin?: number; identity?: string } = {},
  ) {
    this.identity = options.identity;
    this.#journalBytesMin = options.journalBytesMin ?? JOURNAL_BYTES_MIN_DEFAULT;
    this.#disk = ports.disk;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  /** The last `load` found damage, which a recovery from the brokers repairs. */
  get isDamaged(): boolean {
    return this.#damage !== null;
  }

  /**
   * For a recovery: `load` returns the state before the first damage instead of failing. The damaged files stay
   * untouched until the next commit, which renames them to `NAME.damaged` and so replaces those of an earlier recovery.
   */
  acceptDamage(): void {
    this.#acceptsDamage = true;
  }

  async load(): Promise<Loaded> {
    const loaded = await this.#inTurn(() => this.#load());
    if (this.#damage !== null && !this.#acceptsDamage) throw corruptStore(this.#damage);
    return loaded;
  }

  newest(): Promise<Written> {
    return this.#inTurn(async () => {
      if (this.#journal !== null) await this.#restoreFiles();
      return { version: this.#state.version, writer: this.#writer };
    });
  }

  commit(write: StoreWrite): Promise<CommitOutcome> {
    return this.#inTurn(() => this.#commit(write));
  }

  close(): Promise<void> {
    return this.#inTurn(async () => {
      // A directory that was deleted on purpose must not make the stop fail.
      if (this.#journal !== null && (await this.#hasDirectory())) await this.#restoreFiles();
      await this.#closeJournal();
    });
  }

  #inTurn<T>(operation: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(operation);
    // Only the outcome is kept: the result of a load is as large as the metadata.
    this.#queue = result.then(() => {});
    this.#queue.catch(() => {});
    return result;
  }

  async #load(): Promise<Loaded> {
    if (this.#journal !== null) await this.#restoreFiles();
    await this.#closeJournal();
    const content = await readStoreFiles(this.#disk);
    const { state, writer, number, recent, snapshotBytes, journalEnd, damage } = content;
    this.#inherited = content.lastRecord;
    this.#state = state;
    this.#writer = writer;
    this.#number = number;
    this.#snapshotBytes = snapshotBytes;
    this.#damage = damage;
    this.#needsRewrite = false;
    if (damage === null) await this.#openJournal(journalEnd);
    return { version: state.version, writer, state: storedOf(state), recent };
  }

  async #commit({ expected, version, writer, changes }: StoreWrite): Promise<CommitOutcome> {
    if (this.#damage !== null && this.#acceptsDamage) await this.#setAside(this.#damage);
    if (this.#journal === null && !this.#needsRewrite) {
      throw new TidemarkError("STORE_FAILED", "the metadata store was not loaded");
    }
    if (!isSameVersion(this.#state.version, expected)) return "conflict";
    await this.#restoreFiles();
    if (this.#needsRewrite || this.#journal === null) return "unknown";
    const stored: StoredCommit = { format: STORED_FORMAT, version, writer, changes };
    const record = encodeRecord(this.#number + 1, stored);
    const isAppended = await this.#append(this.#journal, record);
    await this.#mark(JOURNAL);
    if (!isAppended) return "unknown";
    this.#end += record.length;
    this.#number++;
    this.#state = apply(this.#state, changes, version);
    this.#writer = writer;
    if (this.#end > Math.max(this.#journalBytesMin, this.#snapshotBytes)) {
      // Its failure meets the next commit.
      this.#inTurn(() => this.#compact()).catch(() => {});
    }
    return "committed";
  }

  /** @returns false when the disk is full; then nothing of the record is left. */
  async #append(journal: DiskFile, record: Uint8Array): Promise<boolean> {
    try {
      if (this.#inherited.length > 0) await this.#rewriteInherited(journal);
      await journal.write([record], this.#end);
    } catch (error) {
      if (!isTidemarkError(error) || error.code !== "DISK_FULL") throw error;
      await journal.truncate(this.#end);
      if (!this.#isFull)
        this.#logger.error("controller disk is full; no leader elections or metadata changes until space is freed");
      this.#isFull = true;
      return false;
    }
    await journal.sync();
    if (this.#isFull) this.#logger.info("controller disk has free space again");
    this.#isFull = false;
    return true;
  }

  /** Synced by itself, so that only the last record is ever in doubt. A retry writes it again. */
  async #rewriteInherited(journal: DiskFile): Promise<void> {
    await journal.write([this.#inherited], this.#end - this.#inherited.length);
    await journal.sync();
    this.#inherited = NO_BYTES;
  }

  async #openJournal(end: number): Promise<void> {
    await this.#disk.remove(`${SNAPSHOT}.tmp`);
    await this.#disk.remove(`${JOURNAL}.tmp`);
    const journal = await this.#disk.open(JOURNAL, { create: true });
    if (journal === null) throw new TidemarkError("DISK_FAILED", "the metadata journal could not be created");
    await this.#disk.syncFolder("");
    if (end < journal.sizeBytes) {
      this.#logger.info("discarding an incomplete write at the end of the metadata journal", {
        bytes: journal.sizeBytes - end,
      });
      await journal.truncate(end);
      await journal.sync();
    }
    this.#journal = journal;
    this.#end = end;
    this.#marks.clear();
    await this.#mark(JOURNAL);
    if (this.#snapshotBytes > 0) await this.#mark(SNAPSHOT);
  }

  async #closeJournal(): Promise<void> {
    await this.#journal?.close();
    this.#journal = null;
  }

  async #mark(file: string): Promise<void> {
    if (this.#disk.changeMark !== undefined) this.#marks.set(file, await this.#disk.changeMark(file));
  }

  /** Writes to a deleted or replaced journal succeed, but the next controller would not see them. */
  async #restoreFiles(): Promise<void> {
    for (const [file, mark] of this.#marks) {
      if (this.#needsRewrite || (mark !== null && mark === (await this.#disk.changeMark?.(file)))) continue;
      this.#logger.warn("metadata file was deleted or changed by another program; rewriting it", { file });
      this.#needsRewrite = true;
    }
    if (!this.#needsRewrite) return;
    if (!(await this.#hasDirectory())) throw new TidemarkError("DISK_FAILED", "the controller's directory is missing");
    await this.#compact();
  }

  async #hasDirectory(): Promise<boolean> {
    return (await this.#disk.changeMark?.("")) !== null;
  }

  async #setAside(damage: StoreDamage): Promise<void> {
    const present = await this.#disk.list("");
    // The journal first: its records must never be replayed on top of the new snapshot.
    const files = (damage.file === JOURNAL ? [JOURNAL] : [JOURNAL, SNAPSHOT]).filter((file) => present.includes(file));
    for (const file of files) await this.#disk.rename(file, `${file}.damaged`);
    await this.#disk.syncFolder("");
    this.#logger.warn("damaged metadata files renamed to *.damaged", { files, ...damage });
    this.#damage = null;
    this.#needsRewrite = true;
  }

  async #compact(): Promise<void> {
    const { version } = this.#state;
    const stored: StoredSnapshot = {
      format: STORED_FORMAT,
      version,
      writer: this.#writer,
      state: storedOf(this.#state),
    };
    const payload: Uint8Array[] = [];
    for (const piece of jsonPieces(stored)) {
      payload.push(Buffer.from(piece));
      await nextTurn(this.#clock);
    }
    try {
      await replaceFile(this.#disk, SNAPSHOT, [headerOf(this.#number, payload), ...payload]);
      await this.#mark(SNAPSHOT);
      await replaceFile(this.#disk, JOURNAL, new Uint8Array());
    } catch (error) {
      if (!isTidemarkError(error) || error.code !== "DISK_FULL") throw error;
      this.#logger.warn("no disk space for a metadata snapshot; continuing with the journal");
      return;
    }
    await this.#closeJournal();
    this.#journal = await this.#disk.open(JOURNAL);
    await this.#mark(JOURNAL);
    this.#end = 0;
    this.#inherited = NO_BYTES;
    this.#needsRewrite = false;
    this.#snapshotBytes = payload.reduce((sum, piece) => sum + piece.length, HEADER_BYTES);
  }
}
