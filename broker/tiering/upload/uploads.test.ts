import { describe, expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import { abortedBetween } from "../../remote/format/footer-codec.ts";
import { readFooter } from "../../remote/read/read-footer.ts";
import { decodeSnapshot } from "../../storage/producers/producer-snapshot.ts";
import {
  BATCH_BYTES,
  KEYS,
  NO_LOCAL_RETENTION,
  ROUND_MS,
  SWEEP_MS,
  TieredScene,
  UPLOAD_AGE_MS,
  values,
} from "../testing/tiered-scene.ts";

const uploadedEnd = (scene: TieredScene, partition = 0): number =>
  scene.replica(1, partition).log.remote?.endOffset ?? 0;

describe("a leader uploads", () => {
  test("full remote segments at once, and the rest after remote.log.segment.ms (trap 5)", async () => {
    const scene = await TieredScene.start();
    await scene.produce(10);
    expect(scene.ranges()).toEqual(["0-4", "4-8"]);
    expect(scene.metric("tidemark_tiering_upload_lag_bytes")).toBe(2 * BATCH_BYTES);
    await scene.run(UPLOAD_AGE_MS);
    expect(scene.ranges()).toEqual(["0-4", "4-8", "8-10"]);
    expect(scene.metric("tidemark_tiering_remote_bytes")).toBe(10 * BATCH_BYTES);
  });

  test("a quiet partition's records when local retention waits for them (trap 5)", async () => {
    const scene = await TieredScene.start({ topic: { "local.retention.ms": "200" } });
    await scene.produce(2);
    await scene.run(1500);
    expect(scene.replica().log.localStart).toBe(2);
    expect(await scene.consume()).toEqual(values(0, 2));
  });

  test("a remote segment whose digest is computed in several steps", async () => {
    const scene = await TieredScene.start({ config: { "remote.log.segment.bytes": String(1000 * BATCH_BYTES) } });
    await scene.produce(1000);
    expect(scene.ranges()).toEqual(["0-1000"]);
  });

  test("a closed local segment up to its end", async () => {
    const scene = await TieredScene.start({ topic: { "segment.ms": "100" } });
    await scene.produce(2);
    await scene.produce(1);
    expect(scene.ranges()).toEqual(["0-2"]);
  });

  test("the largest backlogs when the broker has too many pending bytes", async () => {
    const scene = await TieredScene.start({ partitions: 3, config: { "remote.log.pending.max.bytes": "1000" } });
    for (const [partition, count] of [1, 3, 2].entries()) scene.append(count, { partition });
    await scene.run(3 * ROUND_MS);
    expect([0, 1, 2].map((partition) => uploadedEnd(scene, partition))).toEqual([0, 3, 0]);
  });

  test("everything, whatever the copy lag, when a replica's broker is short of space", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2], topic: { "remote.copy.lag.ms": "60000" } });
    await scene.produce(5);
    expect(uploadedEnd(scene)).toBe(0);
    scene.setBroker(2, { diskShortage: "slowed" });
    await scene.run(3 * ROUND_MS);
    expect(uploadedEnd(scene)).toBe(5);
  });

  test("records only after remote.copy.lag.ms, even if their timestamps lie in the future (trap 6)", async () => {
    const scene = await TieredScene.start({ topic: { "remote.copy.lag.ms": "2000" } });
    await scene.produce(4, { timestampMs: scene.clock.now() + 1e9 });
    await scene.run(1000);
    expect(uploadedEnd(scene)).toBe(0);
    await scene.run(1500);
    expect(uploadedEnd(scene)).toBe(4);
  });

  test("a local segment only once remote.copy.lag.bytes newer bytes exist", async () => {
    const topic = { "segment.ms": "100", "remote.copy.lag.ms": "60000", "remote.copy.lag.bytes": "800" };
    const scene = await TieredScene.start({ topic });
    await scene.produce(4);
    await scene.produce(2);
    expect(uploadedEnd(scene)).toBe(0);
    await scene.produce(1);
    expect(uploadedEnd(scene)).toBe(4);
  });

  test("nothing while remote.log.copy.disable is set", async () => {
    const scene = await TieredScene.start({ topic: { "remote.log.copy.disable": "true" } });
    await scene.produce(8);
    expect(scene.bucket.keys("/topics/")).toEqual([]);
    await scene.setTopic({ config: { "remote.log.copy.disable": "false" } });
    await scene.run(3 * ROUND_MS);
    expect(uploadedEnd(scene)).toBe(8);
  });

  test("no faster than remote.log.manager.copy.max.bytes.per.second", async () => {
    const scene = await TieredScene.start({ config: { "remote.log.manager.copy.max.bytes.per.second": "1300" } });
    await scene.produce(16);
    expect(scene.keysOf("segment")).toHaveLength(2);
    await scene.run(1000);
    expect(scene.keysOf("segment")).toHaveLength(3);
    await scene.run(2500);
    expect(uploadedEnd(scene)).toBe(16);
  });

  test("within the rate limit without delaying the deletion of records", async () => {
    const scene = await TieredScene.start({ config: { "remote.log.manager.copy.max.bytes.per.second": "1" } });
    await scene.produce(16);
    expect(scene.ranges()).toEqual(["0-4"]);
    scene.replica().deleteRecords(4 as Offset, { timeoutMs: 1000 }, () => {});
    await scene.run(3 * ROUND_MS);
    expect(scene.ranges()).toEqual([]);
  });

  test("only committed records", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    await scene.produce(4);
    scene.isolate(2);
    await scene.produce(8);
    expect(scene.ranges()).toEqual(["0-4"]);
  });

  test("only below the last stable offset, with every abort that overlaps a remote segment", async () => {
    const scene = await TieredScene.start();
    await scene.produce(2);
    await scene.produce(1, { producer: { id: 7, epoch: 0, baseSequence: 0 }, isTransactional: true });
    await scene.produce(6);
    expect(uploadedEnd(scene)).toBe(0);
    const end = { producerId: 7, producerEpoch: 0, coordinatorEpoch: 0, isCommit: false };
    scene.replica().writes.appendEnd(end, { nowMs: scene.clock.now(), transactionVersion: 0 });
    await scene.run(3 * ROUND_MS);
    const segment = scene.manifest().segments[0]!;
    const { index } = await readFooter(scene.bucket, { key: KEYS.segment(scene.rows[0]!, segment), segment });
    const aborted = abortedBetween(index, { from: 0 as Offset, to: 4 as Offset });
    expect(aborted).toMatchObject([{ producerId: 7, firstOffset: 2, lastOffset: 9 }]);
  });

  test("the producer state of earlier leaders' remote segments too", async () => {
    const scene = await TieredScene.start();
    scene.append(1, { producer: { id: 7, epoch: 0, baseSequence: 0 } });
    await scene.produce(3);
    await scene.restart();
    await scene.produce(4);
    const segment = scene.manifest().segments[1]!;
    const footer = await readFooter(scene.bucket, { key: KEYS.segment(scene.rows[0]!, segment), segment });
    expect(decodeSnapshot(footer.producerSnapshot, 0)?.has(7)).toBe(true);
  });

  test("no damaged batch, and reports the damage", async () => {
    const scene = await TieredScene.start({ topic: { "remote.log.copy.disable": "true" } });
    await scene.produce(8);
    await scene.run(SWEEP_MS);
    await scene.replica().log.flush();
    scene.replica().log.setTailBytesMax(0);
    scene.disks.get(1)!.corrupt("orders-0/00000000000000000000.log", 6 * BATCH_BYTES + 100);
    await scene.setTopic({ config: { "remote.log.copy.disable": "false" } });
    await scene.run(2 * UPLOAD_AGE_MS);
    expect(scene.ranges()).toEqual(["0-4", "4-6"]);
    expect(scene.replica().log.damage.ranges).toMatchObject([{ from: 6 }]);
    expect(scene.metric("tidemark_tiering_upload_lag_seconds")).toBeGreaterThan(0);
  });
});

describe("a compacted topic", () => {
  test("gets no manifest until one leader has uploaded all that replicas may have compacted locally", async () => {
    const scene = new TieredScene({ topic: { "cleanup.policy": "compact" } });
    await scene.setTopic({ tiering: { isEnabled: false } });
    await scene.start(1);
    await scene.produce(22);
    const failing = scene.store().fail({ operation: "put", key: /segments\/\d+-0*6-/ });
    const held = scene.store().hold({ operation: "put", key: /segments\/\d+-0*7-/ });
    await scene.setTopic({ tiering: { isEnabled: true } });
    await scene.run(1000);
    expect([failing.calls.length, held.calls.length]).toEqual([1, 1]);
    expect(scene.keysOf("manifest")).toEqual([]);
    held.end();
    await scene.run(3 * ROUND_MS);
    expect(uploadedEnd(scene)).toBe(22);
  });

  test("is uploaded within max.compaction.lag.ms", async () => {
    const scene = await TieredScene.start({ topic: { "cleanup.policy": "compact", "max.compaction.lag.ms": "500" } });
    await scene.produce(1);
    await scene.run(500);
    expect(uploadedEnd(scene)).toBe(1);
  });
});

describe("requests (trap 23)", () => {
  test("a remote segment takes at most three", async () => {
    const scene = await TieredScene.start({ config: { "remote.log.orphan.check.interval.ms": "1000000000" } });
    await scene.produce(4);
    const before = scene.store().count();
    for (let round = 0; round < 3; round++) await scene.produce(4);
    expect(scene.store().count() - before).toBe(9);
  });

  test("an election takes none, and an idle partition one list in each orphan check interval", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    await scene.produce(4);
    await scene.run(SWEEP_MS);
    const before = scene.store(2).calls.length;
    await scene.elect(2, [1, 2]);
    await scene.run(3 * SWEEP_MS);
    const operations = scene.store(2).calls.map(({ operation }) => operation);
    expect(operations.slice(before)).toEqual(["get", "list", "list", "list"]);
  });
});

describe("while the store fails", () => {
  test.each([
    ["a claim", { operation: "put", key: /-0000000000-/ }],
    ["a remote segment", { operation: "put", key: "/segments/" }],
    ["a manifest", { operation: "put", key: /manifests\/\d+-0*[1-9]/ }],
    ["the response to a manifest", { operation: "put", key: /manifests\/\d+-0*[1-9]/, afterEffect: true }],
    ["a list", { operation: "list", key: "/manifests/" }],
  ] as const)("%s, no local record is dropped, and afterwards no orphan stays", async (_, filter) => {
    const scene = await TieredScene.start({ topic: NO_LOCAL_RETENTION });
    const failing = scene.store().fail(filter);
    await scene.produce(8);
    await scene.run(1000);
    expect(scene.replica().log.localStart).toBe(0);
    failing.end();
    await scene.run(4000);
    expect(scene.replica().log.localStart).toBe(8);
    expect(await scene.consume()).toEqual(values(0, 8));
    expect(scene.orphans()).toEqual([]);
  });

  test("a partition whose upload hangs delays no other", async () => {
    const scene = await TieredScene.start({ partitions: 2 });
    scene.store().hold({ key: "/a1/0/" });
    scene.append(8, { partition: 0 });
    await scene.produce(4, { partition: 1 });
    expect(uploadedEnd(scene, 1)).toBe(4);
  });

  test("the broker stops without waiting for it", async () => {
    const scene = await TieredScene.start();
    scene.store().hold();
    await scene.produce(4);
    const stopped = scene.processes.get(1)!.broker.stop();
    await scene.run(60_000);
    await expect(stopped).resolves.toBeUndefined();
  });
});
