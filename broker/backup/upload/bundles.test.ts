import { describe, expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import type { TopicRestore } from "#contract/backup.ts";
import { BATCH_BYTES, SWEEP_MS, UPLOAD_AGE_MS, values } from "../../tiering/testing/tiered-scene.ts";
import { BackupScene } from "./testing/backup-scene.ts";

describe("a round", () => {
  test("stores the new batches of all partitions with one request", async () => {
    const scene = await BackupScene.start({ partitions: 6 });
    for (let partition = 0; partition < 6; partition++) scene.append(1, { partition });
    const before = scene.store().count();
    const { entries } = await scene.round();
    expect(scene.store().count() - before).toBe(1);
    expect(await Promise.all(entries.map((entry) => scene.restored(entry)))).toEqual(Array(6).fill(["r0"]));
  });

  test("covers its position, also when later batches are in the same chunk", async () => {
    const scene = await BackupScene.start();
    await scene.round();
    await scene.produce(3);
    const positions = scene.positions();
    await scene.produce(6);
    expect(scene.count("bundles")).toBe(1);
    expect(await scene.restored(await scene.entry(positions))).toEqual(values(0, 3));
    expect(await scene.restored(await scene.entry())).toEqual(values(0, 9));
  });

  test("omits records that are not committed", async () => {
    const scene = await BackupScene.start({ brokers: [1, 2] });
    await scene.produce(2);
    scene.isolate(2);
    await scene.produce(2);
    expect(await scene.restored(await scene.entry())).toEqual(values(0, 2));
  });

  test("of an idle broker writes nothing, however old its tails are", async () => {
    const scene = await BackupScene.start();
    scene.append(2);
    const entry = await scene.entry();
    const before = scene.store().count({ operation: "put" });
    await scene.run(2 * SWEEP_MS);
    expect(await scene.entry()).toEqual(entry);
    expect(scene.store().count({ operation: "put" })).toBe(before);
  });

  test("that is older than the last one gets no entry", async () => {
    const scene = await BackupScene.start();
    const old = scene.positions();
    scene.append(2);
    await scene.round();
    expect((await scene.cover(old)).entries).toEqual([]);
  });

  test("keeps one run through many bundles", async () => {
    const scene = await BackupScene.start({ config: { "remote.log.segment.bytes": "1000000" } });
    for (let round = 0; round < 25; round++) {
      scene.append(1);
      await scene.round();
    }
    const entry = await scene.entry();
    expect(entry.tail).toMatchObject([{ firstSequence: 1, lastSequence: 25, from: 0, to: 25 }]);
    expect(await scene.restored(entry)).toEqual(values(0, 25));
  });
});

describe("while the store fails", () => {
  test.each([false, true])("a round fails, and the next one has no gap (put took effect: %s)", async (afterEffect) => {
    const scene = await BackupScene.start();
    scene.append(2);
    scene.store().fail({ operation: "put", times: 1, afterEffect });
    await expect(scene.round()).rejects.toMatchObject({ name: "ObjectStoreError" });
    scene.append(2);
    expect(await scene.restored(await scene.entry())).toEqual(values(0, 4));
  });

  test("at most three bundles wait in memory", async () => {
    const scene = await BackupScene.start({ config: { "remote.log.segment.bytes": "1000000" } });
    await scene.round();
    const outage = scene.store().fail({ operation: "put" });
    await scene.produce(80);
    await expect(scene.round()).rejects.toMatchObject({ name: "ObjectStoreError" });
    expect(scene.uploads().lastSequence).toBe(3);
    outage.end();
    expect(await scene.restored(await scene.entry())).toEqual(values(0, 80));
  });

  test("retention continues, and the backup starts again at the log start", async () => {
    const scene = await BackupScene.start({ topic: { "segment.bytes": "1024", "retention.bytes": "2048" } });
    scene.append(2);
    await scene.round();
    const outage = scene.store().fail({ operation: "put" });
    scene.append(60);
    await scene.run(40_000);
    const { logStart } = scene.replica().log;
    expect(logStart).toBeGreaterThan(40);
    outage.end();
    expect(await scene.restored(await scene.entry())).toEqual(values(logStart, 62));
  });
});

describe("an old tail", () => {
  test("is copied into the current bundle if it is small", async () => {
    const scene = await BackupScene.start({ partitions: 2 });
    scene.append(2);
    await scene.round();
    await scene.run(UPLOAD_AGE_MS);
    scene.append(1, { partition: 1 });
    const entry = await scene.entry();
    expect(entry).toMatchObject({ history: null, tail: [{ firstSequence: 2, lastSequence: 2 }] });
    expect(await scene.restored(entry)).toEqual(values(0, 2));
    expect(scene.count("segments")).toBe(0);
  });

  test("becomes a remote segment otherwise", async () => {
    const scene = await BackupScene.start({ partitions: 2 });
    scene.append(6);
    await scene.round();
    await scene.run(UPLOAD_AGE_MS);
    scene.append(1, { partition: 1 });
    await scene.round();
    await scene.run(200);
    expect(await scene.entry()).toMatchObject({ history: { endOffset: 6 }, tail: [] });
  });
});

describe("a partition has no entry", () => {
  test("while it has a damaged batch, which is never uploaded", async () => {
    const scene = await BackupScene.start({ partitions: 2 });
    await scene.produce(3);
    scene.replica().log.setTailBytesMax(0);
    scene.disks.get(1)!.corrupt("orders-0/00000000000000000000.log", BATCH_BYTES + 100);
    scene.append(1, { partition: 1 });
    const { entries, failures } = await scene.round();
    expect(entries).toMatchObject([{ partition: 1, endOffset: 1 }]);
    expect(failures).toMatchObject([{ partition: 0, reason: "Damaged" }]);
    expect(scene.replica().log.damage.ranges).toMatchObject([{ from: 1 as Offset }]);
  });

  test("while its topic is being restored", async () => {
    const scene = await BackupScene.start({ isTiered: true });
    const positions = scene.positions();
    const { cluster } = scene.processes.get(1)!.host;
    Object.assign(cluster.topic(scene.topic!.topicId)!, { restore: { history: "store" } as TopicRestore });
    const { failures } = await scene.cover(positions);
    expect(failures).toMatchObject([{ reason: "Restoring", message: expect.stringContaining("orders-0") }]);
  });
});
