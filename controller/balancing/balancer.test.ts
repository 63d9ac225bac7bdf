import { describe, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { BALANCING, LoadedCluster, MB } from "../testing/loaded-cluster.ts";

const six = (replicas: (index: number) => number[]): number[][] => [0, 1, 2, 3, 4, 5].map(replicas);
const ONE_LEADER = six(() => [1, 2, 3]);
const EVEN = six((index) => [0, 1, 2].map((at) => 1 + ((index + at) % 3)));
const UNREPLICATED = six((index) => [1 + (index % 3)]);
/** Longer than the two windows before a plan starts. */
const PLAN_MS = 13_000;

const enabled = (balancing = {}): LoadedCluster =>
  new LoadedCluster({ moves: { ...BALANCING, balancing: { ...BALANCING.balancing, ...balancing } } });

describe("continuous balancing", () => {
  test("is off by default, and the load is reported without a commit", async () => {
    const cluster = await new LoadedCluster().startWith(ONE_LEADER);
    const { version } = cluster.controller.status();
    expect(cluster.balancing.brokers[0]?.disk).toMatchObject({ usedBytes: 100 * MB });
    await cluster.pass(PLAN_MS);
    expect(cluster.balancing).toMatchObject({ state: "disabled", imbalancePercent: { size: 0, traffic: 80 } });
    expect(cluster.balancing.brokers[0]).toMatchObject({ bytesInPerSecond: 6 * MB, eventLoopUtilization: 0.1 });
    expect(cluster.controller.status().version).toEqual(version);
  });

  test("measures first, then moves leadership, even without automatic leader rebalancing", async () => {
    const config = { "auto.leader.rebalance.enable": "false" };
    const cluster = await new LoadedCluster({ moves: BALANCING, config }).startWith(ONE_LEADER);
    await cluster.pass(9000);
    expect([cluster.balancing.state, cluster.assignments]).toEqual(["measuring", ONE_LEADER]);
    await cluster.pass(7000);
    expect(cluster.rows.map(({ leader }) => leader).sort((a, b) => a - b)).toEqual([1, 1, 2, 2, 3, 3]);
  });

  test("balances traffic although every event loop is equally busy, as on a machine that is short of CPU", async () => {
    const cluster = Object.assign(enabled(), { utilization: 0.9 });
    await cluster.startWith(ONE_LEADER);
    await cluster.pass(3 * PLAN_MS);
    expect(cluster.rows.map(({ leader }) => leader).sort((a, b) => a - b)).toEqual([1, 1, 2, 2, 3, 3]);
    expect(cluster.balancing.state).toBe("balanced");
  });

  test("moves replicas only after leadership and the cool-down", async () => {
    const cluster = await enabled().startWith(six(() => [1, 2]));
    await cluster.pass(20_000);
    expect(cluster.balancing.state).toBe("coolingDown");
    expect(cluster.assignments.flat()).not.toContain(3);
    await cluster.pass(10_000);
    expect(cluster.balancing).toMatchObject({ state: "moving", remainingPartitions: 4 });
    const moves = Array(4).fill({ cause: "load" });
    expect(await cluster.admin({ kind: "describeBalancing" })).toMatchObject({ moves });
  });

  test.each([{ minGainPercent: 50 }, { excludedTopics: ["t*"] }])("moves nothing with %j", async (options) => {
    const cluster = await enabled(options).startWith(ONE_LEADER);
    await cluster.pass(PLAN_MS);
    expect([cluster.balancing.state, cluster.assignments]).toEqual(["balanced", ONE_LEADER]);
  });

  test("moves nothing under a steady load whose samples vary by ±60 %", async () => {
    const assignments = [...EVEN, ...EVEN];
    const cluster = await enabled().startWith(assignments);
    let seed = 1;
    cluster.rateOf = () => {
      seed = (seed * 48_271) % 2_147_483_647;
      return MB * (0.4 + (1.2 * seed) / 2_147_483_647);
    };
    await cluster.pass(150_000);
    expect(cluster.assignments).toEqual(assignments);
  });

  /** Each topic's rate changes with every window, by up to ±80 % of its mean. */
  async function passNoisily(
    cluster: LoadedCluster,
    windows: number,
    meanOf: (topic: number) => number,
  ): Promise<void> {
    let seed = 7919;
    for (let window = 0; window < windows; window++) {
      const rates = cluster.rows.map((_, topic) => {
        seed = (seed * 48_271) % 2_147_483_647;
        return meanOf(topic) * (0.2 + (1.6 * seed) / 2_147_483_647);
      });
      cluster.rateOf = (topic) => rates[topic]!;
      await cluster.pass(5000);
    }
  }

  test("does not chase noise that lasts for whole windows, but still follows a lasting change", async () => {
    const assignments = EVEN.map((replicas) => replicas.slice(0, 2));
    const cluster = await enabled().startWith(assignments);
    await passNoisily(cluster, 60, () => MB);
    expect(cluster.assignments).toEqual(assignments);
    await passNoisily(cluster, 15, (topic) => (topic % 3 === 0 ? 10 * MB : MB));
    expect(cluster.rows[0]?.leader).not.toBe(cluster.rows[3]?.leader);
  });

  test("is not balanced after a failed confirmation, until a new plan finds no gain", async () => {
    const cluster = await enabled().startWith(EVEN);
    cluster.rateOf = (topic) => (topic % 3 === 0 ? 3 * MB : MB);
    while (!cluster.balancing.message.includes("uneven")) await cluster.pass(500);
    cluster.rateOf = () => MB;
    await cluster.pass(7000);
    expect(cluster.balancing.state).toBe("measuring");
    await cluster.pass(5000);
    expect([cluster.balancing.state, cluster.assignments]).toEqual(["balanced", EVEN]);
  });

  test("moves nothing for a burst within one window", async () => {
    const cluster = await enabled().startWith(EVEN);
    cluster.rateOf = (topic) => (topic % 3 === 0 ? 100 * MB : MB);
    await cluster.pass(3000);
    cluster.rateOf = () => MB;
    await cluster.pass(3500);
    expect(cluster.balancing.message).toContain("the load is uneven");
    await cluster.pass(PLAN_MS);
    expect(cluster.assignments).toEqual(EVEN);
  });

  test("reports a hot partition, and does not move it", async () => {
    const cluster = await enabled().startWith(EVEN);
    cluster.rateOf = (topic) => (topic === 1 ? 100 * MB : MB);
    await cluster.pass(PLAN_MS);
    expect(cluster.balancing.hotPartitions).toEqual([{ topic: "t1", partition: 0, broker: 2 }]);
    expect(cluster.assignments).toEqual(EVEN);
  });

  test("moves replicas off a disk above 80 %, without a minimum gain", async () => {
    const cluster = await enabled().startWith(UNREPLICATED);
    cluster.usedBytesOf = (broker) => (broker === 1 ? 805 : 100) * MB;
    await cluster.pass(PLAN_MS);
    expect(cluster.rows[0]).toMatchObject({ removing: [1], moveCause: "diskUsage" });
  });

  test("relieves a disk during the cool-down", async () => {
    const cluster = await enabled().startWith(six(() => [1, 2]));
    while (cluster.balancing.state === "measuring") await cluster.pass(500);
    cluster.usedBytesOf = (broker) => (broker === 1 ? 805 : 100) * MB;
    await cluster.pass(9000);
    expect(cluster.rows.map(({ moveCause }) => moveCause)).toContain("diskUsage");
  });

  test("reports a disk that no move can relieve, while it is full", async () => {
    const cluster = await enabled().startWith(EVEN);
    cluster.usedBytesOf = (broker) => (broker === 1 ? 850 : 100) * MB;
    await cluster.pass(PLAN_MS);
    expect(cluster.balancing).toMatchObject({ state: "blocked", message: expect.stringContaining("broker 1,") });
    cluster.usedBytesOf = () => 100 * MB;
    await cluster.pass(6000);
    expect(cluster.balancing.state).toBe("balanced");
  });

  test.each([
    { assignments: UNREPLICATED, causes: [] },
    { assignments: [[1], [1], [2]], causes: ["load"] },
  ])("ignores that the disk which all brokers share is 93 %% full: $causes", async ({ assignments, causes }) => {
    const cluster = Object.assign(enabled(), { isDiskShared: true, usedBytesOf: () => 930 * MB });
    await cluster.startWith(assignments);
    await cluster.pass(PLAN_MS);
    expect(cluster.rows.flatMap(({ moveCause }) => moveCause ?? [])).toEqual(causes);
  });

  test("waits for a full cool-down after a takeover", async () => {
    const cluster = await enabled().startWith(ONE_LEADER);
    await cluster.pass(9000);
    await cluster.controller.stop();
    cluster.controller = cluster.newController();
    await cluster.controller.start();
    for (const broker of cluster.brokers) broker.dial(cluster.controller);
    await cluster.pass(PLAN_MS);
    expect([cluster.balancing.state, cluster.assignments]).toEqual(["measuring", ONE_LEADER]);
    await cluster.pass(5000);
    expect(cluster.balancing.state).toBe("coolingDown");
  });

  const pauses: Record<string, (cluster: LoadedCluster) => unknown> = {
    "the Cluster is paused": ({ controller }) => controller.configureMoves({ ...BALANCING, isPaused: true }),
    "a rolling restart": ({ controller }) => controller.configureMoves({ ...BALANCING, isRolling: true }),
    "broker 3 is down": (cluster) => cluster.broker(3).die(),
    "a drain": (cluster) => cluster.admin({ kind: "drainBroker", broker: brokerId(3), isDraining: true }),
    "a damaged replica": (cluster) => {
      const { topicId, partition } = cluster.row();
      cluster.broker(3).say({ type: "replicaDamage", topicId, partition, ranges: [{ from: 0, to: 1 }] });
    },
    "under-replicated": (cluster) => {
      const leader = cluster.broker(1);
      leader.propose(cluster.row(), [{ broker: 1, brokerEpoch: leader.registered!.brokerEpoch }]);
    },
    "a requested reassignment": (cluster) => {
      const partitions = [{ topic: "t6", partition: 0, replicas: [1, 2].map(brokerId) }];
      return cluster.admin({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: false });
    },
  };

  test.each(Object.keys(pauses))("is paused: %s", async (reason) => {
    const uneven = six(() => [1, 2]);
    const cluster = await enabled().startWith([...uneven, [1, 3]]);
    await pauses[reason]!(cluster);
    await cluster.pass(PLAN_MS);
    expect(cluster.balancing).toMatchObject({ state: "paused", message: expect.stringContaining(reason) });
    expect(cluster.assignments.slice(0, 6)).toEqual(uneven);
  });
});

describe("a preview", () => {
  const ALL = { kind: "planReassignments", topics: null, brokers: null, removedBrokers: [] } as const;

  test("has the moves, bytes and brokers' shares, and changes nothing", async () => {
    const cluster = await new LoadedCluster().startWith([[1], [1], [2]]);
    expect(await cluster.admin(ALL)).toMatchObject({
      moves: [{ from: [1], to: [3], copyBytes: 10 * MB }],
      copyBytes: 10 * MB,
      brokers: [{ before: { replicas: 2, sizeBytes: 20 * MB }, after: { replicas: 1, sizeBytes: 10 * MB } }, {}, {}],
    });
    expect(cluster.assignments).toEqual([[1], [1], [2]]);
  });

  test.each([
    [{}, []],
    [{ topics: ["t1"] }, [{ topic: "t1", to: [3] }]],
    [{ removedBrokers: [2] }, [{ topic: "t2", to: [3] }]],
    [{ topics: ["t0"], brokers: [2] }, [{ topic: "t0", to: [2] }]],
  ])("moves excluded topics only if they are named or drained: %j", async (selection, moves) => {
    const cluster = await enabled({ excludedTopics: ["*"] }).startWith([[1], [1], [2]]);
    expect(await cluster.admin({ ...ALL, ...selection })).toMatchObject({ moves });
  });

  test.each([
    [{ topics: ["x"] }, 'topic "x" does not exist'],
    [{ brokers: [9] }, "broker 9 is not up; live brokers: 1,2,3"],
    [{ removedBrokers: [-1] }, "broker -1 does not exist; brokers: 1,2,3"],
    [{ brokers: [] }, "no broker is left to put replicas on"],
    [{ removedBrokers: [1] }, "t0-0 has 3 replicas, more than the number of available brokers"],
  ])("rejects %j", async (selection, errorMessage) => {
    const cluster = await new LoadedCluster().startWith([[1, 2, 3]]);
    expect(await cluster.admin({ ...ALL, ...selection })).toMatchObject({ kind: "failed", errorMessage });
  });
});

test.each([[[0, -1, 0, 0, 0]], [[0, 1]], [[0, 1, 1, null, 0]]])(
  "the load sample %j closes the session",
  async (sample) => {
    const cluster = await new LoadedCluster().startWith([[1]]);
    const topics = [{ topicId: cluster.row().topicId, partitions: [sample] }];
    cluster.broker(1).say({ type: "loadReport", periodMs: 1, topics });
    await cluster.pass(50);
    expect(cluster.broker(1).isConnected).toBe(false);
  },
);

describe("replicas that share a node", () => {
  const PAIRS = EVEN.map((replicas) => replicas.slice(0, 2));
  const moving = (cluster: LoadedCluster) => cluster.rows.filter(({ adding }) => adding.length > 0);

  /** @param nodes  of brokers 1, 2 and 3. */
  async function schedule(cluster: LoadedCluster, nodes: readonly string[]): Promise<void> {
    const racks = nodes.map((node, at) => ({ broker: brokerId(at + 1), rack: null, node }));
    await cluster.admin({ kind: "setRacks", racks });
    await cluster.pass(8000);
  }

  test("are moved apart although the load is even, and no other partition moves", async () => {
    const cluster = await enabled().startWith(PAIRS);
    await schedule(cluster, ["a", "a", "b"]);
    expect(moving(cluster)).toMatchObject(Array(2).fill({ adding: [3], removing: [2], moveCause: "rebalance" }));
  });

  test("are moved apart during the cool-down, in one plan that its own moves do not pause", async () => {
    const cluster = await enabled().startWith(Array(12).fill([1, 2]));
    while (cluster.balancing.state !== "coolingDown") await cluster.pass(500);
    await schedule(cluster, ["a", "a", "b"]);
    expect(cluster.balancing).toMatchObject({ state: "moving", remainingPartitions: 12 });
  });

  test.each([
    ["balancing is disabled", { isEnabled: false }, PAIRS, ["a", "a", "b"]],
    ["their topic is excluded", { excludedTopics: ["t*"] }, PAIRS, ["a", "a", "b"]],
    ["there is no other node", {}, PAIRS, ["a", "a", "a"]],
    ["the node of the spare broker is unknown", {}, PAIRS, ["a", "a"]],
    ["there is no spare broker", {}, EVEN, ["a", "a", "b"]],
  ])("stay if %s", async (_, options, assignments, nodes) => {
    const cluster = await enabled(options).startWith(assignments);
    await schedule(cluster, nodes);
    expect(cluster.assignments).toEqual(assignments);
  });
});
