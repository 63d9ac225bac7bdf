import { expect, test } from "@jest/globals";
import { resolveIn } from "../catalog/resolve.ts";
import { verifyPoint } from "../catalog/verify.ts";
import { INTERVAL_MS, ORDERS, PointsScene } from "./testing/points-scene.ts";

async function verifiedScene(): Promise<PointsScene> {
  const scene = await PointsScene.start({ config: { "remote.log.orphan.check.interval.ms": "2000" } });
  void scene.write(ORDERS);
  await scene.run(4 * INTERVAL_MS);
  expect(scene.progress?.verifiedMs).toBeDefined();
  return scene;
}

test.each(["bundles/", "metadata/", "points/"])("an idle cluster reports and replaces damaged %s", async (part) => {
  const scene = await verifiedScene();
  const key = scene.bucket.keys(part)[0]!;
  scene.bucket.damage(key, -2);
  await scene.run(12 * INTERVAL_MS);
  const failures = scene.reports("backupProgress").map(({ progress }) => progress.verificationFailure);
  expect(failures).toContainEqual({ reason: "BackupDamaged", message: expect.stringContaining(key) });
  expect(failures.at(-1)).toBeUndefined();
  expect((await verifyPoint(await resolveIn(scene.stored, {}, scene.clock.now()))).problems).toEqual([]);
});

test("requests that keep failing are reported as failures of verification and of expiry", async () => {
  const scene = await verifiedScene();
  await scene.setBackup({ windowMs: 2000 });
  scene.processes.get(1)!.store.fail({ operation: "list", key: "/bundles/" }, "AccessDenied");
  await scene.run(10 * INTERVAL_MS);
  expect(scene.progress).toMatchObject({
    verificationFailure: { reason: "VerificationFailed" },
    expiryFailure: { reason: "ExpiryFailed" },
  });
});
