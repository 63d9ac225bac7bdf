import type { Offset } from "#base/ids.ts";
import type { LogStore, StoredName, StoredPartition } from "../log-store.ts";
import type { RecordKeeper } from "../follower/record-keeper.ts";
import { MemoryLog } from "./memory-log.ts";

/** A data folder that outlives the processes that use it. */
export interface TestStore extends LogStore {
  readonly keeper?: RecordKeeper;
  /** The process died; with `logEnd`, what lies above it is lost, too. */
  crash(options: { logEnd?: number }): void;
  readonly removed: readonly string[];
  readonly aside: readonly string[];
}

/** What a broker's data folder keeps over restarts. */
export class MemoryStore implements TestStore {
  readonly logs = new Map<string, MemoryLog>();
  readonly removed: string[] = [];
  readonly aside: string[] = [];
  readonly highWatermarks = new Map<string, number>();
  readonly names = new Map<string, StoredName>();

  crash(options: { logEnd?: number }): void {
    for (const log of this.logs.values()) log.crash(options.logEnd);
  }

  async recover() {
    return [...this.names.values()].map((one) => this.#stored(one));
  }

  async open(one: StoredName) {
    if (!this.logs.has(key(one))) this.logs.set(key(one), new MemoryLog());
    this.names.set(key(one), one);
    await Promise.resolve();
    return this.#stored(one);
  }

  async markFailed(): Promise<void> {}

  reopen(one: StoredName) {
    return this.open(one);
  }

  async remove(one: StoredName): Promise<void> {
    this.removed.push(key(one));
    this.logs.delete(key(one));
    this.names.delete(key(one));
  }

  unopened(): StoredName[] {
    return [];
  }

  async removeUnopened(): Promise<void> {}

  async setAside(one: StoredName): Promise<void> {
    this.aside.push(key(one));
    this.names.delete(key(one));
  }

  async closeUnused(): Promise<void> {}

  async checkpoint(all: readonly (StoredName & { highWatermark: Offset })[]): Promise<void> {
    for (const one of all) {
      this.highWatermarks.set(key(one), one.highWatermark);
      this.logs.get(key(one))?.checkpoint();
    }
  }

  #stored(one: StoredName): StoredPartition {
    const log = this.logs.get(key(one)) as MemoryLog;
    const highWatermark = (this.highWatermarks.get(key(one)) ?? 0) as Offset;
    return { ...one, log: log.log, highWatermark, isDamaged: false };
  }
}

export const key = (one: StoredName): string => `${one.topic}-${one.partition}`;
