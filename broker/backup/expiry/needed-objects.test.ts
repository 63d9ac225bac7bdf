import { expect, test } from "@jest/globals";
import type { BackupRow } from "#contract/backup.ts";
import { SWEEP_MS, TieredScene } from "../../tiering/testing/tiered-scene.ts";
import { openPoint } from "../catalog/resolve.ts";
import { StoredBackup } from "../catalog/stored-backup.ts";
import { verifyPoint } from "../catalog/verify.ts";

class Scene extends TieredScene {
  readonly stored = new StoredBackup(this.bucket, { clusterId: "c", generation: "b1" });

  async setBackup(change: Partial<BackupRow>): Promise<void> {
    const backup: BackupRow = {
      ...{ name: "log", ancestors: [], generation: "b1", location: this.bucket.location, producerIdBound: 1000 },
      ...{ isEnabled: true, windowMs: 3_600_000, intervalMs: 100, ...change },
    };
    this.otherRows = { backup };
    this.commit({ backup });
    await this.run(100);
  }

  async problems(): Promise<unknown[]> {
    const points = [...(await Array.fromAsync(this.stored.points())), ...(await this.stored.pins())];
    const verify = async ({ id }: { id: string }) => (await verifyPoint(await openPoint(this.stored, id))).problems;
    return (await Promise.all(points.map(verify))).flat();
  }
}

async function backedUp(): Promise<Scene> {
  const scene = new Scene();
  await scene.start(1);
  await scene.setBackup({});
  for (const count of [4, 4, 1]) await scene.produce(count);
  return scene;
}

test("while backup is off, tiered storage deletes only what no restore point or pin needs", async () => {
  const scene = await backedUp();
  const { stored, bucket } = scene;
  await stored.pin("keep", (await stored.readListed((await stored.newestPoint({ allowPartial: false }))!))!);
  await scene.setBackup({ isEnabled: false });
  const segments = scene.keysOf("segment");
  await scene.produce(4);
  await scene.run(2 * SWEEP_MS);
  await scene.deleteTopic({ waitingFor: [], purges: ["a1"] });
  expect(await scene.problems()).toEqual([]);
  expect(scene.keysOf("segment")).toEqual(segments);
  await bucket.delete(bucket.keys("/points/"));
  await scene.run(2 * SWEEP_MS);
  expect(await scene.problems()).toEqual([]);
  await stored.unpin("keep");
  await scene.run(2 * SWEEP_MS);
  expect(bucket.keys("/topics/")).toEqual([]);
});

test("a coordinator that starts on a full bucket expires all but the newest restore point", async () => {
  const scene = await backedUp();
  scene.kill(1);
  await scene.setBackup({ windowMs: 1000 });
  await scene.start(1, (store) => store.fail({ operation: "put" }));
  await scene.run(10_000);
  expect(scene.bucket.keys("/points/")).toHaveLength(1);
  expect(await scene.problems()).toEqual([]);
});

test("expiry keeps the history that a leader has written after backup was turned off and on", async () => {
  const scene = new Scene();
  await scene.setTopic({ tiering: { isEnabled: false } });
  await scene.start(1);
  await scene.setBackup({ windowMs: 4000 });
  for (let round = 0; round < 10; round++) await scene.produce(4);
  await scene.setBackup({ isEnabled: false });
  await scene.setBackup({ windowMs: 4000 });
  for (let round = 0; round < 10; round++) await scene.produce(4);
  expect(await scene.problems()).toEqual([]);
});

test("with backup on, a leader deletes an upload that it has abandoned", async () => {
  const scene = await backedUp();
  const { calls } = scene.store().fail({ operation: "put", key: "/a1/0/segments/", afterEffect: true, times: 1 });
  await scene.produce(4);
  await scene.run(SWEEP_MS);
  expect(scene.keysOf("segment")).not.toContain(calls[0]!.key);
  expect(await scene.problems()).toEqual([]);
});
