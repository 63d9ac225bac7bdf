import { readRecord } from "#base/checked-record.ts";
import { NO_BYTES } from "#base/empty.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { decodedRow } from "#contract/packed-partitions.ts";
import type { Disk } from "#ports/disk.ts";
import { apply } from "../machine/apply.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, type State, type StoredState, stateOf } from "../machine/state.ts";
import { isKnownFormat } from "../machine/stored-format.ts";
import type { Commit, Written } from "./metadata-store.ts";

export const JOURNAL = "journal";
export const SNAPSHOT = "snapshot";
/** Changes of the last commits that `load` hands out. */
const RECENT_CHANGES_MAX = 20_000;

export interface StoredCommit extends Commit {
  readonly format: number;
}

export interface StoredSnapshot extends Written {
  readonly format: number;
  readonly state: StoredState;
}

export interface StoreDamage {
  readonly file: typeof JOURNAL | typeof SNAPSHOT;
  readonly reason: string;
}

/** The content of the store's files, up to the first damage. */
export interface StoreContent {
  state: State;
  writer: string;
  /** Number of the last record that `state` includes. */
  number: number;
  readonly recent: Commit[];
  /** 0: there is no snapshot. */
  snapshotBytes: number;
  /** Position in the journal at which the next record belongs. */
  journalEnd: number;
  /** The record that ends there; empty if there is none. */
  lastRecord: Uint8Array;
  damage: StoreDamage | null;
}

/**
 * Reads the snapshot and replays the journal. Changes no file.
 * @throws TidemarkError STORE_CORRUPT for the format of a later version; FILE_REFUSED.
 */
export async function readStoreFiles(disk: Pick<Disk, "readFile">): Promise<StoreContent> {
  const content: StoreContent = {
    state: stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {}),
    writer: "",
    number: 0,
    recent: [],
    snapshotBytes: 0,
    journalEnd: 0,
    lastRecord: NO_BYTES,
    damage: null,
  };
  const steps = [
    [SNAPSHOT, readSnapshot],
    [JOURNAL, replayJournal],
  ] as const;
  for (const [file, read] of steps) {
    let reason: string | null;
    try {
      reason = read(await disk.readFile(file), content);
    } catch (error) {
      if (!isTidemarkError(error) || error.code !== "DISK_FAILED") throw error;
      reason = `reading it failed (${error.message})`;
    }
    if (reason !== null) return { ...content, damage: { file, reason } };
  }
  return content;
}

/**
 * Checks a controller's directory without changing it. Only brokers can tell whether intact files are out of date.
 * @returns the first damage; null if there is none.
 * @throws TidemarkError like `readStoreFiles`
 */
export const verifyStoreFiles = async (disk: Pick<Disk, "readFile">): Promise<StoreDamage | null> =>
  (await readStoreFiles(disk)).damage;

/** @returns why the file is damaged, or null. */
function readSnapshot(file: Uint8Array | null, content: StoreContent): string | null {
  if (file === null) return null;
  const read = readRecord(file, 0);
  if (read.kind !== "record" || read.end !== file.length) return "it is damaged";
  const snapshot = read.value as Partial<StoredSnapshot> | null;
  if (typeof snapshot?.format !== "number") return "it is not a snapshot";
  checkFormat(SNAPSHOT, snapshot.format);
  if (snapshot.state === undefined) return "it is not a snapshot";
  const { version, writer, state } = snapshot as StoredSnapshot;
  content.number = read.number;
  content.state = stateOf({ ...state, partitions: state.partitions.map(decodedRow) }, version, {});
  content.writer = writer;
  content.snapshotBytes = file.length;
  return null;
}

/** @returns why the file is damaged, or null. */
function replayJournal(file: Uint8Array | null, content: StoreContent): string | null {
  const { recent } = content;
  recent.push({ version: content.state.version, writer: content.writer, changes: [] });
  // The journal is created before the first snapshot, and is only ever replaced atomically.
  if (file === null) return content.snapshotBytes === 0 ? null : "it is missing";
  let changeCount = 0;
  let number: number | null = null;
  for (let at = 0; at < file.length;) {
    const read = readRecord(file, at);
    if (read.kind === "torn") break;
    if (read.kind === "corrupt") return `${read.reason} at byte ${at}`;
    if (number === null && read.number > content.number + 1) {
      return `it starts at record ${read.number}, and the snapshot of the earlier records is missing or out of date`;
    }
    if (number !== null && read.number !== number + 1) return `record ${read.number} is out of sequence at byte ${at}`;
    number = read.number;
    if (number > content.number) {
      const commit = commitOf(read.value);
      if (commit === null) return `the record at byte ${at} is not a commit`;
      content.state = apply(content.state, commit.changes, commit.version);
      content.writer = commit.writer;
      content.number = number;
      recent.push(commit);
      changeCount += commit.changes.length;
      while (changeCount > RECENT_CHANGES_MAX && recent.length > 1) changeCount -= recent.shift()!.changes.length;
    }
    // A journal that ends before the snapshot is discarded: the next record would not follow its last one.
    if (number === content.number) [content.journalEnd, content.lastRecord] = [read.end, file.subarray(at, read.end)];
    at = read.end;
  }
  return null;
}

function commitOf(value: unknown): Commit | null {
  const stored = value as Partial<StoredCommit> | null;
  if (typeof stored?.format !== "number") return null;
  checkFormat(JOURNAL, stored.format);
  if (stored.changes === undefined) return null;
  const { version, writer, changes } = stored as StoredCommit;
  return {
    version,
    writer,
    changes: changes.map((change) =>
      change.kind === "partition" ? { ...change, row: decodedRow(change.row) } : change,
    ),
  };
}

export const corruptStore = ({ file, reason }: StoreDamage): TidemarkError =>
  new TidemarkError("STORE_CORRUPT", `the controller's ${file} cannot be trusted: ${reason}`);

/** A later version's file is not damage: a recovery must not replace it. */
function checkFormat(file: StoreDamage["file"], format: number): void {
  if (isKnownFormat(format)) return;
  const reason = `it has format ${format}, which this version cannot read; use the version that wrote it`;
  throw corruptStore({ file, reason });
}
