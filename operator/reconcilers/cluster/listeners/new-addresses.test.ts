import { expect, test } from "@jest/globals";
import { World } from "../../testing/world.ts";

const restarts = (world: World): number =>
  world.kubernetes.writes.filter((one) => one.startsWith("delete Pod ")).length;
const budget = (world: World): unknown => world.kubernetes.see("PodDisruptionBudget", "shop")?.["spec"];

test("a roll and a drain wait until clients resolve the restarted broker to its new address", async () => {
  const world = new World();
  world.settings.clientDnsCacheMs = 20_000;
  await world.start();
  expect(world.control.options.clientDnsCacheMs).toBe(20_000);
  await world.pass(20_000);
  expect(budget(world)).toMatchObject({ maxUnavailable: 1 });
  world.edit({ image: "tidemark:2" });
  await world.pass(19_000);
  expect(restarts(world)).toBe(1);
  expect(budget(world)).toMatchObject({ maxUnavailable: 0 });
  expect(world.condition("Progressing")).toMatchObject({ status: "True", message: expect.stringContaining("DNS") });
  await world.pass(6000);
  expect(restarts(world)).toBe(2);
});

test("a Cluster with external listeners only does not wait", async () => {
  const world = new World();
  world.settings.clientDnsCacheMs = 60_000;
  await world.start({ listeners: [{ name: "outside", port: 9094, type: "loadbalancer", security: "Open" }] });
  world.edit({ image: "tidemark:2" });
  await world.pass(10_000);
  expect(restarts(world)).toBe(3);
});
