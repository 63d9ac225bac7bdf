import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { FOLDER, LogFixture, seededRandom } from "../testing/log-fixture.ts";

const VALUES = ["a", "b", "c", "d", "e", "f"];

async function withSegments() {
  const fixture = new LogFixture({ segmentBytes: 150 });
  await fixture.open();
  for (const value of VALUES) fixture.append([value]);
  await fixture.log.flush();
  expect(fixture.log.segmentCount).toBeGreaterThan(2);
  return { fixture, checkpoint: { ...fixture.checkpoint, isVerified: true } };
}

/** False if `work` ends before that disk operation. */
async function crashesAt({ disk }: LogFixture, step: number, work: () => Promise<unknown>): Promise<boolean> {
  let left = step;
  disk.onStep = () => {
    if (--left <= 0) throw new Error("killed");
  };
  await work().catch((error: unknown) => {
    if (left > 0) throw error;
  });
  disk.onStep = () => undefined;
  return left <= 0;
}

test.each([0, 3, 6, 20])("a crash during a reset to %i leaves the old log or the new one", async (at) => {
  const found = new Set<string>();
  for (const losesPageCache of [false, true]) {
    for (let step = 1, isInterrupted = true; isInterrupted; step++) {
      const { fixture, checkpoint } = await withSegments();
      const crash = { losesPageCache, random: seededRandom(step) };
      isInterrupted = await crashesAt(fixture, step, () => fixture.log.resetTo(offset(at)));
      fixture.disk.crash(crash);
      await crashesAt(fixture, 1 + (step % 20), () => fixture.open({ checkpoint }));
      fixture.disk.crash(crash);
      const { logStart, logEnd, damage } = await fixture.open({ checkpoint });
      expect([step, fixture.recovery.isDamaged, damage.ranges]).toEqual([step, false, []]);
      found.add(`${logStart}-${logEnd} ${(await fixture.values()).join("")}`);
    }
  }
  expect([...found]).toEqual(["0-6 abcdef", `${at}-${at} `]);
});

test("recovery finishes a reset once, and keeps the records that follow it", async () => {
  const { fixture, checkpoint } = await withSegments();
  await fixture.disk.open(`${FOLDER}/00000000000000000020.reset.tmp`, { create: true });
  fixture.disk.crash({ losesPageCache: false });
  await fixture.open({ checkpoint });
  fixture.append(["new"]);
  await fixture.log.flush();
  fixture.disk.crash({ losesPageCache: true });
  const { logStart } = await fixture.open({ checkpoint });
  expect([logStart, await fixture.values()]).toEqual([20, ["new"]]);
});
