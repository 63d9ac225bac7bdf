import { afterEach, describe, expect, test } from "@jest/globals";
import { type BrokerId, offset } from "#base/ids.ts";
import { batchOf } from "../../storage/testing/log-fixture.ts";
import { logTailOf } from "../log-tail.ts";
import { TIERING, TieredCluster } from "../testing/tiered-cluster.ts";

let world: TieredCluster;
afterEach(() => expect(world.cluster.failures).toEqual([]));

const producer = { id: 7, epoch: 0, baseSequence: 0 };

/** Broker 3 stops after 2 records. The store has 20, the first of which is idempotent, and the leader has 22. */
async function withHistory(localRetentionBytes = -1): Promise<void> {
  world = await new TieredCluster({ localRetentionBytes }).start();
  await world.produce(1, { producer });
  await world.produce(1);
  await world.stop(3);
  await world.produce(8);
  await world.cluster.elect(2, [1, 2]);
  await world.produce(10);
  await world.upload();
  await world.produce(2);
}

describe("a follower", () => {
  test.each([
    ["that is new", true],
    ["that is far behind", false],
  ])("%s copies only the tail, keeps the log start, and joins the ISR", async (_what, isEmpty) => {
    await withHistory();
    await world.restart(3, { isEmpty });
    expect([world.bounds(3), await world.localValues(3)]).toEqual([
      [0, 20, 20, 22],
      ["v20", "v21"],
    ]);
    expect([world.cluster.row.isr, world.bounds(2), world.storeRequests]).toEqual([[1, 2, 3], [0, 0, 20, 22], 1]);
  });

  test("that skipped the history knows its producers and leader epochs when it leads", async () => {
    await withHistory();
    await world.restart(3, { isEmpty: true });
    await world.cluster.elect(3, [1, 2, 3]);
    await world.wait();
    const again = world.leader.writes.append(batchOf(["again"], { producer }), { acks: -1, nowMs: 0 });
    expect(again).toMatchObject({ kind: "duplicate", baseOffset: 0 });
    expect(world.leader.log.endOffsetFor(1 as never)).toEqual({ epoch: 1, endOffset: 10 });
    expect([world.bounds(1), world.leader.isReadyAsLeader]).toEqual([[0, 0, 20, 22], true]);
  });

  test("gets a producer state of any size", async () => {
    world = await new TieredCluster({}, { segmentBytes: 100_000 }).start();
    await world.stop(3);
    for (let id = 0; id < 200; id++) await world.produce(1, { producer: { ...producer, id } });
    await world.upload();
    await world.restart(3, { isEmpty: true });
    expect([world.bounds(3), world.cluster.replica(3).log.producers.size]).toEqual([[0, 200, 200, 200], 200]);
  });

  test("knows an aborted transaction that starts in the store and ends in its tail", async () => {
    world = await new TieredCluster().start();
    await world.stop(3);
    await world.produce(3);
    const batch = (): Uint8Array => batchOf(["a"], { producer, isTransactional: true });
    const first = world.leader.writes.append(batch(), { acks: -1, nowMs: 0 });
    world.leader.writes.append(batch(), {
      acks: -1,
      nowMs: 0,
      guard: first.kind === "unverified" ? first.guard : undefined,
    });
    const { remote } = world.writeManifest();
    const marker = { producerId: producer.id, producerEpoch: 0, coordinatorEpoch: 0, isCommit: false };
    world.leader.writes.appendEnd(marker, { nowMs: 0, transactionVersion: 1 });
    await world.wait();
    await world.settled(world.leader.publishRemote(remote));
    await world.restart(3, { isEmpty: true });
    const { log, lastStableOffset } = world.cluster.replica(3);
    expect([world.bounds(3), lastStableOffset]).toEqual([[0, 4, 4, 5], 5]);
    expect(await log.abortedBetween(offset(4), offset(5))).toMatchObject([{ firstOffset: 3, lastOffset: 4 }]);
  });

  test("that is new does not show deleted records", async () => {
    await withHistory(0);
    world.leader.deleteRecords(offset(7), { timeoutMs: 1000 }, () => undefined);
    await world.wait();
    await world.restart(3, { isEmpty: true });
    expect([world.bounds(3), world.cluster.row.isr]).toEqual([
      [7, 20, 20, 22],
      [1, 2, 3],
    ]);
  });

  test("does not confirm a log start that it has copied from its leader", async () => {
    await withHistory(0);
    // As if recovery had read it from a damaged checkpoint.
    world.leader.log.advanceLogStart(offset(7));
    await world.restart(3, { isEmpty: true });
    expect([world.leader.start.confirmed, world.bounds(1)[0], world.bounds(3)]).toEqual([0, 0, [0, 20, 20, 22]]);
  });

  test("restarts at the leader's first local segment while the store is down", async () => {
    await withHistory(1000);
    world.store = "down";
    await world.restart(3, { isEmpty: true });
    expect([world.bounds(3), world.cluster.row.isr]).toEqual([
      [0, 10, 20, 22],
      [1, 2, 3],
    ]);
    expect(world.cluster.replica(3).log.producers.size).toBe(1);
  });

  test("copies the whole local log while the store does not respond", async () => {
    await withHistory();
    world.store = "hung";
    await world.restart(3, { isEmpty: true });
    await world.wait(4000);
    expect([world.bounds(3), world.cluster.row.isr]).toEqual([
      [0, 0, 20, 22],
      [1, 2, 3],
    ]);
  });

  test("that waits for the store delays no acknowledgement", async () => {
    world = await new TieredCluster().start();
    await world.stop(3);
    await world.cluster.elect(2, [1, 2]);
    await world.produce(10);
    await world.upload();
    world.store = "hung";
    await world.restart(3, { isEmpty: true });
    await world.produce(1);
    expect([world.bounds(3), world.leader.highWatermark]).toEqual([[0, 0, -1, 0], 11]);
  });

  test("does not restart at the end of a manifest that its leader has not confirmed", async () => {
    await withHistory(1000);
    world.writeManifest();
    await world.restart(3, { isEmpty: true });
    expect(world.bounds(3)).toEqual([0, 10, 20, 22]);
  });

  test("that lacks the topic's row waits for it, and asks once a second", async () => {
    await withHistory(0);
    world.cluster.tierings.delete(3);
    await world.restart(3, { isEmpty: true });
    await world.wait(2000);
    expect([world.bounds(3), world.storeRequests]).toEqual([[0, 0, -1, 0], 3]);
    await world.setTiering(TIERING, [3]);
    await world.wait(1000);
    expect(world.bounds(3)).toEqual([0, 20, 20, 22]);
  });

  test("with records that were never committed truncates them before it skips the history", async () => {
    world = await new TieredCluster({ localRetentionBytes: 0 }).start();
    await world.produce(2);
    for (const id of [2, 3]) world.cluster.separate(1, id);
    await world.produce(15, { tag: "lost" });
    await world.cluster.kill(1);
    await world.cluster.elect(2, [2, 3]);
    await world.produce(8);
    await world.upload();
    await world.produce(1);
    world.cluster.join(1, 2);
    await world.restart(1);
    expect([world.bounds(1), await world.localValues(1)]).toEqual([[0, 10, 10, 11], ["v10"]]);
  });

  test("that is being added reports only the tail as missing", async () => {
    await withHistory();
    await world.cluster.commit({ adding: [3 as BrokerId] });
    expect(world.leader.leadership!.missingBytes()).toEqual([{ broker: 3, bytes: 200 }]);
  });
});

describe("a replica with an empty local log", () => {
  async function allDropped(): Promise<void> {
    world = await new TieredCluster({ localRetentionBytes: 0 }).start();
    await world.produce(12);
    await world.upload();
  }

  test("stays in sync through elections, and does not restart", async () => {
    await allDropped();
    for (const id of [2, 3]) {
      await world.cluster.elect(id, [1, 2, 3]);
      await world.wait(40_000);
    }
    expect([world.cluster.row.isr, world.leader.isReadyAsLeader, world.storeRequests]).toEqual([[1, 2, 3], true, 0]);
    await world.produce(1);
    expect([world.bounds(1), world.leader.highWatermark]).toEqual([[0, 12, 12, 13], 13]);
  });

  test("truncates an uncommitted tail without losing its log start", async () => {
    await allDropped();
    for (const id of [2, 3]) world.cluster.separate(1, id);
    await world.produce(3, { tag: "lost" });
    await world.cluster.elect(2, [2, 3]);
    await world.produce(1);
    world.cluster.join(1, 2);
    await world.wait(1000);
    expect([world.bounds(1), await world.localValues(1), world.storeRequests]).toEqual([[0, 12, 12, 13], ["v12"], 0]);
  });

  test("reports its last record and its committed records to a log comparison, also after a restart", async () => {
    await allDropped();
    await world.stop(3);
    world.cluster.separate(1, 3);
    await world.restart(3);
    expect(logTailOf(world.cluster.replica(3))).toEqual({ lastEpoch: 1, logEnd: 12, highWatermark: 12 });
  });
});
