import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { deadLetterOf } from "#contract/dead-letter-headers.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { fixtureOf, WRITERS } from "./fixtures.ts";

test("stored dead letters give the id of their source topic, and why their contents are missing", () => {
  const file = fixtureOf(WRITERS[0], "letter-headers.json");
  const { batches } = JSON.parse(readFileSync(file, "utf8")) as { batches: string[] };
  const letters = batches
    .flatMap((batch) => [...recordsOf(new Uint8Array(Buffer.from(batch, "base64")))])
    .map(({ headers }) => {
      const texts = new Map(headers.map(({ key, value }) => [key, value && Buffer.from(value).toString()]));
      return deadLetterOf((name) => texts.get(name) ?? null);
    });
  const source = { topic: "t", topicId: "AAAAAAAAAAAAAAAAAAAAAQ", partition: 0, group: "g" };
  const lacking = (lacksKeyAndValue: boolean, why: string) => ({
    lacksKeyAndValue,
    text: expect.stringContaining(why),
  });
  expect(letters).toEqual([
    { ...source, offset: 0, omission: null },
    { ...source, offset: 1, omission: lacking(false, "too large") },
    { ...source, offset: 2, omission: lacking(true, "too large") },
    { ...source, offset: 3, omission: lacking(true, "could not read") },
  ]);
});
