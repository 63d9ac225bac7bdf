import { isObject } from "#base/shape.ts";
import type { Format } from "../media-types.ts";
import { badRequest, ApiError, unprocessable } from "../api-error.ts";
import { isSyntaxError, LargeJson } from "../large-json.ts";
import { bytesIn, type IncomingRecord, isFault, partitionIn } from "./incoming-record.ts";

/** The answer says for each record where it is, in a text much longer than the shortest record. */
export const RECORDS_MAX = 50_000;

const SCHEMA_FIELDS = ["key_schema", "key_schema_id", "value_schema", "value_schema_id"];
const NO_RECORDS = "records may not be empty";
const NO_HEADERS: IncomingRecord["headers"] = [];

/**
 * Reads the body of a produce request of REST Proxy v2: `{"records": [{"key": …, "value": …, "partition": …}]}`. Calls
 * `take` for each record. Null when all were taken; otherwise the refusal of the whole request. Steps for
 * `TimeSlices.run`.
 */
export function* readJsonRecords(
  text: string,
  { format, mayNamePartition }: { format: Format; mayNamePartition: boolean },
  take: (record: IncomingRecord) => ApiError | null,
): Generator<void, ApiError | null> {
  const fields = mayNamePartition ? ["key", "value", "partition"] : ["key", "value"];
  let count = 0;
  try {
    const body = LargeJson.parse(text);
    const records = recordsIn(body instanceof LargeJson ? yield* body.fields("records") : body);
    if (records instanceof ApiError) return records;
    for (const some of records) {
      for (const given of some) {
        if (count === RECORDS_MAX) return unprocessable(`records must have at most ${RECORDS_MAX} entries`);
        const record = recordOf(given, { format, fields, path: `records[${count++}]` });
        const refused = record instanceof ApiError ? record : take(record);
        if (refused !== null) return refused;
      }
      yield;
    }
  } catch (error) {
    if (!isSyntaxError(error)) throw error;
    return badRequest(`the body is not valid JSON: ${error.message}`);
  }
  return count === 0 ? unprocessable(NO_RECORDS) : null;
}

/** The records of a body, some at a time. */
function recordsIn(body: unknown): Iterable<readonly unknown[]> | ApiError {
  if (!isObject(body)) return unprocessable("the body must be an object with records");
  for (const [name, value] of Object.entries(body)) {
    if (name === "records") continue;
    if (!SCHEMA_FIELDS.includes(name)) return unprocessable(`Unrecognized field: ${name}`);
    if (value !== null) return unprocessable(`${name} must be null: this format has no schemas`);
  }
  const { records } = body as { records?: unknown };
  if (records instanceof LargeJson) return records.elements();
  return Array.isArray(records) ? [records as unknown[]] : unprocessable(NO_RECORDS);
}

function recordOf(
  given: unknown,
  { format, fields, path }: { format: Format; fields: readonly string[]; path: string },
): IncomingRecord | ApiError {
  if (!isObject(given)) return unprocessable(`${path} must be an object`);
  for (const name in given) {
    if (!fields.includes(name)) return unprocessable(`${path}: Unrecognized field: ${name}`);
  }
  const key = bytesIn(format, "key", given["key"]);
  if (isFault(key)) return unprocessable(`${path}: ${key.says}`);
  const value = bytesIn(format, "value", given["value"]);
  if (isFault(value)) return unprocessable(`${path}: ${value.says}`);
  const partition = partitionIn(given["partition"]);
  if (isFault(partition)) return unprocessable(`${path}: ${partition.says}`);
  return { key, value, partition, timestamp: null, headers: NO_HEADERS };
}
