import { expect, test } from "@jest/globals";
import { fixedConfigOf, SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import type { TopicId } from "#base/ids.ts";
import { apply } from "./apply.ts";
import { decide } from "./decide.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, type State, stateOf } from "./state.ts";
import { rowWith } from "./testing/rows.ts";

const topicId = "0".repeat(32) as TopicId;
const owner = { namespace: "apps", name: "offsets", uid: "u1", deletionPolicy: "Delete" } as const;
const looked = (state: State): State => {
  const { commits } = decide(state, { kind: "circumstancesChanged" });
  return commits.reduce((before, changes) => apply(before, changes, before.version), state);
};

test("a wrongly made __consumer_offsets forgets nothing more and is nobody's; its partitions stay as many", () => {
  const config = { "retention.ms": "604800000", "segment.bytes": "2048" };
  const topics = [{ topicId, name: "__consumer_offsets", partitionCount: 1, config, owner }];
  const state = looked(
    stateOf({ ...EMPTY_STORED_STATE, topics, partitions: [{ ...rowWith(), topicId }] }, FIRST_VERSION, {}),
  );
  expect(state.topics.get(topicId)).toEqual({
    topicId,
    name: "__consumer_offsets",
    partitionCount: 1,
    config: { "cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": "-1", "segment.bytes": "2048" },
  });
  expect(looked(state)).toBe(state);
});

test("an application's __tidemark_schemas keeps its settings and owner, and only such a topic can be deleted", () => {
  const name = SCHEMAS_TOPIC;
  const outcomeOf = (config: Record<string, string>): unknown => {
    const topics = [{ topicId, name, partitionCount: 1, config, owner }];
    const stored = { ...EMPTY_STORED_STATE, topics, partitions: [{ ...rowWith(), topicId }] };
    const state = looked(stateOf(stored, FIRST_VERSION, {}));
    const request = { kind: "deleteTopics", topics: [{ name, topicId: null }] } as const;
    const { commits } = decide(state, { kind: "topicsDeleteRequested", request });
    return { ...state.topics.get(topicId), isDeleted: commits.length > 0 };
  };
  const config = { "retention.ms": "1000" };
  expect(outcomeOf(config)).toEqual({ topicId, name, partitionCount: 1, config, owner, isDeleted: true });
  expect(outcomeOf(fixedConfigOf(name))).toMatchObject({ isDeleted: false });
});
