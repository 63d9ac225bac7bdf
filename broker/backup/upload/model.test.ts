import { expect, test } from "@jest/globals";
import type { CallRule } from "#ports/testing/memory-object-store.ts";
import { sampleOf } from "#testing/sample.ts";
import { seededRandom } from "../../storage/testing/log-fixture.ts";
import { BackupScene, COMPACTED, stateOf } from "./testing/backup-scene.ts";

const SEEDS = sampleOf([1, 2, 3, 4]);

test.each(SEEDS)(
  "every entry has the state at its end offset, through elections and outages (seed %d)",
  async (seed) => {
    const random = seededRandom(seed);
    const below = (count: number): number => Math.floor(random.next() * count);
    const topic = { ...COMPACTED, "delete.retention.ms": String([0, 300, 3000][seed % 3]) };
    const scene = await BackupScene.start({ brokers: [1, 2], topic, isTiered: seed % 4 === 0 });
    const written: string[] = [];
    const write = (): void => {
      const records = Array.from({ length: 1 + below(12) }, () => `k${below(30)}=${below(3) === 0 ? "" : below(99)}`);
      written.push(...records);
      scene.write(records.join(" "));
    };
    let outages: CallRule[] = [];
    for (let step = 0; step < 60; step++) {
      const action = below(10);
      if (action < 4) write();
      else if (action === 4) await scene.elect(1 + below(2), [1, 2]);
      else if (action === 5 && outages.length === 0) outages = [1, 2].map((id) => scene.store(id).fail({ times: 9 }));
      await scene.run(5 + below(3) * below(300));
      if (action < 6) continue;
      const positions = scene.positions();
      if (action === 6) write();
      if (action === 6) await scene.run(below(300));
      const covered = await scene.round(positions).catch((error: Error) => {
        if (error.name !== "ObjectStoreError") throw error;
      });
      for (const entry of covered?.entries ?? []) {
        expect(stateOf(await scene.restored(entry))).toEqual(stateOf(written.slice(0, entry.endOffset)));
      }
      if (below(2) === 0) for (const outage of outages.splice(0)) outage.end();
    }
    for (const outage of outages) outage.end();
    await scene.run(1500);
    await scene.round();
    await scene.run(1500);
    expect(stateOf(await scene.restored(await scene.entry()))).toEqual(stateOf(written));
  },
);
