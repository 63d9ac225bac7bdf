import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { Offset } from "#base/ids.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { DELETE_DELAY_MS, NO_LOCAL_RETENTION, SWEEP_MS, TieredScene, values } from "../testing/tiered-scene.ts";

async function copyFiles(from: MemoryDisk, to: MemoryDisk, directory: string): Promise<void> {
  for (const name of await from.list(directory)) {
    const path = directory === "" ? name : `${directory}/${name}`;
    const content = from.contentOf(path);
    if (content === null) await to.makeFolder(path).then(() => copyFiles(from, to, path));
    else await (await to.open(path, { create: true }))!.write([content], 0);
  }
}

/** A cluster with a copy of the original's disk, on the same bucket. It is not started. */
async function copyOf(original: TieredScene): Promise<TieredScene> {
  const copy = new TieredScene({ topic: NO_LOCAL_RETENTION, objects: original.bucket.objects });
  copy.disks.set(1, new MemoryDisk());
  await copyFiles(original.disks.get(1)!, copy.disks.get(1)!, "");
  copy.rows = original.rows;
  return copy;
}

async function startIn(copy: TieredScene, generation: string): Promise<void> {
  await copy.setTopic({ tiering: { generation, inherits: generation === "a1" ? [] : ["a1"] } });
  await copy.elect(1, [1]);
  await copy.start(1);
  await copy.run(300);
}

async function originalWith(count: number): Promise<TieredScene> {
  const original = await TieredScene.start({ topic: NO_LOCAL_RETENTION });
  await original.produce(count);
  await original.run(1000);
  return original;
}

const deleteBelow = (scene: TieredScene, offset: number): void =>
  scene.replica().deleteRecords(offset as Offset, { timeoutMs: 1000 }, () => {});

test("the original and two copies keep their own records, and the copies only read the old prefix", async () => {
  const original = await originalWith(8);
  const [one, other] = [await copyOf(original), await copyOf(original)];
  // All three use leader epoch 2 from offset 8 on.
  await original.restart();
  await original.produce(4, { tag: "original" });
  await startIn(one, "b2");
  await startIn(other, "c3");
  await one.produce(4, { tag: "one" });
  await other.produce(4, { tag: "other" });
  deleteBelow(other, 10);
  for (const scene of [original, one, other]) await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
  expect(await original.consume()).toEqual([...values(0, 8), ...values(8, 12, "original")]);
  expect(await one.consume()).toEqual([...values(0, 8), ...values(8, 12, "one")]);
  expect(other.ranges()).toEqual(["8-12"]);
  for (const copy of [one, other]) {
    expect(
      copy.store().calls.filter(({ operation, key }) => /put|delete/.test(operation) && key.includes("/a1/")),
    ).toEqual([]);
  }
  expect(original.reports("storeConflict")).toEqual([]);
});

test("a copy that awaits the store does not take the records that the original wrote later", async () => {
  const original = await originalWith(8);
  const copy = await copyOf(original);
  await original.produce(4, { tag: "original" });
  await copy.setRows({ awaitsStore: true });
  await startIn(copy, "b2");
  await copy.setRows({ awaitsStore: undefined as never });
  expect(copy.reports("storeChecked")).not.toEqual([]);
  expect(await copy.consume()).toEqual(values(0, 8));
});

test("a cluster that has lost its metadata and its disk continues the inherited manifest", async () => {
  const original = await originalWith(8);
  const recovered = new TieredScene({ objects: original.bucket.objects });
  await recovered.setRows({ awaitsStore: true });
  await startIn(recovered, "b2");
  await recovered.setRows({ awaitsStore: undefined as never });
  expect(await recovered.consume()).toEqual(values(0, 8));
});

test("a copy reports the records that the original has deleted, and does not skip them", async () => {
  const original = await originalWith(8);
  const copy = await copyOf(original);
  deleteBelow(original, 4);
  await original.run(2 * DELETE_DELAY_MS);
  await startIn(copy, "b2");
  expect(await copy.consume()).toEqual([`error ${kafkaErrors.KAFKA_STORAGE_ERROR}`]);
  expect(copy.metric("tidemark_tiering_bad_segments")).toBe(1);
  deleteBelow(copy, 4);
  expect(await copy.consume()).toEqual(values(4, 8));
});

test("an undetected copy that finds the original's later records reports a conflict instead of writing", async () => {
  const original = await originalWith(8);
  const copy = await copyOf(original);
  await original.produce(4, { tag: "original" });
  await startIn(copy, "a1");
  await copy.produce(8, { tag: "copy" });
  expect(copy.reports("storeConflict")[0]).toMatchObject({ generation: "a1", leaderEpoch: 2, claimedEpoch: 2 });
  expect(copy.manifest().id.leaderEpoch).toBe(1);
});

test("an original that an undetected copy has fenced makes the copy leave the generation too", async () => {
  const original = await originalWith(8);
  const copy = await copyOf(original);
  await startIn(copy, "a1");
  await copy.produce(4, { tag: "copy" });
  await original.produce(4, { tag: "original" });
  expect(original.reports("storeConflict")[0]).toMatchObject({ leaderEpoch: 1, claimedEpoch: 2 });
  await original.setTopic({ tiering: { generation: "b2", inherits: ["a1"] } });
  await original.run(1000);
  deleteBelow(copy, 12);
  await copy.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
  expect(copy.reports("storeConflict")).not.toEqual([]);
  expect(await original.consume()).toEqual([...values(0, 8), ...values(8, 12, "original")]);
});

test("of two clusters that claim the same leader epoch, the later one reports a conflict", async () => {
  const original = await originalWith(8);
  const [one, other] = [await copyOf(original), await copyOf(original)];
  for (const copy of [one, other]) {
    await startIn(copy, "a1");
    await copy.produce(4, { tag: copy === one ? "one" : "other" });
  }
  expect(other.reports("storeConflict")[0]).toMatchObject({ leaderEpoch: 2, claimedEpoch: 2 });
  expect(await other.consume()).toEqual([...values(0, 8), ...values(8, 12, "other")]);
});
