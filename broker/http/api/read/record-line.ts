import { isUtf8 } from "node:buffer";
import { mapInSteps } from "#base/time-slices.ts";
import type { OpenedRecord, RecordHeader } from "#protocol/records/record-batch-records.ts";
import { kindOf, largeKindOf, type TextKind } from "../line-json.ts";
import type { Format } from "../media-types.ts";

/** Above this size, text with control characters is sent as base64: each would take six bytes as an escape. */
const ESCAPED_BYTES_MAX = 1024 * 1024;
// oxlint-disable-next-line no-control-regex -- these are the characters that JSON must escape
const CONTROL = /[\0-\x08\x0b\x0e-\x1f]/;

/**
 * Writes a record as one line of JSON, without its line feed: partition, offset, timestamp (milliseconds since 1970),
 * key, value, and headers if there are any. A value that does not fit the format has another name: `value_text` for
 * text that is no JSON, `value_base64` for bytes that are no text. JSON that a produce request would store as other
 * bytes has both `value` and `value_base64`. The same holds for keys.
 */
export const lineOf = (record: OpenedRecord, partition: number, format: Format): string =>
  joinLine(record, partition, {
    fields: `${fieldOf("key", record.key, format, kindOf)},${fieldOf("value", record.value, format, kindOf)}`,
    headers: record.headers.map((header) => headerOf(header, false)),
  });

/** Like `lineOf`, in steps for `TimeSlices.run`. */
export function* largeLineOf(record: OpenedRecord, partition: number, format: Format): Generator<void, string> {
  const fields: string[] = [];
  for (const name of ["key", "value"] as const) {
    const bytes = record[name];
    const mayBeJson = bytes !== null && format === "json" && isUtf8(bytes);
    const kind = mayBeJson ? yield* largeKindOf(asBuffer(bytes).toString("utf8")) : "text";
    fields.push(fieldOf(name, bytes, format, (): TextKind => kind));
    yield;
  }
  const isLarge = record.headers.reduce((sum, { value }) => sum + (value?.length ?? 0), 0) > ESCAPED_BYTES_MAX;
  const headers = yield* mapInSteps(record.headers, (header) => headerOf(header, isLarge));
  return joinLine(record, partition, { fields: fields.join(","), headers });
}

function joinLine(
  { offset, timestamp }: OpenedRecord,
  partition: number,
  { fields, headers }: { fields: string; headers: readonly string[] },
): string {
  const shown = headers.length === 0 ? "" : `,"headers":[${headers.join(",")}]`;
  return `{"partition":${partition},"offset":${offset},"timestamp":${timestamp},${fields}${shown}}`;
}

function fieldOf(name: "key" | "value", bytes: Uint8Array | null, format: Format, classify: typeof kindOf): string {
  if (bytes === null) return `"${name}":null`;
  const buffer = asBuffer(bytes);
  if (format === "binary") return `"${name}":"${buffer.toString("base64")}"`;
  const text = textOf(buffer, buffer.length > ESCAPED_BYTES_MAX);
  if (text === null) return `"${name}_base64":"${buffer.toString("base64")}"`;
  if (format === "text") return `"${name}":${JSON.stringify(text)}`;
  switch (classify(text)) {
    case "exact":
      return `"${name}":${text}`;
    case "inexact":
      return `"${name}":${onOneLine(text)},"${name}_base64":"${buffer.toString("base64")}"`;
    case "text":
      return `"${name}_text":${JSON.stringify(text)}`;
  }
}

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Null when the bytes are to be sent as base64. */
function textOf(buffer: Buffer, isLarge: boolean): string | null {
  if (!isUtf8(buffer)) return null;
  const text = buffer.toString("utf8");
  return isLarge && CONTROL.test(text) ? null : text;
}

/** In valid JSON, line feeds stand between tokens only, where a blank means the same. */
const onOneLine = (json: string): string => (/[\r\n]/.test(json) ? json.replaceAll(/[\r\n]+/g, " ") : json);

function headerOf({ key, keyBytes, value }: RecordHeader, isLarge: boolean): string {
  const exact = keyBytes === undefined ? "" : `"key_base64":"${asBuffer(keyBytes).toString("base64")}",`;
  const name = `{"key":${JSON.stringify(key)},${exact}`;
  if (value === null) return `${name}"value":null}`;
  const text = textOf(asBuffer(value), isLarge);
  if (text === null) return `${name}"value_base64":"${asBuffer(value).toString("base64")}"}`;
  return `${name}"value":${JSON.stringify(text)}}`;
}
