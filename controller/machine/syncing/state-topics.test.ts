import { expect, test } from "@jest/globals";
import { controllerEpoch, topicId } from "#base/ids.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { TopicRow } from "#contract/rows.ts";
import { BackupCluster, backedUpTopic, having, offerOf, RESTORED } from "../../testing/backup-cluster.ts";
import { apply } from "../apply.ts";
import type { Change } from "../changes.ts";
import { decide } from "../decide.ts";
import type { Event } from "../events.ts";
import { checkInvariants } from "../invariants.ts";
import { recoveredChanges } from "../recovered-metadata.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, snapshotRows, type State, stateOf, topicByName } from "../state.ts";
import { Scenario } from "../testing/scenario.ts";

/* scenarios/synced-state-topics.txt has the requests of clients. */

const SYNCED = { "flush.messages": "1" };
const REVIEW: Event = { kind: "circumstancesChanged" };

function stateAfter(...lines: string[]): State {
  const scenario = new Scenario();
  // A broker of 0.7.0 gives the cluster an unsynced default.
  for (const line of ["register 1 0.7.0", `create ${OFFSETS_TOPIC} on=1`, ...lines]) scenario.run(line);
  return scenario.state;
}

const committed = (state: State, changes: readonly Change[]): State => {
  checkInvariants(state, changes);
  return apply(state, changes, state.version);
};
const after = (state: State, event: Event): State => decide(state, event).commits.reduce(committed, state);
const kindsOf = (state: State, event: Event): string[][] =>
  decide(state, event).commits.map((changes) => changes.map(({ kind }) => kind));

const deletionOf = (name: string): Event => ({
  kind: "topicsDeleteRequested",
  request: { kind: "deleteTopics", topics: [{ name, topicId: null }] },
});

const offsetsIn = (state: State): TopicRow => topicByName(state, OFFSETS_TOPIC)!;

function settingIn(state: State): string {
  const { config, syncsWithUserTopics } = offsetsIn(state);
  return `${config["flush.messages"] ?? "unset"}${syncsWithUserTopics ? " by the controller" : ""}`;
}

/** A controller of 0.7.0 changes `config`, and keeps the fields that it does not know. */
function alteredByOldController(state: State, name: string, own: ConfigMap): State {
  const topic = topicByName(state, name)!;
  const { "flush.messages": _, ...config } = topic.config;
  return committed(state, [{ kind: "topic", row: { ...topic, config: { ...config, ...own } } }]);
}

test("a new controller syncs the offsets of a cluster that has a synced topic, once", () => {
  const upgraded = after(alteredByOldController(stateAfter("create t on=1"), "t", SYNCED), REVIEW);
  expect(settingIn(upgraded)).toBe("1 by the controller");
  expect(decide(upgraded, REVIEW).commits).toEqual([]);
});

test.each([
  ["removed the setting", OFFSETS_TOPIC, {}, "1 by the controller", "unset"],
  ["changed the setting", OFFSETS_TOPIC, { "flush.messages": "100" }, "100", "100"],
  ["ended the syncing of the last topic", "t", {}, "unset", "unset"],
])("a user has %s during a rollback", (_, name, own, upgraded, withoutTopic) => {
  const state = after(alteredByOldController(stateAfter("create t on=1 flush.messages=1"), name, own), REVIEW);
  expect([settingIn(state), settingIn(after(state, deletionOf("t")))]).toEqual([upgraded, withoutTopic]);
});

test("the static default starts and ends the syncing, and `synced` is cleared first", () => {
  const started = after(
    { ...stateAfter("create t on=1"), staticConfig: { "log.flush.interval.messages": "1" } },
    REVIEW,
  );
  expect(settingIn(started)).toBe("1 by the controller");
  const row = started.partitions.get(offsetsIn(started).topicId)![0]!;
  const { leader: broker, leaderEpoch, partitionEpoch } = row;
  const report = { kind: "syncedReported", broker, partition: row, leaderEpoch, partitionEpoch, synced: true } as const;
  const relaxed = { ...after(started, report), staticConfig: {} };
  expect(kindsOf(relaxed, REVIEW)).toEqual([["partition"], ["topic"]]);
  expect(settingIn(after(relaxed, REVIEW))).toBe("unset");
});

test.each([
  ["omits the key keeps the controller's setting", [], "1 by the controller"],
  ["has the key makes the setting the user's", [{ key: "flush.messages", operation: "set", value: "1" }], "1"],
] as const)("an AlterConfigs request that %s", (_, changes, setting) => {
  const state = stateAfter("create t on=1 flush.messages=1", `synced ${OFFSETS_TOPIC}-0`);
  const resources = [{ kind: "topic", name: OFFSETS_TOPIC, changes, replaces: true }] as const;
  const event: Event = {
    kind: "configsAlterRequested",
    request: { kind: "alterConfigs", resources, validateOnly: false },
  };
  expect(kindsOf(state, event)).toEqual([["topic"]]);
  expect(settingIn(after(state, event))).toBe(setting);
});

test.each([
  ["the controller's", [], "unset"],
  ["a user's", [`config ${OFFSETS_TOPIC} flush.messages=1`], "1"],
])("after a recovery of the metadata, %s setting is still known as such", (_, lines, withoutTopic) => {
  const kept = snapshotRows(stateAfter("create t on=1 flush.messages=1", ...lines));
  // The store was set back to a time when it had another synced topic.
  const forgotten = { topicId: topicId("f".repeat(32)), name: "u", config: SYNCED, partitionCount: 0 };
  const old = stateOf({ ...EMPTY_STORED_STATE, topics: [forgotten] }, FIRST_VERSION, {});
  const recovered = apply(old, recoveredChanges(old, { kept, epoch: controllerEpoch(1000) }), FIRST_VERSION);
  expect(offsetsIn(after(recovered, REVIEW)).config).toMatchObject(SYNCED);
  expect(settingIn(after(recovered, deletionOf("t")))).toBe(withoutTopic);
});

test.each([
  ["a synced topic, from 0.7.0", SYNCED, {}, "1 by the controller"],
  ["a synced topic", SYNCED, { config: SYNCED, syncsWithUserTopics: true }, "1 by the controller"],
  ["no synced topic", { "flush.messages": "100" }, { config: SYNCED, syncsWithUserTopics: true }, "unset"],
  ["a user's setting", { "flush.messages": "100" }, { config: SYNCED }, "1"],
] as const)("the restore of a point with %s", async (_, config, offsets, setting) => {
  const cluster = await BackupCluster.of(RESTORED, [having({ hasSource: true }), having({ hasSource: true })]);
  const topics = [backedUpTopic(OFFSETS_TOPIC, offsets), backedUpTopic("t", { config })];
  const event: Event = { kind: "clusterRestoreRequested", request: offerOf({ topics }), start: 0 };
  const state = { ...cluster.state, backupOptions: RESTORED };
  expect(decide(state, event).commits).toHaveLength(1);
  expect(settingIn(after(state, event))).toBe(setting);
});

test("the deletion of the last synced topic reads no other user topic", () => {
  const state = stateAfter("create other on=1", "create t on=1 flush.messages=1");
  const topics = new Map(state.topics);
  const other = topicByName(state, "other")!;
  const { proxy, revoke } = Proxy.revocable(other, {});
  topics.set(other.topicId, proxy);
  revoke();
  expect(settingIn(after({ ...state, topics }, deletionOf("t")))).toBe("unset");
});
