import { partitionKey } from "#base/ids.ts";
import type { PartitionRef } from "../../remote/format/object-keys.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import { findLosses } from "../catalog/losses.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import type { LostPart, PartitionCoverage } from "./partition-coverage.ts";
import type { BackupContext } from "./upload-context.ts";

export interface Reported {
  readonly coverage: PartitionCoverage;
  readonly entry: PartitionBackup;
}

export interface DamagedPart extends PartitionRef {
  readonly part: LostPart;
}

/** Finds the missing objects of a broker's newest entries, which every later restore point would name too. */
export class ObjectCheck {
  readonly #context: BackupContext;
  readonly #backup: StoredBackup;
  #reported: readonly Reported[] = [];
  #checkedMs: number;

  constructor(context: BackupContext, backup: StoredBackup) {
    this.#context = context;
    this.#backup = backup;
    this.#checkedMs = context.clock.now();
  }

  /** Checks start at fixed times, so that restarts neither skip nor add one. */
  get isDue(): boolean {
    const periodMs = this.#context.config().remoteOrphanCheckIntervalMs;
    return Math.floor(this.#context.clock.now() / periodMs) !== Math.floor(this.#checkedMs / periodMs);
  }

  onReported(reported: readonly Reported[]): void {
    this.#reported = reported;
  }

  /** The backup coordinator has found these, among the partitions of all brokers. */
  onDamaged(damaged: readonly DamagedPart[]): void {
    const owners = new Map(this.#reported.map(({ coverage, entry }) => [partitionKey(entry), coverage]));
    for (const one of damaged) owners.get(partitionKey(one))?.onLost(one.part);
  }

  /** Rejects with ObjectStoreError. */
  async run(): Promise<void> {
    const { clock, generation } = this.#context;
    const startedMs = clock.now();
    await this.#check("tail", (entry) => ({ ...entry, history: null }));
    // Tiered storage checks and repairs its own objects.
    await this.#check("history", ({ history, ...entry }) => ({
      ...entry,
      history: history?.manifest.generation === generation ? history : null,
      tail: [],
    }));
    this.#checkedMs = startedMs;
  }

  async #check(part: LostPart, select: (entry: PartitionBackup) => PartitionBackup): Promise<void> {
    const current = this.#reported.filter(({ coverage }) => coverage.term.isCurrent);
    const owners = new Map(current.map(({ coverage, entry }) => [select(entry), coverage]));
    for (const { entry, message } of await findLosses(this.#backup, [...owners.keys()])) {
      const coverage = owners.get(entry)!;
      const fields = { ...coverage.term.names, why: message };
      this.#context.logger.warn("an object of the backup is missing or damaged; uploading the partition again", fields);
      coverage.onLost(part);
    }
  }
}
