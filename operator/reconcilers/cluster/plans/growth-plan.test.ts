import { describe, expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { PAUSE_ANNOTATION } from "../../../specs/naming.ts";
import { brokerWith } from "../../testing/fake-controls.ts";
import { World } from "../../testing/world.ts";
import { forbidden, OLD_STORAGE, VolumeWorld } from "../volumes/testing/volume-world.ts";
import { claimTemplateOf } from "./stateful-set-plan.ts";
import { claimOf } from "./storage-plan.ts";

const PVC = "PersistentVolumeClaim";
const GIB = 2 ** 30;
const STORAGE = { size: "10Gi", maxSize: "60Gi" };

const requestsOf = ({ kubernetes }: World): string =>
  kubernetes
    .all(PVC)
    .map((claim) => claimOf(claim).requested)
    .join(" ");
const stepsOf = ({ kubernetes }: World): string[] =>
  kubernetes.events.flatMap(({ reason, message }) => (reason === "ExpandingVolumes" ? message : []));
const deletionsOf = ({ kubernetes }: World): string[] => kubernetes.writes.filter((one) => one.startsWith("delete"));

function stateOf(world: World): string {
  const { status, reason, message } = world.condition("StorageResized") ?? {};
  return `${status} ${reason}: ${message}`;
}

async function started(storage: ClusterSpec["storage"] = STORAGE): Promise<World> {
  const world = new World();
  await world.start({ storage });
  return world;
}

/** Broker 1 reports its disk, in GiB. */
async function report(world: World, used: number, total: number): Promise<void> {
  const disk = { usedBytes: used * GIB, totalBytes: total * GIB };
  const idle = { sizeBytes: 0, bytesInPerSecond: 0, bytesOutPerSecond: 0, eventLoopUtilization: 0 };
  const brokers = [{ broker: brokerWith(1).id, disk, ...idle }];
  const rest = { message: "", imbalancePercent: null, remainingPartitions: 0, hotPartitions: [] };
  world.control.set({ balancing: { state: "disabled", brokers, ...rest } });
  await world.pass(2000);
}

/** Gives these brokers' PVCs the capacity that they request, or another status. */
async function expand(world: World, brokers = [0, 1, 2], fields: object = {}): Promise<void> {
  for (const broker of brokers) {
    const claim = world.kubernetes.see(PVC, `data-shop-broker-${broker}`)!;
    const status = { phase: "Bound", capacity: { storage: claimOf(claim).requested }, ...fields };
    world.kubernetes.put({ ...claim, status });
  }
  await world.pass(2000);
}

describe("volumes grow", () => {
  test("together, fivefold in four steps, and up to maxSize", async () => {
    const world = await started();
    for (const size of [10, 15, 23, 35, 53, 60]) {
      await report(world, 0.75 * size, size);
      expect(requestsOf(world)).toBe(`${size}Gi ${size}Gi ${size}Gi`);
      await report(world, 0.76 * size, size);
      await expand(world);
    }
    expect(stepsOf(world)).toHaveLength(5);
    expect(stepsOf(world)[0]).toMatch(/broker 1 .* from 10Gi to 15Gi/);
    expect(stateOf(world)).toMatch(/^True MaxSizeReached: .*60Gi.*raise spec.storage.maxSize/);
    expect(claimTemplateOf(world.kubernetes.see("StatefulSet", "shop-broker"))?.size).toBe("60Gi");
    expect(deletionsOf(world).filter((one) => !one.includes("StatefulSet"))).toEqual([]);
    world.edit({ replicas: 4 });
    await world.pass(2000);
    expect(requestsOf(world)).toBe("60Gi 60Gi 60Gi 60Gi");
  });

  test("from their capacity, if the provisioner gave more than was requested", async () => {
    const world = await started();
    await expand(world, [0, 1, 2], { capacity: { storage: "20Gi" } });
    await report(world, 19, 20);
    expect(requestsOf(world)).toBe("30Gi 30Gi 30Gi");
  });

  test("again only when each running broker has its capacity", async () => {
    const world = await started();
    await report(world, 9, 10);
    await expand(world, [0, 1]);
    await report(world, 14, 15);
    expect(stateOf(world)).toBe("False Resizing: Expanding data-shop-broker-2 to 15Gi.");
    world.control.set({ brokers: [brokerWith(0), brokerWith(1), brokerWith(2, { isFenced: true })] });
    await world.pass(2000);
    expect(requestsOf(world)).toBe("23Gi 23Gi 23Gi");
  });

  test.each<[string, (world: World) => unknown]>([
    ["a roll is stalled", (world) => Object.assign(world, { podFate: () => "CrashLoopBackOff" })],
    ["the StatefulSet is rejected", ({ kubernetes }) => kubernetes.failures.set("apply StatefulSet", forbidden("no"))],
    ["the spec is not applied", (world) => world.edit({ env: [{ name: "NODE_OPTIONS", value: "--inspect" }] })],
  ])("while %s", async (_, disturb) => {
    const world = await started();
    disturb(world);
    world.edit({ image: "tidemark:2" });
    await world.pass(2000);
    await report(world, 10, 10);
    await expand(world);
    await report(world, 15, 15);
    expect(requestsOf(world)).toBe("23Gi 23Gi 23Gi");
  });

  test("by one step if a quota interrupts it, and another operator completes it", async () => {
    const world = await started();
    for (const id of [0, 2]) world.kubernetes.failures.set(`patch ${PVC} data-shop-broker-${id}`, forbidden("quota"));
    await report(world, 9, 10);
    await expand(world, [1]);
    await report(world, 14, 15);
    expect(stateOf(world)).toBe("False ResizeRefused: The volumes cannot grow to 15Gi: quota. The operator retries.");
    await world.takeOver();
    world.kubernetes.failures.clear();
    await world.pass(5000);
    expect([requestsOf(world), stepsOf(world).length]).toEqual(["15Gi 15Gi 15Gi", 1]);
  });

  test("after a roll that the status asks for, if the driver expands a file system only at a mount", async () => {
    const world = await started();
    await report(world, 9, 10);
    const conditions = [{ type: "FileSystemResizePending", status: "True" }];
    await expand(world, [0, 1, 2], { capacity: { storage: "10Gi" }, conditions });
    expect(stateOf(world)).toMatch(/to 15Gi.*rolling restart: set tidemark.dev\/restarted-at/);
  });
});

describe("the status", () => {
  async function expanding(fields: object): Promise<World> {
    const world = await started();
    await report(world, 9, 10);
    await expand(world, [0, 1, 2], { capacity: { storage: "10Gi" }, ...fields });
    return world;
  }

  test.each([
    ["ControllerResizeInfeasible", "set spec.storage.maxSize to a smaller size above 10Gi."],
    ["ControllerResizeInProgress", "Kubernetes retries; see the PVC's Events."],
    ["NodeResizeInfeasible", "Kubernetes retries; see the PVC's Events."],
  ])("advises a lower limit only for an infeasible size: %s", async (storage, advice) => {
    const conditions = [{ type: "ControllerResizeError", status: "True", message: "no" }];
    const world = await expanding({ conditions, allocatedResourceStatuses: { storage } });
    expect(stateOf(world)).toMatch(/^False ResizeFailed/);
    expect(stateOf(world)).toContain(advice);
  });

  test("reports an expansion without progress, although the PVC has no condition", async () => {
    const world = await expanding({});
    await world.clock.advance(590_000);
    expect(world.condition("Stalled")?.status).toBe("False");
    await world.clock.advance(40_000);
    expect(world.condition("Stalled")).toMatchObject({ status: "True", reason: "ResizeStalled" });
    await expand(world);
    expect(world.condition("Stalled")?.status).toBe("False");
  });

  test("reports a class that cannot expand while the disks are empty", async () => {
    const world = new World();
    world.kubernetes.failures.set(`dry run ${PVC}`, forbidden("the storageclass must support resize"));
    await world.start({ storage: STORAGE });
    expect(stateOf(world)).toMatch(/^True CannotGrow: .*allowVolumeExpansion/);
    expect(world.kubernetes.events.filter(({ reason }) => reason === "CannotGrow")).toHaveLength(1);
    world.kubernetes.failures.clear();
    await world.clock.advance(61_000);
    expect([stateOf(world), requestsOf(world)]).toEqual([expect.stringMatching(/^True AsWished/), "10Gi 10Gi 10Gi"]);
  });

  test("reports a shared file system while the disks are empty", async () => {
    const world = await started();
    await report(world, 1, 100);
    expect(stateOf(world)).toMatch(/^True FileSystemDiffers/);
  });

  test("advises raising size if maxSize is removed after the volumes have grown", async () => {
    const world = await started();
    await report(world, 9, 10);
    await expand(world);
    world.edit({ storage: { size: "10Gi" } });
    await world.pass(3000);
    expect(stateOf(world)).toMatch(/^True DiffersFromSpec: .*raise spec.storage.size to 15Gi/);
  });
});

describe("volumes do not grow", () => {
  test("on a shared file system", async () => {
    const world = await started();
    await report(world, 90, 100);
    expect(stepsOf(world)).toEqual([]);
    expect(stateOf(world)).toMatch(/^True FileSystemDiffers: .*broker 1 .*larger than the 10Gi/);
  });

  test("twice while the broker reports the old file system", async () => {
    const world = await started();
    await report(world, 9, 10);
    await expand(world);
    expect(stepsOf(world)).toHaveLength(1);
    expect(stateOf(world)).toMatch(/^True FileSystemDiffers: .*smaller than the 15Gi/);
  });

  test.each([
    ["is fenced", { isFenced: true }, 9],
    ["has no session", { sessionAgeMs: null }, 9],
    ["is silent", { sessionAgeMs: 60_000 }, 9],
    ["lacks only inodes", { diskShortage: "refused", lacksInodes: true }, 1],
    ["has sent no report", { diskShortage: "refused" }, null],
  ] as const)("for a broker that %s", async (_, state, used) => {
    const world = await started();
    world.control.set({ brokers: [brokerWith(0), brokerWith(1, state), brokerWith(2)] });
    await (used === null ? world.pass(2000) : report(world, used, 10));
    expect(requestsOf(world)).toBe("10Gi 10Gi 10Gi");
  });

  test("without maxSize, or in a paused Cluster", async () => {
    const world = await started({ size: "10Gi" });
    await report(world, 9, 10);
    world.edit({ storage: STORAGE }, { [PAUSE_ANNOTATION]: "true" });
    await world.pass(2000);
    expect([requestsOf(world), stateOf(world)]).toEqual(["10Gi 10Gi 10Gi", expect.stringMatching(/^True AsWished/)]);
  });
});

describe("with replaceOutdatedVolumes", () => {
  const fixed = { ...OLD_STORAGE, replaceOutdatedVolumes: true };
  const storage = { ...fixed, maxSize: "9Gi" };
  const single = (): Promise<VolumeWorld> =>
    VolumeWorld.started({ spec: { replicas: 1, storage }, assignments: [[0]] });

  test.each([[[0, 1, 2]], [[2]]])("a rejected expansion of PVCs %j replaces no volume", async (ids) => {
    const world = await started({ ...STORAGE, replaceOutdatedVolumes: true });
    const refusal = forbidden("the storageclass that provisions the pvc must support resize");
    for (const id of ids) world.kubernetes.failures.set(`patch ${PVC} data-shop-broker-${id}`, refusal);
    await report(world, 9, 10);
    await world.pass(5000);
    expect(stateOf(world)).toMatch(/^False ResizeRefused: .*allowVolumeExpansion/);
    // The claim template follows the volumes that have grown.
    const recreation = ids.length === 3 ? [] : ["delete StatefulSet shop-broker leaving what it owns"];
    expect([world.kubernetes.all(PVC).length, deletionsOf(world)]).toEqual([3, recreation]);
  });

  test("a grown volume keeps its size in another class, and shrinks once maxSize is removed", async () => {
    const world = await single();
    world.brokers.partitionBytes = 1.25 * GIB;
    await world.pass(36_000);
    world.brokers.partitionBytes = 1.625 * GIB;
    // One report and one poll, which is sooner than the periodic reconcile.
    await world.pass(12_000);
    expect(world.volumes).toEqual(["old 3Gi"]);
    world.brokers.partitionBytes = 2 ** 20;
    world.edit({ storage: { ...storage, storageClass: "new" } });
    await world.finish();
    expect([world.volumes, world.deleted]).toEqual([["new 3Gi"], [0, 1]]);
    world.edit({ storage: { ...fixed, storageClass: "new" } });
    await world.finish();
    expect(world.volumes).toEqual(["new 2Gi"]);
  });

  test("a replacement continues while the volumes grow", async () => {
    const world = await single();
    world.brokers.isCopying = false;
    world.edit({ storage: { ...storage, storageClass: "new" } });
    await world.until(() => world.draining.length > 0);
    world.brokers.partitionBytes = 1.625 * GIB;
    await world.until(() => requestsOf(world) === "3Gi 3Gi");
    world.brokers.isCopying = true;
    await world.finish();
    expect([world.volumes, world.deleted]).toEqual([["new 3Gi"], [0, 1]]);
  });

  test.each([
    ["is not expanded", fixed, 2 ** 20, "2Gi"],
    ["is not expanded for an unproven class, even if it is full", fixed, 1.625 * GIB, "2Gi"],
    ["is expanded if it is full, and maxSize permits growth", storage, 1.625 * GIB, "8Gi"],
  ])("a volume whose class is replaced %s", async (_, before, partitionBytes, size) => {
    const world = await VolumeWorld.started({ spec: { replicas: 1, storage: before }, assignments: [[0]] });
    world.edit({ storage: { ...before, storageClass: "missing", size: "8Gi" } });
    await world.pass(6000);
    world.brokers.partitionBytes = partitionBytes;
    await world.pass(40_000);
    expect(world.nodes.claim(0)?.requested).toBe(size);
    expect(world.state("StorageResized")).toContain("No PVC of StorageClass missing is bound yet.");
  });

  test("a full temporary broker causes no growth", async () => {
    const world = await single();
    world.edit({ storage: { ...storage, storageClass: "new" } });
    await world.until(() => world.deleted.length > 0);
    Object.assign(world.brokers, { isCopying: false, partitionBytes: 1.875 * GIB });
    await world.pass(12_000);
    expect(requestsOf(world)).toBe("2Gi 2Gi");
  });
});
