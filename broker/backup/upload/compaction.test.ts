import { expect, test } from "@jest/globals";
import { TOMBSTONE_MS } from "../../tiering/compaction/testing/compacted-scene.ts";
import { BackupScene, COMPACTED, stateOf } from "./testing/backup-scene.ts";

/** Closes a segment, so that the log cleaner runs. */
const FILLER = "x=1 x=1 x=1 x=1";
const distinct = (count: number): string => Array.from({ length: count }, (_, key) => `k${key}=1`).join(" ");

/** Deletes the key `a`, and lets the log cleaner remove the tombstone. */
async function deleteWithoutTrace(scene: BackupScene): Promise<void> {
  await scene.settle(`a= ${FILLER}`);
  await scene.run(TOMBSTONE_MS);
  await scene.settle(FILLER);
  expect(await scene.read()).not.toContain("a=");
}

test("a tail continues with compacted batches while their tombstones are kept", async () => {
  const scene = await BackupScene.start({ topic: COMPACTED });
  scene.write("a=1 b=1");
  await scene.round();
  await scene.settle("c=1 c=2 a= c=3 c=4 c=4");
  const entry = await scene.entry();
  expect(entry.tail).toMatchObject([{ firstSequence: 1, from: 0 }]);
  expect(await scene.restored(entry)).not.toContain("c=1");
  expect(stateOf(await scene.restored(entry))).toEqual(["b=1", "c=4"]);
});

test.each([
  { name: "tail", before: "a=1", isElected: false },
  { name: "tail of an earlier leader", before: "a=1", isElected: true },
  { name: "history", before: `a=1 ${distinct(18)}`, isElected: false },
])("a value in the $name does not outlive a tombstone that the backup has missed", async ({ before, isElected }) => {
  const scene = await BackupScene.start({ brokers: [1, 2], topic: COMPACTED });
  await scene.round();
  await scene.settle(before);
  expect(await scene.restored(await scene.entry())).toContain("a=1");
  const outage = scene.store().fail();
  await deleteWithoutTrace(scene);
  outage.end();
  if (isElected) await scene.elect(2, [1, 2]);
  await scene.run(500);
  expect(stateOf(await scene.restored(await scene.entry()))).toEqual(stateOf((await scene.read()).split(" ")));
});

test("a leader that has copied a compacted log knows that tombstones may be missing", async () => {
  const scene = await BackupScene.start({ brokers: [1, 2], topic: COMPACTED });
  scene.kill(2);
  await scene.elect(1, [1]);
  scene.write("a=1");
  await scene.round();
  const outage = scene.store().fail();
  await deleteWithoutTrace(scene);
  await scene.setTopic({
    config: { "min.compaction.lag.ms": "3600000" },
    tiering: { ...scene.tiering, isEnabled: false },
  });
  await scene.start(2);
  await scene.run(500);
  outage.end();
  await scene.elect(2, [1, 2]);
  expect(scene.replica().log.compaction.supersededEnd).toBe(0);
  expect(stateOf(await scene.restored(await scene.entry()))).toEqual(["x=1"]);
});

test("a position gets no entry once later records have replaced some of its own", async () => {
  const scene = await BackupScene.start({ topic: COMPACTED });
  await scene.settle("a=1 b=1");
  const positions = scene.positions();
  await scene.settle(`a=2 ${FILLER}`);
  expect(await scene.round(positions)).toMatchObject({ entries: [], failures: [{ reason: "CatchingUp" }] });
  expect(stateOf(await scene.restored(await scene.entry()))).toEqual(["a=2", "b=1", "x=1"]);
});

test("the history stays within about twice the size of the log", async () => {
  const scene = await BackupScene.start({ topic: COMPACTED });
  for (let version = 0; version < 20; version++) {
    scene.write(
      ["a", "b", "c", "d", "e", "f", "g", "h"].flatMap((key) => Array(2).fill(`${key}=${version}`)).join(" "),
    );
    await scene.round();
    await scene.run(300);
  }
  const entry = await scene.entry();
  expect(entry.history!.sizeBytes).toBeLessThan(3 * scene.replica().log.sizeBytes);
  expect(stateOf(await scene.restored(entry))).toEqual(stateOf((await scene.read()).split(" ")));
});
