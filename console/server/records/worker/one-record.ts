import { isMalformed } from "#protocol/malformed.ts";
import {
  type CompressionName,
  compressionCodecs,
  compressionOf,
  hasLogAppendTime,
} from "#protocol/records/record-batch.ts";
import { RecordBatchWriter } from "#protocol/records/record-batch-writer.ts";
import type { ReadRecord } from "../../../../client/consumer/read-record.ts";
import { framingOf, type RecordPart } from "../../../../client/schemas/wire-format.ts";
import { ProblemError } from "../../../api/problem.ts";
import type { FieldDetail, RecordDetail } from "../../../api/records.ts";
import { PLAIN } from "../../../../client/filters/filter.ts";
import type { Decoder } from "./decoder.ts";
import type { Jobs } from "./jobs.ts";
import { OpenBatch, unreadableText } from "./open-batch.ts";
import { storedBatches } from "./stored-batches.ts";
import { fieldView } from "./views.ts";
import { addSchemaIds, emptySchemaIds } from "../../../../client/schemas/schema-ids.ts";

const TEXT_BYTES_MAX = 256 * 1024;
const HEX_BYTES_MAX = 16 * 1024;
const HEADERS_MAX = 200;
const HEADER_BYTES_MAX = 8 * 1024;

interface Stored {
  readonly record: ReadRecord;
  readonly batch: Uint8Array;
  readonly transaction: RecordDetail["transaction"];
}

/** @throws ProblemError if there is no record at the offset, or its batch cannot be read. */
export function recordOf({ topic, offset, piece }: Omit<Jobs["copy"]["job"], "kind">): Stored {
  const place = { topic, partition: piece.partition };
  const missing = (why: string): ProblemError =>
    new ProblemError({ kind: "not-found", message: `offset ${offset} of partition ${piece.partition} ${why}` });
  const compacted = "has no record; compaction has removed it";
  const [first] = storedBatches([piece], place);
  if (first === undefined) throw missing(compacted);
  const { bytes: batch, state } = first;
  try {
    if (Error.isError(state)) throw state;
    const open = new OpenBatch(batch, place);
    const index = open.indexOf(offset);
    const record = index < open.count ? open.record(index) : null;
    if (record?.offset !== BigInt(offset)) throw missing(compacted);
    if (state === "marker") throw missing("holds a transaction marker, not a record");
    return { record, batch, transaction: state };
  } catch (error) {
    if (!isMalformed(error)) throw error;
    throw new ProblemError({ kind: "limit", message: unreadableText(batch, piece.partition, error) });
  }
}

const codecOf = (batch: Uint8Array): CompressionName =>
  Object.entries(compressionCodecs).find(([, codec]) => codec === compressionOf(batch, 0))![0] as CompressionName;

/** Null while a schema is being loaded. */
export function detailOf({ record, batch, transaction }: Stored, decoder: Decoder): RecordDetail | null {
  const decoded = decoder.decode(record);
  if (decoded === null) return null;
  const fieldOf = (part: RecordPart): FieldDetail => ({
    ...fieldView(record[part], decoded[part], { bytesMax: TEXT_BYTES_MAX }),
    hex: record[part]?.toString("hex", 0, HEX_BYTES_MAX) ?? "",
    unusedSchemaId: decoder.hasRegistry ? null : (framingOf(record, part)?.id.toString() ?? null),
    plainReason: decoded[part].kind === "plain" ? (decoded[part].reason ?? null) : null,
  });
  return {
    partition: record.partition,
    offset: Number(record.offset),
    timestampMs: Number(record.timestampMs),
    isLogAppendTime: hasLogAppendTime(batch, 0),
    compression: codecOf(batch),
    transaction,
    key: fieldOf("key"),
    value: fieldOf("value"),
    headers: record.headers.slice(0, HEADERS_MAX).map(([name, value]) => ({
      name: name?.toString("utf8", 0, HEADER_BYTES_MAX) ?? "",
      value: fieldView(value, PLAIN.value, { bytesMax: HEADER_BYTES_MAX }),
    })),
    headerCount: record.headers.length,
  };
}

/** Keeps the codec, because the record may be within max.message.bytes only when it is compressed. */
export function copyOf({ record: { key, value, headers }, batch }: Stored): Jobs["copy"]["result"] {
  const writer = new RecordBatchWriter();
  const written = headers.map(([name, of]) => ({ key: name ?? Buffer.alloc(0), value: of }));
  writer.add({ key, value, headers: written, timestamp: Date.now() });
  const schemaIds = emptySchemaIds();
  addSchemaIds(schemaIds, { key, value, headers });
  return { batch: writer.batch({ compression: codecOf(batch) }), key: key && new Uint8Array(key), schemaIds };
}
