import { type Offset, plusRecords } from "#base/ids.ts";
import type { StoredRecord } from "../../coordination/coordinator-log.ts";
import { batchPositions, isControl, lastOffsetOf } from "../../wire/record-batch.ts";
import { recordsOf } from "../../wire/record-batch-records.ts";
import type { ShareKey } from "../share-state-store.ts";
import { readShareRecord } from "./share-records.ts";
import { type ShareState, updated } from "./share-state.ts";

/** One partition of a topic, as one group reads it. */
export interface KnownShare {
  readonly key: ShareKey;
  readonly state: ShareState;
}

/** Names a key in a map, and finds its partition of `__share_group_state` (`coordinator.ts`). */
export const nameOfShare = ({ group, topicId, partition }: ShareKey): string => `${group}:${topicId}:${partition}`;

/** What one partition of `__share_group_state` says, after all its records. */
export class StoredShares {
  readonly shares = new Map<string, KnownShare>();
  /** The last record of each key that this version cannot read, by key. They stay in the log. */
  readonly unread = new Map<string, StoredRecord>();
  /** Bytes of all batches. */
  sizeBytes = 0;

  /** Applies the records of whole batches. Returns the offset behind the last batch; null when there was none. */
  apply(chunks: readonly Uint8Array[]): Offset | null {
    let next: Offset | null = null;
    for (const chunk of chunks) {
      this.sizeBytes += chunk.length;
      for (const at of batchPositions(chunk)) {
        next = plusRecords(lastOffsetOf(chunk, at), 1);
        if (isControl(chunk, at)) continue;
        for (const { key, value } of recordsOf(chunk, at)) if (key !== null) this.#applyRecord(key, value);
      }
    }
    return next;
  }

  #applyRecord(key: Uint8Array, value: Uint8Array | null): void {
    const record = readShareRecord(key, value);
    if (record.kind === "unknown") return this.#keepUnread(key, value);
    // A record that this version has written since counts.
    if (this.unread.size > 0) this.unread.delete(keyNameOf(key));
    const name = nameOfShare(record.key);
    const known = this.shares.get(name)?.state ?? null;
    const state = record.kind === "snapshot" ? record.state : updated(known, record.update);
    if (state === null) this.shares.delete(name);
    else this.shares.set(name, { key: record.key, state });
  }

  #keepUnread(key: Uint8Array, value: Uint8Array | null): void {
    // The bytes lie in the log's memory, which is used again.
    if (value === null) this.unread.delete(keyNameOf(key));
    else this.unread.set(keyNameOf(key), { key: new Uint8Array(key), value: new Uint8Array(value) });
  }
}

const keyNameOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");
