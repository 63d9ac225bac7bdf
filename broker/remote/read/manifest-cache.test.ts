import { expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { batchOf } from "../../storage/testing/log-fixture.ts";
import { ManifestCache } from "./manifest-cache.ts";
import { KEYS, StoredPartition } from "./testing/stored-partition.ts";

function setUp(entriesMax?: number) {
  const store = new MemoryObjectStore({ pageSize: 2 });
  const partition = new StoredPartition(store);
  partition.append([batchOf(["a"])]);
  return { store, partition, cache: new ManifestCache({ store, keys: KEYS, entriesMax }) };
}

test("concurrent and later loads share one request, and a manifest from put needs none", async () => {
  const { store, partition, cache } = setUp();
  await Promise.all([cache.load(partition), cache.load(partition)]);
  expect(await cache.load(partition)).toEqual(partition.manifest);
  partition.append([batchOf(["b"])]);
  cache.put(partition, partition.manifest);
  expect(await cache.load(partition)).toBe(partition.manifest);
  expect(store.calls).toHaveLength(1);
});

test("memory is bounded: the least recently used manifests are evicted and loaded again", async () => {
  const { store, partition, cache } = setUp(20);
  const others = Array.from({ length: 10 }, (_, index) => new StoredPartition(store, { partition: index + 1 }));
  await cache.load(partition);
  for (const other of others) {
    other.append([batchOf(["a"])]);
    await cache.load(other);
  }
  expect([partition, ...others].filter((one) => cache.peek(one) !== null)).toEqual(others.slice(-3));
  expect(await cache.load(partition)).toEqual(partition.manifest);
});

test("a follower whose manifest was deleted gets the newest one", async () => {
  const { store, partition, cache } = setUp();
  const stale = partition.log.remote!;
  for (const value of ["b", "c", "d"]) partition.append([batchOf([value])]);
  store.remove(KEYS.manifest(partition, stale.manifest));
  partition.log.remote = stale;
  expect(await cache.load(partition)).toEqual(partition.manifest);
});

test.each([
  ["other leader epochs", { epochs: [{ epoch: leaderEpoch(2), startOffset: offset(0) }] }],
  ["another tiering epoch", { tieringEpoch: 1 }],
  ["a compaction beyond the replica's records", { cleanedEnd: offset(2) }],
])("a manifest with %s does not replace a missing one", async (_, changes) => {
  const { store, partition, cache } = setUp();
  const stale = partition.log.remote!;
  partition.publish(changes);
  store.remove(KEYS.manifest(partition, stale.manifest));
  partition.log.remote = stale;
  await expect(cache.load(partition)).rejects.toThrow("is missing or damaged");
});
