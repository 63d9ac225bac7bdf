import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import { higherOffset, lowerOffset, type Offset, offset } from "#base/ids.ts";
import { type Disk, replaceFile, swapFile } from "#ports/disk.ts";
import { orUnreadable, readStored } from "#ports/stored-file.ts";
import { CHECKED_SUFFIX } from "../../files/file-names.ts";

/*
 * `cut-checkpoint` and `superseded-checkpoint` keep the text format that older versions read, and each has a copy with
 * a checksum beside it. The two differ after damage, after a crash between the two writes, and after an older version
 * has rewritten the text. These cannot be told apart, so the more cautious value applies.
 */

const FORMAT = 1;
const UNLIMITED = offset(Number.MAX_SAFE_INTEGER);

/** A truncation. Offsets from `cutAt` on are treated as unsynced until all offsets below `until` are synced again. */
export interface Cut {
  readonly cutAt: Offset;
  readonly until: Offset;
  /** The highest log start before the truncation. A checkpoint with a higher log start was written after it. */
  readonly logStart: Offset;
}

interface Mark {
  /** Null if the file is missing, empty if it is unreadable. */
  readonly text: readonly Offset[] | null;
  readonly copy: readonly Offset[] | null;
}

async function writeMark(disk: Disk, path: string, mark: { text: Offset[]; copy: Offset[] }): Promise<void> {
  await swapFile(disk, path + CHECKED_SUFFIX, encodeCheckedFile(FORMAT, mark.copy));
  await replaceFile(disk, path, new TextEncoder().encode(`0\n${mark.text.join(" ")}\n`));
}

async function readMark(disk: Disk, path: string, count: number): Promise<Mark> {
  const text = await orUnreadable(readStored(disk, path), new Uint8Array(0));
  const checked = await orUnreadable(readStored(disk, path + CHECKED_SUFFIX), null);
  const decoded = checked === null ? undefined : decodeCheckedFile(FORMAT, checked);
  const copy = Array.isArray(decoded) && decoded.every(Number.isSafeInteger) ? (decoded as Offset[]) : null;
  if (text === null) return { text, copy };
  const values = /^0\n(\d+(?: \d+)?)\n$/.exec(new TextDecoder().decode(text))?.[1]?.split(" ").map(Number) ?? [];
  return { text: values.length === count && values.every(Number.isSafeInteger) ? (values as Offset[]) : [], copy };
}

/** The copy is removed first: without the original, the copy would restore the value. */
export async function removeMark(disk: Disk, path: string): Promise<void> {
  await disk.remove(path + CHECKED_SUFFIX);
  await disk.remove(path);
}

export async function writeCut(disk: Disk, path: string, { cutAt, until, logStart }: Cut): Promise<void> {
  await writeMark(disk, path, { text: [cutAt, until], copy: [cutAt, until, logStart] });
}

/** Null if no truncation is recorded. */
export async function readCut(disk: Disk, path: string): Promise<Cut | null> {
  const { text, copy } = await readMark(disk, path, 2);
  if (text === null) return null;
  // A damaged file without a copy still shows that the log was truncated: all offsets are then treated as unsynced.
  const [copyCutAt, copyUntil, logStart = UNLIMITED] = copy ?? [];
  const [cutAt = copyCutAt ?? offset(0), until = copyUntil ?? UNLIMITED] = text;
  return { cutAt: lowerOffset(cutAt, copyCutAt ?? cutAt), until: higherOffset(until, copyUntil ?? until), logStart };
}

export async function writeSuperseded(disk: Disk, path: string, end: Offset): Promise<void> {
  await writeMark(disk, path, { text: [end], copy: [end] });
}

/**
 * 0 if nothing was ever compacted. Only closed segments are compacted, so a value above `closedEnd` is either damaged
 * or says that the log has lost records. If no value is left, nothing above the log's start can be relied on.
 */
export async function readSuperseded(
  disk: Disk,
  path: string,
  closedEnd: Offset = UNLIMITED,
): Promise<{ end: Offset; isVerified: boolean }> {
  const mark = await readMark(disk, path, 1);
  const [text] = mark.text ?? [];
  const [copy] = mark.copy ?? [];
  // An older version that emptied the log has left the copy behind.
  if (mark.text === null) return { end: copy !== undefined && copy <= closedEnd ? copy : offset(0), isVerified: false };
  if (copy === undefined) return { end: text ?? UNLIMITED, isVerified: false };
  const end = text === undefined || text > closedEnd ? copy : higherOffset(text, copy);
  return { end, isVerified: text === copy };
}
