import { expect, test } from "@jest/globals";
import { resolveTarget } from "./resolve.ts";
import { WrittenBackup } from "./testing/written-backup.ts";

const HOUR_MS = 3_600_000;

const at = ({ store, clock }: WrittenBackup, timeMs: number) => resolveTarget(store, { timeMs }, clock.now());
const warning = (text: string) => [expect.stringContaining(text)];

test.each([9, 9000])("a time selects the right restore point after a clock was %i hours ahead", async (hours) => {
  const written = new WrittenBackup();
  const before = await written.point();
  const ahead = await written.point(undefined, { aheadMs: hours * HOUR_MS });
  const points = [before, ahead, await written.point(), await written.point()];
  expect((await at(written, (await written.backup.window())!.toMs)).point).toEqual(points[3]);
  for (const laterMs of [0, 2 * hours * HOUR_MS]) {
    written.clock.jump(laterMs);
    await written.point();
    for (const [index, point] of points.entries()) {
      expect(await at(written, before.timeMs + 1000 * index + 999)).toMatchObject({
        point,
        warnings: warning("clock"),
      });
    }
  }
});

test("the store's clock alone selects no later restore point, but the warning names it", async () => {
  const written = new WrittenBackup();
  const point = await written.point(undefined, { aheadMs: 60_000 });
  const later = await written.point(undefined, { aheadMs: 60_000 });
  written.clock.jump(HOUR_MS);
  expect(await at(written, point.timeMs)).toMatchObject({ point, warnings: warning(later.id) });
});

test("a restore point of a clock that was behind has a warning", async () => {
  const written = new WrittenBackup();
  const { timeMs } = await written.point();
  written.clock.jump(60_000);
  await written.point(undefined, { aheadMs: -HOUR_MS });
  expect((await at(written, timeMs + 1000)).warnings).toEqual(warning("clock"));
});

test("a restore point that is much older than the requested time has a warning", async () => {
  const written = new WrittenBackup();
  const { timeMs } = await written.point();
  written.clock.jump(HOUR_MS);
  await written.point();
  expect((await at(written, timeMs + 5000)).warnings).toEqual([]);
  expect((await at(written, timeMs + HOUR_MS)).warnings).toEqual(warning("no restore point was written between"));
});
