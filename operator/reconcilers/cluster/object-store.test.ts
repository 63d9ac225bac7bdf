import { describe, expect, test } from "@jest/globals";
import type { BrokerStore, TopicTiering } from "#contract/tiering.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import type { ObjectStoreSpec } from "../../resources/object-store.ts";
import { configKeyOf } from "../../specs/broker-json.ts";
import { brokerWith, partitionWith, tieringWith, topicWith } from "../testing/fake-controls.ts";
import { topicObject, World } from "../testing/world.ts";
import { configHashOf, templateOf } from "./plans/stateful-set-plan.ts";

const BARE: ClusterSpec = { replicas: 3, storage: { size: "1Gi" } };
const STORE: ObjectStoreSpec = { bucket: "history", prefix: "kafka/", credentials: { secretName: "s3" } };
const location = "s3://history/kafka";
const TIERING: TopicTiering = { isEnabled: true, epoch: 0, location, generation: "a1", inherits: [], purges: [] };
const WORKS: BrokerStore = { location };
const failing = (reason: string): BrokerStore => ({ location, failure: { reason, message: "as the test wants" } });

interface PodSpec {
  readonly volumes: readonly object[];
  readonly containers: readonly { readonly volumeMounts: readonly object[] }[];
}

const restarts = (world: World): number => world.kubernetes.writes.filter((one) => one.startsWith("delete Pod")).length;
const template = (world: World) => templateOf(world.kubernetes.see("StatefulSet", "shop-broker"));
const podSpec = (world: World): PodSpec => template(world)?.["spec"] as PodSpec;

function brokerSettings(world: World): Record<string, unknown> {
  const data = world.kubernetes.see("ConfigMap", "shop-config")?.["data"] as Record<string, string>;
  return JSON.parse(data[configKeyOf(configHashOf(template(world))!)]!) as Record<string, unknown>;
}

async function report(world: World, ...stores: readonly (BrokerStore | null)[]): Promise<void> {
  const brokers = stores.map((objectStore, id) => brokerWith(id, objectStore === null ? {} : { objectStore }));
  world.control.set({ brokers });
  await world.pass();
}

async function started(objectStore: ObjectStoreSpec = STORE): Promise<World> {
  const world = new World();
  await world.start({ objectStore });
  await report(world, WORKS, WORKS, WORKS);
  return world;
}

const setTiering = (world: World, tiering: TopicTiering = TIERING): void =>
  world.control.set({
    topics: [topicWith({ tiering })],
    partitions: [partitionWith()],
    tiering: tieringWith({ tieredTopicCount: Number(tiering.isEnabled) }),
  });

describe("brokers", () => {
  test("of a Cluster without a store get no setting and no volume for it, and the Cluster no condition", async () => {
    const world = new World();
    await world.start();
    expect(JSON.stringify([brokerSettings(world), template(world)])).not.toMatch(/object-?store/i);
    expect(world.condition("ObjectStoreReady")).toBeUndefined();
  });

  test("get the settings, and only the needed keys of the Secrets, which may be missing", async () => {
    const encryption = { type: "aws:kms", kmsKeyId: "alias/a" } as const;
    const more = { endpoint: "https://s3.example.org/", forcePathStyle: true, caSecretName: "corp", encryption };
    const world = await started({ ...STORE, ...more });
    expect(brokerSettings(world)["objectStore"]).toEqual({
      ...{ kind: "s3", endpoint: "https://s3.example.org", region: "us-east-1", bucket: "history", prefix: "kafka" },
      ...{ forcePathStyle: true, encryption, caFile: "/etc/tidemark-object-store-ca/ca.crt" },
      credentials: { source: "files", directory: "/etc/tidemark-object-store" },
    });
    const { volumes, containers } = podSpec(world);
    const secret = { secretName: "corp", optional: true, items: [{ key: "ca.crt", path: "ca.crt" }] };
    expect(volumes).toContainEqual({ name: "object-store-ca", secret });
    const name = "object-store-credentials";
    expect(volumes).toContainEqual({ name, secret: expect.objectContaining({ secretName: "s3", optional: true }) });
    const mount = { name, mountPath: "/etc/tidemark-object-store", readOnly: true };
    expect(containers[0]?.volumeMounts).toContainEqual(mount);
  });

  test("with pod identity get an annotated service account, and restart when its role changes", async () => {
    const withRole = (role: string): ObjectStoreSpec => ({
      ...STORE,
      credentials: { podIdentity: true, serviceAccountAnnotations: { "eks.amazonaws.com/role-arn": role } },
    });
    const world = await started(withRole("old"));
    expect(brokerSettings(world)["objectStore"]).toMatchObject({ credentials: { source: "podIdentity" } });
    expect(JSON.stringify(podSpec(world))).not.toContain("object-store");
    world.edit({ objectStore: withRole("new") });
    await world.pass(15_000);
    const { annotations } = world.kubernetes.see("ServiceAccount", "shop-broker")!.metadata;
    expect([annotations?.["eks.amazonaws.com/role-arn"], restarts(world)]).toEqual(["new", 3]);
  });
});

describe("brokers on Azure and Google Cloud", () => {
  const AZURE = { ...STORE, provider: "Azure", account: "corp" } as const;
  const GCS = { ...STORE, provider: "GCS" } as const;
  const name = "object-store-credentials";
  const azureLabel = (world: World) => template(world)?.metadata?.labels?.["azure.workload.identity/use"];

  test.each([
    {
      store: AZURE,
      settings: { kind: "azure", account: "corp" },
      keys: ["AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN"],
    },
    { store: GCS, settings: { kind: "gcs" }, keys: ["credentials.json"] },
  ])("get the settings and the Secret's keys for $store.provider", async ({ store, settings, keys }) => {
    const world = await started(store);
    const credentials = { source: "files", directory: "/etc/tidemark-object-store" };
    expect(brokerSettings(world)["objectStore"]).toEqual({
      ...settings,
      bucket: "history",
      prefix: "kafka",
      credentials,
    });
    const items = keys.map((key) => ({ key, path: key }));
    expect(podSpec(world).volumes).toContainEqual({ name, secret: { secretName: "s3", optional: true, items } });
    expect(azureLabel(world)).toBeUndefined();
  });

  test("get the label for Azure's webhook if the store or the restore source uses pod identity", async () => {
    const source = { ...AZURE, credentials: { podIdentity: true } };
    const restored = new World();
    await restored.start({ objectStore: GCS, restore: { source } });
    expect([azureLabel(await started(source)), azureLabel(restored)]).toEqual(["true", "true"]);
  });

  const gke = "projects/shop/locations/europe-west1/clusters/main";
  const pool = "projects/12/locations/global/workloadIdentityPools/clusters/providers/own";
  test.each([
    [gke, "shop.svc.id.goog", `identitynamespace:shop.svc.id.goog:https://container.googleapis.com/v1/${gke}`],
    [pool, `https://iam.googleapis.com/${pool}`, `//iam.googleapis.com/${pool}`],
  ])("get a projected token for %s", async (workloadIdentityProvider, tokenAudience, audience) => {
    const world = await started({ ...GCS, credentials: { podIdentity: true, workloadIdentityProvider } });
    const mountPath = "/etc/tidemark-object-store";
    const credentials = { source: "podIdentity", tokenFile: `${mountPath}/token`, audience };
    expect(brokerSettings(world)["objectStore"]).toMatchObject({ credentials });
    const serviceAccountToken = { audience: tokenAudience, expirationSeconds: 3600, path: "token" };
    expect(podSpec(world).volumes).toContainEqual({ name, projected: { sources: [{ serviceAccountToken }] } });
    expect(podSpec(world).containers[0]?.volumeMounts).toContainEqual({ name, mountPath, readOnly: true });
  });

  test("do not get another provider's bucket of the same name while a topic is tiered", async () => {
    const world = await started();
    setTiering(world);
    world.edit({ objectStore: GCS });
    await world.pass(15_000);
    expect([world.condition("Stalled")?.reason, restarts(world)]).toEqual(["ObjectStoreInUse", 0]);
  });
});

describe("ObjectStoreReady", () => {
  const ready = (world: World) => world.condition("ObjectStoreReady");

  test("is true once every broker has the store and has probed it", async () => {
    const world = await started();
    await report(world, WORKS, null, WORKS);
    expect(ready(world)).toMatchObject({ status: "Unknown", reason: "WaitingForBrokers" });
    await report(world, WORKS, failing("Probing"), WORKS);
    expect([ready(world)?.reason, world.condition("Reconciled")?.status]).toEqual(["Probing", "False"]);
    await report(world, WORKS, WORKS, WORKS);
    expect([ready(world)?.reason, world.condition("Reconciled")?.status]).toEqual(["Available", "True"]);
  });

  test.each([
    ["AccessDenied", "AccessDenied", "True"],
    ["BucketNotFound", "BucketNotFound", "True"],
    ["Unsuitable", "Unsuitable", "True"],
    ["Unavailable", "Unavailable", "False"],
    ["a newer reason", "Unavailable", "False"],
  ])("reports %s, and its end, while the Cluster stays Ready", async (reported, reason, stalled) => {
    const world = await started();
    await report(world, WORKS, failing(reported), failing(reported));
    expect(ready(world)).toMatchObject({ status: "False", reason });
    expect(ready(world)?.message).toMatch(/^Broker 1, 2 cannot use s3:\/\/history\/kafka\..*as the test wants$/);
    expect([world.condition("Stalled")?.status, world.condition("Ready")?.status]).toEqual([stalled, "True"]);
    await report(world, WORKS, WORKS, WORKS);
    expect(world.kubernetes.events.slice(-2)).toMatchObject([
      { type: "Warning", reason },
      { type: "Normal", reason: "Available" },
    ]);
  });

  const skipped = (reason: string) => {
    const skippedTopics = ["a", "b"].map((topic) => ({ topic, reason }));
    return {
      topics: [topicWith()],
      tiering: tieringWith({ tieredTopicCount: 0, skippedTopicCount: 2, skippedTopics }),
    };
  };

  test("names the topics that the cluster-wide default skips", async () => {
    const world = await started();
    world.control.set(skipped("a conflict"));
    await world.pass();
    expect(ready(world)).toMatchObject({ status: "True", reason: "TopicsSkipped" });
    expect(ready(world)?.message).toContain("a, b (a conflict)");
  });

  test("says that topics ask for a store that the Cluster lacks, which does not affect Reconciled", async () => {
    const world = new World();
    await world.start();
    world.control.set(skipped("no store"));
    await world.pass();
    expect([ready(world)?.reason, world.condition("Reconciled")?.status]).toEqual(["NotConfigured", "True"]);
  });

  test("ignores the last report of a fenced broker", async () => {
    const world = await started();
    const fenced = brokerWith(1, { objectStore: failing("Unavailable"), isFenced: true });
    world.control.set({ brokers: [brokerWith(0, { objectStore: WORKS }), fenced] });
    await world.pass();
    expect(ready(world)?.status).toBe("True");
  });
});

describe("a change of the store", () => {
  test.each<[string, Partial<ClusterSpec>]>([
    ["removal", {}],
    ["another bucket", { objectStore: { ...STORE, bucket: "other" } }],
    ["another endpoint", { objectStore: { ...STORE, endpoint: "https://new.example.org" } }],
    ["another prefix", { objectStore: { ...STORE, prefix: "other" } }],
  ])("%s is not applied until no topic is tiered", async (_, after) => {
    const world = await started();
    setTiering(world);
    const running = template(world);
    world.replaceSpec({ ...BARE, ...after });
    await world.pass();
    expect(world.condition("Stalled")).toMatchObject({ status: "True", reason: "ObjectStoreInUse" });
    expect(world.condition("Stalled")?.message).toContain("tiered to s3://history/kafka: orders.");
    expect([restarts(world), template(world), world.condition("Ready")?.status]).toEqual([0, running, "True"]);
    setTiering(world, { ...TIERING, isEnabled: false, epoch: 1 });
    await world.pass(15_000);
    expect(restarts(world)).toBe(3);
  });

  test("waits until objects are deleted, unless no broker can use the store", async () => {
    const world = await started();
    world.control.set({ topics: [topicWith()], tiering: tieringWith({ tieredTopicCount: 0, purgingTopicCount: 1 }) });
    world.replaceSpec(BARE);
    await world.pass();
    expect(world.condition("Reconciling")).toMatchObject({ status: "True", reason: "DeletingObjects" });
    expect(restarts(world)).toBe(0);
    await report(world, failing("BucketNotFound"), failing("BucketNotFound"), failing("BucketNotFound"));
    await world.pass(15_000);
    expect(restarts(world)).toBe(3);
  });

  test("is not applied while the controller cannot say which topics are tiered", async () => {
    const world = await started();
    const running = template(world);
    world.control.set({ condition: "starting" });
    world.replaceSpec(BARE);
    await world.pass();
    expect([world.condition("Progressing")?.reason, template(world)]).toEqual(["WaitingForController", running]);
  });

  test("is reverted if a topic becomes tiered before the first broker restarts", async () => {
    const world = await started();
    const running = template(world);
    world.control.set({ topics: [topicWith()], partitions: [partitionWith({ isr: partitionWith().isr.slice(1) })] });
    world.replaceSpec(BARE);
    await world.pass();
    expect(template(world)).not.toEqual(running);
    setTiering(world);
    await world.pass();
    expect([restarts(world), template(world)]).toEqual([0, running]);
    expect(brokerSettings(world)).toHaveProperty("objectStore");
    world.edit({ objectStore: STORE });
    await world.pass();
    expect([restarts(world), world.condition("Reconciled")?.status]).toEqual([0, "True"]);
  });

  test("to other credentials rolls the brokers of tiered topics", async () => {
    const world = await started();
    setTiering(world);
    world.edit({ objectStore: { ...STORE, credentials: { secretName: "new" } } });
    await world.pass(15_000);
    expect([restarts(world), world.condition("Reconciled")?.status]).toEqual([3, "True"]);
  });
});

test("a tiered Topic that is applied together with the store is not Stalled while brokers roll", async () => {
  const world = await started();
  await report(world, WORKS, null, null);
  world.control.answers.set("createTopics", { kind: "failed", errorCode: 40, errorMessage: "no object store" });
  world.kubernetes.put(topicObject({ config: { "remote.storage.enable": "true" } }));
  await world.pass();
  expect(world.condition("Stalled", "Topic", "orders")).toMatchObject({ status: "False", reason: "WaitingForBrokers" });
  await report(world, WORKS, WORKS, WORKS);
  expect(world.condition("Ready", "Topic", "orders")?.reason).toBe("NotCreated");
});

test("a Topic with remote.storage.enable is Reconciled only once its topic is tiered", async () => {
  const world = await started();
  world.kubernetes.put(topicObject({ config: { "remote.storage.enable": "true" } }));
  await world.pass();
  expect(world.condition("Reconciled", "Topic", "orders")).toMatchObject({ status: "False", reason: "NotTiered" });
  world.control.set({ topics: world.control.status().topics.map((row) => ({ ...row, tiering: TIERING })) });
  await world.pass();
  expect(world.condition("Reconciled", "Topic", "orders")?.status).toBe("True");
});

test("a Cluster and a Topic are not Ready while a partition waits for the store, and name the override", async () => {
  const world = await started();
  world.kubernetes.put(topicObject());
  setTiering(world);
  world.control.set({ partitions: [partitionWith({ awaitsStore: true })] });
  await world.pass();
  for (const ready of [world.condition("Ready"), world.condition("Ready", "Topic", "orders")]) {
    expect(ready).toMatchObject({ status: "False", reason: "WaitingForObjectStore" });
    expect(ready?.message).toContain("--cluster apps/shop");
  }
  world.control.set({ partitions: [partitionWith()] });
  await world.pass();
  expect(world.condition("Ready", "Topic", "orders")?.status).toBe("True");
});
