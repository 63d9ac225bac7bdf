import assert from "node:assert/strict";
import { FIRST_OFFSET, type TimestampMs } from "#base/ids.ts";
import { compress, decompress } from "#protocol/records/compression.ts";
import { endMarker, readEndMarker } from "#protocol/records/end-marker.ts";
import { isMalformed } from "#protocol/malformed.ts";
import {
  BATCH_HEADER_BYTES,
  type CompressionName,
  compressionCodecs,
  withBody,
} from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { UNCHECKED, validateBatch, validateInline } from "#protocol/records/record-batch-validation.ts";
import { filterBatch } from "#protocol/records/record-filter.ts";
import { findByTimestamp } from "#protocol/records/record-search.ts";
import { lz4InSteps, snappyInSteps } from "#protocol/records/stepwise-decompression.ts";
import { finished, type Target } from "../target.ts";

const LIMITS = { maxBatchBytes: 1 << 20, requiresKeys: true, timestampMin: 0, timestampMax: 1e14 };
const OPENED_BYTES_MAX = 1 << 20;

const RECORDS = [0, 1, 2].map((offset) => ({
  offset,
  timestamp: 1000 + offset,
  key: Buffer.from(`key ${offset}`),
  value: offset === 1 ? null : Buffer.from("value ".repeat(10 * offset)),
  headers: offset === 2 ? [{ key: "header", value: Buffer.from("text") }] : [],
}));

/** Corrects length and CRC, which would otherwise stop nearly every mutation before the records. */
const sealed = (input: Buffer): Uint8Array | null =>
  input.length < BATCH_HEADER_BYTES ? null : withBody(input, 0, { body: input.subarray(BATCH_HEADER_BYTES) });

async function unlessMalformed<T>(read: () => T | Promise<T>): Promise<T | null> {
  try {
    return await read();
  } catch (error) {
    if (isMalformed(error)) return null;
    throw error;
  }
}

/** Validates as Produce does. Reads as the HTTP API, compaction and ListOffsets do. */
async function readBatch(batch: Uint8Array | null): Promise<unknown> {
  if (batch === null) return null;
  const cheap = validateBatch(batch, { ...LIMITS, requiresKeys: false });
  if (cheap !== undefined && cheap !== UNCHECKED) return cheap;
  const isValid = validateInline(batch, LIMITS) === undefined;
  const records = await unlessMalformed(() => [...recordsOf(batch, 0, OPENED_BYTES_MAX)]);
  assert(!isValid || records !== null, "a batch that passes validation must be readable");
  let count = 0;
  const rules = { keeps: () => count++ % 2 === 1, expires: () => true, deleteHorizonMs: 5000 };
  const filtered = await unlessMalformed(() => filterBatch(batch, 0, rules));
  assert(!isValid || filtered !== null, "a batch that passes validation must be compactable");
  const wanted = { timestamp: 1002 as TimestampMs, from: FIRST_OFFSET };
  await unlessMalformed(() => findByTimestamp(batch, wanted, { run: finished }));
  return records;
}

function codecTarget(compression: CompressionName): Target {
  const batch = buildBatch(RECORDS, { compression });
  const samples = [{ bytes: batch, value: RECORDS }];
  return { name: `record batch, ${compression}`, samples, decode: (input) => readBatch(sealed(input)), weight: 5 };
}

/** Large batches are decompressed by our own code, which must agree with the library where both accept the input. */
function stepwiseTarget(compression: "lz4" | "snappy", inSteps: typeof lz4InSteps): Target {
  const codec = compressionCodecs[compression];
  const value = Buffer.from(`${"abc".repeat(200)} the quick brown fox ${"quick fox ".repeat(20)}`);
  return {
    name: `${compression} in steps`,
    samples: [{ bytes: compress(codec, value), value }],
    decode: async (input) => {
      const expected = await unlessMalformed(() => decompress(codec, input, OPENED_BYTES_MAX));
      const opened = finished(inSteps(input, OPENED_BYTES_MAX));
      assert(expected === null || Buffer.compare(opened, expected) === 0, "both decompressors must agree");
      return opened;
    },
    errors: ["PEER_MALFORMED"],
    weight: 5,
  };
}

export function batchTargets(): Target[] {
  const plain = buildBatch(RECORDS);
  const end = { isCommit: true, coordinatorEpoch: 3 };
  return [
    { name: "record batch, length and CRC", samples: [{ bytes: plain, value: RECORDS }], decode: readBatch },
    ...(Object.keys(compressionCodecs) as CompressionName[]).map(codecTarget),
    stepwiseTarget("lz4", lz4InSteps),
    stepwiseTarget("snappy", snappyInSteps),
    {
      name: "transaction marker",
      samples: [{ bytes: endMarker({ producerId: 7, producerEpoch: 1, ...end }, 1000), value: end }],
      decode: (input) => {
        const batch = sealed(input);
        return batch === null ? null : readEndMarker(batch, 0);
      },
      weight: 3,
    },
  ];
}
