import { isJsonObject, JsonNumber, type JsonValue } from "./json-text.ts";

/*
 * A record stores a decimal or a time as a bare number, and only its schema has the unit. A reader applies the unit of
 * its own schema, so it misreads the data of a schema with another unit. Units are equal if their descriptions are.
 */

const TIMES: Readonly<Record<string, string>> = {
  "a date in days": "int/date org.apache.kafka.connect.data.Date io.debezium.time.Date",
  "a time of day in milliseconds": "int/time-millis org.apache.kafka.connect.data.Time io.debezium.time.Time",
  "a time of day in microseconds": "long/time-micros io.debezium.time.MicroTime",
  "a time of day in nanoseconds": "io.debezium.time.NanoTime",
  "a timestamp in milliseconds": `long/timestamp-millis long/local-timestamp-millis
    org.apache.kafka.connect.data.Timestamp io.debezium.time.Timestamp`,
  "a timestamp in microseconds": "long/timestamp-micros long/local-timestamp-micros io.debezium.time.MicroTimestamp",
  "a timestamp in nanoseconds": "long/timestamp-nanos long/local-timestamp-nanos io.debezium.time.NanoTimestamp",
  "a duration in microseconds": "io.debezium.time.MicroDuration",
  "a duration in nanoseconds": "io.debezium.time.NanoDuration",
};
const TIME_UNITS = new Map(
  Object.entries(TIMES).flatMap(([unit, names]) => names.split(/\s+/).map((name) => [name, unit] as const)),
);

/** @param name  Avro's `type/logicalType`, or the name of a Kafka Connect schema. */
export const timeUnit = (name: string): string | null => TIME_UNITS.get(name) ?? null;

/** Kafka Connect writes the scale as a string. Null if it is not an integer. */
export function decimalUnit(scale: JsonValue | undefined): string | null {
  const isNumeric = scale instanceof JsonNumber || (typeof scale === "string" && /^-?\d+$/.test(scale));
  const digits = isNumeric ? Number(scale instanceof JsonNumber ? scale.source : scale) : Number.NaN;
  return Number.isInteger(digits) ? `a decimal with the scale ${digits}` : null;
}

/** The unit of a schema that a converter of Kafka Connect has derived. `parameters` is its `connect.parameters`. */
export function connectUnit(schema: { name: JsonValue | undefined; parameters: JsonValue | undefined }): string | null {
  const { name, parameters } = schema;
  if (name !== "org.apache.kafka.connect.data.Decimal") return typeof name === "string" ? timeUnit(name) : null;
  return isJsonObject(parameters) ? decimalUnit(parameters.get("scale")) : null;
}

export const UNIT_RULE = "UNIT_CHANGED";
export const unitRemedy = (old: string): string => `keep it ${old}, and put other values into a new field`;
