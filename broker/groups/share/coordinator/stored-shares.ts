import { flatText } from "../../../client-state/flat-text.ts";
import { stringBytes } from "../../../client-state/state-kinds.ts";
import { KeyedRecords } from "../../../coordination/keyed-records.ts";
import type { ShareKey } from "../delivery/share-state-store.ts";
import { readShareRecord } from "./share-records.ts";
import { type ShareState, updated } from "./share-state.ts";

/** The state of one share group in one partition. */
export interface KnownShare {
  readonly key: ShareKey;
  readonly state: ShareState;
}

/** A share key as a string, for use in maps. */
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

/** The states that result from replaying one partition of `__share_group_state`. */
export class StoredShares extends KeyedRecords {
  readonly shares = new KnownShares();

  override get memoryBytes(): number {
    return this.shares.memoryBytes;
  }

  protected override applyRecord(key: Uint8Array, value: Uint8Array | null): boolean {
    const record = readShareRecord(key, value);
    if (record.kind === "unknown") return false;
    const name = nameOfShare(record.key);
    const known = this.shares.get(name);
    const state = record.kind === "snapshot" ? record.state : updated(known, record.update);
    this.shares.set(name, record.key, state);
    return true;
  }
}
