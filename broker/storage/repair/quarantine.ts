import { isTidemarkError } from "#base/errors.ts";
import { DONE } from "#base/empty.ts";
import type { Disk, DiskFile } from "#ports/disk.ts";
import { zeroingUnreadable } from "../damage/segment-survey.ts";

/** In the data directory. It does not end in `-<number>`, so no version takes it for a partition. */
export const QUARANTINE_NAME = "quarantine";
/** Per broker. */
const QUARANTINE_BYTES_MAX = 256 * 1024 * 1024;
const COPIES_MAX = 1024;
/** The quarantine uses at most this fraction of the free disk space. */
const FREE_SPACE_FRACTION = 0.1;
const BLOCK_BYTES = 1024 * 1024;

/** A file in a partition directory, or its bytes from position `from` to position `to`. */
export interface DamagedBytes {
  readonly name: string;
  readonly from?: number;
  readonly to?: number;
}

/**
 * Copies bytes that are about to be overwritten, truncated or deleted into the quarantine, as far as they fit. The
 * original is not changed. Never rejects with a disk error. Resolves to the number of bytes copied.
 */
export function keepAside(
  folder: { readonly path: string; readonly shared: { readonly quarantine: Quarantine } },
  bytes: DamagedBytes,
): Promise<number> {
  return folder.shared.quarantine.keep(folder.path, bytes);
}

/**
 * Copies of damaged data, kept for inspection until the replica is repaired:
 * `quarantine/<partition directory>/<file>.<position>.damaged`. The broker never reads them.
 */
export class Quarantine {
  /** Called after a copy was made. */
  onKept: () => void = () => undefined;
  readonly #disk: Disk;
  readonly #bytesMax: number;
  #queue: Promise<unknown> = DONE;

  constructor(disk: Disk, bytesMax = QUARANTINE_BYTES_MAX) {
    this.#disk = disk;
    this.#bytesMax = bytesMax;
  }

  /** See {@link keepAside}. */
  keep(folder: string, bytes: DamagedBytes): Promise<number> {
    return this.#attempt(0, async () => {
      const source = await this.#disk.open(`${folder}/${bytes.name}`);
      if (source === null) return 0;
      try {
        return await this.#copy(source, folder, bytes);
      } finally {
        await source.close();
      }
    });
  }

  /** The partition directories that have copies. */
  folders(): Promise<string[]> {
    return this.#attempt([], () => this.#disk.list(QUARANTINE_NAME));
  }

  /** Deletes the copies of one partition directory. */
  release(folder: string): Promise<void> {
    return this.#attempt(undefined, async () => {
      await this.#disk.remove(`${QUARANTINE_NAME}/${folder}`);
      if ((await this.#disk.list(QUARANTINE_NAME)).length === 0) await this.#disk.remove(QUARANTINE_NAME);
    });
  }

  /** One operation at a time, so that the size limit holds. A full or failing disk must not block repair. */
  #attempt<T>(fallback: T, work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work).catch((error: unknown) => {
      if (!isTidemarkError(error)) throw error;
      return fallback;
    });
    this.#queue = result.catch(() => undefined); // the caller gets the error
    return result;
  }

  async #copy(source: DiskFile, folder: string, { name, from = 0, to = Infinity }: DamagedBytes): Promise<number> {
    const directory = `${QUARANTINE_NAME}/${folder}`;
    const copyName = `${name}.${from}.damaged`;
    // A retry must not replace the first copy with partly repaired bytes.
    if ((await this.#disk.list(directory)).includes(copyName)) return 0;
    const sizeBytes = Math.min(Math.min(to, source.sizeBytes) - from, await this.#roomBytes());
    if (sizeBytes <= 0) return 0;
    await this.#disk.makeFolder(QUARANTINE_NAME);
    await this.#disk.makeFolder(directory);
    try {
      await this.#write(`${directory}/${copyName}`, source, { from, sizeBytes });
    } catch (error) {
      await this.#disk.remove(`${directory}/${copyName}`);
      throw error;
    } finally {
      this.onKept();
    }
    return sizeBytes;
  }

  async #write(path: string, source: DiskFile, { from, sizeBytes }: { from: number; sizeBytes: number }) {
    const copy = await this.#disk.open(path, { create: true });
    if (copy === null) return;
    try {
      for (let at = 0; at < sizeBytes; at += BLOCK_BYTES) {
        const block = new Uint8Array(Math.min(BLOCK_BYTES, sizeBytes - at));
        await zeroingUnreadable(source).read(block, from + at);
        await copy.write([block], at);
      }
      await copy.sync();
    } finally {
      await copy.close();
    }
  }

  async #roomBytes(): Promise<number> {
    let usedBytes = 0;
    for (const folder of await this.#disk.list(QUARANTINE_NAME)) {
      for (const name of await this.#disk.list(`${QUARANTINE_NAME}/${folder}`)) {
        const file = await this.#disk.open(`${QUARANTINE_NAME}/${folder}/${name}`);
        usedBytes += Math.max(file?.sizeBytes ?? 0, this.#bytesMax / COPIES_MAX);
        await file?.close();
      }
    }
    const freeBytes = (await this.#disk.space?.())?.freeBytes ?? Infinity;
    return Math.floor(Math.min(this.#bytesMax, freeBytes * FREE_SPACE_FRACTION) - usedBytes);
  }
}
