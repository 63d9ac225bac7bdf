import { expect, test } from "@jest/globals";
import { World } from "../../testing/world.ts";

test("a failed roll is not reverted to the template from before the brokers were secured", async () => {
  const world = new World();
  await world.start();
  world.edit({ security: "Secure" });
  await world.pass(15_000);
  for (const id of [0, 1, 2]) world.setPod(`shop-broker-${id}`, "starting");
  world.podFate = (_, template) => (JSON.stringify(template).includes("no such image") ? "InvalidImageName" : "ready");
  await world.pass();
  // The other pods stay, as they do on a lost node.
  world.kubernetes.failures.set("delete Pod", { kind: "refused", status: 403, message: "forbidden" });
  world.edit({ image: "no such image" });
  await world.pass();
  world.kubernetes.remove({ kind: "Pod", namespace: "apps", name: "shop-broker-2" });
  await world.pass(10_000);
  expect(world.condition("Secured")?.reason).toBe("Secure");
});

test("the open listeners that an older operator accepted are not served while a listener has no address", async () => {
  const [world, open] = [new World(), new World()];
  await world.start({ security: "Secure" });
  await open.start();
  await world.reconcilers.stop();
  const [ours, theirs] = [world, open].map(({ kubernetes }) => kubernetes.see("ConfigMap", "shop-config")!);
  world.kubernetes.put({ ...theirs!, data: ours!["data"] });
  world.hasBalancers = false;
  const external = { name: "external", port: 9094, type: "loadbalancer" } as const;
  world.edit({ listeners: [{ name: "internal", port: 9092 }, external] });
  await world.takeOver();
  await world.pass();
  world.control.set({ condition: "active", brokers: (await open.control.overview()).brokers });
  await world.pass(15_000);
  expect([world.condition("Progressing")?.reason, world.condition("Secured")?.reason]).toEqual([
    "WaitingForAddress",
    "Secure",
  ]);
  world.hasBalancers = true;
  await world.pass(15_000);
  expect(world.kubernetes.writes.filter((one) => one.startsWith("delete Pod")).length).toBeGreaterThanOrEqual(3);
  expect(world.condition("Secured")?.reason).toBe("Secure");
});
