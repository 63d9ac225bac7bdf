import { expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import type { RemoteSegment } from "../../remote/format/manifest.ts";
import { SegmentBuilder } from "../../remote/format/segment-builder.ts";
import { DELETE_DELAY_MS, KEYS, SWEEP_MS, TieredScene, values } from "../testing/tiered-scene.ts";
import type { Replacement, SegmentRewrite } from "./segment-rewrite.ts";

/** Uploads the first two remote segments as one. */
async function merged(scene: TieredScene): Promise<{ rewrite: SegmentRewrite; replacement: Replacement }> {
  const rewrite = scene.processes.get(1)!.tiering!.uploaderOf(scene.replica())!.beginRewrite();
  const sources = (await rewrite.load()).segments.slice(0, 2);
  const batchesOf = (segment: RemoteSegment): Uint8Array =>
    scene.bucket.objects.get(KEYS.segment(scene.rows[0]!, segment))!.bytes.subarray(0, segment.sizeBytes);
  const chunks = sources.map(batchesOf);
  const builder = new SegmentBuilder({ baseOffset: 0 as Offset, producerSnapshot: null });
  for (const chunk of chunks) builder.add(chunk);
  const output = await rewrite.put(builder.finish({ aborted: [] }), () => chunks);
  return { rewrite, replacement: { sources, outputs: [output] } };
}

test("a rewritten remote segment survives sweeps, and the deletion of its sources (trap 14)", async () => {
  const scene = await TieredScene.start();
  await scene.produce(8);
  const { rewrite, replacement } = await merged(scene);
  await scene.produce(4);
  await scene.run(SWEEP_MS + 2 * DELETE_DELAY_MS);
  const committed = rewrite.commit({ replacements: [replacement], cleanedEnd: 8 as Offset });
  await scene.run(2 * DELETE_DELAY_MS);
  expect(await committed).toBe(true);
  rewrite.end();
  await scene.run(2 * DELETE_DELAY_MS);
  expect(scene.ranges()).toEqual(["0-8", "8-12"]);
  expect(scene.replica().log.localStart).toBe(8);
  expect(await scene.consume()).toEqual(values(0, 12));
  expect(scene.orphans()).toEqual([]);
});

test("a remote segment that replaces itself stays, even if the manifest was downloaded again meanwhile", async () => {
  const scene = await TieredScene.start();
  await scene.produce(8);
  const rewrite = scene.processes.get(1)!.tiering!.uploaderOf(scene.replica())!.beginRewrite();
  const sources = (await rewrite.load()).segments.map((segment) => ({ ...segment }));
  const committed = rewrite.commit({ replacements: [{ sources, outputs: sources }], cleanedEnd: 8 as Offset });
  await scene.run(2 * DELETE_DELAY_MS);
  expect(await committed).toBe(true);
  expect(await scene.consume()).toEqual(values(0, 8));
});

test("a rewrite whose source was replaced meanwhile changes nothing, and its upload is deleted", async () => {
  const scene = await TieredScene.start();
  await scene.produce(8);
  const { rewrite, replacement } = await merged(scene);
  scene.bucket.remove(scene.keysOf("segment")[0]!);
  await scene.run(SWEEP_MS + 500);
  expect(await rewrite.commit({ replacements: [replacement], cleanedEnd: 8 as Offset })).toBe(false);
  rewrite.end();
  await scene.run(2 * DELETE_DELAY_MS);
  expect(scene.ranges()).toEqual(["0-4", "4-8"]);
  expect(scene.orphans()).toEqual([]);
});
