import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID } from "#base/ids.ts";
import type { TopicMetadata } from "./copied-topic.ts";
import { copiedTopic } from "./testing/batches.ts";
import { isLatestEpoch, type SourceView, suspectIdentity } from "./topic-failures.ts";

const topic = copiedTopic();

function view({ errorCode = 0, topicId = topic.sourceTopicId as string, epochs = [3, 3] } = {}): SourceView {
  const partitions = epochs.map((leaderEpoch, partitionIndex) => ({ partitionIndex, leaderEpoch }));
  return { otherClusterId: null, topics: new Map([[topic.name, { errorCode, topicId, partitions } as TopicMetadata]]) };
}

test.each([
  ["another cluster id", { ...view(), otherClusterId: "other" }, "SourceClusterChanged"],
  ["another topic id", view({ topicId: "3".repeat(32) }), "SourceTopicRecreated"],
  ["fewer partitions and no id", view({ topicId: NO_TOPIC_ID, epochs: [0] }), "SourceTopicRecreated"],
  ["no such topic", view({ errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION }), "SourceTopicDeleted"],
])("a source with %s fails the topic, unless a broker disagrees", (_, found, reason) => {
  const suspected = suspectIdentity(found, topic)!;
  expect([suspected.failure.reason, suspected.isConfirmedBy(found)]).toEqual([reason, true]);
  expect(suspected.isConfirmedBy(view())).toBe(false);
});

test("a missing permission, outdated partitions and an upgrade to topic ids fail nothing", () => {
  expect(suspectIdentity(view({ errorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED }), topic)).toBeNull();
  expect(suspectIdentity(view({ epochs: [3] }), topic)).toBeNull();
  expect(suspectIdentity(view(), copiedTopic({ sourceTopicId: NO_TOPIC_ID }))).toBeNull();
});

test("the short log of a deposed leader is not confirmed", () => {
  const of = { topic: topic.name, partition: 1, epoch: 3 };
  expect([isLatestEpoch(view(), of), isLatestEpoch(view({ epochs: [3, 4] }), of)]).toEqual([true, false]);
});
