import { expect, test } from "@jest/globals";
import { silent } from "#base/logging.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { consumerGroupRecord } from "./consumer/consumer-group-records.ts";
import { StoredGroups } from "./stored-groups.ts";

test("of groups that were deleted nothing stays in memory", () => {
  const stored = new StoredGroups(silent);
  const records = ["a", "b"].map((id) => consumerGroupRecord(id, { kind: "target", value: { epoch: 1 } }, 0));
  const deletion = { key: records[0]!.key, value: null };
  stored.apply([buildBatch([...records, deletion].map((record) => ({ ...record, timestamp: 0 })))]);
  expect([...stored.groups.keys()]).toEqual(["b"]);
});
