import { assert } from "#base/assert.ts";
import { offset } from "#base/ids.ts";
import { batchPositions, leaderEpochOf } from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import { endOf } from "../../storage/testing/log-fixture.ts";

export interface AppendedRecord {
  readonly key: string;
  readonly value: string;
  readonly epoch: number;
  /** As the log has stamped it. */
  readonly batch: Uint8Array;
}

/** What was appended to one log, one record in each batch, and which of it must survive any crash. */
export class PromisedRecords {
  /** By offset. A truncated record is removed. */
  records: (AppendedRecord | undefined)[] = [];
  /** The records below it may have been deleted. */
  keptFrom = 0;
  acknowledgedEnd = 0;
  /** A record below it may have been compacted away, if a later one has its key. */
  compactedEnd = 0;

  restartAt(start: number): void {
    this.records = Array.from({ length: start });
    this.keptFrom = start;
    this.acknowledgedEnd = start;
    this.compactedEnd = 0;
  }

  /** The log has every acknowledged record, and no record but the appended ones. */
  async check(log: PartitionLog): Promise<void> {
    const found = await this.checkReadable(log);
    const { folder, logEnd } = log;
    assert(logEnd >= this.acknowledgedEnd, `${folder} ends at ${logEnd}, acknowledged was ${this.acknowledgedEnd}`);
    const laterKeys = new Set<string>();
    for (let at = logEnd - 1; at >= this.keptFrom; at--) {
      const key = this.records[at]?.key ?? "";
      const isCompacted = at < this.compactedEnd && laterKeys.has(key);
      assert(found.has(at) || isCompacted || at >= this.acknowledgedEnd, `${folder} has lost the record at ${at}`);
      if (found.has(at)) laterKeys.add(key);
    }
  }

  /** What the checked log has is the truth from now on. */
  continueWith({ logEnd, localStart }: PartitionLog): void {
    this.records.length = logEnd;
    this.keptFrom = Math.min(logEnd, Math.max(this.keptFrom, localStart));
    this.compactedEnd = Math.min(logEnd, this.compactedEnd);
  }

  /** Every record outside the damaged ranges is the one that was appended there. Resolves to their offsets. */
  async checkReadable(log: PartitionLog): Promise<Set<number>> {
    const found = new Set<number>();
    for (let next = log.localStart; next < log.logEnd;) {
      const from = next;
      const views = await log.read(from, { endOffset: log.logEnd, maxBytes: 1 << 20 }).catch((error: unknown) => {
        if (!log.damage.ranges.some((range) => range.from <= from && from < range.to)) throw error;
        return null;
      });
      next = views === null ? offset(from + 1) : endOf(views.at(-1)!);
      for (const view of views ?? []) this.#compare(view, { folder: log.folder, found });
    }
    return found;
  }

  #compare(view: Uint8Array, { folder, found }: { folder: string; found: Set<number> }): void {
    for (const position of batchPositions(view)) {
      for (const record of recordsOf(view, position)) {
        const expected = this.records[record.offset];
        const value = Buffer.from(record.value ?? []).toString();
        const isEqual = value === expected?.value && leaderEpochOf(view, position) === expected.epoch;
        assert(isEqual, `${folder} has ${value.slice(0, 9)} at ${record.offset}, not ${expected?.value.slice(0, 9)}`);
        found.add(record.offset);
      }
    }
  }
}
