import { expect, test } from "@jest/globals";
import { deadLetterSource } from "./dead-letter.ts";

const VALID = { topic: "mails", partition: "2", offset: "17", group: "mailers" };

function recordWith(...sets: readonly Record<string, string>[]) {
  const headers = sets.flatMap(Object.entries<string>).map(([suffix, text]) => ({
    name: `__dlq.errors.${suffix}`,
    value: { kind: "text", text, sizeBytes: text.length, isTruncated: false } as const,
  }));
  return { headers, headerCount: headers.length };
}

test("the last header of each name identifies the source record", () => {
  const source = deadLetterSource(recordWith({ topic: "earlier" }, VALID));
  expect(source).toEqual({ topic: "mails", partition: 2, offset: 17, group: "mailers" });
});

test.each([
  { topic: ".." },
  { topic: "//example.com" },
  { topic: "" },
  { partition: "-1" },
  { partition: "2147483648" },
  { offset: "1&live=1" },
  { offset: "9007199254740992" },
])("a record with the header %j has no source", (invalid) => {
  expect(deadLetterSource(recordWith(VALID, invalid))).toBeNull();
});

test("a record has no source if it lacks the headers, or if some of its headers are omitted", () => {
  expect(deadLetterSource(recordWith())).toBeNull();
  expect(deadLetterSource({ ...recordWith(VALID), headerCount: 201 })).toBeNull();
});
