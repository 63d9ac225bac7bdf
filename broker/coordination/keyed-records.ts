import { type Offset, plusRecords } from "#base/ids.ts";
import { batchPositions, isControl, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import type { StoredRecord } from "./coordinator-log.ts";

/** The state that results from replaying the keyed records of a coordinator's partition. */
export abstract class KeyedRecords {
  /** The size of all batches that were applied. */
  sizeBytes = 0;
  /** The memory of the state so far. */
  abstract readonly memoryBytes: number;
  /** The last record of each key that this version cannot read. These records must stay in the log. */
  readonly unread = new Map<string, StoredRecord>();

  /** Applies the records of whole batches. Returns the offset after the last batch, or null if there was no batch. */
  apply(chunks: readonly Uint8Array[]): Offset | null {
    let next: Offset | null = null;
    for (const chunk of chunks) {
      this.sizeBytes += chunk.length;
      for (const at of batchPositions(chunk)) {
        next = plusRecords(lastOffsetOf(chunk, at), 1);
        if (isControl(chunk, at)) continue;
        for (const { key, value } of recordsOf(chunk, at)) if (key !== null) this.#replay(key, value);
      }
    }
    return next;
  }

  /** Returns false if this version cannot read the record. */
  protected abstract applyRecord(key: Uint8Array, value: Uint8Array | null): boolean;

  #replay(key: Uint8Array, value: Uint8Array | null): void {
    if (this.applyRecord(key, value) || value === null) {
      // A readable record or a tombstone supersedes an unreadable record.
      if (this.unread.size > 0) this.unread.delete(nameOf(key));
    } else {
      // The bytes are copied because the log reuses its buffers.
      this.unread.set(nameOf(key), { key: new Uint8Array(key), value: new Uint8Array(value) });
    }
  }
}

const nameOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");
