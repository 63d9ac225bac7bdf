import { CoalescedTask } from "#base/coalesced-task.ts";
import { type Disk, replaceFile } from "#ports/disk.ts";
import type { Owner } from "./directory-record.ts";
import { encodeMetaProperties, META_NAME } from "./meta-properties.ts";

/** Writes `meta.properties`, one write at a time. */
export class MetaFile {
  readonly #disk: Disk;
  readonly #owner: () => Owner;
  readonly #saves = new CoalescedTask(() => this.#write());
  #hasGuard: boolean;

  constructor(disk: Disk, { owner, hasGuard }: { owner: () => Owner; hasGuard: boolean }) {
    this.#disk = disk;
    this.#owner = owner;
    this.#hasGuard = hasGuard;
  }

  /** See `hasGuard` in meta-properties.ts. The next save removes the guard. */
  get hasGuard(): boolean {
    return this.#hasGuard;
  }

  save(): Promise<void> {
    return this.#saves.run();
  }

  async #write(): Promise<void> {
    await replaceFile(this.#disk, META_NAME, encodeMetaProperties(this.#owner()));
    this.#hasGuard = false;
  }
}
