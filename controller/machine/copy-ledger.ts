import type { BrokerId } from "#base/ids.ts";
import { addCount } from "#base/maps.ts";
import type { PartitionLoad } from "#contract/load.ts";
import { hasRemovedCopies, mayHaveCopy, removedBrokersOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { isReassigning } from "./reassignment.ts";
import { partitionsWhere, type State } from "./state.ts";

/** The sizes that brokers have reported. Null: unknown. */
export interface KnownSizes {
  /** What the copies of new replicas may still write to the broker's disk. */
  availableBytes(broker: BrokerId): number | null;
  partition(row: PartitionRow): Pick<PartitionLoad, "sizeBytes" | "copyBytes"> | null;
  /** What a new replica of a running reassignment has yet to copy. */
  missingBytes(row: PartitionRow, broker: BrokerId): number | null;
}

export interface SpaceShortage {
  readonly broker: BrokerId;
  /** One line that says what to do. */
  readonly message: string;
}

const megabytes = (bytes: number): string => `${(Math.max(0, bytes) / 1e6).toFixed(1)} MB`;

/**
 * The disk space that reassignments will take and free on each broker. It finds only the moves that cannot fit in any
 * order. An unknown size proves nothing; the broker pauses such a copy if its disk fills up.
 */
export class CopyLedger {
  readonly #sizes: KnownSizes | undefined;
  readonly #growthBytes = new Map<BrokerId, number>();

  constructor(state: State, sizes: KnownSizes | undefined) {
    this.#sizes = sizes;
    if (sizes === undefined) return;
    const isChanging = (row: PartitionRow): boolean => isReassigning(row) || hasRemovedCopies(row);
    for (const { row } of partitionsWhere(state, isChanging)) this.#count(row, row, 1);
  }

  /** Counts the space that a later move of the same request frees. Take it back (-1) before that move is admitted. */
  expect(before: PartitionRow, target: readonly BrokerId[], sign: 1 | -1 = 1): void {
    const sizeBytes = this.#sizes?.partition(before)?.sizeBytes ?? 0;
    for (const broker of before.replicas) {
      const isLeaving = !target.includes(broker) && !before.removing.includes(broker);
      if (isLeaving) addCount(this.#growthBytes, broker, -sign * sizeBytes);
    }
  }

  /** Records the change of a row, unless a new replica does not fit. A cancellation adds no replica, so it fits. */
  admit(before: PartitionRow, after: PartitionRow): SpaceShortage | null {
    for (const broker of after.adding.filter((id) => !mayHaveCopy(before, id))) {
      const neededBytes = this.#sizes?.partition(before)?.copyBytes ?? 0;
      const availableBytes = this.#sizes?.availableBytes(broker) ?? Number.POSITIVE_INFINITY;
      const growthBytes = this.#growthBytes.get(broker) ?? 0;
      if (neededBytes === 0 || neededBytes + growthBytes <= availableBytes) continue;
      const others = growthBytes > 0 ? `, of which other reassignments need ${megabytes(growthBytes)}` : "";
      const message =
        `The new replica needs ${megabytes(neededBytes)} of disk space, but broker ${broker} has ` +
        `${megabytes(availableBytes)} available${others}. Expand its disk, delete records, or choose another broker.`;
      return { broker, message };
    }
    this.#count(before, before, -1);
    this.#count(before, after, 1);
    return null;
  }

  #count(before: PartitionRow, row: PartitionRow, sign: 1 | -1): void {
    const { sizeBytes = 0, copyBytes = 0 } = this.#sizes?.partition(before) ?? {};
    for (const broker of row.adding.filter((id) => !row.isr.includes(id))) {
      const bytes = mayHaveCopy(before, broker) ? (this.#sizes?.missingBytes(before, broker) ?? 0) : copyBytes;
      addCount(this.#growthBytes, broker, sign * bytes);
    }
    for (const broker of [...row.removing, ...removedBrokersOf(row)])
      addCount(this.#growthBytes, broker, -sign * sizeBytes);
  }
}
