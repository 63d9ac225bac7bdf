import {
  closeSync,
  copyFileSync,
  createReadStream,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import path from "node:path";
import type { Readable } from "node:stream";
import { DIRECTORY_MODE } from "#adapters/file-modes.ts";
import { isOutOfInodes, spaceOf } from "#adapters/file-system-space.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { decodeText } from "#base/bom-decoder.ts";
import { withoutSecrets } from "#base/redaction.ts";

const codeOf = (error: unknown): string => (Error.isError(error) ? ((error as NodeJS.ErrnoException).code ?? "") : "");

/** The system's codes in words; Node's own message repeats the path and names the call. */
const reasons: Readonly<Record<string, string>> = {
  EACCES: "permission denied; fix the permissions or use another directory",
  EPERM: "permission denied; fix the permissions or use another directory",
  EEXIST: "a file with that name exists; use another directory",
  ENOTDIR: "a part of the path is a file, not a directory; use another path",
  EISDIR: "is a directory, not a file",
  ENOENT: "cannot be created; use another directory",
  EROFS: "the file system is read-only; use another directory",
  ENAMETOOLONG: "the path is too long; use a shorter path",
};

/** The one line for a system error at `file`. */
export function failed(file: string, error: unknown): TidemarkError {
  const code = codeOf(error);
  if (code === "ENOSPC") {
    const state = isOutOfInodes(file) ? "has no free inodes; delete some files" : "is full; free some space";
    return new TidemarkError("DISK_FULL", `${file}: the disk ${state}`, { cause: error });
  }
  // A very long path may be the content of a file that was passed in place of its name.
  const why = reasons[code] ?? (Error.isError(error) ? error.message : String(error));
  return new TidemarkError("DISK_FAILED", `${code === "ENAMETOOLONG" ? withoutSecrets(file) : file}: ${why}`, {
    cause: error,
  });
}

/** Makes `folder` and those above it, closed to other users. Existing directories keep their modes. */
export function makeFolder(folder: string): void {
  const above = path.dirname(folder);
  try {
    if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true) return;
    // One by one: Node's own recursion never ends where the system answers "no such file" to mkdir, as in /proc.
    if (above !== folder && !existsSync(above)) makeFolder(above);
    mkdirSync(folder, DIRECTORY_MODE);
  } catch (error) {
    throw isTidemarkError(error) ? error : failed(folder, error);
  }
}

/** The names in a directory; none if it does not exist. */
export function entriesOf(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    if (codeOf(error) === "ENOENT") return [];
    throw failed(directory, error);
  }
}

/** Text of a file, in whichever encoding its first bytes name; null when there is none. */
export function readText(file: string): string | null {
  const bytes = readBytes(file);
  return bytes === null ? null : decodeText(bytes);
}

/** Null when there is no such file. */
export function readBytes(file: string): Buffer | null {
  try {
    return readFileSync(file);
  } catch (error) {
    if (codeOf(error) === "ENOENT") return null;
    throw failed(file, error);
  }
}

/**
 * A file, or a pipe, to be read from its beginning.
 * @returns sizeBytes null of what has no size of its own.
 * @throws TidemarkError BAD_INPUT when there is none, or it is a folder.
 */
export function openToRead(file: string): { readonly stream: Readable; readonly sizeBytes: number | null } {
  try {
    const found = statSync(file);
    if (found.isDirectory()) throw new TidemarkError("BAD_INPUT", `${file}: is a directory, not a file`);
    const descriptor = openSync(file, "r");
    return { stream: createReadStream(file, { fd: descriptor }), sizeBytes: found.isFile() ? found.size : null };
  } catch (error) {
    if (codeOf(error) === "ENOENT") throw new TidemarkError("BAD_INPUT", `${file}: no such file`);
    throw isTidemarkError(error) ? error : failed(file, error);
  }
}

/** Writes a new file. @throws TidemarkError BAD_INPUT when there is one of that name: nothing is overwritten. */
export function writeNewText(file: string, text: string): void {
  try {
    writeFileSync(file, text, { flag: "wx" });
  } catch (error) {
    if (codeOf(error) === "EEXIST") throw new TidemarkError("BAD_INPUT", `${file}: already exists; use another name`);
    if (codeOf(error) === "ENOENT") throw new TidemarkError("BAD_INPUT", `${file}: no such directory`);
    throw failed(file, error);
  }
}

/**
 * Replaces a small file of JSON: readers see the old or the new content, never half of one. With `survivesPowerCut`
 * the disk has it before this returns.
 */
export function writeJson(file: string, value: unknown, options: { survivesPowerCut: boolean }): void {
  const temporary = `${file}.tmp`;
  try {
    const handle = openSync(temporary, "w");
    try {
      writeSync(handle, `${JSON.stringify(value)}\n`);
      if (options.survivesPowerCut) fsyncSync(handle);
    } finally {
      closeSync(handle);
    }
    renameSync(temporary, file);
  } catch (error) {
    throw failed(file, error);
  }
}

/**
 * Creates or replaces a file that only its owner can read, and syncs it to disk.
 * @param end  follows the text; programs that take a file's whole content for a value want none.
 */
export function writeSecretFile(file: string, text: string, { end = "\n" } = {}): void {
  const temporary = `${file}.tmp`;
  try {
    rmSync(temporary, { force: true });
    const handle = openSync(temporary, "wx", 0o600);
    try {
      writeSync(handle, `${text}${end}`);
      fsyncSync(handle);
    } finally {
      closeSync(handle);
    }
    renameSync(temporary, file);
  } catch (error) {
    throw failed(file, error);
  }
}

/** Removes a file, if it is there. */
export function removeFile(file: string): void {
  try {
    rmSync(file, { force: true });
  } catch (error) {
    throw failed(file, error);
  }
}

/** Bytes that an ordinary user may still write on the disk of `folder`. */
export function freeBytes(folder: string): number {
  return spaceOf(statfsSync(folder), { isRoot: false }).freeBytes;
}

/**
 * Keeps a log that its process appends to under `bytesMax`: the content moves to `PATH.1`, the file starts anew.
 * Lines that come between the copy and the cut are lost.
 */
export function boundLog(file: string, bytesMax: number): void {
  try {
    if (statSync(file).size <= bytesMax) return;
    copyFileSync(file, `${file}.1`);
    truncateSync(file);
  } catch (error) {
    if (codeOf(error) === "ENOENT") return;
    // Half a copy would only take the room that is missing.
    if (codeOf(error) === "ENOSPC") removeFile(`${file}.1`);
    throw failed(file, error);
  }
}

/** The last lines of a file, at most 16 KiB of them; empty when there is none. */
export function lastLines(file: string, from = 0): string[] {
  const sizeBytes = sizeOf(file);
  const position = Math.max(from, sizeBytes - 16_384);
  const text = readAt(file, { position, length: Math.max(0, sizeBytes - position) }).toString("utf8");
  return text.split("\n").filter((line) => line !== "");
}

/** Empty if the file cannot be read. The cluster reports a failed disk itself. */
export function readAt(file: string, range: { position: number; length: number }): Buffer {
  const buffer = Buffer.allocUnsafe(range.length);
  let handle: number | null = null;
  try {
    handle = openSync(file, "r");
    return buffer.subarray(0, readSync(handle, buffer, range));
  } catch {
    return buffer.subarray(0, 0);
  } finally {
    if (handle !== null) closeSync(handle);
  }
}

/** Length of a file in bytes; 0 if the file is missing or its size cannot be read. */
export function sizeOf(file: string): number {
  try {
    return statSync(file).size;
  } catch {
    return 0;
  }
}

/** Changes when the file is written. Null if it is not a regular file, or is not accessible. */
export function versionOf(file: string): string | null {
  try {
    const found = statSync(file);
    return found.isFile() ? `${found.mtimeMs}/${found.size}` : null;
  } catch {
    return null;
  }
}
