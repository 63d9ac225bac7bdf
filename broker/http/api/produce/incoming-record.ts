import { SerializedJson, stringify } from "../large-json.ts";
import type { WrittenRecord } from "#protocol/records/record-batch-writer.ts";
import type { Format } from "../media-types.ts";

/** One record of a request, with the bytes that will be stored. */
export interface IncomingRecord extends Omit<WrittenRecord, "timestamp"> {
  /** Null: the partition follows from the key; without a key it is any. */
  readonly partition: number | null;
  /** Milliseconds since 1970. Null: the time of the request. */
  readonly timestamp: number | null;
}

/** Why a record cannot be taken. The message stands behind the record's place: `line 3: must be an object`. */
export class RecordFault {
  readonly says: string;

  constructor(says: string) {
    this.says = says;
  }
}

export const isFault = (value: unknown): value is RecordFault => value instanceof RecordFault;

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
const PARTITION_MAX = 0x7fff_ffff;

/**
 * The bytes of a key or value that is given in the embedded format. Null when it is null or left out.
 * @throws SyntaxError for JSON that is nested too deeply.
 */
export function bytesIn(format: Format, field: "key" | "value", given: unknown): Buffer | null | RecordFault {
  if (given === undefined || given === null) return null;
  if (format === "json") return Buffer.from(given instanceof SerializedJson ? given.text : stringify(given), "utf8");
  if (typeof given !== "string") return new RecordFault(`${field} must be a string or null in format ${format}`);
  return format === "text" ? Buffer.from(given, "utf8") : fromBase64(field, given);
}

export function fromBase64(field: string, text: string): Buffer | RecordFault {
  const isValid = BASE64.test(text) && text.replace(/=+$/, "").length % 4 !== 1;
  return isValid ? Buffer.from(text, "base64") : new RecordFault(`${field} contains invalid base64 encoding`);
}

/** The partition that a record names; null when it names none. */
export function partitionIn(given: unknown): number | null | RecordFault {
  if (given === undefined || given === null) return null;
  const isWhole = typeof given === "number" && Number.isInteger(given) && given >= 0 && given <= PARTITION_MAX;
  return isWhole ? given : new RecordFault("partition must be a non-negative integer");
}
