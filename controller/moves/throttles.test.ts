import { describe, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import { describeThrottle, FOLLOWER_RATE_KEY, LEADER_RATE_KEY, type RateKey } from "#contract/throttles.ts";
import { TestCluster } from "../testing/cluster.ts";

/** Topic t has two partitions: one on brokers 1 and 2, and one on brokers 2 and 1. */
async function started(config: Record<string, string> = {}): Promise<TestCluster> {
  const cluster = new TestCluster({ config });
  await cluster.start(4);
  await cluster.createTopic("t", [
    [1, 2],
    [2, 1],
  ]);
  return cluster;
}

const reassign = (cluster: TestCluster, replicas: number[] | null, rate?: number): Promise<AdminResponse> =>
  cluster.admin({
    kind: "alterReassignments",
    partitions: [{ topic: "t", partition: 0, replicas: replicas?.map(brokerId) ?? null }],
    mayChangeReplicationFactor: true,
    ...(rate === undefined ? {} : { throttleBytesPerSecond: rate }),
  });

function configure(
  cluster: TestCluster,
  name: string,
  { key = LEADER_RATE_KEY, value = null, validateOnly = false, keepsMoveThrottles = false }: Setting = {},
): Promise<AdminResponse> {
  const changes = [{ key, operation: value === null ? "delete" : "set", value } as const];
  const resources = [{ kind: "broker", name, changes, keepsMoveThrottles } as const];
  return cluster.admin({ kind: "alterConfigs", resources, validateOnly });
}

interface Setting {
  readonly key?: RateKey;
  readonly value?: string | null;
  readonly validateOnly?: boolean;
  readonly keepsMoveThrottles?: boolean;
}

describe("the throttle of a reassignment", () => {
  test("outlives the controller, and ends with the reassignment", async () => {
    const cluster = await started();
    await reassign(cluster, [1, 3], 1000);
    const next = cluster.newController();
    await next.start();
    await cluster.controller.stop();
    cluster.controller = next;
    for (const broker of cluster.brokers) broker.dial(next);
    await cluster.pass(100);
    expect(next.status()).toMatchObject({ reassignments: [{ throttleBytesPerSecond: 1000 }], brokerConfigs: [] });
    expect(cluster.row(1)).not.toHaveProperty("moveThrottle");
    const isr = [1, 2, 3].map((broker) => ({ broker, brokerEpoch: cluster.broker(broker).registered!.brokerEpoch }));
    cluster.broker(1).propose(cluster.row(), isr);
    await cluster.pass(1000);
    await cluster.reportSynced();
    expect(cluster.row().replicas).toEqual([1, 3]);
    expect(cluster.row()).not.toHaveProperty("moveThrottle");
  });

  test.each([
    { request: "a cancellation", replicas: null, rate: undefined, expected: undefined },
    { request: "another target", replicas: [1, 4], rate: undefined, expected: undefined },
    { request: "the same target", replicas: [1, 3], rate: undefined, expected: 1000 },
    { request: "another rate", replicas: [1, 3], rate: 5, expected: 5 },
    { request: "a rejected target", replicas: [1, 9], rate: 5, expected: 1000 },
  ])("is $expected after $request", async ({ replicas, rate, expected }) => {
    const cluster = await started();
    await reassign(cluster, [1, 3], 1000);
    await reassign(cluster, replicas, rate);
    expect(cluster.row().moveThrottle).toBe(expected);
  });

  test.each([[[1, 9]], [[2, 1]], [[1, 2]]])("is not stored if the target %j copies nothing", async (replicas) => {
    const cluster = await started();
    await reassign(cluster, replicas, 1000);
    expect(cluster.row()).not.toHaveProperty("moveThrottle");
  });

  test("stays when a drain replaces the new replica", async () => {
    const cluster = await started();
    await reassign(cluster, [1, 2, 3], 1000);
    await cluster.admin({ kind: "drainBroker", broker: brokerId(3), isDraining: true });
    await cluster.pass(10_000);
    expect(cluster.row()).toMatchObject({ adding: [4], moveThrottle: 1000 });
  });

  test("ends when the leader rate of all brokers is unset, and after no other configuration change", async () => {
    const cluster = await started();
    await reassign(cluster, [1, 3], 1000);
    await configure(cluster, "1");
    await configure(cluster, "", { key: FOLLOWER_RATE_KEY });
    await configure(cluster, "", { validateOnly: true });
    await configure(cluster, "", { keepsMoveThrottles: true });
    expect(cluster.row().moveThrottle).toBe(1000);
    await configure(cluster, "");
    expect(cluster.row().adding).toEqual([3]);
    expect(cluster.row()).not.toHaveProperty("moveThrottle");
  });
});

describe("status", () => {
  /** The leaders of both partitions report that a key delays broker 3. */
  async function reported(cluster: TestCluster, key: RateKey): Promise<string[]> {
    for (const { topicId, partition, leader } of [cluster.row(1), cluster.row(0)]) {
      const delays = [{ key, bytesPerSecond: 50, follower: 3, partitionCount: 1, topicId, partition }];
      cluster.broker(leader).say({ type: "copyProgress", partitions: [], delays });
    }
    await cluster.pass(20);
    return (cluster.controller.status().throttles ?? []).map((throttle) => describeThrottle(throttle));
  }

  test("names each setting that delays replicas, and the command that removes it", async () => {
    const cluster = await started();
    await configure(cluster, "", { value: "50" });
    const unset = "to remove it, run `tidemark configs unset --broker";
    expect(await reported(cluster, LEADER_RATE_KEY)).toEqual([
      `${LEADER_RATE_KEY}=50 is delaying 2 replicas on broker 3 (t-0, …); ${unset} all ${LEADER_RATE_KEY}\``,
    ]);
    await configure(cluster, "3", { key: FOLLOWER_RATE_KEY, value: "50" });
    expect(await reported(cluster, FOLLOWER_RATE_KEY)).toEqual([expect.stringContaining(`${unset} 3 follower.`)]);
  });

  test("does not advise to unset a key of the static configuration", async () => {
    const cluster = await started({ [LEADER_RATE_KEY]: "50" });
    expect(await reported(cluster, LEADER_RATE_KEY)).toEqual([expect.stringContaining("in the Cluster's spec.config")]);
  });

  test("names no key that is unset, or that leaders no longer report", async () => {
    const cluster = await started();
    expect(await reported(cluster, LEADER_RATE_KEY)).toEqual([]);
    await configure(cluster, "", { value: "50" });
    expect(await reported(cluster, LEADER_RATE_KEY)).toHaveLength(1);
    await cluster.pass(6000);
    expect(cluster.controller.status()).not.toHaveProperty("throttles");
  });
});
