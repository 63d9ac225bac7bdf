import type { RemoteState, RestartPoint } from "../../storage/remote/remote-state.ts";
import { decodeRemoteState, encodeRemoteState } from "../../storage/remote/remote-state-codec.ts";
import { isValidPoint } from "../tiered/remote-states.ts";
import {
  type DataFrame,
  DATA_HEADER_BYTES,
  FrameKind,
  FrameReader,
  FrameWriter,
  HEADER_BYTES,
  type MarksFrame,
  type RemoteFrame,
  type RestartPointFrame,
} from "./frames.ts";

/* The frames of tiered partitions have the header of a data frame, and a body of any size in place of the batches. */

type Marks = Omit<MarksFrame, "kind">;

function writerOf(kind: number, { handle, highWatermark, logStart }: Marks, bodyBytes: number): FrameWriter {
  const writer = new FrameWriter(kind, DATA_HEADER_BYTES - HEADER_BYTES + bodyBytes);
  return writer.int(handle).long(highWatermark).long(logStart);
}

export function encodeRemote(marks: Marks, state: RemoteState): Uint8Array {
  const body = encodeRemoteState(state);
  return writerOf(FrameKind.remote, marks, body.length).raw(body).bytes;
}

/** The offset takes the place of the high watermark. The body has the state's size, the state and the snapshot. */
export function encodeRestartPoint(handle: number, point: RestartPoint): Uint8Array {
  const { offset, logStart, producerSnapshot } = point;
  const state = encodeRemoteState(point.remote);
  const marks = { handle, highWatermark: offset, logStart };
  const writer = writerOf(FrameKind.restartPoint, marks, 4 + state.length + producerSnapshot.length);
  return writer.int(state.length).raw(state).raw(producerSnapshot).bytes;
}

/** @throws RangeError on bytes that make no frame. */
export function decodeRemoteFrame(kind: number, frame: DataFrame): RemoteFrame | RestartPointFrame {
  const { handle, highWatermark, logStart, batches: body } = frame;
  if (kind === FrameKind.remote) return { kind: "remote", handle, highWatermark, logStart, state: stateOf(body) };
  const reader = new FrameReader(body, 0, body.length);
  const remote = stateOf(reader.raw(reader.int() >>> 0));
  const point = { offset: highWatermark, logStart, remote, producerSnapshot: reader.rest() };
  if (!isValidPoint(point)) throw new RangeError("invalid restart point");
  return { kind: "restartPoint", handle, point };
}

function stateOf(bytes: Uint8Array): RemoteState {
  const state = decodeRemoteState(bytes);
  if (state === null) throw new RangeError("invalid remote state");
  return state;
}
