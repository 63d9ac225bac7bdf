import { describe, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { demotedBrokers } from "../../../ports/cluster-overview.ts";
import { LOCAL_STORAGE, NEW_STORAGE, VolumeWorld } from "../volumes/testing/volume-world.ts";

const demotedIn = (world: VolumeWorld): number[] =>
  demotedBrokers(world.brokers.inspector.overview()).map(({ id }) => id);

async function demote(world: VolumeWorld, ids: number[]): Promise<void> {
  for (const id of ids) world.stopped.add(id);
  world.edit({ demotedBrokers: ids });
  await world.pass(3000);
}

describe("spec.demotedBrokers", () => {
  test("demotes a broker, and the Cluster stays reconciled", async () => {
    const world = await VolumeWorld.started();
    await demote(world, [1]);
    expect(demotedIn(world)).toEqual([1]);
    expect(world.state("Degraded")).toMatch(/^True DemotionRequested: Broker 1 on node b1 is demoted/);
    expect(world.state("Reconciled")).toMatch(/^True/);
  });

  test("ends only its own demotions, also after an operator failover", async () => {
    const world = await VolumeWorld.started({ assignments: [] });
    await demote(world, [1]);
    await world.brokers.cluster.admin({ kind: "demoteBroker", broker: brokerId(2), isDemoted: true });
    await world.takeOver();
    await demote(world, []);
    expect(demotedIn(world)).toEqual([2]);
    expect(world.condition("DemotionsApplied")).toBeUndefined();
  });

  test.each([
    { ids: [1, 7], demoted: [1], problem: /^True BrokerNotFound: Broker 7 does not exist/ },
    { ids: [0, 1, 2], demoted: [0, 1], problem: /^True DemotionRejected: .*take over from broker 2/ },
  ])("reports what it cannot apply of $ids, until that is corrected", async ({ ids, demoted, problem }) => {
    const world = await VolumeWorld.started({ assignments: [] });
    await demote(world, ids);
    expect(demotedIn(world)).toEqual(demoted);
    expect(world.state("Stalled")).toMatch(problem);
    await demote(world, [2]);
    expect([demotedIn(world), world.condition("Reconciled")?.status]).toEqual([[2], "True"]);
  });
});

describe("a demoted broker", () => {
  test("is removed by a scale-down, and its id is then reported", async () => {
    const nodes = ["a1", "b1", "c1", "d1"];
    const world = await VolumeWorld.started({ spec: { replicas: 4 }, nodes, assignments: [[3, 0, 1], [3]] });
    await demote(world, [3]);
    world.edit({ replicas: 3 });
    await world.until(() => world.condition("Stalled")?.reason === "BrokerNotFound");
    await world.until(() => world.deleted.length > 0);
    expect(world.deleted).toEqual([3]);
  });

  test("gets its new volume first, and the other volumes wait for the end of the demotion", async () => {
    const world = await VolumeWorld.started({ nodes: ["a1", "b1", "c1", "d1"] });
    await demote(world, [2]);
    world.edit({ storage: NEW_STORAGE });
    await world.until("remove 2 from spec.demotedBrokers");
    expect(world.deleted).toEqual([2]);
    await demote(world, []);
    await world.finish();
  });

  test("leaves a retired node, and gets its replicas back after the demotion", async () => {
    const world = await VolumeWorld.started({ spec: { storage: LOCAL_STORAGE } });
    world.nodes.add(["d1"]);
    await demote(world, [0]);
    world.retire("a1");
    await world.until("remove 0 from spec.demotedBrokers");
    await demote(world, []);
    await world.finish();
    expect(world.placement).toBe("d1 b1 c1");
  });
});

describe("the volume of a demoted broker is replaced", () => {
  const nodes = ["a1", "b1", "c1", "d1", "e1", "f1"];

  test.each([
    { during: "the drain of another broker", progress: "Draining broker 0:", deleted: [2] },
    { during: "the return of another broker's replicas", progress: "Waiting for reassignments", deleted: [0, 2] },
  ])("although the demotion stalls $during", async ({ progress, deleted }) => {
    const world = await VolumeWorld.started({ nodes, assignments: [[0, 1, 2]] });
    world.edit({ storage: NEW_STORAGE });
    await world.until(progress);
    world.brokers.isCopying = false;
    await demote(world, [2]);
    world.brokers.isCopying = true;
    await world.until("remove 2 from spec.demotedBrokers");
    expect(world.deleted).toEqual(deleted);
    await demote(world, []);
    await world.finish();
  });

  test("although the demotion stalls a scale-up", async () => {
    const world = await VolumeWorld.started({ nodes, assignments: Array(4).fill([0, 1, 2]) });
    world.brokers.isCopying = false;
    world.edit({ replicas: 4 });
    await world.until("Moving partitions to the new brokers");
    await demote(world, [2]);
    world.brokers.isCopying = true;
    await world.until("ScaleUpBlocked");
    world.edit({ storage: NEW_STORAGE });
    await world.until("remove 2 from spec.demotedBrokers");
    expect(world.deleted).toEqual([2]);
  });

  test("although a roll waits for the demotion", async () => {
    const world = await VolumeWorld.started({ nodes, assignments: [[0, 1, 2]] });
    await demote(world, [2]);
    world.edit({ image: "tidemark:2" });
    await world.until("The rolling restart waits for broker 2");
    // The roll continues once the demoted broker is empty.
    world.stopped.add(0).add(1);
    world.edit({ storage: NEW_STORAGE });
    await world.until(() => world.deleted.length > 0);
    expect(world.deleted).toEqual([2]);
    await demote(world, []);
    await world.finish();
  });
});
