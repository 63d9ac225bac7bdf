import { describe, expect, jest, test } from "@jest/globals";
import { type ConsoleSettings, SAMPLER_USER } from "#contract/console-settings.ts";
import { checkedOperations } from "#contract/matchable.ts";
import { isPasswordOf } from "#contract/verifier.ts";
import type { Kind, KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import { base64, secretText } from "../../../specs/certificates.ts";
import { consoleSettingsIn } from "../../../specs/console.ts";
import { userObject, World } from "../../testing/world.ts";

const NAME = "shop-console";
const SECURE = { security: "Secure", console: {} } as const;
const FORBIDDEN = { kind: "refused", status: 403, message: "forbidden" } as const;
/** Longer than the interval at which the operator polls a console. */
const POLL_MS = 12_000;

const see = (world: World, kind: Kind): KubernetesObject | null => world.kubernetes.see(kind, NAME);
const settingsOf = (world: World): ConsoleSettings | null => consoleSettingsIn(see(world, "Deployment")!);
const reasonOf = (world: World, type = "ConsoleReady"): string | undefined => world.condition(type)?.reason;
const statusOf = (world: World): unknown => world.kubernetes.see("Cluster", "shop")?.["status"];
const sampler = (world: World) => world.control.security().users.get(SAMPLER_USER);
const samplerAcls = (world: World) =>
  [...world.control.security().acls.values()].filter(({ principal }) => principal === `User:${SAMPLER_USER}`);

/** Reports a status as the Deployment controller does. */
async function report(world: World, status: object = { replicas: 1, updatedReplicas: 1, availableReplicas: 1 }) {
  const deployment = see(world, "Deployment")!;
  world.kubernetes.put({ ...deployment, status: { observedGeneration: deployment.metadata.generation, ...status } });
  await world.pass(POLL_MS);
}

async function started(spec: Partial<ClusterSpec>): Promise<World> {
  const world = new World();
  await world.start(spec);
  if (see(world, "Deployment") !== null) await report(world);
  return world;
}

function removeConsole(world: World): void {
  const { console: _, ...spec } = world.kubernetes.see("Cluster", "shop")!["spec"] as ClusterSpec;
  world.replaceSpec(spec);
}

const putSecret = (world: World, name: string, files: Readonly<Record<string, string>>): void => {
  const data = Object.fromEntries(Object.entries(files).map(([key, text]) => [key, base64(text)]));
  world.kubernetes.put({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace: "apps" }, data });
};

describe("spec.console", () => {
  test("costs a Cluster without it no request, condition or permission", async () => {
    const world = new World();
    const get = jest.spyOn(world.kubernetes, "get");
    await world.start({ security: "Secure" });
    expect(get.mock.calls.filter(([{ name }]) => name === NAME)).toEqual([]);
    expect([reasonOf(world), reasonOf(world, "Reconciled")]).toEqual([undefined, "InForce"]);
  });

  test("admits more sources only after the anonymous pod has been replaced", async () => {
    const listeners = [
      { port: 9092, security: "Open" as const, networkPolicyPeers: [] },
      { name: "secure", port: 9093 },
    ];
    const world = await started({ security: "Secure", listeners, console: { anonymous: "ReadOnly" } });
    world.edit({ console: {} });
    await world.pass(POLL_MS);
    expect(see(world, "NetworkPolicy")).not.toHaveProperty("spec.ingress");
    await report(world);
    expect(see(world, "NetworkPolicy")).toHaveProperty("spec.ingress", [{ ports: [{ port: 8443, protocol: "TCP" }] }]);
  });

  test("adds a console without changing the brokers' objects, and then writes nothing more", async () => {
    const world = await started({ security: "Secure" });
    world.kubernetes.writes.length = 0;
    world.edit({ console: { basePath: "/kafka" } });
    await world.pass();
    expect([reasonOf(world), reasonOf(world, "Reconciled")]).toEqual(["Starting", "Starting"]);
    expect(world.kubernetes.writes.filter((write) => !write.startsWith("status "))).toEqual(
      ["Service", "NetworkPolicy", "Secret", "ServiceAccount", "Deployment"].map((kind) => `apply ${kind} ${NAME}`),
    );
    await report(world);
    expect(["ConsoleReady", "Reconciled", "Secured"].map((type) => world.condition(type)?.status)).toEqual(
      Array(3).fill("True"),
    );
    expect(statusOf(world)).toMatchObject({ console: { url: "https://shop-console.apps.svc:8443/kafka/" } });
    const [writes, requests] = [world.kubernetes.writes.length, world.control.requests.length];
    await world.pass(60_000);
    expect([world.kubernetes.writes.length, world.control.requests.length]).toEqual([writes, requests]);
  });

  test("runs the operator's image, whatever image the brokers have", async () => {
    const world = await started({ ...SECURE, image: "old:1" });
    expect(see(world, "Deployment")).toMatchObject({
      spec: { template: { spec: { containers: [{ image: "operator:1" }] } } },
    });
  });

  test("is removed with its Service, which owns the other objects, and with its Kafka user", async () => {
    const world = await started(SECURE);
    const owners = (["Deployment", "Secret", "ServiceAccount", "NetworkPolicy"] as const).map(
      (kind) => see(world, kind)?.metadata.ownerReferences?.[0]?.uid,
    );
    expect(owners).toEqual(Array(4).fill(see(world, "Service")!.metadata.uid));
    removeConsole(world);
    await world.pass();
    expect([see(world, "Service"), sampler(world), samplerAcls(world)]).toEqual([null, undefined, []]);
    expect(reasonOf(world)).toBeUndefined();
    expect(statusOf(world)).not.toHaveProperty("console");
  });

  test("leaves a paused Cluster's console as it is, and still reports its anonymous access", async () => {
    const world = await started({ console: { anonymous: "ReadWrite" } });
    world.edit({ console: { anonymous: "ReadOnly" } }, { "tidemark.dev/pause-reconciliation": "true" });
    await world.pass();
    expect([settingsOf(world)?.isReadOnly, reasonOf(world)]).toEqual([false, "NotApplied"]);
    expect(world.condition("Secured")?.message).toContain("anonymous: ReadWrite");
  });

  test.each(["Service", "Deployment", "Secret"] as const)(
    "does not take over another application's %s",
    async (kind) => {
      const world = new World();
      const foreign = { apiVersion: "v1", kind, metadata: { name: NAME, namespace: "apps" }, spec: { ports: [] } };
      const stored = world.kubernetes.put(foreign);
      await world.start(SECURE);
      expect([reasonOf(world), reasonOf(world, "Stalled")]).toEqual(["NameConflict", "NameConflict"]);
      removeConsole(world);
      await world.pass();
      expect(see(world, kind)).toBe(stored);
    },
  );

  test("reports a missing permission without holding up the brokers", async () => {
    const world = new World();
    world.kubernetes.failures.set("apply Deployment", FORBIDDEN);
    await world.start(SECURE);
    expect([reasonOf(world), reasonOf(world, "Progressing")]).toEqual(["ObjectRefused", "UpToDate"]);
    world.kubernetes.failures.clear();
    await world.pass(POLL_MS);
    expect(reasonOf(world)).toBe("Starting");
  });

  test("says why its pod does not run", async () => {
    const world = await started(SECURE);
    await report(world, { conditions: [{ type: "Progressing", status: "True", reason: "NewReplicaSetAvailable" }] });
    expect(reasonOf(world)).toBe("ConsoleUnavailable");
    await report(world, { conditions: [{ type: "ReplicaFailure", status: "True", message: "exceeded quota" }] });
    expect(world.condition("ConsoleReady")?.message).toContain("exceeded quota");
  });

  test("reports a missing or incomplete Secret of the schema registry", async () => {
    const schemaRegistry = { url: "https://schemas.example.org/", secretName: "registry" };
    const world = await started({ ...SECURE, console: { schemaRegistry } });
    const reasons = [reasonOf(world)];
    for (const files of [{ username: "a" }, { username: "a", password: "b" }]) {
      putSecret(world, "registry", files);
      await world.pass(POLL_MS);
      reasons.push(reasonOf(world));
    }
    expect(reasons).toEqual(["SecretMissing", "SecretMissing", "Serving"]);
  });
});

describe("the console's security", () => {
  test("an open Cluster gets a console only with anonymous, which Secured reports", async () => {
    const world = await started({ console: {} });
    expect([see(world, "Service"), reasonOf(world, "Stalled")]).toEqual([null, "AuthenticationRequired"]);
    world.edit({ console: { anonymous: "ReadOnly" } });
    await world.pass();
    expect(settingsOf(world)).toMatchObject({ login: null, isReadOnly: true });
    expect(world.condition("Secured")?.message).toContain("without a login (anonymous: ReadOnly)");
    expect([sampler(world), secretText(see(world, "Secret"), "password")]).toEqual([undefined, null]);
  });

  test("the console is removed when its Cluster stops authenticating clients", async () => {
    const world = await started(SECURE);
    world.edit({ security: "Open" });
    await world.pass();
    expect([see(world, "Service"), sampler(world)]).toEqual([null, undefined]);
    expect(reasonOf(world)).toBe("AuthenticationRequired");
  });

  test("while the spec is not applied, the console is removed only if it allows more than the spec", async () => {
    const world = await started({ console: { anonymous: "ReadWrite" } });
    world.edit({ newer: true } as Partial<ClusterSpec>);
    await world.pass();
    expect([reasonOf(world), see(world, "Service")?.kind]).toEqual(["NotApplied", "Service"]);
    world.edit({ console: { anonymous: "ReadOnly" } });
    await world.pass();
    expect(see(world, "Service")).toBeNull();
  });

  test("a plaintext console makes a secure Cluster Plaintext", async () => {
    const world = await started({ ...SECURE, console: { plaintext: true } });
    expect(world.condition("Secured")).toMatchObject({ status: "False", reason: "Plaintext" });
  });

  test("a console that allows more than the spec is removed, even if one of its objects cannot be read", async () => {
    const world = await started({ networkPolicy: { enabled: false }, console: { anonymous: "ReadWrite" } });
    world.kubernetes.failures.set("get NetworkPolicy", FORBIDDEN);
    await world.pass(POLL_MS);
    expect(see(world, "Service")).not.toBeNull();
    world.edit({ console: { anonymous: "ReadOnly" } });
    await world.pass();
    expect([see(world, "Service"), reasonOf(world)]).toEqual([null, "ObjectRefused"]);
  });

  test("the console stops while its NetworkPolicy is rejected", async () => {
    const world = await started(SECURE);
    world.kubernetes.failures.set("apply NetworkPolicy", FORBIDDEN);
    world.edit({ console: { networkPolicyPeers: [] } });
    await world.pass();
    expect([see(world, "Deployment")?.["spec"], reasonOf(world)]).toMatchObject([{ replicas: 0 }, "ObjectRefused"]);
  });

  test("the console's NetworkPolicy follows networkPolicy.enabled, unless the console names peers", async () => {
    const world = await started({ ...SECURE, networkPolicy: { enabled: false }, console: { networkPolicyPeers: [] } });
    expect(world.kubernetes.writes.filter((write) => write.includes("NetworkPolicy"))).toEqual([
      `apply NetworkPolicy ${NAME}`,
    ]);
    world.edit({ console: {} });
    await world.pass();
    expect(see(world, "NetworkPolicy")).toBeNull();
  });

  test("the console waits for a certificate of your own, and keeps it when an unusable one follows", async () => {
    const world = await started({ ...SECURE, console: { tls: { secretName: "corp" } } });
    expect(see(world, "Deployment")).toBeNull();
    expect([reasonOf(world), reasonOf(world, "CertificatesValid")]).toEqual(["WaitingForCertificate", "SecretMissing"]);
    const served: unknown[] = [];
    for (const [chain, key] of [
      ["first", "key"],
      ["second", "key"],
      ["third", "another key"],
    ] as const) {
      putSecret(world, "corp", { "tls.crt": chain, "tls.key": key });
      await world.pass(POLL_MS);
      served.push(secretText(see(world, "Secret"), "tls.crt"));
    }
    expect([served, reasonOf(world, "CertificatesValid")]).toEqual([
      ["first", "second", "second"],
      "CertificateUnusable",
    ]);
  });

  test("cert-manager's Certificate covers the accepted hosts, and is deleted with the console", async () => {
    const tls = { issuerRef: { name: "corp" } };
    const world = await started({ ...SECURE, console: { tls, hosts: ["kafka.example.org"] } });
    await world.takeOver();
    await world.pass(POLL_MS);
    expect(world.kubernetes.all("Certificate").map(({ spec }) => spec)).toMatchObject([
      { dnsNames: expect.arrayContaining(["kafka.example.org", "shop-console.apps.svc"]) },
    ]);
    expect(world.kubernetes.writes.filter((write) => write.startsWith("delete Certificate"))).toEqual([]);
    removeConsole(world);
    await world.pass();
    expect(world.kubernetes.all("Certificate")).toEqual([]);
  });
});

describe("the console's sampler user", () => {
  test("may only describe, and keeps its previous password for a while after a rotation", async () => {
    const world = await started(SECURE);
    const allowed = samplerAcls(world).filter(({ permission }) => permission === "ALLOW");
    expect(new Set(allowed.map(({ operation }) => operation))).toEqual(new Set(["DESCRIBE", "DESCRIBE_CONFIGS"]));
    expect(samplerAcls(world)).toContainEqual(
      expect.objectContaining({ resourceType: "TOPIC", resourceName: "*", operation: "READ", permission: "DENY" }),
    );
    const [secret, before] = [see(world, "Secret")!, sampler(world)!.verifiers];
    expect(isPasswordOf(before, secretText(secret, "password")!)).toBe(true);
    world.kubernetes.put({ ...secret, data: { ...(secret["data"] as object), password: base64("rotated") } });
    await world.pass();
    const after = sampler(world)!.verifiers;
    expect(isPasswordOf(after, "rotated")).toBe(true);
    expect(after["SCRAM-SHA-256"]?.previous?.storedKey).toBe(before["SCRAM-SHA-256"]?.storedKey);
  });

  test("is denied every other operation that brokers check, so an ACL for User:* cannot allow it", async () => {
    const denials = samplerAcls(await started(SECURE)).filter(({ permission }) => permission === "DENY");
    const denied = new Set(denials.map(({ resourceType, operation }) => `${operation} ${resourceType}`));
    const undenied = Object.entries(checkedOperations)
      .filter(([type]) => !denied.has(`ALL ${type}`))
      .flatMap(([type, operations]) => operations.map((operation) => `${operation} ${type}`))
      .filter((one) => !one.startsWith("DESCRIBE") && !denied.has(one));
    expect(undenied).toEqual([]);
  });

  test("is removed when ACLs are no longer enforced, even if the console's objects cannot be read", async () => {
    const world = await started(SECURE);
    world.kubernetes.failures.set("get Deployment", FORBIDDEN);
    await world.pass(POLL_MS);
    expect([reasonOf(world), sampler(world)]).toEqual(["ObjectRefused", expect.anything()]);
    world.edit({ authorization: { mode: "Report" } });
    await world.pass(1000);
    expect(sampler(world)).toBeUndefined();
  });

  test("exists only while every broker enforces ACLs", async () => {
    const world = await started({ ...SECURE, authorization: { mode: "Report" } });
    expect(world.condition("ConsoleReady")?.message).toContain("only while a page is open");
    world.podFate = () => "starting";
    world.edit({ authorization: {} });
    await world.pass();
    expect(sampler(world)).toBeUndefined();
    world.podFate = () => "ready";
    world.setPod("shop-broker-2", "ready");
    await world.pass(15_000);
    expect(sampler(world)).toBeDefined();
    world.edit({ authorization: { mode: "Report" } });
    await world.pass(1000);
    expect(sampler(world)).toBeUndefined();
  });

  test("is removed later if the console is removed while the controller is not active", async () => {
    const world = await started(SECURE);
    world.control.set({ condition: "starting" });
    removeConsole(world);
    await world.pass();
    expect([see(world, "Service"), sampler(world)?.name]).toEqual([null, SAMPLER_USER]);
    world.control.set({ condition: "active" });
    await world.pass();
    expect(sampler(world)).toBeUndefined();
  });

  test("is neither taken from a tool nor given to a User", async () => {
    const world = await started({ security: "Secure" });
    world.control.changeSecurity({ users: [{ name: SAMPLER_USER, verifiers: {} }] });
    world.kubernetes.put(userObject({ username: SAMPLER_USER, authentication: { type: "None" } }));
    world.edit({ console: {} });
    await world.pass();
    await report(world);
    expect([reasonOf(world), samplerAcls(world)]).toEqual(["ObjectRefused", []]);
    expect(world.condition("Ready", "User", "billing")?.reason).toBe("ReservedName");
    removeConsole(world);
    await world.pass();
    expect(sampler(world)).toBeDefined();
  });
});

describe("spec.console.oidc", () => {
  const oauth = { issuer: "https://login.example.org", audience: "kafka", jwksUrl: "https://login.example.org/keys" };
  const oidc = { url: "https://kafka.example.org", clientId: "console" };
  const SSO = { ...SECURE, listeners: [{ port: 9092, tls: {}, authentication: { oauth } }], console: { oidc } };

  test("runs only while every broker enforces ACLs", async () => {
    const world = await started({ ...SSO, authorization: { mode: "Report" } });
    expect([see(world, "Service"), reasonOf(world, "Stalled")]).toEqual([null, "AuthorizationRequired"]);
    world.podFate = () => "starting";
    world.edit({ authorization: {} });
    await world.pass();
    expect([see(world, "Deployment"), reasonOf(world)]).toEqual([null, "Starting"]);
    world.podFate = () => "ready";
    world.setPod("shop-broker-2", "ready");
    await world.pass(15_000);
    expect(settingsOf(world)?.login?.oidc?.issuer).toBe(oauth.issuer);
    world.edit({ authorization: { mode: "Report" } });
    await world.pass(1000);
    expect(see(world, "Service")).toBeNull();
  });

  test("warns of ACLs that allow every user", async () => {
    const world = await started(SSO);
    expect(world.condition("ConsoleReady")?.message).not.toContain("User:*");
    world.control.changeSecurity({ acls: [{ ...samplerAcls(world)[0]!, principal: "User:*" }] });
    await world.pass(POLL_MS);
    expect(world.condition("ConsoleReady")).toMatchObject({
      status: "True",
      message: expect.stringContaining("User:*"),
    });
  });

  test("reports a missing or incomplete Secret", async () => {
    const world = await started({ ...SSO, console: { oidc: { ...oidc, secretName: "client" } } });
    const reasons = [reasonOf(world)];
    for (const key of ["secret", "clientSecret"]) {
      putSecret(world, "client", { [key]: "a" });
      await world.pass(POLL_MS);
      reasons.push(reasonOf(world));
    }
    expect(reasons).toEqual(["SecretMissing", "SecretMissing", "Serving"]);
  });
});
