import { expect, test } from "@jest/globals";
import { offset, type TimestampMs } from "#base/ids.ts";
import { REMOTE_STATE_NAME } from "../files/file-names.ts";
import { DamagedLog } from "../testing/damaged-logs.ts";
import { putFile } from "../testing/file-damage.ts";
import { TIERING, uploadedOf } from "../testing/remote-states.ts";

const range = (from: number, to: number) => ({ from: offset(from), to: offset(to) });

/** Two replicas with 30 records in segments of ten. The store has the offsets below 25. */
async function replicas(): Promise<[DamagedLog, DamagedLog]> {
  const logs = await DamagedLog.replicas(2, { segmentBytes: 750, indexIntervalBytes: 150, tiering: TIERING });
  for (const one of logs) {
    for (let at = 0; at < 30; at++) {
      one.append([String(at)], { timestamp: 1000 + at, producer: { id: 7, epoch: 0, baseSequence: at } });
    }
    await one.during(one.log.flush());
    await one.during(one.log.setRemote(uploadedOf(one.log, 25)));
  }
  return logs as [DamagedLog, DamagedLog];
}

async function crash(one: DamagedLog): Promise<void> {
  const checkpoint = { ...one.checkpoint, isVerified: true };
  await one.during(one.log.flush());
  one.disk.crash({ losesPageCache: false });
  await one.reopen({ checkpoint });
  await one.scrub();
}

test("uploaded records are repaired from a replica that still has them", async () => {
  const [damaged, peer] = await replicas();
  await damaged.damage(13);
  expect(await damaged.repairFrom([peer])).toMatchObject({ repaired: [range(13, 14)] });
  expect([damaged.log.localStart, damaged.log.damage.ranges]).toEqual([0, []]);
});

test("records that the other replicas have dropped are left to the store, and not deleted", async () => {
  const [damaged, peer] = await replicas();
  await peer.during(peer.log.dropLocalBelow(offset(20)));
  await damaged.damage(13);
  expect(await damaged.repairFrom([peer])).toMatchObject({ unavailable: [], skipped: [], error: null });
  await crash(damaged);
  const { log } = damaged;
  expect([log.logStart, log.localStart, log.copyStart, log.damage.ranges]).toEqual([0, 14, 14, []]);
  expect(await damaged.values(offset(14))).toHaveLength(16);
  expect((await damaged.during(log.offsetForTimestamp(0 as TimestampMs)))?.offset).toBe(14);
  expect(await damaged.source({ ...range(10, 20), withTransactions: false })).toEqual({ kind: "missing", to: 14 });
});

test.each([14, 17])("a log with damage that was left to the store can be truncated to offset %d", async (end) => {
  const [damaged] = await replicas();
  await damaged.damage(13);
  await damaged.repairFrom([]);
  await damaged.during(damaged.log.truncateTo(offset(end)));
  await crash(damaged);
  const { log } = damaged;
  expect([log.logStart, log.logEnd, log.stateGapAt, log.damage.ranges]).toEqual([0, end, null, []]);
});

test("a skip gives up only the damaged offsets that the store lacks", async () => {
  const [damaged] = await replicas();
  await damaged.damage(24, 25);
  expect(await damaged.repairFrom([])).toMatchObject({ unavailable: [range(25, 26)] });
  expect(await damaged.repairFrom([], [range(24, 26)])).toMatchObject({ skipped: [range(25, 26)], error: null });
  expect([damaged.log.localStart, damaged.log.damage.ranges]).toEqual([25, []]);
  expect(await damaged.values(offset(25))).toEqual(["26", "27", "28", "29"]);
});

test("damage that was left to the store is damage again if `remote-state` is lost", async () => {
  const [damaged] = await replicas();
  await damaged.damage(3);
  await damaged.repairFrom([]);
  await putFile(damaged.disk, REMOTE_STATE_NAME, null);
  await crash(damaged);
  expect(damaged.log.damage.ranges).toEqual([range(3, 4)]);
});

test("a gap in the producer state closes when its damaged range is left to the store", async () => {
  const [damaged] = await replicas();
  await damaged.damage(22);
  await damaged.during(damaged.log.truncateTo(offset(28)));
  expect(damaged.log.stateGapAt).toBe(22);
  await damaged.repairFrom([]);
  await damaged.during(damaged.log.flush());
  expect(damaged.log.stateGapAt).toBeNull();
  expect([...damaged.log.producers.describe()]).toMatchObject([{ producerId: 7, lastSequence: 27 }]);
});
