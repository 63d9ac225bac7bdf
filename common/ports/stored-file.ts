import { isTidemarkError } from "../base/errors.ts";
import type { Disk } from "./disk.ts";

/** What a check has found wrong with a file. */
export interface FileProblem {
  readonly file: string;
  readonly problem: string;
}

const UNREADABLE = new Uint8Array([0]);

/** Like `Disk.readFile`, but a read error yields content that no format accepts: the file counts as damaged. */
export async function readOrDamaged(disk: Disk, path: string): Promise<Uint8Array | null> {
  try {
    return await disk.readFile(path);
  } catch (error) {
    if (!isTidemarkError(error) || error.code !== "DISK_FAILED") throw error;
    return UNREADABLE;
  }
}

export const textOf = (content: Uint8Array): string =>
  Buffer.from(content.buffer, content.byteOffset, content.length).toString();
