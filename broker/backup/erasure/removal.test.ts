import { expect, test } from "@jest/globals";
import type { RemovalRequest } from "#contract/backup-reports.ts";
import type { TopicRow } from "#contract/rows.ts";
import { NO_LOCAL_RETENTION, values } from "../../tiering/testing/tiered-scene.ts";
import { removeFromBackup } from "./removal.ts";
import { ErasureScene, WINDOW_MS } from "./testing/erasure-scene.ts";

const adminOf = (scene: ErasureScene) => scene.processes.get(1)!.backup.admin!;
const REQUEST: RemovalRequest = { pins: [], generations: [], isForced: true, validateOnly: false };
const remove = (scene: ErasureScene, request: Partial<RemovalRequest>) =>
  adminOf(scene).remove({ ...REQUEST, ...request });
const delaysOf = (scene: ErasureScene): string[] =>
  (scene.reports("backupProgress").at(-1)!.progress.erasureDelays ?? []).map((one) => `${one.reason} ${one.message}`);

async function pinNewest({ stored }: Pick<ErasureScene, "stored">, name: string): Promise<void> {
  await stored.pin(name, (await stored.readListed((await stored.newestPoint({ allowPartial: false }))!))!);
}

/** The cluster has left the generations `a1` of tiered storage and `b1` of backup. */
async function afterRecovery({ waitMs = 61_000 } = {}) {
  const scene = await ErasureScene.start({ isTiered: true, topic: NO_LOCAL_RETENTION });
  await scene.produce(9);
  await scene.run(1000);
  const { stored } = scene;
  await scene.setBackup({ generation: "b2" });
  await scene.setTopic({ tiering: { generation: "a2", inherits: ["a1"] } });
  scene.deleteBelow(4);
  await scene.run(waitMs);
  return { scene, stored };
}

test("status names a pin that keeps a deleted record, which is erased once the pin is removed", async () => {
  const scene = await ErasureScene.start();
  await scene.settle("a=SECRET b=1");
  await pinNewest(scene, "audit");
  scene.deleteBelow(1);
  await scene.run(4 * WINDOW_MS);
  expect(delaysOf(scene)).toEqual([expect.stringMatching(/^Pinned .* audit /)]);
  expect(await scene.problems()).toEqual([]);
  await remove(scene, { pins: ["audit"] });
  await scene.run(2 * WINDOW_MS);
  expect([scene.objectsWith("SECRET"), delaysOf(scene)]).toEqual([[], []]);
});

test("status names an outage, and the last restore point that it keeps", async () => {
  const scene = await ErasureScene.start();
  scene.store().fail();
  await scene.settle("a=1");
  await scene.run(WINDOW_MS);
  expect(delaysOf(scene).map((one) => one.split(" ")[0])).toEqual(["LastRestorePoint", "Outage"]);
});

test("a removal does what its preview says, and keeps what the live manifest names", async () => {
  const { scene } = await afterRecovery();
  expect(delaysOf(scene)).toEqual([expect.stringContaining(": b1, a1;")]);
  const [before, generations] = [scene.bucket.keys(""), ["a1", "a2", "b1"]];
  const preview = await remove(scene, { generations, validateOnly: true });
  expect(scene.bucket.keys("")).toEqual(before);
  expect(await remove(scene, { generations })).toEqual(preview);
  expect([scene.bucket.keys("/b1/"), scene.objectsWith("<r0>"), await scene.problems()]).toEqual([[], [], []]);
  expect(await scene.consume()).toEqual(values(4, 9));
  await scene.run(2 * WINDOW_MS);
  expect(delaysOf(scene)).toEqual([expect.stringContaining(": a1;")]);
});

test("a removal keeps the tiered objects that another generation's restore points name", async () => {
  const { scene, stored } = await afterRecovery();
  await remove(scene, { generations: ["a1"] });
  expect(await scene.problems(stored)).toEqual([]);
});

test("a live manifest keeps inherited objects without a backup, also while it is damaged", async () => {
  const { scene } = await afterRecovery();
  await scene.setBackup({ isEnabled: false });
  await remove(scene, { generations: ["a1", "b1", "b2"] });
  scene.bucket.damage(scene.keysOf("manifest", "a2").at(-1)!, -2);
  await remove(scene, { generations: ["a1"] });
  expect(scene.bucket.keys("/backup/")).toEqual([]);
  expect(scene.objectsWith("<r4>")).toHaveLength(1);
});

test("inherited objects stay while the live manifest lacks a remote segment", async () => {
  const { scene } = await afterRecovery();
  await scene.setBackup({ isEnabled: false });
  await scene.bucket.delete(scene.objectsWith("<r4>"));
  const before = scene.keysOf("segment", "a1");
  await remove(scene, { generations: ["a1", "b1", "b2"] });
  expect(scene.keysOf("segment", "a1")).toEqual(before);
});

test("a running restore without its own pin keeps its generation and its restore point's last pin", async () => {
  const { scene, stored } = await afterRecovery({ waitMs: 0 });
  const point = stored.refOf((await stored.newestPoint({ allowPartial: false }))!);
  const topic = { name: "undone", restore: { point } } as TopicRow;
  const cluster = { backup: scene.backup, topic: () => undefined, topics: () => [topic], deletions: () => [] };
  const scope = { store: scene.bucket, clusterId: "c", cluster, nowMs: scene.clock.now() + 61_000 };
  await expect(removeFromBackup(scope, { ...REQUEST, generations: ["b1"] })).rejects.toThrow("undone still needs");
  for (const name of ["one", "two"]) await pinNewest({ stored }, name);
  await removeFromBackup(scope, { ...REQUEST, pins: ["one"] });
  await expect(removeFromBackup(scope, { ...REQUEST, pins: ["two"] })).rejects.toThrow("undone still needs");
});

test("a rejected removal deletes nothing", async () => {
  const { scene, stored } = await afterRecovery({ waitMs: 0 });
  await expect(remove(scene, { generations: ["b1"] })).rejects.toThrow("within the last minute");
  await scene.run(61_000);
  await expect(remove(scene, { generations: ["b1"], isForced: false })).rejects.toThrow("add --force");
  await pinNewest({ stored }, "restore-other");
  const [before, pins] = [scene.bucket.keys(""), ["restore-other"]];
  await expect(remove(scene, { generations: ["b1"] })).rejects.toThrow("has the pin restore-other");
  await expect(remove(scene, { pins, isForced: false })).rejects.toThrow("a restore may still need");
  await expect(remove(scene, { pins, generations: ["b2"] })).rejects.toThrow("turn backup off first");
  await expect(remove(scene, { pins, generations: [""] })).rejects.toThrow("the cluster has b1, b2, a1, a2");
  await expect(remove(scene, { pins: [...pins, "typo"] })).rejects.toThrow("there is no pin");
  expect(scene.bucket.keys("")).toEqual(before);
});

test("a generation can be removed directly after its pin, and leaves no marker", async () => {
  const { scene, stored } = await afterRecovery();
  await scene.run(61_000);
  for (const name of ["one", "two"]) await pinNewest({ stored }, name);
  await scene.run(61_000);
  await remove(scene, { pins: ["one"] });
  await remove(scene, { pins: ["two"], generations: ["b1"] });
  expect(scene.bucket.keys("/backup/b1/")).toEqual([]);
});

test("a restore that starts during a removal keeps its objects", async () => {
  const { scene, stored } = await afterRecovery();
  const deletion = scene.store().hold({ operation: "delete" });
  const removal = remove(scene, { generations: ["a1", "b1"] });
  await deletion.reached;
  await pinNewest({ stored }, "restore-late");
  deletion.end();
  await expect(removal).rejects.toThrow("restore-late");
  expect(await scene.problems(stored)).toEqual([]);
});

test("all generations of a deleted cluster can be removed", async () => {
  const { scene } = await afterRecovery({ waitMs: 1000 });
  const scope = { store: scene.bucket, clusterId: "c", cluster: null, nowMs: scene.clock.now() + 61_000 };
  const { otherGenerations: generations } = await removeFromBackup(scope, REQUEST);
  await removeFromBackup(scope, { ...REQUEST, generations });
  expect([...scene.bucket.keys("/backup/"), ...scene.bucket.keys("/topics/")]).toEqual([]);
});
