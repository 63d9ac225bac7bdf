import { afterEach, describe, expect, test } from "@jest/globals";
import { type LeaderEpoch, offset } from "#base/ids.ts";
import type { DiskStore } from "../testing/disk-store.ts";
import { TIERING, TieredCluster } from "../testing/tiered-cluster.ts";

let world: TieredCluster;
afterEach(() => expect(world.cluster.failures).toEqual([]));

const thrice = (bounds: number[]): number[][] => [bounds, bounds, bounds];
const DISABLED = { ...TIERING, isEnabled: false, epoch: 1, generation: "cc" };

async function started(...config: ConstructorParameters<typeof TieredCluster>): Promise<void> {
  world = await new TieredCluster(...config).start();
}

describe("a confirmed manifest", () => {
  test("lets every replica drop local segments, and moves no log start, even after a restart", async () => {
    await started({ localRetentionBytes: 0 });
    await world.produce(12);
    await world.applyRetention(2);
    expect(world.allBounds()).toEqual(thrice([0, 0, -1, 12]));
    expect(await world.upload()).toBe(true);
    await world.stop(3);
    await world.restart(3);
    expect([world.allBounds(), world.cluster.row.isr]).toEqual([thrice([0, 12, 12, 12]), [1, 2, 3]]);
  });

  test("is not stored by a deposed leader", async () => {
    await started({ localRetentionBytes: 0 });
    await world.produce(12);
    const { remote } = world.writeManifest();
    await world.cluster.elect(2, [1, 2, 3]);
    expect(await world.settled(world.cluster.replica(1).publishRemote(remote))).toBe(false);
    expect(world.allBounds()).toEqual(thrice([0, 0, -1, 12]));
  });

  test("that waits for the disk delays no election", async () => {
    await started({ localRetentionBytes: 0 });
    await world.produce(12);
    const stall = Promise.withResolvers<void>();
    (world.cluster.stores.get(2) as DiskStore).disk.stall = stall.promise;
    await world.upload();
    await world.cluster.elect(2, [1, 2, 3]);
    expect([world.bounds(2), world.leader.isLeading]).toEqual([[0, 0, -1, 12], true]);
    stall.resolve();
    await world.wait();
    expect(world.bounds(2)).toEqual([0, 12, 12, 12]);
  });

  test("is not stored if it has other records than the log", async () => {
    await started({ localRetentionBytes: 0 });
    await world.produce(12);
    const epochs = [{ epoch: 0 as LeaderEpoch, startOffset: offset(0) }];
    expect(await world.settled(world.leader.publishRemote({ ...world.writeManifest().remote, epochs }))).toBe(false);
  });

  test("reaches a follower that was away, once it has the records", async () => {
    await started();
    await world.produce(10);
    await world.stop(3);
    await world.produce(2);
    await world.upload();
    await world.restart(3);
    expect([world.bounds(3), world.storeRequests]).toEqual([[0, 0, 12, 12], 0]);
  });

  test("waits on a follower until it has the topic's row", async () => {
    await started();
    world.cluster.tierings.delete(3);
    await world.produce(3);
    await world.upload();
    expect(world.bounds(3)).toEqual([0, 0, -1, 3]);
    await world.setTiering(TIERING, [3]);
    expect(world.bounds(3)).toEqual([0, 0, 3, 3]);
  });

  test("waits on a follower until the leader has confirmed the log start", async () => {
    await started({ localRetentionBytes: 0 });
    await world.produce(5);
    await world.upload();
    await world.produce(5);
    world.leader.log.advanceLogStart(offset(3));
    await world.settled(world.leader.publishRemote({ ...world.writeManifest().remote, startOffset: offset(3) }));
    expect(world.bounds(2)).toEqual([0, 5, 5, 10]);
    await world.settled(world.leader.expireBelow(offset(3)));
    expect(world.bounds(2)).toEqual([3, 10, 10, 10]);
  });

  test("is not replaced by the older one of a new leader", async () => {
    await started();
    await world.produce(3);
    await world.upload();
    await world.produce(3);
    world.cluster.separate(1, 3);
    await world.upload();
    await world.cluster.kill(1);
    await world.cluster.elect(3, [2, 3]);
    await world.wait();
    expect(world.allBounds()).toEqual([
      [0, 0, 6, 6],
      [0, 0, 3, 6],
    ]);
  });

  test("moves the local log start to its cleaned end at once", async () => {
    await started();
    await world.produce(12);
    await world.upload({ cleanedEnd: offset(7) });
    expect(world.allBounds()).toEqual(thrice([0, 7, 12, 12]));
  });
});

test("a broker that is short of space drops what is uploaded, whatever local retention says", async () => {
  await started();
  await world.produce(12);
  await world.upload();
  await world.produce(1);
  world.cluster.manager(2).onSpaceChecked({ isShort: true });
  await world.wait();
  expect([world.bounds(1), world.bounds(2)]).toEqual([
    [0, 0, 12, 13],
    [0, 10, 12, 13],
  ]);
  await world.upload();
  expect([world.bounds(2), world.cluster.replica(2).log.sizeBytes]).toEqual([[0, 13, 13, 13], 0]);
});

describe("total retention", () => {
  test("is applied by the leader alone, and reaches the followers of a quiet partition", async () => {
    await started({}, { retentionBytes: 500 });
    await world.produce(12);
    await world.applyRetention(2);
    expect(world.allBounds()).toEqual(thrice([0, 0, -1, 12]));
    await world.applyRetention(1);
    await world.applyRetention(2);
    expect([world.allBounds(), world.cluster.replica(2).log.copyStart]).toEqual([thrice([5, 5, -1, 12]), 5]);
  });

  test("counts no offset twice on a new leader", async () => {
    await started({}, { retentionBytes: 1200 });
    await world.produce(12);
    await world.upload();
    await world.cluster.elect(2, [1, 2, 3]);
    await world.applyRetention(2);
    expect(world.allBounds()).toEqual(thrice([0, 0, 12, 12]));
  });

  test("bounds the disks while uploads fail", async () => {
    await started({ localRetentionBytes: 0 }, { retentionBytes: 1000 });
    await world.produce(5);
    await world.upload();
    await world.produce(20);
    for (const id of [1, 2, 3]) await world.applyRetention(id);
    expect(world.allBounds()).toEqual(thrice([15, 15, 5, 25]));
    expect([1, 2, 3].map((id) => world.cluster.replica(id).log.sizeBytes)).toEqual([1000, 1000, 1000]);
  });

  test("keeps expired local segments while records before them in the store have not expired", async () => {
    await started({ localRetentionBytes: 0 }, { retentionMs: 60_000 });
    await world.produce(5);
    await world.upload();
    await world.produce(7, { timestamp: 1 });
    await world.applyRetention(1);
    expect(world.bounds(1)).toEqual([0, 5, 5, 12]);
    await world.applyRetention(1, 120_000);
    expect(world.allBounds()).toEqual(thrice([12, 12, 5, 12]));
  });

  test("of the uploader moves the log start of all replicas, but not above the high watermark", async () => {
    await started({ localRetentionBytes: 0 });
    await world.produce(12);
    await world.upload();
    expect(await world.settled(world.leader.expireBelow(offset(4)))).toBe(4);
    expect(await world.settled(world.cluster.replica(2).expireBelow(offset(9)))).toBe(4);
    expect(world.allBounds()).toEqual(thrice([4, 12, 12, 12]));
    world.cluster.separate(1, 2);
    await world.produce(3);
    expect(await world.settled(world.leader.expireBelow(offset(15)))).toBe(12);
  });
});

describe("when tiering is disabled", () => {
  test("each replica deletes what is only in the store, once it has the row", async () => {
    await started({ localRetentionBytes: 500 });
    await world.produce(12);
    await world.upload();
    await world.setTiering(DISABLED, [2]);
    expect([world.bounds(1), world.bounds(2)]).toEqual([
      [0, 5, 12, 12],
      [5, 5, -1, 12],
    ]);
    await world.upload();
    expect(world.bounds(2)).toEqual([5, 5, -1, 12]);
    await world.setTiering(DISABLED, [1, 3]);
    expect(world.allBounds()).toEqual(thrice([5, 5, -1, 12]));
  });

  test("a replica that was down forgets the store at its start", async () => {
    await started({ localRetentionBytes: 500 });
    await world.produce(12);
    await world.upload();
    await world.stop(3);
    await world.setTiering(DISABLED, [1, 2, 3]);
    await world.restart(3);
    expect(world.allBounds()).toEqual(thrice([5, 5, -1, 12]));
  });

  test("a replica without local records copies the leader's, and is in sync after an election", async () => {
    await started();
    await world.produce(12);
    await world.upload();
    await world.stop(3);
    await world.restart(3, { isEmpty: true });
    await world.setTiering(DISABLED, [1, 2, 3]);
    await world.cluster.elect(2, [1, 2, 3]);
    for (const ms of [31_000, 1000, 1000]) await world.wait(ms);
    expect([world.bounds(3), world.cluster.row.isr]).toEqual([
      [0, 0, -1, 12],
      [1, 2, 3],
    ]);
  });
});

test("a row without the field makes no replica forget its remote state", async () => {
  await started({ localRetentionBytes: 0 }, { retentionBytes: 100 });
  await world.produce(5);
  await world.upload();
  await world.produce(12);
  world.cluster.tierings.clear();
  await world.cluster.configure({ ...world.cluster.config, tiering: null });
  await world.applyRetention(2);
  expect(world.allBounds()).toEqual(thrice([0, 5, 5, 17]));
});
