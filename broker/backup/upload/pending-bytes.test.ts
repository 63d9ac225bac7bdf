import { describe, expect, test } from "@jest/globals";
import { idOf, partitionRow } from "../../testing/test-broker.ts";
import { BackupScene } from "./testing/backup-scene.ts";

/** 2,500 bytes hold nine batches. Tests append to partition 0 of a tiered topic, and 1 of an ordinary one. */
class TwoTopics extends BackupScene {
  constructor(bytesMax: number) {
    super({ isTiered: true, config: { "remote.log.pending.max.bytes": String(bytesMax) } });
    const spec = { name: "plain", id: 2, replicas: [1], row: { minIsr: 1 } };
    this.rows.push(partitionRow(spec, 0), partitionRow(spec, 1));
    this.otherRows = { topics: [this.topic!, { topicId: idOf(2), name: "plain", config: {}, partitionCount: 2 }] };
  }

  async remoteSegmentsAfter(batches: { tiered: number; plain: number }): Promise<object> {
    this.append(batches.tiered);
    this.append(batches.plain, { partition: 1 });
    await this.run(1500);
    return { tiered: this.keysOf("segment").length, plain: this.count("segments") };
  }
}

async function start(bytesMax = 2500): Promise<TwoTopics> {
  const scene = new TwoTopics(bytesMax);
  await scene.start(1);
  await scene.round();
  return scene;
}

describe("remote.log.pending.max.bytes", () => {
  test.each([
    [
      { tiered: 7, plain: 5 },
      { tiered: 1, plain: 0 },
    ],
    [
      { tiered: 5, plain: 7 },
      { tiered: 0, plain: 1 },
    ],
  ])("limits tiering and backup together, and uploads the larger backlog of %j", async (batches, uploaded) => {
    const scene = await start();
    expect(await scene.remoteSegmentsAfter(batches)).toEqual(uploaded);
  });

  test("counts the records of a tiered topic once, although backup covers them too", async () => {
    const scene = await start();
    expect(await scene.remoteSegmentsAfter({ tiered: 6, plain: 3 })).toEqual({ tiered: 0, plain: 0 });
  });

  test("keeps the larger backlog out of the bundles if both together exceed twice the limit", async () => {
    const scene = await start(5000);
    scene.append(20);
    scene.append(25, { partition: 1 });
    expect((await scene.round()).failures).toMatchObject([{ topicId: idOf(2), partition: 1, reason: "CatchingUp" }]);
  });

  test("does not count the backlog of a backup that has stopped", async () => {
    const scene = await start();
    await scene.remoteSegmentsAfter({ tiered: 0, plain: 5 });
    scene.uploads().stop();
    expect(await scene.remoteSegmentsAfter({ tiered: 7, plain: 0 })).toEqual({ tiered: 0, plain: 0 });
  });
});
