import { expect, test } from "@jest/globals";
import { brokerId, leaderEpoch } from "#base/ids.ts";
import { possibleLoss } from "#contract/loss-check.ts";
import type { TenantStorage } from "#contract/tenant-storage.ts";
import { dataOf, type KubernetesObject } from "../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import { type TenantReport, tenantListIn } from "../../specs/tenant-report.ts";
import { brokerWith, idOf, partitionWith, topicWith } from "../testing/fake-controls.ts";
import { topicObject, userObject, World } from "../testing/world.ts";

const NAME = "tidemark-usage.apps.shop";
const GI = 2 ** 30;
const POLLED_MS = 6000;
const clusterRef = { name: "shop", namespace: "apps" };
const ALLOWED: NonNullable<ClusterSpec["allowedNamespaces"]> = {
  from: "Names",
  names: ["billing", "shipping"],
  limits: [
    { maxPartitions: 10, maxStorage: "10Gi", replicationFactor: { min: 3 }, totalQuotas: { producerByteRate: 1000 } },
    { namespaces: ["shipping"], maxPartitions: 777 },
  ],
};

const putTopic = (world: World, namespace: string, name = "orders"): KubernetesObject =>
  world.kubernetes.put(topicObject({ clusterRef, partitions: 2 }, { namespace, name: `${namespace}.${name}` }));

async function withTenants(): Promise<World> {
  const world = new World();
  await world.start({ listeners: [{ port: 9092, authentication: {} }], authorization: {}, allowedNamespaces: ALLOWED });
  putTopic(world, "billing");
  putTopic(world, "shipping");
  await world.pass(POLLED_MS);
  return world;
}

function measure(world: World, different: Partial<TenantStorage>): void {
  const storage: TenantStorage = { usedBytes: 0, bytesInPerSecond: 0, bytesOutPerSecond: 0, verdict: "ok" };
  world.control.tenantFacts.tenantStorage = () => new Map([["billing", { ...storage, ...different }]]);
}

const configMapOf = (world: World, namespace = "billing") => world.kubernetes.see("ConfigMap", NAME, namespace);
const reportOf = (world: World): TenantReport => JSON.parse(dataOf(configMapOf(world))["report.json"]!);
const listOf = (world: World) =>
  tenantListIn(dataOf(world.kubernetes.see("ConfigMap", "shop-tenant-usage"))["tenants.json"])?.tenants;
const takeEvents = (world: World) =>
  world.kubernetes.events.splice(0).filter(({ about }) => about === `ConfigMap ${NAME}`);

/** The Events about a tenant's ConfigMap, by namespace. */
function recordEvents(world: World): string[] {
  const events: string[] = [];
  world.kubernetes.event = ({ kind, metadata }, { reason, message }) => {
    if (kind === "ConfigMap") events.push(`${metadata.namespace} ${reason}: ${message}`);
  };
  return events;
}

test("a tenant sees its own limits and usage in its namespace, and the administrator sees all tenants", async () => {
  const world = await withTenants();
  measure(world, { usedBytes: 1_234_567_890, bytesInPerSecond: 12_345.6 });
  world.control.tenantFacts.tenantThrottleMs = () => new Map([["billing", 250]]);
  await world.pass(POLLED_MS);
  expect(reportOf(world)).toEqual({
    namespace: "billing",
    limits: {
      topicPrefixes: ["billing.", "dlq.billing."],
      maxPartitions: 10,
      replicationFactor: { min: 3 },
      maxStorageBytes: 10 * GI,
      totalQuotas: { producer_byte_rate: 1000 },
    },
    usage: {
      partitions: 2,
      storageBytes: 1_230_000_000,
      storageState: "Normal",
      bytesInPerSecond: 12_000,
      bytesOutPerSecond: 0,
      throttleMsPerSecond: 250,
    },
  });
  expect(dataOf(configMapOf(world))["summary"]).toBe(
    "partitions: 2 of 10\nstorage: 1.15 GiB of 10 GiB\ntraffic: 11.7 KiB/s in, 0 B/s out\n" +
      "throttled by quotas: 250 ms/s\n",
  );
  expect(JSON.stringify(configMapOf(world))).not.toMatch(/shipping|777/);
  expect(listOf(world)).toMatchObject([
    { namespace: "billing", usage: reportOf(world).usage },
    { namespace: "shipping", limits: { maxPartitions: 777 } },
  ]);
});

test("values that brokers have not reported are unknown, and not 0", async () => {
  const world = await withTenants();
  measure(world, { usedBytes: null, bytesInPerSecond: 5 });
  await world.pass(POLLED_MS);
  expect(reportOf(world).usage).toMatchObject({
    storageBytes: null,
    bytesInPerSecond: null,
    throttleMsPerSecond: null,
  });
  expect(dataOf(configMapOf(world))["summary"]).toContain("storage: unknown of 10 GiB");
});

test("a tenant whose only Topic is rejected sees the limits", async () => {
  const world = new World();
  await world.start({ allowedNamespaces: ALLOWED });
  world.kubernetes.put(topicObject({ clusterRef, partitions: 11 }, { namespace: "billing", name: "billing.big" }));
  await world.pass();
  expect(reportOf(world)).toMatchObject({ limits: { maxPartitions: 10 }, usage: { partitions: 0, storageBytes: 0 } });
});

test("growing usage is written once a minute, and constant usage never", async () => {
  const world = await withTenants();
  measure(world, { usedBytes: GI });
  await world.pass(POLLED_MS);
  world.kubernetes.writes.length = 0;
  for (let step = 1; step <= 13; step++) {
    measure(world, { usedBytes: GI + step * 100_000_000 });
    await world.pass(5000);
  }
  expect(world.kubernetes.writes.sort()).toEqual(["patch ConfigMap shop-tenant-usage", `patch ConfigMap ${NAME}`]);
  await world.pass(65_000);
  expect(reportOf(world).usage.storageBytes).toBe(2_370_000_000);
  world.kubernetes.writes.length = 0;
  measure(world, { usedBytes: 2_370_000_001 });
  await world.pass(130_000);
  expect(world.kubernetes.writes).toEqual([]);
});

test("each change of the storage state is one Event, and a missing report is no recovery", async () => {
  const world = await withTenants();
  const steps: [Partial<TenantStorage>, string[]][] = [
    [{ usedBytes: 7.9 * GI }, []],
    [{ usedBytes: 8 * GI }, ["Warning StorageHigh"]],
    [{ usedBytes: 7.8 * GI }, []],
    [{ usedBytes: null }, []],
    [{ usedBytes: 8.1 * GI }, []],
    [{ usedBytes: 9.5 * GI, verdict: "throttled" }, ["Warning StorageThrottled"]],
    [{ usedBytes: 11 * GI, verdict: "exceeded" }, ["Warning StorageExceeded"]],
    [{ usedBytes: null, verdict: "exceeded" }, []],
    [{ usedBytes: GI }, ["Normal StorageRecovered"]],
  ];
  for (const [storage, expected] of steps) {
    measure(world, storage);
    await world.pass(POLLED_MS);
    expect([storage, takeEvents(world).map(({ type, reason }) => `${type} ${reason}`)]).toEqual([storage, expected]);
  }
});

test("the next operator repeats no storage Event, and reports the recovery", async () => {
  const world = await withTenants();
  measure(world, { usedBytes: 11 * GI, verdict: "exceeded" });
  await world.pass(POLLED_MS);
  takeEvents(world);
  const [status, { tenantFacts }] = [world.control.status(), world.control];
  await world.takeOver();
  await world.pass(10_000);
  world.control.tenantFacts = tenantFacts;
  world.control.set(status);
  await world.pass(POLLED_MS);
  expect(takeEvents(world)).toEqual([]);
  measure(world, { usedBytes: GI });
  await world.pass(POLLED_MS);
  expect(takeEvents(world)).toMatchObject([{ reason: "StorageRecovered" }]);
});

test("a tenant gets one Event about each problem of a topic that its clients created, and none of others", async () => {
  const world = await withTenants();
  const events = recordEvents(world);
  const { topics, partitions } = world.control.status();
  const lossy = { lossyEpoch: leaderEpoch(1), lossCheck: possibleLoss(leaderEpoch(1)) };
  world.control.set({
    topics: [
      ...topics,
      topicWith({ topicId: idOf("1"), name: "billing.app-repartition", madeIn: "billing" }),
      topicWith({ topicId: idOf("2"), name: "billing.foreign" }),
      topicWith({ topicId: idOf("3"), name: "shipping.app-changelog", madeIn: "shipping" }),
    ],
    partitions: [
      ...partitions,
      partitionWith({ topicId: idOf("1"), isr: [brokerId(0)] }),
      partitionWith({ topicId: idOf("2"), isr: [brokerId(0)], ...lossy }),
      partitionWith({ topicId: idOf("3"), ...lossy }),
    ],
  });
  await world.pass(3 * POLLED_MS);
  expect(events).toEqual([
    expect.stringMatching(/^billing BelowMinIsr: .*: billing.app-repartition-0\.$/),
    expect.stringMatching(/^shipping PossibleDataLoss: .*: shipping.app-changelog-0\.$/),
  ]);
});

test("waiting dead letters are reported only to the tenant whose user requested them", async () => {
  const world = await withTenants();
  world.kubernetes.put(userObject({ clusterRef }, { namespace: "billing", name: "app" }));
  await world.pass();
  const events = recordEvents(world);
  const authors = { "billing.jobs": "User:billing.app", "billing.audit": "User:admin" };
  const rows = Object.entries(authors).map(([group, principal]) => ({
    group,
    config: {},
    deadLetterAuthor: { principal, host: "10.0.0.9" },
  }));
  world.control.tenantFacts = { groupConfigs: new Map(rows.map((row) => [row.group, row])) };
  const waitingDeadLetters = rows.map(({ group }) => ({ group, topic: "dlq.x", cause: "TopicMissing", records: 1 }));
  world.control.set({ brokers: [brokerWith(0, { waitingDeadLetters }), brokerWith(1), brokerWith(2)] });
  await world.pass(2 * POLLED_MS);
  expect(events).toEqual([expect.stringMatching(/^billing DeadLettersWaiting: .* billing.jobs .*create it\.$/)]);
});

test("a tenant's edit of its ConfigMap is reverted, and never reaches the administrator's list", async () => {
  const world = await withTenants();
  const before = [reportOf(world), listOf(world)];
  world.kubernetes.put({ ...configMapOf(world)!, data: { "report.json": "{}" } });
  await world.pass(66_000);
  expect([reportOf(world), listOf(world)]).toEqual(before);
});

test("the ConfigMap returns with another owner after it was deleted with the first one", async () => {
  const world = await withTenants();
  expect(configMapOf(world)?.metadata.ownerReferences).toMatchObject([{ kind: "Topic", name: "billing.orders" }]);
  putTopic(world, "billing", "refunds");
  world.kubernetes.remove({ kind: "Topic", namespace: "billing", name: "billing.orders" });
  world.kubernetes.remove({ kind: "ConfigMap", namespace: "billing", name: NAME });
  await world.pass(POLLED_MS);
  expect(configMapOf(world)?.metadata.ownerReferences).toMatchObject([{ kind: "Topic", name: "billing.refunds" }]);
});

test("another ConfigMap of that name is kept, and the tenant still gets its Events", async () => {
  const world = new World();
  const metadata = { namespace: "billing", name: NAME };
  world.kubernetes.put({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { mine: "1" } });
  await world.start({ allowedNamespaces: ALLOWED });
  putTopic(world, "billing");
  measure(world, { usedBytes: 9 * GI });
  await world.pass(70_000);
  expect(dataOf(configMapOf(world))).toEqual({ mine: "1" });
  expect(world.kubernetes.events.filter(({ type }) => type === "Warning")).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ reason: "StorageHigh" }),
      expect.objectContaining({ reason: "UsageNotReported", about: "Topic billing.orders" }),
    ]),
  );
  expect(world.reconciles.get("tenant error")).toBeUndefined();
});

test("a namespace that the Cluster does not allow sees nothing, or loses what it saw", async () => {
  const world = await withTenants();
  putTopic(world, "stranger");
  world.edit({ allowedNamespaces: { ...ALLOWED, names: ["shipping"] } });
  await world.pass(POLLED_MS);
  expect(configMapOf(world, "stranger")).toBeNull();
  expect(dataOf(configMapOf(world))).toEqual({
    summary: "This namespace is not a tenant of Cluster apps/shop.\n",
    updatedAt: expect.any(String),
  });
});

test("a Cluster without tenants is never reconciled for them", async () => {
  const world = new World();
  await world.start({ allowedNamespaces: ALLOWED });
  world.kubernetes.put(topicObject());
  await world.pass(POLLED_MS);
  expect([...world.reconciles.keys()].filter((key) => key.startsWith("tenant"))).toEqual([]);
  expect(listOf(world)).toBeUndefined();
});
