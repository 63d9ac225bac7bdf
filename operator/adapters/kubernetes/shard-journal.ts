import { crc32 } from "node:zlib";
import { type PackedPartitions, packPartitions, unpackPartitions } from "#contract/packed-partitions.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { STORED_FORMAT } from "../../../controller/machine/stored-format.ts";
import type { Commit, Written } from "../../../controller/store/metadata-store.ts";
import { type JournalHead, type Mark, markOf, type PageData, type PageLink, versionOf } from "./shard-codec.ts";
import type { ShardLimits } from "./shard-limits.ts";

/** A commit is its changes, then an entry that ends it. It may fill several pages. */
type Entry =
  | Exclude<Change, { kind: "partition" }>
  | { readonly kind: "partitions"; readonly rows: PackedPartitions }
  | { readonly kind: "commit"; readonly version: Mark; readonly writer: string };

const ENTRY_ROWS_MAX = 200;

export interface Page {
  readonly link: PageLink;
  readonly sizeBytes: number;
}

/** The commits since the shards were written. Of those in pages only the places are kept in memory. */
export interface Journal {
  /** The page with the shards' index. */
  readonly index: PageLink;
  /** The oldest first. */
  readonly pages: readonly Page[];
  /** The newest entries, which stand in the root. */
  readonly tail: readonly unknown[];
}

export const pageOf = (number: number, data: string): Page => ({ link: [number, crc32(data)], sizeBytes: data.length });

export const jsonBytes = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

export function entriesOf({ version, writer, changes }: Commit): readonly unknown[] {
  const entries: Entry[] = [];
  const rows: PartitionRow[] = [];
  const packRows = (): void => {
    if (rows.length > 0) entries.push({ kind: "partitions", rows: packPartitions(rows.splice(0)) });
  };
  for (const change of changes) {
    if (change.kind !== "partition" || rows.length === ENTRY_ROWS_MAX) packRows();
    if (change.kind === "partition") rows.push(change.row);
    else entries.push(change);
  }
  packRows();
  return [...entries, { kind: "commit", version: markOf(version), writer }];
}

export function* commitsIn(entries: readonly unknown[]): Generator<Commit> {
  const changes: Change[] = [];
  for (const entry of entries as readonly Entry[]) {
    if (entry.kind === "commit") {
      yield { version: versionOf(entry.version), writer: entry.writer, changes: changes.splice(0) };
    } else if (entry.kind === "partitions") {
      for (const row of unpackPartitions(entry.rows)) changes.push({ kind: "partition", row });
    } else changes.push(entry);
  }
}

const within = (value: number, { least, most }: { least: number; most: number }): number =>
  Math.min(most, Math.max(least, value));

export interface JournalScale {
  readonly limits: ShardLimits;
  /** Of all shards together. */
  readonly shardBytes: number;
}

/**
 * Adds the entries of one commit. When the root would get too large, its whole tail moves into new pages. So a commit
 * ends where a page ends, and the journal can be cut there.
 */
export function appended(
  journal: Journal,
  entries: readonly unknown[],
  { limits, shardBytes, addPage }: JournalScale & { addPage: (data: PageData) => Page },
): Journal {
  const tail = [...journal.tail, ...entries];
  const { tailBytesMin, pagesMax, pageBytesMax } = limits;
  const tailBytesMax = within(shardBytes / pagesMax, { least: tailBytesMin, most: 4 * tailBytesMin });
  if (jsonBytes(tail) <= tailBytesMax) return { ...journal, tail };
  const pages = [...journal.pages];
  while (tail.length > 0) {
    let sizeBytes = 0;
    const end = tail.findIndex((entry, at) => {
      sizeBytes += jsonBytes(entry);
      return at > 0 && sizeBytes > pageBytesMax;
    });
    const previous = pages.at(-1)?.link ?? null;
    pages.push(addPage({ format: STORED_FORMAT, previous, entries: tail.splice(0, end < 0 ? tail.length : end) }));
  }
  return { ...journal, pages, tail };
}

/** 1 when the journal is long enough for a checkpoint. */
export function fillOf({ pages }: Journal, { limits, shardBytes }: JournalScale): number {
  const sizeBytesMax = within(shardBytes, { least: limits.journalBytesMin, most: limits.journalBytesMax });
  const sizeBytes = pages.reduce((sum, page) => sum + page.sizeBytes, 0);
  return Math.max(pages.length / limits.pagesMax, sizeBytes / sizeBytesMax);
}

/** The journal after a checkpoint that began when it had `pageCount` pages. Later pages have later commits. */
export const trimmed = (journal: Journal, { index, pageCount }: { index: PageLink; pageCount: number }): Journal => ({
  ...journal,
  index,
  pages: journal.pages.slice(pageCount),
});

/** Pages that must not be written while the root names this journal. */
export const pagesInUse = ({ index, pages }: Journal): number[] => [index[0], ...pages.map(({ link }) => link[0])];

export const headOf = ({ index, pages, tail }: Journal, { version, writer }: Written): JournalHead => ({
  format: STORED_FORMAT,
  version: markOf(version),
  committer: writer,
  journal: { index, last: pages.at(-1)?.link ?? null, pageCount: pages.length, tail },
});
