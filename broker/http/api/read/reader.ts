import type { ServerResponse } from "node:http";
import type { Clock } from "#base/clock.ts";
import { sentBytesOf } from "#base/socket-progress.ts";
import type { EpochEndOffset, ReadEpochs } from "#protocol/records/read-epochs.ts";
import type { Meter } from "../../../quotas/meter.ts";
import type { ApiMetrics } from "../api-metrics.ts";
import { isApiError, KAFKA_ERROR, ApiError, topicNotFound, permissionRevoked } from "../api-error.ts";
import type { EncodedRecords } from "./encoded-records.ts";
import type { PartitionFeed, FeedListener, FeedEvent } from "./feed.ts";
import type { FetchPosition } from "./fetches.ts";
import type { ReaderPlace, ReaderStyle } from "./reader-style.ts";

/** The log has lost the records from `to` up to `from`, which the reader or its group had read. */
export interface Truncation {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
}

/** The parameters of a read request. */
export interface ReaderPlan {
  readonly place: ReaderPlace;
  /** For each partition of `place`. */
  readonly epochs: readonly ReadEpochs[];
  /** Those below the group's committed offsets. `place` has already moved back. */
  readonly truncations: readonly Truncation[];
  readonly style: ReaderStyle;
  /** The stream ends after this number of records. */
  readonly limit: number;
  /** The stream ends when it has reached these offsets. Null: it follows the topic. */
  readonly ends: number[] | null;
  readonly group: ReaderGroup | null;
  /** Whether the client still has the permissions with which the stream started. */
  mayGoOn(): boolean;
  /** The client's quota usage. */
  readonly meter: Meter;
}

/** Gets the positions up to which a reader has sent records. It commits them only with `commit=sent`. */
export interface ReaderGroup {
  commitLater(positions: readonly FetchPosition[]): void;
  commitLast(positions: readonly FetchPosition[]): Promise<ApiError | null>;
}

export interface ReaderParts {
  readonly clock: Clock;
  readonly metrics: ApiMetrics;
  /** One feed for each partition that the reader reads. */
  readonly feeds: readonly PartitionFeed[];
  /** The start and end offsets of a partition. */
  boundsOf(partition: number): Promise<{ readonly begin: number; readonly end: number } | ApiError>;
  /** The bytes buffered for a slow client have changed by `bytes`, which may be negative. */
  onHeld(bytes: number): void;
  /** Schedules the reader's `flush` for when the event loop has handled all ready events. */
  flushSoon(reader: Reader): void;
  /** Called once, when the stream has ended for whatever reason. */
  onGone(reader: Reader): void;
}

/** A client that has read nothing for this long is disconnected. */
const STALL_MS_MAX = 60_000;
const PULSE_MS = 15_000;
const PAUSE_MS = 50;
/** A throttled reader rechecks its quota at this interval, because quotas may change. */
const REST_MS = 1000;

/**
 * One open stream of records to a client. While the client is slow, the reader listens to no feed and keeps no records:
 * it keeps its position, and fetches from there when the client has caught up.
 */
export class Reader {
  readonly #response: ServerResponse;
  readonly #plan: ReaderPlan;
  readonly #parts: ReaderParts;
  /** What each partition's feed calls; null while the reader does not listen to it. */
  readonly #listening: (FeedListener | null)[];
  /** Records left until the limit. */
  #left: number;
  /** Offsets up to which all records were written to the socket. Null without a group. */
  #taken: readonly FetchPosition[] | null = null;
  /** The client has not read everything that was written. */
  #isBlocked = false;
  /** The client has exceeded its quota. */
  #isResting = false;
  /** Bytes buffered for the client. */
  #heldBytes = 0;
  /** Written data is waiting for `flush`. */
  #isGathering = false;
  /** The final commit is in flight. */
  #isFinishing = false;
  #isOver = false;
  /** The time of the last write, or of the client's last read. */
  #movedMs: number;
  /** What the socket had sent at the last sweep. A slow client may need many sweeps for one large record. */
  #sentBytes = 0;

  constructor(response: ServerResponse, plan: ReaderPlan, parts: ReaderParts) {
    this.#response = response;
    this.#plan = plan;
    this.#parts = parts;
    this.#listening = plan.place.partitions.map(() => null);
    this.#left = plan.limit;
    this.#movedMs = parts.clock.monotonic();
  }

  start(): void {
    const { style, place } = this.#plan;
    const response = this.#response;
    response.on("close", () => this.#stop());
    response.on("drain", () => this.#drained());
    // Without chunked encoding, the response ends when the connection closes. Node disables it for HTTP/1.0 clients.
    if (!style.isChunked) response.useChunkedEncodingByDefault = false;
    response.writeHead(200, {
      "content-type": style.contentType,
      "cache-control": "no-store",
      "x-accel-buffering": "no",
    });
    response.flushHeaders();
    this.#write(style.opening(place));
    for (const truncation of this.#plan.truncations) this.#reportTruncation(truncation);
    // Otherwise a client could evade its quota with many short reads.
    if (this.#plan.meter.waitMs("consumer_byte_rate") > 0) this.#rest();
  }

  /** Called every few seconds: keeps an idle connection open, closes a stalled one, and commits. */
  sweep(nowMs: number): void {
    if (this.#isOver) return;
    if (!this.#plan.mayGoOn()) return this.end(permissionRevoked());
    const sentBytes = sentBytesOf(this.#response.socket);
    if (this.#isBlocked && sentBytes > this.#sentBytes) this.#movedMs = nowMs;
    this.#sentBytes = sentBytes;
    const silentMs = nowMs - this.#movedMs;
    if (this.#isBlocked) {
      if (silentMs < STALL_MS_MAX) return this.#commit();
      this.#parts.metrics.readersClosed.add(1);
      return void this.#response.destroy();
    }
    if (silentMs >= PULSE_MS) {
      this.#write(this.#plan.style.pulse);
      this.#listening.forEach((_, index) => void this.#lowerEnd(index));
    }
    this.#noteTaken();
    this.#commit();
  }

  /** Ends the stream with an error, so that the client knows that records are missing. */
  end(refusal: ApiError): void {
    if (this.#isOver) return;
    this.#write(this.#plan.style.note("error", refusal.body));
    this.#close();
  }

  #listenToAll(): void {
    if (this.#isFinished()) return this.#finish();
    this.#listening.forEach((_, index) => this.#listen(index));
  }

  #listen(index: number): void {
    if (this.#isOver || this.#isStill || this.#listening[index] !== null || this.#isRead(index)) return;
    const notify: FeedListener = (event) => {
      this.#listening[index] = null;
      this.#take(index, event);
    };
    this.#listening[index] = notify;
    this.#parts.feeds[index]!.listen(this.#positionOf(index), notify);
  }

  #unlisten(index: number): void {
    const notify = this.#listening[index]!;
    if (notify !== null) this.#parts.feeds[index]!.cancel(this.#positionOf(index), notify);
    this.#listening[index] = null;
  }

  #positionOf(index: number): FetchPosition {
    return { offset: this.#plan.place.positions[index]!, leaderEpoch: this.#plan.epochs[index]!.last };
  }

  get #positions(): FetchPosition[] {
    return this.#listening.map((_, index) => this.#positionOf(index));
  }

  #take(index: number, event: FeedEvent): void {
    // The reader fetches these records again when the client can receive them.
    if (this.#isOver || this.#isStill || this.#isFinishing) return;
    switch (event.kind) {
      case "records":
        return this.#writeRecords(index, event.records);
      case "diverged":
        return this.#reconcile(index, event.end);
      case "outOfRange":
        // A leader also rejects an epoch that is newer than its log.
        this.#plan.epochs[index]!.forget();
        return void this.#leap(index);
      case "gone":
        return this.end(topicNotFound());
      case "unreadable":
        return this.end(new ApiError({ status: 500, errorCode: KAFKA_ERROR }, event.why));
    }
  }

  #writeRecords(index: number, records: EncodedRecords): void {
    const { place, style, ends } = this.#plan;
    const within = ends === null ? records.count : records.countBefore(ends[index]!);
    const count = Math.min(within, this.#left);
    const bytes = style.records(records, count, { place, index });
    // The remaining records are beyond the requested end offset, so this partition is finished.
    if (ends !== null && count === within && within < records.count) place.positions[index] = ends[index]!;
    if (place.positions[index]! > records.from) this.#plan.epochs[index]!.onRead(records);
    this.#left -= count;
    this.#parts.metrics.recordsOut.add(count);
    this.#parts.metrics.bytesOut.add(bytes.length);
    this.#write(bytes);
    const throttleMs = this.#plan.meter.charge("consumer_byte_rate", bytes.length);
    if (this.#isFinished()) this.#finish();
    else if (throttleMs > 0 && !this.#isResting) this.#rest();
  }

  /** Delivery to the client is paused. */
  get #isStill(): boolean {
    return this.#isBlocked || this.#isResting;
  }

  #rest(): void {
    if (this.#isOver) return;
    const waitMs = this.#plan.meter.waitMs("consumer_byte_rate");
    this.#isResting = waitMs > 0;
    if (this.#isResting) this.#parts.clock.after(Math.min(waitMs, REST_MS), () => this.#rest());
    else if (!this.#isBlocked) this.#listenToAll();
  }

  /** Moves back to where the leader's log diverges from the records read. */
  #reconcile(index: number, end: EpochEndOffset): void {
    const { place, epochs } = this.#plan;
    const from = place.positions[index]!;
    const to = epochs[index]!.reconcile(from, end);
    if (to === from) return this.#listen(index);
    place.positions[index] = to;
    this.#reportTruncation({ partition: place.partitions[index]!, from, to });
    if (this.#plan.ends !== null) void this.#leap(index);
  }

  #reportTruncation(truncation: Truncation): void {
    const { place, style } = this.#plan;
    // The opening gives the client the new event id, in case the stream breaks before the next record.
    this.#write(style.note("gap", { ...truncation, truncated: true }) + style.opening(place));
  }

  /** Moves the reader's position and end offset into the log, and notifies the client if the position changes. */
  async #leap(index: number): Promise<void> {
    const { place, style, ends, epochs } = this.#plan;
    const partition = place.partitions[index]!;
    const bounds = await this.#parts.boundsOf(partition);
    if (this.#isOver) return;
    if (isApiError(bounds)) return this.end(bounds);
    if (ends !== null) ends[index] = Math.min(ends[index]!, bounds.end);
    const from = place.positions[index]!;
    const to = from < bounds.begin ? bounds.begin : Math.min(from, bounds.end);
    if (to !== from) {
      this.#unlisten(index);
      place.positions[index] = to;
      epochs[index]!.forget();
      if (to < from) this.#reportTruncation({ partition, from, to });
      else this.#write(style.note("gap", { partition, from, to }));
    }
    if (this.#isFinished()) return this.#finish();
    this.#parts.clock.after(PAUSE_MS, () => this.#listen(index));
  }

  /** The reader must not wait for an end offset that the log has lost. No fetch shows a loss above its position. */
  async #lowerEnd(index: number): Promise<void> {
    const { place, ends } = this.#plan;
    if (ends === null || this.#isRead(index)) return;
    const bounds = await this.#parts.boundsOf(place.partitions[index]!);
    // A fetch reports a loss below the position.
    if (this.#isOver || isApiError(bounds) || bounds.end < place.positions[index]!) return;
    ends[index] = Math.min(ends[index]!, bounds.end);
    if (this.#isRead(index)) this.#unlisten(index);
    if (this.#isFinished()) this.#finish();
  }

  #isRead(index: number): boolean {
    const { ends, place } = this.#plan;
    return ends !== null && place.positions[index]! >= ends[index]!;
  }

  #isFinished(): boolean {
    return this.#left === 0 || (this.#plan.ends !== null && this.#listening.every((_, index) => this.#isRead(index)));
  }

  /** With `commit=sent`, a client that sees the end of the stream knows that all its offsets are committed. */
  #finish(): void {
    const { group } = this.#plan;
    if (group === null) return this.#close();
    // This method is called again when the client has read everything.
    if (this.#isBlocked || this.#isFinishing) return;
    this.#isFinishing = true;
    void group.commitLast(this.#positions).then((refused) => {
      if (refused === null) this.#close();
      else this.end(refused);
    });
  }

  /**
   * Sends the buffered data and waits for the next records. Other readers run in between, however fast this client is.
   */
  flush(): void {
    this.#isGathering = false;
    // The end of the stream has already sent everything.
    if (this.#isOver) return;
    this.#response.uncork();
    if (!this.#isBlocked) this.#listenToAll();
  }

  /** Writes to the stream. Records that arrive together are sent in one packet. */
  #write(bytes: Buffer | string): void {
    if (!this.#isGathering) {
      this.#isGathering = true;
      this.#response.cork();
      this.#parts.flushSoon(this);
    }
    if (bytes.length === 0) return;
    this.#movedMs = this.#parts.clock.monotonic();
    if (this.#response.write(bytes)) return;
    this.#isBlocked = true;
    this.#holdBytes(this.#response.writableLength);
  }

  /** Accounts for the bytes buffered for the client. */
  #holdBytes(bytes: number): void {
    this.#parts.onHeld(bytes - this.#heldBytes);
    this.#heldBytes = bytes;
  }

  /** Records the position once everything up to it was written to the socket. */
  #noteTaken(): void {
    if (this.#plan.group !== null && this.#response.writableLength === 0) this.#taken = this.#positions;
  }

  #commit(): void {
    if (this.#taken !== null) this.#plan.group?.commitLater(this.#taken);
  }

  #drained(): void {
    this.#noteTaken();
    this.#holdBytes(0);
    this.#movedMs = this.#parts.clock.monotonic();
    this.#isBlocked = false;
    if (!this.#isOver) this.#listenToAll();
  }

  #close(): void {
    if (this.#isOver) return;
    this.#stop();
    // Node 26.0 loses the data of a response that ends while it is corked.
    if (this.#isGathering) this.#response.uncork();
    this.#response.end();
  }

  #stop(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#holdBytes(0);
    this.#listening.forEach((_, index) => this.#unlisten(index));
    this.#parts.onGone(this);
  }
}
