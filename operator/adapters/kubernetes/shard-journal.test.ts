import { expect, test } from "@jest/globals";
import { settle } from "#base/testing/fake-clock.ts";
import { decodeRoot } from "./shard-codec.ts";
import { SHARD_LIMITS } from "./shard-limits.ts";
import { brokerLost, comparable, topicCreated } from "./testing/commits.ts";
import { FakeApi } from "./testing/fake-shard-objects.ts";
import { codeOf, stateIn, tookOver, Writer } from "./testing/store-writer.ts";

const hasJournal = (api: FakeApi): boolean => "journal" in decodeRoot(api.objects.get("demo-root")!);

/** A store with a journal that has pages. */
async function large(options: Parameters<typeof tookOver>[2] = {}, partitions = 1500) {
  const api = new FakeApi();
  const writer = await tookOver(api, "w", options);
  await writer.commit(topicCreated(1, partitions));
  await writer.commit(brokerLost(writer.state));
  const isWhole = async () => comparable(await stateIn(api)).join() === comparable(writer.state).join();
  return { api, writer, isWhole };
}

test("a changed row among ten thousand costs a few kilobytes, and a takeover writes the root alone", async () => {
  const { api, writer, isWhole } = await large({}, 10_000);
  const lengths: number[] = [];
  for (const change of brokerLost(writer.state).slice(0, 100)) {
    const before = writer.objects.writtenLength;
    await writer.commit([change]);
    lengths.push(writer.objects.writtenLength - before);
  }
  expect(Math.max(...lengths)).toBeLessThan(10_000);
  expect(await isWhole()).toBe(true);
  expect((await tookOver(api, "next")).objects.writes).toBe(1);
});

test("checkpoints free the journal's pages, so that the objects do not become more", async () => {
  const { api, writer, isWhole } = await large();
  const counts: number[] = [];
  for (let commit = 0; commit < 40; commit++) {
    await writer.commit(brokerLost(writer.state));
    await settle();
    counts.push(api.objects.size);
  }
  expect(counts.at(-1)).toBe(counts[20]);
  expect(await isWhole()).toBe(true);
});

test("commits do not wait for a checkpoint", async () => {
  const { writer, isWhole } = await large();
  const replace = writer.objects.replace.bind(writer.objects);
  let isHeld = false;
  writer.objects.replace = (object) => {
    isHeld ||= object.metadata.name === "demo-1";
    return object.metadata.name === "demo-1" ? new Promise(() => {}) : replace(object);
  };
  for (let commit = 0; commit < 5; commit++) expect(await writer.commit(brokerLost(writer.state))).toBe("committed");
  expect([isHeld, await isWhole()]).toEqual([true, true]);
});

test("a quota of objects refuses a topic that needs another shard, and no election", async () => {
  const { writer, isWhole } = await large();
  writer.objects.create = async () => ({ kind: "refused", reason: "403: exceeded quota" });
  for (let commit = 0; commit < 5; commit++) expect(await writer.commit(brokerLost(writer.state))).toBe("committed");
  expect(await writer.commit(topicCreated(2, 490))).toBe("committed");
  expect(await writer.commit(topicCreated(3, 20))).toEqual({ refused: "403: exceeded quota" });
  expect(await isWhole()).toBe(true);
});

test("the next controller learns what the last commits have changed", async () => {
  const { api, writer } = await large();
  const { expected: _, ...commit } = writer.writeOf(topicCreated(2, 1));
  await writer.commit(commit.changes);
  const { recent = [] } = await new Writer(api, "next").store.load();
  expect([recent.map(({ version }) => version.sequence), recent.at(-1)]).toEqual([[1, 2, 3], commit]);
});

test.each(["demo-page0", "demo-page1"])("%s, changed or gone, is said, and a person can recover", async (name) => {
  const { api } = await large();
  const page = api.objects.get(name)!;
  api.put({ ...page, spec: { ...page.spec, data: page.spec.data.replace(":1", ":2").replace("[1,", "[2,") } });
  expect(await codeOf(stateIn(api))).toBe("STORE_CORRUPT");
  api.objects.delete(name);
  expect(await codeOf(stateIn(api))).toBe("STORE_LOST");
  const { state } = await tookOver(api, "r", { isRecovering: true });
  expect(state.holdings.partitionCount).toBe(1500);
  expect(comparable(await stateIn(api))).toEqual(comparable(state));
});

test.each([
  { says: "few shards leaves no journal", shardRowsMax: 1000, isLeft: false },
  { says: "many shards leaves its journal", shardRowsMax: 50, isLeft: true },
])("a controller that stops with $says", async ({ shardRowsMax, isLeft }) => {
  const { api, writer, isWhole } = await large({ limits: { ...SHARD_LIMITS, shardRowsMax } });
  await writer.store.handOn();
  expect([hasJournal(api), await isWhole()]).toEqual([isLeft, true]);
});

test("a controller that stops during the commit that begins a journal leaves none", async () => {
  const api = new FakeApi();
  const writer = await tookOver(api, "w");
  await writer.commit(topicCreated(1, 1500));
  await Promise.all([writer.commit(brokerLost(writer.state)), writer.store.handOn()]);
  expect(hasJournal(api)).toBe(false);
  expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
});
