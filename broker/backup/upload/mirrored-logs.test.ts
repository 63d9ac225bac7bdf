import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { copyTo, COPYING, sourceBatch } from "../../replication/testing/source-log.ts";
import { UPLOAD_AGE_MS } from "../../tiering/testing/tiered-scene.ts";
import { BackupScene, COMPACTED } from "./testing/backup-scene.ts";

const HIGH = 2 ** 33 + 5;

test.each([
  { topic: {}, logStart: HIGH },
  { topic: COMPACTED, logStart: 0 },
])("a mirrored log with a gap of 2^33 offsets is backed up, in bundles and as history: %j", async (options) => {
  const scene = await BackupScene.start(options);
  await scene.setTopic({ fields: { mirror: COPYING } });
  await scene.round();
  copyTo(scene.replica(), sourceBatch(HIGH));
  expect(await scene.restored(await scene.entry())).toHaveLength(1);
  scene.replica().start.confirm(offset(options.logStart));
  copyTo(scene.replica(), ...Array.from({ length: 40 }, (_, at) => sourceBatch(HIGH + 2 * (at + 1))));
  await scene.round();
  await scene.run(2 * UPLOAD_AGE_MS);
  const entry = await scene.entry();
  expect([entry.history !== null, (await scene.restored(entry)).length]).toEqual([true, 41]);
});
