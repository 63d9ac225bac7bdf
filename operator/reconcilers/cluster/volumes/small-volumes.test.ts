import { describe, expect, test } from "@jest/globals";
import { claimTemplateOf } from "../plans/stateful-set-plan.ts";
import { SimulatedAdmission } from "./testing/simulated-admission.ts";
import { LOCAL_STORAGE, VolumeWorld } from "./testing/volume-world.ts";

const resize = (world: VolumeWorld, size: string): void =>
  world.edit({ storage: { ...LOCAL_STORAGE, size, replaceOutdatedVolumes: true } });

const templateSizeOf = ({ kubernetes }: VolumeWorld): string | undefined =>
  claimTemplateOf(kubernetes.see("StatefulSet", "shop-broker"))?.size;

/** The brokers have reported the sizes of their partitions after this time. */
const REPORT_MS = 6000;

async function started(brokers: number[]): Promise<VolumeWorld> {
  const spec = { replicas: brokers.length, storage: LOCAL_STORAGE };
  const world = await VolumeWorld.started({ spec, assignments: [brokers] });
  // It rejects the expansion of local volumes.
  new SimulatedAdmission(world.kubernetes);
  await world.pass(REPORT_MS);
  return world;
}

/** The partition has outgrown the new volume of broker 0, so the removal of temporary broker 1 is stalled. */
async function stalled(): Promise<VolumeWorld> {
  const world = await started([0]);
  world.nodes.releasesClaims = false;
  resize(world, "1Gi");
  await world.until("Restarting broker 0");
  world.brokers.partitionBytes = 1020 * 2 ** 20;
  await world.pass(REPORT_MS);
  world.nodes.releasesClaims = true;
  await world.until("no other broker has enough disk space");
  return world;
}

describe("a size that cannot hold a broker's replicas", () => {
  test("does not apply to the successor of a PVC that is already deleted", async () => {
    const world = await started([0]);
    world.nodes.releasesClaims = false;
    resize(world, "1Gi");
    await world.until("Restarting broker 0");
    resize(world, "1Mi");
    await world.pass(2000);
    world.nodes.releasesClaims = true;
    await world.until("Set spec.storage.size to 2Mi or more");
    expect([world.volumes, world.assignments]).toEqual([["local 1Gi"], [[0]]]);
  });

  test("does not apply to the claim template, nor to the successor of a lost volume", async () => {
    const world = await started([0, 1]);
    resize(world, "1Mi");
    await world.until("Set spec.storage.size to 2Mi or more");
    await world.takeOver();
    await world.pass(3000);
    expect(templateSizeOf(world)).toBe("2Gi");
    expect(world.state("StorageResized")).toContain("The claim template keeps size 2Gi");
    world.loseNodeOf(1);
    world.nodes.deleteClaim(1);
    await world.until(() => world.deleted.includes(1) && world.nodes.claim(1)?.isPending === false);
    expect(world.volumes).toEqual(["local 2Gi", "local 2Gi"]);
  });

  test("does not apply to an unbound successor when the operator fails over", async () => {
    const world = await started([0, 1]);
    resize(world, "1Mi");
    await world.until("Set spec.storage.size to 2Mi or more");
    world.nodes.cordon(world.nodes.names);
    world.loseNodeOf(1);
    world.nodes.deleteClaim(1);
    await world.until(() => world.nodes.claim(1)?.isPending === true);
    await world.takeOver();
    await world.pass(REPORT_MS);
    expect([templateSizeOf(world), world.nodes.claim(1)?.requested]).toEqual(["2Gi", "2Gi"]);
  });

  test("reports no replacement merely because a retired node without volumes is still listed", async () => {
    const world = await started([0, 1]);
    world.retire("c1");
    world.edit({ storage: { ...LOCAL_STORAGE, size: "1Mi" } });
    await world.finish();
    expect(world.state("StorageResized")).toContain("True DiffersFromSpec");
  });
});

describe("temporary brokers whose replicas no longer fit into the new volumes", () => {
  test("stay until the volumes have a larger size, although the operator fails over after every step", async () => {
    const world = await stalled();
    resize(world, "4Gi");
    await world.until("temporary broker 2");
    const seen = new Set<string>();
    await world.finish(async () => {
      const step = JSON.stringify([world.assignments, world.draining, world.volumes]);
      if (!seen.has(step) && !world.draining.includes(1)) await world.takeOver();
      seen.add(step);
    });
    expect(world.volumes).toEqual(["local 4Gi"]);
  });

  test("prove no other size, so that no PVC is deleted for a mistyped one", async () => {
    const world = await stalled();
    world.nodes.volumeBytesMax = 2 ** 40;
    resize(world, "1Mi");
    await world.until("Set spec.storage.size to");
    expect(world.nodes.claims).toHaveLength(2);
    resize(world, "2Pi");
    await world.until("with size 2Pi");
    expect(world.deleted).toEqual([0]);
    resize(world, "4Gi");
    await world.until("Restarting broker 0");
    await world.finish();
    expect(world.volumes).toEqual(["local 4Gi"]);
  });
});

describe("a larger size replaces a full volume onto which a copy is paused", () => {
  async function expectReplacement(world: VolumeWorld): Promise<void> {
    world.brokers.isCopying = false;
    await world.until(() => world.assignments[0]!.length === 2);
    world.brokers.fullVolumes.add(world.nodes.claim(0)!.volume!);
    world.brokers.isCopying = true;
    await world.until("has paused the copy");
    resize(world, "4Gi");
    await world.until("Restarting broker 0");
    await world.finish();
    expect(world.volumes).toEqual(["local 4Gi"]);
  }

  test("while replicas move back", async () => {
    const world = await started([0]);
    resize(world, "1Gi");
    await world.until("Starting broker 0");
    await expectReplacement(world);
  });

  test("while the temporary brokers are removed", async () => {
    const world = await stalled();
    world.brokers.partitionBytes = 2 ** 20;
    await expectReplacement(world);
  });
});
