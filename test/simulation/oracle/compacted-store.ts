import { isTooYoung, placeOf, whyTooEarly, type WrittenRecord } from "./compacted-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { standingOf } from "./outcomes.ts";
import { GONE } from "./record-names.ts";
import type { MirroredManifest, RemoteBatch } from "./remote-records.ts";

/*
 * Invariant 21 for compacted topics. The store may lack a record if it has the offset of a later one of its key. It may
 * lack the last record of a key if that is an expired tombstone, and no earlier record of the key is left.
 */

interface StoredRecord extends WrittenRecord {
  readonly isGone: boolean;
}

export class CompactedStore {
  readonly #facts: Facts;
  /** By partition and place: the last batch with a delete horizon in which the store had a record. */
  readonly #stamped = new Map<string, RemoteBatch>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /** Any manifest may be read, even one that is never confirmed. */
  check(partition: PartitionFacts, { manifest, batches }: MirroredManifest): void {
    const facts = this.#facts;
    const byKey = new Map<string, StoredRecord[]>();
    for (const record of this.#recordsOf(partition, batches)) {
      const { offset, leaderEpoch, id, isGone } = record;
      const content = facts.contents.record(id);
      const standing = standingOf(partition, leaderEpoch, offset);
      if (isGone && partition.goneIn[offset] === undefined) {
        partition.goneIn[offset] = leaderEpoch;
        facts.counters.cleanedRemoteRecords++;
        if (offset < manifest.logStart) continue;
        if (standing === "open") this.#fail(partition, offset, "its transaction is open");
        if (standing === "counts" && content !== undefined && isTooYoung(facts, partition, content)) {
          this.#fail(partition, offset, "min.compaction.lag.ms has not passed");
        }
      }
      if (standing !== "counts" || content === undefined || offset < manifest.logStart) continue;
      byKey.set(content.key, [...(byKey.get(content.key) ?? []), record]);
    }
    for (const records of byKey.values()) this.#checkKey(partition, records);
  }

  #checkKey(partition: PartitionFacts, records: readonly StoredRecord[]): void {
    const last = records.at(-1)!;
    if (!last.isGone) return;
    const older = records.find(({ isGone }) => !isGone);
    const place = placeOf(last);
    // A local cleaner removed it before the topic was tiered, and was checked then.
    if (partition.supersededBy.has(place)) return;
    if (older !== undefined) return this.#fail(partition, last.offset, `offset ${older.offset} of its key is left`);
    if (partition.expired.has(place)) return;
    if (this.#facts.contents.record(last.id)?.isTombstone !== true) {
      return this.#fail(partition, last.offset, "it is the last record of its key");
    }
    const batch = this.#stamped.get(`${partition.name}/${place}`);
    const why =
      batch === undefined ? "it had no delete horizon" : whyTooEarly(this.#facts, partition, { ...last, batch });
    if (why !== null) return this.#fail(partition, last.offset, why);
    this.#facts.counters.expiredTombstones++;
    partition.expired.add(place);
  }

  *#recordsOf(partition: PartitionFacts, batches: readonly RemoteBatch[]): Generator<StoredRecord> {
    for (const batch of batches) {
      const { baseOffset, leaderEpoch, ids, deleteHorizonMs } = batch;
      for (const [index, held] of ids.entries()) {
        const offset = baseOffset + index;
        const isGone = held === GONE;
        const id = isGone ? partition.written.idAt(leaderEpoch, offset) : held;
        if (!isGone && deleteHorizonMs !== null) {
          this.#stamped.set(`${partition.name}/${placeOf({ leaderEpoch, offset })}`, batch);
        }
        if (id !== undefined) yield { offset, leaderEpoch, id, isGone };
      }
    }
  }

  #fail(partition: PartitionFacts, offset: number, why: string): void {
    this.#facts.fail(21, `${partition.name}: the store lacks the record at offset ${offset}, but ${why}`);
  }
}
