import { afterEach, beforeEach, describe, expect, jest, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { leaderDeletedEnd } from "#base/log-prefix.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import { TestCluster } from "./testing/test-cluster.ts";

const IDS = [1, 2, 3];
const RETENTION = { nowMs: 0, producerIdExpirationMs: 1 };
let cluster: TestCluster;
afterEach(() => expect(cluster.failures).toEqual([]));

/** Finds log starts that have no checksum. */
class UnverifiedStore extends MemoryStore {
  override async recover() {
    return (await super.recover()).map((stored) => ({ ...stored, isStartConfirmed: stored.log.logStart === 0 }));
  }
}

async function withRecords(): Promise<void> {
  cluster = new TestCluster(IDS, { minIsr: 1, newStore: () => new UnverifiedStore() });
  await cluster.start();
  await cluster.clock.advance(50);
  for (const text of "abcde") cluster.produce(1, text);
  await cluster.clock.advance(6000);
}

async function restartWith(starts: readonly number[]): Promise<void> {
  await withRecords();
  for (const id of IDS) await cluster.kill(id);
  for (const [index, id] of IDS.entries()) cluster.log(id).advanceLogStart(offset(starts[index]!));
  await cluster.start();
  await cluster.elect(1, IDS);
  await cluster.clock.advance(1000);
  await produce();
}

async function produce(): Promise<void> {
  cluster.produce(1, "later");
  await cluster.clock.advance(100);
}

const starts = (): number[] => IDS.map((id) => cluster.log(id).logStart);

test("a leader does not propagate a log start that has no checksum", async () => {
  await restartWith([4, 0, 0]);
  expect([starts(), cluster.replica(1).start.isConfirmed]).toEqual([[4, 0, 0], false]);
});

test("a log start that a follower has too is confirmed and propagated", async () => {
  await restartWith([2, 2, 0]);
  expect([starts(), cluster.replica(1).start.isConfirmed]).toEqual([[2, 2, 2], true]);
});

test("a follower corrects an unconfirmed log start that is above the leader's", async () => {
  await restartWith([2, 2, 4]);
  expect(starts()).toEqual([2, 2, 2]);
});

test("retention stores the log start before it removes a segment or a follower hears of it", async () => {
  await withRecords();
  const stored = Promise.withResolvers<void>();
  jest.spyOn(cluster.stores.get(1)!, "checkpoint").mockReturnValue(stored.promise);
  cluster.log(1).retentionStart = 3;
  const round = cluster.applyRetention(1, RETENTION);
  await cluster.clock.advance(1);
  await produce();
  expect([starts(), cluster.log(1).copyStart]).toEqual([[3, 0, 0], 0]);
  stored.resolve();
  await round;
  await produce();
  expect([starts(), cluster.log(1).copyStart]).toEqual([[3, 3, 3], 3]);
});

test("the leader and its followers know the last record that retention has deleted", async () => {
  await withRecords();
  cluster.log(1).retentionStart = 3;
  await cluster.applyRetention(1, RETENTION);
  await produce();
  const lastDeleted = { epoch: cluster.row.leaderEpoch, endOffset: 3 };
  expect(IDS.map((id) => cluster.replica(id).start.lastDeleted)).toEqual([lastDeleted, lastDeleted, lastDeleted]);
});

describe("a follower's own retention", () => {
  const deletedByLeader = (): number => leaderDeletedEnd(cluster.replica(2).start.lastDeleted);

  beforeEach(async () => {
    await withRecords();
    cluster.log(2).retentionStart = 4;
    await cluster.applyRetention(2, RETENTION);
  });

  test("counts as a leader's deletion only up to the leader's log start", async () => {
    const ends = [deletedByLeader()];
    for (const logStart of [2, 4]) {
      cluster.replica(1).start.confirm(offset(logStart));
      await produce();
      ends.push(deletedByLeader());
    }
    expect(ends).toEqual([0, 2, 4]);
  });

  test("counts as a leader's deletion once that replica leads", async () => {
    await cluster.elect(2, IDS);
    await cluster.clock.advance(100);
    expect(deletedByLeader()).toBe(4);
  });
});

test("a log that restarts at a higher offset never ends below that offset, and stores it", async () => {
  await withRecords();
  const { start, log } = cluster.replica(2);
  const seen: number[][] = [];
  jest.spyOn(cluster.stores.get(2)!, "checkpoint").mockImplementation(async () => {
    seen.push([start.toStore, log.copyStart, log.logEnd]);
  });
  await start.resetLog(offset(9));
  expect([seen, log.logStart]).toEqual([[[9, 9, 9]], 9]);
});
