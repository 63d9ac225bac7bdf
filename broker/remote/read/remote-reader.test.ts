import { beforeEach, describe, expect, test } from "@jest/globals";
import { sleep } from "#base/clock.ts";
import { leaderEpoch, offset, type TimestampMs } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock, settle } from "#base/testing/fake-clock.ts";
import { TimeSlices } from "#base/time-slices.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import type { RemoteRead } from "../../replication/remote-tier.ts";
import { decodeSnapshot } from "../../storage/producers/producer-snapshot.ts";
import { batchOf, endOf, valuesOf } from "../../storage/testing/log-fixture.ts";
import { withBody } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { ManifestCache } from "./manifest-cache.ts";
import { RemoteReader } from "./remote-reader.ts";
import { KEYS, StoredPartition } from "./testing/stored-partition.ts";

const MIB = 1024 * 1024;

let clock: FakeClock;
let store: MemoryObjectStore;
let partition: StoredPartition;
let reader: RemoteReader<StoredPartition>;
let reported: string[];
let errors: string[];
let bytesPerSecond: number;

function newReader(memoryBytes?: number): RemoteReader<StoredPartition> {
  return new RemoteReader<StoredPartition>({
    ...{ store, clock, memoryBytes, keys: KEYS, manifests: new ManifestCache({ store, keys: KEYS }) },
    logger: { ...silent, error: (message) => void errors.push(message) },
    slices: new TimeSlices(clock),
    bytesPerSecond: () => bytesPerSecond,
    onBadSegment: (_, { baseOffset }) => void reported.push(`segment ${baseOffset}`),
    onBadManifest: () => void reported.push("manifest"),
  });
}

beforeEach(() => {
  clock = new FakeClock();
  store = new MemoryObjectStore();
  partition = new StoredPartition(store);
  [reported, errors, bytesPerSecond] = [[], [], Number.MAX_SAFE_INTEGER];
  reader = newReader();
});

const each = (...values: string[]): Uint8Array[] => values.map((value) => batchOf([value]));
const LARGE = batchOf(["x".repeat(64 * 1024 - 100)]);
const mebibytes = (count: number): Uint8Array[] => Array.from({ length: 16 * count }, () => new Uint8Array(LARGE));

const read = (from: number, { of = partition, maxBytes = MIB, endOffset = 1e9 } = {}): RemoteRead =>
  reader.read(of, offset(from), { endOffset: offset(endOffset), maxBytes });

async function readAfterDownload(from: number, options: Parameters<typeof read>[1] = {}): Promise<string[] | string> {
  read(from, options);
  await settle();
  const result = read(from, options);
  return result.kind === "records" ? valuesOf(result.chunks) : result.kind;
}

/** Reads partitions as waiting fetches do: again only after a notification. Returns the time and the peak memory. */
async function consume(partitions: readonly StoredPartition[]): Promise<{ elapsedMs: number; peakBytes: number }> {
  const startMs = clock.now();
  const cursors = partitions.map((of) => ({ of, next: 0, waitsAt: -1 }));
  let peakBytes = 0;
  for (let open = cursors; open.length > 0; open = open.filter(({ of, next }) => next < of.log.localStart)) {
    expect(clock.now() - startMs).toBeLessThan(60_000);
    const due = open.filter(({ of, waitsAt }) => of.notifications !== waitsAt);
    for (const cursor of due) {
      const result = read(cursor.next, cursor);
      expect(result.kind).not.toBe("failed");
      if (result.kind === "records") cursor.next = endOf(result.chunks[0]!);
      else cursor.waitsAt = cursor.of.notifications;
    }
    await clock.advance(due.length === 0 ? 10 : 0);
    peakBytes = Math.max(peakBytes, reader.cachedBytes);
  }
  return { elapsedMs: clock.now() - startMs, peakBytes };
}

describe("a read", () => {
  test("is pending until three requests have ended, then notifies and starts at the offset's batch", async () => {
    partition.append([batchOf(["a"]), batchOf(["b", "c"]), batchOf(["d"]), batchOf(["e"])], { blockBytes: 100 });
    expect(read(2).kind).toBe("pending");
    await settle();
    expect([partition.notifications, store.calls.length]).toEqual([1, 3]);
    expect(await readAfterDownload(2)).toEqual(["b", "c", "d", "e"]);
    expect(await readAfterDownload(2, { maxBytes: 1 })).toEqual(["b", "c"]);
    expect(await readAfterDownload(3, { endOffset: 4 })).toEqual(["d"]);
  });

  test("that is repeated during a slow download starts no other request", async () => {
    partition.append(each("a"));
    const held = store.hold({ key: "segments" });
    for (let round = 0; round < 100; round++) {
      expect(read(0).kind).toBe("pending");
      await clock.advance(500);
    }
    held.end();
    expect(await readAfterDownload(0)).toEqual(["a"]);
    expect(store.calls).toHaveLength(3);
  });

  test("finds its download when the consumer returns minutes later", async () => {
    partition.append(each("a"));
    read(0);
    await clock.advance(240_000);
    expect(read(0).kind).toBe("records");
  });

  test("takes aborted transactions from its own remote segment, however far away their markers are", async () => {
    const aborted = [{ producerId: 7, firstOffset: offset(1), lastOffset: offset(40), stableEnd: offset(41) }];
    partition.append(each("a", "b"), { aborted });
    for (let index = 0; index < 40; index++) partition.append(each("later"), { aborted });
    await readAfterDownload(0);
    expect(read(0)).toMatchObject({ aborted });
    expect(read(0, { maxBytes: 1 })).toMatchObject({ aborted: [] });
    expect(store.calls).toHaveLength(3);
  });

  test("ends where the replica's state ends, although the manifest has more", async () => {
    partition.append(each("a", "b", "c"));
    partition.log.remote = { ...partition.log.remote!, endOffset: offset(2) };
    expect(await readAfterDownload(0)).toEqual(["a", "b"]);
  });

  test("of one record causes no read-ahead, and its memory is released when the broker is idle", async () => {
    partition.append(mebibytes(4));
    await readAfterDownload(20, { maxBytes: 1 });
    await settle();
    expect(store.calls).toHaveLength(3);
    expect(store.calls[2]!.range!.sizeBytes).toBeLessThan(MIB / 2);
    await clock.advance(30_000);
    expect(reader.cachedBytes).toBeLessThan(4096);
  });
});

describe("consumers in sequence", () => {
  test("get more than 100 MB/s of simulated time from one partition at 50 ms per request", async () => {
    for (let index = 0; index < 2; index++) partition.append(mebibytes(48));
    store.intercept({}, () => sleep(clock, 50));
    const { elapsedMs } = await consume([partition]);
    expect(elapsedMs).toBeLessThan(960);
    const downloaded = store.calls.reduce((sum, { range }) => sum + (range?.sizeBytes ?? 0), 0);
    expect(downloaded).toBeLessThan(97 * MIB);
    expect(store.calls.length).toBeLessThan(50);
  });

  test("of more partitions than fit into memory all finish within the budget, without repeated downloads", async () => {
    reader = newReader(2 * MIB);
    const partitions = Array.from({ length: 100 }, (_, index) => new StoredPartition(store, { partition: index }));
    for (const one of partitions) one.append(mebibytes(0.5));
    store.intercept({}, () => sleep(clock, 50));
    expect((await consume(partitions)).peakBytes).toBeLessThanOrEqual(2 * MIB);
    expect(store.calls).toHaveLength(300);
  });

  test("are not blocked by the ranges of a consumer that has stopped", async () => {
    reader = newReader(1.5 * MIB);
    const other = new StoredPartition(store, { partition: 1 });
    for (const one of [partition, other]) one.append(mebibytes(2));
    read(0, { of: other });
    expect((await consume([partition])).peakBytes).toBeLessThanOrEqual(1.5 * MIB);
  });

  test("get a batch that is larger than the budget", async () => {
    reader = newReader(1000);
    partition.append(mebibytes(0.25));
    expect(await readAfterDownload(0)).toHaveLength(4);
  });

  test("download no faster than the rate limit, which can change while they wait", async () => {
    bytesPerSecond = MIB;
    partition.append(mebibytes(6));
    const { elapsedMs } = await consume([partition]);
    expect(elapsedMs).toBeGreaterThanOrEqual(4900);
    expect(elapsedMs).toBeLessThan(6500);
    bytesPerSecond = 1;
    expect(await readAfterDownload(0)).toBe("pending");
    bytesPerSecond = Number.MAX_SAFE_INTEGER;
    await clock.advance(100);
    expect(read(0).kind).toBe("records");
  });
});

describe("a bad object", () => {
  test("is never served: the blocks before and after a damaged one are, and it is logged once", async () => {
    partition.append(each("a", "b", "c"), { blockBytes: 1 });
    // The base offset, which the CRC of the batch does not cover.
    store.damage(partition.keyOf(0), batchOf(["a"]).length + 7);
    expect(await readAfterDownload(0)).toEqual(["a"]);
    expect(await readAfterDownload(1)).toBe("failed");
    expect(await readAfterDownload(2)).toEqual(["c"]);
    await clock.advance(1000);
    expect(await readAfterDownload(1)).toBe("failed");
    expect([reported, errors.length, reader.badObjects]).toEqual([["segment 0", "segment 0"], 1, 1]);
  });

  test.each(["missing", "damaged in its footer"])("that is %s fails reads until it is replaced", async (defect) => {
    partition.append(each("a"));
    if (defect === "missing") store.remove(partition.keyOf(0));
    else store.damage(partition.keyOf(0), partition.manifest.segments[0]!.sizeBytes + 20);
    expect(await readAfterDownload(0)).toBe("failed");
    expect(reported).toEqual(["segment 0"]);
    partition.replace(0, each("a"));
    await clock.advance(500);
    expect(await readAfterDownload(0)).toEqual(["a"]);
  });

  test("that is a manifest is reported as one", async () => {
    partition.append(each("a"));
    store.damage(store.keys("manifests")[0]!, 30);
    expect(await readAfterDownload(0)).toBe("failed");
    expect(reported).toEqual(["manifest"]);
  });

  test("is not reported by a follower that has not heard of retention yet", async () => {
    partition.append(each("a"));
    const [stale, deleted] = [partition.log.remote!, partition.keyOf(0)];
    partition.append(each("b"));
    const newer = partition.log.remote!;
    partition.publish({ segments: partition.manifest.segments.slice(1), logStart: offset(1) });
    for (const key of [deleted, ...[stale, newer].map(({ manifest }) => KEYS.manifest(partition, manifest))])
      store.remove(key);
    partition.log.remote = newer;
    expect([await readAfterDownload(0), reported, errors]).toEqual(["failed", [], []]);
  });

  test("is not reported if the manifest has replaced it", async () => {
    partition.append(each("a"));
    partition.append(each("b"));
    await readAfterDownload(0);
    const old = partition.keyOf(1);
    partition.replace(1, each("b"));
    store.remove(old);
    expect(await readAfterDownload(1)).toEqual(["b"]);
    expect(reported).toEqual([]);
  });
});

test("during an outage a client that retries immediately gets few errors, and causes few requests", async () => {
  partition.append(each("a"));
  const outage = store.fail();
  let failures = 0;
  for (let ms = 0; ms < 1000; ms++) {
    if (read(0).kind === "failed") failures++;
    await clock.advance(1);
  }
  expect([failures, store.calls.length, reported]).toEqual([16, 2, []]);
  outage.end();
  expect(await readAfterDownload(0)).toEqual(["a"]);
});

test("a fetch that waits after a failure is notified when the download may be repeated", async () => {
  partition.append(each("a"));
  store.fail({ times: 1 });
  await readAfterDownload(0);
  while (read(0).kind === "failed");
  const before = partition.notifications;
  await clock.advance(500);
  expect(partition.notifications).toBe(before + 1);
});

test.each([
  ["compaction", { cleanedEnd: offset(1) }],
  ["an unclean election", { epochs: [{ epoch: leaderEpoch(2), startOffset: offset(0) }] }],
  ["a new tiering epoch", { tieringEpoch: 1 }],
])("cached records are not served after %s has replaced them", async (_, changes) => {
  partition.append(each("old"));
  await readAfterDownload(0);
  partition.replace(0, each("new"), changes);
  expect(await readAfterDownload(0)).toEqual(["new"]);
});

describe("a lookup by timestamp", () => {
  const at = (...timestamps: number[]) => buildBatch(timestamps.map((timestamp) => ({ value: "v", timestamp })));
  const find = async (timestampMs: number) =>
    (await reader.offsetForTimestamp(partition, timestampMs as TimestampMs))?.offset ?? null;

  beforeEach(() => {
    partition.append([at(10, 20), at(90), at(30)], { blockBytes: 1 });
    partition.append([at(40, 50), at(25)], { blockBytes: 1 });
    partition.append([at(60), at(70, 70)], { blockBytes: 1 });
  });

  test("finds the exact record and its leader epoch with three requests", async () => {
    const found = await reader.offsetForTimestamp(partition, 15 as TimestampMs);
    expect([found, store.calls.length]).toEqual([{ offset: 1, timestampMs: 20, leaderEpoch: 1 }, 3]);
    expect([await find(45), await find(91)]).toEqual([2, null]);
    expect(await reader.offsetOfMaxTimestamp(partition)).toMatchObject({ offset: 2, timestampMs: 90 });
  });

  test("ignores records below the log start, and leaves local records to the log", async () => {
    partition.log.logStart = offset(3);
    expect([await find(0), await find(45), await find(80)]).toEqual([3, 5, null]);
    expect(await reader.offsetOfMaxTimestamp(partition)).toMatchObject({ offset: 8, timestampMs: 70 });
    partition.log.localStart = offset(7);
    expect(await find(60)).toBeNull();
  });

  test("for the max timestamp finds the rest of a batch whose newest record is deleted", async () => {
    partition.replace(1, [at(99, 80, 85)]);
    partition.log.logStart = offset(5);
    expect(await reader.offsetOfMaxTimestamp(partition)).toMatchObject({ offset: 6, timestampMs: 85 });
  });

  test("for the max timestamp passes over a batch that compaction has emptied", async () => {
    const emptied = withBody(at(99, 99), 0, { body: new Uint8Array(), recordsCount: 0 });
    partition.replace(1, [emptied, at(95)]);
    expect(await reader.offsetOfMaxTimestamp(partition)).toMatchObject({ offset: 6, timestampMs: 95 });
    expect(store.calls).toHaveLength(3);
  });

  test("continues in the next remote segment when retention deletes the one that it reads", async () => {
    const held = store.hold({ key: "segments", times: 1 });
    const found = find(15);
    await held.reached;
    store.remove(partition.keyOf(0));
    partition.log.logStart = offset(4);
    partition.publish({ segments: partition.manifest.segments.slice(1), logStart: offset(4) });
    held.end();
    expect([await found, reported]).toEqual([4, []]);
  });

  test("fails instead of skipping a missing remote segment", async () => {
    store.remove(partition.keyOf(0));
    await expect(find(15)).rejects.toThrow("is missing");
    expect(reported).toEqual(["segment 0"]);
  });
});

test("the restart point has the producer state at the end of the last remote segment", async () => {
  partition.append([batchOf(["a"], { producer: { id: 7, epoch: 0, baseSequence: 0 } })]);
  partition.append(each("b"));
  const point = await reader.restartPoint(partition);
  expect(point).toMatchObject({ offset: 2, logStart: 0, remote: partition.log.remote });
  expect(decodeSnapshot(point.producerSnapshot, 0)?.has(7)).toBe(true);
});
