import { describe, expect, jest, test } from "@jest/globals";
import type { BrokerId, LeaderEpoch } from "#base/ids.ts";
import { newProducer } from "../../tiering/compaction/testing/compacted-scene.ts";
import { values } from "../../tiering/testing/tiered-scene.ts";
import { BackupScene } from "./testing/backup-scene.ts";

/** Broker 2 leaves the ISR, and broker 1 commits alone. */
async function leaveBehind(scene: BackupScene): Promise<void> {
  await scene.run(50);
  scene.kill(2);
  await scene.setRows({ isr: [1 as BrokerId] });
}

async function electUncleanly(scene: BackupScene): Promise<void> {
  scene.kill(1);
  await scene.elect(2, [2], { lossyEpoch: (scene.rows[0]!.leaderEpoch + 1) as LeaderEpoch });
  await scene.start(2);
}

describe("a new leader", () => {
  test("continues at the end of the previous restore point, and uploads nothing twice", async () => {
    const scene = await BackupScene.start({ brokers: [1, 2] });
    await scene.round();
    await scene.produce(20);
    const before = await scene.entry();
    await scene.produce(3);
    scene.kill(1);
    await scene.elect(2, [2]);
    scene.append(2);
    const entry = await scene.entry();
    expect(entry).toMatchObject({ leaderEpoch: 2, history: before.history });
    expect(entry.tail).toMatchObject([...before.tail, { leaderEpoch: 2, from: 20, to: 25 }]);
    expect(await scene.restored(entry)).toEqual(values(0, 25));
    await scene.produce(30);
    expect(await scene.restored(await scene.entry())).toEqual(values(0, 55));
  });

  test("starts again if the old leader gets another entry into a restore point", async () => {
    const scene = await BackupScene.start({ brokers: [1, 2] });
    scene.append(3);
    await scene.round();
    await scene.produce(20);
    const late = await scene.cover(scene.positions());
    await scene.elect(2, [1, 2]);
    await scene.cover(scene.positions());
    scene.previous = { ...scene.previous!, partitions: late.entries };
    expect(await scene.entry()).toMatchObject({ history: late.entries[0]!.history, tail: late.entries[0]!.tail });
  });

  test("keeps the previous log start if its own is lower", async () => {
    const scene = await BackupScene.start({ brokers: [1, 2] });
    scene.append(5);
    const before = await scene.entry();
    const logStart = before.endOffset;
    scene.previous = { ...scene.previous!, partitions: [{ ...before, logStart, tail: [] }] };
    await scene.elect(2, [1, 2]);
    expect(await scene.entry()).toMatchObject({ logStart, tail: [] });
  });

  test("keeps a manifest of tiered storage that is newer than its own RemoteState", async () => {
    const scene = await BackupScene.start({ brokers: [1, 2], isTiered: true });
    await scene.produce(20);
    const old = scene.replica().log.remote;
    await scene.produce(20);
    const before = await scene.entry();
    await scene.elect(2, [1, 2]);
    const entry = await scene.entry(scene.positions().map((position) => ({ ...position, remote: old })));
    expect(entry.history).toEqual(before.history);
  });

  test("has no position before its predecessor's records are committed", async () => {
    const scene = await BackupScene.start({ brokers: [1, 2, 3] });
    scene.isolate(3);
    await scene.produce(2);
    await scene.elect(2, [1, 2, 3]);
    expect(scene.positions()).toHaveLength(0);
  });
});

test("a leader reads the previous restore point only until that has an entry of its own", async () => {
  const scene = await BackupScene.start();
  scene.append(2);
  await scene.round();
  await scene.round();
  const previous = jest.fn(async () => scene.previous);
  await scene.uploads().cover(scene.positions(), previous);
  expect(previous).not.toHaveBeenCalled();
});

test("a leader that is deposed during a round reports no entry", async () => {
  const scene = await BackupScene.start({ brokers: [1, 2] });
  await scene.produce(2);
  const positions = scene.positions();
  await scene.elect(2, [1, 2]);
  expect(await scene.cover(positions, 1)).toMatchObject({ entries: [], failures: [{ reason: "LeaderChanged" }] });
});

describe("after an unclean election", () => {
  test.each([
    { name: "in the tail", common: 18, lost: 4, historyEnd: 16 },
    { name: "in the history", common: 18, lost: 20, historyEnd: 16 },
    { name: "at the first record", common: 0, lost: 20, historyEnd: undefined },
  ])("the backup ends where the logs diverge: $name", async ({ common, lost, historyEnd }) => {
    const scene = await BackupScene.start({ brokers: [1, 2] });
    await scene.round();
    scene.append(common);
    await leaveBehind(scene);
    await scene.produce(lost, { tag: "lost" });
    const before = await scene.entry();
    await electUncleanly(scene);
    scene.append(6, { tag: "new" });
    const entry = await scene.entry();
    expect(entry.history?.endOffset).toBe(historyEnd);
    expect(await scene.restored(entry)).toEqual([...values(0, common), ...values(common, common + 6, "new")]);
    expect(await scene.restored(before)).toEqual([...values(0, common), ...values(common, common + lost, "lost")]);
  });

  test("no remote segment reaches into a transaction that has lost its marker", async () => {
    const scene = await BackupScene.start({ brokers: [1, 2] });
    const producer = newProducer(7);
    await scene.round();
    scene.write(Array(18).fill("k=v").join(" "), producer);
    await leaveBehind(scene);
    scene.end(producer, "commit");
    await scene.run(200);
    expect((await scene.entry()).history).not.toBeNull();
    await electUncleanly(scene);
    expect(await scene.entry()).toMatchObject({ history: null, endOffset: 18 });
  });
});
