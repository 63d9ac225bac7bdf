import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { COPYING, copyTo, firstOf, sourceBatch, sourceMarker } from "../../replication/testing/source-log.ts";
import { CompactedScene, SETTLE_MS } from "../compaction/testing/compacted-scene.ts";
import { NO_LOCAL_RETENTION, TieredScene, values } from "../testing/tiered-scene.ts";

const sourceBatches = (from: number, to: number): Uint8Array[] =>
  Array.from({ length: to - from }, (_, at) => sourceBatch(from + at));

/** The object store has the offsets 0 to 8, and the start of a transaction that commits at 9. Broker 2 is empty. */
async function mirrored(): Promise<TieredScene> {
  const scene = await TieredScene.start({ brokers: [1, 2] });
  await scene.setTopic({ fields: { mirror: COPYING } });
  scene.kill(2);
  await scene.setRows({ isr: scene.rows[0]!.isr.slice(0, 1) });
  const first = [sourceBatch(0, { ...firstOf(7), isTransactional: true }), sourceBatch(1, firstOf(1))];
  copyTo(scene.replica(), ...first, ...sourceBatches(2, 9), sourceMarker(9, 7));
  await scene.run(300);
  expect(scene.ranges()).toEqual(["0-4", "4-8"]);
  return scene;
}

async function electEmptyReplica(scene: TieredScene): Promise<void> {
  scene.kill(1);
  await scene.elect(2, [2], { awaitsStore: true });
  await scene.start(2);
  await scene.run(300);
  await scene.setRows({ awaitsStore: undefined as never });
}

test("a leader that continues the object store leaves a mirrored transaction's lost marker to the mirror", async () => {
  const scene = await mirrored();
  await electEmptyReplica(scene);
  expect(scene.replica().log.logEnd).toBe(8);
  copyTo(scene.replica(), sourceBatch(8), sourceMarker(9, 7), ...sourceBatches(10, 16));
  await scene.run(300);
  expect(scene.replica().lastStableOffset).toBe(16);
  expect(await scene.consume()).toEqual([...values(0, 9), ...values(10, 16)]);
  expect(scene.manifest().endOffset).toBeGreaterThan(8);
});

test("a leader that continues the object store after the promotion forgets the mirrored producers in it", async () => {
  const scene = await mirrored();
  const { writes, log, leaderEpoch } = scene.replica();
  writes.closeMirrored();
  await scene.setTopic({ fields: { mirror: undefined as never, closedLogs: [{ leaderEpoch, logEnd: log.logEnd }] } });
  await electEmptyReplica(scene);
  await scene.produce(1, { ...firstOf(1), tag: "new" });
  expect(await scene.consume()).toEqual([...values(0, 8), "new10"]);
});

test.each([TieredScene, CompactedScene])("a source's gap of 2^33 offsets is tiered: %p", async (Scene) => {
  const high = 2 ** 33;
  const scene = await Scene.start({ brokers: [1, 2], topic: NO_LOCAL_RETENTION });
  await scene.setTopic({ fields: { mirror: COPYING } });
  copyTo(scene.replica(), sourceBatch(0), ...sourceBatches(high, high + 9));
  await scene.run(SETTLE_MS);
  expect(scene.replica(2).log.localStart).toBeGreaterThan(high);
  expect(await scene.consume()).toEqual(["r0", ...values(high, high + 9)]);
});

test("a log that starts inside a source's gap is tiered, and copied by a new replica", async () => {
  const high = 2 ** 33 + 5;
  const scene = await TieredScene.start({ brokers: [1, 2], topic: NO_LOCAL_RETENTION });
  await scene.setTopic({ fields: { mirror: COPYING } });
  scene.kill(2);
  await scene.setRows({ isr: scene.rows[0]!.isr.slice(0, 1) });
  copyTo(scene.replica(), ...sourceBatches(high, high + 9));
  await scene.run(1);
  scene.replica().start.confirm(offset(high - 2));
  await scene.run(SETTLE_MS);
  await scene.start(2);
  await scene.run(SETTLE_MS);
  expect(scene.replica(2).log.logStart).toBe(high - 2);
  expect(await scene.consume(2)).toEqual(values(high, high + 9));
});
