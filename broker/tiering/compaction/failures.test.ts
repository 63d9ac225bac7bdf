import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import type { PlayedOptions } from "../testing/played-cluster.ts";
import { DELETE_DELAY_MS, NO_LOCAL_RETENTION, SWEEP_MS } from "../testing/tiered-scene.ts";
import { SCRATCH_DIRECTORY } from "../../remote/scratch-directory.ts";
import { CompactedScene, SETTLE_MS, TOMBSTONE_MS } from "./testing/compacted-scene.ts";

const WRITTEN = "a=1 b=1 a=2 c=1 b= d=1 d=2 a=3";
const COMPACTED = "c=1 b= d=2 a=3";
const MANIFEST_PUT = { operation: "put", key: /manifests\/\d+-0*[1-9]/ } as const;
const SEGMENT_PUT = { operation: "put", key: "/segments/" } as const;
const SEGMENT_GET = { operation: "get", key: "/segments/" } as const;
const CLEANUP_MS = SWEEP_MS + 2 * DELETE_DELAY_MS;

/** Two remote segments, of which no replica has a copy. */
async function uploaded(options: PlayedOptions = {}): Promise<CompactedScene> {
  const topic = { ...NO_LOCAL_RETENTION, "min.cleanable.dirty.ratio": "1" };
  const scene = await CompactedScene.start({ ...options, topic });
  await scene.settle(WRITTEN);
  await scene.run(SETTLE_MS);
  return scene;
}

async function compact(scene: CompactedScene): Promise<void> {
  await scene.setTopic({ config: { "min.cleanable.dirty.ratio": "0.5" } });
  await scene.run(SETTLE_MS);
}

const STEPS = [
  ["a download", SEGMENT_GET],
  ["an upload", SEGMENT_PUT],
  ["an upload that has landed", { ...SEGMENT_PUT, afterEffect: true }],
  ["the put of the manifest", MANIFEST_PUT],
  ["a put of the manifest that has landed", { ...MANIFEST_PUT, afterEffect: true }],
  ["the confirmation", { operation: "list", key: "/manifests/" }],
] as const;

test.each(STEPS)("a broker that crashes during %s compacts again, and leaves nothing behind", async (_, step) => {
  const scene = await uploaded();
  const held = scene.store().hold(step);
  await compact(scene);
  expect(held.calls).not.toEqual([]);
  await scene.restart();
  held.end();
  await scene.run(CLEANUP_MS);
  expect(await scene.read()).toBe(COMPACTED);
  expect(scene.orphans()).toEqual([]);
  expect(await scene.disks.get(1)!.list("")).not.toContain(SCRATCH_DIRECTORY);
});

test.each(STEPS)("a leader that is deposed during %s does not disturb its successor", async (_, step) => {
  const scene = await uploaded({ brokers: [1, 2] });
  const held = scene.store(1).hold(step);
  await compact(scene);
  scene.isolate(1);
  await scene.elect(2, [2]);
  await scene.settle("e=1");
  held.end();
  await scene.run(2 * CLEANUP_MS);
  expect(await scene.read()).toBe(`${COMPACTED} e=1`);
  expect(scene.orphans()).toEqual([]);
});

test.each(STEPS)("compaction completes after an outage during %s", async (_, step) => {
  const scene = await uploaded();
  const outage = scene.store().fail(step);
  await compact(scene);
  await scene.run(3000);
  outage.end();
  await scene.run(CLEANUP_MS);
  expect(await scene.read()).toBe(COMPACTED);
  expect(scene.orphans()).toEqual([]);
  expect(scene.metric("tidemark_cleaner_uncleanable_partitions")).toBe(0);
});

test("a run repeats a request that failed instead of starting again", async () => {
  const scene = await uploaded();
  scene.store().fail({ ...SEGMENT_GET, times: 2 });
  scene.store().fail({ ...SEGMENT_PUT, times: 2 });
  await compact(scene);
  expect(await scene.read()).toBe(COMPACTED);
  expect(scene.metric("tidemark_cleaner_failures_total")).toBe(0);
});

test("a restart removes the scratch files even if nothing is due", async () => {
  const scene = await uploaded();
  scene.store().hold(SEGMENT_PUT);
  await compact(scene);
  await scene.setTopic({ config: { "cleanup.policy": "delete" } });
  expect(await scene.disks.get(1)!.list(SCRATCH_DIRECTORY)).not.toEqual([]);
  await scene.restart();
  expect(await scene.disks.get(1)!.list("")).not.toContain(SCRATCH_DIRECTORY);
});

test("a deposed leader does not compact by a config that has changed since", async () => {
  const scene = await uploaded({ brokers: [1, 2] });
  const held = scene.store(1).hold(SEGMENT_PUT);
  await compact(scene);
  scene.isolate(1);
  await scene.elect(2, [2]);
  await scene.setTopic({ config: { "cleanup.policy": "delete" } });
  held.end();
  await scene.run(SETTLE_MS);
  await scene.settle("e=1");
  expect(await scene.read()).toBe(`${WRITTEN} e=1`);
});

test.each([
  ["cleanup.policy", "delete"],
  ["min.compaction.lag.ms", "1000000"],
])("a run is abandoned when %s becomes %s", async (key, value) => {
  const scene = await uploaded();
  const held = scene.store().hold(SEGMENT_PUT);
  await compact(scene);
  await scene.setTopic({ config: { [key]: value } });
  held.end();
  await scene.run(2 * DELETE_DELAY_MS);
  expect(await scene.read()).toBe(WRITTEN);
  expect(scene.orphans()).toEqual([]);
});

test("uploads continue during a run, and its manifest keeps them", async () => {
  const scene = await uploaded();
  const held = scene.store().hold({ ...SEGMENT_PUT, times: 1 });
  await compact(scene);
  await scene.settle("e=1");
  expect(scene.manifest()).toMatchObject({ cleanedEnd: 0, endOffset: 9 });
  await scene.run(CLEANUP_MS);
  held.end();
  await scene.run(CLEANUP_MS);
  expect(scene.manifest()).toMatchObject({ cleanedEnd: 8, endOffset: 9 });
  expect(await scene.read()).toBe(`${COMPACTED} e=1`);
});

test("a damaged remote segment stops compaction, is reported, and is not retried at a steady rate", async () => {
  const scene = await uploaded();
  const key = scene.keysOf("segment")[0]!;
  scene.bucket.damage(key, 100);
  await compact(scene);
  await scene.run(20_000);
  expect(scene.manifest().cleanedEnd).toBe(0);
  expect(scene.metric("tidemark_tiering_bad_segments")).toBe(1);
  expect(scene.metric("tidemark_cleaner_uncleanable_partitions")).toBe(1);
  expect(scene.metric("tidemark_cleaner_failures_total")).toBeLessThan(10);
  scene.bucket.damage(key, 100);
  await scene.run(30_000);
  expect(await scene.read()).toBe(COMPACTED);
});

test("a damaged remote segment is uploaded again from the log, and then compacted", async () => {
  const scene = await CompactedScene.start({ topic: { "min.cleanable.dirty.ratio": "1" } });
  await scene.settle(WRITTEN);
  scene.bucket.damage(scene.keysOf("segment")[0]!, 100);
  await compact(scene);
  await scene.run(SETTLE_MS);
  expect(await scene.read()).toBe(COMPACTED);
});

test("a full disk fails the run, but neither the broker nor the partition", async () => {
  const scene = await uploaded();
  const disk = scene.disks.get(1)!;
  disk.onStep = (step) => {
    if (step.startsWith(`write ${SCRATCH_DIRECTORY}/`)) throw new TidemarkError("DISK_FULL", "no space left");
  };
  await compact(scene);
  expect(scene.lines).toContain("compaction in the object store failed");
  expect(await scene.read()).toBe(WRITTEN);
  disk.onStep = () => undefined;
  await scene.run(3 * SETTLE_MS);
  expect(await scene.read()).toBe(COMPACTED);
});

test("a tombstone does not expire before the compaction that removed its values is confirmed", async () => {
  const scene = await uploaded();
  const outage = scene.store().fail(MANIFEST_PUT);
  await compact(scene);
  await scene.run(TOMBSTONE_MS);
  await scene.settle("e=1 f=1 g=1 h=1 i=1 j=1 k=1 l=1");
  await scene.run(CLEANUP_MS);
  outage.end();
  await scene.run(CLEANUP_MS);
  expect(await scene.read()).toContain(COMPACTED);
});
