import { CoalescedTask } from "#base/coalesced-task.ts";
import { type Disk, replaceFile } from "#ports/disk.ts";
import type { Owner } from "./directory-record.ts";
import { encodeMetaProperties, META_NAME } from "./meta-properties.ts";

/** Writes `meta.properties`, one write at a time. See `encodeMetaProperties` for the guard. */
export class MetaFile {
  readonly #disk: Disk;
  readonly #owner: () => Owner;
  readonly #saves = new CoalescedTask(() => this.#write());
  #needsGuard: boolean;
  /** Null while a write that changes it is running, or if that write has failed. */
  #hasGuard: boolean | null;

  constructor(disk: Disk, { owner, hasGuard }: { owner: () => Owner; hasGuard: boolean }) {
    this.#disk = disk;
    this.#owner = owner;
    this.#needsGuard = hasGuard;
    this.#hasGuard = hasGuard;
  }

  get mayHaveGuard(): boolean {
    return this.#hasGuard !== false;
  }

  save(): Promise<void> {
    return this.#saves.run();
  }

  /** Writes the file only if that changes it. */
  async setGuard(needsGuard: boolean): Promise<void> {
    this.#needsGuard = needsGuard;
    if (this.#hasGuard !== needsGuard) await this.save();
  }

  async #write(): Promise<void> {
    const isGuarded = this.#needsGuard;
    if (this.#hasGuard !== isGuarded) this.#hasGuard = null;
    await replaceFile(this.#disk, META_NAME, encodeMetaProperties(this.#owner(), { isGuarded }));
    this.#hasGuard = isGuarded;
  }
}
