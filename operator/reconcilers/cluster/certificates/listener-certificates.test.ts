import { expect, test } from "@jest/globals";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { secretText } from "../../../specs/certificates.ts";
import { clusterObject, World } from "../../testing/world.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");

const given = (name: string, data: Readonly<Record<string, string>>): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name, namespace: "apps" },
  data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, base64(value)])),
});

const listeners = (tls: NonNullable<ClusterSpec["listeners"]>[number]["tls"]): Partial<ClusterSpec> => ({
  listeners: [{ name: "internal", port: 9092, ...(tls === undefined ? {} : { tls }) }],
});

const shown = (world: World, file: string): string | null =>
  secretText(world.kubernetes.see("Secret", "shop-listener-tls"), file);

const settings = (world: World): string =>
  JSON.stringify(world.kubernetes.see("StatefulSet", "shop-broker")?.["spec"] ?? "");

const BROKERS = [0, 1, 2].map((broker) => `shop-broker-${broker}.shop-brokers.apps.svc`).join();
const NAMES = `${BROKERS},shop-bootstrap.apps.svc`;

const restarts = (world: World): string[] => world.kubernetes.writes.filter((write) => write.startsWith("delete Pod"));

test("a listener with tls has a certificate for all names of its brokers, and clients find its authority", async () => {
  const world = new World();
  await world.start(listeners({ hosts: ["kafka.example.org"] }));
  const hosts = shown(world, "internal.tls.crt")?.split(",") ?? [];
  for (const host of [
    "shop-bootstrap.apps",
    "shop-bootstrap.apps.svc.cluster.local",
    "*.shop-brokers.apps.svc",
    "localhost",
    "127.0.0.1",
    "kafka.example.org",
  ]) {
    expect(hosts).toContain(host);
  }
  expect(settings(world)).toContain('"mountPath":"/etc/tidemark-listener-tls"');
  expect(world.condition("CertificatesValid")).toMatchObject({ status: "True", reason: "Valid" });
  expect(world.condition("Secured")).toMatchObject({ status: "False", reason: "Open" });
  expect(world.condition("Reconciled")?.status).toBe("True");
});

test("a Cluster without tls has neither such a Secret nor such a volume", async () => {
  const world = new World();
  await world.start();
  expect(world.kubernetes.see("Secret", "shop-listener-tls")).toBeNull();
  expect(world.kubernetes.see("Secret", "shop-listener-authority")).toBeNull();
  expect(settings(world)).not.toContain("listener-tls");
});

test("certificates of listeners for outside name load balancers, and nodes wherever brokers go", async () => {
  const world = new World();
  await world.start({
    listeners: [
      { name: "balanced", port: 9094, type: "loadbalancer", tls: {}, security: "Open" },
      { name: "ports", port: 9095, type: "nodeport", tls: {}, security: "Open" },
    ],
  });
  await world.pass();
  expect(shown(world, "balanced.tls.crt")).toMatch(
    /192\.0\.2\.\d+,192\.0\.2\.\d+,192\.0\.2\.\d+,192\.0\.2\.\d+,shop-b/,
  );
  expect(shown(world, "ports.tls.crt")).toContain("10.1.0.1,10.1.0.2,10.1.0.3,");
  const pod = world.kubernetes.see("Pod", "shop-broker-1")!;
  world.kubernetes.put({ ...pod, status: { ...(pod["status"] as object), hostIP: "10.1.0.9" } });
  await world.pass();
  expect(shown(world, "ports.tls.crt")).toContain("10.1.0.9");
  const { resourceVersion } = world.kubernetes.see("Secret", "shop-listener-tls")!.metadata;
  const told = world.kubernetes
    .all("Pod")
    .map(({ metadata }) => metadata.annotations?.["tidemark.dev/listener-certificates"]);
  expect(told).toEqual([resourceVersion, resourceVersion, resourceVersion]);
  expect(restarts(world)).toEqual([]);
});

test("a person's certificate is taken over without a restart, and a bad one is not", async () => {
  const world = new World();
  world.kubernetes.put(given("corp", { "tls.crt": "shop-broker-0.shop-brokers.apps.svc", "tls.key": "key" }));
  await world.start(listeners({ secretName: "corp" }));
  expect(shown(world, "internal.tls.crt")).toBe("shop-broker-0.shop-brokers.apps.svc");
  expect(world.condition("CertificatesValid")).toMatchObject({ status: "False", reason: "NamesMissing" });
  expect(world.condition("CertificatesValid")?.message).toContain("not valid for shop-broker-1.shop-brokers.apps.svc");
  expect(world.condition("Reconciled")?.status).toBe("True");
  world.kubernetes.put(given("corp", { "tls.crt": "next", "tls.key": "of another" }));
  await world.pass(20_000);
  expect(shown(world, "internal.tls.crt")).toBe("shop-broker-0.shop-brokers.apps.svc");
  expect(world.condition("CertificatesValid")).toMatchObject({
    reason: "CertificateUnusable",
    message:
      "Listener internal: Secret corp: the private key is not that of the certificate. " +
      "The earlier certificate stays in use until 1970-04-01.",
  });
  expect(world.condition("Stalled")?.status).toBe("True");
  world.kubernetes.put(given("corp", { "tls.crt": NAMES, "tls.key": "key", "ca.crt": "" }));
  await world.pass(20_000);
  expect(shown(world, "internal.tls.crt")).toBe(NAMES);
  expect(restarts(world)).toEqual([]);
});

test.each([
  ["other names", "other.example.org", "is not valid for shop-broker-0.shop-brokers.apps.svc"],
  ["no bootstrap name", BROKERS, "is not valid for shop-bootstrap.apps.svc"],
  ["a CA that is not in ca.crt", `${NAMES},signed by stranger`, "is not signed by a CA in ca.crt"],
])("a certificate with %s does not replace a working one", async (_, chain, says) => {
  const world = new World();
  const working = `${NAMES},signed by corp`;
  world.kubernetes.put(given("corp", { "tls.crt": working, "tls.key": "key", "ca.crt": "corp" }));
  await world.start(listeners({ secretName: "corp" }));
  world.kubernetes.put(given("corp", { "tls.crt": chain, "tls.key": "key", "ca.crt": "corp" }));
  await world.pass(20_000);
  expect(shown(world, "internal.tls.crt")).toBe(working);
  expect(world.condition("Stalled")).toMatchObject({ status: "True", reason: "CertificateUnusable" });
  expect(world.condition("Stalled")?.message).toContain(`Secret corp: the certificate ${says}`);
  world.kubernetes.remove({ kind: "Secret", namespace: "apps", name: "shop-listener-tls" });
  await world.pass();
  expect(shown(world, "internal.tls.crt")).toBe(chain);
});

test("a listener of a living cluster changes once its certificate is there", async () => {
  const world = new World();
  await world.start();
  world.edit(listeners({ secretName: "corp" }));
  await world.pass(20_000);
  expect(restarts(world)).toEqual([]);
  expect(world.condition("CertificatesValid")).toMatchObject({
    reason: "SecretMissing",
    message: "Listener internal: Secret corp does not exist; create it.",
  });
  expect(world.condition("Progressing")?.reason).toBe("WaitingForCertificate");
  world.kubernetes.put(given("corp", { "tls.crt": "corp", "tls.key": "key" }));
  await world.pass(120_000);
  expect(restarts(world).length).toBe(3);
  world.edit(listeners(undefined));
  await world.pass(1000);
  expect(shown(world, "internal.tls.crt")).toBe("corp");
});

test("the HTTP API is served in plaintext until it has the certificate that is asked for", async () => {
  const world = new World();
  const apis = (): string => {
    const { data } = world.kubernetes.see("ConfigMap", "shop-config") as unknown as { data: Record<string, string> };
    return Object.values(data).join();
  };
  await world.start({ http: {} });
  world.edit({ http: { tls: { secretName: "corp" } } });
  await world.pass(15_000);
  expect(apis()).toContain('"api":{"port":8082}');
  expect(apis()).not.toContain('"tls"');
  world.kubernetes.put(given("corp", { "tls.crt": "corp", "tls.key": "key" }));
  await world.pass(15_000);
  expect(apis()).toContain('"api":{"port":8082,"tls":{}}');
  expect(shown(world, "http.tls.crt")).toBe("corp");
});

test("brokers of a new Cluster wait for a certificate that is yet to be made", async () => {
  const world = new World();
  world.kubernetes.put(clusterObject(listeners({ secretName: "corp" })));
  await world.pass(5000);
  expect(world.kubernetes.all("Pod")).toEqual([]);
  world.kubernetes.put(given("corp", { "tls.crt": "corp", "tls.key": "key" }));
  await world.pass(15_000);
  expect(world.kubernetes.all("Pod")).toHaveLength(3);
});

test("where cert-manager is missing a condition says so, and where it is there its certificate is used", async () => {
  const world = new World();
  const missing = { kind: "notFound", status: 404, message: "404 page not found" } as const;
  for (const verb of ["get", "apply"]) world.kubernetes.failures.set(`${verb} Certificate`, missing);
  await world.start();
  world.edit(listeners({ issuerRef: { name: "corp", kind: "ClusterIssuer" } }));
  await world.pass(20_000);
  expect(world.condition("CertificatesValid")?.reason).toBe("CertManagerMissing");
  expect(world.condition("Ready")?.status).toBe("True");
  world.kubernetes.failures.clear();
  await world.pass(20_000);
  expect(world.condition("CertificatesValid")?.reason).toBe("NotIssued");
  const certificate = world.kubernetes.see("Certificate", "shop-tls-internal")!;
  const { secretName, secretTemplate, ...spec } = certificate["spec"] as {
    secretName: string;
    secretTemplate: { labels: Record<string, string> };
  };
  expect(spec).toMatchObject({
    issuerRef: { name: "corp", kind: "ClusterIssuer", group: "cert-manager.io" },
    ipAddresses: ["127.0.0.1", "::1"],
  });
  const secret = given(secretName, { "tls.crt": "issued", "tls.key": "key", "ca.crt": "" });
  world.kubernetes.put({ ...secret, metadata: { ...secret.metadata, ...secretTemplate } });
  await world.pass(20_000);
  expect(shown(world, "internal.tls.crt")).toBe("issued");
  world.edit(listeners({}));
  await world.pass(20_000);
  expect(world.kubernetes.see("Certificate", "shop-tls-internal")).toBeNull();
  expect(shown(world, "internal.tls.crt")).toContain("shop-bootstrap");
});

test("an authority that was replaced is trusted beside the new one for thirty days", async () => {
  const world = new World();
  const pem = (name: string): string => `-----BEGIN CERTIFICATE-----\n${name}\n-----END CERTIFICATE-----`;
  const trust = (): string => {
    const { data } = world.kubernetes.see("ConfigMap", "shop-ca") as unknown as { data: Record<string, string> };
    return (data["ca.crt"] ?? "").replaceAll(/-----\w+ CERTIFICATE-----|\s/g, "");
  };
  world.kubernetes.put(given("corp", { "tls.crt": "1", "tls.key": "key", "ca.crt": pem("old") }));
  await world.start(listeners({ secretName: "corp" }));
  expect(trust()).toBe("old");
  world.kubernetes.put(given("corp", { "tls.crt": "2", "tls.key": "key", "ca.crt": pem("new") }));
  await world.pass(20_000);
  expect(trust()).toBe("newold");
  world.clock.jump(31 * 86_400_000);
  await world.pass(20_000);
  expect(trust()).toBe("new");
});
