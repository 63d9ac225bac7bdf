import { describe, expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { RETIRE_ANNOTATION } from "../../../specs/naming.ts";
import { ZONE_KEY } from "./testing/simulated-nodes.ts";
import { forbidden, LOCAL_STORAGE, OLD_STORAGE, VolumeWorld } from "./testing/volume-world.ts";

const rack = { topologyKey: ZONE_KEY };

/** Three brokers with local volumes on a1, b1 and c1. */
async function withFreeNodes(free: string[], spec: Partial<ClusterSpec> = {}): Promise<VolumeWorld> {
  const world = await VolumeWorld.started({
    spec: { brokersPerNode: 1, rack, storage: LOCAL_STORAGE, ...spec },
    assignments: [[0, 1, 2]],
  });
  world.nodes.add(free);
  return world;
}

/** The specs of the brokers' budget and of the retirement budget. */
const budgetsOf = ({ kubernetes }: VolumeWorld): unknown[] =>
  ["shop", "shop.retiring"].map((name) => kubernetes.see("PodDisruptionBudget", name)?.["spec"]);

describe("retiring nodes", () => {
  test("moves the brokers of each node within their rack, and says when partitions are in fewer racks", async () => {
    const world = await VolumeWorld.started({
      spec: { replicas: 6, brokersPerNode: 2, rack, storage: LOCAL_STORAGE },
      assignments: [[0, 2, 4], [5, 3, 1], [3, 0], [4]],
    });
    world.nodes.add(["a2", "a3", "b2", "c2"]);
    world.retire("a1", "b1", "c1");
    await world.until("Until they return, rack b has no replica.");
    await world.finish();
    expect(world.placement).toBe("a3 a3 b2 b2 c2 c2");
    expect(world.state("NodesRetired")).toMatch(/^True Retired/);
    expect(world.history.join()).not.toMatch(/Blocked|More free nodes/);
  });

  test("adds another temporary broker if two have started in a rack that its regular broker has left", async () => {
    const world = await VolumeWorld.started({
      spec: { replicas: 2, brokersPerNode: 1, rack, storage: LOCAL_STORAGE },
      nodes: ["a1", "b1", "a2", "a3", "b2", "b3"],
      assignments: [[0, 1]],
    });
    world.retire("a1");
    await world.until("Draining broker 0");
    world.nodes.add(["c1", "c2"]);
    world.retire("a1", "b1");
    await world.finish();
    expect(world.placement).toBe("c1 b3");
  });

  test("needs only one free node where brokers may share nodes", async () => {
    const world = await VolumeWorld.started({ spec: { storage: LOCAL_STORAGE } });
    world.nodes.add(["d1"]);
    world.retire("a1");
    await world.finish();
    expect(world.placement).toBe("d1 b1 c1");
  });

  test("asks for a node for each broker that shares one without brokersPerNode", async () => {
    const world = await VolumeWorld.started({ spec: { storage: LOCAL_STORAGE }, nodes: ["a1"], assignments: [] });
    world.nodes.add(["a2"]);
    world.retire("a1");
    await world.until("More free nodes are needed to finish: 2.");
    expect(world.deleted).toEqual([]);
  });

  test("names all missing nodes before a volume is deleted, and can use an emptied node again", async () => {
    const world = await VolumeWorld.started({ spec: { brokersPerNode: 1, storage: LOCAL_STORAGE } });
    world.nodes.add(["d1"]);
    world.retire("a1", "b1");
    await world.until("No node is free for broker 0 of node a1. Add a node. More free nodes are needed to finish: 2.");
    expect([world.condition("Stalled")?.status, world.draining]).toEqual(["True", []]);
    world.nodes.add(["e1"]);
    await world.until("Draining broker 0");
    expect([world.state(), world.deleted]).toEqual([expect.stringContaining("needed to finish: 1."), []]);
    await world.until("No node is free for broker 1");
    world.nodes.add(["a1"]);
    world.retire("b1");
    await world.finish();
    expect([world.placement, world.deleted]).toEqual(["e1 a1 c1", [0, 1, 3]]);
  });

  test("keeps the volume if the free node disappears during the drain, and can then be cancelled", async () => {
    const world = await withFreeNodes(["b2", "a2"]);
    world.retire("a1");
    await world.until("Draining");
    world.nodes.lose("a2");
    await world.until("Add a node in rack a.");
    world.edit({}, {});
    await world.finish();
    expect([world.deleted, world.condition("NodesRetired")]).toEqual([[3], undefined]);
  });

  test.each([
    ["a1", "was bound on a retired node"],
    ["c2", "which lowers the spread"],
  ])("reports a new volume on %s, and does not replace it again", async (node, message) => {
    const world = await withFreeNodes(["b2", "a2", "c2"]);
    world.nodes.forcedNode = (broker) => (broker === 0 ? node : undefined);
    world.retire("a1");
    await world.until(message);
    await world.takeOver();
    await world.pass(4000);
    expect([world.condition("Stalled")?.status, world.draining, world.deleted]).toEqual(["True", [0], [0]]);
    world.nodes.forcedNode = () => undefined;
    world.nodes.deleteClaim(0);
    world.nodes.deletePod(0);
    await world.finish();
    expect(world.placement).toBe("a2 b1 c1");
  });

  test("restarts no broker on a retired node when spec.affinity is narrowed too early", async () => {
    const world = await withFreeNodes(["b2", "a2"]);
    const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "NotIn" as const, values: ["a1"] }];
    const nodeAffinity = {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
    };
    world.stopped.add(1).add(2);
    world.retire("a1");
    world.edit({ affinity: { nodeAffinity } });
    await world.finish();
    expect(world.placement).toBe("a2 b1 c1");
  });

  test("says how to restart a broker that was evicted from a retired node", async () => {
    const world = await VolumeWorld.started({ spec: { replicas: 1, storage: LOCAL_STORAGE }, assignments: [[0]] });
    world.brokers.isCopying = false;
    world.retire("a1");
    await world.until("Draining");
    world.stopped.add(0);
    world.nodes.deletePod(0);
    await world.until(() => world.brokers.inspector.overview().stalledMoves !== undefined);
    await world.pass(2500);
    expect(world.state()).toContain("uncordon that node");
  });

  test("starts nothing for an unknown or uncordoned node, or without permission", async () => {
    const world = await withFreeNodes(["b2", "a2"]);
    world.edit({}, { [RETIRE_ANNOTATION]: "a1, z9" });
    await world.until("kubectl cordon a1");
    expect(world.state("NodesRetired")).toContain("False NodeNotFound: Node z9 does not exist.");
    world.kubernetes.failures.set("list Node", forbidden("nodes is forbidden"));
    world.retire("a1");
    await world.until("requires rbac.lostVolumes: true");
    expect([world.condition("NodesRetired")?.status, world.nodes.claim(3)]).toEqual(["Unknown", undefined]);
  });

  test("copies no volume that appears to be a network volume until its class is declared local", async () => {
    const world = await withFreeNodes(["b2", "a2"], { storage: OLD_STORAGE });
    world.retire("a1");
    await world.finish();
    expect([world.condition("NodesRetired")?.status, world.deleted]).toEqual(["True", []]);
    expect(world.state("NodesRetired")).toContain("assumes that StorageClass old has network volumes");
    expect(budgetsOf(world)).toMatchObject([{ maxUnavailable: 1 }, undefined]);
    world.edit({ storage: { ...OLD_STORAGE, localStorageClasses: ["old"] } });
    await world.finish();
    expect([world.placement, world.deleted]).toEqual(["a2 b1 c1", [0, 3]]);
    expect(world.state("NodesRetired")).toMatch(/^True .* can be drained\.$/);
  });

  test("counts a node that was emptied and removed as retired, but never a mistyped name", async () => {
    const world = await withFreeNodes(["b2", "a2"]);
    world.retire("a1");
    await world.until(() => world.placement.startsWith("a2"));
    world.nodes.lose("a1");
    await world.takeOver();
    await world.finish();
    expect(world.state("NodesRetired")).toMatch(/^True Retired/);
    world.edit({}, { [RETIRE_ANNOTATION]: "a1,z9" });
    await world.pass(3000);
    expect(world.state("NodesRetired")).toContain("False NodeNotFound: Node z9 does not exist.");
    world.edit({}, {});
    await world.pass(3000);
    expect(world.kubernetes.see("Cluster", "shop")).not.toHaveProperty("status.retiringNodes");
  });

  test("does not count a node that was removed with its volume as retired", async () => {
    const world = await withFreeNodes([]);
    world.retire("a1");
    await world.pass(3000);
    world.loseNodeOf(0);
    await world.pass(3000);
    expect(world.state("NodesRetired")).toMatch(/^False NodeNotFound: Node a1 was removed, .* data-shop-broker-0/);
  });
});

describe("a broker with a local volume on a retired node", () => {
  const selecting = (operator: string, maxUnavailable: number): object => ({
    maxUnavailable,
    selector: { matchExpressions: [{ operator, values: ["shop-broker-0"] }] },
  });

  async function draining(): Promise<VolumeWorld> {
    const world = await withFreeNodes(["b2", "a2"]);
    world.brokers.isCopying = false;
    world.retire("a1");
    await world.until("Draining");
    await world.pass(2000);
    return world;
  }

  test.each(["complete", "cancelled"])("is the only protected one until the retirement is %s", async (end) => {
    const world = await draining();
    expect(budgetsOf(world)).toMatchObject([selecting("NotIn", 2), selecting("In", 0)]);
    if (end === "cancelled") world.edit({}, {});
    world.brokers.isCopying = true;
    await world.finish();
    expect(budgetsOf(world)).toMatchObject([{ maxUnavailable: 1 }, undefined]);
    expect(budgetsOf(world)[0]).not.toHaveProperty("selector.matchExpressions");
  });

  test("stays protected while Nodes cannot be read", async () => {
    const world = await draining();
    world.kubernetes.failures.set("list Node", forbidden("nodes is forbidden"));
    await world.takeOver();
    await world.until("cannot be read");
    expect(budgetsOf(world)[1]).toMatchObject({ ...selecting("In", 0) });
  });

  test("stays protected, and uses up the budget of the others, while its container restarts", async () => {
    const world = await draining();
    world.stopped.add(0);
    world.setPod("shop-broker-0", "CrashLoopBackOff");
    await world.pass(1000);
    expect(budgetsOf(world)).toMatchObject([selecting("NotIn", 1), selecting("In", 0)]);
  });
});

describe("a node that is lost during a retirement", () => {
  test.each([0, 1, 3])("with broker %d delays it until the lost volume is replaced", async (broker) => {
    const world = await withFreeNodes(["b2", "b3", "a2"], { storage: { ...LOCAL_STORAGE, replaceLostVolumes: true } });
    world.retire("a1");
    await world.until("Draining");
    world.loseNodeOf(broker);
    await world.finish();
    expect(world.placement).toMatch(/^a2 b\d c1$/);
  });

  test("with the temporary broker ends the drain, so that the partitions regain their replicas", async () => {
    const world = await withFreeNodes(["b2", "a2"]);
    world.retire("a1");
    await world.until(() => world.assignments[0]!.join() === "3,1,2");
    world.loseNodeOf(3);
    await world.until(() => world.brokers.rows[0]!.isr.join() === "0,1,2");
    expect(world.deleted).toEqual([]);
  });
});

test.each([
  ["class", { storageClass: "missing" }],
  ["size", { size: "2Pi" }],
  ["VolumeAttributesClass", { volumeAttributesClass: "missing" }],
])("a temporary broker proves no %s that was set after its volume was provisioned", async (_, change) => {
  const world = await VolumeWorld.started({ spec: { replicas: 1, storage: LOCAL_STORAGE }, assignments: [[0]] });
  world.nodes.volumeBytesMax = 2 ** 40;
  world.brokers.isCopying = false;
  world.retire(world.placement);
  await world.until(() => world.draining.length > 0);
  world.edit({ storage: { ...LOCAL_STORAGE, ...change } });
  world.brokers.isCopying = true;
  await world.pass(30_000);
  expect(world.deleted).not.toContain(0);
});
