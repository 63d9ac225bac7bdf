import { type Offset, plusRecords } from "#base/ids.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import type { StandingRecord } from "../coordination/log-rewrite.ts";

interface Placed {
  readonly record: StoredRecord;
  readonly place: Offset;
}

/**
 * The last record of each key that tells of one group, apart from its offsets. They are kept as they stand in the log:
 * whoever rewrites it, or deletes the group, need not know what they say.
 */
export class StandingRecords {
  /** Committed, without those that delete. By the key's bytes. */
  readonly #records = new Map<string, Placed>();
  /** Records that are in the log and not committed: how many there are of a key. */
  readonly #pending = new Map<string, { readonly key: Uint8Array; count: number }>();
  /** Keys of records that stand in the log and do not count. By their bytes. */
  readonly #outdated = new Map<string, Uint8Array>();
  /** Key of the last committed record, also of one that deletes. */
  lastKey: Uint8Array | null = null;

  /** Nothing is committed, or on its way. */
  get isEmpty(): boolean {
    return this.#records.size === 0 && this.#pending.size === 0;
  }

  /** Whether records that do not count stand in the log. */
  get hasOutdated(): boolean {
    return this.#outdated.size > 0;
  }

  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  /** The committed records. */
  get all(): readonly StoredRecord[] {
    return [...this.#records.values()].map(({ record }) => record);
  }

  /** Place of the first one; infinity without any. */
  get firstPlace(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const { place } of this.#records.values()) if (place < first) first = place;
    return first;
  }

  appended(records: readonly StoredRecord[]): void {
    for (const { key } of records) {
      const name = nameOf(key);
      const pending = this.#pending.get(name);
      if (pending === undefined) this.#pending.set(name, { key, count: 1 });
      else pending.count += 1;
    }
  }

  /** The records are committed, the first one at `place`. To be called in the order of the log. */
  committed(records: readonly StoredRecord[], place: Offset): void {
    records.forEach((record, at) => {
      const name = nameOf(record.key);
      const pending = this.#pending.get(name);
      if (pending !== undefined && --pending.count === 0) this.#pending.delete(name);
      this.put(record, plusRecords(place, at));
    });
  }

  /** A committed record was read. */
  put(record: StoredRecord, place: Offset): void {
    this.lastKey = record.key;
    this.#outdated.delete(nameOf(record.key));
    if (record.value === null) this.#records.delete(nameOf(record.key));
    else this.#records.set(nameOf(record.key), { record, place });
  }

  /** Matching records do not count. They are not written again, and `deletions` names them. */
  disregard(matches: (key: Uint8Array) => boolean): void {
    for (const [name, { record }] of this.#records) {
      if (!matches(record.key)) continue;
      this.#records.delete(name);
      this.#outdated.set(name, record.key);
    }
  }

  /** The records that can be written again. One behind which a newer one stands is left out: its copy would win. */
  *movable(): Generator<StandingRecord> {
    for (const [name, { record }] of this.#records) {
      if (this.#pending.has(name)) continue;
      yield { ...record, onMoved: (place) => this.#records.set(name, { record, place }) };
    }
  }

  /** Records that delete everything that stands, or will stand. */
  deletions(): StoredRecord[] {
    const keys = new Map(this.#outdated);
    for (const [name, { record }] of this.#records) keys.set(name, record.key);
    for (const [name, { key }] of this.#pending) keys.set(name, key);
    return [...keys.values()].map((key) => ({ key, value: null }));
  }
}

const nameOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");
