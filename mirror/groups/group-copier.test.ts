import { expect, test } from "@jest/globals";
import { NO_TOPIC_ID } from "#base/ids.ts";
import type { MirroredTopic } from "../../client/admin/mirror-status.ts";
import { drainedTopic } from "../testing/drained-topic.ts";
import { hasFinalEnds, waitsForGroup } from "./group-copier.ts";
import { isCopied } from "./logs.ts";

const topic = (...highWatermarks: number[]): MirroredTopic => {
  const partitions = highWatermarks.map((highWatermark) => ({ highWatermark, logEnd: 9 }));
  return { partitionCount: 2, partitions } as unknown as MirroredTopic;
};

test("the last copy waits for every leader, and for each high watermark to reach its log end", () => {
  expect([topic(9, 9), topic(9), topic(9, 8)].map(hasFinalEnds)).toEqual([true, false, false]);
});

test("the last copy waits for an unavailable group, unless the process or every closing topic accepts it", () => {
  const plain = drainedTopic();
  const accepting = { ...plain, mirror: { ...plain.mirror!, accepted: ["group:a"] } };
  expect(["a", "b", "c"].filter((id) => waitsForGroup(id, [accepting], ["group:b"]))).toEqual(["c"]);
  expect(waitsForGroup("a", [accepting, plain], [])).toBe(true);
});

test("the offsets of a stalled topic are copied only if it has an id in the source", () => {
  const stalled = (sourceTopicId: string) => ({ mirror: { state: "copying", sourceTopicId, stall: {} } });
  expect(([stalled("a"), stalled(NO_TOPIC_ID)] as unknown as MirroredTopic[]).map(isCopied)).toEqual([true, false]);
});
