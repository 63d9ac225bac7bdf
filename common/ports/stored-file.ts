import { isUnreadable } from "../base/errors.ts";
import type { Disk } from "./disk.ts";

const UNREADABLE = new Uint8Array([0]);
const READ_ATTEMPTS = 6;

/** Repeats a read that the disk fails: a transient error must not discard the last intact copy of anything. */
export async function retryRead<T>(read: () => Promise<T>, attempts = READ_ATTEMPTS): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await read();
    } catch (error) {
      if (attempt === attempts || !isUnreadable(error)) throw error;
    }
  }
}

/** The result of a read, or `fallback` if the disk cannot return the data. */
export async function orUnreadable<T>(read: Promise<T>, fallback: T): Promise<T> {
  try {
    return await read;
  } catch (error) {
    if (isUnreadable(error)) return fallback;
    throw error;
  }
}

type FileReader = Pick<Disk, "readFile">;

/** `Disk.readFile` with retries. */
export const readStored = (disk: FileReader, path: string): Promise<Uint8Array | null> =>
  retryRead(() => disk.readFile(path));

/** Like `readStored`, but a lasting read error yields content that no format accepts: the file counts as damaged. */
export const readOrDamaged = (disk: FileReader, path: string): Promise<Uint8Array | null> =>
  orUnreadable(readStored(disk, path), UNREADABLE);
