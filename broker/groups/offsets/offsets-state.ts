import type { Offset } from "#base/ids.ts";
import { CommittedOffsets, type TopicPartition } from "./committed-offsets.ts";
import type { CommittedOffset, OffsetKey } from "../group-records.ts";
import { StagedOffsets, type StagedTransaction } from "./staged-offsets-state.ts";

/**
 * The offsets of all groups of one partition of `__consumer_offsets`, as its log says. A coordinator that reads the log
 * and one that writes it come to the same state: of one key the record with the last place counts, also when a
 * transaction wrote it and ended later than another commit.
 */
export class OffsetsState {
  readonly #committed = new Map<string, CommittedOffsets>();
  readonly staged = new StagedOffsets();

  /** The groups that have offsets, or may come to have some. */
  groups(): Set<string> {
    return new Set([...this.#committed.keys(), ...this.staged.groups()]);
  }

  /** The offsets of a group that count. */
  of(group: string): CommittedOffsets {
    return this.#committed.get(group) ?? NONE;
  }

  /** A record at `place` is committed that belongs to no transaction. To be called in the order of the log. */
  put(key: OffsetKey, value: CommittedOffset | null, place: Offset): void {
    if (value !== null) return this.#set(key, value, place);
    this.staged.deleteBefore(key, place);
    const offsets = this.#committed.get(key.group);
    offsets?.delete(key);
    if (offsets?.isEmpty === true) this.#committed.delete(key.group);
  }

  /** The end of a transaction is committed. Returns the groups for which it had staged offsets. */
  end(transaction: StagedTransaction, { isCommit }: { isCommit: boolean }): Set<string> {
    const staged = this.staged.take(transaction);
    for (const one of isCommit ? staged : []) {
      const standing = this.of(one.group).get(one);
      if (standing === undefined || standing.place < one.value.place) this.#set(one, one.value, one.value.place);
    }
    return new Set(staged.map(({ group }) => group));
  }

  /** False while a transaction has a newer offset: a copy would stand behind it and win. */
  mayMove(group: string, at: TopicPartition, place: Offset): boolean {
    return this.staged.at(group, at).every(({ value }) => value.place < place);
  }

  /** Place of the first record that cannot be moved before a transaction ends; infinity when all can. */
  get heldFrom(): number {
    let first = this.staged.firstPlace;
    for (const staged of this.staged.all()) {
      const standing = this.of(staged.group).get(staged);
      if (standing !== undefined && standing.place < staged.value.place && standing.place < first)
        first = standing.place;
    }
    return first;
  }

  /** Place of the first record that counts or may come to count; infinity without any. */
  get neededFrom(): number {
    let first = this.staged.firstPlace;
    for (const { firstPlace } of this.#committed.values()) if (firstPlace < first) first = firstPlace;
    return first;
  }

  #set(key: OffsetKey, value: CommittedOffset, place: Offset): void {
    const offsets = this.#committed.get(key.group) ?? new CommittedOffsets();
    this.#committed.set(key.group, offsets);
    offsets.set(key, { ...value, place });
  }
}

/** Nothing is ever added to it. */
const NONE = new CommittedOffsets();
