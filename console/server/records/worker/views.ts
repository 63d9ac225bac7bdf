/* What the browser and an exported file get of a record. */
import { isUtf8 } from "node:buffer";
import { jsonLine } from "../../../../client/consumer/json-line.ts";
import type { ReadRecord } from "../../../../client/consumer/read-record.ts";
import type { Decoding } from "../../../../client/schemas/decoding.ts";
import { type JsonNode, jsonTree, nodeAt, plainText } from "../../../api/json-tree.ts";
import type { FieldPath, FieldView, RecordRow } from "../../../api/records.ts";
import type { Decoded, Filter } from "../../../../client/filters/filter.ts";

const KEY_PREVIEW_BYTES = 120;
const VALUE_PREVIEW_BYTES = 400;
/** A match that starts later may not be visible in a row, so the preview starts shortly before it. */
const MATCH_VISIBLE_BYTES = 30;
const MATCH_CONTEXT_BYTES = 14;
const CELL_LENGTH_MAX = 200;
/** A larger key or value has no columns, and is exported as base64 only: as JSON text it may take 12 times its size. */
const LARGE_BYTES = 1024 * 1024;

/** The start of the UTF-8 character at `at`. */
function characterStart(bytes: Buffer, at: number): number {
  let start = Math.min(at, bytes.length);
  while (start > 0 && ((bytes[start] ?? 0) & 0xc0) === 0x80) start--;
  return start;
}

export function fieldView(
  stored: Buffer | null,
  decoding: Decoding,
  { bytesMax, filter = null }: { bytesMax: number; filter?: Filter | null },
): FieldView {
  if (stored === null) return { kind: "null", sizeBytes: 0, text: "", isTruncated: false };
  const sizeBytes = stored.length;
  if (decoding.kind === "plain" && sizeBytes === 0) return { kind: "empty", sizeBytes, text: "", isTruncated: false };
  // Big-endian numbers are often valid UTF-8, but text has no NUL.
  if (decoding.kind === "failed" || (decoding.kind === "plain" && (!isUtf8(stored) || stored.includes(0)))) {
    const shownBytes = bytesMax >> 2;
    const view = { sizeBytes, text: stored.toString("hex", 0, shownBytes), isTruncated: sizeBytes > shownBytes };
    if (decoding.kind === "plain") return { kind: "binary", ...view };
    return { kind: "undecodable", ...view, error: decoding.error };
  }
  const bytes = decoding.kind === "decoded" ? Buffer.from(decoding.json) : stored;
  const matchAt = filter?.indexIn(bytes) ?? -1;
  const from = matchAt > MATCH_VISIBLE_BYTES ? characterStart(bytes, matchAt - MATCH_CONTEXT_BYTES) : 0;
  const to = characterStart(bytes, from + bytesMax);
  const text = `${from > 0 ? "…" : ""}${bytes.toString("utf8", from, to)}`;
  const view = { sizeBytes, text, isTruncated: to < bytes.length };
  return decoding.kind === "decoded"
    ? { kind: "decoded", ...view, schema: decoding.schema }
    : { kind: "text", ...view };
}

export function rowOf(
  record: ReadRecord,
  decoded: Decoded,
  {
    columns,
    filter,
    transaction,
  }: { columns: readonly FieldPath[]; filter: Filter | null } & Pick<RecordRow, "transaction">,
): RecordRow {
  const trees = new Map<string, JsonNode | null>();
  const cellOf = ([part, ...path]: FieldPath): string | null => {
    if (!trees.has(part)) trees.set(part, treeOf(record[part], decoded[part]));
    const node = nodeAt(trees.get(part) ?? null, path);
    if (node === null) return null;
    const text = plainText(node);
    // A slice would keep the whole text in memory.
    return structuredClone(text.length > CELL_LENGTH_MAX ? `${text.slice(0, CELL_LENGTH_MAX)}…` : text);
  };
  return {
    partition: record.partition,
    offset: Number(record.offset),
    timestampMs: Number(record.timestampMs),
    transaction,
    key: fieldView(record.key, decoded.key, { bytesMax: KEY_PREVIEW_BYTES }),
    value: fieldView(record.value, decoded.value, { bytesMax: VALUE_PREVIEW_BYTES, filter }),
    cells: columns.map(cellOf),
  };
}

function treeOf(stored: Buffer | null, decoding: Decoding): JsonNode | null {
  const json = decoding.kind === "decoded" ? decoding.json : stored;
  return json === null || json.length > LARGE_BYTES ? null : jsonTree(json.toString());
}

/** One line for `tidemark produce --format json`, in memory of its own. */
export function lineOf(record: ReadRecord): Uint8Array {
  const { topic, partition, offset, timestampMs, key, value, headers } = record;
  const sizeBytes = [key, value, ...headers.flat()].reduce((sum, bytes) => sum + (bytes?.length ?? 0), 0);
  if (sizeBytes <= LARGE_BYTES)
    return new TextEncoder().encode(`${jsonLine(record, { key: "utf8", value: "utf8" })}\n`);
  const quoted = (bytes: Buffer | null): string[] => (bytes === null ? ["null"] : ['"', bytes.toString("base64"), '"']);
  const pieces = [
    `{"topic":${JSON.stringify(topic)},"partition":${partition},"offset":${offset},"timestampMs":${timestampMs}`,
    ...(key === null ? [] : [',"keyBase64":', ...quoted(key)]),
    ...(value === null ? [] : [',"valueBase64":', ...quoted(value)]),
    ',"headersBase64":[',
    ...headers.flatMap(([name, of], at) => [
      at === 0 ? "[" : ",[",
      ...quoted(name ?? Buffer.alloc(0)),
      ",",
      ...quoted(of),
      "]",
    ]),
    "]}\n",
  ];
  return Buffer.concat(pieces.map((piece) => Buffer.from(piece)));
}
