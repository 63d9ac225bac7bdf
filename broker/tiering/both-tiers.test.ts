import { afterEach, beforeEach, describe, expect, jest, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, leaderEpoch, NO_TOPIC_ID, offset, type PartitionIndex, partitionIndex } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { FakeStateStore } from "../groups/share/testing/fake-state-store.ts";
import type { Replica } from "../replication/replica.ts";
import { batchOf, valuesOf } from "../storage/testing/log-fixture.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { Alone } from "../testing/alone.ts";
import { idOf } from "../testing/test-broker.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { offsetForLeaderEpoch } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { emptyBatch } from "#protocol/records/record-batch.ts";
import { TidemarkError } from "#base/errors.ts";
import { ManifestCache } from "../remote/read/manifest-cache.ts";
import { RemoteReader } from "../remote/read/remote-reader.ts";
import { KEYS, StoredPartition } from "../remote/read/testing/stored-partition.ts";

const PARTITIONS = 3;
const TIERING = { isEnabled: true, epoch: 0, location: "memory:", generation: "aa", inherits: [], purges: [] };

let alone: Alone;
let store: MemoryObjectStore;
let shareStore: FakeStateStore;
let stored: StoredPartition[];

async function start(epoch: number): Promise<void> {
  await alone.start(epoch);
  const { clock, context, image } = alone.broker;
  alone.broker.apply({ topics: [{ ...image.topicByName("t")!, tiering: TIERING }] });
  alone.manager.remoteTier = new RemoteReader({
    ...{ store, clock, keys: KEYS, manifests: new ManifestCache({ store, keys: KEYS }), slices: context.slices },
    ...{ logger: silent, bytesPerSecond: () => 1e12, onBadSegment: () => {}, onBadManifest: () => {} },
  });
}

beforeEach(async () => {
  store = new MemoryObjectStore();
  shareStore = new FakeStateStore();
  stored = Array.from(
    { length: PARTITIONS },
    (_, partition) => new StoredPartition(store, { topicId: idOf(1), partition }),
  );
  alone = new Alone(new MemoryDisk(), { partitions: PARTITIONS, shareStore });
  await start(1);
});

afterEach(() => alone.stop());

const replicaOf = (partition = 0): Replica => alone.manager.get(idOf(1), partition)!;

async function append(batch: Uint8Array, partition = 0): Promise<void> {
  const replica = replicaOf(partition);
  const options = { acks: -1, nowMs: 0 } as const;
  const first = replica.writes.append(batch, options);
  if (first.kind === "unverified") replica.writes.append(batch, { ...options, guard: first.guard });
  await committed(replica);
}

async function committed(replica: Replica): Promise<void> {
  while (replica.highWatermark < replica.log.logEnd) await settle();
}

async function produce(timestamps: readonly number[], partition = 0): Promise<void> {
  for (const timestamp of timestamps) await append(batchOf([`at ${timestamp}`], { timestamp }), partition);
}

/** Uploads the records below `end` as one remote segment. */
async function upload(end: number, partition = 0): Promise<void> {
  const { log } = replicaOf(partition);
  const target = stored[partition]!;
  const from = target.manifest.endOffset;
  const chunks = await log.read(from, { endOffset: offset(end), maxBytes: 1e6 });
  target.appendStamped(chunks, { aborted: await log.aborted.between(from, offset(end)) });
  expect(await log.setRemote(target.log.remote!)).toBe(true);
}

async function tier(end: number, partition = 0): Promise<void> {
  await upload(end, partition);
  await replicaOf(partition).log.dropLocalBelow(offset(end));
}

async function fetchFrom(offsets: readonly number[], options: { isolationLevel?: number; epoch?: number } = {}) {
  const partitions = offsets.map((at, index) => ({
    ...{ partition: partitionIndex(index), fetchOffset: offset(at), partitionMaxBytes: 1e6 },
    lastFetchedEpoch: leaderEpoch(options.epoch ?? -1),
  }));
  const { responses } = await alone.client.request(fetch, 12, {
    ...{ maxWaitMs: 500, minBytes: 1, isolationLevel: options.isolationLevel ?? 0, forgottenTopicsData: [] },
    topics: [{ topic: "t", topicId: NO_TOPIC_ID, partitions }],
  });
  return responses[0]!.partitions.map((one) => ({ ...one, values: valuesOf([one.records ?? new Uint8Array()]) }));
}

async function list(timestamp: number, partitions = [0]) {
  const asked = partitions.map((index) => ({ partitionIndex: index as PartitionIndex, timestamp }));
  const request = { replicaId: -1 as BrokerId, isolationLevel: 0, timeoutMs: 2000 };
  const { topics } = await alone.client.request(listOffsets, 11, {
    ...request,
    topics: [{ name: "t", partitions: asked }],
  });
  return topics[0]!.partitions;
}

const offsetAt = async (timestamp: number): Promise<number> => (await list(timestamp))[0]!.offset;

describe("a fetch", () => {
  test("waits for the download, and the next one continues in the local log", async () => {
    await produce([1, 2, 3]);
    await tier(2);
    expect(await fetchFrom([0])).toMatchObject([{ values: ["at 1", "at 2"], logStartOffset: 0, highWatermark: 3 }]);
    expect(await fetchFrom([2])).toMatchObject([{ values: ["at 3"] }]);
  });

  test("returns other partitions while the store hangs, and starts the downloads of all cold partitions", async () => {
    for (const partition of [0, 1, 2]) await produce([1], partition);
    for (const partition of [0, 1]) await tier(1, partition);
    const held = store.hold();
    const cold = { errorCode: 0, values: [] };
    expect(await fetchFrom([0, 0, 0])).toMatchObject([cold, cold, { values: ["at 1"] }]);
    expect(held.calls).toHaveLength(2);
    held.end();
    await settle();
    expect((await fetchFrom([0, 0, 1])).map(({ values }) => values)).toEqual([["at 1"], ["at 1"], []]);
  });

  test("that times out leaves its download to the next fetch", async () => {
    await produce([1]);
    await tier(1);
    const held = store.hold({ key: "segments" });
    const first = fetchFrom([0]);
    await alone.broker.clock.advance(1000);
    expect(await first).toMatchObject([{ errorCode: 0, values: [] }]);
    const second = fetchFrom([0]);
    await settle();
    held.end();
    expect([await second, store.calls.length]).toMatchObject([[{ values: ["at 1"] }], 3]);
  });

  test("of a missing object is KAFKA_STORAGE_ERROR, and only one below the log start is out of range", async () => {
    await produce([1, 2]);
    await tier(2);
    store.remove(stored[0]!.keyOf(0));
    replicaOf().deleteRecords(offset(1), { timeoutMs: 1000 }, () => {});
    expect(await fetchFrom([1])).toMatchObject([{ errorCode: kafkaErrors.KAFKA_STORAGE_ERROR }]);
    expect(await fetchFrom([0])).toMatchObject([{ errorCode: kafkaErrors.OFFSET_OUT_OF_RANGE }]);
  });

  test("skips remote segments that have only placeholders, also into the local log", async () => {
    await produce([1, 2, 3]);
    await tier(1);
    await tier(2);
    for (const index of [0, 1]) {
      const place = { baseOffset: offset(index), lastOffset: offset(index), leaderEpoch: leaderEpoch(1) };
      stored[0]!.replace(index, [emptyBatch(place)]);
    }
    await replicaOf().log.setRemote(stored[0]!.log.remote!);
    const fetched = fetchFrom([0]);
    await alone.broker.clock.advance(20);
    expect(await fetched).toMatchObject([{ values: ["at 3"] }]);
  });

  test("of damaged local records is served from the store", async () => {
    await produce([1]);
    await upload(1);
    const { log } = replicaOf();
    jest.spyOn(log, "readTail").mockReturnValue(null);
    jest.spyOn(log, "read").mockRejectedValue(new TidemarkError("LOG_CORRUPT", "damaged"));
    const fetched = fetchFrom([0]);
    await alone.broker.clock.advance(20);
    expect(await fetched).toMatchObject([{ values: ["at 1"] }]);
  });
});

describe("a transaction that was aborted across the seam", () => {
  const producer = (baseSequence: number) => ({ producer: { id: 7, epoch: 0, baseSequence }, isTransactional: true });
  const aborted = { abortedTransactions: [{ producerId: 7, firstOffset: 0 }] };

  beforeEach(async () => {
    await append(batchOf(["first"], producer(0)));
    await append(batchOf(["second"], producer(1)));
    const end = { producerId: 7, producerEpoch: 0, coordinatorEpoch: 0, isCommit: false };
    replicaOf().writes.appendEnd(end, { nowMs: 0, transactionVersion: 0 });
    await committed(replicaOf());
  });

  test("is listed in both tiers", async () => {
    await tier(1);
    expect(await fetchFrom([0], { isolationLevel: 1 })).toMatchObject([{ values: ["first"], ...aborted }]);
    expect(await fetchFrom([1], { isolationLevel: 1 })).toMatchObject([aborted]);
  });

  test("is listed if local retention removes the segment during the read", async () => {
    await upload(3);
    const { log } = replicaOf();
    const records = await log.read(offset(0), { endOffset: offset(3), maxBytes: 1e6 });
    jest.spyOn(log, "readTail").mockReturnValue(null);
    jest.spyOn(log, "read").mockImplementationOnce(async () => {
      await log.dropLocalBelow(offset(3));
      return records;
    });
    const fetched = fetchFrom([0], { isolationLevel: 1 });
    await alone.broker.clock.advance(20);
    expect(await fetched).toMatchObject([aborted]);
  });
});

test("leader epochs of records in the store are reported after their local copies are gone", async () => {
  await produce([1, 2]);
  await alone.stop();
  await start(4);
  await produce([3]);
  await tier(3);
  await alone.stop();
  await start(6);
  const partitions = [
    { partition: partitionIndex(0), currentLeaderEpoch: leaderEpoch(6), leaderEpoch: leaderEpoch(2) },
  ];
  const { topics } = await alone.client.request(offsetForLeaderEpoch, 4, { topics: [{ topic: "t", partitions }] });
  expect(topics[0]!.partitions).toMatchObject([{ leaderEpoch: 1, endOffset: 2 }]);
  expect(await fetchFrom([1], { epoch: 1 })).toMatchObject([{ values: ["at 2", "at 3"] }]);
  expect(await fetchFrom([3], { epoch: 1 })).toMatchObject([{ divergingEpoch: { epoch: 1, endOffset: 2 } }]);
  expect(await list(-2)).toMatchObject([{ offset: 0, leaderEpoch: 1 }]);
  expect(await list(-5)).toMatchObject([{ offset: 2, leaderEpoch: 4 }]);
});

describe("ListOffsets", () => {
  const specials = async (): Promise<number[]> => await Promise.all([-2, -4, -5, -6].map(offsetAt));

  test("reports the earliest, earliest local, last tiered and first pending offset without the store", async () => {
    await produce([1, 2, 3, 4]);
    expect(await specials()).toEqual([0, 0, -1, 0]);
    await tier(1);
    await upload(3);
    expect([await specials(), store.calls]).toEqual([[0, 1, 2, 3], []]);
  });

  test("reports no pending offset while no record awaits its upload, as Kafka does", async () => {
    expect(await offsetAt(-6)).toBe(-1);
    await produce([1, 2]);
    await upload(2);
    expect(await offsetAt(-6)).toBe(-1);
  });

  test("finds timestamps in both tiers, and needs no request for those above the store's", async () => {
    await produce([10, 50, 20, 50, 60]);
    await tier(3);
    expect([await offsetAt(55), await offsetAt(61), await offsetAt(-3), store.calls]).toEqual([4, -1, 4, []]);
    expect([await offsetAt(0), await offsetAt(20)]).toEqual([0, 1]);
  });

  test("prefers the store's record when both tiers have the max timestamp", async () => {
    await produce([10, 50, 50]);
    await tier(2);
    expect(await offsetAt(-3)).toBe(1);
  });

  test("finds a record that local retention removes during the lookup", async () => {
    await produce([50, 10, 40]);
    await tier(2);
    replicaOf().deleteRecords(offset(1), { timeoutMs: 1000 }, () => {});
    const held = store.hold({ key: "segments", times: 1 });
    const found = offsetAt(30);
    await held.reached;
    await tier(3);
    held.end();
    expect(await found).toBe(2);
  });

  test("looks up partitions in parallel, delays no produce request, and times out only the slow ones", async () => {
    for (const partition of [0, 1, 2]) await produce([1], partition);
    for (const partition of [0, 1, 2]) await tier(1, partition);
    store.hold({ key: "/0/" });
    const listed = list(0, [0, 1, 2]);
    const produced = alone.produce(["next"]);
    await alone.broker.clock.advance(100);
    expect(replicaOf().log.logEnd).toBe(2);
    await alone.broker.clock.advance(2000);
    expect(await listed).toMatchObject([{ errorCode: kafkaErrors.REQUEST_TIMED_OUT }, { offset: 0 }, { offset: 0 }]);
    await produced;
  });

  test("fails while the store does, and never answers with a later record", async () => {
    await produce([10, 20]);
    await tier(1);
    store.fail();
    expect(await list(5)).toMatchObject([{ errorCode: kafkaErrors.KAFKA_STORAGE_ERROR, offset: -1 }]);
  });
});

test("a share group member waits for the download, and gets the records from the log start", async () => {
  await produce([1, 2, 3]);
  await tier(2);
  shareStore.put({ group: "g", topicId: idOf(1), partition: 0 }, { startOffset: 0 });
  const held = store.hold();
  const fetched = alone.client.request(shareFetch, 2, {
    ...{ groupId: "g", memberId: "m", shareSessionEpoch: 0, maxWaitMs: 5000, minBytes: 1, maxBytes: 1e6 },
    ...{ maxRecords: 10, batchSize: 500, shareAcquireMode: 0, isRenewAck: false, forgottenTopicsData: [] },
    topics: [{ topicId: idOf(1), partitions: [{ partitionIndex: partitionIndex(0), acknowledgementBatches: [] }] }],
  });
  await held.reached;
  await alone.broker.clock.advance(100);
  held.end();
  const { responses } = await fetched;
  expect(responses[0]!.partitions).toMatchObject([{ acquiredRecords: [{ firstOffset: 0, lastOffset: 1 }] }]);
});
