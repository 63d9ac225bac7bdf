import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { LogFixture } from "../testing/log-fixture.ts";

/** Kills a synced log of three records, and opens it again. Returns the files that recovery has synced. */
async function syncedAtStart(recordedSyncedEnd: number): Promise<Set<string>> {
  const fixture = new LogFixture({ flushMessages: 1 });
  await fixture.open();
  for (const value of ["a", "b", "c"]) fixture.append([value]);
  await fixture.written();
  await fixture.clock.advance(0);
  const checkpoint = { ...fixture.checkpoint, syncedEnd: offset(recordedSyncedEnd) };
  fixture.disk.crash({ losesPageCache: false });
  const steps: string[] = [];
  fixture.disk.onStep = (step) => void steps.push(step);
  const log = await fixture.open({ checkpoint, hasPageCache: true, isOfThisVersion: true });
  expect(log.ackableEnd).toBe(3);
  return new Set(steps.filter((step) => step.startsWith("sync")));
}

test("after a crash, a synced log that ends at its synced end opens without an fsync", async () => {
  expect(await syncedAtStart(3)).toEqual(new Set());
});

test("after a crash, a synced log syncs its later records without a flush", async () => {
  const files = ["sync orders-0/00000000000000000000.log", "sync orders-0/leader-epoch-checkpoint.checked"];
  expect(await syncedAtStart(2)).toEqual(new Set([...files, "syncFolder orders-0"]));
});
