import { expect, test } from "@jest/globals";
import { NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import type { SourceTopic, TopicMirror } from "#contract/mirror.ts";
import type { MirroredTopic } from "../../client/admin/mirror-status.ts";
import { copiedConfigOf, followedTopics, hasGainedTopicId, isSelectedTopic, isUpToDate } from "./topic-plan.ts";

const config = { "cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": "-1" };
const origin = { sourceClusterId: "old", sourceTopicId: "first" as TopicId };
const source: SourceTopic = { name: "orders", ...origin, partitionCount: 2, config };
const local = (mirror: Partial<TopicMirror> = {}): MirroredTopic => ({
  name: "orders",
  topicId: "local" as TopicId,
  partitionCount: 2,
  mirror: { ...origin, state: "copying", ...mirror },
  copiedConfig: config,
  partitions: [],
});

test("internal and reserved topics are never selected", () => {
  expect(isSelectedTopic(["*"], { name: "_schemas", isInternal: false })).toBe(true);
  expect(isSelectedTopic(["*"], { name: "__other", isInternal: true })).toBe(false);
  expect(isSelectedTopic(["*"], { name: "__share_group_state", isInternal: false })).toBe(false);
});

test("retention is copied, and replication and tiering settings are not", () => {
  const effective = { ...config, "min.insync.replicas": "3", "remote.storage.enable": "true" };
  expect(copiedConfigOf(effective)).toEqual({ config, problems: [] });
});

test("the timestamp limit of an old Kafka becomes both limits", () => {
  const copied = copiedConfigOf({ ...config, "message.timestamp.difference.max.ms": "5" }).config;
  expect(copied).toEqual({
    ...config,
    "message.timestamp.after.max.ms": "5",
    "message.timestamp.before.max.ms": "5",
  });
});

test("an invalid value is reported and omitted, but a topic of unknown retention is not mirrored", () => {
  const omitted = copiedConfigOf({ ...config, "delete.retention.ms": "-1" });
  expect([omitted.config, omitted.problems.length]).toEqual([config, 1]);
  expect(copiedConfigOf({ ...config, "retention.ms": "soon" }).config).toBeNull();
  expect(copiedConfigOf({ "cleanup.policy": "delete" }).config).toBeNull();
});

test("a topic is followed until it fails, closes, is re-created at the source, or was promoted", () => {
  const isFollowed = (...topics: MirroredTopic[]): boolean =>
    followedTopics([source], { topics, promotions: [] }).length === 1;
  expect([isFollowed(), isFollowed(local()), isFollowed(local({ state: "draining" }))]).toEqual([true, true, true]);
  expect(isFollowed(local({ state: "closing" }))).toBe(false);
  expect(isFollowed(local({ failure: { reason: "Truncated", message: "" } }))).toBe(false);
  expect(isFollowed(local({ sourceTopicId: "second" as TopicId }))).toBe(false);
  const promotion = { ...origin, name: "orders", topicId: "deleted" as TopicId, timeMs: 0, isForced: false };
  expect(followedTopics([source], { topics: [], promotions: [promotion] })).toEqual([]);
});

test("only a new topic, added partitions or changed settings need a request", () => {
  expect(isUpToDate(source, local())).toBe(true);
  expect(isUpToDate(source, undefined)).toBe(false);
  expect(isUpToDate(source, local({ state: "checking" }))).toBe(false);
  expect(isUpToDate({ ...source, partitionCount: 3 }, local())).toBe(false);
  expect(isUpToDate({ ...source, config: { ...config, "retention.ms": "5" } }, local())).toBe(false);
});

test("a source that gains topic ids is told from one that never has or always had them", () => {
  const withoutId = { sourceTopicId: NO_TOPIC_ID };
  expect(hasGainedTopicId(source, local(withoutId))).toBe(true);
  expect(hasGainedTopicId({ ...source, ...withoutId }, local(withoutId))).toBe(false);
  expect([hasGainedTopicId(source, local()), hasGainedTopicId(source, undefined)]).toEqual([false, false]);
});
