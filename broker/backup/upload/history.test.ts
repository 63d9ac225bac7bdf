import { describe, expect, jest, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import type { BackupRow } from "#contract/backup.ts";
import { newProducer } from "../../tiering/compaction/testing/compacted-scene.ts";
import { NO_LOCAL_RETENTION, SWEEP_MS, values } from "../../tiering/testing/tiered-scene.ts";
import { BACKUP_ID, BackupScene } from "./testing/backup-scene.ts";

const OWN = { manifest: { generation: BACKUP_ID.generation } };
const TIERED = { manifest: { generation: "a1" } };

/** Has remote segments up to offset 32, and a tail up to 36. */
async function withHistory(scene: BackupScene): Promise<BackupScene> {
  await scene.round();
  await scene.produce(36);
  await scene.round();
  return scene;
}

describe("a topic that is not tiered", () => {
  test("gets full remote segments, which replace the tail and leave the replica as it is", async () => {
    const scene = await BackupScene.start();
    await scene.round();
    await scene.produce(36);
    expect(scene.uploads().hasNewHistory).toBe(true);
    const entry = await scene.entry();
    expect(entry.history).toMatchObject(OWN);
    expect(entry.history!.endOffset).toBeGreaterThanOrEqual(30);
    expect(await scene.restored(entry)).toEqual(values(0, 36));
    expect(scene.uploads().hasNewHistory).toBe(false);
    expect(scene.replica().log.remote).toBeNull();
  });

  test("has no manifest in an entry that ends above the position", async () => {
    const scene = await BackupScene.start();
    await scene.round();
    await scene.produce(3);
    const positions = scene.positions();
    await scene.produce(40);
    const entry = await scene.entry(positions);
    expect(entry.history).toBeNull();
    expect(await scene.restored(entry)).toEqual(values(0, 3));
  });

  test("sends a large backlog straight to remote segments, while other partitions continue", async () => {
    const scene = await BackupScene.start({ partitions: 2 });
    scene.append(100);
    scene.append(1, { partition: 1 });
    const { entries, failures } = await scene.round();
    expect(entries).toMatchObject([{ partition: 1 }]);
    expect(failures).toMatchObject([{ partition: 0, reason: "CatchingUp" }]);
    await scene.run(300);
    expect(await scene.restored(await scene.entry())).toEqual(values(0, 100));
    expect(scene.count("bundles")).toBe(1);
  });

  test("has a large open transaction in bundles only", async () => {
    const scene = await BackupScene.start();
    scene.write(Array(100).fill("k=v").join(" "), newProducer(7));
    await scene.round();
    await scene.run(300);
    expect(await scene.entry()).toMatchObject({ endOffset: 100, history: null });
  });

  test("uploads its largest tails above remote.log.pending.max.bytes", async () => {
    const scene = await BackupScene.start({ partitions: 2, config: { "remote.log.pending.max.bytes": "2500" } });
    scene.append(8);
    scene.append(3, { partition: 1 });
    await scene.round();
    await scene.run(200);
    const { entries } = await scene.round();
    expect(entries.map(({ history }) => history?.endOffset)).toEqual([8, undefined]);
  });

  test("has no backlog just above remote.log.pending.max.bytes", async () => {
    const scene = await BackupScene.start({ config: { "remote.log.pending.max.bytes": "9000" } });
    scene.append(40);
    expect((await scene.round()).failures).toEqual([]);
  });

  test("drops the remote segments and chunks below the log start", async () => {
    const scene = await withHistory(await BackupScene.start());
    void scene.replica().expireBelow(20 as Offset);
    await scene.run(200);
    const entry = await scene.entry();
    expect((await scene.backup.readManifest(entry, entry.history!.manifest)).segments).toHaveLength(1);
    expect(await scene.restored(entry)).toEqual(values(20, 36));
    void scene.replica().expireBelow(36 as Offset);
    expect(await scene.entry()).toMatchObject({ logStart: 36, endOffset: 36, history: null, tail: [] });
  });

  test.each(["manifests", "segments"])("is uploaded again if it cannot continue its %s", async (kind) => {
    const scene = await withHistory(await BackupScene.start());
    await scene.restart();
    await scene.round();
    for (const key of scene.bucket.keys(`/${kind}/`)) scene.bucket.objects.delete(key);
    await scene.produce(16);
    expect(await scene.restored(await scene.entry())).toEqual(values(0, 52));
  });

  test.each(["bundles", "segments", "manifests"] as const)("notices missing %s while it is idle", async (kind) => {
    const scene = await withHistory(await BackupScene.start());
    await scene.run(SWEEP_MS);
    expect(scene.uploads().hasNewHistory).toBe(false);
    const { history } = await scene.entry();
    for (const key of scene.bucket.keys(`/${kind}/`)) scene.bucket.objects.delete(key);
    await scene.run(SWEEP_MS);
    expect(scene.uploads().hasNewHistory).toBe(true);
    const entry = await scene.entry();
    expect(entry.history).toEqual(kind === "bundles" ? history : null);
    expect(await scene.restored(entry)).toEqual(values(0, 36));
  });

  test("waits for the rate limit with remote segments, but not with bundles", async () => {
    const scene = await BackupScene.start({ config: { "remote.log.manager.copy.max.bytes.per.second": "100" } });
    scene.append(10);
    await scene.round();
    await scene.produce(30);
    expect(await scene.entry()).toMatchObject({ endOffset: 40, history: null });
  });
});

describe("a tiered topic", () => {
  test("has its own manifest as history, also when the replica has dropped the records", async () => {
    const scene = await BackupScene.start({
      isTiered: true,
      topic: { ...NO_LOCAL_RETENTION, "segment.bytes": "2048" },
    });
    await scene.produce(100);
    expect(scene.replica().log.localStart).toBeGreaterThan(0);
    const entry = await scene.entry();
    expect(entry.history).toMatchObject(TIERED);
    expect(await scene.restored(entry)).toEqual(values(0, 100));
    expect(scene.count("segments")).toBe(0);
  });

  test("keeps the history from before it was tiered until tiered storage has caught up", async () => {
    const scene = await withHistory(await BackupScene.start());
    const outage = scene.store().fail({ key: "/a1/" });
    await scene.setTopic({ tiering: scene.tiering });
    expect((await scene.entry()).history).toMatchObject(OWN);
    outage.end();
    scene.append(20);
    await scene.run(2000);
    const entry = await scene.entry();
    expect(entry.history).toMatchObject(TIERED);
    expect(await scene.restored(entry)).toEqual(values(0, 56));
  });

  test("stops naming its manifest when tiering is disabled", async () => {
    const scene = await withHistory(await BackupScene.start({ isTiered: true }));
    await scene.setTopic({ tiering: { isEnabled: false, epoch: 1 } });
    const entry = await scene.entry();
    expect(entry.history).toBeNull();
    expect(await scene.restored(entry)).toEqual(values(0, 36));
  });

  test("with remote.log.copy.disable gets a manifest that continues its own", async () => {
    const scene = await withHistory(await BackupScene.start({ isTiered: true }));
    await scene.setTopic({ config: { "remote.log.copy.disable": "true" } });
    await scene.produce(20);
    const entry = await scene.entry();
    expect(entry.history).toMatchObject(OWN);
    expect(scene.count("segments")).toBe(1);
    expect(await scene.restored(entry)).toEqual(values(0, 56));
  });

  test("ignores remote.copy.lag.ms while backup is enabled", async () => {
    const topic = { "remote.copy.lag.ms": "3600000", "remote.copy.lag.bytes": "1000000" };
    const scene = await BackupScene.start({ isTiered: true, topic });
    await scene.produce(20);
    expect(scene.replica().log.remote).toBeNull();
    jest.spyOn(scene.processes.get(1)!.host.cluster, "backup", "get").mockReturnValue({ isEnabled: true } as BackupRow);
    await scene.run(300);
    expect(scene.replica().log.remote).not.toBeNull();
  });
});
