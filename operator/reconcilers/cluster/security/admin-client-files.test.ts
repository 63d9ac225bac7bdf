import { expect, test } from "@jest/globals";
import { bindingFiles } from "#contract/client-access.ts";
import { dataOf, type KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { labelsOf } from "../../../specs/naming.ts";
import { World } from "../../testing/world.ts";

const SECURE: Partial<ClusterSpec> = { security: "Secure" };
const OWN_CA = [{ port: 9092, tls: { secretName: "corp" } }];

const secretIn = (world: World): KubernetesObject => world.kubernetes.see("Secret", "shop-admin")!;
const filesIn = (world: World): Record<string, string> =>
  Object.fromEntries(Object.entries(dataOf(secretIn(world))).map(([name, value]) => [name, atob(value)]));

async function started(spec: Partial<ClusterSpec>, world = new World()): Promise<World> {
  await world.start(spec);
  await world.pass(60_000);
  return world;
}

async function applySpec(world: World, change: (spec: ClusterSpec) => object): Promise<void> {
  const cluster = world.kubernetes.see("Cluster", "shop")!;
  world.kubernetes.put({ ...cluster, spec: change(cluster["spec"] as ClusterSpec) });
  await world.pass(60_000);
}

function giveCertificate({ kubernetes }: World, ca: string): void {
  const pem = `-----BEGIN CERTIFICATE-----\n${ca}\n-----END CERTIFICATE-----`;
  const data = { "tls.crt": btoa(ca), "tls.key": btoa("key"), "ca.crt": btoa(pem) };
  kubernetes.put({ apiVersion: "v1", kind: "Secret", metadata: { name: "corp", namespace: "apps" }, data });
}

function withOwnSecret(fields: object, metadata: object = {}): World {
  const world = new World();
  const own = { name: "shop-admin", namespace: "apps", labels: labelsOf("shop"), ...metadata };
  const data = { password: btoa("mine"), note: btoa("kept") };
  world.kubernetes.put({ apiVersion: "v1", kind: "Secret", metadata: own, data, ...fields });
  return world;
}

test("the admin's Secret of a Cluster that is Secure by default has the files of a User's Secret", async () => {
  const world = new World();
  world.settings.security = "Secure";
  giveCertificate(world, "old");
  await started({ listeners: OWN_CA }, world);
  const authorities = dataOf(world.kubernetes.see("ConfigMap", "shop-ca"))["ca.crt"]!;
  const login = { mechanism: "SCRAM-SHA-256", username: "admin", password: "f".repeat(32) } as const;
  const access = { bootstrap: "shop-bootstrap.apps.svc:9092", securityProtocol: "SASL_SSL", authorities, login };
  expect(filesIn(world)).toEqual(bindingFiles(access));
  const { resourceVersion } = secretIn(world).metadata;
  await world.pass(120_000);
  expect(secretIn(world).metadata.resourceVersion).toBe(resourceVersion);
});

test("the files follow the password and the listeners, and name the listener that authenticates", async () => {
  const world = await started(SECURE);
  const secret = secretIn(world);
  world.kubernetes.put({ ...secret, data: { ...dataOf(secret), password: btoa("mine") } });
  const listeners = [
    { name: "old", port: 9092, security: "Open" },
    { name: "new", port: 9093 },
  ];
  await applySpec(world, (spec) => ({ ...spec, listeners }));
  expect(filesIn(world)).toMatchObject({ password: "mine", "bootstrap.servers": "shop-bootstrap.apps.svc:9093" });
  expect(filesIn(world)["client.properties"]).toContain('password="mine"');
});

test("the files get a new CA certificate", async () => {
  const world = new World();
  giveCertificate(world, "old");
  await started({ ...SECURE, listeners: OWN_CA }, world);
  giveCertificate(world, "renewed");
  await world.pass(60_000);
  expect(filesIn(world)["ca.crt"]).toContain("renewed");
  expect(filesIn(world)["client.properties"]).toContain("renewed");
});

test("the files do not change while the spec has lost TLS", async () => {
  const world = await started({ ...SECURE, listeners: [{ port: 9092, authentication: {} }] });
  const before = filesIn(world);
  await applySpec(world, ({ security: _, ...spec }) => spec);
  expect(world.condition("Reconciled")?.reason).toBe("SecurityRemoved");
  expect(filesIn(world)).toEqual(before);
});

test("a Secret that was created beforehand keeps its password and its other keys", async () => {
  const world = await started(SECURE, withOwnSecret({}));
  expect(filesIn(world)).toMatchObject({ password: "mine", note: "kept", "security.protocol": "SASL_SSL" });
});

test.each([
  ["is immutable", { immutable: true }, {}],
  [
    "External Secrets manages",
    {},
    { labels: { ...labelsOf("shop"), "reconcile.external-secrets.io/managed": "true" } },
  ],
  ["another controller owns", {}, { ownerReferences: [{ apiVersion: "x/v1", kind: "Vault", name: "v", uid: "1" }] }],
])("a Secret that %s gives the password, and is not changed", async (_, fields, metadata) => {
  const world = await started(SECURE, withOwnSecret(fields, metadata));
  expect(filesIn(world)).toEqual({ password: "mine", note: "kept" });
  expect(world.control.security().users.has("admin")).toBe(true);
});
