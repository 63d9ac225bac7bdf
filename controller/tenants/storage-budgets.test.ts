import { describe, expect, test } from "@jest/globals";
import { brokerId, type TopicId } from "#base/ids.ts";
import type { LoadReport } from "#contract/load.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import { type State, topicByName } from "../machine/state.ts";
import { FakeBroker, TestCluster } from "../testing/cluster.ts";

const MIB = 1024 * 1024;
/** Longer than the hold of a verdict, and than the interval of the load queries. */
const SETTLE_MS = 12_000;

/** Only namespace team has a budget. */
const tenancyWith = (budgetMib: number | null): Tenancy => ({
  namespace: "kafka",
  adoption: [],
  creation: [],
  limits: [
    { topicPrefixes: ["*"] },
    ...(budgetMib === null ? [] : [{ namespaces: ["team"], maxStorageBytes: budgetMib * MIB }]),
  ],
});

const ownerIn = (namespace: string) => ({ namespace, name: "t", uid: namespace, deletionPolicy: "Retain" }) as const;

/** Three brokers. Each topic has one partition, and team's budget is 1000 MiB. */
class TenantCluster extends TestCluster {
  /** By topic. A leader does not report a topic that is missing here. */
  readonly sizesMib = new Map<string, number>();
  queryCount = 0;

  constructor() {
    super({ tenancy: tenancyWith(1000) });
  }

  get state(): State {
    return this.metadata.state;
  }

  async begin(): Promise<this> {
    await this.controller.start();
    for (const id of [1, 2, 3]) {
      const broker = new FakeBroker(id);
      const idle = broker.load();
      broker.load = (): LoadReport => ({ ...idle, periodMs: 1000, topics: this.#samplesOf(id) });
      await this.join(broker);
    }
    await this.create("a", "team", [1, 2]);
    await this.create("b", "team", [2]);
    await this.create("other", "other", [3]);
    return this;
  }

  async create(name: string, namespace: string, replicas: number[]): Promise<void> {
    const assignments = [replicas.map(brokerId)];
    const topic = { name, partitionCount: -1, replicationFactor: -1, assignments, config: {} };
    await this.admin({ kind: "createTopics", topics: [{ ...topic, owner: ownerIn(namespace) }], validateOnly: false });
  }

  topic(name: string): TopicRow {
    return topicByName(this.state, name)!;
  }

  verdicts(...names: string[]): (string | undefined)[] {
    return names.map((name) => this.topic(name).budget?.verdict);
  }

  /** Half of team's bytes are in the two replicas of a. @returns the verdict of a. */
  async use(usedMib: number): Promise<string | undefined> {
    this.sizesMib.set("a", usedMib / 4).set("b", usedMib / 2);
    await this.pass(SETTLE_MS);
    return this.verdicts("a")[0];
  }

  async failOver(): Promise<void> {
    await this.controller.stop();
    this.controller = this.newController();
    await this.controller.start();
    for (const broker of this.brokers) broker.dial(this.controller);
    await this.pass(SETTLE_MS);
  }

  #samplesOf(broker: number): LoadReport["topics"] {
    this.queryCount++;
    const isLed = (topicId: TopicId): boolean => this.state.partitions.get(topicId)![0]!.leader === broker;
    return [...this.state.topics.values()]
      .filter(({ topicId, name }) => isLed(topicId) && this.sizesMib.has(name))
      .map(({ topicId, name }) => ({ topicId, partitions: [[0, this.sizesMib.get(name)! * MIB, 0, 300, 200]] }));
  }
}

async function exceeded(): Promise<TenantCluster> {
  const cluster = await new TenantCluster().begin();
  expect(await cluster.use(1010)).toBe("exceeded");
  return cluster;
}

describe("a tenant's storage", () => {
  test("is the size of its partitions times their replicas, and unknown until all are reported", async () => {
    const cluster = await new TenantCluster().begin();
    await cluster.create("own", "kafka", [1]);
    await cluster.use(400);
    const storage = cluster.controller.view().tenantStorage();
    expect(Object.fromEntries(storage)).toEqual({
      team: {
        usedBytes: 400 * MIB,
        bytesInPerSecond: expect.any(Number),
        bytesOutPerSecond: expect.any(Number),
        verdict: "ok",
      },
      other: { usedBytes: null, bytesInPerSecond: 0, bytesOutPerSecond: 0, verdict: "ok" },
    });
    expect(storage.get("team")!.bytesInPerSecond / storage.get("team")!.bytesOutPerSecond).toBeCloseTo(1.5, 1);
  });

  test("does not include the copies of a reassignment", async () => {
    const cluster = await new TenantCluster().begin();
    const partitions = [{ topic: "b", partition: 0, replicas: [brokerId(3)] }];
    await cluster.admin({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: false });
    await cluster.use(900);
    expect(cluster.state.partitions.get(cluster.topic("b").topicId)![0]!.replicas).toHaveLength(2);
    expect(cluster.controller.view().tenantStorage().get("team")).toMatchObject({ usedBytes: 900 * MIB });
  });

  test("is queried more often near the budget", async () => {
    const cluster = await new TenantCluster().begin();
    const queriesAt = async (usedMib: number): Promise<number> => {
      await cluster.use(usedMib);
      cluster.queryCount = 0;
      await cluster.pass(SETTLE_MS);
      return cluster.queryCount;
    };
    expect((await queriesAt(840)) / (await queriesAt(760))).toBeGreaterThan(3);
  });
});

describe("the verdict", () => {
  test("throttles near the budget, rejects above it, and ends well below where it began", async () => {
    const cluster = await new TenantCluster().begin();
    const verdicts = [];
    for (const usedMib of [940, 960, 920, 1000, 1004, 960, 940, 880]) verdicts.push(await cluster.use(usedMib));
    expect(verdicts.join(" ")).toBe("ok throttled throttled throttled exceeded exceeded throttled ok");
  });

  test("applies to all topics of the tenant and no others, and is stored once", async () => {
    const cluster = await exceeded();
    const { sequence } = cluster.state.version;
    await cluster.use(1200);
    expect([cluster.verdicts("a", "b", "other"), cluster.state.version.sequence]).toEqual([
      ["exceeded", "exceeded", undefined],
      sequence,
    ]);
  });

  test("changes at most twice in ten seconds while the size jumps", async () => {
    const cluster = await exceeded();
    const { sequence } = cluster.state.version;
    for (let step = 0; step < 6; step++) {
      cluster.sizesMib.set("b", step % 2 === 0 ? 0 : 2000);
      await cluster.pass(1600);
    }
    expect(cluster.state.version.sequence - sequence).toBe(2);
  });

  test("stands after a failover until every partition is reported", async () => {
    const cluster = await exceeded();
    cluster.sizesMib.clear();
    await cluster.failOver();
    expect(cluster.verdicts("a", "b")).toEqual(["exceeded", "exceeded"]);
    cluster.sizesMib.set("a", 0);
    await cluster.pass(SETTLE_MS);
    const team = cluster.controller.view().tenantStorage().get("team");
    expect(team).toMatchObject({ usedBytes: null, verdict: "exceeded" });
    expect(await cluster.use(0)).toBe("ok");
  });

  test("becomes stricter once the reported partitions alone exceed the budget", async () => {
    const cluster = await new TenantCluster().begin();
    cluster.sizesMib.set("b", 1001);
    await cluster.pass(SETTLE_MS);
    expect(cluster.verdicts("a", "b")).toEqual(["exceeded", "exceeded"]);
  });

  test("applies to a new or adopted topic at once, and not to one that another namespace adopts", async () => {
    const cluster = await exceeded();
    await cluster.create("c", "team", [1]);
    const topics = [
      { topicId: cluster.topic("other").topicId, owner: ownerIn("team") },
      { topicId: cluster.topic("b").topicId, owner: ownerIn("other") },
    ];
    await cluster.admin({ kind: "ownTopics", topics });
    expect(cluster.verdicts("c", "other", "b")).toEqual(["exceeded", "exceeded", undefined]);
  });

  test("ends when the tenant deletes a topic", async () => {
    const cluster = await exceeded();
    await cluster.admin({ kind: "deleteTopics", topics: [{ name: "b", topicId: null }] });
    await cluster.pass(SETTLE_MS);
    expect(cluster.verdicts("a")).toEqual(["ok"]);
  });

  test.each([tenancyWith(null), null])("lapses with the budget, also without reports", async (tenancy) => {
    const cluster = await exceeded();
    cluster.sizesMib.clear();
    await cluster.failOver();
    cluster.controller.configureTenancy(tenancy);
    await cluster.pass(2000);
    expect([cluster.topic("a").budget, cluster.topic("b").budget]).toEqual([undefined, undefined]);
  });
});
