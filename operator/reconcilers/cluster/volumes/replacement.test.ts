import { describe, expect, test } from "@jest/globals";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { secretText } from "../../../specs/certificates.ts";
import { PAUSE_ANNOTATION } from "../../../specs/naming.ts";
import type { Situation } from "./replacement-step.ts";
import { addTemporaryBrokers } from "./temporary-brokers.ts";
import { ZONE_KEY } from "./testing/simulated-nodes.ts";
import { forbidden, NEW_STORAGE, OLD_STORAGE, VolumeWorld } from "./testing/volume-world.ts";

const PVC = "PersistentVolumeClaim";
const FOUR_NODES = ["a1", "b1", "c1", "d1"];

/** The only broker has the only replica. */
const single = (spec: Partial<ClusterSpec> = {}): Promise<VolumeWorld> =>
  VolumeWorld.started({ spec: { replicas: 1, ...spec }, assignments: [[0]] });

async function replacing(): Promise<VolumeWorld> {
  const world = await single();
  world.edit({ storage: NEW_STORAGE });
  return world;
}

describe("a change of spec.storage with replaceOutdatedVolumes", () => {
  test("replaces each volume once, and copies each replica twice, also of excluded topics", async () => {
    const assignments = [[0, 1, 2], [1, 2, 0], [2, 0], [1]];
    const spec = { balancing: { excludedTopics: ["t2", "t3"] } };
    const world = await VolumeWorld.started({ nodes: FOUR_NODES, spec, assignments });
    world.kubernetes.events.length = 0;
    world.edit({ storage: NEW_STORAGE });
    await world.until("Draining broker 1");
    expect(world.kubernetes.see("Cluster", "shop")).toHaveProperty("status.progress.outdatedVolumes", 2);
    await world.finish(async () => expect(world.state("Degraded")).toMatch(/^False/));
    expect(world.volumes).toEqual(Array(3).fill("new 1Gi"));
    expect(world.deleted).toEqual([0, 1, 2, 3]);
    expect(world.brokers.inspector.overview().startedMoves).toMatchObject({ drain: 9, rebalance: 9 });
    expect(world.state("StorageResized")).toBe("True AsWished: Every volume has size 1Gi.");
    expect(world.kubernetes.events.filter(({ type }) => type === "Warning")).toEqual([]);
  });

  test("needs neither a spare node nor the permission to list Nodes", async () => {
    const world = await VolumeWorld.started();
    world.kubernetes.failures.set("list Node", forbidden("nodes is forbidden"));
    world.edit({ storage: NEW_STORAGE });
    await world.finish();
    expect([world.placement, world.volumes]).toEqual(["a1 b1 c1", Array(3).fill("new 1Gi")]);
  });

  test("keeps each broker in its rack although every rack has a free node", async () => {
    const spec = { replicas: 4, brokersPerNode: 2, rack: { topologyKey: ZONE_KEY } };
    const world = await VolumeWorld.started({
      spec,
      nodes: ["a1", "b1", "a2", "b2"],
      assignments: [
        [0, 2],
        [3, 1],
      ],
    });
    world.edit({ storage: NEW_STORAGE });
    await world.finish();
    expect([world.placement, world.volumes]).toEqual(["a1 a1 b1 b1", Array(4).fill("new 1Gi")]);
  });

  test("grows a volume whose class cannot expand it", async () => {
    const world = await single();
    const patch = world.kubernetes.patch.bind(world.kubernetes);
    const refusal = forbidden("the storageclass that provisions the pvc must support resize");
    world.kubernetes.patch = async (object, change) => ("spec" in change ? refusal : patch(object, change));
    world.edit({ storage: { ...OLD_STORAGE, size: "4Gi" } });
    await world.until("or set spec.storage.replaceOutdatedVolumes");
    world.edit({ storage: { ...OLD_STORAGE, size: "4Gi", replaceOutdatedVolumes: true } });
    await world.until("Draining");
    await world.takeOver();
    await world.finish();
    expect([world.volumes, world.deleted]).toEqual([["old 4Gi"], [0, 1]]);
  });

  test("names the smallest size that fits, and then works with volumes of two sizes", async () => {
    const world = await VolumeWorld.started({ spec: { replicas: 2 }, assignments: [[0], [0], [1], [1]] });
    world.brokers.partitionBytes = 300 * 2 ** 20;
    await world.pass(6000);
    world.edit({ storage: { ...NEW_STORAGE, size: "500Mi" } });
    await world.until("Set spec.storage.size to 800Mi or more");
    expect([world.condition("Stalled")?.status, world.nodes.claim(2)]).toEqual(["True", undefined]);
    world.edit({ storage: { ...NEW_STORAGE, size: "800Mi" } });
    await world.finish(async () => expect(world.state("Stalled")).toMatch(/^False/));
    expect(world.volumes).toEqual(["new 800Mi", "new 800Mi"]);
  });
});

describe("no volume is deleted", () => {
  test("for a class that does not exist, until the class is corrected", async () => {
    const world = await single();
    world.edit({ storage: { ...NEW_STORAGE, storageClass: "missing" } });
    await world.until("a volume of StorageClass missing");
    expect([world.condition("Stalled")?.status, world.draining, world.deleted]).toEqual(["True", [], []]);
    world.edit({ storage: NEW_STORAGE });
    await world.finish();
    expect(world.volumes).toEqual(["new 1Gi"]);
  });

  test.each(["exceeded quota", "the operator cannot create resource persistentvolumeclaims"])(
    "if a new PVC is rejected: %s",
    async (message) => {
      const world = await replacing();
      world.kubernetes.failures.set(`create ${PVC}`, forbidden(message));
      await world.until(message);
      expect([world.condition("Stalled")?.status, world.draining]).toEqual(["True", []]);
      world.edit({ storage: OLD_STORAGE });
      await world.finish();
      expect(world.deleted).toEqual([]);
    },
  );

  test("while its broker has set-aside records", async () => {
    const world = await replacing();
    const broker = world.brokers.cluster.broker(0);
    const heartbeat = { type: "heartbeat", brokerEpoch: broker.registered!.brokerEpoch, applied: null };
    broker.heartbeat = () => broker.say({ ...heartbeat, setAside: { copies: 1, sizeBytes: 1 } });
    await world.until("The replacement then continues");
    expect(world.nodes.claim(0)).toMatchObject({ storageClass: "old", isTerminating: false });
    broker.heartbeat = () => broker.say(heartbeat);
    await world.finish();
  });

  test("while the Cluster is paused", async () => {
    const world = await replacing();
    await world.until("Draining");
    world.edit({}, { [PAUSE_ANNOTATION]: "true" });
    await world.pass(6000);
    expect([world.assignments, world.nodes.claim(0)?.isTerminating, world.deleted]).toEqual([[[1]], false, []]);
    expect(JSON.stringify(world.kubernetes.see("Cluster", "shop"))).not.toContain("Deleting the volume");
    world.edit({}, {});
    await world.finish();
  });

  test("a second time when the cache still has the old PVC", async () => {
    const world = await replacing();
    await world.until("Draining");
    const [stale, of] = [world.kubernetes.all(PVC), world.caches.of.bind(world.caches)];
    await world.until("Starting broker 0");
    world.caches.of = (kind, name) => (kind === PVC ? stale : of(kind, name));
    await world.takeOver();
    await world.until("Deleting the volume");
    world.caches.of = of;
    await world.finish();
    expect(world.deleted).toEqual([0, 1]);
  });
});

describe("a replacement completes", () => {
  test("although the new pod appears before the old PVC is gone", async () => {
    const world = await replacing();
    world.nodes.releasesClaims = false;
    await world.until("Restarting broker 0");
    await world.pass(4000);
    world.nodes.releasesClaims = true;
    await world.finish();
    expect(world.kubernetes.writes.filter((write) => write.startsWith("delete Pod"))).toHaveLength(1);
  });

  test("although operator and controller fail over after every step", async () => {
    const world = await VolumeWorld.started({ spec: { replicas: 2 }, assignments: [[0, 1], [1]] });
    world.edit({ storage: NEW_STORAGE });
    const seen = new Set<string>();
    const temporaryPods = new Set<string | undefined>([undefined]);
    await world.finish(async () => {
      const step = JSON.stringify([world.assignments, world.draining, world.placement, world.volumes, world.state()]);
      if (!seen.has(step)) await world.takeOver();
      seen.add(step);
      temporaryPods.add(world.nodes.pods.find(({ broker }) => broker === 2)?.uid);
    });
    expect([world.volumes, world.deleted, temporaryPods.size - 1]).toEqual([["new 1Gi", "new 1Gi"], [0, 1, 2], 1]);
  });

  test("together with a roll", async () => {
    const world = await VolumeWorld.started({ spec: { replicas: 2 }, assignments: [[0, 1]], healsAfterMs: 3000 });
    world.edit({ storage: NEW_STORAGE });
    await world.until("Draining");
    for (const broker of [0, 1, 2]) world.stopped.add(broker);
    world.edit({ image: "tidemark:2" });
    await world.finish(async () => expect(world.brokers.rows[0]!.isr).not.toEqual([]));
    expect(world.nodes.pods.map(({ image }) => image)).toEqual(["tidemark:2", "tidemark:2"]);
    expect(world.volumes).toEqual(["new 1Gi", "new 1Gi"]);
  });

  test.each([
    ["Draining broker 0", 0, [0, 1, 2]],
    ["Draining broker 0", 1, [0, 1, 2]],
    // Healing has priority over the return, so broker 0 takes the position of broker 1.
    ["Starting broker 0", 1, [1, 0, 2]],
    ["Waiting for reassignments", 0, [0, 1, 2]],
  ])("although, at '%s', broker %d fails until healing starts", async (step, broker, replicas) => {
    const world = await VolumeWorld.started({ nodes: FOUR_NODES, assignments: [[0, 1, 2]] });
    world.edit({ storage: NEW_STORAGE });
    await world.until(step);
    const deleted = [...world.deleted];
    world.stopped.add(broker);
    world.setPod(`shop-broker-${broker}`, "starting");
    await world.pass(7000);
    expect(world.deleted).toEqual(deleted);
    expect(world.state()).toContain(`Waiting for broker ${broker} to run`);
    world.nodes.deletePod(broker);
    world.expected = [replicas];
    await world.finish();
    expect(world.deleted).toEqual([0, 1, 2, 3]);
  });

  test.each([1, 3])("although spec.replicas changes from 2 to %d", async (replicas) => {
    const world = await VolumeWorld.started({ spec: { replicas: 2 }, nodes: FOUR_NODES, assignments: [[0]] });
    world.edit({ storage: NEW_STORAGE });
    await world.until("Draining");
    world.edit({ replicas });
    await world.finish();
    expect(world.volumes).toEqual(Array(replicas).fill("new 1Gi"));
    expect(world.nodes.claim(replicas - 1)?.temporaryFor).toBeUndefined();
  });
});

test.each([
  ["to create the pod", "AsWished"],
  ["Starting temporary", "AsWished"],
  ["Draining", "AsWished"],
  ["Restarting", "AsWished"],
  ["Starting broker", "DiffersFromSpec"],
  ["Waiting for reassignments", "DiffersFromSpec"],
  ["Removing", "DiffersFromSpec"],
])("restoring the spec at '%s' cancels the replacement, and the volumes are %s", async (step, reason) => {
  const world = await replacing();
  await world.until(step);
  world.edit({ storage: OLD_STORAGE });
  await world.finish();
  expect(world.condition("StorageResized")?.reason).toBe(reason);
});

describe("temporary brokers", () => {
  test("get Services and certificates, but do not appear in spec.replicas", async () => {
    const world = await single({
      listeners: [{ name: "edge", port: 9094, type: "nodeport", tls: {}, security: "Open" }],
    });
    const service = (id: number): KubernetesObject | null => world.kubernetes.see("Service", `shop-broker-${id}-edge`);
    const before = service(0);
    world.edit({ storage: NEW_STORAGE });
    await world.until("Draining");
    expect(service(1)).toHaveProperty("spec.ports.0.nodePort");
    expect(secretText(world.kubernetes.see("Secret", "shop-listener-tls"), "edge.tls.crt")).toContain("10.1.0.2");
    expect(world.kubernetes.see("Cluster", "shop")).toHaveProperty("spec.replicas", 1);
    await world.finish();
    expect([service(0), service(1)]).toEqual([before, null]);
  });

  test("do not start until a supplied certificate has their names, also after a failover", async () => {
    const world = await single();
    const supply = (brokers: number[]): void => {
      const chain = brokers.map((id) => `shop-broker-${id}.shop-brokers.apps.svc`).join();
      const data = { "tls.crt": btoa(`${chain},shop-bootstrap.apps.svc`), "tls.key": btoa("key") };
      world.kubernetes.put({ apiVersion: "v1", kind: "Secret", metadata: { name: "corp", namespace: "apps" }, data });
    };
    supply([0]);
    world.stopped.add(0);
    world.edit({ listeners: [{ name: "internal", port: 9092, tls: { secretName: "corp" } }] });
    await world.finish();
    world.edit({ storage: NEW_STORAGE });
    await world.until("not valid for shop-broker-1.shop-brokers.apps.svc, a temporary broker");
    await world.takeOver();
    await world.pass(2000);
    expect(world.nodes.pods).toHaveLength(1);
    supply([0, 1]);
    await world.finish();
  });

  test("raise no replication factor, which would keep them from being removed", async () => {
    const world = await replacing();
    world.brokers.cluster.controller.configure({
      "offsets.topic.replication.factor": "3",
      [REASSIGN_AFTER_KEY]: "1000",
    });
    await world.brokers.cluster.createTopic(OFFSETS_TOPIC, [[0]]);
    world.expected = [[0], [0]];
    await world.finish();
    expect(world.assignments).toEqual([[0], [0]]);
  });

  test("count towards the limit of brokers", () => {
    const step = addTemporaryBrokers({ brokers: 100 } as Situation, 101);
    expect([step.actions, step.conditionState.message]).toEqual([undefined, expect.stringContaining("more than 100")]);
  });
});
