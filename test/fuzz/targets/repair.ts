import { headerOf } from "#base/checked-record.ts";
import { encodeLine } from "#base/json-lines.ts";
import {
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  PREFIX_BYTES,
} from "../../../broker/repair/messages.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { Target } from "../target.ts";
import { RANGES, TOPIC_ID } from "./metadata-samples.ts";

const REQUEST = { clusterId: "cluster", topicId: TOPIC_ID, partition: 1, ...RANGES[0], withTransactions: true };
const MISSING = { kind: "missing", to: 20 };
const SUPPLIED = { kind: "batches", highWatermark: 30, supersededEnd: 5, supersededEpoch: 1, uncommitted: [[7, 1, 2]] };
const batches = ["one", "two"].map((value) => buildBatch([{ value, timestamp: 1000 }]));

/** A message around a header of JSON, whose checksum would otherwise stop every mutation. */
function withHeader(json: Buffer): Uint8Array {
  const header = Buffer.concat([headerOf(1, [json]), json]);
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUint32BE(header.length);
  return Buffer.concat([prefix, header]);
}

export const repairTargets = (): Target[] => [
  {
    name: "repair request",
    samples: [{ bytes: encodeRequest(REQUEST as never), value: REQUEST }],
    decode: decodeRequest,
  },
  {
    name: "repair response",
    samples: [MISSING, { ...SUPPLIED, batches }].map((value) => ({ bytes: encodeResponse(value as never), value })),
    decode: decodeResponse,
    weight: 2,
  },
  {
    name: "repair request header",
    samples: [{ bytes: encodeLine(REQUEST), value: REQUEST }],
    decode: (input) => decodeRequest(withHeader(input)),
  },
  {
    name: "repair response header",
    samples: [{ bytes: encodeLine(SUPPLIED), value: { ...SUPPLIED, batches: [] } }],
    decode: (input) => decodeResponse(withHeader(input)),
  },
];
