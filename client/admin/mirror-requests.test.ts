import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, NO_TOPIC_ID, offset } from "#base/ids.ts";
import { MIRRORED_PARTITIONS_MAX } from "#contract/mirror.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { alterMirror } from "#protocol/apis/32050-alter-mirror.ts";
import { directDial } from "../network/dial.ts";
import { ScriptedBroker } from "../testing/scripted-broker.ts";
import { AdminClient } from "./admin-client.ts";
import { promoteMirrors } from "./mirror-requests.ts";

test("a promotion above the limit on entries is split between topics, and its outcomes keep their order", async () => {
  const broker = await ScriptedBroker.started();
  const topicsPerRequest: number[] = [];
  let promoted = 0;
  broker
    .on(metadata, () => ({ brokers: [{ nodeId: 0, host: "127.0.0.1", port: broker.port }], topics: [] }))
    .on(alterMirror, ({ promotions }) => {
      topicsPerRequest.push(promotions.length);
      const results = promotions.map(({ topicId }) => ({ topicId, errorCode: 0, errorMessage: String(promoted++) }));
      return { throttleTimeMs: 0, errorCode: 0, errorMessage: null, results };
    });
  const closedLogs = new Array(MIRRORED_PARTITIONS_MAX).fill({ leaderEpoch: 0 as LeaderEpoch, logEnd: offset(0) });
  const topics = Array.from({ length: 30 }, () => ({ topicId: NO_TOPIC_ID, closedLogs }));
  const client = new AdminClient({ brokers: [broker.address], name: "c", dial: directDial, security: {}, close() {} });
  const outcomes = await promoteMirrors(client, topics, { isForced: false }).finally(() => {
    client.close();
    broker.close();
  });
  expect(topicsPerRequest).toEqual([24, 6]);
  expect(outcomes.map(({ errorMessage }) => Number(errorMessage))).toEqual([...topics.keys()]);
});

test("a retry supersedes the attempt that has timed out", async () => {
  const broker = await ScriptedBroker.started();
  const attempts: unknown[] = [];
  broker
    .on(metadata, () => ({ brokers: [{ nodeId: 0, host: "127.0.0.1", port: broker.port }], topics: [] }))
    .on(alterMirror, ({ stamp }) => {
      const errorCode = attempts.push(stamp?.attempt) === 1 ? kafkaErrors.REQUEST_TIMED_OUT : 0;
      return { throttleTimeMs: 0, errorCode, errorMessage: null };
    });
  const client = new AdminClient({ brokers: [broker.address], name: "c", dial: directDial, security: {}, close() {} });
  await promoteMirrors(client, [{ topicId: NO_TOPIC_ID, closedLogs: [] }], { isForced: false }).finally(() => {
    client.close();
    broker.close();
  });
  expect(attempts).toEqual([0, 1]);
});
