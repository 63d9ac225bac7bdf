import { describe, expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { NO_LOCAL_RETENTION, TieredScene, UPLOAD_AGE_MS, values } from "../../tiering/testing/tiered-scene.ts";
import { COMPACTED } from "../upload/testing/backup-scene.ts";
import { ErasureScene, WINDOW_MS } from "./testing/erasure-scene.ts";

const IN_TAIL = { "remote.log.segment.bytes": "1000000" };
const SOON = { "remote.log.segment.ms": "1000" };
const RECORDS = "a=SECRET b=1 c=1 d=1 e=1 f=1 g=1 h=1";

const compact = (scene: ErasureScene): void => scene.write("a= i=1 j=1 k=1 l=1");
const deleteFirst = (scene: ErasureScene): void => scene.deleteBelow(1);

describe.each(["idle", "busy", "restarted"])("a deleted record leaves the bucket of a cluster that is %s", (mode) => {
  test.each([
    ["compaction of the history", { topic: COMPACTED }, compact],
    ["compaction of the tail", { topic: COMPACTED, config: IN_TAIL }, compact],
    ["compaction of a tiered topic", { topic: COMPACTED, config: SOON, isTiered: true }, compact],
    ["a log start within the history", {}, deleteFirst],
    ["a log start within the tail", { config: IN_TAIL }, deleteFirst],
    ["a log start within a tiered topic", { config: SOON, isTiered: true }, deleteFirst],
    ["a bundle that another partition needs", { config: IN_TAIL }, (scene: ErasureScene) => scene.deleteBelow(8)],
  ])("%s", async (_, options, erase) => {
    const scene = await ErasureScene.start(options);
    scene.write("other=1", undefined, 1);
    await scene.settle(RECORDS);
    expect(scene.objectsWith("SECRET")).not.toEqual([]);
    erase(scene);
    await scene.run(1000);
    for (let step = 0; step < 9; step++) {
      if (mode === "busy") scene.write(`new${step}=1`);
      if (mode === "restarted") await scene.restart();
      await scene.run(WINDOW_MS / 3);
    }
    expect(scene.objectsWith("SECRET")).toEqual([]);
    expect(await scene.problems()).toEqual([]);
  });
});

test.each([false, true])("a deleted topic leaves the bucket of an idle cluster (tiered: %s)", async (isTiered) => {
  const scene = await ErasureScene.start({ config: SOON, isTiered });
  await scene.settle(RECORDS);
  await scene.deleteTopic({ waitingFor: [], ...(isTiered && { purges: ["a1"] }) });
  await scene.run(WINDOW_MS / 2);
  expect(scene.objectsWith("SECRET")).not.toEqual([]);
  await scene.run(2.5 * WINDOW_MS);
  expect([...scene.objectsWith("SECRET"), ...scene.objectsWith("orders")]).toEqual([]);
  expect(await scene.problems()).toEqual([]);
});

test.each([
  ["fill", 4],
  ["do not fill", 6],
])("tiered storage replaces the history of an idle topic whose records %s a remote segment", async (_, logStart) => {
  const scene = await ErasureScene.start({ isTiered: true, topic: { "remote.log.copy.disable": "true" } });
  await scene.settle(RECORDS);
  scene.deleteBelow(logStart);
  await scene.setTopic({ config: { "remote.log.copy.disable": "false" } });
  await scene.run(3 * WINDOW_MS);
  expect(scene.bucket.keys("/b1/0/")).toEqual([]);
  expect(await scene.problems()).toEqual([]);
});

test("a deleted user leaves the bucket of an idle cluster", async () => {
  const scene = await ErasureScene.start();
  await scene.changeUsers({ users: [{ name: "alice", verifiers: {} }] });
  await scene.changeUsers({ users: [], removedUsers: ["alice"] });
  expect(scene.objectsWith("alice")).not.toEqual([]);
  await scene.run(3 * WINDOW_MS - 1000);
  expect(scene.objectsWith("alice")).toEqual([]);
  expect(await scene.problems()).toEqual([]);
});

test("an idle cluster uploads nothing unless its bucket has deleted records", async () => {
  const scene = await ErasureScene.start();
  const putsWithin = async (durationMs: number): Promise<number> => {
    const before = scene.store().calls.length;
    await scene.run(durationMs);
    return scene.store().calls.filter(({ operation }, at) => at >= before && operation === "put").length;
  };
  await scene.settle(`${RECORDS} i=1`);
  expect(await putsWithin(2 * WINDOW_MS)).toBe(0);
  deleteFirst(scene);
  await scene.run(2 * WINDOW_MS);
  expect(await putsWithin(2 * WINDOW_MS)).toBe(0);
});

test("without backup, DeleteRecords also removes a part of a remote segment", async () => {
  const scene = await TieredScene.start({ topic: NO_LOCAL_RETENTION });
  await scene.produce(12);
  scene.replica().deleteRecords(offset(6), { timeoutMs: 1000 }, () => {});
  await scene.run(10 * UPLOAD_AGE_MS);
  expect(scene.ranges()).toEqual(["6-8", "8-12"]);
  expect(scene.orphans()).toEqual([]);
  expect(await scene.consume()).toEqual(values(6, 12));
});

test("expiry orders a leader's objects also if backup was turned off and on within its leader epoch", async () => {
  const scene = await ErasureScene.start();
  for (let count = 0; count < 4; count++) await scene.settle(RECORDS);
  await scene.setBackup({ isEnabled: false });
  await scene.setBackup({ isEnabled: true });
  scene.deleteBelow(32);
  for (let count = 0; count < 2; count++) await scene.settle("b=2 c=2 d=2 e=2");
  for (let step = 0; step < 12; step++) {
    await scene.run(WINDOW_MS / 4);
    expect(await scene.problems()).toEqual([]);
  }
  expect(scene.objectsWith("SECRET")).toEqual([]);
});
