import type { Offset } from "#base/ids.ts";
import type { PlacedOffset, TopicPartition } from "./committed-offsets.ts";
import { stagedOffsetBytes } from "../group-memory.ts";
import type { OffsetKey } from "../group-records.ts";

/** An offset that a transaction has written. It takes effect once the transaction is committed. */
export interface StagedOffset extends OffsetKey {
  readonly value: PlacedOffset;
  readonly transaction: StagedTransaction;
}

/** What one transaction has written to a partition of `__consumer_offsets`. */
export interface StagedTransaction {
  /** Log offset of the transaction's first record. */
  readonly first: Offset;
  /** The latest offset for each key. */
  readonly offsets: Set<StagedOffset>;
}

/** The pending offsets that transactions have written to one partition. */
export class StagedOffsets {
  /** Transactions that have no marker in the log, by producer id. */
  readonly #open = new Map<number, StagedTransaction>();
  /** Open transactions, and those whose marker is in the log but not committed, in the order of their first records. */
  readonly #undecided = new Set<StagedTransaction>();
  /** The staged offsets of each partition, by group. Several transactions may have one for the same partition. */
  readonly #groups = new Map<string, Map<string, StagedOffset[]>>();
  memoryBytes = 0;

  /** Log offset of the first record of the oldest transaction; infinity without transactions. */
  get firstPlace(): number {
    for (const { first } of this.#undecided) return first;
    return Number.POSITIVE_INFINITY;
  }

  groups(): string[] {
    return [...this.#groups.keys()];
  }

  hasGroup(group: string): boolean {
    return this.#groups.has(group);
  }

  of(group: string): StagedOffset[] {
    return [...(this.#groups.get(group)?.values() ?? [])].flat();
  }

  /** The offsets that transactions have staged for one partition. */
  at(group: string, at: TopicPartition): readonly StagedOffset[] {
    return this.#groups.get(group)?.get(nameOf(at)) ?? NONE;
  }

  *all(): Generator<StagedOffset> {
    for (const { offsets } of this.#undecided) yield* offsets;
  }

  add(producerId: number, key: OffsetKey, value: PlacedOffset): void {
    const transaction = this.#open.get(producerId) ?? this.#begin(producerId, value.place);
    const before = this.at(key.group, key).find((staged) => staged.transaction === transaction);
    if (before !== undefined) this.#remove(before);
    const staged = { ...key, value, transaction };
    transaction.offsets.add(staged);
    this.memoryBytes += stagedOffsetBytes(key, value);
    const partitions = this.#groups.get(key.group) ?? new Map<string, StagedOffset[]>();
    this.#groups.set(key.group, partitions);
    partitions.set(nameOf(key), [...this.at(key.group, key), staged]);
  }

  /** Applies a tombstone at log offset `place`: removes the values of that key that were staged before it. */
  deleteBefore(key: OffsetKey, place: Offset): void {
    for (const staged of this.at(key.group, key)) if (staged.value.place < place) this.#remove(staged);
  }

  /**
   * The marker of the producer's transaction is in the log. The producer's later writes belong to its next transaction.
   * Null when the transaction has written nothing.
   */
  close(producerId: number): StagedTransaction | null {
    const transaction = this.#open.get(producerId) ?? null;
    this.#open.delete(producerId);
    return transaction;
  }

  /** The marker of a transaction takes effect. Returns the offsets that were still staged. */
  take(transaction: StagedTransaction): StagedOffset[] {
    this.#undecided.delete(transaction);
    const offsets = [...transaction.offsets];
    for (const staged of offsets) this.#remove(staged);
    return offsets;
  }

  #begin(producerId: number, first: Offset): StagedTransaction {
    const transaction = { first, offsets: new Set<StagedOffset>() };
    this.#open.set(producerId, transaction);
    this.#undecided.add(transaction);
    return transaction;
  }

  #remove(staged: StagedOffset): void {
    staged.transaction.offsets.delete(staged);
    this.memoryBytes -= stagedOffsetBytes(staged, staged.value);
    const partitions = this.#groups.get(staged.group)!;
    const others = this.at(staged.group, staged).filter((one) => one !== staged);
    if (others.length > 0) partitions.set(nameOf(staged), others);
    else partitions.delete(nameOf(staged));
    if (partitions.size === 0) this.#groups.delete(staged.group);
  }
}

const NONE: readonly StagedOffset[] = [];
const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;
