import { describe, expect, test } from "@jest/globals";
import type { Failed } from "../../../ports/kubernetes.ts";
import { World } from "../../testing/world.ts";
import { claimTemplateOf } from "../plans/stateful-set-plan.ts";
import { forbidden, NEW_STORAGE, OLD_STORAGE, VolumeWorld } from "../volumes/testing/volume-world.ts";

const NO_DRY_RUNS: Failed = { kind: "refused", status: 400, message: 'webhook "a" does not support dry run' };

const quota = (resource: string, [requested, used, limited]: string[]): Failed =>
  forbidden(
    `"x" is forbidden: exceeded quota: q, requested: ${resource}=${requested}, used: ${resource}=${used}, ` +
      `limited: ${resource}=${limited}`,
  );

const deletionsOf = ({ kubernetes }: World): string[] => kubernetes.writes.filter((one) => one.startsWith("delete"));

describe("the StatefulSet", () => {
  const templateSizeOf = ({ kubernetes }: World) => claimTemplateOf(kubernetes.see("StatefulSet", "shop-broker"))?.size;

  async function expanded(answer: Failed): Promise<VolumeWorld> {
    const world = await VolumeWorld.started();
    world.kubernetes.failures.set("dry run StatefulSet", answer);
    world.edit({ storage: { ...OLD_STORAGE, size: "3Gi" } });
    await world.pass(3000);
    expect(world.volumes).toEqual(["old 3Gi", "old 3Gi", "old 3Gi"]);
    return world;
  }

  test.each<[string, Failed, RegExp]>([
    ["a policy rejects the new one", forbidden("a label is missing"), /a label is missing\. The operator retries/],
    ["a webhook rejects dry runs", NO_DRY_RUNS, /Allow dry runs/],
    ["its quota was lowered", quota("count/statefulsets.apps", ["1", "2", "1"]), /Raise the ResourceQuota/],
  ])("is kept while %s", async (_, answer, advice) => {
    const world = await expanded(answer);
    expect(deletionsOf(world)).toEqual([]);
    expect(world.state("Stalled")).toMatch(/^True ObjectRefused: The StatefulSet's claim template/);
    expect(world.state("Stalled")).toMatch(advice);
    world.kubernetes.failures.clear();
    await world.finish();
    expect(templateSizeOf(world)).toBe("3Gi");
  });

  test("is kept while the dry run gets no answer", async () => {
    const world = await expanded({ kind: "unreachable", status: 0, message: "timeout" });
    expect(deletionsOf(world)).toEqual([]);
  });

  test("is recreated if it holds the quota itself", async () => {
    const world = await expanded(quota("count/statefulsets.apps", ["1", "1", "1"]));
    expect(templateSizeOf(world)).toBe("3Gi");
  });

  test("still rolls while it is kept", async () => {
    const world = await expanded(NO_DRY_RUNS);
    for (const broker of [0, 1, 2]) world.stopped.add(broker);
    world.edit({ image: "tidemark:2" });
    await world.until(() => world.nodes.pods.filter(({ image }) => image === "tidemark:2").length === 3);
    expect(templateSizeOf(world)).toBe("2Gi");
  });
});

describe("the PVC of a drained broker", () => {
  async function replacing(answer: Failed): Promise<VolumeWorld> {
    const world = await VolumeWorld.started({ spec: { replicas: 1 }, assignments: [[0]] });
    world.kubernetes.failures.set("dry run PersistentVolumeClaim", answer);
    world.edit({ storage: NEW_STORAGE });
    return world;
  }

  test("is kept if the quota of the new class is used up", async () => {
    const world = await replacing(quota("new.storageclass.storage.k8s.io/requests.storage", ["1Gi", "1Gi", "1Gi"]));
    await world.until("the old PersistentVolumeClaim is kept");
    expect([world.deleted, world.condition("Stalled")?.status]).toEqual([[], "True"]);
  });

  test.each([
    ["its deletion frees the quota", quota("requests.storage", ["1Gi", "3Gi", "3Gi"])],
    ["a webhook rejects dry runs", NO_DRY_RUNS],
  ])("is replaced if %s", async (_, answer) => {
    const world = await replacing(answer);
    await world.finish();
    expect(world.volumes).toEqual(["new 1Gi"]);
  });
});

test("a Service keeps its load balancer while one of the new class would be rejected", async () => {
  const listener = {
    name: "outside",
    type: "loadbalancer",
    port: 9094,
    security: "Open",
    loadBalancerClass: "a.example/one",
  } as const;
  const world = new World();
  await world.start({ listeners: [listener] });
  world.kubernetes.failures.set("create Service", forbidden("this class is not allowed"));
  world.edit({ listeners: [{ ...listener, loadBalancerClass: "a.example/two" }] });
  await world.pass(3000);
  expect(deletionsOf(world)).toEqual([]);
  expect(world.condition("Stalled")?.message).toMatch(/the old Service is kept.*this class is not allowed/);
});
