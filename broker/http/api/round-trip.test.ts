import { describe, expect, test } from "@jest/globals";
import { ArbitraryRecords, type RecordContents } from "#base/testing/arbitrary-records.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { seededRandom } from "#base/testing/seeded-random.ts";
import { runAtOnce, TimeSlices } from "#base/time-slices.ts";
import { RecordBatchWriter } from "#protocol/records/record-batch-writer.ts";
import { normalizedJson, parseJsonText } from "#schemas/json-text.ts";
import type { Format } from "./media-types.ts";
import { isFault } from "./produce/incoming-record.ts";
import { LINE_BYTES_MAX } from "./produce/lines.ts";
import { recordOfLine } from "./produce/record-line.ts";
import { encodeRecords } from "./read/encoded-records.ts";

const MAX_MESSAGE_BYTES = 1_048_588;

function batchOf({ timestampMs: timestamp, key, value, headers }: RecordContents): Buffer {
  const writer = new RecordBatchWriter();
  writer.add({ timestamp, key, value, headers: headers.map(([name, bytes]) => ({ key: name, value: bytes })) });
  return writer.batch();
}

async function exported(record: RecordContents, format: Format = "json"): Promise<string> {
  const wanted = { partition: 0, from: 0, format, aborted: [] };
  const { lines } = await encodeRecords(batchOf(record), wanted, new TimeSlices(new FakeClock()));
  return lines.toString().slice(0, -1);
}

/** The record, or why the line is rejected. */
function imported(line: string, format: Format = "json"): RecordContents | string {
  const record = runAtOnce(recordOfLine(Buffer.from(line), format));
  if (isFault(record)) return record.says;
  const { timestamp, key, value } = record;
  const headers = record.headers.map((header) => [header.key, header.value]);
  return { timestampMs: timestamp ?? 0, key, value, headers } as never;
}

async function expectRoundTrip(record: RecordContents, format: Format = "json"): Promise<void> {
  const line = await exported(record, format);
  expect(line).not.toMatch(/[\r\n]/);
  expect(Buffer.byteLength(line)).toBeLessThanOrEqual(LINE_BYTES_MAX);
  const copy = imported(line, format);
  const outcome = typeof copy === "string" ? copy : batchOf(copy).equals(batchOf(record));
  expect([line.slice(0, 500), outcome]).toEqual([line.slice(0, 500), true]);
}

const withValue = (value: string): RecordContents => ({
  timestampMs: 0,
  key: null,
  value: Buffer.from(value),
  headers: [],
});
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const bothForms = (json: string, bytes: string): string => `{"value":${json},"value_base64":"${base64(bytes)}"}`;

/** The stored value as text, or why the line is rejected. */
function storedValue(line: string, format: Format = "json"): string | undefined {
  const record = imported(line, format);
  return typeof record === "string" ? record : record.value?.toString();
}

describe("a line that was read", () => {
  test.each(["json", "text", "binary"] as const)("in format %s stores any record byte for byte", async (format) => {
    const records = new ArbitraryRecords(seededRandom(1));
    for (let run = 0; run < 1000; run++) await expectRoundTrip(records.next(), format);
  });

  test("has the base64 form of JSON only if the JSON alone would store other bytes", async () => {
    const records = new ArbitraryRecords(seededRandom(2));
    for (let run = 0; run < 1000; run++) {
      const json = records.json();
      const line = await exported(withValue(json));
      const isExact = storedValue(line.replace(/,"value_base64":"[^"]*"/, "")) === json;
      expect([json, line.includes('"value":'), line.includes("_base64")]).toEqual([json, true, !isExact]);
    }
  });

  test("tells the JSON text null from a tombstone", async () => {
    expect(await exported(withValue("null"))).toContain('"value":null,"value_base64":"bnVsbA=="}');
    expect(await exported({ ...withValue(""), value: null })).toContain('"value":null}');
  });

  test.each([999, 1000, 1001, 8000, 100_000])("stores JSON that is nested %d levels deep", async (depth) => {
    await expectRoundTrip(withValue(`${"[".repeat(depth)} 1.0${"]".repeat(depth)}`));
  });

  test.each([63, 64, 65, 66])("stores a large value that is nested %d levels deep", async (depth) => {
    await expectRoundTrip(withValue(`${"[".repeat(depth)}"${"x".repeat(20_000)}"${"]".repeat(depth)}`));
  });

  const header = [Buffer.from([0xff, ...Array.from({ length: 17 }, () => 1)]), Buffer.alloc(0)] as const;
  test.each([
    ["JSON in both forms", () => withValue(`[${"1, ".repeat(349_000)}1]`)],
    ["control characters", () => withValue("\x01".repeat(1_048_500))],
    ["the most headers", () => ({ ...withValue("\x01".repeat(48_000)), headers: Array(50_000).fill(header) })],
  ])("fits a record of the default maximum size with %s", async (_, create) => {
    const record = create();
    expect(MAX_MESSAGE_BYTES - batchOf(record).length).toBeGreaterThanOrEqual(0);
    await expectRoundTrip(record);
  });
});

describe("a line with two forms", () => {
  const DIFFERS = "value differs from value_base64; remove the field that you did not edit";
  const many = (member: (index: number) => string): string[] => Array.from({ length: 5000 }, (_, at) => member(at));
  const members = many((index) => `"k${index}": [1.0]`);

  test("stores the bytes after a tool has sorted the members and respelled the numbers and strings", () => {
    const records = new ArbitraryRecords(seededRandom(3));
    for (let run = 0; run < 1000; run++) {
      const json = records.json();
      expect(storedValue(bothForms(normalizedJson(parseJsonText(json)), json))).toBe(json);
    }
  });

  test("stores the bytes of a large object whose members were reordered", () => {
    const bytes = `{"all": {${members.join(", ")}}}`;
    expect(storedValue(bothForms(`{"all":{${members.toReversed().join().replaceAll("1.0", "1")}}}`, bytes))).toBe(
      bytes,
    );
  });

  test.each([
    ["an edited number", '{"id":2}', '{"id": 1}'],
    ["an added member", '{"id":1,"a":1}', '{"id": 1}'],
    ["a removed member", "{}", '{"id": 1}'],
    ["reordered items", "[2,1]", "[1, 2]"],
    ["a rounded number", "[12345678901234567000]", "[ 12345678901234567890]"],
    ["a tombstone for a value", "null", '{"id": 1}'],
    ["a string for bytes that are not JSON", '"a"', "a"],
    ["an edit in a large object", `{${members.with(4000, '"k4000":[2]').join()}}`, `{${members.join()}}`],
    ["a member removed from a large object", `{${members.slice(1).join()}}`, `{${members.join()}}`],
    ["a member added to a large object", `{${members.join()},"a":1}`, `{${members.join()}}`],
    ["an item added to a large array", `[${many(String).join()},1]`, `[${many(String).join()}]`],
    ["an empty array for a large object", "[]", `{${members.join()}}`],
  ])("is rejected with %s", (_, json, bytes) => {
    expect(storedValue(bothForms(json, bytes))).toBe(DIFFERS);
  });

  test("is compared in the format of the request", () => {
    expect(storedValue(bothForms('"a"', "a"), "text")).toBe("a");
    expect(storedValue(bothForms('"YQ=="', "a"), "binary")).toBe("a");
    expect(storedValue(bothForms('"b"', "a"), "text")).toBe(DIFFERS);
    expect(storedValue(bothForms("null", "null"), "text")).toBe(DIFFERS);
    expect(storedValue('{"value_text":"a","value_base64":"YQ=="}')).toBe("a");
    expect(storedValue('{"value_text":"b","value_base64":"YQ=="}')).toContain("value_text differs from value_base64");
  });

  test.each([
    ['{"key":2,"key_base64":"IDE=","value":1}', "key differs from key_base64"],
    ['{"value":1,"headers":[{"key":"a","key_base64":"/w==","value":null}]}', "key differs from its key_base64"],
    ['{"value":1,"headers":[{"key":"a","value":"b","value_base64":"YQ=="}]}', "value differs from its value_base64"],
  ])("%s is rejected: %s", (line, why) => {
    expect(storedValue(line)).toContain(why);
  });
});
