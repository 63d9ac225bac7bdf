import { expect, jest, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { PartitionCopy } from "./partition-copy.ts";
import { type FetcherContext, SourceFetcher } from "./source-fetcher.ts";
import { copiedTopic } from "./testing/batches.ts";

test.each([
  [9, ["copying waits for the source's high watermark"]],
  [10, []],
])("after 10 copied records, a source high watermark of %d logs %j", async (highWatermark, messages) => {
  const copy = new PartitionCopy(copiedTopic(), 0);
  copy.onSourceLeader(1, 5);
  copy.onLocated({ logStart: 0, logEnd: 10, hasOpenTransaction: false, last: null, caughtUpAtMs: 0 });
  const partitions = [{ partitionIndex: 0, errorCode: 0, records: null, highWatermark, logStartOffset: 0 }];
  const responses = [{ topic: "", topicId: copy.topic.sourceTopicId, partitions }];
  const appender = { isFull: false, send: async () => {} };
  const send = async (_: unknown, request: (version: number) => unknown): Promise<object> => {
    request(13);
    // The fetcher stops after this response.
    appender.isFull = true;
    return { errorCode: 0, sessionId: 1, throttleTimeMs: 0, responses };
  };
  const [clock, warn] = [new FakeClock(), jest.fn()];
  const source = { brokerCount: 1, connection: async () => ({ send }) };
  const context = { clock, source, logger: { warn }, limit: null, appenderOf: () => appender };
  const fetcher = new SourceFetcher(1, context as unknown as FetcherContext);
  fetcher.add(copy);
  await Promise.all([fetcher.run(), clock.advance(100)]);
  expect(warn.mock.calls.map(([message]) => message)).toEqual(messages);
});
