import type { BrokerId, PartitionIndex } from "#base/ids.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { compress, MAX_DECOMPRESSED_BYTES } from "#protocol/records/compression.ts";
import { encodeRequest } from "#protocol/frame.ts";
import { type CompressionName, compressionCodecs, withBody } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { Writer } from "#protocol/writer.ts";
import { httpRequest } from "./http-requests.ts";
import type { Generated } from "./kafka-requests.ts";

/** Topics whose batches the broker must decompress, by name, with their settings. */
export const batchTopics = {
  compacted: { "cleanup.policy": "compact", "max.message.bytes": "104857600" },
  recompressed: { "compression.type": "zstd" },
  large: { "max.message.bytes": "104857600" },
} as const;

const MEBIBYTE = 1024 * 1024;
/** The default of `socket.request.max.bytes`. */
const REQUEST_BYTES_MAX = 100 * MEBIBYTE;
const LAST_OFFSET_DELTA_AT = 23;
const TIMESTAMP = Date.now();

/** The bytes of a batch's records, and their number. */
interface Records {
  readonly body: Uint8Array;
  readonly count: number;
}

/** One record with a key, which ends in `zeros` zero bytes: its value, or headers with empty keys and values. */
function oneRecord(zeros: number, filled: "value" | "headers"): Records {
  const fields = new Writer();
  for (const value of [0, 0, 0, 1]) fields.varint(value);
  fields.int8(0x6b);
  fields.varint(filled === "value" ? zeros - 1 : 0);
  if (filled === "headers") fields.varint(zeros / 2);
  const record = new Writer();
  record.varint(fields.sizeBytes + zeros);
  const head = Buffer.concat([...record.chunks(), ...fields.chunks()]);
  return { body: Buffer.concat([head], head.length + zeros), count: 1 };
}

/** Records without a key or a value. */
function tinyRecords(count: number): Records {
  const records = new Writer(count * 10);
  for (let index = 0; index < count; index++) {
    const offsetBytes = index < 64 ? 1 : index < 8192 ? 2 : index < 1_048_576 ? 3 : 4;
    records.varint(5 + offsetBytes);
    records.int16(0);
    records.varint(index);
    records.int16(0x0101);
    records.int8(0);
  }
  return { body: records.chunks()[0]!, count };
}

function batchOf({ body, count }: Records, compression: CompressionName): Uint8Array {
  const codec = compressionCodecs[compression];
  const header = buildBatch([{ value: null, timestamp: TIMESTAMP }]);
  header.writeInt32BE(count - 1, LAST_OFFSET_DELTA_AT);
  return withBody(header, 0, { attributes: codec, recordsCount: count, body: compress(codec, body) });
}

function produceOf(name: keyof typeof batchTopics, batches: readonly Uint8Array[], partition = 0): Uint8Array[] {
  const partitionData = batches.map((records) => ({ index: partition as PartitionIndex, records }));
  const body = { transactionalId: null, acks: 1, timeoutMs: 30_000, topicData: [{ name, partitionData }] };
  return encodeRequest(produce, { version: 9, correlationId: 1, clientId: "limits" }, body);
}

const times = (count: number, batch: Uint8Array): Uint8Array[] => new Array<Uint8Array>(count).fill(batch);

function searchByTime(name: string): Uint8Array[] {
  const topics = [{ name, partitions: [{ partitionIndex: 0 as PartitionIndex, timestamp: TIMESTAMP }] }];
  const body = { replicaId: -1 as BrokerId, isolationLevel: 0, topics };
  return encodeRequest(listOffsets, { version: 7, correlationId: 1, clientId: "limits" }, body);
}

/** A Produce request of exactly `socket.request.max.bytes`. */
function largestProduce(): Uint8Array[] {
  const of = (zeros: number): Uint8Array[] => produceOf("large", [batchOf(oneRecord(zeros, "value"), "none")], 2);
  const sample = 4 * MEBIBYTE;
  const overhead = of(sample).reduce((sum, { length }) => sum + length, -4) - sample;
  return of(REQUEST_BYTES_MAX - overhead);
}

/** Requests whose cost lies within their record batches, which no schema describes. Later ones read earlier ones. */
export function batchRequests(): Generated[] {
  const most = MAX_DECOMPRESSED_BYTES - MEBIBYTE;
  const kafka = (name: string, bytes: () => Uint8Array[], isQuick = false): Generated => {
    return { name: `batches: ${name}`, isQuick, port: "kafka", bytes };
  };
  const read = (partition: number): Generated => ({
    name: `batches: read partition ${partition} over HTTP`,
    isQuick: true,
    port: "http",
    bytes: () =>
      httpRequest({ method: "GET", target: `/topics/large/records?from=beginning&partition=${partition}&limit=1` }),
  });
  return [
    ...(["zstd", "gzip", "lz4", "snappy"] as const).map((codec) =>
      kafka(`127 MiB of ${codec}`, () => produceOf("compacted", times(2, batchOf(oneRecord(most, "value"), codec)))),
    ),
    kafka("many of 2 MB", () => produceOf("compacted", times(50, batchOf(oneRecord(2e6, "headers"), "zstd")))),
    kafka("records at fault", () => produceOf("compacted", times(50, batchOf(tinyRecords(100_000), "none"))), true),
    kafka("recompressed", () => produceOf("recompressed", times(2, batchOf(oneRecord(most, "headers"), "gzip")))),
    kafka("ten million records", () => produceOf("compacted", [batchOf(tinyRecords(10_000_000), "none")])),
    kafka("66 million headers", () => produceOf("large", [batchOf(oneRecord(most, "headers"), "zstd")]), true),
    kafka("search by time in them", () => searchByTime("large"), true),
    kafka("8 million headers", () => produceOf("large", [batchOf(oneRecord(16e6, "headers"), "zstd")], 1), true),
    read(0),
    read(1),
    kafka("16 MB of control characters", () => produceOf("large", [batchOf(oneRecord(16e6, "value"), "zstd")], 3)),
    { ...read(3), isQuick: false },
    kafka("socket.request.max.bytes", largestProduce),
  ];
}
