import { describe, expect, test } from "@jest/globals";
import { brokerId, type Incarnation, offset } from "#base/ids.ts";
import type { Registration } from "#contract/control.ts";
import { DEFAULT_BALANCING, DEFAULT_MOVE_OPTIONS } from "#contract/balancing.ts";
import type { ReplicaDamage } from "#contract/damage.ts";
import { type HealingStatus, REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { clusterGuard } from "../machine/healing-guards.ts";
import { targetOf } from "../machine/reassignment.ts";
import { FakeBroker, TestCluster } from "../testing/cluster.ts";
import { LoadedCluster, MB } from "../testing/loaded-cluster.ts";

const AFTER_MS = 5000;
const DUE_MS = AFTER_MS + 1500;
const config = { [REASSIGN_AFTER_KEY]: String(AFTER_MS) };
const times = (length: number, replicas: number[]): number[][] => Array.from({ length }, () => replicas);

class HealingCluster extends TestCluster {
  get healing(): HealingStatus {
    return this.controller.status().healing!;
  }

  get reasons(): string[] {
    return this.healing.blocked.map(({ reason }) => reason);
  }

  get causes(): string[] {
    return this.broker(2).events.map(({ cause, brokers }) => `${cause} ${brokers.join()}`);
  }

  async lose(ids: number[], forMs = DUE_MS): Promise<void> {
    for (const id of ids) {
      this.broker(id).die();
      await this.pass(100);
    }
    await this.pass(forMs);
  }

  override async start(count: number): Promise<void> {
    await super.start(0);
    for (let id = 1; id <= count; id++) await this.restart(id);
  }

  async restart(id: number, different: Partial<Registration> = {}): Promise<void> {
    const incarnation = `${id}-${this.brokers.length}` as Incarnation;
    await this.join(new FakeBroker(id, { incarnation, ...different }));
  }

  async catchUp(id: number, partition = 0): Promise<void> {
    const row = this.row(partition);
    const isr = [...row.isr, id].map((broker) => ({
      broker,
      brokerEpoch: this.broker(broker).registered!.brokerEpoch,
    }));
    this.broker(row.leader).propose(row, isr);
    await this.pass(900);
    // One sync precedes the removal of a replica, and another the deletion of its data.
    for (let count = 0; count < 2; count++) {
      const { topicId, leader, leaderEpoch, partitionEpoch: syncedEpoch } = this.row(partition);
      const partitions = [{ topicId, partition: row.partition, leaderEpoch, missing: [], syncedEpoch }];
      this.broker(leader).say({ type: "copyProgress", partitions });
      await this.pass(50);
    }
  }

  async comeBack(id: number): Promise<void> {
    await this.restart(id);
    const { topicId, partition, leaderEpoch } = this.row();
    this.broker(id).say({ type: "replicaRemoved", topicId, partition, leaderEpoch });
    await this.pass(DUE_MS);
  }

  async failOver(): Promise<void> {
    await this.controller.stop();
    this.controller = this.newController();
    await this.controller.start();
    for (const broker of this.brokers) if (broker.process === "answers") broker.dial(this.controller);
    await this.pass(100);
  }

  async reassign(replicas: number[], partition = 0): Promise<void> {
    const partitions = [{ topic: "t", partition, replicas: replicas.map(brokerId) }];
    await this.admin({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: true });
  }

  async setWait(value: string): Promise<void> {
    const changes = [{ key: REASSIGN_AFTER_KEY, operation: "set", value }] as const;
    await this.admin({ kind: "alterConfigs", resources: [{ kind: "broker", name: "", changes }], validateOnly: false });
  }

  fillDisk(id: number): void {
    const broker = this.broker(id);
    const { brokerEpoch } = broker.registered!;
    broker.heartbeat = () => broker.say({ type: "heartbeat", brokerEpoch, applied: null, diskShortage: "refused" });
  }

  /** One letter for each broker. */
  async locate(domain: "rack" | "node", names: string): Promise<void> {
    const racks = [...names].map((name, index) => ({ broker: brokerId(index + 1), rack: null, [domain]: name }));
    await this.admin({ kind: "setRacks", racks });
  }
}

async function started(count: number, assignments = [[1, 2, 3]], onChange = (): void => {}): Promise<HealingCluster> {
  const cluster = new HealingCluster({ config, onChange });
  await cluster.start(count);
  await cluster.createTopic("t", assignments, { "min.insync.replicas": "2" });
  return cluster;
}

describe("the replicas of a broker that is down", () => {
  test("are re-created after the wait, and move back under a later controller", async () => {
    const cluster = await started(4);
    await cluster.lose([1], AFTER_MS - 500);
    expect(cluster.healing).toMatchObject({ brokers: [{ broker: 1, replicas: 1 }], movingPartitions: 0 });
    await cluster.pass(1500);
    expect(cluster.row()).toMatchObject({ replicas: [4, 2, 3, 1], removed: [], minIsr: 2, moveCause: "healing" });
    await cluster.catchUp(4);
    expect(cluster.row()).toMatchObject({ replicas: [4, 2, 3], removed: [1] });
    expect(cluster.healing).toMatchObject({ brokers: [], returning: [{ broker: 1, replicas: 1 }] });
    await cluster.failOver();
    await cluster.comeBack(1);
    await cluster.catchUp(1);
    expect(cluster.row().replicas).toEqual([1, 2, 3]);
    expect(cluster.row()).not.toHaveProperty("substitutes");
    expect(cluster.row()).not.toHaveProperty("moveCause");
    expect(cluster.causes).toEqual(expect.arrayContaining(["healing 1", "replicas-returned 1"]));
  });

  test("are re-created in time although the broker restarts again and again, unless they catch up", async () => {
    const cluster = await started(4, times(2, [2, 3, 1]));
    for (let count = 0; count < 3; count++) {
      await cluster.lose([1], 1000);
      await cluster.restart(1);
      await cluster.catchUp(1, 1);
    }
    expect([cluster.row(0).adding, cluster.row(1).adding]).toEqual([[4], []]);
  });

  test("are reported as blocked while no available replica can repair the leader's damaged records", async () => {
    const cluster = await started(4);
    await cluster.lose([1]);
    const { topicId, partition } = cluster.row();
    const ranges = [{ from: offset(5), to: offset(6) }];
    const reasonsAfter = async (damage: ReplicaDamage): Promise<string[]> => {
      for (const id of [2, 3]) cluster.broker(id).say({ type: "replicaDamage", topicId, partition, ...damage });
      await cluster.pass(1500);
      return cluster.reasons;
    };
    expect(await reasonsAfter({ ranges })).toEqual([]);
    expect(await reasonsAfter({ ranges, unavailable: ranges })).toEqual(["RecordsDamaged"]);
    expect(await reasonsAfter({ ranges: [] })).toEqual([]);
  });

  test.each([OFFSETS_TOPIC, TRANSACTIONS_TOPIC])("are re-created for the internal topic %s", async (name) => {
    const cluster = new HealingCluster({ config });
    await cluster.start(4);
    await cluster.createTopic(name, [[1, 2, 3]]);
    await cluster.lose([1]);
    expect(cluster.healing.movingPartitions).toBeGreaterThan(0);
  });

  test("wait in full under a new controller", async () => {
    const cluster = await started(4);
    await cluster.lose([1], 1000);
    await cluster.failOver();
    await cluster.pass(AFTER_MS - 500);
    expect(cluster.row().adding).toEqual([]);
    await cluster.pass(1500);
    expect(cluster.row().adding).toEqual([4]);
  });

  test("stay in their position if they are in sync before their substitutes", async () => {
    const cluster = await started(4);
    await cluster.lose([1]);
    await cluster.restart(1);
    await cluster.failOver();
    await cluster.pass(2000);
    expect(cluster.row().adding).toEqual([4]);
    await cluster.catchUp(1);
    expect(cluster.row()).toMatchObject({ replicas: [1, 2, 3], removed: [4] });
    expect(cluster.causes).toContain("healing-cancelled 1");
  });

  test("move ten at a time, the most endangered first, beside administrators' reassignments", async () => {
    const cluster = await started(5, [...times(10, [2, 3, 5]), ...times(11, [1, 2, 3])]);
    for (let partition = 0; partition < 10; partition++) await cluster.reassign([2, 3, 4], partition);
    await cluster.createTopic("endangered", [[1, 2]]);
    await cluster.lose([1]);
    expect(cluster.healing).toMatchObject({ movingPartitions: 10, queuedPartitions: 2 });
    expect(cluster.row().moveCause).toBe("healing");
  });

  test("do not move back after an administrator has assigned the partition", async () => {
    const cluster = await started(4);
    await cluster.lose([1]);
    await cluster.catchUp(4);
    await cluster.reassign([4, 2, 3]);
    await cluster.comeBack(1);
    expect(cluster.row().replicas).toEqual([4, 2, 3]);
  });

  test("use fewer racks until a broker of another rack is available", async () => {
    const cluster = await started(4);
    await cluster.locate("rack", "abcc");
    await cluster.lose([1]);
    await cluster.catchUp(4);
    await cluster.failOver();
    await cluster.join(new FakeBroker(5, { rack: "a" }));
    await cluster.pass(2000);
    expect(targetOf(cluster.row())).toEqual([5, 2, 3]);
  });
});

describe("when the target broker of a move goes down", () => {
  test.each(["healing", "drain"])("%s chooses another broker", async (cause) => {
    const cluster = await started(5, [
      [2, 3, 1],
      [2, 4, 5],
    ]);
    if (cause === "drain") await cluster.admin({ kind: "drainBroker", broker: brokerId(1), isDraining: true });
    await cluster.lose(cause === "drain" ? [] : [1]);
    const first = cluster.row().adding[0]!;
    await cluster.lose([first]);
    expect(cluster.row()).toMatchObject({ adding: [first === 4 ? 5 : 4], removing: [1], moveCause: cause });
    expect(cluster.causes).toContain(`move-target-down ${first}`);
  });

  test("a broker whose replica of one partition lags still receives other partitions", async () => {
    const cluster = await started(4, [
      [2, 3, 1],
      [2, 3, 4],
    ]);
    await cluster.lose([1]);
    await cluster.restart(1);
    await cluster.lose([4]);
    expect([targetOf(cluster.row(0)), targetOf(cluster.row(1))]).toEqual([
      [2, 3, 4],
      [2, 3, 1],
    ]);
  });

  test("healing also leaves a target whose disk is full", async () => {
    const cluster = await started(5);
    await cluster.lose([1]);
    const first = cluster.row().adding[0]!;
    cluster.fillDisk(first);
    await cluster.pass(1500);
    expect(cluster.row().adding).toEqual([first === 4 ? 5 : 4]);
  });

  test("a return is cancelled, and is repeated when the broker is back", async () => {
    const cluster = await started(4);
    await cluster.lose([1]);
    await cluster.catchUp(4);
    await cluster.comeBack(1);
    await cluster.lose([1]);
    expect(cluster.row().replicas).toEqual([4, 2, 3]);
    await cluster.comeBack(1);
    expect(targetOf(cluster.row())).toEqual([1, 2, 3]);
  });
});

describe("healing does not start, and reports", () => {
  const balancing = { ...DEFAULT_BALANCING, excludedTopics: ["t*"] };
  test.each<[string, number[], (cluster: HealingCluster) => unknown]>([
    ["Disabled", [1, 2, 3], (cluster) => cluster.setWait("-1")],
    ["Paused", [1, 2, 3], ({ controller }) => controller.configureMoves({ ...DEFAULT_MOVE_OPTIONS, isPaused: true })],
    ["TopicExcluded", [1, 2, 3], ({ controller }) => controller.configureMoves({ ...DEFAULT_MOVE_OPTIONS, balancing })],
    ["TooManyBrokersDown", [1, 2, 3], (cluster) => cluster.lose([3], 0)],
    ["NoLeader", [1], () => {}],
    ["NoSpareBroker", [1, 2, 3, 4], () => {}],
    ["NoDiskSpace", [1, 2, 3], (cluster) => cluster.fillDisk(4)],
    ["NoSpareNode", [1, 2, 3], (cluster) => cluster.locate("node", "abcc")],
    ["ReassignmentInProgress", [1, 2], (cluster) => cluster.reassign([1, 3])],
  ])("%s", async (reason, replicas, prepare) => {
    const cluster = new HealingCluster({ config });
    await cluster.start(4);
    await cluster.createTopic("other", [[2, 3, 4]]);
    await cluster.createTopic("t", [replicas]);
    await prepare(cluster);
    await cluster.lose([1]);
    expect([cluster.reasons, cluster.healing.movingPartitions]).toEqual([[reason], 0]);
  });

  test("TooManyBrokersDown, without counting a live broker that is losing all its replicas", async () => {
    const cluster = await started(5, [[5]]);
    await cluster.reassign([4]);
    await cluster.createTopic("other", [[1, 2, 3, 4]]);
    await cluster.lose([1, 2]);
    expect([cluster.reasons, cluster.healing.movingPartitions]).toEqual([["TooManyBrokersDown"], 0]);
  });

  test("PartitionLimit", async () => {
    const cluster = await started(3);
    await cluster.restart(4, { heapLimitBytes: 48 * 2 ** 20 });
    await cluster.lose([1]);
    expect([cluster.reasons, cluster.row().adding]).toEqual([["PartitionLimit"], []]);
  });

  test("NoDiskSpace for the copies that would together fill a disk beyond 90 %", async () => {
    const cluster = Object.assign(new LoadedCluster({ config }), { usedBytesOf: () => 885 * MB });
    await cluster.startWith([...times(2, [2, 1]), [3]]);
    cluster.broker(1).die();
    await cluster.pass(2 * DUE_MS);
    const blocked = [{ reason: "NoDiskSpace", partitions: 1 }];
    expect(cluster.controller.status().healing).toMatchObject({ movingPartitions: 1, blocked });
  });

  test("NoSpareBroker until the spare broker has reported its disk usage", async () => {
    const cluster = await new LoadedCluster({ config }).startWith([[2, 1, 3]]);
    await cluster.join(
      Object.assign(new FakeBroker(4), { load: () => ({ type: "loadReport", periodMs: 0, topics: [] }) }),
    );
    cluster.broker(1).die();
    await cluster.pass(2 * DUE_MS);
    const blocked = [{ reason: "NoSpareBroker" }];
    expect(cluster.controller.status().healing).toMatchObject({ movingPartitions: 0, blocked });
  });

  test("a restore", async () => {
    const { state } = (await started(4)).metadata;
    expect(clusterGuard({ ...state, restore: { phase: "awaitingBrokers" } })).toBe("RestoreInProgress");
  });

  test("a new obstacle to its host, and starts once the obstacle is gone", async () => {
    let changes = 0;
    const cluster = await started(3, [[1, 2, 3]], () => changes++);
    await cluster.lose([1], 2000);
    changes = 0;
    await cluster.pass(2 * DUE_MS);
    expect([cluster.reasons, changes]).toEqual([["NoSpareBroker"], 1]);
    await cluster.join(new FakeBroker(4));
    await cluster.pass(1000);
    expect(cluster.healing).toMatchObject({ blocked: [], movingPartitions: 1 });
  });

  test("NotOptedIn in a cluster of an earlier release, until the key is set", async () => {
    const cluster = new HealingCluster();
    await cluster.start(4);
    await cluster.createTopic("t", [[1, 2, 3]]);
    await cluster.failOver();
    expect(cluster.healing.afterMs).toBe(600_000);
    Reflect.deleteProperty(cluster.metadata.state.history, "healsByDefault");
    await cluster.failOver();
    await cluster.lose([1]);
    expect([cluster.healing.afterMs, cluster.reasons]).toEqual([null, ["NotOptedIn"]]);
    await cluster.setWait(String(AFTER_MS));
    await cluster.pass(1000);
    expect(cluster.row().adding).toEqual([4]);
  });
});
