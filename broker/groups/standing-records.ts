import { CompactMap } from "#base/compact-map.ts";
import { type Offset, plusRecords } from "#base/ids.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import type { StandingRecord } from "../coordination/log-rewrite.ts";
import { RECORD_BYTES } from "./group-memory.ts";

/** Bytes are kept as Latin-1 strings: a typed array takes 200 bytes more, and keeps alive the buffer that it views. */
interface Placed {
  readonly value: string;
  readonly place: Offset;
}

/**
 * The last record of each key that tells of one group, apart from its offsets. They are kept as they stand in the log:
 * whoever rewrites it, or deletes the group, need not know what they say.
 */
export class StandingRecords {
  /** Committed, without those that delete. By the key's bytes. */
  readonly #records = new CompactMap<string, Placed>();
  /** Records that are in the log and not committed: how many there are of a key. */
  readonly #pending = new CompactMap<string, number>();
  /** Keys of records that stand in the log and do not count. By their bytes. */
  readonly #outdated = new CompactMap<string, true>();
  #lastKey: string | null = null;
  /** Of the committed records. */
  memoryBytes = 0;

  /** Key of the last committed record, also of one that deletes. */
  get lastKey(): Uint8Array | null {
    return this.#lastKey === null ? null : bytesOf(this.#lastKey);
  }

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
    return Array.from(this.#records, ([name, { value }]) => ({ key: bytesOf(name), value: bytesOf(value) }));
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
      this.#pending.set(name, (this.#pending.get(name) ?? 0) + 1);
    }
  }

  /** The records are committed, the first one at `place`. To be called in the order of the log. */
  committed(records: readonly StoredRecord[], place: Offset): void {
    records.forEach((record, at) => {
      const name = nameOf(record.key);
      const count = this.#pending.get(name) ?? 0;
      if (count > 1) this.#pending.set(name, count - 1);
      else this.#pending.delete(name);
      this.put(record, plusRecords(place, at));
    });
  }

  /** A committed record was read. */
  put(record: StoredRecord, place: Offset): void {
    const name = nameOf(record.key);
    this.#lastKey = name;
    this.#outdated.delete(name);
    this.#set(name, record.value === null ? null : { value: nameOf(record.value), place });
  }

  #set(name: string, placed: Placed | null): void {
    this.memoryBytes += memoryOf(name, placed) - memoryOf(name, this.#records.get(name) ?? null);
    if (placed === null) this.#records.delete(name);
    else this.#records.set(name, placed);
  }

  /** Matching records do not count. They are not written again, and `deletions` names them. */
  disregard(matches: (key: Uint8Array) => boolean): void {
    for (const name of this.#records.keys()) {
      if (!matches(bytesOf(name))) continue;
      this.#set(name, null);
      this.#outdated.set(name, true);
    }
  }

  /** The records that can be written again. One behind which a newer one stands is left out: its copy would win. */
  *movable(): Generator<StandingRecord> {
    for (const [name, { value }] of this.#records) {
      if (this.#pending.has(name)) continue;
      yield { key: bytesOf(name), value: bytesOf(value), onMoved: (place) => this.#set(name, { value, place }) };
    }
  }

  /** Records that delete everything that stands, or will stand. */
  deletions(): StoredRecord[] {
    const names = new Set([...this.#outdated.keys(), ...this.#records.keys(), ...this.#pending.keys()]);
    return Array.from(names, (name) => ({ key: bytesOf(name), value: null }));
  }
}

const nameOf = ({ buffer, byteOffset, length }: Uint8Array): string =>
  Buffer.from(buffer, byteOffset, length).toString("latin1");

/** In a buffer of its own: what is read from it may keep views on it. */
function bytesOf(text: string): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(text.length);
  bytes.write(text, "latin1");
  return bytes;
}

const memoryOf = (name: string, placed: Placed | null): number =>
  placed === null ? 0 : RECORD_BYTES + name.length + placed.value.length;
