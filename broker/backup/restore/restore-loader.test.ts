import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { type LeaderEpoch, leaderEpoch, offset, type TopicId } from "#base/ids.ts";
import type { BackedUpTopic } from "#contract/backup-metadata.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { contiguousBatches } from "../../replication/mirror/mirrored-batches.ts";
import { batchOf } from "../../storage/testing/log-fixture.ts";
import { stamped } from "../../remote/read/testing/stored-partition.ts";
import { transactionRecord } from "../../transactions/transaction-records.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { chunkOf, entryOf, runOf, TOPIC_ID } from "../catalog/testing/written-backup.ts";
import { RestoringCluster } from "./testing/restoring-cluster.ts";
import { transactionOf } from "./testing/transactions.ts";

const NOT_SERVED = [`error ${kafkaErrors.NOT_LEADER_OR_FOLLOWER}`];
const thrice = (bounds: readonly number[]) => [bounds, bounds, bounds];

let scene: RestoringCluster;
beforeEach(() => void (scene = new RestoringCluster()));
afterEach(() => expect(scene.cluster.failures).toEqual([]));

/** Offsets 0 to 3, from two leaders. */
async function twoRuns({ logStart = 0 } = {}) {
  const { source } = scene;
  await source.bundle(1, [chunkOf(["a", "b"])]);
  await source.bundle(1, [chunkOf(["c", "d"], { from: 2, epoch: 2 })], "cc");
  return await source.point([
    entryOf([runOf([0, 2], [1, 1]), runOf([2, 4], [1, 1], { writer: "cc", epoch: 2 })], { logStart }),
  ]);
}

/** Offsets 0 to 2 are history, and offset 3 is the tail. */
async function withHistory({ logStart = 0 } = {}) {
  const { source } = scene;
  source.partition.append(["a", "b", "c"].map((value) => batchOf([value])));
  await source.bundle(1, [chunkOf(["d"], { from: 3 })]);
  return await source.point([entryOf([runOf([3, 4], [1, 1])], { history: source.history, logStart })]);
}

test("a partition serves unchanged offsets and leader epochs, but only once the controller allows it", async () => {
  await scene.start(await twoRuns({ logStart: 1 }));
  expect(scene.loadedEpochs).toEqual([100]);
  expect(scene.bounds()).toEqual(thrice([1, 4]));
  expect([1, 2, 3].map((id) => scene.cluster.replica(id).role)).toEqual(["opening", "opening", "opening"]);
  expect(scene.leader.isReadyAsLeader).toBe(false);
  await scene.serve();
  expect([scene.leader.role, scene.leader.isReadyAsLeader]).toEqual(["leader", true]);
  expect(await scene.consumed()).toEqual(["1:b", "2:c", "3:d"]);
  expect([1, 2].map((at) => scene.leader.log.epochAt(offset(at)))).toEqual([1, 2]);
});

test.each([0, 2 ** 33])("a mirrored log with a gap of 2^33 offsets is restored from offset %d", async (logStart) => {
  const [logEnd, leaderEpoch] = [offset(0), 1 as LeaderEpoch];
  const gap = contiguousBatches({ records: new Uint8Array(0), gapEnd: offset(2 ** 33) }, { logEnd, leaderEpoch });
  const { source } = scene;
  await source.bundle(1, [{ ...chunkOf(["a"]), to: offset(2 ** 33), pieces: [gap as Uint8Array] }]);
  await source.bundle(2, [chunkOf(["a"], { from: 2 ** 33 })]);
  await scene.start(await source.point([entryOf([runOf([0, 2 ** 33 + 1], [1, 2])], { logStart })]));
  await scene.serve();
  expect([scene.bounds(), await scene.consumed()]).toEqual([thrice([logStart, 2 ** 33 + 1]), [`${2 ** 33}:a`]]);
});

test("history stays in the object store, and no follower leaves the ISR for lacking it", async () => {
  await scene.start(await withHistory({ logStart: 1 }), { isTiered: true });
  expect(scene.loadedEpochs).toEqual([100]);
  expect(scene.bounds()).toEqual(thrice([1, 4]));
  expect([1, 2, 3].map((id) => scene.cluster.replica(id).log.localStart)).toEqual([3, 3, 3]);
  expect(scene.cluster.proposals()).toEqual([]);
});

test("a topic that is not tiered is loaded with its history", async () => {
  await scene.start(await withHistory({ logStart: 1 }));
  await scene.serve();
  expect(await scene.consumed()).toEqual(["1:b", "2:c", "3:d"]);
  expect(scene.leader.log.remote).toBeNull();
});

test.each([
  { lost: [0], logStart: 1, local: ["3:d", "4:e", "5:f"] },
  { lost: [1, 4], logStart: 0, local: ["0:a", "2:c", "3:d", "5:f"] },
  { lost: [2, 3, 5], logStart: 0, local: ["0:a", "1:b", "4:e"] },
  { lost: [3], logStart: 0, local: ["4:e", "5:f"] },
  { lost: [0, 1, 2, 3, 4, 5], logStart: 6, local: [] },
])(
  "a partial restore without offsets $lost keeps all others, and the end offset",
  async ({ lost, logStart, local }) => {
    const { source } = scene;
    for (const [from, value] of [..."abcdef"].entries()) {
      if (from < 3) source.partition.append([batchOf([value])]);
      else await source.bundle(from, [chunkOf([value], { from })]);
      const key = from < 3 ? source.partition.keyOf(from) : source.backup.keys.bundle({ writer: "bb", sequence: from });
      if (lost.includes(from)) source.store.remove(key);
    }
    const point = await source.point([entryOf([runOf([3, 6], [3, 5])], { history: source.history })]);
    await scene.start(point, { isTiered: true, allowPartial: true });
    await scene.elect(2, [1, 2, 3]);
    await scene.serve();
    expect([scene.loadedEpochs, scene.bounds()]).toEqual([[100, 101], thrice([logStart, 6])]);
    expect(await scene.consumed()).toEqual(local);
  },
);

test.each([
  { manifests: [3], segments: [], isTiered: false, local: ["0:a", "1:b", "2:c", "3:d"] },
  { manifests: [2, 3], segments: [], isTiered: false, local: ["0:a", "1:b", "3:d"] },
  { manifests: [2, 3], segments: [], isTiered: true, local: ["3:d"] },
  { manifests: [2, 3], segments: [1], isTiered: true, local: ["0:a", "3:d"] },
])("a partial restore uses an earlier manifest: %j", async ({ manifests, segments, isTiered, local }) => {
  const { source } = scene;
  for (const value of "abc") source.partition.append([batchOf([value])]);
  source.partition.publish({});
  await source.bundle(3, [chunkOf(["d"], { from: 3 })]);
  const point = await source.point([entryOf([runOf([3, 4], [3, 3])], { history: source.history })]);
  for (const at of manifests) source.store.damage(source.store.keys("/manifests/")[at]!, -1);
  for (const at of segments) source.store.remove(source.partition.keyOf(at));
  await scene.start(point, { isTiered, allowPartial: true });
  await scene.elect(2, [1, 2, 3]);
  await scene.serve();
  expect([scene.bounds(), await scene.consumed()]).toEqual([thrice([0, 4]), local]);
});

test("an empty partition keeps its end offset", async () => {
  await scene.start(await scene.source.point([entryOf([], { logStart: 7 })]));
  expect(scene.loadedEpochs).toEqual([100]);
  expect(scene.bounds()).toEqual(thrice([7, 7]));
});

test("a partition without a tail is not reported while an in-sync follower lacks its history", async () => {
  const { source, cluster } = scene;
  source.partition.append([batchOf(["a"])]);
  cluster.separate(1, 3);
  await scene.start(await source.point([entryOf([], { history: source.history })]), { isTiered: true });
  expect([scene.leader.highWatermark, scene.loadedEpochs]).toEqual([1, []]);
  cluster.join(1, 3);
  await scene.wait(2000);
  expect(scene.loadedEpochs).toEqual([100]);
});

describe("a load that is interrupted", () => {
  test("by an election is repeated by the new leader", async () => {
    const point = await twoRuns();
    const held = scene.source.store.hold({ operation: "get", key: "bundles/cc", times: 1 });
    await scene.start(point);
    expect(scene.bounds().map(([, end]) => end)).toEqual([2, 0, 0]);
    await scene.elect(2, [1, 2, 3]);
    held.end();
    await scene.wait();
    expect(scene.loadedEpochs).toEqual([101]);
    expect(scene.bounds()).toEqual(thrice([0, 4]));
  });

  test("by a crash continues at the log end", async () => {
    const point = await twoRuns();
    const { store } = scene.source;
    store.hold({ operation: "get", key: "bundles/cc", times: 1 });
    await scene.start(point);
    await scene.kill(1);
    await scene.restart(1);
    await scene.elect(1, [1, 2, 3]);
    await scene.serve();
    expect(await scene.consumed()).toEqual(["0:a", "1:b", "2:c", "3:d"]);
    expect(store.count({ operation: "get", key: "bundles/bb" })).toBe(1);
  });

  test("by a disk error reports the broker", async () => {
    const point = await twoRuns();
    scene.source.store.hold({ operation: "get", key: "bundles/cc" });
    await scene.start(point);
    scene.leader.onLogFailure(new TidemarkError("DISK_FAILED", "EIO"));
    await scene.wait(100);
    expect(scene.failure?.message).toContain("cannot load orders-0: its log on broker 1 has failed");
  });

  test("by a damaged bundle reports the object, serves nothing, and ends when it is repaired", async () => {
    const point = await twoRuns();
    const { store } = scene.source;
    const [key] = store.keys("bundles/cc");
    store.damage(key!, -1);
    await scene.start(point);
    expect(scene.failure).toEqual({ reason: "BackupDamaged", message: expect.stringContaining(key!) });
    expect([scene.loadedEpochs, await scene.consumed()]).toEqual([[], NOT_SERVED]);
    store.damage(key!, -1);
    await scene.wait(3000);
    expect([scene.loadedEpochs, scene.failure]).toEqual([[100], undefined]);
  });
});

describe("with open transactions", () => {
  const producer = (id: number) => ({ producer: { id, epoch: 0, baseSequence: 0 }, isTransactional: true });

  /** Producer 1 has prepared its commit, and the transaction of producer 2 is ongoing. */
  async function transactions({ isPartial = false, orders = {} as Partial<BackedUpTopic> } = {}) {
    const { source } = scene;
    const topicId = "2".repeat(32) as TopicId;
    const states = [transactionOf("PrepareCommit", { producerId: 1 }), transactionOf("Ongoing", { producerId: 2 })];
    const records = states.map((state) => ({ ...transactionRecord(`id${state.producerId}`, state), timestamp: 0 }));
    await source.bundle(1, [
      { ...chunkOf(["", ""]), pieces: stamped([batchOf(["yes"], producer(1)), batchOf(["no"], producer(2))]) },
      { ...chunkOf(["", ""]), topicId, pieces: stamped([buildBatch(records)]) },
    ]);
    const topic = { config: {}, replicationFactor: 1, isTiered: false, partitionCount: 1 };
    const topics = [
      { ...topic, topicId: TOPIC_ID, name: "orders", ...orders },
      { ...topic, topicId, name: TRANSACTIONS_TOPIC },
    ];
    const entry = entryOf([runOf([0, 2], [1, 1])]);
    return await source.point([entry, { ...entry, topicId }], { isPartial, metadata: { topics } });
  }

  test("a cluster ends them before it serves, and keeps their producers", async () => {
    await scene.start(await transactions());
    expect(scene.bounds()).toEqual(thrice([0, 4]));
    await scene.serve();
    expect(await scene.consumed()).toEqual(["0:yes"]);
    expect(scene.leader.log.producers.size).toBe(2);
  });

  test("a partial restore with a damaged transaction state aborts them all", async () => {
    const point = await transactions();
    scene.source.store.damage(scene.source.store.keys("bundles/")[0]!, -1);
    await scene.start(point, { allowPartial: true });
    await scene.serve();
    expect([await scene.consumed(), scene.leader.lastStableOffset]).toEqual([[], 4]);
  });

  test("a lost abort marker does not let the next commit expose the aborted records", async () => {
    const { source } = scene;
    const commit = () => endMarker({ producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true }, 0);
    const later = [batchOf(["next"], producer(1)), commit(), batchOf(["last"], producer(1)), commit()];
    await source.bundle(1, [{ ...chunkOf([""]), pieces: stamped([batchOf(["aborted"], producer(1))]) }]);
    await source.bundle(3, [{ ...chunkOf([..."1234"], { from: 2 }), pieces: stamped(later, { baseOffset: 2 }) }]);
    await scene.start(await source.point([entryOf([runOf([0, 6], [1, 3])])]), { allowPartial: true });
    await scene.serve();
    expect(await scene.consumed()).toEqual(["4:last"]);
  });

  test("an outdated partition aborts them all", async () => {
    await scene.start(await transactions({ isPartial: true }));
    await scene.serve();
    expect([await scene.consumed(), scene.leader.lastStableOffset]).toEqual([[], 4]);
  });

  const mirror = { sourceClusterId: "old", sourceTopicId: TOPIC_ID, state: "copying" } as const;

  test("a cluster appends nothing to a mirrored topic", async () => {
    await scene.start(await transactions({ orders: { mirror } }), { row: { mirror } });
    expect([scene.loadedEpochs, scene.bounds()]).toEqual([[100], thrice([0, 2])]);
  });

  test.each([
    ["one mirrored topic", "topic", { mirror }],
    [
      "a topic promoted after the end offsets",
      "cluster",
      { closedLogs: [{ leaderEpoch: leaderEpoch(1), logEnd: offset(9) }] },
    ],
  ] as const)("%s is closed once, and no local transaction commits its records", async (_, scope, orders) => {
    await scene.start(await transactions({ orders }), { scope });
    await scene.elect(2, [1, 2, 3]);
    await scene.serve();
    expect([await scene.consumed(), scene.leader.lastStableOffset]).toEqual([[], 5]);
    expect([1, 2, 3].map((id) => scene.cluster.replica(id).log.producers.size)).toEqual([0, 0, 0]);
  });

  test("one topic commits only the prepared one, once, and no replica keeps producer state", async () => {
    await scene.start(await transactions(), { scope: "topic" });
    await scene.elect(2, [1, 2, 3]);
    await scene.serve();
    expect(scene.loadedEpochs).toEqual([100, 101]);
    expect([await scene.consumed(), scene.leader.lastStableOffset]).toEqual([["0:yes"], 5]);
    await scene.kill(3);
    await scene.restart(3);
    expect([1, 2, 3].map((id) => scene.cluster.replica(id).log.producers.size)).toEqual([0, 0, 0]);
    const again = batchOf(["new"], { producer: { id: 1, epoch: 0, baseSequence: 0 } });
    expect(scene.leader.writes.append(again, { acks: -1, nowMs: 0 })).toMatchObject({
      kind: "appended",
      baseOffset: 5,
    });
  });
});
