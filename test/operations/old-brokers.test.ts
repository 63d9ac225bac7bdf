import { afterEach, expect, jest, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { controllerEpoch } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { ABILITIES, DEAD_LETTERS } from "#contract/abilities.ts";
import type { Change } from "../../controller/machine/changes.ts";
import { withEnd } from "../../controller/machine/history.ts";
import { MemoryStore } from "../../controller/testing/memory-store.ts";
import type { KubernetesObject } from "../../operator/ports/kubernetes.ts";
import { blockEvictions } from "../../operator/reconcilers/cluster/block-evictions.ts";
import { clusterObject, topicObject, userObject } from "../../operator/reconcilers/testing/world.ts";
import { HostedWorld } from "./hosted-world.ts";

const SETTLE_MS = 20_000;
const NEW_IMAGE = "tidemark:new";
const DECLINED = { status: "False", reason: "UnsupportedUpgrade" };
const OLD_ABILITIES = ABILITIES.filter((ability) => ability !== DEAD_LETTERS);

afterEach(() => void jest.restoreAllMocks());

/** A controller of an earlier release takes over, and the brokers in `old` register with version 0.6.0. */
function runEarlierController({ metadata }: HostedWorld, old: readonly number[]): void {
  const { brokers, history, version } = metadata.state;
  const rows = [...brokers.values()].filter(({ id }) => old.includes(id));
  const changes: Change[] = [
    ...rows.map((row): Change => ({ kind: "broker", broker: { ...row, abilities: OLD_ABILITIES } })),
    { kind: "history", history: withEnd(history, version) },
  ];
  const next = { controllerEpoch: controllerEpoch(version.controllerEpoch + 1), sequence: 0 };
  metadata.write({ expected: version, version: next, writer: "earlier", changes });
}

/** A running Cluster whose operator has stopped. The next operator has another version and image. */
async function beforeUpgrade(old: readonly number[] = [0, 1, 2]): Promise<HostedWorld> {
  const world = new HostedWorld();
  await world.start();
  world.kubernetes.put(topicObject());
  await world.pass(SETTLE_MS);
  await world.stop();
  runEarlierController(world, old);
  Object.assign(world.settings, { version: "2.0.0", image: NEW_IMAGE, brokerImage: NEW_IMAGE });
  world.kubernetes.writes.length = 0;
  return world;
}

async function upgrade(world: HostedWorld): Promise<void> {
  await world.takeOver();
  await world.pass(SETTLE_MS);
}

function scaleToZero(world: HostedWorld): void {
  const statefulSet = world.kubernetes.see("StatefulSet", "shop-broker")!;
  world.kubernetes.put({ ...statefulSet, spec: { ...(statefulSet["spec"] as object), replicas: 0 } });
  world.runKubernetes();
}

const imageOf = ({ spec }: KubernetesObject): string | undefined =>
  (spec as { containers: { image: string }[] }).containers[0]?.image;

const loseMetadata = (): unknown =>
  jest.spyOn(MemoryStore.prototype, "load").mockRejectedValue(new TidemarkError("STORE_LOST", "no metadata"));

const failCommits = (): unknown => jest.spyOn(MemoryStore.prototype, "commit").mockResolvedValue("unknown");

const objectWrites = ({ kubernetes }: HostedWorld): string[] =>
  kubernetes.writes.filter((write) => !write.startsWith("status "));

function expectUpgraded(world: HostedWorld): void {
  expect(world.kubernetes.all("Pod").map(imageOf)).toEqual([NEW_IMAGE, NEW_IMAGE, NEW_IMAGE]);
  expect([world.condition("Ready")?.status, world.condition("Ready", "Topic", "orders")?.status]).toEqual([
    "True",
    "True",
  ]);
}

test("running old brokers are declined: the operator writes only statuses, and says what to do", async () => {
  const world = await beforeUpgrade([0, 2]);
  const { kubernetes, metadata, caches } = world;
  const { state } = metadata;
  kubernetes.put(userObject());
  kubernetes.remove({ kind: "Topic", namespace: "apps", name: "orders" });
  world.edit({ replicas: 4, security: "Secure", console: {} });
  await upgrade(world);
  await upgrade(world);
  await blockEvictions({ kubernetes, logger: silent }, caches);
  expect(metadata.state).toBe(state);
  expect(objectWrites(world)).toEqual([]);
  const message = expect.stringMatching(/older than 0\.7\.0 .*\(ids: 0, 2\).*helm rollback.*failover is off.*md\.$/);
  expect(world.condition("Ready")).toMatchObject({ ...DECLINED, message });
  expect(world.condition("Stalled")).toMatchObject({ status: "True", message });
  const events = kubernetes.events.filter(({ reason }) => reason === DECLINED.reason);
  expect(events).toMatchObject([{ type: "Warning", message }]);
});

test("nothing is written while the pods cannot be read", async () => {
  const world = await beforeUpgrade();
  const { state } = world.metadata;
  const { caches } = world;
  caches.unsyncedIn = () => ["Pod"];
  caches.unreadable = () => [{ kind: "Pod", namespace: null, why: "forbidden" }];
  await upgrade(world);
  await world.pass(SETTLE_MS);
  expect(world.metadata.state).toBe(state);
  expect(objectWrites(world)).toEqual([]);
  expect(world.condition("Ready")).toMatchObject({ status: "Unknown", reason: "Starting" });
});

test("running old brokers are declined although their image has the operator's tag", async () => {
  const world = await beforeUpgrade();
  const { state } = world.metadata;
  const image = imageOf(world.kubernetes.all("Pod")[0]!);
  Object.assign(world.settings, { image, brokerImage: image });
  await upgrade(world);
  expect(world.condition("Ready")).toMatchObject(DECLINED);
  expect(world.metadata.state).toBe(state);
  expect(objectWrites(world)).toEqual([]);
});

test("running old brokers are declined although the metadata is lost", async () => {
  const world = await beforeUpgrade();
  world.brokers.run(new Map());
  world.brokers.abilities = OLD_ABILITIES;
  loseMetadata();
  await upgrade(world);
  expect(world.condition("Ready")).toMatchObject(DECLINED);
  expect(objectWrites(world)).toEqual([]);
});

test.each([
  ["MetadataLost", loseMetadata],
  ["StoreUnreachable", failCommits],
])("%s is reported during an upgrade from 0.7.0", async (reason, fail) => {
  const world = await beforeUpgrade([]);
  fail();
  await upgrade(world);
  expect(world.condition("Ready")?.reason).toBe(reason);
});

test("after a restart of the same operator, a Cluster with spec.image is reconciled before the takeover", async () => {
  const world = new HostedWorld();
  await world.start({ image: "tidemark:own" });
  await world.pass(SETTLE_MS);
  await world.stop();
  world.kubernetes.remove({ kind: "StatefulSet", namespace: "apps", name: "shop-broker" });
  failCommits();
  await upgrade(world);
  expect(world.kubernetes.see("StatefulSet", "shop-broker")).not.toBeNull();
  expect(world.condition("Ready")?.reason).toBe("StoreUnreachable");
});

test("brokers of 0.7.0 are taken over and rolled", async () => {
  const world = await beforeUpgrade([]);
  await upgrade(world);
  await world.pass(3 * SETTLE_MS);
  expectUpgraded(world);
});

test("a declined Cluster opens once its brokers are stopped, although another Cluster rolls first", async () => {
  const world = await beforeUpgrade();
  await upgrade(world);
  // Without a token Secret, Cluster `first` gets no controller, and keeps its old pod template.
  world.kubernetes.failures.set("create Secret", { kind: "refused", status: 403, message: "quota" });
  for (const object of [world.kubernetes.see("StatefulSet", "shop-broker")!, clusterObject()]) {
    const copy = { ...object, metadata: { ...object.metadata, uid: undefined } };
    world.kubernetes.put(JSON.parse(JSON.stringify(copy).replaceAll("shop", "first")) as KubernetesObject);
  }
  scaleToZero(world);
  await world.pass(SETTLE_MS);
  const pods = world.kubernetes.all("Pod").filter((pod) => pod.metadata.name.startsWith("shop"));
  expect(pods.map(imageOf)).toEqual([NEW_IMAGE, NEW_IMAGE, NEW_IMAGE]);
  expect(world.condition("Ready")?.status).toBe("True");
});

test.each<[string, (world: HostedWorld) => void]>([
  ["spec.image", (world) => world.edit({ image: "tidemark:old" })],
  ["brokerImage", (world) => Object.assign(world.settings, { brokerImage: "tidemark:old" })],
])("a stopped Cluster that would start from another %s is declined", async (_, pin) => {
  const world = await beforeUpgrade();
  scaleToZero(world);
  pin(world);
  await upgrade(world);
  expect(world.condition("Ready")).toMatchObject(DECLINED);
  expect(world.kubernetes.all("Pod")).toEqual([]);
});

test("a stopped Cluster opens, also if another operator takes over before its brokers register", async () => {
  const world = await beforeUpgrade();
  scaleToZero(world);
  Object.assign(world.settings, { image: "tidemark:first", brokerImage: "tidemark:first" });
  world.podFate = () => "starting";
  await upgrade(world);
  expect(world.kubernetes.all("Pod")).toHaveLength(3);
  Object.assign(world.settings, { image: NEW_IMAGE, brokerImage: NEW_IMAGE });
  await upgrade(world);
  expect(world.host.clusters.map(({ condition }) => condition)).toEqual(["active"]);
  world.podFate = () => "ready";
  for (const { metadata } of world.kubernetes.all("Pod")) world.setPod(metadata.name, "ready");
  await world.pass(3 * SETTLE_MS);
  expectUpgraded(world);
});
