import { expect, test } from "@jest/globals";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { secretText } from "../../../specs/certificates.ts";
import { hasCertificateVolume } from "../../../specs/pod.ts";
import { clusterObject, World } from "../../testing/world.ts";
import { templateOf } from "../plans/stateful-set-plan.ts";

const TLS = "shop-internal-tls";

const isMounted = (world: World): boolean =>
  hasCertificateVolume(templateOf(world.kubernetes.see("StatefulSet", "shop-broker")));

const restarts = (world: World): string[] => world.kubernetes.writes.filter((write) => write.startsWith("delete Pod"));

test("brokers of a new Cluster get a certificate that names the cluster", async () => {
  const world = new World();
  await world.start();
  expect(isMounted(world)).toBe(true);
  expect(secretText(world.kubernetes.see("Secret", TLS), "tls.crt")).toContain("shop.apps.tidemark.internal");
});

const REFUSED = { kind: "refused", status: 403, message: "create: 403 forbidden" } as const;

const isTlsOnly = (world: World): boolean =>
  JSON.stringify(world.kubernetes.see("ConfigMap", "shop-config")?.["data"]).includes("security.inter.broker.protocol");

/** Starts brokers as an operator without internal TLS did. The Secret cannot be created until failures are cleared. */
async function startWithoutCertificate(world: World): Promise<void> {
  world.kubernetes.failures.set(`create Secret ${TLS}`, REFUSED);
  world.kubernetes.put(clusterObject());
  await world.pass();
  const statefulSet = world.kubernetes.see("StatefulSet", "shop-broker")!;
  world.kubernetes.put({ ...statefulSet, spec: { ...(statefulSet["spec"] as object), replicas: 3 } });
  await world.start();
}

test("brokers of a new Cluster wait for their certificate, and reject plaintext from their start", async () => {
  const world = new World();
  world.kubernetes.failures.set(`create Secret ${TLS}`, REFUSED);
  await world.start();
  expect(world.kubernetes.all("Pod")).toEqual([]);
  expect(world.condition("Progressing")?.message).toContain(`Secret ${TLS}`);
  world.kubernetes.failures.clear();
  await world.pass(20_000);
  expect([isMounted(world), isTlsOnly(world), restarts(world)]).toEqual([true, true, []]);
  expect(world.kubernetes.all("Pod")).toHaveLength(3);
});

test("brokers accept plaintext until the last of them has restarted with a certificate", async () => {
  const world = new World();
  await startWithoutCertificate(world);
  world.kubernetes.failures.clear();
  world.kubernetes.failures.set("delete Pod", REFUSED);
  world.edit({}, { "tidemark.dev/restarted-at": "now" });
  await world.pass(20_000);
  expect([isMounted(world), isTlsOnly(world), world.control.options.isTlsOnly]).toEqual([true, false, false]);
  world.kubernetes.failures.clear();
  await world.pass(90_000);
  expect([isTlsOnly(world), world.control.options.isTlsOnly]).toEqual([true, true]);
});

test("brokers of an earlier operator get a certificate with their next restart, and none for that alone", async () => {
  const world = new World();
  await startWithoutCertificate(world);
  expect(isMounted(world)).toBe(false);
  world.kubernetes.failures.clear();
  await world.pass(60_000);
  expect(world.kubernetes.see("Secret", TLS)).not.toBeNull();
  expect([isMounted(world), restarts(world)]).toEqual([false, []]);
  world.edit({}, { "tidemark.dev/restarted-at": "now" });
  await world.pass(20_000);
  expect([isMounted(world), restarts(world).length]).toEqual([true, 3]);
});

test("brokers that the cluster refuses for lack of a certificate are restarted with one", async () => {
  const world = new World();
  world.podFate = (_pod, template) =>
    hasCertificateVolume(template as Record<string, unknown>) ? "ready" : "starting";
  await startWithoutCertificate(world);
  const config = { "security.inter.broker.protocol": "SSL" };
  world.control.set({ condition: "active", brokers: [], brokerConfigs: [{ broker: "", config }] });
  await world.pass();
  expect(isMounted(world)).toBe(false);
  world.kubernetes.failures.clear();
  await world.pass(120_000);
  expect(isMounted(world)).toBe(true);
  expect(restarts(world).length).toBe(3);
});

test("brokers keep their certificate while its Secret is away, which is created again", async () => {
  const world = new World();
  await world.start();
  world.kubernetes.remove({ kind: "Secret", namespace: "apps", name: TLS });
  await world.pass();
  expect([isMounted(world), restarts(world)]).toEqual([true, []]);
  expect(world.kubernetes.see("Secret", TLS)).not.toBeNull();
});

test.each([
  ["a note", { note: "bWluZQ==" }],
  ["a certificate", { "tls.crt": "bWluZQ==", "tls.key": "bWluZQ==", "ca.crt": "bWluZQ==" }],
])("a Secret with %s that is not the operator's is neither changed nor used", async (_, data) => {
  const world = new World();
  const foreign: KubernetesObject = {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: TLS, namespace: "apps" },
    data,
  };
  world.kubernetes.put(foreign);
  await world.start();
  expect(world.kubernetes.see("Secret", TLS)?.["data"]).toEqual(data);
  expect(isMounted(world)).toBe(false);
  expect(world.kubernetes.all("Pod")).toEqual([]);
  expect(world.condition("Progressing")?.message).toContain(`Secret ${TLS}: the operator does not own this Secret`);
});
