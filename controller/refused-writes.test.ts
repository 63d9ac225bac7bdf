import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { brokerId } from "#base/ids.ts";
import type { AdminRequest } from "#contract/admin-calls.ts";
import type { StoreWrite } from "./store/metadata-store.ts";
import { TestCluster } from "./testing/cluster.ts";

const creating = (name: string): AdminRequest => {
  const topic = { name, partitionCount: 1, replicationFactor: 3, assignments: null, config: {} };
  return { kind: "createTopics", topics: [topic], validateOnly: false };
};

const names = ({ changes }: StoreWrite): string[] =>
  changes.flatMap((change) => (change.kind === "topic" ? [change.row.name] : []));

describe("a write that the store refuses for good", () => {
  test("is refused to whoever asked for it, and to nobody else", async () => {
    const cluster = new TestCluster();
    await cluster.start(3);
    cluster.metadata.refuses = (write) => (names(write).includes("bad") ? "exceeded quota" : null);
    const asked = ["a", "b", "bad", "c", "d"].map((name) => cluster.admin(creating(name)));
    await cluster.pass(1000);
    const answers = await Promise.all(asked);
    expect(answers[2]).toMatchObject({
      kind: "failed",
      errorCode: kafkaErrors.POLICY_VIOLATION,
      errorMessage: expect.stringContaining("exceeded quota"),
    });
    expect([...cluster.metadata.state.topics.values()].map(({ name }) => name)).toEqual(["a", "b", "c", "d"]);
    expect(cluster.controller.status().condition).toBe("active");
  });

  test("keeps no leader from being elected", async () => {
    const cluster = new TestCluster();
    await cluster.start(3);
    await cluster.createTopic("t", [[1, 2, 3]]);
    cluster.metadata.refuses = (write) => (names(write).length > 0 ? "too large" : null);
    void cluster.admin(creating("bad"));
    cluster.broker(1).die();
    await cluster.pass(1000);
    expect([...cluster.metadata.state.partitions.values()][0]?.[0]?.leader).toBe(brokerId(2));
  });

  test("is tried again when it must happen, and the condition says why it has not", async () => {
    const cluster = new TestCluster();
    await cluster.start(3);
    await cluster.createTopic("t", [[1, 2, 3]]);
    let refused = 0;
    cluster.metadata.refuses = () => (++refused > 0 ? "forbidden" : null);
    cluster.broker(1).die();
    await cluster.pass(60_000);
    expect(cluster.controller.status()).toMatchObject({ condition: "storeUnreachable", reason: "forbidden" });
    expect(refused).toBeLessThan(100);
    const heartbeat = () => cluster.broker(2).received.findLast(({ type }) => type === "controllerHeartbeat");
    expect(heartbeat()).toHaveProperty("cannotCommit", true);
    cluster.metadata.refuses = () => null;
    await cluster.pass(15_000);
    expect([...cluster.metadata.state.partitions.values()][0]?.[0]?.leader).toBe(brokerId(2));
    expect(cluster.controller.status()).toMatchObject({ condition: "active", reason: null });
    expect(heartbeat()).not.toHaveProperty("cannotCommit");
  });
});

test("heartbeats tell the brokers while a write to the store hangs", async () => {
  let delayMs = 0;
  const cluster = new TestCluster({ faults: { next: () => ({ kind: "none", delayMs }) } });
  await cluster.start(3);
  const heartbeat = () => cluster.broker(2).received.findLast(({ type }) => type === "controllerHeartbeat");
  delayMs = 10_000;
  cluster.broker(1).die();
  await cluster.pass(3000);
  expect(heartbeat()).toHaveProperty("cannotCommit", true);
  delayMs = 0;
  await cluster.pass(10_000);
  expect(heartbeat()).not.toHaveProperty("cannotCommit");
});

describe("changes of quotas", () => {
  const limiting = (user: string): AdminRequest => {
    const changes = [{ entity: { user }, values: { request_percentage: 1 } }];
    return { kind: "alterQuotas", changes, validateOnly: false };
  };

  test("that are asked for at the same time all reach the brokers", async () => {
    const cluster = new TestCluster();
    await cluster.start(1);
    await Promise.all(["alice", "bob"].map((user) => cluster.admin(limiting(user))));
    await cluster.pass(50);
    const told = cluster.broker(1).received.flatMap((one) => (one.type === "delta" ? (one.rows.quotas ?? []) : []));
    expect([told.map(({ entity }) => entity.user), cluster.ends]).toEqual([["alice", "bob"], []]);
  });

  test("that the store refuses are answered with its reason", async () => {
    const cluster = new TestCluster();
    await cluster.start(1);
    cluster.metadata.refuses = () => "pod x is older";
    const errorMessage = expect.stringContaining("pod x is older");
    expect(await cluster.admin(limiting("alice"))).toMatchObject({ kind: "failed", errorMessage });
  });
});

test("a request that needs two commits fails if the store fails at the second", async () => {
  const cluster = new TestCluster();
  await cluster.start(1);
  await cluster.createTopic("t", [[1]], { "flush.messages": "1" });
  cluster.broker(1).say({ ...cluster.row(), type: "synced", synced: true });
  await cluster.pass(50);
  expect(cluster.row().synced).toBe(true);
  cluster.metadata.refuses = (write) => {
    if (names(write).length > 0) throw new TidemarkError("DISK_FAILED", "input/output error");
    return null;
  };
  const changes = [{ key: "flush.messages", operation: "set", value: "100" }] as const;
  const resources = [{ kind: "topic", name: "t", changes }] as const;
  const response = await cluster.admin({ kind: "alterConfigs", resources, validateOnly: false });
  expect(cluster.row().synced).toBe(false);
  expect(response).toMatchObject({ kind: "failed", errorCode: kafkaErrors.NOT_CONTROLLER });
});
