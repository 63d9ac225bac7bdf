import { expect, test } from "@jest/globals";
import type { NewRecord } from "../../client/producer/new-record.ts";
import { SchemaEncoder } from "../../client/schemas/encoding/schema-encoder.ts";
import { SchemaDecoder } from "../../client/schemas/schema-decoder.ts";
import { formatter } from "../consume/record-format.ts";
import { fieldsOf } from "./json-record.ts";
import { RecordEncoding } from "./record-encoding.ts";

const schema = { id: 1, format: "JSON Schema", texts: ["{}"], names: [""] } as const;
const EXACT = "9223372036854775807";
const STORED = `{ "id": ${EXACT}, "price": 1.50 }`;
const PREFIX = "\0\0\0\0\u0001";

/** Exports a record whose id is in a header, edits the line, and reads it back. */
async function rewritten(edit: (line: string) => string, { encodes = true } = {}) {
  const decoder = new SchemaDecoder({ fetch: async () => schema });
  const headers = [[Buffer.from("__value_schema_id"), Buffer.from(PREFIX)] as const];
  const record = {
    topic: "t",
    partition: 0,
    offset: 0n,
    timestampMs: 0n,
    key: null,
    value: Buffer.from(STORED),
    headers,
  };
  const bytes = Buffer.from(edit(String(formatter("json")(record, { value: await decoder.decode(record, "value") }))));
  const encoders = encodes ? { value: await SchemaEncoder.of({ schema, part: "value", message: null }) } : {};
  const decode = (read: NewRecord) => decoder.decode({ ...read, topic: "t" }, "value");
  const warnings: string[] = [];
  const encoding = new RecordEncoding({ encoders, decode }, (warning) => warnings.push(warning));
  const written = await encoding.ofJson({ bytes, fields: fieldsOf(bytes) }, { key: "utf8", value: "utf8" });
  return { value: written.value?.toString() ?? null, headerCount: written.headers.length, warnings };
}

const repriced = (line: string): string => line.replace("1.50", "2");
const rounded = (line: string): string => JSON.stringify(JSON.parse(line));

test.each([true, false])("an unedited value keeps its bytes (with a schema: %s)", async (encodes) => {
  const respelt = (line: string): string => line.replace("1.50", " 1.5");
  for (const edit of [String, respelt]) {
    expect(await rewritten(edit, { encodes })).toEqual({ value: STORED, headerCount: 1, warnings: [] });
  }
});

test("an edited value is encoded, and loses the header with its old id", async () => {
  expect(await rewritten(repriced)).toEqual({
    value: `${PREFIX}{"id":${EXACT},"price":2}`,
    headerCount: 0,
    warnings: [],
  });
  expect((await rewritten((line) => line.replace("807", "806"))).value).toContain("806");
  expect((await rewritten((line) => line.replace(/"value":\{.*?\}/, '"value":null'))).value).toBeNull();
});

test("an edited value is rejected without a schema", async () => {
  await expect(rewritten(repriced, { encodes: false })).rejects.toThrow(
    "value.price differs from valueBase64; add --value-schema id:1",
  );
});

test("a number that a JSON tool has rounded is never written", async () => {
  expect(await rewritten(rounded)).toMatchObject({ value: STORED, warnings: [expect.stringContaining("value.id")] });
  await expect(rewritten((line) => rounded(repriced(line)))).rejects.toThrow("value.id seems to have been rounded");
});

test("a line of another registry keeps its bytes, with a warning", async () => {
  const foreign = await rewritten((line) => line.replace("JSON Schema", "Avro"), { encodes: false });
  expect(foreign).toMatchObject({ value: STORED, warnings: [expect.stringContaining("any edit of value is ignored")] });
});

test("a value that was exported without decoding is not encoded twice", async () => {
  const value = `${PREFIX}1`;
  expect(await rewritten(() => JSON.stringify({ offset: 0, value }))).toMatchObject({ value });
  const withHeader = JSON.stringify({ offset: 0, value: "1", headers: { __value_schema_id: PREFIX } });
  await expect(rewritten(() => withHeader)).rejects.toThrow("value was exported without decoding");
});

test.each([
  ['"9.99"', false],
  ['"ÿ"', true],
])("with the key %s, a value's error suggests --avro-json: %s", async (key, isSuggested) => {
  const texts = ['{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}'] as const;
  const encoderOf = (part: "key" | "value"): Promise<SchemaEncoder> =>
    SchemaEncoder.of({ schema: { ...schema, format: "Avro", texts }, part, message: null, isAvroJson: false });
  const encoders = { key: await encoderOf("key"), value: await encoderOf("value") };
  const encoding = new RecordEncoding({ encoders, decode: async () => ({ kind: "plain" }) }, () => {});
  const error = isSuggested ? /add --avro-json$/ : /not "ÿ"$/;
  const record = { key: Buffer.from(key), value: Buffer.from('"ÿ"'), headers: [], partition: null, timestampMs: null };
  expect(() => encoding.ofTexts(record)).toThrow(error);
  const bytes = Buffer.from(`{"key":${key},"value":"ÿ"}`);
  await expect(encoding.ofJson({ bytes, fields: fieldsOf(bytes) }, { key: "utf8", value: "utf8" })).rejects.toThrow(
    error,
  );
});
