import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError, type TidemarkError } from "#base/errors.ts";
import { lowerOffset, type Offset } from "#base/ids.ts";
import type { Lease } from "#base/slab-pool.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import type { RangeRead } from "../storage/read/log-reader.ts";
import { beginsEmpty, hasTransactional, readRecords, withoutEmptyHead } from "../storage/read/record-read.ts";
import { offsetAfter } from "./batch-walk.ts";
import type { RemoteRead } from "./remote-tier.ts";
import type { AbortedTransaction, ReadOptions, ReadResult } from "./replica-answers.ts";
import type { TopicTraffic } from "./topic-traffic.ts";

/** The current state of the replica that is read. */
interface ReadReplica {
  readonly log: Pick<
    PartitionLog,
    "logStart" | "localStart" | "remote" | "logEnd" | "readTail" | "read" | "reader" | "aborted"
  >;
  /** See RemoteTier. */
  readonly remoteTier: { read(replica: ReadReplica, from: Offset, limits: Bounds): RemoteRead } | null;
  readonly highWatermark: Offset;
  readonly lastStableOffset: Offset;
  readonly permits: { readonly read: boolean };
  readonly isLeading: boolean;
  readonly leadership: { readonly mayBeShort: boolean } | null;
  consumedBytes: number;
  mustAwaitStart(): boolean;
  /** The disk did not return the data that was written. */
  reportUnreadable(error: TidemarkError): void;
}

interface Bounds {
  readonly endOffset: Offset;
  readonly maxBytes: number;
  readonly verify?: boolean | undefined;
  readonly leases?: Lease[] | undefined;
}

const NONE: readonly AbortedTransaction[] = [];

/** Copies, because a follower reuses the memory of records once they are written. */
const copied = (chunks: readonly Uint8Array[]): Uint8Array[] => chunks.map((chunk) => chunk.slice());

/** OFFSET_OUT_OF_RANGE resets a consumer's offset, which would skip the records of a lost first segment. */
export const errorBelowStart = (replica: Pick<ReadReplica, "mustAwaitStart">): number =>
  replica.mustAwaitStart() ? kafkaErrors.OFFSET_NOT_AVAILABLE : kafkaErrors.OFFSET_OUT_OF_RANGE;

/** Reads of one replica. A read that started before a role change or a truncation returns no records. */
export class ReplicaReads {
  readonly #replica: ReadReplica;
  readonly #traffic: TopicTraffic;
  /** As a follower: the leader has confirmed that this log is a prefix of its own, in this leader epoch. */
  #hasMetLeader = false;
  /** Incremented whenever records that are being read may be truncated. */
  #term = 0;

  constructor(replica: ReadReplica, traffic: TopicTraffic) {
    this.#replica = replica;
    this.#traffic = traffic;
  }

  /** The log is a prefix of its leader's: consumers may read from this follower. Returns true if that is a change. */
  metLeader(): boolean {
    const isNews = !this.#hasMetLeader;
    this.#hasMetLeader = true;
    return isNews;
  }

  /** Results of reads may be joined only while this stays the same. */
  get version(): string {
    return `${this.#term}/${this.#replica.log.aborted.version}`;
  }

  /** The size of the batch at which a recent disk read has stopped; 0 if it is unknown. */
  batchBytesAt(offset: Offset): number {
    return this.#replica.log.reader.batchBytesAt(offset);
  }

  /** See LogReader. */
  spansSegments(from: Offset, endOffset: Offset): boolean {
    return this.#replica.log.reader.spansSegments(from, endOffset);
  }

  /** The role changes, or the log is about to be truncated. */
  end(): void {
    this.#term++;
    this.#hasMetLeader = false;
  }

  /**
   * Reads complete batches, starting with the batch that contains `from`; synchronously if they are in memory. Leading
   * batches without records are skipped if a record follows. The result is empty between the bound and the log end.
   * Beyond the log end it is OFFSET_OUT_OF_RANGE, or OFFSET_NOT_AVAILABLE if another replica may have more. It is
   * KAFKA_STORAGE_ERROR if the disk does not return the data that was written. Reads up to "stable" also list the
   * aborted transactions among the batches.
   *
   * Below the local log start the records come from the object store. No read waits for the store: the result is empty
   * and pending until they have been downloaded, and KAFKA_STORAGE_ERROR if that failed.
   */
  read(from: Offset, options: ReadOptions): ReadResult | Promise<ReadResult> {
    const { log, highWatermark, permits, isLeading } = this.#replica;
    if (!permits.read || !(isLeading || (options.ofFollower === true && this.#hasMetLeader)))
      return this.#refused(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    if (from < log.logStart) return this.#refused(errorBelowStart(this.#replica));
    if (from > log.logEnd) {
      const isEndKnown = isLeading && this.#replica.leadership?.mayBeShort === false;
      return this.#refused(isEndKnown ? kafkaErrors.OFFSET_OUT_OF_RANGE : kafkaErrors.OFFSET_NOT_AVAILABLE);
    }
    const isStable = options.upTo === "stable";
    const committedEnd = isStable ? this.#replica.lastStableOffset : highWatermark;
    const endOffset = options.upTo === "logEnd" ? log.logEnd : committedEnd;
    if (from >= endOffset) return this.#records([]);
    const { maxBytes, leases } = options;
    if (from < log.localStart) return this.#readRemote(from, { endOffset, maxBytes }, options);
    const chunks = log.readTail(from, { endOffset, maxBytes, leases });
    if (chunks === null && options.acceptsRange === true) {
      const range = log.reader.readRange(from, { endOffset, maxBytes, excludesTransactions: isStable });
      if (range !== null) return this.#range(range);
    }
    const last = isStable ? chunks?.at(-1) : undefined;
    const aborted = last === undefined ? NONE : log.aborted.inMemory(from, () => offsetAfter(last));
    if (chunks === null || aborted === null || beginsEmpty(chunks)) {
      return this.#readDisk(from, { endOffset, maxBytes, verify: options.skipsRecentCrc !== true, leases }, options);
    }
    return this.#records(isLeading ? chunks : copied(chunks), aborted, options);
  }

  /** Records are returned in a promise, because they take memory of their own like those from disk. */
  #readRemote(from: Offset, bounds: Bounds, options: ReadOptions): ReadResult | Promise<ReadResult> {
    // One response never has batches of both tiers.
    if (options.isContinuation === true) return this.#records([]);
    const replica = this.#replica;
    let placeholders: readonly Uint8Array[] = [];
    for (let at = from; ;) {
      const read = replica.remoteTier?.read(replica, at, bounds);
      if (read?.kind !== "records") {
        // The client may skip the placeholders that precede a download, so a long run of them need not fit in memory.
        if (placeholders.length > 0) return this.#records(placeholders, NONE, options);
        return read?.kind === "pending" ? this.#pending() : this.#refused(kafkaErrors.KAFKA_STORAGE_ERROR);
      }
      const chunks = withoutEmptyHead(read.chunks);
      if (chunks.length > 0) {
        const aborted = options.upTo === "stable" ? read.aborted : NONE;
        return Promise.resolve({ ...this.#records(chunks, aborted, options), isRemote: true });
      }
      if (read.chunks.length === 0) return this.#records(placeholders, NONE, options);
      placeholders = read.chunks;
      at = offsetAfter(placeholders.at(-1)!);
      if (at >= bounds.endOffset) return this.#records(placeholders, NONE, options);
      if (at >= replica.log.localStart) return this.read(at, options);
    }
  }

  /** A follower's log for consumer reads. Records that are still in memory are copied; see `copied`. */
  get #copies(): Pick<PartitionLog, "read"> {
    const { log } = this.#replica;
    const read = async (from: Offset, bounds: Bounds): Promise<Uint8Array[]> => {
      const inMemory = log.readTail(from, bounds);
      return inMemory === null ? await log.read(from, bounds) : copied(inMemory);
    };
    return { read };
  }

  async #readDisk(from: Offset, bounds: Bounds, options: ReadOptions): Promise<ReadResult> {
    const term = this.#term;
    const isStable = options.upTo === "stable";
    const { log } = this.#replica;
    const { aborted } = log;
    const { endOffset } = bounds;
    try {
      for (;;) {
        const { version } = aborted;
        const source = this.#replica.isLeading ? this.#replica.log : this.#copies;
        const chunks = await (options.isContinuation ? source.read(from, bounds) : readRecords(source, from, bounds));
        // Only transactional batches need `.txnindex`, which may have to be rebuilt first.
        const last = isStable && hasTransactional(chunks) ? chunks.at(-1) : undefined;
        const found =
          last === undefined ? NONE : await aborted.between(from, lowerOffset(offsetAfter(last), endOffset));
        // The log was closed or truncated during the read: the client looks up the leader again.
        if (term !== this.#term) return this.#refused(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
        // Local retention has removed the segment, perhaps with its aborted transactions.
        if (this.#isRemoteOnly(from)) return await this.read(from, options);
        // Compaction removes aborted records and their index entries, so both must be read from the same version.
        if (!isStable || version === aborted.version) return this.#diskRecords(chunks, found, options);
      }
    } catch (error) {
      if (term !== this.#term) return this.#refused(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
      if (!isTidemarkError(error)) throw error;
      if (this.#isRemoteOnly(from)) return await this.read(from, options);
      // The log has already reported the damage. It is not logged again for each retry of a client.
      if (error.code !== "LOG_CORRUPT") this.#replica.reportUnreadable(error);
      const isInStore = log.remote !== null && from >= log.remote.startOffset && from < log.remote.endOffset;
      if (!isInStore) return this.#refused(kafkaErrors.KAFKA_STORAGE_ERROR);
      return await this.#readRemote(from, bounds, options);
    }
  }

  #isRemoteOnly(offset: Offset): boolean {
    const { localStart, logStart } = this.#replica.log;
    return offset < localStart && localStart > logStart;
  }

  #pending(): ReadResult {
    const { highWatermark, lastStableOffset, log } = this.#replica;
    const { logStart } = log;
    return { kind: "records", chunks: [], aborted: NONE, highWatermark, lastStableOffset, logStart, isPending: true };
  }

  #records(
    chunks: readonly Uint8Array[],
    aborted: readonly AbortedTransaction[] = NONE,
    options?: ReadOptions,
  ): Extract<ReadResult, { kind: "records" }> {
    const { highWatermark, lastStableOffset, log } = this.#replica;
    if (options?.isUncounted !== true) for (const chunk of chunks) this.#count(chunk.length);
    return { kind: "records", chunks, aborted, highWatermark, lastStableOffset, logStart: log.logStart };
  }

  #diskRecords(
    chunks: readonly Uint8Array[],
    aborted: readonly AbortedTransaction[],
    options: ReadOptions,
  ): ReadResult {
    const result = this.#records(chunks, aborted, options);
    if (chunks.length === 0) return result;
    const offset = offsetAfter(chunks.at(-1)!);
    return Object.assign(result, { next: { offset, batchBytes: this.batchBytesAt(offset) } });
  }

  #count(bytes: number): void {
    this.#traffic.bytesOut += bytes;
    this.#replica.consumedBytes += bytes;
  }

  #range({ range, next }: RangeRead): ReadResult {
    const { highWatermark, lastStableOffset, log } = this.#replica;
    const { logStart } = log;
    this.#count(range.length);
    return { kind: "records", chunks: [], range, next, aborted: NONE, highWatermark, lastStableOffset, logStart };
  }

  #refused(errorCode: number): ReadResult {
    const { highWatermark, lastStableOffset, log } = this.#replica;
    return { kind: "refused", errorCode, highWatermark, lastStableOffset, logStart: log.logStart };
  }
}
