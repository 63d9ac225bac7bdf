import { isUtf8 } from "node:buffer";
import { celError, celUint, isCelError } from "@bufbuild/cel";
import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import type { ReadRecord } from "../consumer/read-record.ts";
import type { Decoding } from "../schemas/decoding.ts";
import type { Decoded } from "./filter.ts";

/** `JSON.parse` cannot be interrupted, so a text that outgrows the worker's heap there would end the whole process. */
const JSON_BYTES_MAX = 4 * 1024 * 1024;
const TOO_LARGE = "CEL reads keys and values of up to 4 MiB; search larger ones by text";

/** What a CEL filter can refer to. An error as a value counts only if the result depends on it. */
export const VARIABLES: Readonly<Record<string, (record: ReadRecord, decoded: Decoded) => unknown>> = {
  key: ({ key }, decoded) => fieldOf(key, decoded.key),
  value: ({ value }, decoded) => fieldOf(value, decoded.value),
  headers: ({ headers }) => new Map(headers.map(([name, value]) => [name?.toString() ?? "", textOrBytes(value)])),
  headerValues: ({ headers }) => valuesByName(headers),
  partition: ({ partition }) => BigInt(partition),
  offset: ({ offset }) => offset,
  timestamp: ({ timestampMs }) => timestampFromMs(Number(timestampMs)),
};

/** A header name can repeat. `headers` has only its last value, as `lastHeader` has in Kafka's clients. */
function valuesByName(headers: ReadRecord["headers"]): Map<string, unknown> {
  const byName = new Map<string, unknown>();
  for (const [name, same] of Map.groupBy(headers, ([bytes]) => bytes?.toString() ?? "")) {
    const values = same.map(([, value]) => textOrBytes(value));
    byName.set(name, values.find(isCelError) ?? values);
  }
  return byName;
}

function textOrBytes(bytes: Buffer | null): unknown {
  if (bytes === null || !isUtf8(bytes)) return bytes;
  return bytes.length > JSON_BYTES_MAX ? celError(TOO_LARGE) : bytes.toString();
}

/** Without a schema only objects and arrays count as JSON, so that the key 42 equals "42". */
function fieldOf(bytes: Buffer | null, decoding: Decoding): unknown {
  // A poison record has only its stored bytes, so a filter reads those.
  if (decoding.kind === "failed" && !decoding.isPoison) return celError(decoding.error);
  const text = decoding.kind === "decoded" ? decoding.json : textOrBytes(bytes);
  if (typeof text !== "string" || (decoding.kind !== "decoded" && !/^\s*[[{]/.test(text))) return text;
  if (text.length > JSON_BYTES_MAX) return celError(TOO_LARGE);
  try {
    const seen = { hasRounded: false };
    const value = celValueOf(JSON.parse(text), seen);
    // A reviver makes parsing several times slower, and few records need it.
    return seen.hasRounded ? celValueOf(JSON.parse(text, exactInteger), seen) : value;
  } catch (error) {
    return (error as Error).name === "RangeError" ? celError("the JSON is nested too deeply") : text;
  }
}

const isRounded = (value: unknown): boolean => Number.isInteger(value) && !Number.isSafeInteger(value);

function exactInteger(_name: string, value: unknown, context?: { source?: string }): unknown {
  const source = context?.source ?? "";
  return isRounded(value) && /^-?\d{1,20}$/.test(source) ? BigInt(source) : value;
}

/** Integers become CEL's int or uint. Objects become Maps, because the library misreads a field named `constructor`. */
function celValueOf(value: unknown, seen: { hasRounded: boolean }): unknown {
  if (typeof value === "number") {
    if (Number.isSafeInteger(value)) return BigInt(value);
    seen.hasRounded ||= isRounded(value);
    return value;
  }
  if (typeof value === "bigint") {
    if (BigInt.asIntN(64, value) === value) return value;
    return BigInt.asUintN(64, value) === value ? celUint(value) : Number(value);
  }
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((element) => celValueOf(element, seen));
  const fields = new Map<string, unknown>();
  for (const name in value) fields.set(name, celValueOf((value as Record<string, unknown>)[name], seen));
  return fields;
}
