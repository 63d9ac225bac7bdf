import { describe, expect, test } from "@jest/globals";
import { brokerId, leaderEpoch } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { TestCluster } from "../testing/test-cluster.ts";

/** Broker 1 leads, and broker 3 departs. The fsync of broker `slow` returns at `finishSync`. */
async function reassigning(slow: number) {
  const cluster = new TestCluster([1, 2, 3], { minIsr: 2 });
  await cluster.start();
  await cluster.clock.advance(50);
  const finishSync = cluster.log(slow).stallSync();
  cluster.append(1, "a");
  await cluster.clock.advance(50);
  await cluster.commit({ removing: [brokerId(3)] });
  await cluster.clock.advance(3000);
  const reports = () =>
    cluster.said.flatMap(({ message }) =>
      message.type === "copyProgress" ? [message.partitions[0]?.syncedEpoch] : [],
    );
  return { cluster, finishSync, reports };
}

describe("the report that the target of a reassignment is synced", () => {
  test.each([1, 2])("waits for the fsync of broker %d", async (slow) => {
    const { cluster, finishSync, reports } = await reassigning(slow);
    expect(reports()).toEqual([]);
    finishSync();
    await settle();
    expect(reports()).toEqual([cluster.row.partitionEpoch]);
  });

  test("does not wait for a departing replica, and is repeated for a new session, row or leader", async () => {
    const { cluster, reports } = await reassigning(3);
    cluster.manager(1).onSession();
    await cluster.commit({});
    await cluster.elect(2, [1, 2, 3]);
    await cluster.clock.advance(1000);
    expect(reports()).toEqual([2, 2, 3, 4]);
  });
});

describe("a removed replica", () => {
  async function removed() {
    const scene = await reassigning(2);
    const [replicas, removed] = [[brokerId(1), brokerId(2)], [brokerId(3)]];
    const epoch = { leaderEpoch: leaderEpoch(2), awaitsSync: true } as const;
    await scene.cluster.commit({ replicas, isr: replicas, removing: [], removed, ...epoch });
    await scene.cluster.clock.advance(1000);
    return scene;
  }

  test("keeps its log until the ISR has synced", async () => {
    const { cluster, finishSync, reports } = await removed();
    expect([cluster.log(3).logEnd, cluster.replica(3).following, reports()]).toEqual([1, null, []]);
    finishSync();
    await cluster.clock.advance(1000);
    expect(reports()).toEqual([cluster.row.partitionEpoch]);
    await cluster.commit({ awaitsSync: undefined });
    expect(cluster.log(3)).toBeUndefined();
  });

  test("follows again if it is added before that", async () => {
    const { cluster } = await removed();
    await cluster.commit({ replicas: [1, 2, 3].map(brokerId), removed: [], awaitsSync: undefined });
    cluster.append(1, "b");
    await cluster.clock.advance(1000);
    expect(cluster.log(3).logEnd).toBe(2);
  });
});
