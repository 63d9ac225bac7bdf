import assert from "node:assert/strict";
import { FrameDecoder } from "../../../broker/replication/transport/frame-decoder.ts";
import * as frames from "../../../broker/replication/transport/frames.ts";
import { encodeRemote, encodeRestartPoint } from "../../../broker/replication/transport/remote-frames.ts";
import { encodeSnapshot } from "../../../broker/storage/producers/producer-snapshot.ts";
import { ProducerStates } from "../../../broker/storage/producers/producer-state.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { comparable, type Sample, type Target } from "../target.ts";
import { TOPIC_ID } from "./metadata-samples.ts";

const handle = 5;
const marks = { handle, highWatermark: 40, logStart: 2 };
const logEnd = { handle, lastEpoch: 2, logEnd: 2 ** 40 };
const batches = buildBatch([{ value: "value", timestamp: 1000 }]);
const remote = {
  tieringEpoch: 0,
  manifest: { generation: "ab", leaderEpoch: 2, sequence: 1, writer: "cd" },
  startOffset: 0,
  endOffset: 30,
  sizeBytes: 900,
  maxTimestampMs: 1000,
  cleanedEnd: 0,
  epochs: [{ epoch: 2, startOffset: 0 }],
};
const point = { offset: 30, logStart: 2, remote, producerSnapshot: encodeSnapshot(new ProducerStates()) };

type Encoded = readonly [encode: (frame: never) => Uint8Array, ...frames: object[]];

const FRAMES: Readonly<Record<keyof typeof frames.FrameKind, Encoded>> = {
  hello: [frames.encodeHello, { version: frames.REPLICATION_VERSION, follower: 1, leader: 2, clusterId: "cluster" }],
  open: [frames.encodeOpen, { ...logEnd, topicId: TOPIC_ID, partition: 3, leaderEpoch: 4, brokerEpoch: 9 }],
  statement: [frames.encodeAck, { kind: "ack", ...logEnd, isSynced: true }],
  close: [() => frames.encodeClose(handle), { handle }],
  opened: [
    frames.encodeOpened,
    { outcome: "aligned", ...marks },
    { outcome: "diverged", handle, end: { epoch: 1, endOffset: 30 }, claim: { completeFromEpoch: 1, logStart: 0 } },
    { outcome: "restart", handle, logStart: 20, claim: { completeFromEpoch: -1, logStart: 20 } },
    { outcome: "refused", handle },
  ],
  data: [(frame) => Buffer.concat([frames.encodeDataHeader(frame, batches.length), batches]), { ...marks, batches }],
  marks: [frames.encodeMarks, marks],
  ended: [() => frames.encodeEnded(handle), { handle }],
  ping: [frames.encodePing, {}],
  start: [frames.encodeStart, { handle, logStart: 20 }],
  started: [frames.encodeStarted, { handle, logStart: 20 }],
  check: [frames.encodeCheck, { handle, question: 8 }],
  checked: [frames.encodeChecked, { handle, question: 8 }],
  sync: [frames.encodeSync, { kind: "sync", handle, end: 30 }],
  synced: [frames.encodeSync, { kind: "synced", handle, end: 30 }],
  remote: [(frame) => encodeRemote(frame, remote as never), { ...marks, state: remote }],
  restartPoint: [() => encodeRestartPoint(handle, point as never), { handle, point }],
};

function framesIn(chunks: readonly Uint8Array[]): unknown[] {
  const decoded: unknown[] = [];
  const received = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
  const allocate = (sizeBytes: number): Uint8Array => {
    assert(sizeBytes <= frames.FRAME_BYTES_MAX, `a frame must not allocate ${sizeBytes} bytes`);
    // A frame that is longer than the input stays incomplete in a smaller buffer too.
    return new Uint8Array(Math.min(sizeBytes, received));
  };
  const decoder = new FrameDecoder({ allocate }, (frame) => decoded.push(frame));
  for (const chunk of chunks) decoder.push(chunk);
  return decoded;
}

function decodeFrames(input: Buffer): unknown[] {
  const whole = framesIn([input]);
  const half = input.length >> 1;
  const inHalves = framesIn([input.subarray(0, half), input.subarray(half)]);
  assert.deepEqual(comparable(inHalves), comparable(whole), "frames must not depend on chunk boundaries");
  return whole;
}

export function replicationTargets(): Target[] {
  return Object.entries(FRAMES).map(([kind, [encode, ...fields]]) => {
    const samples = fields.map((own): Sample => {
      const frame = { kind, ...own };
      return { bytes: encode(frame as never), value: [frame] };
    });
    return { name: `replication frame ${kind}`, samples, decode: decodeFrames, errors: ["PEER_MALFORMED"] };
  });
}
