import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { logName } from "../files/file-names.ts";
import type { LogConfig } from "../log-config.ts";
import { FOLDER, LogFixture } from "../testing/log-fixture.ts";

const SEGMENT = `${FOLDER}/${logName(offset(0))}`;
const VALUES = ["a", "b", "c"].map((letter) => letter.repeat(5000));

/** The fsync of the last two records fails, and the process ends without a trace of that. */
async function afterUnrecordedFailure(config: Partial<LogConfig> = {}): Promise<LogFixture> {
  const fixture = new LogFixture(config);
  const log = await fixture.open();
  fixture.append([VALUES[0]!]);
  await fixture.written();
  await log.sync();
  const checkpoint = { ...fixture.checkpoint, syncedEnd: log.syncedEnd };
  fixture.disk.failNextSync = true;
  for (const value of VALUES.slice(1)) fixture.append([value]);
  await fixture.written();
  await log.sync();
  expect(log.hasFailed).toBe(true);
  fixture.disk.crash({ losesPageCache: false });
  await fixture.open({ checkpoint, hasPageCache: true });
  return fixture;
}

async function valuesAfterPowerLoss(fixture: LogFixture): Promise<string[]> {
  fixture.disk.crash({ losesPageCache: true });
  await fixture.open();
  return await fixture.values();
}

test.each([
  ["a sync", ({ log }: LogFixture) => log.sync()],
  ["a flush", ({ log }: LogFixture) => log.flush()],
  ["a clean shutdown", ({ log }: LogFixture) => log.close()],
])("records whose fsync failed in the previous process are durable after %s", async (_, sync) => {
  const fixture = await afterUnrecordedFailure();
  await sync(fixture);
  expect(await valuesAfterPowerLoss(fixture)).toEqual(VALUES);
});

test("with flush.messages=1, they are durable before they can be acknowledged", async () => {
  const fixture = await afterUnrecordedFailure({ flushMessages: 1 });
  expect(fixture.log.ackableEnd).toBe(3);
  expect(await valuesAfterPowerLoss(fixture)).toEqual(VALUES);
});

test("they are also rewritten in a segment that has been rolled since", async () => {
  const fixture = await afterUnrecordedFailure({ segmentBytes: 16_000 });
  fixture.append([VALUES[0]!]);
  await fixture.written();
  await fixture.log.sync();
  expect(fixture.log.segmentCount).toBe(2);
  expect(await valuesAfterPowerLoss(fixture)).toEqual([...VALUES, VALUES[0]]);
});

test("those that a truncation leaves are rewritten", async () => {
  const fixture = await afterUnrecordedFailure();
  await fixture.log.truncateTo(offset(2));
  fixture.append(["d"]);
  await fixture.written();
  await fixture.log.sync();
  expect(fixture.log.damage.ranges).toEqual([]);
  expect(await valuesAfterPowerLoss(fixture)).toEqual([...VALUES.slice(0, 2), "d"]);
});

test("those that are evicted between recovery and the first fsync are reported as damaged", async () => {
  const { disk, log } = await afterUnrecordedFailure();
  disk.evict(SEGMENT);
  await log.sync();
  expect(log.damage.ranges).toEqual([{ from: 1, to: 3 }]);
});
