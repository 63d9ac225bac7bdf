import { backoffMs } from "#base/backoff.ts";
import type { MirrorFailure } from "#contract/mirror.ts";
import { type BatchIdentity, continuationOf } from "./batch-checks.ts";
import type { CopiedTopic } from "./copied-topic.ts";
import { failures } from "./failures.ts";

const BACKOFF = { minMs: 50, maxMs: 2000 };
const NO_RECORDS = new Uint8Array(0);

/** The target's log, as its leader has just described it. */
export interface TargetPosition {
  readonly logStart: number;
  readonly logEnd: number;
  readonly hasOpenTransaction: boolean;
  /** Null if the log is empty, or ends with a placeholder. */
  readonly last: BatchIdentity | null;
  /** The stored `caughtUpAtMs`. */
  readonly caughtUpAtMs: number;
}

export interface Fetched {
  readonly records: Uint8Array | null;
  readonly highWatermark: number;
  readonly logStartOffset: number;
}

/** One partition of an AppendMirrored request. */
export interface Append {
  readonly copy: PartitionCopy;
  readonly appendRound: number;
  readonly expectedLogEnd: number;
  readonly records: Uint8Array;
  /** The log end after the append. */
  readonly end: number;
  /** Unix time at which the fetch was sent. */
  readonly fetchedAtMs: number;
  readonly sourceLogStart: number;
  readonly sourceHighWatermark: number;
}

export interface Suspicion {
  readonly failure: MirrorFailure;
  /** Set if a deposed leader of this epoch could have caused the suspicion. */
  readonly sourceEpoch?: number;
}

/**
 * The progress of one partition. It does no I/O, and times are arguments.
 *
 * After any error of the target, the partition is *located* again: the target's log is the only position that counts.
 * After any error of the source, the last copied batch is compared with the source's before anything is appended.
 */
export class PartitionCopy {
  readonly topic: CopiedTopic;
  readonly partition: number;
  /** The phases in -ing have a request in flight or a fetcher; in the others the partition waits for `retryAtMs`. */
  phase: "unlocated" | "locating" | "located" | "fetching" | "outOfRange" | "listing" | "stopped" = "unlocated";
  /** Responses to the requests of an earlier round are ignored. */
  fetchRound = 0;
  appendRound = 0;
  /** Monotonic time. */
  retryAtMs = 0;
  /** Consecutive errors. */
  errorCount = 0;
  sourceLeader = -1;
  sourceEpoch = -1;
  targetLeader = -1;
  /** Unix time. Every record that the source had then is committed on the target. */
  caughtUpAtMs = 0;

  /** The target's log end once the appends in flight have succeeded. */
  #end = 0;
  #last: BatchIdentity | null = null;
  /** `probeEnd` tells a source that has lost the last batch from one whose high watermark has not reached it yet. */
  #check: "compare" | "probeEnd" | null = null;
  #sourceLogStart = -1;
  #sourceHighWatermark = -1;
  /** Whether the target has records that a missed tombstone or marker would affect. */
  #hasRecords = false;
  /** The partition was caught up at `atMs` once `offset` is committed. */
  #goal: { readonly offset: number; readonly atMs: number } | null = null;
  #suspicion: (Suspicion & { readonly end: number }) | null = null;

  constructor(topic: CopiedTopic, partition: number) {
    this.topic = topic;
    this.partition = partition;
  }

  get fetchOffset(): number {
    if (this.#check === "compare") return this.#last!.lastOffset;
    return Math.max(this.#end, this.#sourceLogStart);
  }

  /** Whether offsets at or above this high watermark of the source have been copied. */
  isAheadOf(highWatermark: number): boolean {
    return highWatermark < this.#end;
  }

  /** The partition continues in `phase` after a backoff. */
  retry(phase: "unlocated" | "located" | "outOfRange", nowMs: number): void {
    this.#enter(phase);
    this.retryAtMs = nowMs + backoffMs(++this.errorCount, BACKOFF);
  }

  #enter(phase: "unlocated" | "located" | "outOfRange" | "stopped"): void {
    if (this.phase === "stopped") return;
    this.phase = phase;
    this.retryAtMs = 0;
    this.fetchRound++;
    if (phase === "unlocated" || phase === "stopped") this.appendRound++;
    if (phase === "located") this.#check = this.#last === null ? null : "compare";
    this.#sourceHighWatermark = -1;
  }

  stop(): void {
    this.#enter("stopped");
  }

  onSourceLeader(leader: number, epoch: number): void {
    // Brokers' metadata may be outdated. Only errors show that the epochs have really started over.
    if (epoch < this.sourceEpoch && this.errorCount === 0) return;
    if (leader === this.sourceLeader && epoch === this.sourceEpoch) return;
    [this.sourceLeader, this.sourceEpoch] = [leader, epoch];
    if (this.phase !== "unlocated" && this.phase !== "locating") this.#enter("located");
  }

  onTargetLeader(leader: number): void {
    if (leader === this.targetLeader) return;
    this.targetLeader = leader;
    this.#enter("unlocated");
  }

  /**
   * A suspicion holds only if the target's log still ends where it arose. Otherwise another process has copied more
   * meanwhile, or the target never stored the records in question.
   * @returns the suspicion that holds, or the offsets that the source has deleted before they were copied.
   */
  onLocated(target: TargetPosition): Suspicion | { readonly from: number; readonly to: number } | null {
    const suspicion = this.#suspicion?.end === target.logEnd ? this.#suspicion : null;
    const isOvertaken = this.#sourceLogStart > target.logEnd;
    this.#suspicion = null;
    this.#goal = null;
    this.#end = target.logEnd;
    this.#last = this.#sourceLogStart >= target.logEnd ? null : target.last;
    this.#hasRecords = !isOvertaken && target.logEnd > target.logStart;
    this.caughtUpAtMs = Math.max(this.caughtUpAtMs, target.caughtUpAtMs);
    this.#enter("located");
    if (suspicion !== null || !isOvertaken) return suspicion;
    if (target.hasOpenTransaction) return { failure: failures.transactionOvertaken(this.#sourceLogStart) };
    return target.logEnd === 0 ? null : { from: target.logEnd, to: this.#sourceLogStart };
  }

  #suspect(suspicion: Suspicion): null {
    this.#suspicion = { ...suspicion, end: this.#end };
    this.#enter("unlocated");
    return null;
  }

  /** @param sent  When the fetch was sent, in Unix time and in monotonic time. */
  onFetched(fetched: Fetched, sent: { readonly atMs: number; readonly monotonicMs: number }): Append | null {
    const { highWatermark, logStartOffset } = fetched;
    const { deleteRetentionMs } = this.topic;
    if (this.#check === "probeEnd") {
      this.retry("located", sent.monotonicMs);
      return null;
    }
    if (!this.#hasRecords) this.caughtUpAtMs = sent.atMs;
    const next = continuationOf(fetched.records ?? NO_RECORDS, {
      end: this.#end,
      expected: this.#check === null ? null : this.#last,
      rejectsGaps: deleteRetentionMs !== null && sent.atMs - this.caughtUpAtMs > deleteRetentionMs,
    });
    if (next !== null && "reason" in next) return this.#suspect({ failure: next });
    if (next === null && this.#check !== null) {
      if (highWatermark < this.#end) this.#probeEnd();
      return null;
    }
    // Retention may pass the records while they are read. Only `onLocated` decides whether offsets can be skipped.
    const copiedEnd = next?.end ?? this.#end;
    if (copiedEnd > 0 && logStartOffset > Math.max(copiedEnd, this.#sourceLogStart)) {
      this.#sourceLogStart = logStartOffset;
      this.#enter("unlocated");
      return null;
    }
    this.#check = null;
    this.#sourceHighWatermark = highWatermark;
    this.#sourceLogStart = logStartOffset;
    this.#last = next?.last ?? this.#last;
    this.#hasRecords ||= next !== null && next.records.length > 0;
    // An empty response proves a gap only if the log is empty: the records may not have fitted into the response.
    const end = next?.end ?? (logStartOffset === highWatermark ? Math.max(this.#end, highWatermark) : this.#end);
    return this.#append({ records: next?.records ?? NO_RECORDS, end, fetchedAtMs: sent.atMs });
  }

  #probeEnd(): void {
    this.#enter("located");
    this.#check = "probeEnd";
  }

  /** For a partition that a fetch response has omitted, because nothing has changed. */
  heartbeat(fetchedAtMs: number): Append | null {
    return this.#append({ records: NO_RECORDS, end: this.#end, fetchedAtMs });
  }

  #append(append: Pick<Append, "records" | "end" | "fetchedAtMs">): Append | null {
    // A high watermark below the copied records is that of a new leader, and says nothing about the lag.
    if (append.end === this.#end && this.#sourceHighWatermark < this.#end) return null;
    const expectedLogEnd = this.#end;
    this.#end = append.end;
    return {
      copy: this,
      appendRound: this.appendRound,
      expectedLogEnd,
      records: append.records,
      end: append.end,
      fetchedAtMs: append.fetchedAtMs,
      sourceLogStart: this.#sourceLogStart,
      sourceHighWatermark: Math.max(this.#sourceHighWatermark, append.end),
    };
  }

  onCommitted({ end, sourceHighWatermark, fetchedAtMs }: Omit<Append, "records">): void {
    this.errorCount = 0;
    if (this.#goal === null || end >= sourceHighWatermark)
      this.#goal = { offset: sourceHighWatermark, atMs: fetchedAtMs };
    if (end < this.#goal.offset) return;
    this.caughtUpAtMs = Math.max(this.caughtUpAtMs, this.#goal.atMs);
    this.#goal = null;
  }

  onOutOfRange(): void {
    this.#enter("outOfRange");
  }

  /** Explains OFFSET_OUT_OF_RANGE with the bounds that the source's leader has listed since. */
  onSourceBounds({ start, end }: { readonly start: number; readonly end: number }, nowMs: number): void {
    const isBelowStart = this.fetchOffset < start;
    this.#sourceLogStart = start;
    if (isBelowStart) this.#enter("unlocated");
    else if (end < this.#end) this.#suspect({ failure: failures.shorter(end), sourceEpoch: this.sourceEpoch });
    else this.retry("located", nowMs);
  }
}
