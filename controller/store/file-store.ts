import { encodeRecord, HEADER_BYTES, headerOf, readRecord } from "#base/checked-record.ts";
import { type Clock, nextTurn } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import type { Logger } from "#base/logging.ts";
import { compactRow } from "#contract/packed-partitions.ts";
import { isSameVersion, type PartitionRow } from "#contract/rows.ts";
import type { Disk, DiskFile } from "#ports/disk.ts";
import { replaceFile } from "#ports/disk.ts";
import { apply } from "../machine/apply.ts";
import {
  EMPTY_STORED_STATE,
  FIRST_VERSION,
  type State,
  type StoredState,
  stateOf,
  storedOf,
  wholeRow,
} from "../machine/state.ts";
import { formatOfChanges, formatOfState, isKnownFormat } from "../machine/stored-format.ts";
import type { Commit, CommitOutcome, Loaded, MetadataStore, StoreWrite, Written } from "./metadata-store.ts";

const JOURNAL = "journal";
const SNAPSHOT = "snapshot";
/** They have the verifiers of passwords: only their owner may read them. */
export const STORE_FILES: readonly string[] = [JOURNAL, SNAPSHOT];
/** A journal this long, and longer than the snapshot, is replaced by a new snapshot. */
const JOURNAL_BYTES_MIN_DEFAULT = 1024 * 1024;
/** Changes of the last commits that `load` hands out. */
const RECENT_CHANGES_MAX = 20_000;

interface StoredCommit extends Commit {
  readonly format: number;
}

interface StoredSnapshot extends Written {
  readonly format: number;
  readonly state: StoredState;
}

/**
 * The controller's state in a folder of its own: a snapshot, and a journal of the commits since, each synced before it
 * counts. Record numbers go on from the snapshot into the journal, so a crash between the two leaves a journal whose
 * first records are merely known already. The folder is this process's alone: the Disk holds its lock.
 */
export class FileStore implements MetadataStore {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #journalBytesMin: number;
  #journal: DiskFile | null = null;
  /** Position after the last whole record. */
  #end = 0;
  #number = 0;
  #state: State = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});
  #writer = "";
  #snapshotBytes = 0;
  #compaction: Promise<void> = Promise.resolve();
  #isFull = false;

  constructor(ports: { disk: Disk; clock: Clock; logger: Logger }, options: { journalBytesMin?: number } = {}) {
    this.#journalBytesMin = options.journalBytesMin ?? JOURNAL_BYTES_MIN_DEFAULT;
    this.#disk = ports.disk;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  async load(): Promise<Loaded> {
    await this.#compaction;
    await this.#readSnapshot();
    const recent: Commit[] = [{ ...(await this.newest()), changes: [] }];
    let changeCount = 0;
    await this.#openJournal((commit) => {
      recent.push(commit);
      changeCount += commit.changes.length;
      while (changeCount > RECENT_CHANGES_MAX && recent.length > 1) changeCount -= recent.shift()!.changes.length;
    });
    return { ...(await this.newest()), state: storedOf(this.#state), recent };
  }

  async newest(): Promise<Written> {
    return { version: this.#state.version, writer: this.#writer };
  }

  async commit(write: StoreWrite): Promise<CommitOutcome> {
    await this.#compaction;
    const journal = this.#journal;
    if (journal === null) throw new TidemarkError("STORE_FAILED", "the metadata store was not loaded");
    if (!isSameVersion(this.#state.version, write.expected)) return "conflict";
    const { version, writer, changes } = write;
    const stored: StoredCommit = { format: formatOfChanges(changes), version, writer, changes };
    const record = encodeRecord(this.#number + 1, stored);
    if (!(await this.#append(journal, record))) return "unknown";
    this.#end += record.length;
    this.#number++;
    this.#state = apply(this.#state, changes, version);
    this.#writer = writer;
    const bound = Math.max(this.#journalBytesMin, this.#snapshotBytes);
    if (this.#end > bound) {
      this.#compaction = this.#compact();
      // Its failure meets the next commit.
      this.#compaction.catch(() => {});
    }
    return "committed";
  }

  async close(): Promise<void> {
    await this.#compaction;
    await this.#journal?.close();
    this.#journal = null;
  }

  /** @returns false when the disk is full; then nothing of the record is left. */
  async #append(journal: DiskFile, record: Uint8Array): Promise<boolean> {
    try {
      await journal.write([record], this.#end);
    } catch (error) {
      if (!isTidemarkError(error) || error.code !== "DISK_FULL") throw error;
      await journal.truncate(this.#end);
      if (!this.#isFull)
        this.#logger.error("the controller's disk is full: nothing can be decided until there is space");
      this.#isFull = true;
      return false;
    }
    await journal.sync();
    if (this.#isFull) this.#logger.info("the controller's disk has space again");
    this.#isFull = false;
    return true;
  }

  async #readSnapshot(): Promise<void> {
    const file = await this.#disk.readFile(SNAPSHOT);
    if (file === null) return;
    const read = file.length === 0 ? null : readRecord(file, 0);
    if (read?.kind !== "record" || read.end !== file.length) throw corrupt(SNAPSHOT, "it is damaged");
    const { format, version, writer, state } = read.value as StoredSnapshot;
    checkFormat(SNAPSHOT, format);
    this.#number = read.number;
    this.#state = stateOf({ ...state, partitions: state.partitions.map(held) }, version, {});
    this.#writer = writer;
    this.#snapshotBytes = file.length;
  }

  async #openJournal(onCommit: (commit: Commit) => void): Promise<void> {
    await this.#disk.remove(`${SNAPSHOT}.tmp`);
    await this.#disk.remove(`${JOURNAL}.tmp`);
    const journal = await this.#disk.open(JOURNAL, { create: true });
    if (journal === null) throw new TidemarkError("DISK_FAILED", "the metadata journal could not be created");
    await this.#disk.syncFolder("");
    const content = new Uint8Array(journal.sizeBytes);
    const readBytes = await journal.read(content, 0);
    if (readBytes !== content.length) throw corrupt(JOURNAL, "it ends before its size");
    const end = this.#replay(content, onCommit);
    if (end < content.length) {
      this.#logger.info("an unfinished write at the end of the metadata journal is dropped", {
        bytes: content.length - end,
      });
      await journal.truncate(end);
      await journal.sync();
    }
    this.#journal = journal;
    this.#end = end;
  }

  /** @returns the position after the last whole record. */
  #replay(content: Uint8Array, onCommit: (commit: Commit) => void): number {
    let at = 0;
    let number: number | null = null;
    while (at < content.length) {
      const read = readRecord(content, at);
      if (read.kind === "torn") break;
      if (read.kind === "corrupt") throw corrupt(JOURNAL, `${read.reason} at byte ${at}`);
      const isNext: boolean = number === null ? read.number <= this.#number + 1 : read.number === number + 1;
      if (!isNext) throw corrupt(JOURNAL, `record ${read.number} does not follow at byte ${at}`);
      number = read.number;
      if (number === this.#number + 1) onCommit(this.#adopt(read.value as StoredCommit, number));
      at = read.end;
    }
    return at;
  }

  #adopt({ format, version, writer, changes: stored }: StoredCommit, number: number): Commit {
    checkFormat(JOURNAL, format);
    const changes = stored.map((change) =>
      change.kind === "partition" ? { ...change, row: held(change.row) } : change,
    );
    this.#state = apply(this.#state, changes, version);
    this.#writer = writer;
    this.#number = number;
    return { version, writer, changes };
  }

  async #compact(): Promise<void> {
    const { version } = this.#state;
    const stored: StoredSnapshot = {
      format: formatOfState(this.#state),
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
      await replaceFile(this.#disk, JOURNAL, new Uint8Array());
    } catch (error) {
      if (!isTidemarkError(error) || error.code !== "DISK_FULL") throw error;
      this.#logger.warn("no space for a snapshot of the metadata; the journal goes on");
      return;
    }
    const old = this.#journal;
    this.#journal = await this.#disk.open(JOURNAL);
    this.#end = 0;
    this.#snapshotBytes = payload.reduce((sum, piece) => sum + piece.length, HEADER_BYTES);
    await old?.close();
  }
}

const held = (row: PartitionRow): PartitionRow => compactRow(wholeRow(row));

const corrupt = (file: string, reason: string): TidemarkError =>
  new TidemarkError(
    "STORE_CORRUPT",
    `the controller's ${file} cannot be trusted: ${reason}; restore the folder from a backup`,
  );

function checkFormat(file: string, format: number): void {
  if (isKnownFormat(format)) return;
  throw corrupt(file, `it has format ${format}, which this version does not read; use the version that wrote it`);
}
