import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { totalmem } from "node:os";
import { Semaphore } from "../base/semaphore.ts";
import { DIRECT_READS_AT_ONCE } from "./thread-pool.ts";

/** Direct reads begin and end at multiples of this, in the file and in memory. */
const ALIGN_BYTES = 4096;
/** Smaller reads need the kernel to read ahead. */
const READ_BYTES_MIN = 128 * 1024;
export const DIRECT_BYTES_MAX = 1024 * 1024;
/** Old records may fill this part of the memory in each period. Several readers of a small backlog thus share it. */
const CACHED_PART = 4;
const PERIOD_MS = 600_000;

interface BacklogRead {
  readonly sizeBytes: number;
  /** See DiskFile.readBacklog. */
  readonly behindBytes: number;
  readonly nowMs: number;
}

/** What the page cache of this process can grow to: a container's limit, or the machine's memory. */
const memoryOfProcess = (): number => Math.min(totalmem(), process.constrainedMemory() || totalmem());

/** V8 gives a resizable buffer pages of its own, so it is aligned. */
function alignedBlock(): Uint8Array {
  const sizeBytes = DIRECT_BYTES_MAX + ALIGN_BYTES;
  return new Uint8Array(new ArrayBuffer(sizeBytes, { maxByteLength: sizeBytes }));
}

/**
 * Keeps a long backlog from pushing the newest records out of the page cache. `node:fs` has no `posix_fadvise`, so such
 * reads go past the cache by O_DIRECT (docs/adr/0015).
 */
export class BacklogReads {
  readonly #memoryBytes: number;
  readonly #turns = new Semaphore(DIRECT_READS_AT_ONCE);
  readonly #blocks: Uint8Array[] = [];
  #isSupported = process.platform === "linux";
  #periodEndsAtMs = 0;
  #periodBytes = 0;

  constructor(memoryBytes = memoryOfProcess()) {
    this.#memoryBytes = memoryBytes;
  }

  /** Counts a read, and says whether it is to go past the cache. */
  isDirect(read: BacklogRead): boolean {
    const isDirect = this.wouldBeDirect(read);
    if (read.behindBytes >= this.#memoryBytes / 2) this.#periodBytes += read.sizeBytes;
    return isDirect;
  }

  /** Like `isDirect`, without counting the read. */
  wouldBeDirect({ sizeBytes, behindBytes, nowMs }: BacklogRead): boolean {
    if (behindBytes < this.#memoryBytes / 2) return false;
    if (nowMs >= this.#periodEndsAtMs) {
      this.#periodEndsAtMs = nowMs + PERIOD_MS;
      this.#periodBytes = 0;
    }
    const fits = sizeBytes >= READ_BYTES_MIN && sizeBytes <= DIRECT_BYTES_MAX;
    return fits && this.#periodBytes + sizeBytes > this.#memoryBytes / CACHED_PART;
  }

  /**
   * Resolves to the bytes read into `target`. The caller reads the rest in the usual way, and learns of errors there.
   */
  async read(descriptor: number, target: Uint8Array, position: number): Promise<number> {
    if (!this.#isSupported) return 0;
    try {
      return await this.#turns.pass(() => this.#readDirect(descriptor, target, position));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EINVAL") this.#isSupported = false;
      return 0;
    }
  }

  async #readDirect(descriptor: number, target: Uint8Array, position: number): Promise<number> {
    // By its descriptor: another file may have taken its name.
    const file = await open(`/proc/self/fd/${descriptor}`, constants.O_RDONLY | constants.O_DIRECT);
    const block = this.#blocks.pop() ?? alignedBlock();
    try {
      const skipped = position % ALIGN_BYTES;
      const length = Math.ceil((skipped + target.length) / ALIGN_BYTES) * ALIGN_BYTES;
      const { bytesRead } = await file.read(block, 0, length, position - skipped);
      const found = block.subarray(skipped, Math.min(bytesRead, skipped + target.length));
      target.set(found);
      return found.length;
    } finally {
      this.#blocks.push(block);
      await file.close();
    }
  }
}
