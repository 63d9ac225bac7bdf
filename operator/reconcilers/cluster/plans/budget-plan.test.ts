import { describe, expect, test } from "@jest/globals";
import { brokerId, partitionIndex } from "#base/ids.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { budgetIn } from "../../../specs/disruption-budget.ts";
import { brokerWith, partitionWith, SLOW_DISK, topicWith } from "../../testing/fake-controls.ts";
import { World } from "../../testing/world.ts";

const BROKERS = [0, 1, 2, 3, 4, 5];
const APART = [
  [0, 2, 4],
  [1, 3, 5],
];
const podOf = (broker: number): string => `shop-broker-${broker}`;
const objectOf = (world: World) => world.kubernetes.see("PodDisruptionBudget", "shop")!;

/** The brokers that the budget does not cover. */
function exempt(world: World): number[] {
  const budget = budgetIn(objectOf(world));
  if (budget.exempt.length > 0) expect(budget.maxUnavailable).toBe(0);
  return budget.exempt.map((pod) => Number(pod.at(-1)));
}

/** Reports a status as the disruption controller does, then lets the operator react. */
async function settle(world: World, status: object = {}): Promise<void> {
  await world.pass(1000);
  const budget = objectOf(world);
  const isReady = (pod: object): boolean => JSON.stringify(pod).includes('"type":"Ready","status":"True"');
  const currentHealthy = world.kubernetes.all("Pod").filter(isReady).length;
  const current = { observedGeneration: budget.metadata.generation, currentHealthy, ...status };
  world.kubernetes.put({ ...budget, status: current });
  await world.pass(1000);
}

/** Two brokers on each of three nodes. `outOfSync`: brokers that run, but are in no ISR. */
async function started(assignments = APART, spec: Partial<ClusterSpec> = {}) {
  const world = new World();
  const evicted = new Set<number>();
  world.nodeOf = (pod) => (evicted.has(Number(pod.at(-1))) ? "" : `n${Math.floor(Number(pod.at(-1)) / 2)}`);
  world.podFate = (pod) => (evicted.has(Number(pod.at(-1))) ? "Unschedulable" : "ready");
  await world.start({ replicas: 6, ...spec });
  const report = (outOfSync: readonly number[] = []): void => {
    const known = world.control.status().brokers;
    world.control.set({
      topics: [topicWith()],
      brokers: BROKERS.map((id) => brokerWith(id, { ...known[id], isFenced: evicted.has(id) })),
      partitions: assignments.map((ids, index) => {
        const isr = ids.filter((id) => !evicted.has(id) && !outOfSync.includes(id)).map(brokerId);
        const [partition, minIsr] = [partitionIndex(index), Math.ceil(ids.length / 2)];
        return partitionWith({ partition, replicas: ids.map(brokerId), isr, leader: isr[0] ?? brokerId(-1), minIsr });
      }),
    });
  };
  /** Evicts a broker whose local volume keeps it from moving, or lets it return. */
  const toggle = (broker: number): void => {
    if (!evicted.delete(broker)) evicted.add(broker);
    world.kubernetes.remove({ kind: "Pod", namespace: "apps", name: podOf(broker) });
    report();
  };
  report();
  await settle(world);
  return { world, toggle, report };
}

describe("a drain", () => {
  test.each([{}, { brokersPerNode: 2 }])("may take a node's other brokers, and only those (%j)", async (spec) => {
    const { world, toggle } = await started(APART, spec);
    expect(budgetIn(objectOf(world))).toMatchObject({ maxUnavailable: 1, exempt: [] });
    toggle(2);
    await settle(world);
    expect(exempt(world)).toEqual([2, 3]);
    toggle(3);
    toggle(2);
    toggle(3);
    await settle(world);
    expect(budgetIn(objectOf(world))).toMatchObject({ maxUnavailable: 1, exempt: [] });
  });

  test("continues under an operator that never saw the evicted pod", async () => {
    const { world, toggle, report } = await started();
    await world.reconcilers.stop();
    toggle(2);
    await world.takeOver();
    await world.pass(10_000);
    expect(exempt(world)).toEqual([]);
    world.control.set({ condition: "active" });
    report();
    await settle(world);
    expect(exempt(world)).toEqual([2, 3]);
  });

  test.each([
    ["has a replica of the same partition", [[2, 3, 4]], [2]],
    ["has a replica of a partition that can spare two", [[0, 1, 2, 3, 4]], [2, 3]],
    ["has the only replica of a partition", [[3]], [2, 3]],
  ])("respects min ISR when the second broker %s", async (_, assignments, expected) => {
    const { world, toggle } = await started(assignments);
    toggle(2);
    await settle(world);
    expect(exempt(world)).toEqual(expected);
  });

  test("stops when a replica on another node leaves the ISR, or a pod there is unavailable", async () => {
    const { world, toggle, report } = await started();
    toggle(2);
    await settle(world);
    report([5]);
    await settle(world);
    expect(exempt(world)).toEqual([2]);
    report();
    await settle(world);
    await settle(world);
    expect(exempt(world)).toEqual([2, 3]);
    world.setPod(podOf(0), "starting");
    await settle(world);
    expect(exempt(world)).toEqual([]);
  });

  test.each([
    ["was admitted", { disruptedPods: { [podOf(5)]: "2026-01-01T00:00:00Z" } }],
    ["only Kubernetes has seen", { currentHealthy: 4 }],
  ])("gets no exemption beside an eviction on another node that %s", async (_, status) => {
    const { world, toggle } = await started();
    await settle(world, status);
    toggle(2);
    await settle(world, status);
    expect(exempt(world)).toEqual([]);
  });
});

describe("a roll", () => {
  const deletions = (world: World) => world.kubernetes.writes.filter((write) => write.startsWith("delete Pod"));

  test("waits for an eviction that was admitted", async () => {
    const { world } = await started();
    await settle(world, { disruptedPods: { [podOf(0)]: "2026-01-01T00:00:00Z" } });
    world.edit({ image: "tidemark:2" });
    await world.pass();
    expect(deletions(world)).toEqual([]);
    await settle(world);
    expect(deletions(world)).not.toEqual([]);
  });

  test("deletes no pod if an eviction is admitted just before it blocks evictions", async () => {
    const { world } = await started();
    const { kubernetes } = world;
    const apply = kubernetes.apply.bind(kubernetes);
    kubernetes.apply = (object) => {
      if (object.kind === "PodDisruptionBudget") {
        kubernetes.put({ ...objectOf(world), status: { disruptedPods: { [podOf(0)]: "2026-01-01T00:00:00Z" } } });
      }
      return apply(object);
    };
    world.edit({ image: "tidemark:2" });
    await world.pass();
    expect([deletions(world), world.reconciles.get("cluster error")]).toEqual([[], undefined]);
  });
});

test("replicas that meet on a node are reported without spec.brokersPerNode, and not moved", async () => {
  const { world } = await started();
  expect(world.condition("ReplicasSpread")?.status).toBe("Unknown");
  world.nodeOf = () => "n0";
  world.kubernetes.remove({ kind: "Pod", namespace: "apps", name: podOf(4) });
  await world.pass();
  const message = expect.stringMatching(/orders-0.*0, 1, 4 on n0/);
  expect(world.condition("ReplicasSpread")).toMatchObject({ status: "False", reason: "SharedNode", message });
  expect(world.kubernetes.events.filter(({ reason }) => reason === "SharedNode")).toMatchObject([{ type: "Warning" }]);
  expect(world.control.requests.map(({ kind }) => kind)).not.toContain("rebalance");
});

describe("a demotion", () => {
  function demote(world: World, ids: readonly number[]): void {
    const { brokers } = world.control.status();
    world.control.set({
      brokers: brokers.map(({ demotion: _, ...row }) => (ids.includes(row.id) ? { ...row, demotion: SLOW_DISK } : row)),
    });
  }

  test.each([
    { name: "exempts the pods of the broker's node", demoted: [2], outOfSync: [2], expected: [2, 3] },
    { name: "protects a broker that an ISR needs", demoted: [2], outOfSync: [4], expected: [] },
    { name: "protects a broker that must rejoin an ISR", demoted: [2], outOfSync: [2, 4], expected: [3] },
    { name: "on two nodes exempts brokers outside the ISRs", demoted: [2, 5], outOfSync: [2, 5], expected: [2, 5] },
    { name: "on two nodes protects brokers that share an ISR", demoted: [2, 4], outOfSync: [], expected: [] },
  ])("$name", async ({ demoted, outOfSync, expected }) => {
    const { world, report } = await started();
    demote(world, demoted);
    report(outOfSync);
    await settle(world);
    expect([exempt(world), budgetIn(objectOf(world)).maxUnavailable]).toEqual([expected, 0]);
  });

  test("exempts a broker that has its own node, unless another pod is unavailable", async () => {
    const world = new World();
    world.nodeOf = (pod) => `n${pod.at(-1)}`;
    await world.start();
    world.control.set({ topics: [topicWith()], partitions: [partitionWith()] });
    demote(world, [2]);
    await settle(world);
    expect(exempt(world)).toEqual([2]);
    world.setPod(podOf(1), "Unschedulable");
    await settle(world);
    expect(exempt(world)).toEqual([]);
    demote(world, []);
    await settle(world);
    expect(budgetIn(objectOf(world))).toMatchObject({ maxUnavailable: 1, exempt: [] });
  });
});
