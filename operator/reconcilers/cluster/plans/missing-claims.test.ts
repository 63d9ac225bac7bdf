import { expect, test } from "@jest/globals";
import { forbidden, VolumeWorld } from "../volumes/testing/volume-world.ts";
import { amount } from "./storage-plan.ts";

const GIB = 2 ** 30;

/** Rejects the PVC writes of the operator, and of the StatefulSet controller, beyond `limitGib`. */
function limitStorage({ kubernetes, nodes }: VolumeWorld, limitGib: number): void {
  const refusalOf = (kind: string, name: string, spec: unknown) => {
    const size = (spec as { resources?: { requests: { storage: string } } } | undefined)?.resources?.requests.storage;
    if (kind !== "PersistentVolumeClaim" || size === undefined) return null;
    const used = nodes.claims.reduce((sum, { requested }) => sum + amount(requested), 0);
    const requested = amount(size) - amount(nodes.claims.find((claim) => claim.name === name)?.requested ?? null);
    if (requested <= 0 || used + requested <= limitGib * GIB) return null;
    const storage = "requests.storage";
    const amounts = `requested: ${storage}=${requested}, used: ${storage}=${used}, limited: ${storage}=${limitGib}Gi`;
    return forbidden(`exceeded quota: q, ${amounts}`);
  };
  const { patch, create, put } = kubernetes;
  kubernetes.patch = async (claim, change, options) =>
    refusalOf(claim.kind, claim.name, (change as { spec?: object }).spec) ??
    patch.call(kubernetes, claim, change, options);
  kubernetes.create = async (object, options) =>
    refusalOf(object.kind, object.metadata.name, object["spec"]) ?? create.call(kubernetes, object, options);
  kubernetes.put = (object) =>
    refusalOf(object.kind, object.metadata.name, object["spec"]) ? object : put.call(kubernetes, object);
}

const sizesOf = ({ nodes }: VolumeWorld): string => [0, 1, 2].map((id) => nodes.claim(id)?.requested ?? "-").join(" ");

const storage = { storageClass: "old", size: "10Gi", maxSize: "60Gi" };

async function loseVolumes(world: VolumeWorld, brokers: number[]): Promise<void> {
  for (const broker of brokers) {
    world.stopped.add(broker);
    world.destroyed.add(broker);
    world.nodes.deleteClaim(broker);
    world.nodes.deletePod(broker);
  }
  await world.pass(10_000);
}

async function filled(limitGib: number, assignments = [[0, 1, 2]]): Promise<VolumeWorld> {
  const world = await VolumeWorld.started({ spec: { storage }, assignments, healsAfterMs: 600_000 });
  limitStorage(world, limitGib);
  world.brokers.partitionBytes = 8 * GIB;
  await world.pass(40_000);
  return world;
}

test("the fullest disk is expanded first", async () => {
  expect(sizesOf(await filled(35, [[2]]))).toBe("10Gi 10Gi 15Gi");
});

test.each([
  [35, [2], "15Gi 10Gi 10Gi"],
  [38, [2], "15Gi 10Gi 13Gi"],
  [35, [1, 2], "15Gi 10Gi 10Gi"],
])("with a quota of %d Gi, brokers %j get smaller volumes before any other is expanded", async (limit, lost, sizes) => {
  const world = await filled(limit);
  await loseVolumes(world, lost);
  expect(sizesOf(world)).toBe(sizes);
  expect(world.nodes.pods.map(({ isReady }) => isReady)).toEqual([true, true, true]);
});

test("a broker gets no volume that is smaller than its replicas", async () => {
  const world = await filled(45);
  world.brokers.partitionBytes = 11 * GIB;
  await world.pass(10_000);
  limitStorage(world, 40);
  await loseVolumes(world, [2]);
  expect(sizesOf(world)).toBe("15Gi 15Gi -");
  expect(world.state("Stalled")).toMatch(/^True ObjectRefused: PVC data-shop-broker-2: exceeded quota/);
});
