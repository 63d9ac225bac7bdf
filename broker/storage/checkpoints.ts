import { FIRST_OFFSET, type Offset } from "#base/ids.ts";
import { SharedRun } from "#base/shared-run.ts";
import type { Disk } from "#ports/disk.ts";
import { CheckpointFile } from "./checkpoint-file.ts";

/** What the broker's checkpoint files say of a partition. */
export interface PartitionCheckpoint {
  readonly recoveryPoint: Offset;
  readonly logStart: Offset;
  readonly highWatermark: Offset;
  /** Below, the log is compacted. */
  readonly cleanedEnd: Offset;
}

type Mark = keyof PartitionCheckpoint;

/** In the order in which their files are written. */
const MARKS: readonly Mark[] = ["recoveryPoint", "logStart", "highWatermark", "cleanedEnd"];

const isSame = (one: PartitionCheckpoint, other: PartitionCheckpoint): boolean =>
  one.recoveryPoint === other.recoveryPoint &&
  one.logStart === other.logStart &&
  one.highWatermark === other.highWatermark &&
  one.cleanedEnd === other.cleanedEnd;

/**
 * The checkpoints of all partitions of a broker, by folder. A file is written only when something in it has changed.
 */
export class Checkpoints {
  readonly #files: Readonly<Record<Mark, CheckpointFile>>;
  readonly #known = new Map<string, PartitionCheckpoint>();
  readonly #changed = new Set<Mark>();
  readonly #saves = new SharedRun(() => this.#write());

  constructor(disk: Disk) {
    this.#files = {
      recoveryPoint: new CheckpointFile(disk, "recovery-point-offset-checkpoint"),
      logStart: new CheckpointFile(disk, "log-start-offset-checkpoint"),
      highWatermark: new CheckpointFile(disk, "replication-offset-checkpoint"),
      cleanedEnd: new CheckpointFile(disk, "cleaner-offset-checkpoint"),
    };
  }

  /** Reads what the files say of `folders`. The next save drops all others. */
  async load(folders: ReadonlySet<string>): Promise<void> {
    const recoveryPoints = await this.#read("recoveryPoint", folders);
    const logStarts = await this.#read("logStart", folders);
    const highWatermarks = await this.#read("highWatermark", folders);
    const cleanedEnds = await this.#read("cleanedEnd", folders);
    for (const folder of folders) {
      if (!recoveryPoints.has(folder) && !logStarts.has(folder) && !highWatermarks.has(folder)) continue;
      this.#known.set(folder, {
        recoveryPoint: recoveryPoints.get(folder) ?? FIRST_OFFSET,
        logStart: logStarts.get(folder) ?? FIRST_OFFSET,
        highWatermark: highWatermarks.get(folder) ?? FIRST_OFFSET,
        cleanedEnd: cleanedEnds.get(folder) ?? FIRST_OFFSET,
      });
    }
    if (cleanedEnds.keys().some((folder) => !this.#known.has(folder))) this.#changed.add("cleanedEnd");
  }

  async #read(mark: Mark, folders: ReadonlySet<string>): Promise<Map<string, Offset>> {
    const offsets = await this.#files[mark].read();
    if (!this.#files[mark].hasContent || offsets.keys().some((folder) => !folders.has(folder))) this.#changed.add(mark);
    return offsets;
  }

  get(folder: string): PartitionCheckpoint | undefined {
    return this.#known.get(folder);
  }

  set(folder: string, checkpoint: PartitionCheckpoint): void {
    const before = this.#known.get(folder);
    if (before !== undefined && isSame(before, checkpoint)) return;
    this.#known.set(folder, checkpoint);
    for (const mark of MARKS) if (before?.[mark] !== checkpoint[mark]) this.#changed.add(mark);
  }

  delete(folder: string): void {
    if (this.#known.delete(folder)) for (const mark of MARKS) this.#changed.add(mark);
  }

  /** Resolves when the files say what is known now. */
  save(): Promise<void> {
    return this.#saves.run();
  }

  /** Resolves when nothing is being written. */
  idle(): Promise<void> {
    return this.#saves.idle();
  }

  async #write(): Promise<void> {
    for (const mark of MARKS) {
      if (!this.#changed.delete(mark)) continue;
      await this.#writeFile(mark).catch((error: unknown) => {
        this.#changed.add(mark);
        throw error;
      });
    }
  }

  async #writeFile(mark: Mark): Promise<void> {
    const file = this.#files[mark];
    const offsets = this.#known.entries().map(([folder, checkpoint]) => [folder, checkpoint[mark]] as const);
    if (mark !== "cleanedEnd") return await file.write(offsets);
    // Of the partitions only that were ever compacted, as in Kafka.
    const cleaned = offsets.filter(([, end]) => end > 0).toArray();
    if (cleaned.length > 0 || file.hasContent) await file.write(cleaned);
  }
}
