import { baseOffsetOf } from "#protocol/records/record-batch.ts";
import type { PartitionFetch } from "../../../client/consumer/fetch-request.ts";
import { batchesIn, offsetAfter } from "../../../client/consumer/fetched-records.ts";
import type { OffsetRange } from "../../api/records.ts";
import type { Piece, Step, Window } from "./worker/jobs.ts";

export const PARTITION_BYTES_MAX = 1024 * 1024;
/** A window is planned to fill this share of a fetch. A larger share would often take a second fetch. */
const FILL = 0.85;
const GROWTH = 8;

/** The complete batches of a response that start before `to`. Null if there is no complete batch at all. */
export function extentOf(batches: Uint8Array, to: number): { from: number; next: number; sizeBytes: number } | null {
  let extent: { from: number; next: number; sizeBytes: number } | null = null;
  for (const batch of batchesIn(batches)) {
    const base = baseOffsetOf(batch, 0);
    extent ??= { from: base, next: base, sizeBytes: 0 };
    if (base >= to) return { ...extent, next: base };
    extent.next = offsetAfter(batch);
    extent.sizeBytes += batch.length;
  }
  return extent;
}

/**
 * Reads one range in either direction: plans its fetches, and queues what the workers found until it is its turn.
 *
 * Kafka only fetches forward, so reading backward takes windows of offsets from the end. A window's size follows the
 * bytes per offset seen so far, and not a count of records: compaction and transactions leave offsets without records.
 */
export class PartitionScan {
  readonly partition: number;
  readonly #isBackward: boolean;
  /** The offsets that no worker has scanned. */
  #from: number;
  #to: number;
  /** Scanned, but not yet taken. `#taken` is the offset at which they begin. */
  readonly #steps: Step[] = [];
  #taken = 0;
  #timestampMs: number | null = null;
  #maxBytes: number;
  /** The number of offsets in the next window. */
  #span: number;
  /** A window that is partly fetched. */
  #partial: { from: number; next: number; sizeBytes: number; pieces: Piece[] } | null = null;
  /** The end of a window's start that was too large to keep. Windows end here, so it is fetched only once more. */
  #boundary = 0;
  /** From the last response with batches. */
  #log: { readonly end: number; readonly bytesPerOffset: number } | null = null;

  constructor(range: OffsetRange, first: { isBackward: boolean; span: number; maxBytes: number }) {
    this.partition = range.partition;
    this.#from = Math.min(range.from, range.to);
    this.#to = range.to;
    this.#isBackward = first.isBackward;
    this.#span = first.span;
    this.#maxBytes = first.maxBytes;
  }

  /** The offsets that have not been taken. */
  get remaining(): OffsetRange {
    const range = { partition: this.partition, from: this.#from, to: this.#to };
    if (this.#steps.length === 0) return range;
    return this.#isBackward ? { ...range, to: this.#taken } : { ...range, from: this.#taken };
  }

  get nextStep(): Step | undefined {
    return this.#steps[0];
  }

  get needsFetch(): boolean {
    return this.#steps.length === 0 && this.#from < this.#to;
  }

  /** The time of the next match, or else the time that the scan has reached; null before the first record. */
  get timestampMs(): number | null {
    return this.nextStep?.timestampMs ?? this.#timestampMs;
  }

  get nextFetch(): PartitionFetch {
    return { partition: this.partition, offset: this.#partial?.next ?? this.#windowStart(), maxBytes: this.#maxBytes };
  }

  /** An estimate of the response to `nextFetch`. A small partition ends long before the fetch is full. */
  get expectedBytes(): number {
    const { offset, maxBytes } = this.nextFetch;
    return this.#log === null ? maxBytes : Math.min(maxBytes, (this.#log.end - offset) * this.#log.bytesPerOffset);
  }

  #windowStart(): number {
    if (!this.#isBackward) return this.#from;
    return Math.max(this.#from, this.#to - this.#span, this.#boundary < this.#to ? this.#boundary : 0);
  }

  /**
   * Takes the response to `nextFetch`, and plans a next fetch of at most `nextBytesMax`. Returns a window to scan, or
   * says why there is none yet.
   */
  onResponse(
    piece: Piece & { readonly visibleEnd?: number },
    nextBytesMax = PARTITION_BYTES_MAX,
  ): Window | "partial" | "empty" {
    const { offset } = this.nextFetch;
    // An empty response grows the fetch too, because the next batch may be larger than the fetch.
    this.#maxBytes = Math.min(PARTITION_BYTES_MAX, nextBytesMax, 4 * this.#maxBytes);
    const extent = extentOf(piece.batches, this.#to);
    if (extent === null || extent.next <= offset) return "empty";
    const end = Math.max(piece.visibleEnd ?? 0, this.#to);
    this.#log = { end, bytesPerOffset: extent.sizeBytes / Math.max(1, extent.next - extent.from) };
    const { partition } = this;
    if (!this.#isBackward) return { partition, from: this.#from, to: Math.min(this.#to, extent.next), pieces: [piece] };
    const from = this.#partial?.from ?? Math.max(this.#from, Math.min(offset, extent.from));
    const sizeBytes = (this.#partial?.sizeBytes ?? 0) + extent.sizeBytes;
    const pieces = [...(this.#partial?.pieces ?? []), piece];
    const bytesPerOffset = sizeBytes / (Math.min(this.#to, extent.next) - from);
    this.#partial = null;
    const fittingSpan = Math.max(1, Math.floor((FILL * this.#maxBytes) / bytesPerOffset));
    if (extent.next >= this.#to) {
      this.#span = Math.min(fittingSpan, GROWTH * Math.max(this.#span, this.#to - from));
      return { partition, from, to: this.#to, pieces };
    }
    if (bytesPerOffset * (this.#to - from) <= 2 * this.#maxBytes) {
      // The response's memory goes to a worker with the windows of other partitions.
      const kept = { ...piece, batches: new Uint8Array(piece.batches) };
      this.#partial = { from, next: extent.next, sizeBytes, pieces: pieces.with(-1, kept) };
    } else {
      this.#span = fittingSpan;
      this.#boundary = extent.next;
    }
    return "partial";
  }

  /** The leader has no batch from `nextFetch` to the end of the range. Returns those offsets. */
  skipEmptyEnd(): OffsetRange {
    const skipped = { partition: this.partition, from: this.nextFetch.offset, to: this.#to };
    this.#to = skipped.from;
    this.#partial = null;
    return skipped;
  }

  /** Limits the range to the offsets that the log still has. Returns the ranges that were removed. */
  confineTo(log: { start: number; end: number }): OffsetRange[] {
    const { partition } = this;
    const from = Math.min(this.#to, Math.max(this.#from, log.start));
    const to = Math.max(from, Math.min(this.#to, log.end));
    const removed = [
      { partition, from: this.#from, to: from },
      { partition, from: to, to: this.#to },
    ];
    [this.#from, this.#to, this.#partial] = [from, to, null];
    return removed.filter((range) => range.from < range.to);
  }

  onScanned(steps: readonly Step[]): void {
    if (this.#steps.length === 0) this.#taken = this.#isBackward ? this.#to : this.#from;
    for (const step of steps) this.#steps.push(step);
    const reached = steps.at(-1)?.reached;
    if (reached === undefined) return;
    if (this.#isBackward) this.#to = reached;
    else this.#from = reached;
  }

  takeStep(): Step {
    const step = this.#steps.shift()!;
    this.#taken = step.reached;
    this.#timestampMs = step.timestampMs ?? this.#timestampMs;
    return step;
  }
}
