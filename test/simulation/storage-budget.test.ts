import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { partitionIndex } from "#base/ids.ts";
import type { AdminRequest } from "#contract/admin-calls.ts";
import type { TenantStorage } from "#contract/tenant-storage.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { SeededRandom } from "../harness/random.ts";
import { DrivenCluster } from "./backup/driven-cluster.ts";
import { retried } from "./backup/restored-reads.ts";
import { Routes } from "./clients/routes.ts";
import { Facts } from "./oracle/facts.ts";
import { MetadataOracle } from "./oracle/metadata-oracle.ts";
import { SimulatedCluster } from "./world/cluster.ts";
import { SimulatedNetwork } from "./world/network.ts";
import { Scheduler } from "./world/scheduler.ts";

const MIB = 1024 * 1024;
const BUDGET_BYTES = 8 * MIB;
const { NONE, KAFKA_STORAGE_ERROR } = kafkaErrors;

/** The real controller and two real brokers. Namespaces team and other each have a budget, and a topic on both. */
class BudgetRun extends DrivenCluster {
  constructor() {
    const random = new SeededRandom(1, "budget");
    const scheduler = new Scheduler(random.split("scheduler"));
    const oracle = new MetadataOracle(new Facts(() => scheduler.nowUs / 1000), () => scheduler.nowUs);
    const network = new SimulatedNetwork(scheduler, random.split("network"));
    const plan = { brokerCount: 2, machineOf: [0, 1], config: {} };
    super(new SimulatedCluster({ scheduler, network, oracle, random: random.split("cluster") }, plan), random);
    this.cluster.startController(0);
    const limits = [{ maxStorageBytes: BUDGET_BYTES }];
    this.#life.controller.configureTenancy({ namespace: "kafka", adoption: [], creation: [], limits });
    for (const slot of this.cluster.brokers) this.cluster.startBroker(slot);
    this.untilInSync();
    for (const namespace of ["team", "other"]) {
      const topic = { name: `${namespace}.t`, partitionCount: 1, replicationFactor: 2, assignments: null, config: {} };
      this.admin({ kind: "createTopics", topics: [topic], validateOnly: false, requester: { namespace } });
    }
  }

  get #life() {
    return this.cluster.activeController.life!;
  }

  get team(): TenantStorage {
    return this.#life.controller.view().tenantStorage().get("team")!;
  }

  admin(request: AdminRequest): void {
    let isDone = false;
    this.#life.process.clock.soon(() => void this.#life.controller.admin(request).then(() => (isDone = true)));
    this.until(() => (isDone ? null : "the controller does not respond"));
  }

  wait(durationMs: number): void {
    const untilMs = this.nowMs + durationMs;
    this.until(() => (this.nowMs < untilMs ? "time does not pass" : null));
  }

  /** Writes a quarter of a MiB. @returns `NONE` or `KAFKA_STORAGE_ERROR`. */
  write(name: string): number {
    return this.withClient({ topics: [name], state: () => `${name} has no leader` }, (client) => {
      const routes = new Routes(client);
      const place = { kind: "leader", topic: name, partition: partitionIndex(0) } as const;
      const records = buildBatch([{ value: "v".repeat(MIB / 4 - 1000), timestamp: client.process.clock.now() }]);
      const topicData = [{ name, partitionData: [{ index: 0, records }] }];
      const body = { transactionalId: null, acks: -1, timeoutMs: 1500, topicData };
      return retried(client, async () => {
        const response = await (await routes.to(place))?.ask(produce, 11, body as never);
        const errorCode = response?.responses[0]?.partitionResponses[0]?.errorCode;
        if (errorCode === NONE || errorCode === KAFKA_STORAGE_ERROR) return errorCode;
        routes.forget(place);
        return null;
      });
    });
  }
}

/** The scheduler drains promise callbacks itself, which it cannot do from within one. */
const outsidePromises = (work: () => void): Promise<void> =>
  new Promise((resolve) => setImmediate(() => resolve(Promise.try(work))));

test.each([
  ["retention.bytes", MIB, { least: 2 * MIB, most: 4 * MIB }],
  ["retention.ms", 1000, { least: 0, most: 0 }],
])("a tenant exceeds its budget, loses nothing, and recovers by lowering %s", (key, value, leftBytes) =>
  outsidePromises(() => {
    const run = new BudgetRun();
    for (let count = 0; count < 17; count++) expect(run.write("team.t")).toBe(NONE);
    run.wait(30_000);
    expect([run.team.verdict, run.team.usedBytes! > BUDGET_BYTES]).toEqual(["exceeded", true]);
    expect([run.write("team.t"), run.write("other.t")]).toEqual([KAFKA_STORAGE_ERROR, NONE]);
    const changes = [{ key, operation: "set", value: String(value) }] as const;
    run.admin({ kind: "alterConfigs", resources: [{ kind: "topic", name: "team.t", changes }], validateOnly: false });
    run.wait(4000);
    expect(run.team.verdict).toBe("ok");
    expect(run.team.usedBytes).toBeGreaterThanOrEqual(leftBytes.least);
    expect(run.team.usedBytes).toBeLessThanOrEqual(leftBytes.most);
    expect(run.write("team.t")).toBe(NONE);
  }),
);
