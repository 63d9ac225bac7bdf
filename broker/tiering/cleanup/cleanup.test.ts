import { describe, expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import { bodyOf } from "../../remote/format/object-body.ts";
import {
  BATCH_BYTES,
  DELETE_DELAY_MS,
  NO_LOCAL_RETENTION,
  SWEEP_MS,
  TieredScene,
  UPLOAD_AGE_MS,
  values,
} from "../testing/tiered-scene.ts";

const NO_SWEEPS = { "remote.log.orphan.check.interval.ms": "1000000000" };

describe("retention", () => {
  test("by time moves the log start, and deletes the objects only after the delay", async () => {
    const scene = await TieredScene.start({ topic: { ...NO_LOCAL_RETENTION, "retention.ms": "5000" } });
    await scene.produce(4);
    await scene.run(4000);
    await scene.produce(4);
    await scene.run(1000);
    expect(await scene.consume()).toEqual(values(4, 8));
    expect(scene.keysOf("segment")).toHaveLength(2);
    await scene.run(DELETE_DELAY_MS + 500);
    expect(scene.keysOf("segment")).toHaveLength(1);
  });

  test("by size counts each offset once, also on a new leader (trap 2)", async () => {
    const topic = { "retention.bytes": String(12 * BATCH_BYTES), "local.retention.bytes": String(12 * BATCH_BYTES) };
    const scene = await TieredScene.start({ brokers: [1, 2], topic });
    await scene.produce(12);
    await scene.elect(2, [1, 2]);
    await scene.run(1000);
    expect(scene.replica().log.logStart).toBe(0);
    await scene.produce(4);
    await scene.run(1000);
    expect([1, 2].map((id) => scene.replica(id).log.logStart)).toEqual([4, 4]);
  });

  test.each(["0", "-2"])("by size ignores uncommitted records (local.retention.bytes=%s)", async (local) => {
    const topic = { "retention.bytes": String(4 * BATCH_BYTES), "local.retention.bytes": local, "segment.ms": "100" };
    const scene = await TieredScene.start({ brokers: [1, 2], topic });
    await scene.produce(4);
    await scene.run(2000);
    scene.kill(2);
    await scene.produce(4);
    await scene.run(1000);
    expect([scene.replica().highWatermark, scene.replica().log.logStart]).toEqual([4, 0]);
  });

  test("by size does not count failed uploads (trap 3)", async () => {
    const scene = await TieredScene.start({ topic: { "retention.bytes": String(8 * BATCH_BYTES) } });
    await scene.produce(4);
    scene.store().fail({ operation: "put", key: "/segments/", afterEffect: true, times: 5 });
    await scene.produce(4);
    await scene.run(3 * DELETE_DELAY_MS);
    expect(await scene.consume()).toEqual(values(0, 8));
    expect(scene.orphans()).toEqual([]);
  });

  test("frees the disk during an outage, and uploads go on after it has overtaken them (traps 7, 21)", async () => {
    const scene = await TieredScene.start({ topic: { "retention.ms": "3000", "segment.ms": "100" } });
    await scene.produce(4);
    const outage = scene.store().fail();
    await scene.produce(4);
    await scene.run(5000);
    expect(scene.replica().log.copyStart).toBe(8);
    outage.end();
    await scene.produce(4);
    await scene.run(1000);
    expect(scene.ranges()).toEqual(["8-12"]);
    expect(scene.metric("tidemark_tiering_bad_objects_total")).toBe(0);
  });

  test("leaves a compacted topic's remote segments", async () => {
    const scene = await TieredScene.start({ topic: { "cleanup.policy": "compact", "retention.ms": "100" } });
    await scene.produce(4);
    await scene.run(1000);
    expect(scene.replica().log.logStart).toBe(0);
  });
});

test("DeleteRecords reaches the store, even if the leader changes first", async () => {
  const scene = await TieredScene.start({ brokers: [1, 2], topic: NO_LOCAL_RETENTION, config: NO_SWEEPS });
  await scene.produce(12);
  scene.store(1).hold();
  scene.replica().deleteRecords(6 as Offset, { timeoutMs: 1000 }, () => {});
  await scene.run(50);
  scene.kill(1);
  await scene.elect(2, [2]);
  await scene.run(2 * DELETE_DELAY_MS);
  expect(scene.manifest().logStart).toBe(6);
  expect(scene.ranges()).toEqual(["4-8", "8-12"]);
  expect(scene.orphans()).toEqual([]);
});

describe("orphans", () => {
  test("of an earlier leader that overlap the new leader's remote segments are deleted (trap 4)", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2], config: NO_SWEEPS });
    scene.store(1).hold({ operation: "put", key: "/segments/", afterEffect: true });
    await scene.produce(4);
    scene.kill(1);
    await scene.elect(2, [2]);
    await scene.run(2 * DELETE_DELAY_MS);
    expect(scene.ranges()).toEqual(["0-4"]);
    expect(scene.orphans()).toEqual([]);
  });

  test("that a crash left in a quiet partition are deleted", async () => {
    const scene = await TieredScene.start();
    await scene.produce(8);
    scene.replica().deleteRecords(4 as Offset, { timeoutMs: 1000 }, () => {});
    await scene.run(500);
    await scene.restart();
    expect(scene.orphans()).not.toEqual([]);
    await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
    expect(scene.orphans()).toEqual([]);
  });

  test("do not include objects that Tidemark did not name", async () => {
    const scene = await TieredScene.start();
    await scene.produce(4);
    const key = `${scene.keysOf("segment")[0]}.backup`;
    await scene.bucket.put(key, bodyOf(new Uint8Array(1)));
    await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
    expect(scene.orphans()).toEqual([key]);
  });
});

test("a quiet partition's manifest catches up after a crash during an upload (trap 16)", async () => {
  const scene = await TieredScene.start({ config: NO_SWEEPS });
  await scene.produce(5);
  scene.store().hold({ operation: "put", key: "/segments/", afterEffect: true });
  await scene.run(UPLOAD_AGE_MS);
  await scene.restart();
  await scene.run(UPLOAD_AGE_MS + 2 * DELETE_DELAY_MS);
  expect(scene.ranges()).toEqual(["0-4", "4-5"]);
  expect(scene.orphans()).toEqual([]);
});

describe("a purge", () => {
  test("deletes a deleted topic's objects, and a put that arrives late, before it is reported", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    await scene.produce(4);
    const late = scene.store().hold({ operation: "put", key: "/segments/" });
    await scene.produce(4);
    await scene.deleteTopic({ waitingFor: [], purges: ["a1"] });
    expect(scene.bucket.keys("/topics/")).toEqual([]);
    late.end();
    await scene.run(DELETE_DELAY_MS + 300);
    expect(scene.reports("storePurged")).toEqual([]);
    await scene.run(DELETE_DELAY_MS + 300);
    expect(scene.reports("storePurged")[0]).toMatchObject({ generation: "a1" });
    expect(scene.bucket.keys("/topics/")).toEqual([]);
    expect(scene.store(2).count({ operation: "delete", key: "/topics/" })).toBe(0);
  });

  test("is not reported while a broker may still upload", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    await scene.produce(4);
    scene.kill(1);
    await scene.deleteTopic({ waitingFor: [1], purges: ["a1"] });
    await scene.run(3 * DELETE_DELAY_MS);
    expect(scene.bucket.keys("/topics/")).toEqual([]);
    expect(scene.reports("storePurged")).toEqual([]);
  });

  test("deletes a late put although a fenced broker never returns", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    const late = scene.store().hold({ operation: "put", key: "/segments/" });
    await scene.produce(4);
    scene.kill(2);
    scene.setBroker(2, { isFenced: true });
    await scene.setTopic({ tiering: { isEnabled: false, epoch: 1, generation: "b2", purges: ["a1"] } });
    await scene.run(1000);
    late.end();
    await scene.run(SWEEP_MS + 1000);
    expect(scene.bucket.keys("/a1/")).toEqual(scene.keysOf("claim"));
    expect(scene.reports("storePurged")).toEqual([]);
  });

  test("keeps the claims that fence a deposed leader until that leader has stopped", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    await scene.produce(4);
    const late = scene.store(1).hold({ operation: "put", key: "/manifests/" });
    await scene.produce(4);
    scene.isolate(1);
    scene.setBroker(1, { isFenced: true });
    await scene.elect(2, [2]);
    await scene.run(1000);
    await scene.setTopic({ tiering: { isEnabled: false, epoch: 1, generation: "b2", purges: ["a1"] } });
    await scene.run(2 * DELETE_DELAY_MS);
    expect(scene.keysOf("segment")).toEqual([]);
    late.end();
    await scene.run(1000);
    expect(scene.replica(1).log.remote?.endOffset).toBe(4);
  });

  test("continues while the store rejects uploads", async () => {
    const scene = await TieredScene.start();
    await scene.produce(4);
    scene.store().fail({ operation: "put" });
    await scene.produce(4);
    await scene.run(3000);
    expect(scene.metric("tidemark_object_store_available")).toBe(0);
    await scene.deleteTopic({ waitingFor: [], purges: ["a1"] });
    expect(scene.bucket.keys("/topics/")).toEqual([]);
  });

  test("after tiering was disabled and enabled again leaves the new generation", async () => {
    const scene = await TieredScene.start({ topic: NO_LOCAL_RETENTION });
    await scene.produce(4);
    await scene.setTopic({ tiering: { isEnabled: false, epoch: 1, generation: "b2", purges: ["a1"] } });
    await scene.setTopic({ tiering: { isEnabled: true } });
    await scene.produce(4);
    await scene.run(2 * DELETE_DELAY_MS);
    expect(scene.bucket.keys("/a1/")).toEqual([]);
    expect(scene.reports("storePurged")[0]).toMatchObject({ generation: "a1" });
    expect(await scene.consume()).toEqual(values(4, 8));
  });
});
