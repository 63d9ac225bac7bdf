import { describe, expect, test } from "@jest/globals";
import type { Kind } from "../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import type { SecurityLevel } from "../../../resources/cluster-security.ts";
import { brokerWith } from "../../testing/fake-controls.ts";
import { World } from "../../testing/world.ts";

const chosenIn = (world: World, name = "shop"): unknown =>
  (world.kubernetes.see("Cluster", name)?.["status"] as { security?: string } | undefined)?.security;

const listenerOf = (world: World, name = "shop"): string => {
  const { data } = world.kubernetes.see("ConfigMap", `${name}-config`) as unknown as { data: Record<string, string> };
  return Object.values(data).join();
};

test("the choice of the installation is that of Clusters made from then on, and stays theirs", async () => {
  const world = new World();
  await world.start();
  world.settings.security = "Secure";
  await world.start({}, "closed");
  world.settings.security = "Open";
  world.edit({ podLabels: { a: "b" } });
  world.edit({ podLabels: { a: "b" } }, undefined, "closed");
  await world.pass(5000);
  expect([chosenIn(world), chosenIn(world, "closed")]).toEqual(["Open", "Secure"]);
  expect(listenerOf(world)).not.toContain("authentication");
  expect(listenerOf(world, "closed")).toContain('"authentication":{"mechanisms":["SCRAM-SHA-256","SCRAM-SHA-512"]}');
  expect(world.condition("Secured", "Cluster", "closed")).toMatchObject({ status: "True", reason: "Secure" });
});

const warnings = (world: World, reason: string): string[] =>
  world.kubernetes.events.filter((one) => one.type === "Warning" && one.reason === reason).map((one) => one.message);

const restarts = (world: World): string[] => world.kubernetes.writes.filter((one) => one.startsWith("delete Pod"));

const annotationsOf = (world: World) => world.kubernetes.see("Secret", "shop-internal-token")?.metadata.annotations;

/** Another operator, whose default is `level`, finds the Cluster without these records of its level. */
async function restartWithout(world: World, lost: readonly string[], level: SecurityLevel): Promise<void> {
  const { kubernetes } = world;
  await world.reconcilers.stop();
  const secret = kubernetes.see("Secret", "shop-internal-token")!;
  if (lost.includes("annotation")) kubernetes.put({ ...secret, metadata: { ...secret.metadata, annotations: {} } });
  if (lost.includes("Secret")) kubernetes.remove({ kind: "Secret", namespace: "apps", name: "shop-internal-token" });
  if (lost.includes("status")) kubernetes.put({ ...kubernetes.see("Cluster", "shop")!, status: {} });
  const brokers = lost.includes("pods") ? [...kubernetes.all("StatefulSet"), ...kubernetes.all("Pod")] : [];
  for (const { kind, metadata } of brokers) kubernetes.remove({ kind: kind as Kind, namespace: "apps", ...metadata });
  world.settings.security = level;
  await world.takeOver();
  await world.pass();
  world.control.set({ condition: "active", brokers: [0, 1, 2].map((id) => brokerWith(id)) });
  await world.pass(15_000);
}

describe.each<[SecurityLevel, SecurityLevel]>([
  ["Open", "Secure"],
  ["Secure", "Open"],
])("a Cluster that is %s, under an operator whose default is %s", (level, byDefault) => {
  test.each([[["status"]], [["Secret"]], [["annotation"]], [["Secret", "status"]], [["annotation", "status"]]])(
    "keeps its level and its pods without %j",
    async (lost) => {
      const world = new World();
      world.settings.security = level;
      await world.start();
      await restartWithout(world, lost, byDefault);
      expect([chosenIn(world), annotationsOf(world)?.["tidemark.dev/security"]]).toEqual([level, level]);
      expect([restarts(world), warnings(world, "SecurityAssumed")]).toEqual([[], []]);
    },
  );
});

test.each(["Secret", "annotation"])(
  "restored volumes without %s, status and pods are Secure whatever the default, with a Warning",
  async (lost) => {
    const world = new World();
    await world.start();
    await restartWithout(world, [lost, "status", "pods"], "Open");
    expect([chosenIn(world), world.condition("Secured")?.status]).toEqual(["Secure", "True"]);
    expect(warnings(world, "SecurityAssumed")).toEqual([expect.stringContaining("never had authentication")]);
  },
);

test("pods that enforce ACLs do not show Open, even if one listener is open", async () => {
  const world = new World();
  world.settings.security = "Secure";
  const secure = { name: "secure", port: 9093 };
  await world.start({ listeners: [{ port: 9092, security: "Open" }, secure] });
  await world.reconcilers.stop();
  world.edit({ listeners: [{ port: 9092 }, secure] });
  await restartWithout(world, ["Secret", "status"], "Secure");
  expect(chosenIn(world)).toBe("Secure");
});

test("restored metadata alone makes a Cluster Secure", async () => {
  const world = new World();
  const metadata = { name: "shop-0", namespace: "apps", labels: { "tidemark.dev/cluster": "shop" } };
  world.kubernetes.put({ apiVersion: "tidemark.dev/v1alpha1", kind: "MetadataShard", metadata });
  await world.start();
  expect(chosenIn(world)).toBe("Secure");
});

test("the level is not chosen while the pods cannot be read", async () => {
  const world = new World();
  await world.start();
  world.kubernetes.failures.set("list Pod", { kind: "refused", status: 403, message: "forbidden" });
  await restartWithout(world, ["Secret", "status"], "Secure");
  world.kubernetes.failures.clear();
  await world.pass(15_000);
  expect([chosenIn(world), restarts(world), world.kubernetes.see("Secret", "shop-admin")]).toEqual(["Open", [], null]);
});

test.each<[SecurityLevel, Partial<ClusterSpec>, string[]]>([
  ["Open", {}, ["may read and delete every topic"]],
  ["Secure", { listeners: [{ port: 9092, security: "Open" }] }, ["clients are denied everything"]],
  ["Open", { security: "Open" }, []],
  ["Open", { listeners: [{ port: 9092 }, { name: "sasl", port: 9093, authentication: {} }] }, []],
  ["Secure", {}, []],
])("with the default %s, the spec %j gets the warnings %j", async (level, spec, texts) => {
  const world = new World();
  world.settings.security = level;
  await world.start(spec);
  expect(warnings(world, "NoAuthentication")).toEqual(texts.map((text) => expect.stringContaining(text)));
});

test("a secure Cluster is no less so when its status was lost", async () => {
  const world = new World();
  world.settings.security = "Secure";
  await world.start();
  world.settings.security = "Open";
  const { status: _, ...cluster } = world.kubernetes.see("Cluster", "shop")!;
  world.kubernetes.put(cluster as never);
  world.edit({ podLabels: { a: "b" } });
  await world.pass(5000);
  expect(listenerOf(world)).toContain('"authentication":');
});
