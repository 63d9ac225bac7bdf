import { describe, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { OFFSETS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { controllerConfigOf, MIN_ISR_KEY, sizeDefaults } from "#contract/size-defaults.ts";
import { FakeBroker, TestCluster } from "./testing/cluster.ts";

const INTERNAL_TOPICS = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARES_TOPIC];

/** A cluster whose controller is configured as the operator and `tidemark up` configure it. */
class SizedCluster extends TestCluster {
  #own: ConfigMap = {};

  static async of(brokers: number, own: ConfigMap = {}): Promise<SizedCluster> {
    const cluster = new SizedCluster();
    cluster.#own = own;
    await cluster.controller.start();
    await cluster.scaleTo(brokers);
    return cluster;
  }

  async scaleTo(brokers: number): Promise<void> {
    const own = this.#own;
    this.controller.configure(controllerConfigOf({ ...sizeDefaults(own, brokers), ...own }, { own }));
    for (let id = this.brokers.length + 1; id <= brokers; id++) await this.join(new FakeBroker(id));
    await this.catchUp();
  }

  /** New replicas join the ISR. */
  async catchUp(): Promise<void> {
    for (let round = 0; round < 3; round++) {
      await this.pass(1100);
      const { partitions, brokers } = this.metadata.state;
      for (const row of [...partitions.values()].flat().filter(({ adding }) => adding.length > 0)) {
        const isr = row.replicas.map((broker) => ({ broker, brokerEpoch: brokers.get(broker)!.epoch }));
        this.broker(row.leader).propose(row, isr);
      }
    }
  }

  async create(name: string, replicationFactor = -1, config: ConfigMap = {}): Promise<void> {
    const topics = [{ name, partitionCount: 1, replicationFactor, assignments: null, config }];
    await this.admin({ kind: "createTopics", topics, validateOnly: false });
  }

  async setFactor(topic: string, replicationFactor: number): Promise<void> {
    await this.admin({ kind: "setReplicationFactor", topic, replicationFactor });
    await this.catchUp();
  }

  /** Replaces the dynamic config of a topic, or with "" of the cluster. */
  async replaceConfig(name: string, config: ConfigMap): Promise<void> {
    const changes = Object.entries(config).map(([key, value]) => ({ key, operation: "set", value }) as const);
    const resource = { kind: name === "" ? "broker" : "topic", name, changes, replaces: true } as const;
    await this.admin({ kind: "alterConfigs", resources: [resource], validateOnly: false });
  }

  rowsOf(name: string): readonly PartitionRow[] {
    const { partitions, topicIds } = this.metadata.state;
    return partitions.get(topicIds.get(name)!)!;
  }

  /** "replicas/min ISR" of each partition. */
  shapeOf(...names: string[]): string[] {
    return names.flatMap((name) => this.rowsOf(name).map(({ replicas, minIsr }) => `${replicas.length}/${minIsr}`));
  }
}

describe("the default min ISR", () => {
  test("of an existing topic survives growth, a config reset and new partitions; a new topic gets 2", async () => {
    const cluster = await SizedCluster.of(2);
    await cluster.create("old");
    await cluster.scaleTo(3);
    await cluster.replaceConfig("old", {});
    const topics = [{ name: "old", totalCount: 2, assignments: [[brokerId(1), brokerId(3)]] }];
    await cluster.admin({ kind: "createPartitions", topics, validateOnly: false });
    await cluster.create("new", 2);
    expect(cluster.shapeOf("old", "new")).toEqual(["2/1", "2/1", "2/2"]);
  });

  test("rises to 2 with the third replica, and not with the second", async () => {
    const cluster = await SizedCluster.of(3);
    await cluster.create("t", 1);
    await cluster.setFactor("t", 2);
    expect(cluster.shapeOf("t")).toEqual(["2/1"]);
    await cluster.setFactor("t", 3);
    expect(cluster.shapeOf("t")).toEqual(["3/2"]);
  });

  test("survives a scale-down, and falls only with the replication factor", async () => {
    const cluster = await SizedCluster.of(3);
    await cluster.create("two", 2);
    await cluster.create("three");
    await cluster.scaleTo(2);
    expect(cluster.shapeOf("two", "three")).toEqual(["2/2", "3/2"]);
    await cluster.setFactor("three", 2);
    expect(cluster.rowsOf("three")[0]!.minIsr).toBe(1);
  });

  test("is 2 with three replicas during a rejected scale-down, so that the next scale-up changes nothing", async () => {
    const cluster = await SizedCluster.of(3);
    await cluster.create("raised", 1);
    await cluster.scaleTo(2);
    await cluster.setFactor("raised", 3);
    await cluster.create("new", 3);
    expect(cluster.shapeOf("raised", "new")).toEqual(["3/2", "3/2"]);
  });

  test("stays 1 with three replicas if the cluster sets a lower default replication factor", async () => {
    const cluster = await SizedCluster.of(3, { "default.replication.factor": "2" });
    await cluster.create("t", 3);
    await cluster.scaleTo(4);
    expect(cluster.shapeOf("t")).toEqual(["3/1"]);
  });

  test.each(["t", ""])("yields to a setting of %j, and returns when that is unset", async (name) => {
    const cluster = await SizedCluster.of(2);
    await cluster.create("t");
    await cluster.replaceConfig(name, { [MIN_ISR_KEY]: "2" });
    expect(cluster.shapeOf("t")).toEqual(["2/2"]);
    await cluster.replaceConfig(name, {});
    expect(cluster.shapeOf("t")).toEqual(["2/1"]);
  });

  test("yields to a static setting that equals it", async () => {
    const cluster = await SizedCluster.of(3, { [MIN_ISR_KEY]: "2" });
    await cluster.create("t", 1);
    await cluster.setFactor("t", 2);
    expect(cluster.shapeOf("t")).toEqual(["2/2"]);
  });
});

describe("internal topics", () => {
  test("get the replicas and min ISR of a new cluster at each size", async () => {
    const cluster = await SizedCluster.of(1);
    for (const name of INTERNAL_TOPICS) await cluster.create(name);
    await cluster.scaleTo(2);
    expect(cluster.shapeOf(...INTERNAL_TOPICS)).toEqual(["2/1", "2/1", "2/1"]);
    await cluster.scaleTo(3);
    expect(cluster.shapeOf(...INTERNAL_TOPICS)).toEqual(["3/2", "3/2", "3/2"]);
  });

  test("keep a configured replication factor and min ISR", async () => {
    const own = { "transaction.state.log.replication.factor": "1", "share.coordinator.state.topic.min.isr": "1" };
    const cluster = await SizedCluster.of(1, own);
    for (const name of INTERNAL_TOPICS) await cluster.create(name);
    await cluster.scaleTo(3);
    expect(cluster.shapeOf(...INTERNAL_TOPICS)).toEqual(["3/2", "1/1", "3/1"]);
  });

  test("keep a topic-level min ISR of 1 that is set while replicas are added, also at the next growth", async () => {
    const cluster = await SizedCluster.of(2);
    await cluster.create(TRANSACTIONS_TOPIC);
    cluster.controller.configure(sizeDefaults({}, 3));
    await cluster.join(new FakeBroker(3));
    await cluster.replaceConfig(TRANSACTIONS_TOPIC, { [MIN_ISR_KEY]: "1" });
    await cluster.catchUp();
    expect(cluster.shapeOf(TRANSACTIONS_TOPIC)).toEqual(["3/1"]);
    cluster.controller.configure({ ...sizeDefaults({}, 4), "transaction.state.log.replication.factor": "4" });
    await cluster.join(new FakeBroker(4));
    await cluster.catchUp();
    expect(cluster.shapeOf(TRANSACTIONS_TOPIC)).toEqual(["4/1"]);
  });

  test("are created for the current size when a broker requests the former defaults", async () => {
    const cluster = await SizedCluster.of(3);
    await cluster.create(TRANSACTIONS_TOPIC, 1, { [MIN_ISR_KEY]: "1" });
    expect(cluster.shapeOf(TRANSACTIONS_TOPIC)).toEqual(["3/2"]);
  });

  test("are not created for the size of a rejected scale-down, but for that of a running one", async () => {
    const cluster = await SizedCluster.of(3);
    await cluster.scaleTo(2);
    await cluster.create(OFFSETS_TOPIC, 3);
    expect(cluster.shapeOf(OFFSETS_TOPIC)).toEqual(["3/2"]);
    await cluster.setFactor(OFFSETS_TOPIC, 2);
    await cluster.admin({ kind: "drainBroker", broker: brokerId(3), isDraining: true });
    await cluster.create(TRANSACTIONS_TOPIC, 3, { [MIN_ISR_KEY]: "2" });
    expect(cluster.shapeOf(TRANSACTIONS_TOPIC)).toEqual(["2/1"]);
  });

  test("keep a replication factor that was lowered for a scale-down", async () => {
    const cluster = await SizedCluster.of(3);
    await cluster.create(OFFSETS_TOPIC);
    await cluster.setFactor(OFFSETS_TOPIC, 2);
    await cluster.scaleTo(2);
    expect(cluster.rowsOf(OFFSETS_TOPIC)[0]).toMatchObject({ adding: [], minIsr: 1 });
  });
});
