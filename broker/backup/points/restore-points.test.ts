import { describe, expect, test } from "@jest/globals";
import { sleep } from "#base/clock.ts";
import type { LeaderEpoch, TimestampMs } from "#base/ids.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { pointIdOf } from "../format/backup-keys.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import { endsOf, INTERVAL_MS, ORDERS, PointsScene } from "./testing/points-scene.ts";

const AGE = "tidemark_backup_age_seconds";

/** Writes a record, and lets the next round pass. */
async function backUp(scene: PointsScene, topic = ORDERS): Promise<void> {
  void scene.write(topic);
  await scene.run(1.5 * INTERVAL_MS);
}

/** Stores a copy of the newest restore point, as a process that no broker knows would write it now. */
async function putForeign(scene: PointsScene, change: Partial<RestorePoint> = {}): Promise<RestorePoint> {
  const timeMs = change.timeMs ?? (scene.clock.now() as TimestampMs);
  const id = pointIdOf({ timeMs, writer: "ffff", isPartial: false });
  const point = { ...(await scene.newest()), id, timeMs, writers: { ffff: 0 }, ...change };
  await scene.stored.putPoint(point);
  return point;
}

describe("restore points", () => {
  test("do not claim to cover later changes after a clock was ahead", async () => {
    const scene = await PointsScene.start();
    await putForeign(scene, { timeMs: (scene.clock.now() + 600_000) as TimestampMs });
    scene.lose(1);
    await scene.run(3 * INTERVAL_MS);
    expect(scene.progress?.window?.toMs).toBeGreaterThan(scene.clock.now());
    expect(scene.progress?.coveredMs).toBeLessThanOrEqual(scene.clock.now());
  });

  test("have the committed records of every leader, and new metadata only when it has changed", async () => {
    const scene = await PointsScene.start();
    for (const topic of [ORDERS, ORDERS, OFFSETS_TOPIC, TRANSACTIONS_TOPIC]) await backUp(scene, topic);
    const point = await scene.newest();
    expect(endsOf(point)).toEqual([2, 1, 1]);
    expect(scene.bucket.keys("/metadata/")).toHaveLength(1);
    expect(scene.progress).toMatchObject({ ageMs: 0, window: { toMs: point.timeMs } });
    await scene.setBackup({ producerIdBound: 2000 });
    await scene.run(INTERVAL_MS);
    expect(await scene.stored.readMetadata(await scene.newest())).toMatchObject({ producerIdBound: 2000 });
  });

  test("an idle cluster sends no request to the store, pauses nothing, and has age 0", async () => {
    const scene = await PointsScene.start();
    await backUp(scene);
    const steps = new Set<string>();
    scene.beforeStep = (step) => void steps.add(step);
    const before = scene.requestCount;
    scene.setLeader(ORDERS, 1, [1, 2]);
    await scene.run(20 * INTERVAL_MS);
    expect(scene.requestCount).toBe(before);
    expect([...steps]).toEqual(["probe"]);
    expect([1, 2, 3].map((id) => scene.metric(AGE, id))).toEqual([0, 0, 0]);
    expect(scene.progress!.coveredMs).toBeGreaterThanOrEqual(scene.clock.now() - INTERVAL_MS);
  });

  test("stop when backup is disabled, and continue the newest one when it is enabled again", async () => {
    const scene = await PointsScene.start();
    await scene.setBackup({ isEnabled: false });
    const last = await scene.newest();
    await backUp(scene);
    expect(await scene.newest()).toEqual(last);
    await scene.setBackup({ isEnabled: true });
    await scene.run(INTERVAL_MS);
    expect(await scene.newest()).toMatchObject({ previous: last.id, metadata: last.metadata });
  });

  test("a broker that shuts down first waits for one with its last records", async () => {
    const scene = await PointsScene.start();
    await scene.setBackup({ intervalMs: 600_000 });
    await backUp(scene, OFFSETS_TOPIC);
    expect(endsOf(await scene.newest())).toEqual([0, 0, 0]);
    for (const { broker } of scene.processes.values()) void broker.stop();
    await scene.run(50);
    expect(endsOf(await scene.newest())).toEqual([0, 1, 0]);
  });

  test("brokers also back up what they accept while they wait in vain for the controller", async () => {
    const scene = await PointsScene.start();
    await scene.setBackup({ intervalMs: 600_000 });
    for (const { broker } of scene.processes.values()) void broker.stop();
    await scene.run(1000);
    void scene.write(ORDERS);
    await scene.run(15_000);
    expect(endsOf(await scene.newest())).toEqual([1, 0, 0]);
  });

  test("with a long interval, the controller learns of a change long before its restore point", async () => {
    const scene = await PointsScene.start();
    await scene.setBackup({ intervalMs: 600_000 });
    await backUp(scene, OFFSETS_TOPIC);
    await scene.run(10_000);
    expect(scene.progress!.ageMs).toBeGreaterThan(5000);
    expect(endsOf(await scene.newest())).toEqual([0, 0, 0]);
  });

  test("a store that hangs does not prevent a shutdown", async () => {
    const scene = await PointsScene.start();
    scene.store(2).hold();
    await backUp(scene, OFFSETS_TOPIC);
    void scene.processes.get(2)!.broker.stop();
    await scene.run(3100);
    expect(scene.reports("shutdownWish")).not.toEqual([]);
  });

  test("expire after the window", async () => {
    const scene = await PointsScene.start();
    await scene.setBackup({ windowMs: 4 * INTERVAL_MS });
    for (let count = 0; count < 8; count++) await backUp(scene);
    const points = await scene.points();
    expect(points.length).toBeLessThan(6);
    await scene.run(INTERVAL_MS);
    expect(scene.progress!.window!.fromMs).toBeGreaterThanOrEqual(points[0]!.timeMs);
  });
});

describe("consistency", () => {
  test("no group offset is ahead of its records, however slowly a broker responds", async () => {
    const scene = await PointsScene.start();
    scene.beforeStep = async (step, broker) => {
      if (broker !== 2 || step === "probe" || step === "cover") return;
      await sleep(scene.clock, 1);
      await scene.write(ORDERS);
      await scene.write(OFFSETS_TOPIC);
    };
    await backUp(scene, TRANSACTIONS_TOPIC);
    const [records, offsets] = endsOf(await scene.newest());
    expect(offsets).toBeGreaterThan(0);
    expect(records).toBeGreaterThanOrEqual(offsets!);
  });

  test("a transaction that ends during a round waits for it, so no marker is ahead of its state", async () => {
    const scene = await PointsScene.start();
    scene.beforeStep = async (step, broker) => {
      if (step !== "records" || broker !== 1) return;
      scene.beforeStep = () => {};
      void scene.write(TRANSACTIONS_TOPIC).then(() => scene.write(ORDERS));
      await sleep(scene.clock, 20);
    };
    await backUp(scene, OFFSETS_TOPIC);
    await scene.run(INTERVAL_MS);
    expect((await scene.points()).slice(-2).map(endsOf)).toEqual([
      [0, 1, 0],
      [1, 1, 1],
    ]);
  });

  test("the pause ends by itself, and the attempt then gives no restore point", async () => {
    const scene = await PointsScene.start();
    scene.beforeStep = async (step, broker) => {
      if (step !== "records" || broker !== 1) return;
      scene.beforeStep = () => {};
      // A transaction with a record in `__consumer_offsets`, whose end offset is taken already.
      await scene.write(OFFSETS_TOPIC);
      await scene.write(TRANSACTIONS_TOPIC);
    };
    await backUp(scene);
    expect((await scene.points()).slice(1).map(endsOf)).toEqual([[1, 1, 1]]);
    expect(scene.metric("tidemark_backup_failed_rounds_total")).toBeGreaterThan(0);
  });

  test("a slow network gets a longer pause instead of no restore point", async () => {
    const scene = await PointsScene.start();
    scene.beforeStep = () => sleep(scene.clock, 60);
    for (let count = 0; count < 200; count++) {
      void scene.write(TRANSACTIONS_TOPIC);
      await scene.run(20);
    }
    expect(endsOf(await scene.newest())[2]).toBeGreaterThan(0);
  });

  test("an election during a round never gives a restore point with the deposed leader's end offset", async () => {
    const scene = await PointsScene.start();
    scene.beforeStep = async (step, broker) => {
      if (step !== "resume" || broker !== 2) return;
      scene.beforeStep = () => {};
      scene.setLeader(ORDERS, 2, [1, 2, 3]);
      await sleep(scene.clock, 20);
    };
    await backUp(scene);
    const later = (await scene.points()).slice(1);
    expect(later.map(({ partitions }) => partitions.map(({ leaderEpoch }) => leaderEpoch))).toEqual([[1, 1, 2]]);
  });

  test("a coordinator that is cut off from the others writes nothing", async () => {
    const scene = await PointsScene.start();
    scene.isolate(1);
    scene.setBroker(1, { isFenced: true });
    for (const topic of [OFFSETS_TOPIC, TRANSACTIONS_TOPIC]) scene.setLeader(topic, scene.rowOf(topic).leader, [2, 3]);
    scene.setLeader(ORDERS, 2, [2, 3]);
    scene.dropSession(1);
    await scene.run(100);
    const puts = scene.store(1).count({ operation: "put" });
    await backUp(scene);
    await scene.run(3 * INTERVAL_MS);
    expect(scene.store(1).count({ operation: "put" })).toBe(puts);
    expect(await scene.newest()).toMatchObject({ outdated: [] });
    expect(endsOf(await scene.newest())).toEqual([1, 0, 0]);
  });

  test("restore points stay complete while a demoted broker with the lowest id is cut off", async () => {
    const scene = await PointsScene.start();
    scene.setBroker(1, { demotion: { reason: "Requested", sinceMs: 0 } });
    for (const topic of [OFFSETS_TOPIC, TRANSACTIONS_TOPIC]) scene.setLeader(topic, scene.rowOf(topic).leader, [2, 3]);
    scene.setLeader(ORDERS, 2, [2, 3]);
    scene.isolate(1);
    await scene.run(100);
    await backUp(scene);
    expect(await scene.newest()).toMatchObject({ outdated: [] });
    expect(endsOf(await scene.newest())).toEqual([1, 0, 0]);
  });

  test("brokers reject requests from a broker that is not their coordinator", async () => {
    const scene = await PointsScene.start();
    const ask = (message: string): Promise<unknown> => scene.processes.get(3)!.backup.respond(Buffer.from(message));
    const pause = { step: "pause", attempt: "a", pauseMs: 50, generation: "b1", coordinator: 1 };
    expect(await ask(JSON.stringify({ ...pause, coordinator: 2 }))).toBeNull();
    expect(await ask(JSON.stringify({ ...pause, generation: "b2" }))).toBeNull();
    expect(await ask(JSON.stringify({ ...pause, step: "records" }))).toBeNull();
    expect(await ask("{")).toBeNull();
    expect(await ask(JSON.stringify(pause))).not.toBeNull();
  });
});

describe("failures", () => {
  test("the next coordinator continues the newest restore point, also if its time is in the future", async () => {
    const scene = await PointsScene.start();
    await backUp(scene);
    const ahead = await putForeign(scene, {
      timeMs: (scene.clock.now() + 60_000) as TimestampMs,
    });
    scene.lose(1);
    await scene.run(INTERVAL_MS);
    const point = await scene.newest();
    expect(point).toMatchObject({ previous: ahead.id, timeMs: ahead.timeMs + 1, outdated: [] });
    expect(endsOf(point)).toEqual([1, 0, 0]);
    expect(scene.reports("backupConflict")).toEqual([]);
  });

  test("a damaged newest restore point is skipped", async () => {
    const scene = await PointsScene.start();
    await backUp(scene);
    const [first, second] = await scene.points();
    scene.bucket.damage(scene.stored.keys.point(second!.id), 20);
    scene.lose(1);
    await scene.run(INTERVAL_MS);
    scene.bucket.remove(scene.stored.keys.point(second!.id));
    expect(await scene.newest()).toMatchObject({ previous: first!.id, outdated: [] });
  });

  test("a restore point whose put failed after it took effect is continued", async () => {
    const scene = await PointsScene.start();
    scene.store(1).fail({ operation: "put", key: "/points/", afterEffect: true, times: 1 });
    await backUp(scene);
    await backUp(scene);
    const points = await scene.points();
    expect(points.slice(1).map(({ previous }) => previous)).toEqual(points.slice(0, -1).map(({ id }) => id));
    expect(endsOf(points.at(-1)!)).toEqual([2, 0, 0]);
  });

  test("an offline partition keeps its earlier entry in partial restore points, which the age ignores", async () => {
    const scene = await PointsScene.start();
    await backUp(scene);
    const complete = await scene.newest();
    scene.setLeader(ORDERS, -1, []);
    await backUp(scene, OFFSETS_TOPIC);
    await scene.run(3 * INTERVAL_MS);
    const partial = await scene.newest();
    expect(partial.outdated).toEqual([{ topicId: scene.rowOf(ORDERS).topicId, partition: 0 }]);
    expect(endsOf(partial)).toEqual([1, 1, 0]);
    expect(scene.progress).toMatchObject({
      window: { toMs: complete.timeMs },
      failure: { reason: "PartitionUnavailable", message: "partition orders-0 is offline" },
    });
    const before = scene.requestCount;
    await scene.run(5 * INTERVAL_MS);
    expect(scene.requestCount).toBe(before);
    expect(scene.metric(AGE, 2)).toBeGreaterThan(9);
    scene.setLeader(ORDERS, 1, [1, 2, 3]);
    await scene.run(2 * INTERVAL_MS);
    expect(scene.progress).toEqual(expect.not.objectContaining({ failure: expect.anything() }));
    expect([1, 2, 3].map((id) => scene.metric(AGE, id))).toEqual([0, 0, 0]);
  });

  test("in a store outage the age starts with the first change, and survives the loss of its broker", async () => {
    const scene = await PointsScene.start();
    const outages = [1, 2, 3].map((id) => scene.store(id).fail());
    await scene.run(10 * INTERVAL_MS);
    expect(scene.progress!.ageMs).toBe(0);
    void scene.write(ORDERS);
    await scene.run(5 * INTERVAL_MS);
    scene.lose(1);
    await scene.run(5 * INTERVAL_MS);
    for (const id of [2, 3]) expect(Math.abs(scene.metric(AGE, id) - 10.5)).toBeLessThanOrEqual(0.5);
    expect(scene.progress).toMatchObject({ failure: { reason: "StoreUnavailable" } });
    for (const outage of outages) outage.end();
    await scene.run(3 * INTERVAL_MS);
    expect(endsOf(await scene.newest())).toEqual([1, 0, 0]);
    expect(scene.metric(AGE, 3)).toBe(0);
  });

  test("a broker that cannot reach the store makes restore points partial, and is named", async () => {
    const scene = await PointsScene.start();
    scene.store(2).fail({ operation: "put" });
    await backUp(scene, OFFSETS_TOPIC);
    await backUp(scene);
    await scene.run(INTERVAL_MS);
    expect(endsOf(await scene.newest())).toEqual([1, 0, 0]);
    expect((await scene.newest()).outdated).toHaveLength(1);
    expect(scene.progress!.failure!.message).toMatch(/^broker 2: /);
  });

  test("lost metadata is written again", async () => {
    const scene = await PointsScene.start();
    scene.bucket.remove(scene.bucket.keys("/metadata/")[0]!);
    for (let count = 0; count < 6; count++) await backUp(scene);
    expect(await scene.stored.readMetadata(await scene.newest())).toMatchObject({ name: "log" });
  });

  test.each([false, true])("an accepted empty prefix needs a new generation (new coordinator: %s)", async (isNew) => {
    const scene = await PointsScene.start();
    await backUp(scene, OFFSETS_TOPIC);
    scene.bucket.objects.clear();
    if (isNew) scene.lose(1);
    await scene.run(100);
    await backUp(scene);
    expect(scene.reports("backupConflict")).toEqual([]);
    await scene.processes.get(2)!.backup.admin!.acceptStore();
    await scene.run(5 * INTERVAL_MS);
    expect(await scene.points()).toEqual([]);
    expect(scene.reports("backupConflict")).not.toEqual([]);
    expect(scene.progress).toMatchObject({ failure: { reason: "BackupDamaged" } });
  });

  test("the age grows while no coordinator runs", async () => {
    const scene = await PointsScene.start();
    scene.setLeader(OFFSETS_TOPIC, 2, [2, 3]);
    scene.processes.get(1)!.backup.stop();
    await backUp(scene, OFFSETS_TOPIC);
    await scene.run(10_000);
    expect(scene.metric(AGE, 2)).toBeGreaterThan(11);
  });

  test("a store that hangs delays the restore point, and the controller learns the growing age", async () => {
    const scene = await PointsScene.start();
    const hold = scene.store(2).hold({ operation: "put" });
    await backUp(scene, OFFSETS_TOPIC);
    await scene.run(15_000);
    expect(scene.progress!.ageMs).toBeGreaterThan(10_000);
    hold.end();
    await scene.run(INTERVAL_MS);
    expect(endsOf(await scene.newest())).toEqual([0, 1, 0]);
  });
});

describe("two clusters that write to one backup", () => {
  test("the coordinator reports the other's restore point, and stops until it has a new generation", async () => {
    const scene = await PointsScene.start();
    await putForeign(scene);
    for (let count = 0; count < 5; count++) await backUp(scene);
    expect(scene.reports("backupConflict").at(-1)).toMatchObject({ generation: "b1" });
    const before = scene.requestCount;
    await backUp(scene);
    expect(scene.requestCount).toBe(before);
    await scene.setBackup({ generation: "b2" });
    await scene.run(INTERVAL_MS);
    expect(await scene.newest()).toMatchObject({ previous: null });
    expect(endsOf(await scene.newest())).toEqual([6, 0, 0]);
  });

  test("a new coordinator does not continue a restore point with leader epochs that no broker knows", async () => {
    const scene = await PointsScene.start();
    const partitions = (await scene.newest()).partitions.map((entry) => ({ ...entry, leaderEpoch: 9 as LeaderEpoch }));
    const foreign = await putForeign(scene, { partitions });
    scene.lose(1);
    await scene.run(INTERVAL_MS);
    expect(scene.reports("backupConflict")).not.toEqual([]);
    expect(await scene.newest()).toEqual(foreign);
  });

  test("a former coordinator's late restore point is no conflict", async () => {
    const scene = await PointsScene.start();
    await putForeign(scene, { writers: (await scene.newest()).writers });
    for (let count = 0; count < 6; count++) await backUp(scene);
    expect(scene.reports("backupConflict")).toEqual([]);
  });
});
