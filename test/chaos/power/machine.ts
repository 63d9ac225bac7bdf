import { randomUUID } from "node:crypto";
import {
  closeSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import path from "node:path";
import type { SeededRandom } from "../../harness/random.ts";
import { type DiskEvent, fileIdOf, lineOf, UnsyncedChanges, unsyncedChangesIn } from "./disk-journal.ts";

/** Tells preload.ts the data directory. */
export const MACHINE_VARIABLE = "CHAOS_DATA_DIRECTORY";

/** What a power loss has taken from one file. */
export interface LostBytes {
  readonly file: string;
  readonly keptBytes: number;
  /** Of the file's end. */
  readonly droppedBytes: number;
  /** Appended bytes that are zeros now, because the file has kept its size. */
  readonly zeroedBytes: number;
  /** Overwritten bytes that have their previous content again. */
  readonly revertedBytes: number;
}

/** Chooses how many of the first bytes of an unsynced end or overwrite have reached the disk. */
export type WrittenBack = (unsyncedBytes: number) => number;

/** How a power loss treats the bytes that were not written back. */
export interface Tearing {
  /** Asked for each file with an unsynced end: it keeps its size, as often on ext4, and its lost sectors are zeros. */
  readonly keepsSize?: () => boolean;
  /** Asked for each sector of such an end, or of an overwrite: it has reached the disk out of order. */
  readonly keepsSector?: () => boolean;
}

export const randomTearing = (random: SeededRandom): Tearing => ({
  keepsSize: () => random.chance(0.5),
  keepsSector: () => random.chance(0.3),
});

const SECTOR_BYTES = 512;

export const machineFiles = (directory: string): Record<"journal" | "bootId" | "stall", string> => ({
  journal: `${directory}.syncs`,
  bootId: `${directory}.boot-id`,
  stall: `${directory}.stall`,
});

/**
 * The emulated machine of one data directory. A power loss drops or zeroes the appended bytes, and reverts the
 * overwrites, that neither an fsync nor O_DSYNC has covered. Unsynced truncations and directory entries survive it, as
 * they may on a real disk.
 */
export class Machine {
  /** A Node process with these arguments and `env` runs on this machine. */
  readonly nodeArgs: readonly string[] = ["--import", path.join(import.meta.dirname, "preload.ts")];
  readonly env: Readonly<Record<string, string>>;
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
    this.env = { [MACHINE_VARIABLE]: directory };
    this.#boot([]);
  }

  /**
   * Until the power loss, no further fsync or asynchronous write with O_DSYNC completes. An acknowledgement that
   * precedes its flush is then lost for certain, and not only if the power fails between the two.
   */
  stallFlushes(): void {
    writeFileSync(machineFiles(this.#directory).stall, "");
  }

  /** The process must have exited. */
  losePower(writtenBack: WrittenBack, { keepsSize, keepsSector = () => false }: Tearing = {}): LostBytes[] {
    const changes = unsyncedChangesIn(readFileSync(machineFiles(this.#directory).journal, "utf8"));
    const lost: LostBytes[] = [];
    const onDisk: DiskEvent[] = [];
    for (const name of readdirSync(this.#directory, { recursive: true, encoding: "utf8" }).sort()) {
      const file = path.join(this.#directory, name);
      const stats = statSync(file, { bigint: true });
      if (!stats.isFile()) continue;
      const [fileId, sizeBytes] = [fileIdOf(stats), Number(stats.size)];
      const { syncedBytes, overwrites } = changes.get(fileId) ?? new UnsyncedChanges();
      const writtenTo = sizeBytes <= syncedBytes ? sizeBytes : syncedBytes + writtenBack(sizeBytes - syncedBytes);
      const keptBytes = writtenTo < sizeBytes && keepsSize?.() === true ? sizeBytes : writtenTo;
      onDisk.push({ kind: "synced", fileId, call: "boot", sizeBytes: keptBytes });
      if (writtenTo === sizeBytes && overwrites.length === 0) continue;
      let revertedBytes = 0;
      for (const { position, previous } of overwrites.toReversed()) {
        const skipped = writtenBack(previous.length);
        revertedBytes += revert(
          file,
          { position: position + skipped, previous: previous.subarray(skipped) },
          keepsSector,
        );
      }
      // A sector is written completely or not at all.
      const position = Math.max(syncedBytes, writtenTo - (writtenTo % SECTOR_BYTES));
      const previous = Buffer.alloc(keptBytes > writtenTo ? keptBytes - position : 0);
      const zeroedBytes = revert(file, { position, previous }, keepsSector);
      truncateSync(file, keptBytes);
      lost.push({ file, keptBytes, droppedBytes: sizeBytes - keptBytes, zeroedBytes, revertedBytes });
    }
    this.#boot(onDisk);
    return lost;
  }

  #boot(onDisk: readonly DiskEvent[]): void {
    const { journal, bootId, stall } = machineFiles(this.#directory);
    writeFileSync(journal, onDisk.map(lineOf).join(""));
    writeFileSync(bootId, randomUUID());
    rmSync(stall, { force: true });
  }
}

/** Puts the previous content back, sector by sector. Returns the number of bytes that it has reverted. */
function revert(file: string, lost: { position: number; previous: Buffer }, keepsSector: () => boolean): number {
  const { position, previous } = lost;
  const descriptor = openSync(file, "r+");
  let revertedBytes = 0;
  for (let at = 0; at < previous.length;) {
    const length = Math.min(previous.length - at, SECTOR_BYTES - ((position + at) % SECTOR_BYTES));
    if (!keepsSector()) revertedBytes += writeSync(descriptor, previous, at, length, position + at);
    at += length;
  }
  closeSync(descriptor);
  return revertedBytes;
}
