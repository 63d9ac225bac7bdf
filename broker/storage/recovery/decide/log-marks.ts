import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import { higherOffset, lowerOffset, type Offset, offset } from "#base/ids.ts";
import { CHECKED_SUFFIX } from "../../files/file-names.ts";

/*
 * `cut-checkpoint` and `superseded-checkpoint` keep the text format that older versions read, and each has a copy with
 * a checksum beside it. The two differ after damage, after a crash between the two writes, and after an older version
 * has rewritten the text. These cannot be told apart, so the more cautious value applies.
 */

const FORMAT = 1;
export const UNLIMITED = offset(Number.MAX_SAFE_INTEGER);

/** A truncation. Offsets from `cutAt` on are treated as unsynced until all offsets below `until` are synced again. */
export interface Cut {
  readonly cutAt: Offset;
  readonly until: Offset;
  /** The highest log start before the truncation. A checkpoint with a higher log start was written after it. */
  readonly logStart: Offset;
}

export interface Mark {
  /** Null if the file is missing, empty if it is unreadable. */
  readonly text: readonly Offset[] | null;
  readonly copy: readonly Offset[] | null;
}

export const hasMark = (names: ReadonlySet<string>, name: string): boolean =>
  names.has(name) || names.has(name + CHECKED_SUFFIX);

export const encodeMarkText = (values: readonly Offset[]): Uint8Array => Buffer.from(`0\n${values.join(" ")}\n`);
export const encodeMarkCopy = (values: readonly Offset[]): Uint8Array => encodeCheckedFile(FORMAT, values);

/** Accepts any content; null is a missing file. The text must have `count` offsets. */
export function decodeMark({ text, checked }: Record<"text" | "checked", Uint8Array | null>, count: number): Mark {
  const decoded = checked === null ? undefined : decodeCheckedFile(FORMAT, checked);
  const copy = Array.isArray(decoded) && decoded.every(Number.isSafeInteger) ? (decoded as Offset[]) : null;
  if (text === null) return { text, copy };
  const values = /^0\n(\d+(?: \d+)?)\n$/.exec(new TextDecoder().decode(text))?.[1]?.split(" ").map(Number) ?? [];
  return { text: values.length === count && values.every(Number.isSafeInteger) ? (values as Offset[]) : [], copy };
}

/** Null if no truncation is recorded. */
export function cutOf({ text, copy }: Mark): Cut | null {
  if (text === null) return null;
  // A damaged file without a copy still shows that the log was truncated: all offsets are then treated as unsynced.
  const [copyCutAt, copyUntil, logStart = UNLIMITED] = copy ?? [];
  const [cutAt = copyCutAt ?? offset(0), until = copyUntil ?? UNLIMITED] = text;
  return { cutAt: lowerOffset(cutAt, copyCutAt ?? cutAt), until: higherOffset(until, copyUntil ?? until), logStart };
}

/**
 * 0 if nothing was ever compacted. Only closed segments are compacted, so a value above `closedEnd` is either damaged
 * or says that the log has lost records. If no value is left, nothing above the log's start can be relied on.
 */
export function supersededOf(mark: Mark, closedEnd: Offset = UNLIMITED): { end: Offset; isVerified: boolean } {
  const [text] = mark.text ?? [];
  const [copy] = mark.copy ?? [];
  // An older version that emptied the log has left the copy behind.
  if (mark.text === null) return { end: copy !== undefined && copy <= closedEnd ? copy : offset(0), isVerified: false };
  if (copy === undefined) return { end: text ?? UNLIMITED, isVerified: false };
  const end = text === undefined || text > closedEnd ? copy : higherOffset(text, copy);
  return { end, isVerified: text === copy };
}
