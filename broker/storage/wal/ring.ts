import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import type { Offset } from "#base/ids.ts";
import type { WaitMeter } from "#base/wait-meter.ts";
import type { Disk, DiskFile } from "#ports/disk.ts";
import { BLOCK_BYTES, CommitBuilder, type SegmentWrite, walFileName } from "./commit-format.ts";
import type { WalFile, WalListing } from "./wal-listing.ts";

/** Written and synced at a time while a ring is created, so that no commit waits long behind it. */
const PREWRITE_BYTES = 4 * 1024 * 1024;

/** The ring relieves the queue of fsyncs, so it must not wait in it. */
const URGENT = { isUrgent: true };

/** A log that writes entries. */
export interface RingWriter {
  readonly id: number;
  readonly encodedName: Uint8Array;
  /** Its entry that ends at this offset is durable, as are its earlier entries. */
  onCommitted(endOffset: Offset): void;
}

export interface RingHost {
  readonly clock: Clock;
  readonly diskWaits: WaitMeter;
  readonly listing: WalListing;
  onCommitted(commit: { sizeBytes: number; durationMs: number }): void;
  /** The failed commit may be on disk. No later one is written. */
  onFailure(error: unknown): void;
}

/** The start of a commit, counted since the ring was created. */
export interface RingPlace {
  readonly sequence: number;
  readonly bytes: number;
}

/** The entries of one commit, and whom to tell. */
class Batch {
  readonly builder: CommitBuilder;
  readonly writers: RingWriter[] = [];
  readonly endOffsets: Offset[] = [];

  constructor(fileId: string, sizeBytesMax: number) {
    this.builder = new CommitBuilder(fileId, sizeBytesMax);
  }
}

/** Writes every block once: the first write to a block that is only reserved costs a commit of the file system. */
export async function createRingFile(
  disk: Disk,
  { id, sizeBytes }: WalFile,
  isCancelled: () => boolean,
): Promise<DiskFile> {
  const file = await disk.open(walFileName(id), { create: true });
  assert(file !== null, "open with create never returns null");
  try {
    await file.write(new CommitBuilder(id, BLOCK_BYTES).finish({ sequence: 0, checkpointGeneration: 0 }), 0);
    const zeros = new Uint8Array(Math.min(PREWRITE_BYTES, sizeBytes));
    for (let position = BLOCK_BYTES; position < sizeBytes && !isCancelled(); position += zeros.length) {
      await file.write([zeros.subarray(0, sizeBytes - position)], position);
      await file.sync(URGENT);
    }
    await disk.syncFolder("");
    return file;
  } catch (error) {
    await file.close();
    throw error;
  }
}

/** Group commit for all logs: one write and fsync is in flight, and what is staged meanwhile goes into the next. */
export class Ring {
  readonly listed: WalFile;
  readonly #file: DiskFile;
  readonly #host: RingHost;
  readonly #commitBytesMax: number;
  /** Without the first block, which identifies the file. */
  readonly #capacityBytes: number;
  #staged: Batch;
  #spare: Batch;
  /** Where the staged commit will start. */
  #head: RingPlace = { sequence: 1, bytes: 0 };
  /** The durable checkpoint says that the commits before this place are no longer needed. */
  #tailBytes = 0;
  /** Null while no commit is in flight or about to start. Never rejects. */
  #running: Promise<void> | null = null;
  #isStopped = false;
  #nextCommit: PromiseWithResolvers<void> | null = null;

  constructor(host: RingHost, open: { listed: WalFile; file: DiskFile; commitBytesMax: number }) {
    this.#host = host;
    this.listed = open.listed;
    this.#file = open.file;
    this.#commitBytesMax = open.commitBytesMax;
    this.#capacityBytes = open.listed.sizeBytes - BLOCK_BYTES;
    this.#staged = new Batch(open.listed.id, open.commitBytesMax);
    this.#spare = new Batch(open.listed.id, open.commitBytesMax);
  }

  get head(): RingPlace {
    return this.#head;
  }

  /** From 0 to 1: the part of the ring that cannot be reused yet, with the room that the next commit may need. */
  get fill(): number {
    // A commit that does not fit before the end of the file skips that space.
    return Math.min(1, (this.#head.bytes - this.#tailBytes + 2 * this.#commitBytesMax) / this.#capacityBytes);
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Copies the write into the next commit. False if that commit or the ring is full. */
  stage(writer: RingWriter, write: SegmentWrite): boolean {
    const batch = this.#staged;
    if (this.#isStopped || this.fill === 1 || !batch.builder.add(writer, write)) return false;
    batch.writers.push(writer);
    batch.endOffsets.push(write.endOffset);
    this.#running ??= this.#run();
    return true;
  }

  /** The segments of all commits before `place` are synced, and the checkpoint says so durably. */
  reuseBefore(place: RingPlace): void {
    assert(place.sequence <= this.listed.firstSequence, "space is reused only after its entries have ended");
    assert(this.#tailBytes <= place.bytes && place.bytes <= this.#head.bytes, "the tail moves towards the head");
    this.#tailBytes = place.bytes;
  }

  /** Drops the staged entries. Their logs must sync their segments instead. */
  stop(): void {
    this.#isStopped = true;
    this.#wake();
  }

  /** Resolves after the next commit, or when the ring stops. */
  nextCommit(): Promise<void> {
    this.#nextCommit ??= Promise.withResolvers();
    return this.#nextCommit.promise;
  }

  #wake(): void {
    this.#nextCommit?.resolve();
    this.#nextCommit = null;
  }

  async close(): Promise<void> {
    this.stop();
    await this.#running;
    await this.#file.close();
  }

  async #run(): Promise<void> {
    const { clock, diskWaits } = this.#host;
    try {
      do {
        // The writes of this turn of the event loop go along.
        await new Promise<void>((resolve) => clock.soon(resolve));
        if (!this.#isStopped) await diskWaits.measure(clock, this.#commit());
      } while (!this.#isStopped && !this.#staged.builder.isEmpty);
    } catch (error) {
      this.stop();
      this.#host.onFailure(error);
    }
    this.#running = null;
  }

  async #commit(): Promise<void> {
    const { clock, listing } = this.#host;
    const batch = this.#staged;
    [this.#staged, this.#spare] = [this.#spare, batch];
    const { sizeBytes } = batch.builder;
    const { sequence } = this.#head;
    const roomBytes = this.#capacityBytes - (this.#head.bytes % this.#capacityBytes);
    const skippedBytes = sizeBytes > roomBytes ? roomBytes : 0;
    const start = this.#head.bytes + skippedBytes;
    this.#head = { sequence: sequence + 1, bytes: start + sizeBytes };
    assert(this.#head.bytes - this.#tailBytes <= this.#capacityBytes, "a commit overwrites no live entry");
    const chunks = batch.builder.finish({ sequence, checkpointGeneration: listing.checkpointGeneration });
    const position = BLOCK_BYTES + (start % this.#capacityBytes);
    const startMs = clock.monotonic();
    // Deleted records would otherwise stay at the end of the ring.
    if (skippedBytes > 0) await this.#file.write([new Uint8Array(skippedBytes)], this.listed.sizeBytes - skippedBytes);
    if (this.#file.writeNow?.(chunks, position) !== true) await this.#file.write(chunks, position);
    await this.#file.sync(URGENT);
    assert(sequence === this.listed.lastSequence + 1, "commits become durable in order, without a gap");
    this.listed.lastSequence = sequence;
    const { writers, endOffsets } = batch;
    // If the entries have ended meanwhile, a truncation may have given their offsets to other records.
    const liveCount = sequence < this.listed.firstSequence ? 0 : writers.length;
    for (let at = 0; at < liveCount; at++) writers[at]!.onCommitted(endOffsets[at]!);
    writers.length = 0;
    endOffsets.length = 0;
    this.#wake();
    this.#host.onCommitted({ sizeBytes, durationMs: clock.monotonic() - startMs });
  }
}
