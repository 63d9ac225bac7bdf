import { Fifo } from "#base/fifo.ts";
import type { Offset } from "#base/ids.ts";
import { CommitBuilder, type SegmentWrite } from "./commit-format.ts";
import type { WalLimits } from "./wal-limits.ts";

/** A log that writes entries. */
export interface RingWriter {
  readonly id: number;
  readonly encodedName: Uint8Array;
  /** Its entry that ends at this offset is durable, as are its earlier entries. */
  onCommitted(endOffset: Offset): void;
}

/** The start of a commit, counted since the ring was created. */
export interface RingPlace {
  readonly sequence: number;
  readonly bytes: number;
}

/** The entries of one commit, and whom to tell. */
interface Batch {
  readonly builder: CommitBuilder;
  readonly writers: RingWriter[];
  readonly endOffsets: Offset[];
}

/** A commit that takes no more entries. */
export interface SealedCommit extends RingPlace {
  readonly batch: Batch;
  readonly sizeBytes: number;
  /** The space before it, at the end of the file, into which it does not fit. */
  readonly skippedBytes: number;
}

/**
 * The commits of a ring that are not durable yet. The newest one is open, and takes entries. A commit gets its sequence
 * number when it is opened and its place when it is sealed, so `head` counts every commit that waits.
 */
export class CommitQueue {
  readonly #fileId: string;
  readonly #capacityBytes: number;
  readonly #limits: WalLimits;
  /** Oldest first. A commit stays here until it is synced. */
  readonly #sealed = new Fifo<SealedCommit>();
  #open: Batch;
  readonly #spares: Batch[] = [];
  #head: RingPlace = { sequence: 1, bytes: 0 };

  constructor(ring: { fileId: string; capacityBytes: number; limits: WalLimits }) {
    this.#fileId = ring.fileId;
    this.#capacityBytes = ring.capacityBytes;
    this.#limits = ring.limits;
    this.#open = this.#newBatch();
  }

  /** Where the open commit will start. */
  get head(): RingPlace {
    return this.#head;
  }

  get sealedCount(): number {
    return this.#sealed.size;
  }

  get isEmpty(): boolean {
    return this.#sealed.size === 0 && this.#open.builder.isEmpty;
  }

  /** Copies the write into the commit `head.sequence`. False if the queue is full, or no commit could hold it. */
  add(writer: RingWriter, write: SegmentWrite): boolean {
    while (!this.#open.builder.add(writer, write)) {
      if (this.#open.builder.isEmpty || this.#sealed.size >= this.#limits.queuedCommitsMax) return false;
      this.#seal();
    }
    this.#open.writers.push(writer);
    this.#open.endOffsets.push(write.endOffset);
    return true;
  }

  /** The next commit to write. The queue must not be empty. */
  oldest(): SealedCommit {
    if (this.#sealed.size === 0) this.#seal();
    return this.#sealed.first!;
  }

  /** The oldest commit is synced, and its writers know it. */
  removeOldest(): void {
    const { batch } = this.#sealed.shift();
    batch.writers.length = 0;
    batch.endOffsets.length = 0;
    // The memory of a burst is reused while the burst lasts.
    if (this.#sealed.size === 0) this.#spares.length = 0;
    this.#spares.push(batch);
  }

  /** Frees the memory. The queue takes no more entries, and `head` stays. */
  discard(): void {
    this.#sealed.clear();
    this.#spares.length = 0;
    this.#open = this.#newBatch(0);
  }

  #seal(): void {
    const batch = this.#open;
    const { sizeBytes } = batch.builder;
    const { sequence } = this.#head;
    const roomBytes = this.#capacityBytes - (this.#head.bytes % this.#capacityBytes);
    const skippedBytes = sizeBytes > roomBytes ? roomBytes : 0;
    const bytes = this.#head.bytes + skippedBytes;
    this.#sealed.push({ sequence, bytes, batch, sizeBytes, skippedBytes });
    this.#head = { sequence: sequence + 1, bytes: bytes + sizeBytes };
    this.#open = this.#spares.pop() ?? this.#newBatch();
  }

  #newBatch(sizeBytesMax = this.#limits.commitBytesMax): Batch {
    return { builder: new CommitBuilder(this.#fileId, sizeBytesMax), writers: [], endOffsets: [] };
  }
}
