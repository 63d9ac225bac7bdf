import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { readFooter } from "../../remote/read/read-footer.ts";
import {
  DELETE_DELAY_MS,
  KEYS,
  NO_LOCAL_RETENTION,
  SWEEP_MS,
  TieredScene,
  UPLOAD_AGE_MS,
  values,
} from "../testing/tiered-scene.ts";

const STORAGE_ERROR = `error ${kafkaErrors.KAFKA_STORAGE_ERROR}`;

async function withRemoteRecords(count: number): Promise<TieredScene> {
  const scene = await TieredScene.start({ topic: NO_LOCAL_RETENTION });
  await scene.produce(count);
  await scene.run(2 * DELETE_DELAY_MS);
  expect(scene.replica().log.copyStart).toBe(count);
  return scene;
}

test("a missing remote segment is uploaded again under a new name while the leader has its records", async () => {
  const scene = await TieredScene.start();
  await scene.produce(12);
  const lost = scene.keysOf("segment")[1]!;
  scene.bucket.remove(lost);
  await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
  await scene.setTopic({ config: NO_LOCAL_RETENTION });
  await scene.run(1000);
  expect(scene.keysOf("segment")).not.toContain(lost);
  expect(await scene.consume()).toEqual(values(0, 12));
  expect(scene.metric("tidemark_tiering_repaired_objects_total")).toBe(1);
  expect(scene.metric("tidemark_tiering_bad_segments")).toBe(0);
});

test("a leader without the records uploads a missing remote segment again from a follower that has them", async () => {
  const scene = await TieredScene.start({ brokers: [1, 2] });
  scene.append(1, { producer: { id: 7, epoch: 0, baseSequence: 0 }, isTransactional: true });
  scene.append(4);
  scene.endTransaction(7, { isCommit: false });
  await scene.produce(3);
  await scene.run(UPLOAD_AGE_MS + 300);
  const { log } = scene.replica();
  await log.dropLocalBelow(log.remote!.endOffset);
  expect(log.copyStart).toBe(9);
  scene.kill(2);
  scene.bucket.remove(scene.keysOf("segment")[0]!);
  await scene.run(SWEEP_MS + 300);
  expect(scene.metric("tidemark_tiering_bad_segments")).toBe(1);
  await scene.start(2);
  await scene.run(2 * SWEEP_MS);
  expect(await scene.consume()).toEqual([...values(0, 5), ...values(6, 9)]);
  const segment = scene.manifest().segments[0]!;
  const { index } = await readFooter(scene.bucket, { key: KEYS.segment(scene.rows[0]!, segment), segment });
  expect(index.aborted.slice(0, 3)).toEqual([7, 0, 5]);
  expect(scene.metric("tidemark_tiering_bad_segments")).toBe(0);
});

test("a leader keeps the local records of a missing remote segment until it has replaced it", async () => {
  const scene = await TieredScene.start();
  await scene.produce(8);
  scene.bucket.remove(scene.keysOf("segment")[0]!);
  const outage = scene.store().fail({ operation: "put", key: "/segments/" });
  await scene.run(SWEEP_MS + 300);
  await scene.setTopic({ config: NO_LOCAL_RETENTION });
  await scene.run(2000);
  outage.end();
  await scene.run(2000);
  expect(scene.replica().log.localStart).toBe(8);
  expect(await scene.consume()).toEqual(values(0, 8));
});

test("a damaged footer that the next upload needs is repaired, and the damaged object is deleted", async () => {
  const scene = await TieredScene.start();
  await scene.produce(4);
  await scene.restart();
  const damaged = scene.keysOf("segment")[0]!;
  scene.bucket.damage(damaged, -1);
  await scene.produce(4);
  await scene.run(2 * DELETE_DELAY_MS);
  expect(scene.ranges()).toEqual(["0-4", "4-8"]);
  expect(scene.keysOf("segment")).not.toContain(damaged);
});

test("a missing remote segment that no replica has is reported, and uploads continue", async () => {
  const scene = await withRemoteRecords(8);
  scene.bucket.remove(scene.keysOf("segment")[1]!);
  await scene.restart();
  await scene.produce(4);
  expect(scene.ranges()).toEqual(["0-4", "4-8", "8-12"]);
  expect(scene.metric("tidemark_tiering_bad_segments")).toBe(1);
  expect(await scene.consume()).toEqual([...values(0, 4), STORAGE_ERROR]);
});

test("a manifest that is lost is written again from memory", async () => {
  const scene = await withRemoteRecords(8);
  scene.bucket.remove(scene.keysOf("manifest")[0]!);
  await scene.run(SWEEP_MS + 300);
  expect(scene.ranges()).toEqual(["0-4", "4-8"]);
});

test.each(["remove", "damage"] as const)(
  "after a restart, a lost manifest (%s) is rebuilt from footers",
  async (how) => {
    const scene = await withRemoteRecords(12);
    scene.bucket[how](scene.keysOf("manifest")[0]!);
    await scene.restart();
    await scene.consume();
    await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
    expect(await scene.consume()).toEqual(values(0, 12));
  },
);

test("a rebuilt manifest keeps the offsets of a lost remote segment, so that no consumer skips them", async () => {
  const scene = await withRemoteRecords(12);
  scene.bucket.remove(scene.keysOf("manifest")[0]!);
  scene.bucket.remove(scene.keysOf("segment")[1]!);
  await scene.restart();
  await scene.produce(4);
  expect(scene.ranges()).toEqual(["0-4", "4-8", "8-12", "12-16"]);
  expect(await scene.consume()).toEqual([...values(0, 4), STORAGE_ERROR]);
});

test("a rebuilt manifest takes an object back that awaits deletion", async () => {
  const scene = await TieredScene.start({ topic: NO_LOCAL_RETENTION });
  scene.store().fail({ operation: "put", key: "/segments/", afterEffect: true, times: 1 });
  await scene.produce(4);
  await scene.run(700);
  const [abandoned, named] = scene.keysOf("segment");
  for (const key of [named!, ...scene.keysOf("manifest")]) scene.bucket.remove(key);
  await scene.elect(1, [1]);
  await scene.produce(4);
  await scene.run(2 * DELETE_DELAY_MS);
  expect(scene.keysOf("segment")).toContain(abandoned);
  expect(await scene.consume()).toEqual(values(0, 8));
});

test("a replica that has lost its remote state deletes nothing, and gets the state back from the store", async () => {
  const scene = await withRemoteRecords(8);
  await scene.disks.get(1)!.remove("orders-0/remote-state");
  await scene.restart();
  await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
  expect(await scene.consume()).toEqual(values(0, 8));
});
