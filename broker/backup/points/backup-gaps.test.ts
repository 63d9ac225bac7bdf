import { expect, test } from "@jest/globals";
import { listingOf } from "../admin/reports.ts";
import { summaryOf } from "../catalog/backups.ts";
import { resolveIn } from "../catalog/resolve.ts";
import { INTERVAL_MS, ORDERS, PointsScene } from "./testing/points-scene.ts";

const GAP = [expect.stringContaining("is in a gap of the backup")];

const warningsAt = async (scene: PointsScene, timeMs: number, coveredMs?: number): Promise<readonly string[]> =>
  (await resolveIn(scene.stored, { timeMs, coveredMs }, scene.clock.now())).warnings;
const listedGaps = async (scene: PointsScene) => listingOf((await summaryOf(scene.stored))!).gaps;

/** Resolves to the time after the record was written and five intervals have passed. */
async function writeAndWait(scene: PointsScene): Promise<number> {
  void scene.write(ORDERS);
  await scene.run(5 * INTERVAL_MS);
  return scene.clock.now();
}

test("a time at which backup was off has a warning, and the gap stays listed", async () => {
  const scene = await PointsScene.start();
  await scene.setBackup({ isEnabled: false });
  const last = await scene.newest();
  const timeMs = await writeAndWait(scene);
  expect(await warningsAt(scene, timeMs)).toEqual([expect.stringContaining("no restore point was written")]);
  await scene.run(INTERVAL_MS);
  await scene.setBackup({ isEnabled: true });
  await scene.run(INTERVAL_MS);
  const next = await scene.newest();
  await writeAndWait(scene);
  expect(await warningsAt(scene, timeMs)).toEqual(GAP);
  expect(await warningsAt(scene, last.timeMs)).toEqual([]);
  expect(await listedGaps(scene)).toEqual([{ fromMs: last.timeMs, toMs: next.timeMs }]);
});

test("a time at which the store was down has a warning, but not the idle time before it", async () => {
  const scene = await PointsScene.start();
  await scene.run(20 * INTERVAL_MS);
  const idleMs = scene.clock.now() - 5 * INTERVAL_MS;
  const outages = [1, 2, 3].map((id) => scene.store(id).fail());
  const timeMs = await writeAndWait(scene);
  for (const outage of outages) outage.end();
  await scene.run(3 * INTERVAL_MS);
  expect(await warningsAt(scene, idleMs)).toEqual([]);
  expect(await warningsAt(scene, timeMs - INTERVAL_MS)).toEqual(GAP);
});

test.each<[string, (scene: PointsScene) => Promise<void> | void]>([
  ["a write", (scene) => void scene.write(ORDERS)],
  [
    "a write under a new coordinator",
    async (scene) => {
      scene.lose(1);
      await scene.run(10);
      void scene.write(ORDERS);
    },
  ],
])("an idle time that ends with %s has no warning", async (_, end) => {
  const scene = await PointsScene.start();
  await scene.run(100 * INTERVAL_MS);
  const timeMs = scene.clock.now() - 2 * INTERVAL_MS;
  expect(await warningsAt(scene, timeMs, scene.progress!.coveredMs)).toEqual([]);
  await end(scene);
  await scene.run(3 * INTERVAL_MS);
  expect((await scene.newest()).timeMs).toBeGreaterThan(timeMs);
  expect([await warningsAt(scene, timeMs), await listedGaps(scene)]).toEqual([[], []]);
});
