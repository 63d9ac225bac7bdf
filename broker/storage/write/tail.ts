import { assert } from "#base/assert.ts";
import { type Offset, plusRecords } from "#base/ids.ts";
import { NO_BYTES } from "#base/empty.ts";
import { Lease, leaseOf, type Slab, slabBytesMinOf } from "#base/slab-pool.ts";
import { lastOffsetOf, sizeBytesOf } from "#protocol/records/record-batch.ts";
import type { Segment } from "../segment.ts";
import type { Droppable, TailBudget } from "./tail-budget.ts";

/** Default for a log. */
export const TAIL_BYTES_MAX = 4 * 1024 * 1024;

const CHUNK_BYTES_FIRST = 256;
const CHUNK_BYTES_MAX = 128 * 1024;
/** A leader's batch from here on stays in the memory that it came in. */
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

/** Whole batches that stand one behind the other in memory and in one segment. Bytes once put in never change. */
class Chunk implements Droppable {
  bytes: Uint8Array;
  /** Null unless `bytes` is in a slab. */
  lease: Lease | null;
  readonly slab: Slab | undefined;
  length = 0;
  writtenLength = 0;
  isTransient = false;
  readonly segment: Segment;
  /** Where the chunk's bytes begin in the segment. */
  readonly position: number;
  readonly baseOffset: Offset;
  endOffset: Offset;
  readonly capacityBytes: number;
  readonly #tail: Tail;
  /** Some batch boundaries, rising, so that a search walks few headers. */
  readonly #markOffsets: number[];
  readonly #markPositions = [0];

  constructor(tail: Tail, options: { bytes: Uint8Array; segment: Segment; position: number; baseOffset: Offset }) {
    this.#tail = tail;
    this.bytes = options.bytes;
    this.lease = leaseOf(options.bytes);
    this.slab = this.lease?.slab;
    this.capacityBytes = options.bytes.length;
    this.segment = options.segment;
    this.position = options.position;
    this.baseOffset = options.baseOffset;
    this.endOffset = options.baseOffset;
    this.#markOffsets = [options.baseOffset];
  }

  get isWritten(): boolean {
    return this.writtenLength === this.length;
  }

  /** Notes the batch that starts at `length`. */
  note(sizeBytes: number, lastOffset: Offset): void {
    if (this.length - this.#markPositions.at(-1)! >= MARK_BYTES) {
      this.#markOffsets.push(this.endOffset);
      this.#markPositions.push(this.length);
    }
    this.length += sizeBytes;
    this.endOffset = plusRecords(lastOffset, 1);
  }

  /** Position of the batch that holds `target`. */
  positionOf(target: Offset): number {
    let at = this.#markPositions[lastAtMost(this.#markOffsets, target)]!;
    while (lastOffsetOf(this.bytes, at) < target) at += sizeBytesOf(this.bytes, at);
    return at;
  }

  /** End of the whole batches from `from` on that lie below `endOffset` and take at most `bytesMax`. */
  cut(from: number, limits: { endOffset: Offset; bytesMax: number; atLeastOne: boolean }): number {
    const end = limits.endOffset >= this.endOffset ? this.length : this.positionOf(limits.endOffset);
    if (end - from <= limits.bytesMax) return end;
    let at = from;
    const mark = this.#markPositions[lastAtMost(this.#markPositions, from + limits.bytesMax)]!;
    if (mark > at) at = mark;
    if (at === from && limits.atLeastOne) at += sizeBytesOf(this.bytes, at);
    while (at < end && at + sizeBytesOf(this.bytes, at) - from <= limits.bytesMax) at += sizeBytesOf(this.bytes, at);
    return at;
  }

  /** Bytes for a reader; see ReadLimits. Readers without leases share one copy, which replaces the slab. */
  view(start: number, end: number, leases: Lease[] | undefined): Uint8Array {
    if (this.lease === null) return this.bytes.subarray(start, end);
    if (leases !== undefined) leases.push(new Lease(this.lease.slab, this.bytes));
    else if (this.isWritten) this.replaceBytes(new Uint8Array(this.bytes));
    // The disk may be reading the slab.
    else return new Uint8Array(this.bytes.subarray(start, end));
    return this.bytes.subarray(start, end);
  }

  replaceBytes(bytes: Uint8Array): void {
    this.bytes = bytes;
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
  #chunks: Chunk[] = [];
  #bytesMax: number;
  #heldBytes = 0;
  #unwrittenBytes = 0;
  /** Index of the first chunk with something to write. */
  #cursor = 0;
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
    return this.#chunks[0]?.baseOffset ?? null;
  }

  /** What is kept beyond this is dropped once written. */
  setBytesMax(bytesMax: number): void {
    this.#bytesMax = bytesMax;
    this.#trim();
  }

  /** Adds one batch, which the tail may keep as it is from 16 KiB on. `segment.sizeBytes` is where it goes. */
  addOne(batch: Uint8Array, place: { segment: Segment; baseOffset: Offset; lastOffset: Offset }): void {
    this.#take(batch, place, slabBytesMinOf(batch) ?? ADOPT_BYTES_MIN).note(batch.length, place.lastOffset);
  }

  /** Adds batches in one piece of memory, which the tail may keep: `ends` and `lastOffsets` have one entry a batch. */
  add(
    bytes: Uint8Array,
    place: { segment: Segment; baseOffset: Offset; ends: readonly number[]; lastOffsets: readonly Offset[] },
  ): void {
    // A tail that keeps nothing beyond its write gains nothing by a copy.
    const chunk = this.#take(bytes, place, this.#bytesMax === 0 ? 0 : ADOPT_RUN_BYTES_MIN);
    let start = 0;
    for (let index = 0; index < place.ends.length; index++) {
      const end = place.ends[index]!;
      chunk.note(end - start, place.lastOffsets[index]!);
      start = end;
    }
    assert(start === bytes.length, "the batches of a run fill it");
  }

  /** The chunk that holds `bytes` from its `length` on: a common one, or one of their own. */
  #take(bytes: Uint8Array, place: { segment: Segment; baseOffset: Offset }, adoptBytesMin: number): Chunk {
    this.#unwrittenBytes += bytes.length;
    if (bytes.length >= adoptBytesMin) return this.#push(bytes, place, { isOpen: false });
    const chunk = this.#chunkFor(bytes.length, place);
    chunk.bytes.set(bytes, chunk.length);
    return chunk;
  }

  #chunkFor(sizeBytes: number, place: { segment: Segment; baseOffset: Offset }): Chunk {
    const last = this.#chunks.at(-1);
    if (last !== undefined && this.#isOpen && last.segment === place.segment) {
      if (last.length + sizeBytes <= last.bytes.length) return last;
      this.#nextChunkBytes = Math.min(CHUNK_BYTES_MAX, last.bytes.length * 2);
    }
    const capacityBytes = Math.max(this.#nextChunkBytes, sizeBytes);
    return this.#push(this.#budget.allocate(capacityBytes), place, { isOpen: true });
  }

  #push(bytes: Uint8Array, place: { segment: Segment; baseOffset: Offset }, { isOpen }: { isOpen: boolean }): Chunk {
    const { segment, baseOffset } = place;
    assert(baseOffset === (this.#chunks.at(-1)?.endOffset ?? baseOffset), "the batches in memory have no gap");
    const chunk = new Chunk(this, { bytes, segment, position: segment.sizeBytes, baseOffset });
    chunk.isTransient = this.#bytesMax === 0 && !isOpen;
    this.#chunks.push(chunk);
    this.#isOpen = isOpen;
    this.#heldBytes += chunk.capacityBytes;
    this.#trim();
    this.#budget.hold(chunk);
    return chunk;
  }

  /** The next bytes to write, of one segment and about `bytesMax` at most; null when all is written. */
  nextWrite(bytesMax: number): TailWrite | null {
    while (this.#cursor < this.#chunks.length - 1 && this.#chunks[this.#cursor]!.isWritten) this.#cursor++;
    const first = this.#chunks[this.#cursor];
    if (first === undefined || first.isWritten) return null;
    const chunks: Uint8Array[] = [];
    let sizeBytes = 0;
    let endOffset = first.baseOffset;
    for (let index = this.#cursor; index < this.#chunks.length; index++) {
      const chunk = this.#chunks[index]!;
      if (chunk.segment !== first.segment || (sizeBytes > 0 && sizeBytes + chunk.length > bytesMax)) break;
      chunks.push(chunk.bytes.subarray(chunk.writtenLength, chunk.length));
      sizeBytes += chunk.length - chunk.writtenLength;
      endOffset = chunk.endOffset;
    }
    return { segment: first.segment, position: first.position + first.writtenLength, chunks, sizeBytes, endOffset };
  }

  /** Notes that `write` is done. */
  wrote(write: TailWrite): void {
    this.#unwrittenBytes -= write.sizeBytes;
    for (const part of write.chunks) {
      const chunk = this.#chunks[this.#cursor]!;
      chunk.writtenLength += part.length;
      if (chunk.isWritten && this.#cursor < this.#chunks.length - 1) this.#cursor++;
    }
    this.#trim();
  }

  /** See PartitionLog.readTail. */
  read(
    from: Offset,
    options: { endOffset: Offset; maxBytes: number; leases?: Lease[] | undefined },
  ): Uint8Array[] | null {
    if (from >= options.endOffset) return [];
    let index = this.#indexOf(from);
    if (index < 0) return null;
    const views: Uint8Array[] = [];
    let bytesLeft = options.maxBytes;
    let at = this.#chunks[index]!.positionOf(from);
    for (; index < this.#chunks.length; index++, at = 0) {
      const chunk = this.#chunks[index]!;
      if (chunk.baseOffset >= options.endOffset) break;
      const atLeastOne = views.length === 0;
      const end = chunk.cut(at, { endOffset: options.endOffset, bytesMax: bytesLeft, atLeastOne });
      if (end > at) views.push(chunk.view(at, end, options.leases));
      bytesLeft -= end - at;
      if (end < chunk.length) break;
    }
    return views;
  }

  /** Index of the chunk that holds `target`; −1 when it is not in memory. */
  #indexOf(target: Offset): number {
    let low = 0;
    let high = this.#chunks.length - 1;
    if (high >= 0 && target >= this.#chunks[high]!.endOffset) return -1;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      if (this.#chunks[middle]!.baseOffset <= target) low = middle + 1;
      else high = middle - 1;
    }
    return high;
  }

  #trim(): void {
    while (this.#heldBytes > this.#bytesMax) {
      const first = this.#chunks[0];
      if (first === undefined || !this.#dropFirst()) return;
    }
  }

  /** Drops the oldest chunks up to and including `chunk`, as far as they are written. */
  dropThrough(chunk: Chunk): void {
    while (chunk.bytes !== NO_BYTES) if (!this.#dropFirst()) return;
  }

  #dropFirst(): boolean {
    const first = this.#chunks[0]!;
    if (!first.isWritten || first.length === 0) return false;
    this.#chunks.shift();
    if (this.#chunks.length === 0) this.#isOpen = false;
    // Dropped before it was filled, as when thousands of logs share the budget: the next one need not be as large.
    const isMostlyEmpty = this.#chunks.length === 0 && first.length * 2 < first.capacityBytes;
    if (isMostlyEmpty) this.#nextChunkBytes = Math.max(CHUNK_BYTES_FIRST, this.#nextChunkBytes / 2);
    if (this.#cursor > 0) this.#cursor--;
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
    let index = this.#chunks.findLastIndex(({ segment }) => segments.includes(segment));
    for (; index >= 0; index--) assert(this.#dropFirst(), "a segment is fully written before its file is replaced");
  }

  /** Gives back the memory of all that is written. */
  dropWritten(): void {
    if (this.#chunks.length === 0) return;
    while (this.#chunks.length > 0) if (!this.#dropFirst()) return;
    this.#chunks = [];
    this.#nextChunkBytes = CHUNK_BYTES_FIRST;
  }

  /** Forgets everything of a log that has failed. No write may be in flight. */
  discard(): void {
    for (const chunk of this.#chunks) chunk.writtenLength = chunk.length;
    this.#unwrittenBytes = 0;
    this.clear();
  }

  /** Forgets everything; nothing may be waiting to be written. */
  clear(): void {
    assert(this.#unwrittenBytes === 0, "a tail is cleared only when written");
    this.dropWritten();
    assert(this.#chunks.length === 0, "a written chunk can be dropped");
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
