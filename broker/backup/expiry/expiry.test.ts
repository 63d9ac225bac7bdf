import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import type { DeletionRow, TopicRow } from "#contract/rows.ts";
import { objectNameOf } from "../../remote/format/object-keys.ts";
import { batchOf } from "../../storage/testing/log-fixture.ts";
import { openPoint } from "../catalog/resolve.ts";
import {
  chunkOf,
  entryOf,
  runOf,
  TIERED_TOPIC,
  TOPIC_ID,
  WINDOW_MS,
  WrittenBackup,
} from "../catalog/testing/written-backup.ts";
import { verifyPoint } from "../catalog/verify.ts";
import { Expiry } from "./expiry.ts";

const DAY_MS = 86_400_000;
const TIERED_METADATA = { topics: [TIERED_TOPIC] };

/** With a `generation` other than "aa", the history in "aa" is that of tiered storage. */
function sceneOf(generation = "aa") {
  const written = new WrittenBackup({ generation });
  const state = { isIdle: true, topic: undefined as TopicRow | undefined, deletions: [] as DeletionRow[] };
  const expiry = new Expiry({
    ...{ backup: written.backup, clock: written.clock, logger: silent, windowMs: () => WINDOW_MS },
    cluster: {
      topic: () => state.topic,
      topics: () => (state.topic ? [state.topic] : []),
      deletions: () => state.deletions,
    },
    config: () => ({ remoteOrphanCheckIntervalMs: DAY_MS }),
    current: () => {
      const { id, timeMs } = written.newest!;
      return { pointId: id, confirmedMs: state.isIdle ? written.clock.now() : timeMs };
    },
  });
  const after = (ms: number) => {
    written.clock.jump(ms);
    return expiry.run();
  };
  const problemsOf = async ({ id }: { id: string }) =>
    (await verifyPoint(await openPoint(written.backup, id))).problems;
  return { written, state, expiry, after, problemsOf, count: (part: string) => written.store.keys(part).length };
}

/** Two restore points; retention has removed the first one's remote segment and bundle from the second. */
async function withRetention({ written }: ReturnType<typeof sceneOf>) {
  written.partition.append([batchOf(["a"])]);
  await written.bundle(1, [chunkOf(["b"], { from: 1 })]);
  const first = await written.point([entryOf([runOf([1, 2], [1, 1])], { history: written.history })]);
  written.partition.append([batchOf(["b"])]);
  written.partition.publish({ logStart: offset(1), segments: written.partition.manifest.segments.slice(1) });
  await written.bundle(2, [chunkOf(["c"], { from: 2 })]);
  const second = await written.point([entryOf([runOf([2, 3], [2, 2])], { history: written.history, logStart: 1 })]);
  return { first, second };
}

const tiered = (more = {}) =>
  ({ topicId: TOPIC_ID, tiering: { generation: "aa", inherits: [], purges: [], ...more } }) as unknown as TopicRow;

test.each(["aa", "ee"])(
  "deleted records stay for the window, and the newest point forever (%s)",
  async (generation) => {
    const scene = sceneOf(generation);
    if (generation !== "aa") scene.state.topic = tiered();
    const { first, second } = await withRetention(scene);
    await scene.after(WINDOW_MS - 1);
    expect(await scene.problemsOf(first)).toEqual([]);
    expect(await scene.after(10 * WINDOW_MS)).toBe(second.timeMs);
    expect(await scene.problemsOf(second)).toEqual([]);
    const kinds = ["/points/", "/metadata/", "/bundles/", "/manifests/", "/segments/"];
    expect(kinds.map(scene.count)).toEqual([1, 1, 1, 1, 1]);
  },
);

test("the restore point of a running topic restore stays without a pin", async () => {
  const scene = sceneOf();
  const { first } = await withRetention(scene);
  scene.state.topic = { restore: { scope: "topic", point: { pointId: first.id } } } as TopicRow;
  await scene.after(10 * WINDOW_MS);
  expect(await scene.problemsOf(first)).toEqual([]);
});

test("a pin whose manifest is lost keeps only the remote segments that precede the manifest", async () => {
  const scene = sceneOf();
  const { first } = await withRetention(scene);
  const { backup, store } = scene.written;
  await backup.pin("keep", first);
  const [pinned] = store.keys("/segments/");
  store.remove(store.keys("/manifests/")[0]!);
  await scene.after(WINDOW_MS);
  await scene.written.point([]);
  await scene.after(10 * WINDOW_MS);
  expect(store.keys("/segments/")).toEqual([pinned]);
});

test("a pinned restore point keeps its objects until it is unpinned", async () => {
  const scene = sceneOf();
  const { first } = await withRetention(scene);
  await scene.written.backup.pin("keep", first);
  await scene.after(10 * WINDOW_MS);
  expect(await scene.problemsOf(first)).toEqual([]);
  await scene.written.backup.unpin("keep");
  await scene.after(DAY_MS);
  expect(["/bundles/", "/segments/"].map(scene.count)).toEqual([1, 1]);
});

test.each([true, false])(
  "a late DELETE does not remove a newer pin; the removal was retried: %s",
  async (isRetried) => {
    const scene = sceneOf();
    const { first } = await withRetention(scene);
    const { backup, store } = scene.written;
    await backup.pin("keep", first);
    for (let round = 0; round < 2; round++) {
      const late = store.hold({ operation: "delete", times: 1 });
      const givenUp = backup.unpin("keep");
      await late.reached;
      if (isRetried) await backup.unpin("keep");
      await backup.pin("keep", first);
      // Older versions know only this key.
      expect(await backup.has(backup.keys.pin("keep", first.id))).toBe(true);
      late.end();
      await givenUp;
      await scene.after(0);
      expect(await backup.pins()).toMatchObject([{ name: "keep", id: first.id }]);
    }
    await scene.after(10 * WINDOW_MS);
    expect(await scene.problemsOf(first)).toEqual([]);
    await backup.unpin("keep");
    await scene.after(DAY_MS);
    expect(store.keys("/pins/")).toEqual([]);
  },
);

test("a late DELETE does not remove the pin of a restore that is offered again", async () => {
  const scene = sceneOf();
  const { first } = await withRetention(scene);
  const { backup, store } = scene.written;
  await backup.pin("restore-c1", first);
  const late = store.hold({ operation: "delete", times: 1 });
  const givenUp = backup.unpin("restore-c1");
  await late.reached;
  await backup.pin("restore-c1", first);
  late.end();
  await givenUp;
  expect(await backup.pins()).toMatchObject([{ name: "restore-c1" }]);
});

test("a pin can be removed from a full bucket", async () => {
  const scene = sceneOf();
  const { backup, store } = scene.written;
  await backup.pin("keep", (await withRetention(scene)).first);
  store.fail({ operation: "put" }, "QuotaExceeded");
  await backup.unpin("keep");
  expect(await backup.pins()).toEqual([]);
});

test("a pin that comes too late for expiry fails", async () => {
  const scene = sceneOf();
  const { first } = await withRetention(scene);
  const put = scene.written.store.hold({ operation: "put", key: "/pins/" });
  const pinned = scene.written.backup.pin("late", first);
  await put.reached;
  await scene.after(10 * WINDOW_MS);
  put.end();
  await expect(pinned).rejects.toThrow("has just expired");
  expect(scene.count("/pins/")).toBe(0);
});

test("a restore point that is pinned again during a pass keeps its objects", async () => {
  const scene = sceneOf();
  const { first } = await withRetention(scene);
  const { backup, store } = scene.written;
  await backup.pin("old", first);
  const get = store.hold({ operation: "get", key: "/pins/old/" });
  const pass = scene.after(10 * WINDOW_MS);
  await get.reached;
  await backup.pin("new", first);
  await backup.unpin("old");
  get.end();
  await pass;
  expect(await scene.problemsOf(first)).toEqual([]);
});

test("the newest complete restore point outlives any number of partial ones", async () => {
  const scene = sceneOf();
  const { second } = await withRetention(scene);
  await scene.written.point(second.partitions, { isPartial: true });
  await scene.written.point(second.partitions, { isPartial: true });
  expect(await scene.after(10 * WINDOW_MS)).toBe(second.timeMs);
  expect(await scene.problemsOf(second)).toEqual([]);
});

test("uploads that wait for a restore point are kept while restore points fail", async () => {
  const scene = sceneOf();
  await withRetention(scene);
  scene.state.isIdle = false;
  await scene.written.bundle(3, [chunkOf(["d"], { from: 3 })]);
  scene.written.partition.append([batchOf(["c"])]);
  await scene.after(10 * WINDOW_MS);
  const entry = entryOf([runOf([3, 4], [3, 3])], { history: scene.written.history, logStart: 1 });
  expect(await scene.problemsOf(await scene.written.point([entry]))).toEqual([]);
});

test("a late restore point of a deposed coordinator does not decide what expires", async () => {
  const scene = sceneOf();
  const { first } = await withRetention(scene);
  const next = await scene.written.point(first.partitions, { previous: first.id });
  expect(await scene.after(WINDOW_MS - 1)).toBe(first.timeMs);
  expect(await scene.problemsOf(next)).toEqual([]);
});

test("a long pause between restore points keeps only one from before the window", async () => {
  const scene = sceneOf();
  const { second } = await withRetention(scene);
  scene.written.clock.jump(2 * WINDOW_MS);
  await scene.written.point(second.partitions);
  expect(await scene.after(0)).toBe(second.timeMs);
});

test.each([
  ["purged", { deletions: [{ topicId: TOPIC_ID, name: "orders", waitingFor: [], purges: ["aa"] }] }, 0],
  ["inherited", { topic: tiered({ generation: "ff", inherits: ["aa"] }) }, 2],
])("a generation that no restore point names is deleted only if it is purged (%s)", async (_, rows, left) => {
  const scene = sceneOf("ee");
  const { first } = await withRetention(scene);
  await scene.written.point([]);
  Object.assign(scene.state, rows);
  await scene.after(WINDOW_MS / 2);
  expect(await scene.problemsOf(first)).toEqual([]);
  await scene.after(10 * WINDOW_MS);
  expect(scene.count("/segments/")).toBe(left);
});

test("the objects of a tiered partition expire also when retention has left it no remote segment", async () => {
  const scene = sceneOf("ee");
  scene.state.topic = tiered();
  await withRetention(scene);
  scene.written.partition.publish({ logStart: offset(3), segments: [] });
  await scene.written.point([entryOf([], { logStart: 3 })]);
  await scene.after(10 * WINDOW_MS);
  expect(["/manifests/", "/segments/"].map(scene.count)).toEqual([1, 0]);
});

test("an earlier leader's claim and unlisted upload expire when retention has left no remote segment", async () => {
  const scene = sceneOf("ee");
  scene.state.topic = tiered();
  const { partition, store, backup } = scene.written;
  partition.publish({ logStart: offset(3), endOffset: offset(3) });
  const kept = store.keys("/topics/");
  const prefix = backup.historyKeys.partitionPrefix(partition, "aa");
  for (const name of ["manifests/0000000000-0000000000-cc", "segments/0000000000-0000000001-cc"])
    store.objects.set(prefix + name, { bytes: new Uint8Array(1), modifiedMs: 0 });
  await scene.written.point([entryOf([], { logStart: 3 })]);
  await scene.after(10 * WINDOW_MS);
  expect(store.keys("/topics/")).toEqual(kept);
});

test("a dropped history expires with its abandoned uploads, but an upload after its last manifest stays", async () => {
  const scene = sceneOf();
  const { partition, store } = scene.written;
  partition.append([batchOf(["a"])]);
  partition.replace(0, [batchOf(["a"])]);
  partition.append([batchOf(["b"])]);
  for (const key of store.keys("/manifests/").toSpliced(1, 1)) store.remove(key);
  await scene.written.point([entryOf([], { logStart: 1 })]);
  await scene.after(10 * WINDOW_MS);
  expect(store.keys("/topics/")).toEqual([partition.keyOf(1)]);
});

test("backup's abandoned upload expires once a later manifest of tiered storage is the history", async () => {
  const scene = sceneOf("ee");
  scene.state.topic = tiered();
  const { partition, store, backup } = scene.written;
  partition.append([batchOf(["a"])]);
  const { modifiedMs } = store.objects.get(store.keys("/manifests/").at(-1)!)!;
  const entry = entryOf([], { history: scene.written.history });
  const [earlier, later] = [1, 2].map((sequence) => {
    const name = objectNameOf({ leaderEpoch: entry.leaderEpoch, sequence, writer: "cc" });
    return backup.historyKeys.segment(partition, { generation: "ee", name });
  });
  store.objects.set(earlier!, { bytes: new Uint8Array(1), modifiedMs: modifiedMs - 1 });
  store.objects.set(later!, { bytes: new Uint8Array(1), modifiedMs: modifiedMs + 1 });
  await scene.written.point([entry]);
  await scene.after(10 * WINDOW_MS);
  expect(store.keys("/ee/0/segments/")).toEqual([later]);
});

test("an abandoned upload before a partition's only manifest expires", async () => {
  const scene = sceneOf();
  const { partition, store } = scene.written;
  partition.append([batchOf(["a"])]);
  partition.replace(0, [batchOf(["a"])]);
  for (const key of store.keys("/manifests/").slice(0, -1)) store.remove(key);
  await scene.written.point([entryOf([], { history: scene.written.history })]);
  await scene.after(WINDOW_MS + 1);
  expect(store.keys("/segments/")).toEqual([partition.keyOf(0)]);
});

test("an unlisted remote segment is kept while the manifest has no object for undeleted offsets", async () => {
  const scene = sceneOf("ee");
  scene.state.topic = tiered();
  const { partition, store } = scene.written;
  partition.append([batchOf(["a"])]);
  const lastCopy = partition.keyOf(0);
  partition.replace(0, [batchOf(["a"])]);
  store.objects.delete(partition.keyOf(0));
  await scene.written.point([entryOf([], { history: scene.written.history })]);
  await scene.after(10 * WINDOW_MS);
  expect(store.keys("/segments/")).toEqual([lastCopy]);

  await scene.written.point([entryOf([], { history: scene.written.history, logStart: 1 })]);
  await scene.after(10 * WINDOW_MS);
  expect(store.keys("/segments/")).toEqual([]);
});

test("deleted tiered records expire after a pass that could not read the kept manifest", async () => {
  const scene = sceneOf("ee");
  scene.state.topic = tiered();
  await withRetention(scene);
  const { store } = scene.written;
  const key = store.keys("/manifests/").at(-1)!;
  const manifest = store.objects.get(key)!;
  store.objects.delete(key);
  await scene.after(10 * WINDOW_MS);
  store.objects.set(key, manifest);
  await scene.after(DAY_MS);
  expect(["/manifests/", "/segments/"].map(scene.count)).toEqual([1, 1]);
});

/** A tiered partition whose newest manifest is named by the pin "keep", and is missing from the bucket. */
async function withLostPinnedManifest() {
  const scene = sceneOf("ee");
  scene.state.topic = tiered();
  const { backup, store } = scene.written;
  const { second } = await withRetention(scene);
  await backup.pin("keep", second);
  store.remove(store.keys("/manifests/").at(-1)!);
  return scene;
}

test("records below a tiered partition's log start expire once a pin with a lost manifest is removed", async () => {
  const scene = await withLostPinnedManifest();
  const { backup, partition } = scene.written;
  partition.publish({ logStart: offset(3), segments: [] });
  await scene.written.point([entryOf([], { logStart: 3 })]);
  await scene.after(10 * WINDOW_MS);
  await backup.unpin("keep");
  await scene.after(DAY_MS);
  expect(["/manifests/", "/segments/"].map(scene.count)).toEqual([1, 0]);
});

test("a damaged manifest below a tiered partition's log start stays while it precedes a lost pinned one", async () => {
  const scene = await withLostPinnedManifest();
  const { partition, store } = scene.written;
  const earlier = store.keys("/manifests/");
  for (const key of earlier) store.damage(key, -2);
  partition.publish({ logStart: offset(3), segments: [] });
  await scene.written.point([entryOf([], { logStart: 3 })]);
  await scene.after(10 * WINDOW_MS);
  expect(store.keys("/manifests/").slice(0, -1)).toEqual(earlier);
});

test("a deleted topic stays restorable if tiered storage caught up after the oldest restore point", async () => {
  const scene = sceneOf("ee");
  const { written } = scene;
  written.partition.append([batchOf(["a"])]);
  written.clock.jump(2 * WINDOW_MS);
  const behind = await written.point([entryOf([])]);
  written.partition.publish({});
  const key = written.store.keys("/manifests/").at(-1)!;
  written.store.objects.set(key, { ...written.store.objects.get(key)!, modifiedMs: written.clock.now() });
  const caughtUp = await written.point([entryOf([], { history: written.history })]);
  await written.point([]);
  scene.state.deletions = [{ topicId: TOPIC_ID, name: "orders", waitingFor: [], purges: ["aa"] }];
  expect(await scene.after(WINDOW_MS - 2000)).toBe(behind.timeMs);
  expect(await scene.problemsOf(caughtUp)).toEqual([]);
  await scene.after(10 * WINDOW_MS);
  expect(scene.count("/topics/")).toBe(0);
});

test.each([
  ["deleted", { partitions: [], metadata: { topics: [] } }],
  ["no longer tiered", { partitions: [entryOf([])], metadata: { topics: [{ ...TIERED_TOPIC, isTiered: false }] } }],
])("a purged generation stays while the manifest of a restore point is missing (topic %s)", async (_, newest) => {
  const scene = sceneOf("ee");
  const { written } = scene;
  written.partition.append([batchOf(["a"])]);
  written.clock.jump(2 * WINDOW_MS);
  const behind = await written.point([entryOf([])], { metadata: TIERED_METADATA });
  written.partition.publish({});
  const caughtUp = await written.point([entryOf([], { history: written.history })], { metadata: TIERED_METADATA });
  await written.point(newest.partitions, { metadata: newest.metadata });
  scene.state.topic = tiered({ generation: "ff", purges: ["aa"] });
  const key = written.store.keys("/manifests/").at(-1)!;
  const manifest = written.store.objects.get(key)!;
  written.store.objects.delete(key);
  expect(await scene.after(WINDOW_MS - 2000)).toBe(behind.timeMs);
  written.store.objects.set(key, manifest);
  expect(await scene.problemsOf(caughtUp)).toEqual([]);
  await scene.after(10 * WINDOW_MS);
  expect(scene.count("/topics/")).toBe(0);
});

test("a purged generation of a topic that is tiered again expires once its last upload is settled", async () => {
  const scene = sceneOf("ee");
  const { partition, store, clock } = scene.written;
  const point = () => scene.written.point([entryOf([])], { metadata: TIERED_METADATA });
  scene.state.topic = tiered({ generation: "ff", purges: ["aa"] });
  partition.append([batchOf(["a"])]);
  clock.jump(2 * WINDOW_MS);
  await point();
  partition.append([batchOf(["b"])]);
  store.objects.set(partition.keyOf(1), { ...store.objects.get(partition.keyOf(1))!, modifiedMs: clock.now() });
  store.remove(store.keys("/manifests/").at(-1)!);
  await point();
  await scene.after(WINDOW_MS - 1);
  expect(scene.count("/segments/")).toBe(2);
  clock.jump(WINDOW_MS);
  await point();
  await point();
  await scene.after(WINDOW_MS - 1);
  expect(scene.count("/topics/")).toBe(0);
});

test("a damaged pin stops the expiry of objects", async () => {
  const scene = sceneOf();
  const { first } = await withRetention(scene);
  await scene.written.backup.pin("keep", first);
  scene.written.store.damage(scene.written.store.keys("/pins/")[0]!, -2);
  await scene.after(10 * WINDOW_MS);
  expect(["/bundles/", "/segments/"].map(scene.count)).toEqual([2, 2]);
});

test("an idle backup is listed only once a day", async () => {
  const scene = sceneOf();
  await withRetention(scene);
  await scene.after(10 * WINDOW_MS);
  scene.written.clock.jump(10 * WINDOW_MS);
  expect(scene.expiry.isDue).toBe(false);
  scene.expiry.onPoint();
  expect(scene.expiry.isDue).toBe(true);
});
