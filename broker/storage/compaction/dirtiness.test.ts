import { expect, test } from "@jest/globals";
import { LogFixture } from "../testing/log-fixture.ts";

test("a log is not due while a truncation waits for a write, so the cleaner does not spin on it", async () => {
  const fixture = new LogFixture({ isCompacted: true, deletesOld: false, segmentBytes: 1024 });
  await fixture.open();
  const { log } = fixture;
  while (log.segmentCount === 1) fixture.appendKeyed([["a", "committed"]]);
  await log.flush();
  const end = log.logEnd;
  const dirtiness = (): Promise<unknown> => log.compaction.dirtiness({ lastStableOffset: end, nowMs: 0 });
  fixture.appendKeyed([["a", "uncommitted"]]);
  const truncated = log.truncateTo(end);
  expect(await dirtiness()).toBeNull();
  await truncated;
  expect(await dirtiness()).toMatchObject({ ratio: 1 });
});
