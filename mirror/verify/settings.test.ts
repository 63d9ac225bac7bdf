import { expect, test } from "@jest/globals";
import type { MirroredTopic } from "../../client/admin/mirror-status.ts";
import { drainedTopic } from "../testing/drained-topic.ts";
import { syncDifferences } from "./settings.ts";

const configs = ([source, target]: [string, string]) => ({
  source: { "flush.messages": source },
  target: { "flush.messages": target },
});

test.each<[string, string]>([
  ["1", "1"],
  ["10000", "1"],
  ["10000", "20000"],
])("flush.messages=%s in the source and %s in the target is no difference", (...values) => {
  expect(syncDifferences(drainedTopic(), configs(values))).toEqual([]);
});

test.each<[Partial<MirroredTopic>, string, boolean]>([
  [{ flushMessages: "" }, "a mirror of 0.8.0", true],
  [{}, "controller or broker before 0.8.0", false],
  [{ flushMessages: "5" }, "own value", false],
  [{ flushMessages: "", mirror: null }, "after the promotion", false],
])("the unsynced copy %j of a synced topic fails, and the remedy says why", (copy, cause, isPending) => {
  const [difference] = syncDifferences({ ...drainedTopic(), ...copy }, configs(["1", "5"]));
  expect(difference).toMatchObject({ verdict: "different", remedy: expect.stringContaining(cause) });
  expect(difference!.isPending === true).toBe(isPending);
});
