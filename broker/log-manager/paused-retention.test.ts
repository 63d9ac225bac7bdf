import { expect, test } from "@jest/globals";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { LogConfig } from "../storage/log-config.ts";
import { LogFixture, TOPIC_ID } from "../storage/testing/log-fixture.ts";
import { CoordinatorScene } from "../testing/coordinator-scene.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { earlierLogConfigs } from "./log-config-of.ts";

const WEEKS_MS = 21 * 86_400_000;

function configsOf(config: TopicRow["config"]): { paused: LogConfig; resumed: LogConfig } {
  const resumed: TopicRow = { topicId: TOPIC_ID, name: "resumed", config, partitionCount: 1 };
  const topics: TopicRow[] = [resumed, { ...resumed, name: "paused", isRetentionPaused: true }];
  const rows = { brokers: [], topics, partitions: [], deletions: [], brokerConfigs: [] };
  const configOf = earlierLogConfigs(rows, { broker: "1", static: {} });
  const small = { segmentBytes: 80 };
  return { resumed: { ...configOf("resumed"), ...small }, paused: { ...configOf("paused"), ...small } };
}

test("old and surplus records stay until retention is resumed", async () => {
  const { paused, resumed } = configsOf({ "retention.ms": "1000", "retention.bytes": "1" });
  const fixture = new LogFixture(paused);
  const log = await fixture.open();
  for (const value of ["a", "b", "c"]) fixture.append([value]);
  await fixture.written();
  const round = { nowMs: fixture.clock.now() + WEEKS_MS, highWatermark: log.logEnd };
  expect(await log.expireSegments(round)).toBeNull();
  log.configure(resumed);
  expect(await log.expireSegments(round)).toBe(3);
});

test("compaction continues, but removes no tombstone until retention is resumed", async () => {
  const { paused, resumed } = configsOf({ "cleanup.policy": "compact" });
  const fixture = new LogFixture(paused);
  const log = await fixture.open();
  fixture.appendKeyed([["gone", "old"]]);
  fixture.appendKeyed([["gone", null]]);
  const compact = async (): Promise<string[]> => {
    for (const value of ["1", "2"]) fixture.appendKeyed([["kept", value]]);
    await fixture.written();
    await fixture.compact();
    fixture.clock.jump(WEEKS_MS);
    return await fixture.values();
  };
  await compact();
  expect(await compact()).toEqual(["", "1", "2"]);
  log.configure(resumed);
  expect(await compact()).toEqual(["1", "2"]);
});

test("group offsets and transactional ids stay until retention of their internal topics is resumed", async () => {
  const scene = await CoordinatorScene.start(1 << 28);
  const { clock, context } = scene.broker;
  await scene.settled(scene.commit("group"));
  await scene.settled(scene.initProducer("id"));
  const rows = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC].map((name) => context.image.topicByName(name)!);
  const countsAfterExpiry = async (topics: readonly TopicRow[]): Promise<number[]> => {
    scene.broker.apply({ topics });
    clock.jump(WEEKS_MS);
    context.expireOffsets();
    await scene.pass(50);
    const { groups } = await scene.client.request(listGroups, 5, { statesFilter: [], typesFilter: [] });
    return [groups.length, [...context.transactions.partitions[0]!.list()].length];
  };
  context.transactions.start();
  expect(await countsAfterExpiry(rows.map((row) => ({ ...row, isRetentionPaused: true })))).toEqual([1, 1]);
  expect(await countsAfterExpiry(rows)).toEqual([0, 0]);
  context.transactions.stop();
});
