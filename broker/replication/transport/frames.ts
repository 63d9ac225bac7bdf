import {
  type BrokerEpoch,
  type BrokerId,
  type LeaderEpoch,
  type Offset,
  type PartitionIndex,
  type TopicId,
} from "#base/ids.ts";
import type { EpochEnd } from "../../storage/leader-epoch-cache.ts";
import type { RemoteState, RestartPoint } from "../../storage/remote/remote-state.ts";

/**
 * What leader and follower send each other on a replication stream. A frame is a length (u32, of what follows), a kind
 * (u8) and a body. Numbers are big-endian; offsets and broker epochs have 64 bits.
 *
 * A stream carries one channel for each partition that the follower copies from the leader. The follower opens a
 * channel in one leader epoch and names it by a handle (u32), which it never uses twice on a stream.
 */
export const REPLICATION_VERSION = 1;

export const HEADER_BYTES = 5;
/** Length, kind, handle, high watermark, log start: what stands before the batches of a data frame. */
export const DATA_HEADER_BYTES = HEADER_BYTES + 4 + 8 + 8;
/** A frame holds at least one batch, which may be as large as the largest request. */
export const FRAME_BYTES_MAX = 128 * 1024 * 1024;
/** All frames without records, except those of remote-frames.ts. */
export const SMALL_FRAME_BYTES_MAX = 4096;

export const FrameKind = {
  hello: 1,
  open: 2,
  /** An `AckFrame`. The compatibility check compares these keys with those of released versions. */
  statement: 3,
  close: 4,
  opened: 5,
  data: 6,
  marks: 7,
  ended: 8,
  ping: 9,
  start: 10,
  started: 11,
  check: 12,
  checked: 13,
  remote: 14,
  restartPoint: 15,
  sync: 16,
  synced: 17,
} as const;

/** First frame of a follower. */
export interface HelloFrame {
  readonly kind: "hello";
  readonly version: number;
  readonly follower: BrokerId;
  /** The broker that the follower wants to follow. Another broker behind the same address refuses. */
  readonly leader: BrokerId;
  readonly clusterId: string;
}

/**
 * A follower opens a channel for one partition in one leader epoch. The leader starts to push at `logEnd`. The log end
 * counts for nothing yet: only an `ack` acknowledges records.
 */
export interface OpenFrame {
  readonly kind: "open";
  readonly handle: number;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  readonly leaderEpoch: LeaderEpoch;
  readonly brokerEpoch: BrokerEpoch;
  readonly lastEpoch: LeaderEpoch;
  readonly logEnd: Offset;
}

/** A follower reports its log end, which acknowledges every record below it. */
export interface AckFrame {
  readonly kind: "ack";
  readonly handle: number;
  readonly lastEpoch: LeaderEpoch;
  readonly logEnd: Offset;
  readonly isSynced: boolean;
}

/** A follower closes a channel. The leader answers `ended` and sends nothing on the channel after that. */
export interface CloseFrame {
  readonly kind: "close";
  readonly handle: number;
}

/** What a follower needs to judge a leader that lacks some of its records. Sent only to those with DAMAGE_FEATURE. */
export interface LeaderClaim {
  /** See completeness.ts. */
  readonly completeFromEpoch: LeaderEpoch;
  readonly logStart: Offset;
}

/** The leader's answer to `open`. */
export type OpenedFrame = {
  readonly kind: "opened";
  readonly handle: number;
} & (
  | { readonly outcome: "aligned"; readonly highWatermark: Offset; readonly logStart: Offset }
  | { readonly outcome: "diverged"; readonly end: EpochEnd; readonly claim: LeaderClaim }
  | {
      readonly outcome: "restart";
      readonly logStart: Offset;
      /** Identifies the deleted records below `logStart`: see `LogTail.lastDeleted`. */
      readonly deletedEpoch?: LeaderEpoch | undefined;
      readonly claim: LeaderClaim;
    }
  /** This broker does not lead the partition in that epoch. */
  | { readonly outcome: "refused" }
);

/** The leader pushes records. */
export interface DataFrame {
  readonly kind: "data";
  readonly handle: number;
  readonly highWatermark: Offset;
  readonly logStart: Offset;
  /** Whole batches; belongs to the receiver. */
  readonly batches: Uint8Array;
}

/** The leader's high watermark and log start, when there are no records to send them with. */
export interface MarksFrame {
  readonly kind: "marks";
  readonly handle: number;
  readonly highWatermark: Offset;
  readonly logStart: Offset;
}

/** Records below `logStart` were deleted. The follower hides them too, and confirms with `started`. */
export interface StartFrame {
  readonly kind: "start";
  readonly handle: number;
  readonly logStart: Offset;
}

/** The follower's log begins at `logStart`, and would still do so after a crash. */
export interface StartedFrame {
  readonly kind: "started";
  readonly handle: number;
  readonly logStart: Offset;
}

/** Does the follower still follow in the channel's leader epoch? Sent only to those that have LEADER_CHECK_FEATURE. */
export interface CheckFrame {
  readonly kind: "check";
  readonly handle: number;
  readonly question: number;
}

/** It does: it had heard of no later leader when it sent this. */
export interface CheckedFrame {
  readonly kind: "checked";
  readonly handle: number;
  readonly question: number;
}

/** Requests that the follower has synced its log up to `end`, which it has acked. Needs SYNC_FEATURE. */
export interface SyncFrame {
  readonly kind: "sync";
  readonly handle: number;
  readonly end: Offset;
}

/** The response to `sync`: the follower has synced every record below `end`. */
export interface SyncedFrame {
  readonly kind: "synced";
  readonly handle: number;
  readonly end: Offset;
}

/** The summary of a confirmed manifest. Sent only to those that have TIERING_FEATURE. */
export interface RemoteFrame {
  readonly kind: "remote";
  readonly handle: number;
  readonly highWatermark: Offset;
  readonly logStart: Offset;
  readonly state: RemoteState;
}

/**
 * Instead of records, on an aligned channel: the follower restarts its log at the point, and opens a new channel. Sent
 * only to those that have TIERING_FEATURE.
 */
export interface RestartPointFrame {
  readonly kind: "restartPoint";
  readonly handle: number;
  readonly point: RestartPoint;
}

/** The leader ends a channel: its epoch is over, the follower opened a newer channel, or the follower closed it. */
export interface EndedFrame {
  readonly kind: "ended";
  readonly handle: number;
}

/** Either side sends it when it has sent nothing else for a while. */
export interface PingFrame {
  readonly kind: "ping";
}

export type FromFollower =
  HelloFrame | OpenFrame | AckFrame | StartedFrame | CheckedFrame | SyncedFrame | CloseFrame | PingFrame;
type SmallFromLeader = OpenedFrame | MarksFrame | StartFrame | CheckFrame | SyncFrame | EndedFrame | PingFrame;
export type FromLeader = SmallFromLeader | DataFrame | RemoteFrame | RestartPointFrame;

const TWO_32 = 0x1_0000_0000;

/**
 * Cursor over one frame that is being written. It writes byte by byte: for a DataView, V8 would move the memory of a
 * small array out of its heap, which costs more than writing the whole frame.
 */
export class FrameWriter {
  readonly bytes: Uint8Array;
  #at = 0;

  constructor(kind: number, bodyBytes: number, payloadBytes = 0) {
    this.bytes = new Uint8Array(HEADER_BYTES + bodyBytes);
    this.int(1 + bodyBytes + payloadBytes).byte(kind);
  }

  byte(value: number): this {
    this.bytes[this.#at++] = value;
    return this;
  }

  int(value: number): this {
    return this.byte(value >> 24)
      .byte(value >> 16)
      .byte(value >> 8)
      .byte(value);
  }

  long(value: number): this {
    return this.int(Math.floor(value / TWO_32)).int(value | 0);
  }

  raw(value: Uint8Array): this {
    this.bytes.set(value, this.#at);
    this.#at += value.length;
    return this;
  }
}

export function encodeHello(frame: Omit<HelloFrame, "kind">): Uint8Array {
  const clusterId = new TextEncoder().encode(frame.clusterId);
  const writer = new FrameWriter(FrameKind.hello, 12 + clusterId.length);
  return writer.int(frame.version).int(frame.follower).int(frame.leader).raw(clusterId).bytes;
}

export function encodeOpen(frame: Omit<OpenFrame, "kind">): Uint8Array {
  return new FrameWriter(FrameKind.open, 4 + 16 + 4 + 4 + 8 + 4 + 8)
    .int(frame.handle)
    .raw(topicIdBytes(frame.topicId))
    .int(frame.partition)
    .int(frame.leaderEpoch)
    .long(frame.brokerEpoch)
    .int(frame.lastEpoch)
    .long(frame.logEnd).bytes;
}

export const encodeAck = (frame: Omit<AckFrame, "kind">): Uint8Array =>
  new FrameWriter(FrameKind.statement, 17)
    .int(frame.handle)
    .int(frame.lastEpoch)
    .long(frame.logEnd)
    .byte(frame.isSynced ? 1 : 0).bytes;

export const encodeClose = (handle: number): Uint8Array => new FrameWriter(FrameKind.close, 4).int(handle).bytes;
export const encodeEnded = (handle: number): Uint8Array => new FrameWriter(FrameKind.ended, 4).int(handle).bytes;
export const encodePing = (): Uint8Array => new FrameWriter(FrameKind.ping, 0).bytes;

const Outcome = { aligned: 0, diverged: 1, restart: 2, refused: 3 } as const;

/** Every outcome has two int64 fields: high watermark, epoch or 0; then log start, end offset or 0. A claim follows. */
export function encodeOpened(frame: OpenedFrame): Uint8Array {
  const claim = "claim" in frame ? frame.claim : undefined;
  const [first, second] = openedFields(frame);
  const writer = new FrameWriter(FrameKind.opened, 4 + 1 + 8 + 8 + (claim === undefined ? 0 : 8 + 8));
  writer.int(frame.handle).byte(Outcome[frame.outcome]).long(first).long(second);
  return claim === undefined ? writer.bytes : writer.long(claim.completeFromEpoch).long(claim.logStart).bytes;
}

function openedFields(frame: OpenedFrame): [number, number] {
  switch (frame.outcome) {
    case "aligned":
      return [frame.highWatermark, frame.logStart];
    case "diverged":
      return [frame.end.epoch, frame.end.endOffset];
    case "restart":
      return [frame.deletedEpoch === undefined ? 0 : frame.deletedEpoch + 1, frame.logStart];
    case "refused":
      return [0, 0];
  }
}

export const encodeMarks = (frame: Omit<MarksFrame, "kind">): Uint8Array =>
  new FrameWriter(FrameKind.marks, 20).int(frame.handle).long(frame.highWatermark).long(frame.logStart).bytes;

export const encodeStart = (frame: Omit<StartFrame, "kind">): Uint8Array =>
  new FrameWriter(FrameKind.start, 12).int(frame.handle).long(frame.logStart).bytes;

export const encodeStarted = (frame: Omit<StartedFrame, "kind">): Uint8Array =>
  new FrameWriter(FrameKind.started, 12).int(frame.handle).long(frame.logStart).bytes;

export const encodeCheck = (frame: Omit<CheckFrame, "kind">): Uint8Array =>
  new FrameWriter(FrameKind.check, 8).int(frame.handle).int(frame.question).bytes;

export const encodeChecked = (frame: Omit<CheckedFrame, "kind">): Uint8Array =>
  new FrameWriter(FrameKind.checked, 8).int(frame.handle).int(frame.question).bytes;

export const encodeSync = (frame: SyncFrame | SyncedFrame): Uint8Array =>
  new FrameWriter(FrameKind[frame.kind], 12).int(frame.handle).long(frame.end).bytes;

/** The frame up to its batches, which have `batchesBytes` bytes and are sent behind it. */
export const encodeDataHeader = (frame: Omit<DataFrame, "kind" | "batches">, batchesBytes: number): Uint8Array =>
  new FrameWriter(FrameKind.data, DATA_HEADER_BYTES - HEADER_BYTES, batchesBytes)
    .int(frame.handle)
    .long(frame.highWatermark)
    .long(frame.logStart).bytes;

/** Reads a frame's body from `bytes[at, end)`. Every read throws RangeError if the body is too short for it. */
export class FrameReader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #at: number;

  constructor(bytes: Uint8Array, at: number, end: number) {
    this.#bytes = bytes;
    this.#at = at;
    this.#end = end;
  }

  byte(): number {
    return this.#bytes[this.#advance(1)]!;
  }

  int(): number {
    const at = this.#advance(4);
    const bytes = this.#bytes;
    return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
  }

  /** A whole number ≥ `least` that a double holds exactly. */
  long(least: number): number {
    const value = this.int() * TWO_32 + (this.int() >>> 0);
    if (!Number.isSafeInteger(value) || value < least)
      throw new RangeError(`frame field value ${value} is out of range`);
    return value;
  }

  /** A view of the bytes, not a copy. */
  raw(length: number): Uint8Array {
    const at = this.#advance(length);
    return this.#bytes.subarray(at, at + length);
  }

  rest(): Uint8Array {
    return this.raw(this.#end - this.#at);
  }

  end(): void {
    if (this.#at !== this.#end) throw new RangeError("the frame is too long");
  }

  #advance(sizeBytes: number): number {
    const at = this.#at;
    if (at + sizeBytes > this.#end) throw new RangeError("the frame is too short");
    this.#at = at + sizeBytes;
    return at;
  }
}

/**
 * Decodes every kind of frame that the decoder does not assemble itself. The result holds no view of the bytes.
 * @throws RangeError on bytes that make no frame.
 */
export function decodeSmall(kind: number, reader: FrameReader): FromFollower | SmallFromLeader {
  const frame = decodeBody(kind, reader);
  reader.end();
  return frame;
}

function decodeBody(kind: number, reader: FrameReader): FromFollower | SmallFromLeader {
  switch (kind) {
    case FrameKind.hello:
      return {
        kind: "hello",
        version: reader.int(),
        follower: reader.int() as BrokerId,
        leader: reader.int() as BrokerId,
        clusterId: new TextDecoder().decode(reader.rest()),
      };
    case FrameKind.open:
      return {
        kind: "open",
        handle: reader.int(),
        topicId: topicIdText(reader.raw(16)),
        partition: reader.int() as PartitionIndex,
        leaderEpoch: reader.int() as LeaderEpoch,
        brokerEpoch: reader.long(-1) as BrokerEpoch,
        lastEpoch: reader.int() as LeaderEpoch,
        logEnd: reader.long(0) as Offset,
      };
    case FrameKind.statement:
      return {
        kind: "ack",
        handle: reader.int(),
        lastEpoch: reader.int() as LeaderEpoch,
        logEnd: reader.long(0) as Offset,
        isSynced: reader.byte() === 1,
      };
    case FrameKind.close:
      return { kind: "close", handle: reader.int() };
    case FrameKind.opened:
      return decodeOpened(reader);
    case FrameKind.marks:
      return {
        kind: "marks",
        handle: reader.int(),
        highWatermark: reader.long(0) as Offset,
        logStart: reader.long(0) as Offset,
      };
    case FrameKind.start:
      return { kind: "start", handle: reader.int(), logStart: reader.long(0) as Offset };
    case FrameKind.started:
      return { kind: "started", handle: reader.int(), logStart: reader.long(0) as Offset };
    case FrameKind.check:
      return { kind: "check", handle: reader.int(), question: reader.int() };
    case FrameKind.checked:
      return { kind: "checked", handle: reader.int(), question: reader.int() };
    case FrameKind.sync:
      return { kind: "sync", handle: reader.int(), end: reader.long(0) as Offset };
    case FrameKind.synced:
      return { kind: "synced", handle: reader.int(), end: reader.long(0) as Offset };
    case FrameKind.ended:
      return { kind: "ended", handle: reader.int() };
    case FrameKind.ping:
      return { kind: "ping" };
    default:
      throw new RangeError(`unknown frame kind ${kind}`);
  }
}

function decodeOpened(reader: FrameReader): OpenedFrame {
  const handle = reader.int();
  const outcome = reader.byte();
  const first = reader.long(-1);
  const second = reader.long(-1);
  const kind = "opened";
  switch (outcome) {
    case Outcome.aligned:
      return { kind, handle, outcome: "aligned", highWatermark: first as Offset, logStart: second as Offset };
    case Outcome.diverged:
      return {
        kind,
        handle,
        outcome: "diverged",
        end: { epoch: first as LeaderEpoch, endOffset: second as Offset },
        claim: decodeClaim(reader),
      };
    case Outcome.restart: {
      const deleted = first > 0 ? { deletedEpoch: (first - 1) as LeaderEpoch } : {};
      return { kind, handle, outcome: "restart", logStart: second as Offset, ...deleted, claim: decodeClaim(reader) };
    }
    case Outcome.refused:
      return { kind, handle, outcome: "refused" };
    default:
      throw new RangeError(`unknown outcome ${outcome} of opening a channel`);
  }
}

function decodeClaim(reader: FrameReader): LeaderClaim {
  return { completeFromEpoch: reader.long(-1) as LeaderEpoch, logStart: reader.long(0) as Offset };
}

function topicIdBytes(id: TopicId): Uint8Array {
  const bytes = new Uint8Array(16);
  for (let at = 0; at < 16; at++) bytes[at] = Number.parseInt(id.slice(2 * at, 2 * at + 2), 16);
  return bytes;
}

function topicIdText(bytes: Uint8Array): TopicId {
  return Buffer.from(bytes).toString("hex") as TopicId;
}
