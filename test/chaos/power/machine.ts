import { randomUUID } from "node:crypto";
import { type BigIntStats, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import path from "node:path";

/** Tells preload.ts the data directory. */
export const MACHINE_VARIABLE = "CHAOS_DATA_DIRECTORY";

/** A line of a machine's journal. */
export interface DiskEvent {
  readonly kind: "sync" | "truncate";
  readonly fileId: string;
  readonly sizeBytes: number;
}

export interface DroppedTail {
  readonly file: string;
  readonly keptBytes: number;
  readonly droppedBytes: number;
}

export const machineFiles = (directory: string): { journal: string; bootId: string } => ({
  journal: `${directory}.syncs`,
  bootId: `${directory}.boot-id`,
});

/** Survives a rename, and differs when an inode is reused. */
export const fileIdOf = ({ ino, birthtimeNs }: BigIntStats): string => `${ino}-${birthtimeNs}`;

/**
 * The emulated machine of one data directory. A power loss drops appended bytes that no fsync has covered. Unsynced
 * overwrites, truncations and directory entries survive it, as they may on a real disk.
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

  /** The process must have exited. `writtenBack` chooses how many of a file's unsynced bytes have reached the disk. */
  losePower(writtenBack: (unsyncedBytes: number) => number): DroppedTail[] {
    const syncedSizes = this.#syncedSizes();
    const dropped: DroppedTail[] = [];
    const onDisk: DiskEvent[] = [];
    for (const name of readdirSync(this.#directory, { recursive: true, encoding: "utf8" }).sort()) {
      const file = path.join(this.#directory, name);
      const stats = statSync(file, { bigint: true });
      if (!stats.isFile()) continue;
      const [fileId, sizeBytes] = [fileIdOf(stats), Number(stats.size)];
      const syncedBytes = syncedSizes.get(fileId) ?? 0;
      const keptBytes = sizeBytes <= syncedBytes ? sizeBytes : syncedBytes + writtenBack(sizeBytes - syncedBytes);
      onDisk.push({ kind: "sync", fileId, sizeBytes: keptBytes });
      if (keptBytes === sizeBytes) continue;
      truncateSync(file, keptBytes);
      dropped.push({ file, keptBytes, droppedBytes: sizeBytes - keptBytes });
    }
    this.#boot(onDisk);
    return dropped;
  }

  #boot(onDisk: readonly DiskEvent[]): void {
    const { journal, bootId } = machineFiles(this.#directory);
    writeFileSync(journal, onDisk.map((event) => JSON.stringify(event)).join("\n"));
    writeFileSync(bootId, randomUUID());
  }

  #syncedSizes(): Map<string, number> {
    const sizes = new Map<string, number>();
    for (const line of readFileSync(machineFiles(this.#directory).journal, "utf8").split("\n")) {
      if (!line.endsWith("}")) continue;
      const { kind, fileId, sizeBytes } = JSON.parse(line) as DiskEvent;
      // Concurrent fsyncs of a file complete in any order.
      sizes.set(fileId, (kind === "sync" ? Math.max : Math.min)(sizes.get(fileId) ?? 0, sizeBytes));
    }
    return sizes;
  }
}
