import { expect, test } from "@jest/globals";
import { FIRST_OFFSET } from "#base/ids.ts";
import { batchOf, valuesOf } from "../../storage/testing/log-fixture.ts";
import { DiskStore } from "../testing/disk-store.ts";
import { TestCluster } from "../testing/test-cluster.ts";

async function leader() {
  const cluster = new TestCluster([1], { minIsr: 1, newStore: (clock) => new DiskStore(clock) });
  await cluster.start();
  while (cluster.replica(1) === undefined) await cluster.clock.advance(1);
  const { log } = cluster.replica(1);
  const append = async (value: string): Promise<void> => {
    cluster.replica(1).writes.append(batchOf([value], { timestamp: cluster.clock.now() }), { acks: 1, nowMs: 0 });
    while (log.writtenEnd < log.logEnd) await cluster.clock.advance(1);
  };
  const all = () => ({ endOffset: log.logEnd, maxBytes: 10_000 });
  return { cluster, log, append, all, disk: (cluster.stores.get(1) as DiskStore).disk };
}

test("a partition keeps its file and its tail while it is written to, and neither a minute later", async () => {
  const { cluster, log, append, all, disk } = await leader();
  for (let second = 0; second < 70; second += 7) {
    await append("a");
    await cluster.clock.advance(7000);
    expect([disk.openCount, log.readTail(FIRST_OFFSET, all()) !== null]).toEqual([1, true]);
  }
  await cluster.clock.advance(60_000);
  expect([disk.openCount, log.readTail(FIRST_OFFSET, all())]).toEqual([0, null]);
  await append("b");
  expect(valuesOf(await log.read(FIRST_OFFSET, all())).join("")).toBe("aaaaaaaaaab");
});

test("a partition that is quiet for five minutes leaves nothing for a recovery to read", async () => {
  const { cluster, log, append } = await leader();
  await append("a");
  await cluster.clock.advance(290_000);
  expect(log.recoveryPoint).toBe(0);
  await cluster.clock.advance(60_000);
  expect(log.recoveryPoint).toBe(1);
});

test("a new leader epoch without records gives a stop nothing to write", async () => {
  const { cluster, log, append, disk } = await leader();
  await append("a");
  await log.flush();
  await cluster.elect(1, [1]);
  const steps: string[] = [];
  disk.onStep = (step) => void steps.push(step);
  await log.flush();
  expect(steps).toEqual([]);
});

test("the records of a deleted topic are not synced before they go", async () => {
  const { cluster, append, disk } = await leader();
  await append("a");
  disk.failNextSync = true;
  await cluster.deleteTopic();
  await cluster.clock.advance(5000);
  expect([cluster.stores.get(1)?.removed.length, cluster.failures, disk.openCount]).toEqual([1, [], 0]);
});
