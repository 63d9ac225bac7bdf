import { TidemarkError } from "#base/errors.ts";
import type { Disk } from "#ports/disk.ts";

/** The free disk space is checked whenever this much has been written. */
const CHECK_BYTES = 1024 * 1024;
const FREE_BYTES_MIN = 4 * 1024 * 1024;

/** Stops the copy of a segment before it fills the disk, because the broker exits if an append finds the disk full. */
export class SpaceGuard {
  readonly #disk: Pick<Disk, "space">;
  readonly #purpose: string;
  #allowedEnd = CHECK_BYTES;

  /** @param purpose  completes "the disk has no space to …" */
  constructor(disk: Pick<Disk, "space">, purpose: string) {
    this.#disk = disk;
    this.#purpose = purpose;
  }

  /** Precedes the write of these positions of the copy. @throws TidemarkError DISK_FULL */
  async require({ from, to }: { from: number; to: number }): Promise<void> {
    if (to <= this.#allowedEnd) return;
    const space = await this.#disk.space?.().catch(() => undefined);
    if (space !== undefined && space.freeBytes < to - from + CHECK_BYTES + FREE_BYTES_MIN) {
      throw new TidemarkError("DISK_FULL", `the disk has no space to ${this.#purpose}; expand the disk`);
    }
    this.#allowedEnd = to + CHECK_BYTES;
  }
}
