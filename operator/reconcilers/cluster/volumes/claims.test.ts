import { describe, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { LOCAL_STORAGE, forbidden, OLD_STORAGE, VolumeWorld } from "./testing/volume-world.ts";

const PVC = "PersistentVolumeClaim";

const single = (): Promise<VolumeWorld> => VolumeWorld.started({ spec: { replicas: 1 }, assignments: [] });
const budgetOf = (world: VolumeWorld): unknown => world.kubernetes.all("PodDisruptionBudget")[0]!["spec"];
const storageSays = (world: VolumeWorld, text: string): Promise<void> =>
  world.until(() => world.state("StorageResized").includes(text));

function setStatus(world: VolumeWorld, fields: object): void {
  const claim = world.kubernetes.all(PVC)[0]!;
  world.kubernetes.put({ ...claim, status: { ...(claim["status"] as object), ...fields } });
}

describe("a PVC that someone has deleted", () => {
  test("is reported with the steps that rescue its volume", async () => {
    const world = await VolumeWorld.started();
    world.nodes.deleteClaim(0);
    await world.pass(3000);
    expect(world.state("Degraded")).toMatch(/^True ClaimDeleted: PVC data-shop-broker-0 .*Retain.*restarts empty/);
    expect(world.kubernetes.events).toContainEqual(
      expect.objectContaining({ type: "Warning", reason: "ClaimDeleted" }),
    );
    expect(budgetOf(world)).toMatchObject({ maxUnavailable: 1 });
  });

  test("blocks its broker's roll and all evictions until the only copies have moved", async () => {
    const world = await VolumeWorld.started({ assignments: [[1]] });
    world.nodes.deleteClaim(1);
    world.edit({ image: "tidemark:2" });
    await world.until("The rolling restart is paused");
    await world.takeOver();
    await world.pass(3000);
    expect(world.state("Stalled")).toMatch(/^True ClaimDeleted: .*the only copy of 1 partitions/);
    expect(budgetOf(world)).toMatchObject({ maxUnavailable: 0 });
    const partitions = [{ topic: "t0", partition: 0, replicas: [brokerId(2)] }];
    await world.brokers.cluster.admin({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: false });
    world.expected = [[2]];
    // The old copy may disappear before its broker confirms the removal, but not before the new one is synced.
    world.nodes.onVolumeLost = () => {
      expect(world.brokers.rows[0]).toMatchObject({ replicas: [2] });
      expect(world.brokers.rows[0]!.awaitsSync).toBeUndefined();
    };
    await world.finish();
    expect(world.nodes.pods[1]!.image).toBe("tidemark:2");
    expect(budgetOf(world)).toMatchObject({ maxUnavailable: 1 });
  });
});

describe("the PVCs follow the spec", () => {
  test("to another VolumeAttributesClass, without a restart", async () => {
    const world = await single();
    world.edit({ storage: { ...OLD_STORAGE, volumeAttributesClass: "fats" } });
    await storageSays(world, "False Modifying");
    setStatus(world, { modifyVolumeStatus: { status: "Infeasible" } });
    await world.until("False ModifyFailed");
    world.edit({ storage: { ...OLD_STORAGE, volumeAttributesClass: "fast" } });
    await world.until(() => world.nodes.claim(0)?.attributes?.requested === "fast");
    setStatus(world, { modifyVolumeStatus: undefined, currentVolumeAttributesClassName: "fast" });
    await world.finish();
    expect(world.kubernetes.writes.filter((write) => write.startsWith("delete"))).toEqual([]);
  });

  test("when an excessive size is corrected", async () => {
    const world = await single();
    world.nodes.expands = false;
    world.edit({ storage: { ...OLD_STORAGE, size: "3Ti" } });
    await storageSays(world, "Expanding data-shop-broker-0 to 3Ti");
    world.edit({ storage: OLD_STORAGE });
    await storageSays(world, "requests 3Ti of StorageClass old, and has 2Gi");
    world.kubernetes.failures.set(`patch ${PVC}`, forbidden("field can not be less than previous value"));
    world.edit({ storage: { ...OLD_STORAGE, size: "3Gi" } });
    await storageSays(world, "lowering a request requires Kubernetes 1.34");
    world.kubernetes.failures.clear();
    await world.until(() => world.volumes[0] === "old 3Gi");
    world.nodes.expands = true;
    await world.finish();
    expect(world.state("StorageResized")).toBe("True AsWished: Every volume has size 3Gi.");
  });

  test("when a scale-up whose PVC was never bound is reverted", async () => {
    const world = await single();
    world.nodes.cordon(["a1", "b1", "c1"]);
    world.edit({ replicas: 2 });
    await storageSays(world, "Not bound yet: data-shop-broker-1.");
    world.edit({ replicas: 1 });
    await world.finish();
    expect(world.kubernetes.see("PersistentVolumeClaim", "data-shop-broker-1")).toBeNull();
  });

  test.each([
    { dataSource: { kind: "VolumeSnapshot", name: "monday" } },
    { dataSourceRef: { kind: "VolumeSnapshot", name: "monday" } },
    { volumeName: "retained" },
    { selector: { matchLabels: { broker: "1" } } },
  ])("except for a Pending PVC with %j, which may refer to data", async (source) => {
    const world = await single();
    world.nodes.cordon(["a1", "b1", "c1"]);
    world.edit({ replicas: 2 });
    await storageSays(world, "Not bound yet: data-shop-broker-1.");
    const claim = world.kubernetes.see(PVC, "data-shop-broker-1")!;
    const spec = { ...(claim["spec"] as object), resources: { requests: { storage: "3Gi" } }, ...source };
    world.kubernetes.put({ ...claim, spec });
    await world.pass(3000);
    world.edit({ replicas: 1 });
    await world.pass(3000);
    expect(world.kubernetes.see(PVC, "data-shop-broker-1")).toMatchObject({ spec });
  });

  test("in place if their class can expand them, also with replaceOutdatedVolumes", async () => {
    const world = await single();
    world.edit({ storage: { ...OLD_STORAGE, size: "3Gi", replaceOutdatedVolumes: true } });
    await world.finish();
    expect([world.volumes, world.deleted]).toEqual([["old 3Gi"], []]);
  });
});

test("a roll waits while a healed broker without a volume would take the node of a restarting broker", async () => {
  const world = await VolumeWorld.started({
    spec: { storage: LOCAL_STORAGE, brokersPerNode: 1 },
    assignments: [
      [0, 1],
      [2, 0],
    ],
  });
  world.loseNodeOf(2);
  world.nodes.deleteClaim(2);
  await world.until(() => world.assignments.flat().every((broker) => broker !== 2));
  world.edit({ image: "tidemark:2" });
  await world.pass(10_000);
  expect(world.nodes.pods.map(({ node, image }) => `${node} ${image}`)).toEqual([
    "a1 tidemark:1",
    "b1 tidemark:1",
    " tidemark:2",
  ]);
  for (const broker of [0, 1]) world.stopped.add(broker);
  world.nodes.add(["c2"]);
  await world.until(
    () => world.nodes.pods.filter(({ isReady, image }) => isReady && image === "tidemark:2").length === 3,
  );
  expect(world.placement).toBe("a1 b1 c2");
});
