import { assert } from "#base/assert.ts";
import { type Offset, plusRecords } from "#base/ids.ts";
import { NO_BYTES } from "#base/empty.ts";
import { Lease, leaseOf, pageBytesOf, type Slab } from "#base/slab-pool.ts";
import { lastOffsetOf, sizeBytesOf } from "#protocol/records/record-batch.ts";
import type { Segment } from "../segment.ts";
import type { Droppable, TailBudget } from "./tail-budget.ts";

/** Default for a log. */
export const TAIL_BYTES_MAX = 4 * 1024 * 1024;

const CHUNK_BYTES_FIRST = 256;
const CHUNK_BYTES_MAX = 128 * 1024;
/** From this size on, a leader's batch outside a slab is not copied. */
const ADOPT_BYTES_MIN = 16 * 1024;
/** The same of what a follower was sent, which always stands in memory of its own. */
const ADOPT_RUN_BYTES_MIN = 4 * 1024;
const MARK_BYTES = 4096;

/** What the writer hands to the disk in one call: bytes of one segment. They are valid until `wrote`. */
export interface TailWrite {
  readonly segment: Segment;
  readonly position: number;
  readonly chunks: readonly Uint8Array[];
  readonly sizeBytes: number;
  readonly endOffset: Offset;
}

/** Consecutive whole batches in one piece of memory and in one segment. Bytes that were added never change. */
class Chunk implements Droppable {
  bytes: Uint8Array;
  /** Null unless `bytes` is in a slab. */
  lease: Lease | null;
  readonly memory: ArrayBufferLike | Slab;
  length = 0;
  writtenLength = 0;
  isTransient = false;
  readonly segment: Segment;
  /** Where the chunk's bytes begin in the segment. */
  readonly position: number;
  readonly baseOffset: Offset;
  endOffset: Offset;
  readonly capacityBytes: number;
  older: Chunk | null = null;
  newer: Chunk | null = null;
  readonly #tail: Tail;
  /** The newest batch, which followers and consumers at the log end ask for. */
  #newestOffset: Offset;
  #newestPosition = 0;
  /** Some batch boundaries, rising, so that a search walks few headers. Null while the chunk is short. */
  #marks: { readonly offsets: number[]; readonly positions: number[] } | null = null;
  #markedPosition = 0;
  /** The last result of `slice`: the writer, the followers and the consumers usually ask for the same bytes. */
  #slice: Uint8Array = NO_BYTES;
  #sliceStart = 0;

  constructor(tail: Tail, options: { bytes: Uint8Array; segment: Segment }) {
    const { bytes, segment } = options;
    this.#tail = tail;
    this.bytes = bytes;
    this.lease = leaseOf(bytes);
    this.memory = this.lease?.slab ?? bytes.buffer;
    this.capacityBytes = bytes.length;
    this.segment = segment;
    this.position = segment.sizeBytes;
    this.baseOffset = segment.endOffset;
    this.endOffset = segment.endOffset;
    this.#newestOffset = segment.endOffset;
  }

  get isWritten(): boolean {
    return this.writtenLength === this.length;
  }

  /** Notes the batches that `bytes` holds from `length` up to `end`. */
  extendTo(end: number): void {
    while (this.length < end) {
      const at = this.length;
      if (at - this.#markedPosition >= MARK_BYTES) this.#mark();
      this.#newestOffset = this.endOffset;
      this.#newestPosition = at;
      this.length += sizeBytesOf(this.bytes, at);
      this.endOffset = plusRecords(lastOffsetOf(this.bytes, at), 1);
    }
    assert(this.length === end, "a tail holds whole batches");
  }

  #mark(): void {
    this.#marks ??= { offsets: [this.baseOffset], positions: [0] };
    this.#marks.offsets.push(this.endOffset);
    this.#marks.positions.push(this.length);
    this.#markedPosition = this.length;
  }

  /** Position of the batch that holds `target`. */
  positionOf(target: Offset): number {
    if (target >= this.#newestOffset) return this.#newestPosition;
    const marks = this.#marks;
    let at = marks === null ? 0 : marks.positions[lastAtMost(marks.offsets, target)]!;
    while (lastOffsetOf(this.bytes, at) < target) at += sizeBytesOf(this.bytes, at);
    return at;
  }

  /** End of the whole batches from `from` on that lie below `endOffset` and take at most `bytesMax`. */
  cut(from: number, limits: { endOffset: Offset; bytesMax: number; atLeastOne: boolean }): number {
    const end = limits.endOffset >= this.endOffset ? this.length : this.positionOf(limits.endOffset);
    if (end - from <= limits.bytesMax) return end;
    const positions = this.#marks?.positions ?? [0];
    let at = Math.max(from, positions[lastAtMost(positions, from + limits.bytesMax)]!);
    if (at === from && limits.atLeastOne) at += sizeBytesOf(this.bytes, at);
    while (at < end && at + sizeBytesOf(this.bytes, at) - from <= limits.bytesMax) at += sizeBytesOf(this.bytes, at);
    return at;
  }

  slice(start: number, end: number): Uint8Array {
    if (end - start === this.capacityBytes) return this.bytes;
    if (start !== this.#sliceStart || end - start !== this.#slice.length) {
      this.#slice = this.bytes.subarray(start, end);
      this.#sliceStart = start;
    }
    return this.#slice;
  }

  /** Bytes for a reader; see ReadLimits. Readers without leases share one copy, which replaces the slab. */
  view(start: number, end: number, leases: Lease[] | undefined): Uint8Array {
    if (this.lease === null) return this.slice(start, end);
    if (leases !== undefined) leases.push(new Lease(this.lease.slab, this.bytes));
    else if (this.isWritten) this.replaceBytes(new Uint8Array(this.bytes));
    // The disk may be reading the slab.
    else return new Uint8Array(this.slice(start, end));
    return this.slice(start, end);
  }

  replaceBytes(bytes: Uint8Array): void {
    this.bytes = bytes;
    this.#slice = NO_BYTES;
    this.lease?.release();
    this.lease = null;
  }

  drop(): void {
    this.#tail.dropThrough(this);
  }
}

/**
 * The newest batches of one log, in memory: what still has to be written, and behind it what readers are likely to ask
 * for. Small batches are copied together, so that no slice of 200 bytes pins the 64 KB it came in with and a write has
 * few parts; large ones are kept as they came. A chunk in a slab has a lease until it is dropped.
 */
export class Tail {
  readonly #budget: TailBudget;
  /** The ends of a linked list. Appends, writes and most reads use its newest chunks only. */
  #oldest: Chunk | null = null;
  #newest: Chunk | null = null;
  /** The oldest chunk with something to write. */
  #unwritten: Chunk | null = null;
  #bytesMax: number;
  #heldBytes = 0;
  #unwrittenBytes = 0;
  #nextChunkBytes = CHUNK_BYTES_FIRST;
  #isOpen = false;

  constructor(budget: TailBudget, bytesMax: number) {
    this.#budget = budget;
    this.#bytesMax = bytesMax;
  }

  get unwrittenBytes(): number {
    return this.#unwrittenBytes;
  }

  /** The first offset that is in memory; null when none is. */
  get startOffset(): Offset | null {
    return this.#oldest?.baseOffset ?? null;
  }

  /** What is kept beyond this is dropped once written. */
  setBytesMax(bytesMax: number): void {
    this.#bytesMax = bytesMax;
    this.#trim();
  }

  /** Adds a leader's batch at the end of `segment`. It is copied if under 16 KiB or, in a slab, under one page. */
  addOne(batch: Uint8Array, segment: Segment): void {
    this.#add(batch, segment, pageBytesOf(batch) ?? ADOPT_BYTES_MIN);
  }

  /** Adds whole batches at the end of `segment`. The tail may keep their memory. */
  addRun(bytes: Uint8Array, segment: Segment): void {
    // A tail that keeps nothing beyond its write gains nothing by a copy.
    this.#add(bytes, segment, this.#bytesMax === 0 ? 0 : ADOPT_RUN_BYTES_MIN);
  }

  #add(bytes: Uint8Array, segment: Segment, adoptBytesMin: number): void {
    const isAdopted = bytes.length >= adoptBytesMin;
    const chunk = isAdopted ? this.#push(bytes, segment, { isOpen: false }) : this.#chunkFor(bytes.length, segment);
    // An adopted batch closes the open chunk. Between such batches, large chunks would stay almost empty.
    if (isAdopted) this.#nextChunkBytes = CHUNK_BYTES_FIRST;
    else chunk.bytes.set(bytes, chunk.length);
    chunk.extendTo(chunk.length + bytes.length);
    this.#unwritten ??= chunk;
    this.#unwrittenBytes += bytes.length;
  }

  #chunkFor(sizeBytes: number, segment: Segment): Chunk {
    const last = this.#newest;
    if (last !== null && this.#isOpen && last.segment === segment) {
      if (last.length + sizeBytes <= last.capacityBytes) return last;
      this.#nextChunkBytes = Math.min(CHUNK_BYTES_MAX, last.capacityBytes * 2);
    }
    const capacityBytes = Math.max(this.#nextChunkBytes, sizeBytes);
    return this.#push(this.#budget.allocate(capacityBytes), segment, { isOpen: true });
  }

  #push(bytes: Uint8Array, segment: Segment, { isOpen }: { isOpen: boolean }): Chunk {
    const older = this.#newest;
    assert(older === null || older.endOffset === segment.endOffset, "the batches in memory have no gap");
    const chunk = new Chunk(this, { bytes, segment });
    chunk.isTransient = this.#bytesMax === 0 && !isOpen;
    chunk.older = older;
    if (older === null) this.#oldest = chunk;
    else older.newer = chunk;
    this.#newest = chunk;
    this.#isOpen = isOpen;
    this.#heldBytes += chunk.capacityBytes;
    this.#trim();
    this.#budget.hold(chunk);
    return chunk;
  }

  /** The next bytes to write, of one segment and about `bytesMax` at most; null when all is written. */
  nextWrite(bytesMax: number): TailWrite | null {
    const first = this.#unwritten;
    if (first === null) return null;
    const { segment, writtenLength } = first;
    const chunks = [first.slice(writtenLength, first.length)];
    let sizeBytes = first.length - writtenLength;
    let { endOffset } = first;
    for (let chunk = first.newer; chunk !== null; chunk = chunk.newer) {
      if (chunk.segment !== segment || sizeBytes + chunk.length > bytesMax) break;
      chunks.push(chunk.slice(0, chunk.length));
      sizeBytes += chunk.length;
      endOffset = chunk.endOffset;
    }
    return { segment, position: first.position + writtenLength, chunks, sizeBytes, endOffset };
  }

  /** Notes that `write` is done. */
  wrote(write: TailWrite): void {
    this.#unwrittenBytes -= write.sizeBytes;
    for (const part of write.chunks) {
      const chunk = this.#unwritten!;
      chunk.writtenLength += part.length;
      if (chunk.isWritten) this.#unwritten = chunk.newer;
    }
    this.#trim();
  }

  /** See PartitionLog.readTail. */
  read(
    from: Offset,
    { endOffset, maxBytes, leases }: { endOffset: Offset; maxBytes: number; leases?: Lease[] | undefined },
  ): Uint8Array[] | null {
    if (from >= endOffset) return [];
    const first = this.#chunkHolding(from);
    if (first === null) return null;
    const start = first.positionOf(from);
    let end = first.cut(start, { endOffset, bytesMax: maxBytes, atLeastOne: true });
    if (end === start) return [];
    const views = [first.view(start, end, leases)];
    let bytesLeft = maxBytes - (end - start);
    for (let chunk = first; end === chunk.length && chunk.endOffset < endOffset && chunk.newer !== null;) {
      chunk = chunk.newer;
      end = chunk.cut(0, { endOffset, bytesMax: bytesLeft, atLeastOne: false });
      if (end > 0) views.push(chunk.view(0, end, leases));
      bytesLeft -= end;
    }
    return views;
  }

  /** Null when `target` is not in memory. */
  #chunkHolding(target: Offset): Chunk | null {
    let chunk = this.#newest;
    if (chunk === null || target >= chunk.endOffset) return null;
    if (target < chunk.baseOffset && target < this.#oldest!.baseOffset) return null;
    while (target < chunk.baseOffset) chunk = chunk.older!;
    return chunk;
  }

  #trim(): void {
    while (this.#heldBytes > this.#bytesMax) if (!this.#dropOldest()) return;
  }

  /** Drops the oldest chunks up to and including `chunk`, as far as they are written. */
  dropThrough(chunk: Chunk): void {
    while (chunk.bytes !== NO_BYTES) if (!this.#dropOldest()) return;
  }

  #dropOldest(): boolean {
    const first = this.#oldest;
    if (first === null || !first.isWritten || first.length === 0) return false;
    const { newer } = first;
    this.#oldest = newer;
    // A dropped chunk in V8's old generation must not keep the others alive.
    first.newer = null;
    if (newer !== null) newer.older = null;
    else {
      this.#newest = null;
      // Dropped before it was filled, as when thousands of logs share the budget: the next one need not be as large.
      const isMostlyEmpty = first.length * 2 < first.capacityBytes;
      if (isMostlyEmpty) this.#nextChunkBytes = Math.max(CHUNK_BYTES_FIRST, this.#nextChunkBytes / 2);
    }
    this.#heldBytes -= first.capacityBytes;
    this.#budget.release(first);
    first.replaceBytes(NO_BYTES);
    return true;
  }

  /**
   * Forgets the batches in or before segments that compaction has replaced: readers would get records that are gone.
   * All of them are written.
   */
  forget(segments: readonly Segment[]): void {
    let last = this.#newest;
    while (last !== null && !segments.includes(last.segment)) last = last.older;
    if (last === null) return;
    this.dropThrough(last);
    assert(last.bytes === NO_BYTES, "a segment is fully written before its file is replaced");
  }

  /** Gives back the memory of all that is written. */
  dropWritten(): void {
    if (this.#oldest === null) return;
    while (this.#oldest !== null) if (!this.#dropOldest()) return;
    this.#nextChunkBytes = CHUNK_BYTES_FIRST;
  }

  /** Forgets everything of a log that has failed. No write may be in flight. */
  discard(): void {
    for (let chunk = this.#unwritten; chunk !== null; chunk = chunk.newer) chunk.writtenLength = chunk.length;
    this.#unwritten = null;
    this.#unwrittenBytes = 0;
    this.clear();
  }

  /** Forgets everything; nothing may be waiting to be written. */
  clear(): void {
    assert(this.#unwrittenBytes === 0, "a tail is cleared only when written");
    this.dropWritten();
    assert(this.#oldest === null, "a written chunk can be dropped");
  }
}

/** Index of the last of the rising `values` that is ≤ `target`; at least 0. */
function lastAtMost(values: readonly number[], target: number): number {
  let low = 1;
  let high = values.length - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    if (values[middle]! <= target) low = middle + 1;
    else high = middle - 1;
  }
  return low - 1;
}
