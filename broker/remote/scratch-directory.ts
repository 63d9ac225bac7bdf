import { TidemarkError } from "#base/errors.ts";
import type { Disk, DiskFile } from "#ports/disk.ts";
import { ScanBlock } from "../storage/read/batch-scan.ts";

/** In the data directory. A partition's directory ends with a number, so the names cannot collide. */
export const SCRATCH_DIRECTORY = "remote-compaction";
/** One step of verification takes a fraction of a millisecond. */
const READ_BYTES = 256 * 1024;

/** A file with whole batches. */
export interface ScratchFile {
  readonly name: string;
  readonly sizeBytes: number;
  /** The position of the first batch to read; 0 if omitted. */
  readonly start?: number | undefined;
}

/** The files of one step of a rewrite. Nothing depends on them after a crash. Calls reject with TidemarkError. */
export class ScratchDirectory {
  readonly #disk: Disk;
  readonly #path: string;

  constructor(disk: Disk, path: string = SCRATCH_DIRECTORY) {
    this.#path = path;
    this.#disk = disk;
  }

  clear(): Promise<void> {
    return this.#disk.remove(this.#path);
  }

  async write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#disk.makeFolder(this.#path);
    const file = await this.#open(name, { create: true });
    try {
      let position = 0;
      for await (const chunk of chunks) {
        await file.write([chunk], position);
        position += chunk.length;
      }
    } finally {
      await file.close();
    }
  }

  /** Yields the content of the files in chunks of whole batches. Each chunk has its own memory. */
  async *read(files: readonly ScratchFile[]): AsyncGenerator<Uint8Array> {
    for (const { name, sizeBytes, start } of files) {
      const file = await this.#open(name, { create: false });
      try {
        yield* chunksOf(file, { name: `${this.#path}/${name}`, sizeBytes, start });
      } finally {
        await file.close();
      }
    }
  }

  async #open(name: string, options: { create: boolean }): Promise<DiskFile> {
    const file = await this.#disk.open(`${this.#path}/${name}`, options);
    if (file === null) throw new TidemarkError("DISK_FAILED", `${this.#path}/${name} is missing`);
    return file;
  }
}

async function* chunksOf(file: DiskFile, { name, sizeBytes, start = 0 }: ScratchFile): AsyncGenerator<Uint8Array> {
  const block = new ScanBlock(READ_BYTES);
  for (let position = start; position < sizeBytes;) {
    const seen: { bytes: Uint8Array | null } = { bytes: null };
    const end = await block.scan(file, { from: position, to: sizeBytes }, (bytes) => {
      seen.bytes = bytes;
      return true;
    });
    if (end.kind !== "more" && end.position !== sizeBytes) {
      throw new TidemarkError("LOG_CORRUPT", `${name} is damaged at byte ${end.position}`);
    }
    if (seen.bytes !== null) yield seen.bytes.slice(0, end.position - position);
    position = end.position;
  }
}
