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
import { type DiskEvent, fileIdOf, lineOf, UnsyncedChanges, unsyncedChangesIn } from "./disk-journal.ts";

/** Tells preload.ts the data directory. */
export const MACHINE_VARIABLE = "CHAOS_DATA_DIRECTORY";

/** What a power loss has taken from one file. */
export interface LostBytes {
  readonly file: string;
  readonly keptBytes: number;
  /** Of the file's end. */
  readonly droppedBytes: number;
  /** Overwritten bytes that have their previous content again. */
  readonly revertedBytes: number;
}

/** Chooses how many of the first bytes of an unsynced end or overwrite have reached the disk. */
export type WrittenBack = (unsyncedBytes: number) => number;

export const machineFiles = (directory: string): Record<"journal" | "bootId" | "stall", string> => ({
  journal: `${directory}.syncs`,
  bootId: `${directory}.boot-id`,
  stall: `${directory}.stall`,
});

/**
 * The emulated machine of one data directory. A power loss drops the appended bytes, and reverts the overwrites, that
 * neither an fsync nor O_DSYNC has covered. Unsynced truncations and directory entries survive it, as they may on a
 * real disk.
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
  losePower(writtenBack: WrittenBack): LostBytes[] {
    const changes = unsyncedChangesIn(readFileSync(machineFiles(this.#directory).journal, "utf8"));
    const lost: LostBytes[] = [];
    const onDisk: DiskEvent[] = [];
    for (const name of readdirSync(this.#directory, { recursive: true, encoding: "utf8" }).sort()) {
      const file = path.join(this.#directory, name);
      const stats = statSync(file, { bigint: true });
      if (!stats.isFile()) continue;
      const [fileId, sizeBytes] = [fileIdOf(stats), Number(stats.size)];
      const { syncedBytes, overwrites } = changes.get(fileId) ?? new UnsyncedChanges();
      const keptBytes = sizeBytes <= syncedBytes ? sizeBytes : syncedBytes + writtenBack(sizeBytes - syncedBytes);
      onDisk.push({ kind: "synced", fileId, call: "boot", sizeBytes: keptBytes });
      if (keptBytes === sizeBytes && overwrites.length === 0) continue;
      const revertedBytes = revert(file, overwrites, writtenBack);
      truncateSync(file, keptBytes);
      lost.push({ file, keptBytes, droppedBytes: sizeBytes - keptBytes, revertedBytes });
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

/** Returns the number of bytes that it has reverted. */
function revert(file: string, overwrites: UnsyncedChanges["overwrites"], writtenBack: WrittenBack): number {
  const descriptor = openSync(file, "r+");
  let revertedBytes = 0;
  for (const { position, previous } of overwrites.toReversed()) {
    const keptBytes = writtenBack(previous.length);
    revertedBytes += writeSync(descriptor, previous, keptBytes, previous.length - keptBytes, position + keptBytes);
  }
  closeSync(descriptor);
  return revertedBytes;
}
