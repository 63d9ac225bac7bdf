import { NO_ITEMS } from "#base/empty.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { Chunk } from "#base/file-range.ts";
import { NO_OFFSET, type Offset } from "#base/ids.ts";
import { BATCH_HEADER_BYTES } from "#protocol/records/record-batch.ts";
import { offsetAfter } from "../../replication/batch-walk.ts";
import type { HostedReplica } from "../../replication/hosted-replica.ts";
import type { AbortedTransaction, ReadOptions, ReadResult } from "../../replication/replica-answers.ts";
import { isWithoutRecord, sizeOf } from "./fetched-batches.ts";

/** The most that one read of a segment file returns, unless its first batch is larger. */
export const BLOCK_BYTES = 1024 * 1024;

/** The memory budget of a fetch response. Sizes are those of the partition that is being read. */
export interface ReadBudget {
  charge(partitionBytes: number): void;
  isExhaustedAt(partitionBytes: number): boolean;
}

export const isPromise = (result: ReadResult | Promise<ReadResult>): result is Promise<ReadResult> => "then" in result;

/**
 * Collects one partition's records for a fetch from consecutive reads. A disk read ends with its block or segment, and
 * a fetch that waits for min.bytes reads only the records that were committed since its last poll.
 */
export class PartitionRead {
  readonly chunks: Chunk[] = [];
  aborted: readonly AbortedTransaction[] = NO_ITEMS;
  highWatermark = NO_OFFSET;
  lastStableOffset = NO_OFFSET;
  logStart = NO_OFFSET;
  errorCode = 0;
  /** Only another fetch can get the records that follow, so this fetch must not wait for them. */
  isFinal = false;
  readonly #replica: HostedReplica;
  readonly #budget: ReadBudget;
  readonly #version: string;
  readonly #from: Offset;
  #sizeBytes = 0;
  #maxBytes = 0;
  #nextOffset: Offset;
  /** The batch at `#nextOffset` has at least this size. */
  #nextBytes = 0;
  /** Fixed for each poll, so that a fast producer cannot prolong the poll. */
  #endOffset = NO_OFFSET;
  #readsCommitted = false;

  constructor(replica: HostedReplica, from: Offset, budget: ReadBudget) {
    this.#replica = replica;
    this.#budget = budget;
    this.#version = replica.reads.version;
    this.#from = from;
    this.#nextOffset = from;
  }

  /** The partition has more records than were read. */
  get hasMore(): boolean {
    return this.#hasRecords() && this.#nextOffset < this.#endOffset;
  }

  /** The records start in an older segment than the last record that the client may read. */
  get isInOlderSegment(): boolean {
    return this.#hasRecords() && this.#replica.reads.spansSegments(this.#from, this.#endOffset);
  }

  /** The log still has the batches that were read. Placeholders alone are outdated as soon as a batch follows them. */
  get isCurrent(): boolean {
    const replica = this.#replica;
    if (!this.#hasRecords() && this.#nextOffset < this.#readableEnd()) return false;
    return this.#version === replica.reads.version && this.#from >= replica.log.logStart;
  }

  canResume(replica: HostedReplica, { maxBytes }: ReadOptions): boolean {
    return replica === this.#replica && this.isCurrent && maxBytes >= Math.min(this.#sizeBytes, this.#maxBytes);
  }

  /**
   * Reads up to `maxBytes` in total. Returns a promise if it has to wait for the disk.
   * @param first  The read at the fetch offset, started in this turn of the event loop. Null to resume.
   */
  fill(options: ReadOptions, first: ReadResult | Promise<ReadResult> | null): Promise<unknown> | null {
    const replica = this.#replica;
    this.highWatermark = replica.highWatermark;
    this.lastStableOffset = replica.lastStableOffset;
    this.logStart = replica.log.logStart;
    this.#readsCommitted = options.upTo === "stable";
    this.#endOffset = this.#readableEnd();
    this.#maxBytes = options.maxBytes;
    return this.#collect(first ?? this.#readNext(options), options);
  }

  #readableEnd(): Offset {
    return this.#readsCommitted ? this.#replica.lastStableOffset : this.#replica.highWatermark;
  }

  #hasRecords(): boolean {
    return this.#sizeBytes > 0 && !isWithoutRecord(this.chunks);
  }

  #collect(first: ReadResult | Promise<ReadResult> | null, options: ReadOptions): Promise<unknown> | null {
    for (let result = first; result !== null; result = this.#readNext(options)) {
      if (isPromise(result)) {
        // The first batch is read even if it exceeds `maxBytes`.
        const batchBytes = this.#replica.reads.batchBytesAt(this.#nextOffset) || BLOCK_BYTES;
        this.#budget.charge(Math.max(batchBytes, Math.min(this.#maxBytes, this.#sizeBytes + BLOCK_BYTES)));
        return result.then((read) => this.#collect(read, options));
      }
      this.#add(result);
    }
    return null;
  }

  #readNext(options: ReadOptions): ReadResult | Promise<ReadResult> | null {
    const maxBytes = this.#maxBytes - this.#sizeBytes;
    if (this.isFinal || !this.hasMore || maxBytes < Math.max(BATCH_HEADER_BYTES, this.#nextBytes)) return null;
    this.isFinal = this.#budget.isExhaustedAt(this.#sizeBytes);
    return this.isFinal ? null : this.#replica.read(this.#nextOffset, { ...options, maxBytes, isContinuation: true });
  }

  #add(read: ReadResult): void {
    const isFirst = this.#sizeBytes === 0;
    if (read.kind === "refused") {
      // The records before a damaged batch are still served.
      if (isFirst || read.errorCode === kafkaErrors.NOT_LEADER_OR_FOLLOWER) this.errorCode = read.errorCode;
      this.isFinal = true;
      return;
    }
    const sizeBytes = read.range?.length ?? sizeOf(read.chunks);
    // A response's records and aborted transactions must come from one tier, and from one version of the log.
    this.isFinal = read.isRemote === true || (!isFirst && (sizeBytes === 0 || !this.isCurrent));
    if (this.isFinal && !isFirst) return;
    this.highWatermark = read.highWatermark;
    this.lastStableOffset = read.lastStableOffset;
    this.logStart = read.logStart;
    if (!isFirst && this.#sizeBytes + sizeBytes > this.#maxBytes) this.#nextBytes = sizeBytes;
    else if (sizeBytes > 0) this.#append(read, sizeBytes);
  }

  #append({ chunks, range, aborted, next }: Extract<ReadResult, { kind: "records" }>, sizeBytes: number): void {
    for (const chunk of range === undefined ? chunks : [range]) this.chunks.push(chunk);
    this.aborted = union(this.aborted, aborted);
    this.#sizeBytes += sizeBytes;
    this.#nextOffset = next?.offset ?? offsetAfter(chunks.at(-1)!);
    // A read from memory ends early only at a batch that does not fit.
    this.#nextBytes = next?.batchBytes ?? (this.hasMore ? this.#maxBytes - this.#sizeBytes + 1 : 0);
    // A range takes memory too, unless the socket accepts it at once.
    if (next !== undefined || this.isFinal) this.#budget.charge(this.#sizeBytes);
  }
}

/** A transaction that spans two reads is listed by both. */
function union(
  earlier: readonly AbortedTransaction[],
  later: readonly AbortedTransaction[],
): readonly AbortedTransaction[] {
  if (earlier.length === 0 || later.length === 0) return earlier.length === 0 ? later : earlier;
  const all = new Map([...earlier, ...later].map((one) => [`${one.producerId}/${one.firstOffset}`, one]));
  return [...all.values()].sort((a, b) => a.firstOffset - b.firstOffset);
}
