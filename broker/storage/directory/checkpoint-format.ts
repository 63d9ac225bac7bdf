import { textOf } from "#base/checked-file.ts";
import { crc32c } from "#base/crc32c.ts";
import type { LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import type { DeletedPrefix } from "#base/log-prefix.ts";
import { type Check, list, nullable, object, optional, text, whole } from "#base/shape.ts";
import { type DirectoryState, directoryStateShape, type StoredPartitionName } from "./directory-record.ts";
import { type Mark, MARKS } from "./kafka-checkpoint.ts";
import { type StoredWal, storedWalShape } from "./stored-wal.ts";

/*
 * The two checksummed files at the top of a data directory (docs/adr/0008). Each line is its CRC-32C in eight
 * hexadecimal digits, a space, and the text that the CRC covers. The first line of each file is JSON.
 */

/** The authoritative checkpoint: a header, then one line for each partition. */
export const CHECKPOINTS_NAME = "checkpoints";
/** The checksums of Kafka's checkpoint files, which make these a second copy. One line. */
export const CHECKSUMS_NAME = "checkpoints.crc";

const FORMAT = 1;
const CRC_DIGITS = 8;
const TEXT_AT = CRC_DIGITS + 1;
const NEWLINE = 10;
const HEX = Buffer.from("0123456789abcdef");
const ENTRY = /^\S{8} (\S+) ([0-9a-f]{32}|-) (\d+) (\d+) (\d+) (\d+) ([v-])([c-])$/;

/** What is checkpointed of one partition. */
export interface PartitionCheckpoint {
  /** Null if unknown. */
  readonly topicId: TopicId | null;
  readonly recoveryPoint: Offset;
  /** The records below are synced, but maybe not their indexes. Absent: unknown, or not above the recovery point. */
  readonly syncedEnd?: Offset;
  readonly logStart: Offset;
  readonly highWatermark: Offset;
  /** An earlier high watermark that the log no longer reaches; see `LogTail.missingEnd`. */
  readonly missingEnd?: Offset | undefined;
  /** Below, the log is compacted. */
  readonly cleanedEnd: Offset;
  /** False for offsets that had no valid checksum, until the log has been opened. */
  readonly isVerified: boolean;
  /** See ReplicaStart. */
  readonly isStartConfirmed: boolean;
  /** See `LogTail.lastDeleted`. */
  readonly lastDeleted?: DeletedPrefix | undefined;
}

export type FolderOffsets = readonly (readonly [folder: string, offset: Offset])[];

interface Header {
  /** Grows with every write. Of two files, the one with the lower generation is an older copy. */
  readonly generation: number;
  readonly state: DirectoryState;
  /**
   * Version 0.2.0 truncates logs without lowering these offsets. It keeps unknown fields of
   * `state`, but drops this field with the checkpoint that it writes before it changes a log.
   */
  readonly syncedEnds?: FolderOffsets;
  readonly missingEnds?: FolderOffsets;
  readonly wal?: StoredWal;
  /** Those of `state.unreported` that have only a tear. Version 0.7.0 may find damage in them, and drops this field. */
  readonly torn?: readonly StoredPartitionName[] | undefined;
}

type StoredPrefix = readonly [folder: string, epoch: LeaderEpoch, endOffset: Offset, followerOnlyFrom?: Offset];

interface CheckpointsHeader extends Header {
  /** The checksums have no second copy of these: a log comparison also works without them. */
  readonly lastDeleted?: readonly StoredPrefix[];
}

export interface CheckpointsFile {
  /** Null if the first line is damaged. */
  readonly header: CheckpointsHeader | null;
  /** Of the lines whose checksum is valid. */
  readonly entries: Map<string, PartitionCheckpoint>;
  readonly isIntact: boolean;
}

export interface ChecksumsFile extends Header {
  /** Of each of Kafka's files; null for one that does not exist. */
  readonly crcs: Readonly<Record<Mark, number | null>>;
  /** The partition directories whose `isVerified` is false, and those whose `isStartConfirmed` is false. */
  readonly unverified: readonly string[];
  readonly unconfirmed: readonly string[];
  /** Kafka's files have no topic ids. Null: the directories of that topic name differ. Version 0.2.0 omits this. */
  readonly topicIds?: readonly (readonly [topic: string, topicId: TopicId | null])[];
}

const folderOffset: Check = (value) => Array.isArray(value) && text(value[0]) && Number.isSafeInteger(value[1]);
const header = {
  format: (value: unknown) => value === FORMAT,
  generation: whole(0),
  state: directoryStateShape,
  syncedEnds: optional(list(folderOffset)),
  missingEnds: optional(list(folderOffset)),
  wal: optional(storedWalShape),
  torn: optional(list(object({ topicId: text, partition: whole(0) }))),
};
const storedPrefix: Check = (value) => {
  if (!folderOffset(value)) return false;
  const [, , endOffset, followerOnlyFrom = 0] = value as unknown[];
  return Number.isSafeInteger(endOffset) && Number.isSafeInteger(followerOnlyFrom);
};
const checkpointsHeader = object({ ...header, lastDeleted: optional(list(storedPrefix)), bodyCrc: whole(0) });
const checksumsHeader = object({
  ...header,
  crcs: object(Object.fromEntries(MARKS.map((mark) => [mark, nullable(whole(0))]))),
  unverified: list(text),
  unconfirmed: list(text),
  topicIds: optional(list((value) => Array.isArray(value) && text(value[0]) && nullable(text)(value[1]))),
});

export const topicOfFolder = (folder: string): string => folder.slice(0, folder.lastIndexOf("-"));

export const partitionOfFolder = (folder: string): PartitionIndex =>
  Number(folder.slice(folder.lastIndexOf("-") + 1)) as PartitionIndex;

export function encodeCheckpoints(head: Header, entries: ReadonlyMap<string, PartitionCheckpoint>): Uint8Array[] {
  const body = checkedLines(
    Array.from(entries, ([folder, one]) => {
      const offsets = `${one.recoveryPoint} ${one.logStart} ${one.highWatermark} ${one.cleanedEnd}`;
      const flags = `${one.isVerified ? "v" : "-"}${one.isStartConfirmed ? "c" : "-"}`;
      return `${folder} ${one.topicId ?? "-"} ${offsets} ${flags}`;
    }),
  );
  const first = { format: FORMAT, ...head, lastDeleted: lastDeletedOf(entries), bodyCrc: crc32c(body) };
  return [checkedLines([JSON.stringify(first)]), body];
}

function lastDeletedOf(entries: ReadonlyMap<string, PartitionCheckpoint>): CheckpointsHeader["lastDeleted"] {
  const records: StoredPrefix[] = [];
  for (const [folder, { lastDeleted }] of entries) {
    if (lastDeleted === undefined) continue;
    const { epoch, endOffset, followerOnlyFrom } = lastDeleted;
    const prefix = [folder, epoch, endOffset] as const;
    records.push(followerOnlyFrom === undefined ? prefix : [...prefix, followerOnlyFrom]);
  }
  return records.length === 0 ? undefined : records;
}

/** Accepts any content. A damaged line costs only its own partition. */
export function decodeCheckpoints(content: Uint8Array): CheckpointsFile {
  const bodyAt = content.indexOf(NEWLINE) + 1;
  const head = headerOf<CheckpointsHeader & { bodyCrc: number }>(content.subarray(0, bodyAt), checkpointsHeader);
  const body = content.subarray(bodyAt);
  const isIntact = head?.bodyCrc === crc32c(body);
  const entries = new Map<string, PartitionCheckpoint>();
  for (const line of textOf(body).split("\n")) {
    const fields = ENTRY.exec(line);
    if (fields === null || !(isIntact || hasValidCrc(Buffer.from(line)))) continue;
    // A substring would keep the text of the whole file in memory.
    entries.set(Buffer.from(fields[1]!).toString(), {
      topicId: fields[2] === "-" ? null : (Buffer.from(fields[2]!).toString() as TopicId),
      recoveryPoint: Number(fields[3]) as Offset,
      logStart: Number(fields[4]) as Offset,
      highWatermark: Number(fields[5]) as Offset,
      cleanedEnd: Number(fields[6]) as Offset,
      isVerified: fields[7] === "v",
      isStartConfirmed: fields[8] === "c",
    });
  }
  return { header: head, entries, isIntact };
}

export const encodeChecksums = (file: ChecksumsFile): Uint8Array =>
  checkedLines([JSON.stringify({ format: FORMAT, ...file })]);

/** Null if the content is damaged. */
export const decodeChecksums = (content: Uint8Array): ChecksumsFile | null => headerOf(content, checksumsHeader);

function headerOf<T>(line: Uint8Array, shape: Check): T | null {
  if (line.at(-1) !== NEWLINE || !hasValidCrc(line.subarray(0, -1))) return null;
  try {
    const value: unknown = JSON.parse(textOf(line.subarray(TEXT_AT)));
    return shape(value) ? (value as T) : null;
  } catch {
    return null;
  }
}

const hasValidCrc = (line: Uint8Array): boolean =>
  textOf(line.subarray(0, TEXT_AT)) === `${crc32c(line.subarray(TEXT_AT)).toString(16).padStart(CRC_DIGITS, "0")} `;

function checkedLines(lines: readonly string[]): Uint8Array {
  const bytes = Buffer.from(lines.map((line) => `00000000 ${line}\n`).join(""));
  for (let at = 0; at < bytes.length;) {
    const end = bytes.indexOf(NEWLINE, at);
    const crc = crc32c(bytes.subarray(at + TEXT_AT, end));
    for (let digit = 0; digit < CRC_DIGITS; digit++) bytes[at + digit] = HEX[(crc >>> (28 - 4 * digit)) & 15]!;
    at = end + 1;
  }
  return bytes;
}
