import { afterEach, describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, offset } from "#base/ids.ts";
import { batchOf } from "../../storage/testing/log-fixture.ts";
import { agreedEnd } from "../log-history.ts";
import { TieredCluster } from "../testing/tiered-cluster.ts";

let world: TieredCluster;
afterEach(() => expect(world.cluster.failures).toEqual([]));

/** Broker 3 has 4 records, and is elected after the others have uploaded 12 and have died. */
async function electStale(localRetentionBytes: number): Promise<void> {
  world = await new TieredCluster({ localRetentionBytes }).start();
  await world.produce(4);
  await world.stop(3);
  await world.produce(8);
  await world.upload();
  for (const id of [1, 2]) await world.cluster.kill(id);
  await world.restart(3);
  await world.electUnclean(3);
}

const adopt = async (point = world.point!): Promise<boolean> =>
  (await world.settled(world.leader.term!.prepare((log) => log.adoptRemote(point)))) === true;
const verdicts = (): string[] =>
  world.cluster.said.flatMap(({ message }) => (message.type === "conflictChecked" ? [message.verdict] : []));

describe("a leader that awaits the store", () => {
  test("serves neither clients nor followers until the mark is cleared", async () => {
    await electStale(0);
    await world.restart(1, { isEmpty: true });
    const refused = { kind: "refused", errorCode: kafkaErrors.NOT_LEADER_OR_FOLLOWER };
    expect(world.leader.writes.append(batchOf(["a"]), { acks: 1, nowMs: 0 })).toEqual(refused);
    expect(await world.leader.read(offset(0), { maxBytes: 1000, upTo: "logEnd" })).toMatchObject(refused);
    expect([world.leader.state, world.bounds(1)]).toEqual(["checkingStore", [0, 0, -1, 0]]);
    await world.clearMark();
    expect(world.leader.state).toBe("serving");
  });

  test("restarts at the end of the manifest, and the old replicas follow it", async () => {
    await electStale(0);
    expect([await adopt(), world.bounds(3), world.leader.highWatermark]).toEqual([true, [0, 12, 12, 12], 12]);
    await world.clearMark();
    await world.produce(1);
    await world.restart(1);
    expect([world.bounds(1), world.cluster.row.isr, verdicts()]).toEqual([[0, 12, 12, 13], [3, 1], []]);
  });

  test("keeps a log start that is newer than the manifest", async () => {
    await electStale(0);
    world.leader.start.advance(offset(3));
    await adopt();
    expect([world.bounds(3), world.leader.start.propagated]).toEqual([[3, 12, 12, 12], 3]);
  });

  test("keeps a log that continues the manifest", async () => {
    world = await new TieredCluster().start();
    await world.produce(4);
    world.writeManifest();
    await world.produce(3);
    await world.electUnclean(3);
    expect([await adopt(), world.bounds(3)]).toEqual([true, [0, 0, 4, 7]]);
  });

  test("replaces a longer log that has other records than the manifest, once they are set aside", async () => {
    world = await new TieredCluster().start();
    await world.produce(2);
    for (const id of [2, 3]) world.cluster.separate(1, id);
    await world.produce(15, { tag: "lost" });
    await world.cluster.elect(2, [2, 3]);
    await world.produce(8);
    await world.upload();
    await world.electUnclean(1);
    expect(agreedEnd(world.leader.log, world.point!.remote)).toBe(2);
    await world.cluster.commit({ lossyEpoch: world.cluster.row.leaderEpoch });
    const requested: number[] = [];
    const keep = async (_: unknown, { from }: { from: number }) => requested.push(from) > 1;
    Object.assign(world.cluster.manager(1), { keeper: { keep } });
    expect([await adopt(), requested, world.leader.log.logEnd]).toEqual([false, [2], 17]);
    expect([await adopt(), world.bounds(1), world.leader.log.lastEpoch]).toEqual([true, [0, 10, 10, 10], 2]);
  });

  test("adopts no manifest with records of its own or a later leader epoch", async () => {
    await electStale(0);
    const epochs = [{ epoch: 9 as LeaderEpoch, startOffset: offset(0) }];
    const point = { ...world.point!, remote: { ...world.point!.remote, epochs } };
    expect([await adopt(point), world.bounds(3)]).toEqual([false, [0, 0, -1, 4]]);
  });

  test("adopts no manifest after the mark was cleared", async () => {
    await electStale(0);
    await world.clearMark();
    expect([await adopt(), world.bounds(3)]).toEqual([false, [0, 0, -1, 4]]);
  });
});

describe("after the wait was overridden", () => {
  test("a follower with an empty local log defends the records in the store", async () => {
    await electStale(0);
    await world.clearMark();
    await world.restart(1);
    expect([verdicts(), world.bounds(1)]).toEqual([["resigned"], [0, 12, 12, 12]]);
  });

  test("a follower that has dropped the superseded records starts over", async () => {
    await electStale(0);
    await world.clearMark();
    await world.produce(10, { tag: "new" });
    await world.restart(1);
    expect([verdicts(), world.bounds(1)]).toEqual([["superseded"], [0, 0, -1, 14]]);
    expect(await world.localValues(1)).toEqual(await world.localValues(3));
  });

  test("a follower does not take the store's records for a copy of those that replace them", async () => {
    await electStale(-1);
    await world.clearMark();
    await world.produce(10, { tag: "new" });
    await world.restart(1);
    world.cluster.manager(1).onSpaceChecked({ isShort: true });
    await world.wait();
    expect(world.bounds(1)).toEqual([0, 0, 4, 14]);
    expect(await world.localValues(1)).toEqual(await world.localValues(3));
  });
});
