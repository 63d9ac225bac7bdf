import { expect, test } from "@jest/globals";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { World } from "../../testing/world.ts";

test("Secured is True only when the last open broker has been replaced", async () => {
  const world = new World();
  await world.start();
  world.podFate = () => "starting";
  world.edit({ security: "Secure" });
  await world.pass();
  expect(world.condition("Secured")).toMatchObject({ status: "False", reason: "Open" });
  expect(world.condition("Secured")?.message).toContain("This applies to broker 0, 1.");
  world.podFate = () => "ready";
  world.setPod("shop-broker-2", "ready");
  await world.pass(15_000);
  expect(world.condition("Secured")).toMatchObject({ status: "True", reason: "Secure" });
});

test("Secured stays False after the roll that was to secure the brokers has failed", async () => {
  const world = new World();
  await world.start();
  world.podFate = (_, template) => (JSON.stringify(template).includes("no such image") ? "InvalidImageName" : "ready");
  world.edit({ security: "Secure", image: "no such image" });
  await world.pass(10_000);
  expect(world.condition("Progressing")?.reason).toBe("RollFailed");
  expect(world.condition("Secured")).toMatchObject({ status: "False", reason: "Open" });
});

const listeners: NonNullable<ClusterSpec["listeners"]> = [
  { name: "old", port: 9092, security: "Open" },
  { name: "new", port: 9093 },
];

test.each<[Partial<ClusterSpec>, string, string]>([
  [{ authorization: { mode: "Report" } }, "NoAuthorization", "ACLs are not enforced"],
  [{ listeners }, "Open", "Without authentication: listener old. ACLs are enforced there"],
  [{ listeners, authorization: { mode: "Report" } }, "Open", "Open without authentication: listener old."],
  [
    { listeners, authorization: { superUsers: ["User:ANONYMOUS"] } },
    "Open",
    "Open without authentication: listener old.",
  ],
])("Secured says what clients may do in a Secure Cluster with %j", async (spec, reason, message) => {
  const world = new World();
  await world.start({ security: "Secure", ...spec });
  expect(world.condition("Secured")).toMatchObject({ reason, message: expect.stringContaining(message) });
});
