import { expect, test } from "@jest/globals";
import { NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import type { SourceTopic, TopicMirror } from "#contract/mirror.ts";
import { LONG_MAX } from "#contract/keys/constants.ts";
import type { MirroredPartition, MirroredTopic } from "../../client/admin/mirror-status.ts";
import { copiedConfigOf, followedTopics, isSelectedTopic, isUpToDate, mayBeAnotherTopic } from "./topic-plan.ts";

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

test.each([
  ["delete.retention.ms", "-1", LONG_MAX],
  ["retention.ms", "soon", "-1"],
  ["cleanup.policy", "archive", ""],
  ["segment.ms", "-1", undefined],
])("%s=%s is reported, and replaced by %j", (key, value, used) => {
  const copied = copiedConfigOf({ ...config, [key]: value });
  expect(copied).toEqual({ config: { ...config, [key]: used }, problems: [expect.stringContaining(key)] });
});

test("omitted settings get the values that delete nothing, and these do not contradict the others", () => {
  expect(copiedConfigOf({}).config).toEqual({ ...config, "cleanup.policy": "" });
  expect(copiedConfigOf({ "cleanup.policy": "compact", "max.compaction.lag.ms": "5" }).config).toMatchObject({
    "delete.retention.ms": LONG_MAX,
    "min.compaction.lag.ms": LONG_MAX,
    "max.compaction.lag.ms": LONG_MAX,
  });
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

test("after the source gains topic ids, a mirrored topic is still followed, and a promoted one stays promoted", () => {
  const withoutId = { ...source, sourceTopicId: NO_TOPIC_ID };
  expect(followedTopics([source], { topics: [local(withoutId)], promotions: [] })).toEqual([withoutId]);
  const promotion = { ...withoutId, topicId: "deleted" as TopicId, timeMs: 0, isForced: false };
  expect(followedTopics([source], { topics: [], promotions: [promotion] })).toEqual([]);
});

test("without a topic id, settings are followed only while the logs are being compared", () => {
  const outcomes = [0, 60_000].map((heartbeatAgeMs) => {
    const partitions = [{ sourceHighWatermark: 5, heartbeatAgeMs } as MirroredPartition];
    return mayBeAnotherTopic(source, { ...local({ sourceTopicId: NO_TOPIC_ID }), partitions });
  });
  expect([...outcomes, mayBeAnotherTopic(source, local())]).toEqual([false, true, false]);
});

test("a dead-letter topic's opt-in is copied, and so is its revocation", () => {
  const key = "errors.deadletterqueue.group.enable";
  expect(copiedConfigOf({ [key]: "true" }).config[key]).toBe("true");
  expect(copiedConfigOf({ [key]: "false" }).config[key]).toBeUndefined();
  expect(copiedConfigOf({ [key]: "false" }, { [key]: "true" }).config[key]).toBe("false");
});

test("a synced source outdates only a copy that can get flush.messages and has none", () => {
  const copies = [{ flushMessages: "" }, { flushMessages: "1" }, { flushMessages: "5" }, {}];
  const upToDate = (isSynced: boolean): boolean[] =>
    copies.map((copy) => isUpToDate({ ...source, isSynced }, { ...local(), ...copy }));
  expect(upToDate(true)).toEqual([false, true, true, true]);
  expect(upToDate(false)).toEqual([true, true, true, true]);
});
