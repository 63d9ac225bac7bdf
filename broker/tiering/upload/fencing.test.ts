import { describe, expect, test } from "@jest/globals";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { DELETE_DELAY_MS, NO_LOCAL_RETENTION, SWEEP_MS, TieredScene, values } from "../testing/tiered-scene.ts";

const MANIFEST_PUT = { operation: "put", key: /manifests\/\d+-0*[1-9]/ } as const;

describe("a deposed leader", () => {
  test("does not confirm a manifest after its successor's claim, and drops nothing for it", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2], topic: NO_LOCAL_RETENTION });
    await scene.produce(4);
    const late = scene.store(1).hold(MANIFEST_PUT);
    await scene.produce(4);
    scene.isolate(1);
    await scene.elect(2, [2]);
    await scene.produce(4);
    late.end();
    await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
    expect(scene.replica(1).log.remote?.endOffset).toBe(4);
    expect(scene.reports("storeConflict")[0]).toMatchObject({ leaderEpoch: 1, claimedEpoch: 2 });
    expect(await scene.consume(2)).toEqual(values(0, 12));
    expect(scene.orphans()).toEqual([]);
  });

  test("is continued if it confirms a manifest before its successor's claim", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    const late = scene.store(1).hold(MANIFEST_PUT);
    const claim = scene.store(2).hold({ operation: "put", key: "/manifests/" });
    await scene.produce(4);
    scene.isolate(1);
    await scene.elect(2, [2]);
    await scene.produce(4);
    late.end();
    await scene.run(100);
    const first = scene.manifest().segments[0]!;
    claim.end();
    await scene.run(300);
    expect(scene.manifest().id.leaderEpoch).toBe(2);
    expect(scene.manifest().segments).toMatchObject([first, { baseOffset: 4, endOffset: 8 }]);
  });

  test("writes nothing but its claim if it claims after its successor", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    const late = scene.store(1).hold({ operation: "put", key: "/manifests/" });
    await scene.produce(4);
    scene.isolate(1);
    await scene.elect(2, [2]);
    await scene.produce(4);
    late.end();
    await scene.run(1000);
    expect(scene.store(1).count({ operation: "put", key: "/topics/" })).toBe(1);
  });

  test("deletes none of its successor's objects as orphans", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2], topic: NO_LOCAL_RETENTION });
    await scene.produce(4);
    scene.isolate(1);
    await scene.elect(2, [2]);
    await scene.produce(4);
    await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
    expect(await scene.consume(2)).toEqual(values(0, 8));
  });

  test("deletes no object for a DeleteRecords that its idle successor never heard of", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2], topic: NO_LOCAL_RETENTION });
    await scene.produce(8);
    scene.isolate(1);
    await scene.elect(2, [2]);
    scene.replica(1).deleteRecords(8 as Offset, { timeoutMs: 1000 }, () => {});
    await scene.run(3 * DELETE_DELAY_MS);
    expect(await scene.consume(2)).toEqual(values(0, 8));
  });

  test("deletes no object by a retention that was raised after it was deposed", async () => {
    const scene = await TieredScene.start({
      brokers: [1, 2],
      topic: { ...NO_LOCAL_RETENTION, "retention.ms": "2000" },
    });
    await scene.produce(8);
    scene.isolate(1);
    await scene.elect(2, [2]);
    await scene.setTopic({ config: { "retention.ms": "-1" } });
    await scene.run(4 * DELETE_DELAY_MS);
    expect(scene.replica(1).log.logStart).toBe(8);
    expect(await scene.consume(2)).toEqual(values(0, 8));
  });
});

describe("a leader that awaits the store", () => {
  /** Broker 2 has records 0 to 3, the store has 0 to 11, and broker 1 is gone. */
  async function afterUncleanElection(change: (scene: TieredScene) => unknown = () => {}): Promise<TieredScene> {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    await scene.produce(4);
    scene.kill(2);
    await scene.setRows({ isr: scene.rows[0]!.isr.slice(0, 1) });
    await scene.produce(8);
    scene.kill(1);
    await scene.elect(-1, []);
    await scene.start(2);
    await change(scene);
    await scene.elect(2, [2], { awaitsStore: true, lossyEpoch: 3 as LeaderEpoch });
    await scene.run(300);
    return scene;
  }
  const clearMark = (scene: TieredScene): Promise<void> => scene.setRows({ awaitsStore: undefined as never });

  test("restarts its log at the manifest's end, and serves the stored records", async () => {
    const scene = await afterUncleanElection();
    expect(scene.reports("storeChecked").at(-1)).toMatchObject({ leaderEpoch: 3 });
    expect(scene.metric("tidemark_tiering_partitions_awaiting_store", 2)).toBe(1);
    await clearMark(scene);
    await scene.produce(4, { tag: "new" });
    await scene.run(2 * DELETE_DELAY_MS);
    expect(await scene.consume()).toEqual([...values(0, 12), ...values(12, 16, "new")]);
    expect(scene.orphans()).toEqual([]);
  });

  test.each([
    { isCommit: true, hasRecords: false },
    { isCommit: false, hasRecords: false },
    { isCommit: false, hasRecords: true },
  ])("ends a transaction whose marker is lost: %j", async ({ isCommit, hasRecords }) => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    const stopFollower = async (): Promise<void> => {
      scene.kill(2);
      await scene.setRows({ isr: scene.rows[0]!.isr.slice(0, 1) });
    };
    if (!hasRecords) await stopFollower();
    scene.append(1, { producer: { id: 7, epoch: 0, baseSequence: 0 }, isTransactional: true });
    await scene.produce(8);
    if (hasRecords) await stopFollower();
    scene.endTransaction(7, { isCommit });
    await scene.run(300);
    expect(scene.ranges()).toEqual(["0-4", "4-8"]);
    scene.kill(1);
    await scene.elect(2, [2], { awaitsStore: true });
    await scene.start(2);
    await scene.run(300);
    await clearMark(scene);
    await scene.produce(1);
    const { log, lastStableOffset } = scene.replica();
    expect(lastStableOffset).toBe(hasRecords ? 11 : 10);
    expect(await log.abortedBetween(log.localStart, log.logEnd)).toHaveLength(isCommit ? 0 : 1);
  });

  test("waits for a missing footer before it decides the outcome of a transaction", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    scene.append(1, { producer: { id: 7, epoch: 0, baseSequence: 0 }, isTransactional: true });
    await scene.produce(4);
    scene.kill(2);
    await scene.setRows({ isr: scene.rows[0]!.isr.slice(0, 1) });
    scene.endTransaction(7, { isCommit: true });
    await scene.run(300);
    scene.kill(1);
    const key = scene.keysOf("segment")[0]!;
    const object = scene.bucket.objects.get(key)!;
    scene.bucket.objects.delete(key);
    await scene.elect(2, [2], { awaitsStore: true });
    await scene.start(2);
    await scene.run(1000);
    expect(scene.reports("storeChecked")).toEqual([]);
    scene.bucket.objects.set(key, object);
    await scene.run(5000);
    await clearMark(scene);
    const { log, lastStableOffset } = scene.replica();
    expect(lastStableOffset).toBe(6);
    expect(await log.abortedBetween(log.localStart, log.logEnd)).toEqual([]);
  });

  test("keeps a log that continues the manifest", async () => {
    const scene = await TieredScene.start();
    await scene.produce(6);
    await scene.elect(1, [1], { awaitsStore: true });
    expect(scene.reports("storeChecked")).not.toEqual([]);
    await clearMark(scene);
    expect(await scene.consume()).toEqual(values(0, 6));
  });

  test("uploads its records below the first remote segment before a manifest lists them", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    const outage = scene.store().fail();
    await scene.produce(8);
    await scene.run(6000);
    scene.kill(2);
    scene.replica().deleteRecords(4 as Offset, { timeoutMs: 1000 }, () => {});
    outage.end();
    await scene.run(3000);
    expect(scene.ranges()).toEqual(["4-8"]);
    scene.kill(1);
    await scene.elect(2, [2], { awaitsStore: true });
    await scene.start(2);
    await scene.run(300);
    expect([scene.ranges(), scene.keysOf("segment").length]).toEqual([["0-4", "4-8"], 2]);
  });

  test("does not reuse the offsets of a manifest whose records are all deleted", async () => {
    const scene = await TieredScene.start({ brokers: [1, 2] });
    scene.kill(2);
    await scene.setRows({ isr: scene.rows[0]!.isr.slice(0, 1) });
    await scene.produce(8);
    scene.replica().deleteRecords(8 as Offset, { timeoutMs: 1000 }, () => {});
    await scene.run(500);
    scene.kill(1);
    await scene.elect(2, [2], { awaitsStore: true });
    await scene.start(2);
    await scene.run(300);
    await clearMark(scene);
    await scene.produce(4);
    expect(await scene.consume()).toEqual(values(8, 12));
  });

  test("keeps waiting while the highest manifest is damaged", async () => {
    const scene = await afterUncleanElection((one) => one.bucket.damage(one.keysOf("manifest").at(-1)!, 30));
    await scene.run(1000);
    expect(scene.reports("storeChecked")).toEqual([]);
  });

  test.each([
    ["before its claim", { operation: "put", key: "/manifests/" }],
    ["while it confirms the stored manifest", { ...MANIFEST_PUT, afterEffect: true }],
  ] as const)("continues the common prefix if the check is skipped %s, and keeps the rest", async (_, filter) => {
    let endOutage = (): void => {};
    const scene = await afterUncleanElection((one) => void (endOutage = one.store(2).hold(filter).end));
    const stored = scene.keysOf("segment");
    await clearMark(scene);
    await scene.produce(12, { tag: "new" });
    endOutage();
    await scene.setTopic({ config: NO_LOCAL_RETENTION });
    await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
    expect(scene.replica().log.localStart).toBe(16);
    expect(await scene.consume()).toEqual([...values(0, 4), ...values(4, 16, "new")]);
    expect(scene.keysOf("segment")).toEqual(expect.arrayContaining(stored));
    scene.replica().deleteRecords(12 as Offset, { timeoutMs: 1000 }, () => {});
    await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
    expect(scene.orphans()).toEqual([]);
  });
});
