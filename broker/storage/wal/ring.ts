import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { DONE } from "#base/empty.ts";
import type { WaitMeter } from "#base/wait-meter.ts";
import type { Disk, DiskFile } from "#ports/disk.ts";
import type { SyncDelays } from "../write/sync-delays.ts";
import { BLOCK_BYTES, CommitBuilder, type SegmentWrite, walFileName } from "./commit-format.ts";
import { CommitQueue, type RingPlace, type RingWriter, type SealedCommit } from "./commit-queue.ts";
import type { WalLimits } from "./wal-limits.ts";
import type { WalFile, WalListing } from "./wal-listing.ts";

/** The ring relieves the queue of fsyncs, so it must not wait in it. */
const URGENT = { isUrgent: true };

let sharedZeros = new Uint8Array(0);

/** Shared by all rings, and never changed. */
function zeros(sizeBytes: number): Uint8Array {
  if (sharedZeros.length < sizeBytes) sharedZeros = new Uint8Array(sizeBytes);
  return sharedZeros.subarray(0, sizeBytes);
}

export interface RingHost {
  readonly clock: Clock;
  readonly diskWaits: WaitMeter;
  readonly syncDelays: SyncDelays;
  readonly listing: WalListing;
  readonly limits: WalLimits;
  onCommitted(commit: { sizeBytes: number; durationMs: number }): void;
  /** The queued entries may wait for long, so their logs must sync their segments. */
  onStalled(): void;
  /** The failed commit may be on disk. No later one is written. */
  onFailure(error: unknown): void;
}

/**
 * Gives the file its size, which recovery verifies, and writes only its start. Writing all of it would take seconds on
 * a volume that is busy already.
 */
export async function createRingFile(disk: Disk, { id, sizeBytes }: WalFile, limits: WalLimits): Promise<DiskFile> {
  const file = await disk.open(walFileName(id), { create: true });
  assert(file !== null, "open with create never returns null");
  try {
    const first = new CommitBuilder(id, BLOCK_BYTES).finish({ sequence: 0, checkpointGeneration: 0 });
    await file.write([...first, zeros(Math.min(limits.prewriteBytes, sizeBytes) - BLOCK_BYTES)], 0);
    if (limits.prewriteBytes < sizeBytes) await file.write([zeros(BLOCK_BYTES)], sizeBytes - BLOCK_BYTES);
    await file.sync(URGENT);
    await disk.syncFolder("");
    return file;
  } catch (error) {
    await file.close();
    throw error;
  }
}

/**
 * Group commit for all logs: one write and fsync is in flight, and what is staged meanwhile goes into the next commits.
 * They also wait while the ring is full. If their logs synced their segments instead, those fsyncs would use up the
 * volume's IOPS, the next burst would be larger still, and the broker would never return to the ring.
 */
export class Ring {
  readonly listed: WalFile;
  readonly #file: DiskFile;
  readonly #host: RingHost;
  /** Without the first block, which identifies the file. */
  readonly #capacityBytes: number;
  readonly #queue: CommitQueue;
  /** The durable checkpoint says that the commits before this place are no longer needed. They may still be queued. */
  #tailBytes = 0;
  #syncedBytes = 0;
  /** The position in the file below which every block was written. No commit lies above it. */
  #prewrittenBytes: number;
  /** Null while no commit is in flight or about to start. Never rejects. */
  #running: Promise<void> | null = null;
  #isStopped = false;
  /** The ring is full, and its reclaiming is stuck or too slow. Ends when space is reused. */
  #isStalled = false;
  /** Null while no commit is in flight. */
  #commitStartMs: number | null = null;
  /** The commit in flight has passed its deadline. Ends with that commit. */
  #isHung = false;
  #nextCommit: PromiseWithResolvers<void> | null = null;
  /** Ends the wait of a commit for room. */
  #onProgress: (() => void) | null = null;
  #onFull: (() => void) | null = null;

  constructor(host: RingHost, { listed, file }: { listed: WalFile; file: DiskFile }) {
    this.#host = host;
    this.listed = listed;
    this.#file = file;
    this.#prewrittenBytes = host.limits.prewriteBytes;
    this.#capacityBytes = listed.sizeBytes - BLOCK_BYTES;
    this.#queue = new CommitQueue({ fileId: listed.id, capacityBytes: this.#capacityBytes, limits: host.limits });
  }

  /** Where the commit that takes entries will start: after every commit that is written or queued. */
  get head(): RingPlace {
    return this.#queue.head;
  }

  /** The end of the last synced commit, counted like a place. */
  get syncedBytes(): number {
    return this.#syncedBytes;
  }

  /** The size of the sealed commits that are not synced yet. */
  get queuedBytes(): number {
    return this.head.bytes - this.#syncedBytes;
  }

  /** From 0 to 1: the part of the ring that cannot be reused yet, with the room that the next commits may need. */
  get fill(): number {
    // A commit that does not fit before the end of the file skips that space.
    const neededBytes = this.head.bytes - this.#tailBytes + 2 * this.#host.limits.commitBytesMax;
    return Math.min(1, neededBytes / this.#capacityBytes);
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get takesEntries(): boolean {
    return !this.#isStopped && !this.#isStalled && !this.#isHung;
  }

  /** Entries arrive faster than the disk takes them. */
  get isCongested(): boolean {
    return this.#queue.sealedCount >= this.#host.limits.congestedCommitsMin && this.takesEntries;
  }

  /** A second copy of a large write would not delay other entries much. */
  get hasShortQueue(): boolean {
    return this.#queue.sealedCount <= this.#host.limits.congestedCommitsMin / 4;
  }

  /** Copies the write into a commit, and returns that commit's sequence number. Null if the ring cannot take it. */
  stage(writer: RingWriter, write: SegmentWrite): number | null {
    if (!this.takesEntries || !this.#queue.add(writer, write)) return null;
    const { sequence } = this.head;
    this.#running ??= this.#run();
    return sequence;
  }

  /** Called regularly, so that a commit needs no timer. A hung commit must not stop logs whose segments are healthy. */
  checkDeadline(nowMs: number): void {
    if (this.#isHung || nowMs - (this.#commitStartMs ?? nowMs) < this.#host.limits.commitWaitMsMax) return;
    this.#isHung = true;
    this.#host.onStalled();
  }

  /** Reclaiming has synced another log. */
  noteProgress(): void {
    this.#onProgress?.();
  }

  /** The segments of all commits before `place` are synced, and the checkpoint says so durably. */
  reuseBefore(place: RingPlace): void {
    assert(place.sequence <= this.listed.firstSequence, "space is reused only after its entries have ended");
    assert(this.#tailBytes <= place.bytes && place.bytes <= this.head.bytes, "the tail moves towards the head");
    this.#tailBytes = place.bytes;
    this.#isStalled = false;
    this.#onProgress?.();
  }

  /** Drops the staged entries. Their logs must sync their segments instead. */
  stop(): void {
    this.#isStopped = true;
    this.#freeIfEnded();
    this.#onProgress?.();
    this.#wake();
  }

  /** Resolves after the next commit, when a commit finds no room, or when the ring stops. */
  nextCommit(): Promise<void> {
    this.#nextCommit ??= Promise.withResolvers();
    return this.#nextCommit.promise;
  }

  /** Resolves when a commit waits for room. Only the latest caller is told. */
  whenFull(): Promise<void> {
    if (this.#queue.sealedCount > 0 && !this.#hasRoomFor(this.#queue.oldest())) return DONE;
    return new Promise((resolve) => (this.#onFull = resolve));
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
    const { clock, diskWaits, syncDelays } = this.#host;
    try {
      do {
        // The writes of this turn of the event loop go along.
        if (this.#queue.sealedCount === 0) await new Promise<void>((resolve) => clock.soon(resolve));
        if (this.#isStopped) break;
        const commit = this.#queue.oldest();
        const [startMs, queuedCommits, isCongested] = [clock.monotonic(), this.#queue.sealedCount, this.isCongested];
        const limitedBeforeMs = syncDelays.limitedMs;
        if (this.#hasRoomFor(commit)) await diskWaits.measure(clock, this.#commit(commit));
        else await this.#awaitRoomFor(commit);
        syncDelays.note({ startMs, endMs: clock.monotonic(), limitedBeforeMs, queuedCommits, isCongested });
      } while (!this.#isStopped && !this.#queue.isEmpty);
    } catch (error) {
      this.stop();
      this.#host.onFailure(error);
    }
    this.#running = null;
    this.#freeIfEnded();
  }

  /** A former member refers to its ring until its log writes again, which may be never. */
  #freeIfEnded(): void {
    if (this.#isStopped && this.#running === null) this.#queue.discard();
  }

  #hasRoomFor({ bytes, sizeBytes }: SealedCommit): boolean {
    return bytes + sizeBytes - this.#tailBytes <= this.#capacityBytes;
  }

  /** Neither a segment whose fsync hangs nor the fsyncs of thousands of members may stop the logs for long. */
  async #awaitRoomFor(commit: SealedCommit): Promise<void> {
    const { clock, limits } = this.#host;
    const deadlineMs = clock.monotonic() + limits.commitWaitMsMax;
    this.#onFull?.();
    while (!this.#isStopped && !this.#hasRoomFor(commit)) {
      await this.#awaitProgress(Math.min(limits.stallMsMax, Math.max(0, deadlineMs - clock.monotonic())));
    }
  }

  async #awaitProgress(waitMsMax: number): Promise<void> {
    const { clock, diskWaits } = this.#host;
    const progress = new Promise<void>((resolve) => (this.#onProgress = resolve));
    this.#wake();
    // No acknowledgement waits for a stalled ring.
    if (this.#isStalled) return await progress;
    const timer = clock.after(waitMsMax, () => {
      this.#isStalled = true;
      this.#onProgress?.();
      this.#host.onStalled();
    });
    await diskWaits.measure(clock, progress);
    timer.cancel();
  }

  /**
   * The first write to a block costs a commit of the file system, which would limit the ring in a burst. So a commit
   * that reaches into the hole also fills the next part of it with zeros.
   */
  async #prewriteFrom(position: number): Promise<void> {
    this.#prewrittenBytes = Math.min(position + this.#host.limits.prewriteBytes, this.listed.sizeBytes);
    if (position < this.#prewrittenBytes) await this.#file.write([zeros(this.#prewrittenBytes - position)], position);
  }

  async #commit(commit: SealedCommit): Promise<void> {
    const { clock, listing } = this.#host;
    const { sequence, batch, sizeBytes, skippedBytes } = commit;
    // A power loss can then tear only the last commit, and leaves no gap.
    assert(sequence === this.listed.lastSequence + 1, "a commit is written only after the previous one is synced");
    assert(this.#hasRoomFor(commit), "a commit overwrites no live entry");
    const chunks = batch.builder.finish({ sequence, checkpointGeneration: listing.checkpointGeneration });
    const position = BLOCK_BYTES + (commit.bytes % this.#capacityBytes);
    const startMs = clock.monotonic();
    this.#commitStartMs = startMs;
    if (position + sizeBytes > this.#prewrittenBytes) await this.#prewriteFrom(position + sizeBytes);
    // Deleted records would otherwise stay at the end of the ring.
    if (skippedBytes > 0) await this.#file.write([zeros(skippedBytes)], this.listed.sizeBytes - skippedBytes);
    if (this.#file.writeNow?.(chunks, position) !== true) await this.#file.write(chunks, position);
    await this.#file.sync(URGENT);
    this.#commitStartMs = null;
    this.#isHung = false;
    this.listed.lastSequence = sequence;
    this.#syncedBytes = commit.bytes + sizeBytes;
    const { writers, endOffsets } = batch;
    // If the entries have ended meanwhile, a truncation may have given their offsets to other records.
    const liveCount = sequence < this.listed.firstSequence ? 0 : writers.length;
    for (let at = 0; at < liveCount; at++) writers[at]!.onCommitted(endOffsets[at]!);
    this.#queue.removeOldest();
    this.#wake();
    this.#host.onCommitted({ sizeBytes, durationMs: clock.monotonic() - startMs });
  }
}
