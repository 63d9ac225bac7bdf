import type { LeaderEpoch } from "#base/ids.ts";

/** One partition of a coordinator's topic in the metadata. */
export interface CoordinatedRow {
  readonly isLedHere: boolean;
  readonly leaderEpoch: LeaderEpoch;
}

/** What a coordinator keeps in one partition, in one leader epoch. */
interface LedPartition {
  readonly epoch: LeaderEpoch;
  load(): void;
  end(): void;
}

/** The partitions of a coordinator's topic that this broker leads, also those that are still being read. */
export class LedPartitions<P extends LedPartition> {
  readonly #led = new Map<number, P>();

  get(index: number): P | undefined {
    return this.#led.get(index);
  }

  get all(): readonly P[] {
    return [...this.#led.values()];
  }

  /** Begins with partitions that this broker leads, and ends the others. */
  refresh(rows: readonly CoordinatedRow[], begin: (index: number, epoch: LeaderEpoch) => P): void {
    for (const [index, partition] of this.#led) {
      const row = rows[index];
      if (row?.isLedHere === true && row.leaderEpoch === partition.epoch) continue;
      partition.end();
      this.#led.delete(index);
    }
    rows.forEach((row, index) => {
      if (!row.isLedHere || this.#led.has(index)) return;
      const partition = begin(index, row.leaderEpoch);
      this.#led.set(index, partition);
      partition.load();
    });
  }

  end(): void {
    for (const partition of this.#led.values()) partition.end();
    this.#led.clear();
  }
}
