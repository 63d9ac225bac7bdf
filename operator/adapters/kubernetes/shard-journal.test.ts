import { describe, expect, test } from "@jest/globals";
import { settle } from "#base/testing/fake-clock.ts";
import type { OtherOperator } from "./operator-pods.ts";
import { decodeRoot } from "./shard-codec.ts";
import { SHARD_LIMITS } from "./shard-limits.ts";
import { brokerLost, comparable, topicCreated } from "./testing/commits.ts";
import { FakeApi } from "./testing/fake-shard-objects.ts";
import { codeOf, stateIn, tookOver, Writer } from "./testing/store-writer.ts";

/** A store with a journal that has pages. */
async function large(options: Parameters<typeof tookOver>[2] = {}, partitions = 1500) {
  const api = new FakeApi();
  const writer = await tookOver(api, "w", options);
  await writer.commit(topicCreated(1, partitions));
  await writer.commit(brokerLost(writer.state));
  const format = (): number => decodeRoot(api.objects.get("demo-root")!).format;
  const isWhole = async () => comparable(await stateIn(api)).join() === comparable(writer.state).join();
  return { api, writer, format, isWhole };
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

describe("for operators of earlier releases", () => {
  const old: OtherOperator = { reason: "pod x is older", isSeen: true };
  /** The chart of the first release has no right to read the operator's own pods. */
  const unseen: OtherOperator = { reason: "pods is forbidden", isSeen: false };

  test("the journal begins when the last of their pods is gone, and is emptied when one comes", async () => {
    let other: OtherOperator | null = old;
    const { writer, format, isWhole } = await large({ whoIsOlder: async () => other });
    const formats = [format()];
    for (other of [{ ...old, isSeen: false }, null, { ...old, isSeen: false }]) {
      await writer.clock.advance(5000);
      await writer.commit(brokerLost(writer.state).slice(0, 1));
      formats.push(format());
    }
    other = old;
    await writer.clock.advance(5000);
    expect([...formats, format(), await isWhole()]).toEqual([1, 1, 6, 6, 1, true]);
  });

  test.each([
    { says: "few shards leaves no journal", shardRowsMax: 1000, comes: null, left: 1 },
    { says: "many shards leaves its journal", shardRowsMax: 50, comes: null, left: 6 },
    { says: "many shards leaves none when one of their pods has come", shardRowsMax: 50, comes: old, left: 1 },
    { says: "many shards leaves none when it may not see pods any more", shardRowsMax: 50, comes: unseen, left: 1 },
  ])("a controller that stops with $says", async ({ shardRowsMax, comes, left }) => {
    let other: OtherOperator | null = null;
    const limits = { ...SHARD_LIMITS, shardRowsMax };
    const { writer, format, isWhole } = await large({ limits, whoIsOlder: async () => other });
    other = comes;
    await writer.store.handOn();
    expect([format(), await isWhole()]).toEqual([left, true]);
  });

  test("a controller that stops during the commit that begins a journal leaves none", async () => {
    const api = new FakeApi();
    const writer = await tookOver(api, "w");
    await writer.commit(topicCreated(1, 1500));
    await Promise.all([writer.commit(brokerLost(writer.state)), writer.store.handOn()]);
    expect(decodeRoot(api.objects.get("demo-root")!).format).toBe(1);
    expect(comparable(await stateIn(api))).toEqual(comparable(writer.state));
  });
});
