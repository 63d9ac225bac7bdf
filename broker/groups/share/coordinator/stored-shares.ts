import { type Offset, plusRecords } from "#base/ids.ts";
import { flatText } from "../../../client-state/flat-text.ts";
import { stringBytes } from "../../../client-state/state-kinds.ts";
import type { StoredRecord } from "../../../coordination/coordinator-log.ts";
import { batchPositions, isControl, lastOffsetOf } from "../../../wire/records/record-batch.ts";
import { recordsOf } from "../../../wire/records/record-batch-records.ts";
import type { ShareKey } from "../delivery/share-state-store.ts";
import { readShareRecord } from "./share-records.ts";
import { type ShareState, updated } from "./share-state.ts";

/** One partition of a topic, as one group reads it. */
export interface KnownShare {
  readonly key: ShareKey;
  readonly state: ShareState;
}

/** Names a key in a map, and finds its partition of `__share_group_state` (`coordinator.ts`). */
export const nameOfShare = ({ group, topicId, partition }: ShareKey): string => `${group}:${topicId}:${partition}`;

/** An estimate of the memory of one state. */
export const shareBytes = ({ group }: ShareKey, state: ShareState | null): number =>
  state === null ? 0 : 380 + 2 * stringBytes(group) + state.batches.length * 72;

/** The states of one partition of `__share_group_state`, by `nameOfShare`. */
export class KnownShares {
  memoryBytes = 0;
  readonly #shares = new Map<string, KnownShare>();

  get size(): number {
    return this.#shares.size;
  }

  get(name: string): ShareState | null {
    return this.#shares.get(name)?.state ?? null;
  }

  values(): Iterable<KnownShare> {
    return this.#shares.values();
  }

  /** Null deletes the state. */
  set(name: string, key: ShareKey, state: ShareState | null): void {
    const before = this.#shares.get(name);
    this.memoryBytes += shareBytes(key, state) - shareBytes(key, before?.state ?? null);
    if (state === null) this.#shares.delete(name);
    else if (before !== undefined) this.#shares.set(name, { key: before.key, state });
    else {
      const own = { group: flatText(key.group), topicId: flatText(key.topicId), partition: key.partition };
      this.#shares.set(flatText(name), { key: own, state });
    }
  }
}

/** What one partition of `__share_group_state` says, after all its records. */
export class StoredShares {
  readonly shares = new KnownShares();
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
    const known = this.shares.get(name);
    const state = record.kind === "snapshot" ? record.state : updated(known, record.update);
    this.shares.set(name, record.key, state);
  }

  #keepUnread(key: Uint8Array, value: Uint8Array | null): void {
    // The bytes lie in the log's memory, which is used again.
    if (value === null) this.unread.delete(keyNameOf(key));
    else this.unread.set(keyNameOf(key), { key: new Uint8Array(key), value: new Uint8Array(value) });
  }
}

const keyNameOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");
