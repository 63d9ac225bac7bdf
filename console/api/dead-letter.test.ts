import { expect, test } from "@jest/globals";
import { deadLetterIn } from "./dead-letter.ts";

const VALID = { topic: "mails", partition: "2", offset: "17", group: "mailers" };

function recordWith(...sets: readonly Record<string, string>[]) {
  const headers = sets.flatMap(Object.entries<string>).map(([suffix, text]) => ({
    name: `__dlq.errors.${suffix}`,
    value: { kind: "text", text, sizeBytes: text.length, isTruncated: false } as const,
  }));
  return { headers, headerCount: headers.length };
}

test("the last header of each name identifies the source record", () => {
  const source = deadLetterIn(recordWith({ topic: "earlier" }, VALID));
  expect(source).toEqual({ topic: "mails", partition: 2, offset: 17, group: "mailers", topicId: null, omission: null });
});

test("a malformed topic id is ignored, and an unknown reason is not quoted", () => {
  expect(deadLetterIn(recordWith(VALID, { "topic.id": "a&live=1", "dropped.reason": "constructor" }))).toMatchObject({
    topicId: null,
    omission: { text: "the record's contents; see the header __dlq.errors.dropped.reason" },
  });
});

test("dropped parts without a reason were too large", () => {
  expect(deadLetterIn(recordWith(VALID, { dropped: "headers" }))?.omission?.text).toContain("too large");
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
  expect(deadLetterIn(recordWith(VALID, invalid))).toBeNull();
});

test("a record has no source if it lacks the headers, or if some of its headers are omitted", () => {
  expect(deadLetterIn(recordWith())).toBeNull();
  expect(deadLetterIn({ ...recordWith(VALID), headerCount: 201 })).toBeNull();
});
