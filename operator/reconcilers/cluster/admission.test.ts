import { describe, expect, test } from "@jest/globals";
import type { Kind } from "../../ports/kubernetes.ts";
import { World } from "../testing/world.ts";

/** A world with an admission policy that replaces text in the JSON of the specs of one kind. */
function rewriting(kind: Kind, pattern: RegExp, replacement: string): World {
  const world = new World();
  world.kubernetes.admit = (object) =>
    object.kind === kind
      ? { ...object, spec: JSON.parse(JSON.stringify(object["spec"]).replace(pattern, replacement)) }
      : object;
  return world;
}

const mirroringImages = (kind: Kind): World => rewriting(kind, /"image":"(?!mirror)/g, '"image":"mirror.example/');
const restarted = (world: World): string[] =>
  world.kubernetes.writes.flatMap((write) => /^delete Pod (\w+)/.exec(write)?.[1] ?? []);
const reasons = (world: World): unknown[] =>
  ["atoll", "shop"].map((name) => world.condition("Progressing", "Cluster", name)?.reason);

async function laterWrites(world: World): Promise<string[]> {
  await world.pass(20_000);
  world.kubernetes.writes.length = 0;
  await world.pass(40_000);
  return world.kubernetes.writes;
}

describe.each(["StatefulSet", "Pod"] as const)("with a policy that rewrites the image of every %s", (kind) => {
  async function twoClusters(): Promise<World> {
    const world = mirroringImages(kind);
    for (const name of ["atoll", "shop"]) await world.start({}, name);
    return world;
  }

  test("an upgrade rolls each Cluster once, in turn", async () => {
    const world = await twoClusters();
    expect(reasons(world)).toEqual(["UpToDate", "UpToDate"]);
    world.settings.brokerImage = "tidemark:2";
    await world.pass(90_000);
    expect(restarted(world)).toEqual(["atoll", "atoll", "atoll", "shop", "shop", "shop"]);
    expect(reasons(world)).toEqual(["UpToDate", "UpToDate"]);
  });

  test("a waiting Cluster keeps its pods, even if its StatefulSet is recreated", async () => {
    const world = await twoClusters();
    world.podFate = (_, template) => (JSON.stringify(template).includes("tidemark:bad") ? "InvalidImageName" : "ready");
    world.settings.brokerImage = "tidemark:bad";
    await world.pass(60_000);
    world.kubernetes.remove({ kind: "StatefulSet", namespace: "apps", name: "shop-broker" });
    await world.pass(20_000);
    expect(reasons(world)).toEqual(["RollFailed", "WaitingForOtherClusters"]);
    expect(world.kubernetes.see("Cluster", "atoll")?.["status"]).toMatchObject({ image: "tidemark:1" });
    expect(restarted(world)).not.toContain("shop");
  });

  test("StatefulSets of an operator that recorded no requests are adopted without a restart", async () => {
    const world = await twoClusters();
    for (const one of world.kubernetes.all("StatefulSet")) {
      const kept = Object.entries(one.metadata.annotations ?? {}).filter(([key]) => !key.includes("/requested-"));
      world.kubernetes.put({ ...one, metadata: { ...one.metadata, annotations: Object.fromEntries(kept) } });
    }
    await world.pass(40_000);
    expect([restarted(world), reasons(world)]).toEqual([[], ["UpToDate", "UpToDate"]]);
  });
});

test("a StorageClass that a policy adds does not make the operator recreate the StatefulSet", async () => {
  const world = rewriting("StatefulSet", /"accessModes"/, '"storageClassName":"fast","accessModes"');
  await world.start();
  expect(await laterWrites(world)).toEqual([]);
  expect(world.condition("Reconciled")?.status).toBe("True");
});

test("the rewritten Deployments of a console and a mirror are not applied again", async () => {
  const world = mirroringImages("Deployment");
  await world.start({
    security: "Secure",
    console: {},
    mirror: { source: { bootstrapServers: ["kafka:9092"] }, topics: ["a"] },
  });
  expect(await laterWrites(world)).toEqual([]);
  expect(world.kubernetes.all("Deployment")).toHaveLength(2);
});

test("a rewritten Certificate is not applied again", async () => {
  const world = rewriting("Certificate", /"corp"/, '"platform"');
  await world.start({ listeners: [{ name: "internal", port: 9092, tls: { issuerRef: { name: "corp" } } }] });
  expect(await laterWrites(world)).toEqual([]);
  expect(world.kubernetes.all("Certificate")).toHaveLength(1);
});
