import { afterEach, expect, jest, test } from "@jest/globals";
import type { RequestContext } from "../route.ts";
import { storedBatch } from "./testing/stored-log.ts";
import { TopicSource } from "./topic-source.ts";

afterEach(() => void jest.restoreAllMocks());

test("a throttled fetch of outcomes is retried without another fetch with read_uncommitted", async () => {
  jest.spyOn(TopicSource.prototype, "refresh").mockResolvedValue(null);
  const source = await TopicSource.open({} as RequestContext, { topic: "t", isCommittedOnly: false });
  const batches = storedBatch(0, ["a"], { producer: { id: 1, epoch: 0, baseSequence: 0 }, isTransactional: true });
  const ends = { highWatermark: 2, lastStableOffset: 2, visibleEnd: 2 };
  const response = { partition: 0, batches, aborted: [], errorCode: 0, divergence: null, ...ends };
  const fetch = jest.spyOn(source, "fetch").mockResolvedValue([{ kind: "response", partition: 0, response }]);
  fetch.mockResolvedValueOnce([{ kind: "response", partition: 0, response }]).mockResolvedValueOnce([]);
  expect(await source.fetchWithOutcomes([{ partition: 0, offset: 0, maxBytes: 1024 }])).toHaveLength(1);
  expect(fetch.mock.calls.map(([, options]) => options?.isCommittedOnly === true)).toEqual([false, true, true]);
});
