import { assert } from "#base/assert.ts";
import { encodeRecord, readRecord } from "#base/checked-record.ts";
import { type LeaderEpoch, leaderEpoch, NO_EPOCH, type Offset, offset, NO_OFFSET } from "#base/ids.ts";
import type { EpochEnd } from "#base/log-prefix.ts";
import { NO_ITEMS } from "#base/empty.ts";

/** As in OffsetForLeaderEpoch, an unknown end is (−1, −1). */
export type { EpochEnd };

const UNKNOWN_EPOCH_END: EpochEnd = { epoch: NO_EPOCH, endOffset: NO_OFFSET };

const utf8 = new TextDecoder();
const LINE = /^(\d{1,10}) (\d{1,16})$/;
const EPOCH_MAX = 2 ** 31 - 1;
/** Of the copy with a checksum, which holds the text of the checkpoint. */
const CHECKED_FORMAT = 1;

/**
 * Where each leader epoch began in one log: epochs and offsets both rise. No I/O; the owner writes `encode()` to
 * `leader-epoch-checkpoint`. Source: KIP-101, KIP-279.
 */
export class LeaderEpochCache {
  /** Replaced at each change: an array that is pushed to keeps room for sixteen more. */
  #epochs: readonly LeaderEpoch[] = NO_ITEMS;
  #starts: readonly Offset[] = NO_ITEMS;

  /** Incremented at each change. */
  #version = 0;

  /** Reads Kafka's checkpoint format; null when the content is none. */
  static decode(content: Uint8Array): LeaderEpochCache | null {
    return LeaderEpochCache.#parse(utf8.decode(content));
  }

  /** Null if the content is damaged. Bytes of a longer copy that was overwritten may follow. */
  static decodeChecked(content: Uint8Array): LeaderEpochCache | null {
    const record = readRecord(content, 0);
    const isValid = record.kind === "record" && record.number === CHECKED_FORMAT;
    return isValid && typeof record.value === "string" ? LeaderEpochCache.#parse(record.value) : null;
  }

  static #parse(text: string): LeaderEpochCache | null {
    const [version, count, ...lines] = text.trimEnd().split("\n");
    if (version !== "0" || Number(count) !== lines.length) return null;
    const cache = new LeaderEpochCache();
    for (const line of lines) {
      const [, epoch, start] = LINE.exec(line) ?? [];
      if (epoch === undefined || start === undefined) return null;
      if (Number(epoch) > EPOCH_MAX || !Number.isSafeInteger(Number(start))) return null;
      if (Number(epoch) <= cache.latest || Number(start) < (cache.#starts.at(-1) ?? 0)) return null;
      cache.#add(leaderEpoch(Number(epoch)), offset(Number(start)));
    }
    return cache;
  }

  entries(): [epoch: LeaderEpoch, start: Offset][] {
    return this.#epochs.map((epoch, at) => [epoch, this.#starts[at]!]);
  }

  get version(): number {
    return this.#version;
  }

  encode(): Uint8Array {
    return new TextEncoder().encode(this.#text());
  }

  encodeChecked(): Uint8Array {
    return encodeRecord(CHECKED_FORMAT, this.#text());
  }

  #text(): string {
    const lines = this.#epochs.map((epoch, at) => `${epoch} ${this.#starts[at]}`);
    return ["0", String(lines.length), ...lines, ""].join("\n");
  }

  /** The cache as it is now, to compare with later. */
  copy(): LeaderEpochCache {
    const copy = new LeaderEpochCache();
    copy.#epochs = this.#epochs;
    copy.#starts = this.#starts;
    return copy;
  }

  /** A copy with the entries that describe the offsets from `from` to `to`. */
  within({ from, to }: { from: Offset; to: Offset }): LeaderEpochCache {
    const within = this.copy();
    within.truncateFromEnd(to);
    within.truncateFromStart(from);
    return within;
  }

  equals(other: LeaderEpochCache): boolean {
    const isSame = (epoch: LeaderEpoch, at: number): boolean =>
      epoch === other.#epochs[at] && this.#starts[at] === other.#starts[at];
    return this.size === other.size && this.#epochs.every(isSame);
  }

  /** The newest epoch known, also one without a record; −1 when none. */
  get latest(): LeaderEpoch {
    return this.#epochs.at(-1) ?? NO_EPOCH;
  }

  get size(): number {
    return this.#epochs.length;
  }

  /** Notes that `epoch` begins at `start`, if it is newer than any known. True when the cache changed. */
  assign(epoch: LeaderEpoch, start: Offset): boolean {
    if (epoch <= this.latest) return false;
    assert(start >= (this.#starts.at(-1) ?? 0), "a leader epoch does not start below the previous epoch");
    // An epoch in which nothing was written names no record: the newer one takes its place.
    this.truncateFromEnd(start);
    this.#add(epoch, start);
    return true;
  }

  #add(epoch: LeaderEpoch, start: Offset): void {
    assert(epoch > this.latest, "leader epochs rise");
    this.#version++;
    this.#epochs = this.#epochs.toSpliced(this.#epochs.length, 0, epoch);
    this.#starts = this.#starts.toSpliced(this.#starts.length, 0, start);
  }

  /** Keeps the entries in `[from, to)`. True when there were others. */
  #keep({ from = 0, to = this.size }): boolean {
    if (to - from === this.size) return false;
    this.#version++;
    this.#epochs = this.#epochs.slice(from, to);
    this.#starts = this.#starts.slice(from, to);
    return true;
  }

  /** Epoch of the record at `at`; −1 when unknown. */
  epochAt(at: Offset): LeaderEpoch {
    for (let index = this.#epochs.length - 1; index >= 0; index--) {
      if (this.#starts[index]! <= at) return this.#epochs[index]!;
    }
    return NO_EPOCH;
  }

  startOf(epoch: LeaderEpoch): Offset | null {
    const index = this.#epochs.indexOf(epoch);
    return index < 0 ? null : this.#starts[index]!;
  }

  /**
   * The greatest epoch ≤ `epoch` and where it ends. The latest one ends at `logEnd`; an epoch older than all known
   * ends where the first known begins (itself named); one newer than all known is unknown. Source: KIP-279.
   */
  endOffsetFor(epoch: LeaderEpoch, bounds: { logStart: Offset; logEnd: Offset }): EpochEnd {
    if (epoch < 0 || epoch > this.latest) return UNKNOWN_EPOCH_END;
    if (epoch === this.latest) return { epoch, endOffset: bounds.logEnd };
    let index = this.#epochs.length - 1;
    while (index >= 0 && this.#epochs[index]! > epoch) index--;
    const next = this.#starts[index + 1]!;
    const endOffset = next < bounds.logStart ? bounds.logStart : next;
    return { epoch: index < 0 ? epoch : this.#epochs[index]!, endOffset };
  }

  /** Forgets epochs that begin at or above `end`. True when the cache changed. */
  truncateFromEnd(end: Offset): boolean {
    return this.#keep({ to: this.#starts.findLastIndex((start) => start < end) + 1 });
  }

  /** Forgets epochs that end at or below `start`. The one that `start` lies in, or the last, stays. */
  truncateFromStart(start: Offset): boolean {
    let drop = 0;
    while (drop + 1 < this.#starts.length && this.#starts[drop + 1]! <= start) drop++;
    return this.#keep({ from: drop });
  }

  /** Takes the epochs of the offsets below `end` from `older`, as far as the epochs still rise. */
  replaceBelow(end: Offset, older: LeaderEpochCache): void {
    const kept = this.copy();
    kept.truncateFromStart(end);
    const first = kept.#epochs[0] ?? EPOCH_MAX;
    this.clear();
    for (const [epoch, start] of older.entries()) if (start < end && epoch <= first) this.assign(epoch, start);
    for (const [epoch, start] of kept.entries()) this.assign(epoch, start < end ? end : start);
  }

  clear(): void {
    this.#keep({ to: 0 });
  }
}
