import { describe, expect, test } from "@jest/globals";
import type { AclRow } from "#contract/acls.ts";
import { propertiesIn } from "#contract/properties-parser.ts";
import { passwordChanges } from "#contract/verifier.ts";
import type { Failed, KubernetesObject } from "../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import { aclText } from "../../resources/user-acls.ts";
import type { UserSpec } from "../../resources/user.ts";
import { topicObject, userObject, World } from "../testing/world.ts";

const CLOSED: Partial<ClusterSpec> = { listeners: [{ port: 9092, authentication: {} }], authorization: {} };
const SECRET = "billing-kafka";
const RIGHTS: NonNullable<UserSpec["access"]> = [{ topics: ["orders"], groups: ["billing"], roles: ["Consumer"] }];

async function withUser(spec: Partial<UserSpec> = {}, cluster = CLOSED): Promise<World> {
  const world = new World();
  await world.start(cluster);
  world.kubernetes.put(userObject(spec));
  await world.pass();
  return world;
}

const filesOf = (world: World, name = SECRET, namespace = "apps"): Record<string, string> => {
  const { data = {} } = (world.kubernetes.see("Secret", name, namespace) ?? {}) as { data?: Record<string, string> };
  return Object.fromEntries(Object.entries(data).map(([key, text]) => [key, Buffer.from(text, "base64").toString()]));
};
const secretWith = (password: string, metadata: Partial<KubernetesObject["metadata"]> = {}): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: SECRET, namespace: "apps", ...metadata },
  data: { password: Buffer.from(password).toString("base64") },
});
const ready = (world: World) => world.condition("Ready", "User", "billing");
const statusOf = (world: World) => world.kubernetes.see("User", "billing")?.["status"] as Record<string, unknown>;
const rightsOf = (world: World): string[] => [...world.control.security().acls.values()].map(aclText).sort();
const rowOf = (world: World, name = "billing") => world.control.security().users.get(name);
const annotate = (world: World, annotations: Record<string, string>): void => {
  const user = world.kubernetes.see("User", "billing")!;
  world.kubernetes.put({ ...user, metadata: { ...user.metadata, annotations } });
};
/** Whether brokers take the password, and the one before. */
function isTaken(world: World, password: string): "now" | "still" | "no" {
  const held = rowOf(world)?.verifiers["SCRAM-SHA-256"];
  const salt = Buffer.from(held?.salt ?? "", "base64").toString();
  const storedKey = passwordChanges("", password, salt)[0]?.verifier?.storedKey;
  if (held?.storedKey === storedKey) return "now";
  return held?.previous?.storedKey === storedKey ? "still" : "no";
}

describe("a new User", () => {
  test("is made with its rights, and its Secret has all that clients need", async () => {
    const world = await withUser({ access: RIGHTS });
    expect(ready(world)).toMatchObject({ status: "True", reason: "InForce", observedGeneration: 1 });
    expect(statusOf(world)).toMatchObject({ username: "billing", binding: { name: SECRET } });
    expect(rightsOf(world)).toEqual(["Allow READ on group billing", "Allow READ on topic orders"]);
    const { "client.properties": properties = "", ...files } = filesOf(world);
    const password = "f".repeat(32);
    expect(isTaken(world, password)).toBe("now");
    const bootstrap = "shop-bootstrap.apps.svc:9092";
    const module = "org.apache.kafka.common.security.scram.ScramLoginModule";
    const jaas = `${module} required username="billing" password="${password}";`;
    expect(files).toEqual({
      type: "kafka",
      provider: "tidemark",
      "bootstrap.servers": bootstrap,
      bootstrapServers: bootstrap,
      "bootstrap-servers": bootstrap,
      "security.protocol": "SASL_PLAINTEXT",
      securityProtocol: "SASL_PLAINTEXT",
      username: "billing",
      user: "billing",
      password,
      "sasl.mechanism": "SCRAM-SHA-256",
      saslMechanism: "SCRAM-SHA-256",
      "sasl.jaas.config": jaas,
    });
    expect(propertiesIn(properties).get("sasl.jaas.config")).toBe(jaas);
    const secret = world.kubernetes.see("Secret", SECRET);
    expect(secret?.["type"]).toBe("servicebinding.io/kafka");
    expect(secret?.metadata.ownerReferences).toMatchObject([{ kind: "User", name: "billing" }]);
  });

  test("costs nothing while nothing changes", async () => {
    const world = await withUser({ access: RIGHTS });
    const before = [world.kubernetes.writes.length, world.control.requests.length];
    await world.pass(90_000);
    expect([world.kubernetes.writes.length, world.control.requests.length]).toEqual(before);
  });

  test("without a password has rights and no Secret", async () => {
    const world = await withUser({ authentication: { type: "None" }, access: RIGHTS });
    expect([ready(world)?.status, world.kubernetes.see("Secret", SECRET)]).toEqual(["True", null]);
    expect(rowOf(world)).toMatchObject({ verifiers: {}, owner: { name: "billing" } });
  });

  test("of a service account has its rights, and a Secret without a password", async () => {
    const listeners = [{ port: 9092, authentication: { serviceAccounts: {} } }];
    const world = await withUser({ authentication: { type: "ServiceAccount" }, access: RIGHTS }, { listeners });
    expect(ready(world)).toMatchObject({ status: "True" });
    expect(ready(world)?.message).toContain("audience shop.apps.tidemark.internal");
    expect(rowOf(world, "system:serviceaccount:apps:billing")?.verifiers).toEqual({});
    const { "client.properties": properties = "", ...files } = filesOf(world);
    expect([files["sasl.mechanism"], files["password"]]).toEqual(["OAUTHBEARER", undefined]);
    expect(propertiesIn(properties).get("sasl.oauthbearer.token.endpoint.url")).toBe("file:///etc/kafka/token");
    const writes = world.kubernetes.writes.length;
    await world.pass(60_000);
    expect(world.kubernetes.writes.length).toBe(writes);
  });

  test("with a certificate finds it in its Secret, signed by the Cluster's authority for clients", async () => {
    const listeners = [{ port: 9092, tls: {}, authentication: { certificates: {} } }];
    const world = await withUser({ authentication: { type: "Certificate" } }, { listeners });
    world.control.set({});
    await world.pass(40_000);
    expect(ready(world)).toMatchObject({ status: "True" });
    expect(rowOf(world, "CN=billing")?.verifiers).toEqual({});
    const { "client.properties": properties = "", ...files } = filesOf(world);
    expect(files).toMatchObject({ "security.protocol": "SSL", "tls.crt": "billing", "keystore.pem": "keybilling" });
    expect(propertiesIn(properties).get("ssl.keystore.key")).toBe("key");
    const authority = world.kubernetes.see("Secret", "shop-client-authority") as {
      data?: Record<string, string>;
    } | null;
    expect(Object.keys(authority?.data ?? {})).toEqual(["authorities.pem"]);
  });

  test("does not wait for the deletion of a Secret that a User of another API group owns", async () => {
    const world = new World();
    await world.start(CLOSED);
    const owner = { apiVersion: "iam.example.com/v1", kind: "User", name: "billing", uid: "other", controller: true };
    world.kubernetes.put(secretWith("theirs", { ownerReferences: [owner] }));
    world.kubernetes.put(userObject());
    await world.pass();
    expect(ready(world)).toMatchObject({ status: "False", reason: "SecretConflict" });
  });

  test("does not touch a Secret that is not its own, nor makes a user for it", async () => {
    const world = new World();
    await world.start(CLOSED);
    const foreign = world.kubernetes.put(secretWith("theirs"));
    world.kubernetes.put(userObject());
    await world.pass();
    expect(ready(world)).toMatchObject({ status: "False", reason: "SecretConflict" });
    expect([world.kubernetes.see("Secret", SECRET), rowOf(world)]).toEqual([foreign, undefined]);
    const user = world.kubernetes.see("User", "billing")!;
    world.kubernetes.put({ ...user, spec: { ...(user["spec"] as UserSpec), secretName: "mine" } });
    await world.pass();
    expect([ready(world)?.status, filesOf(world, "mine")["username"]]).toEqual(["True", "billing"]);
  });
});

describe("a password", () => {
  test("is renewed once by an annotation, and the one before stays valid for a while", async () => {
    const world = await withUser({ passwordOverlapSeconds: 60 });
    world.nextIds.push("second", "third");
    annotate(world, { "tidemark.dev/renew-password": "monday" });
    await world.pass(10_000);
    expect(filesOf(world)["password"]).toBe("second");
    expect([isTaken(world, "second"), isTaken(world, "f".repeat(32))]).toEqual(["now", "still"]);
    await world.pass(100_000);
    expect([isTaken(world, "second"), isTaken(world, "f".repeat(32))]).toEqual(["now", "no"]);
  });

  test("stays valid while the Secret with the next one cannot be written", async () => {
    const world = await withUser();
    world.nextIds.push("second", "third", "fourth");
    const refused: Failed = { kind: "refused", status: 403, message: "a webhook says no" };
    world.kubernetes.failures.set("patch Secret", refused);
    annotate(world, { "tidemark.dev/renew-password": "monday" });
    await world.pass(10_000);
    expect([filesOf(world)["password"], isTaken(world, "f".repeat(32))]).toEqual(["f".repeat(32), "still"]);
    world.kubernetes.failures.clear();
    await world.pass(60_000);
    expect([filesOf(world)["password"], isTaken(world, "second")]).toEqual(["second", "now"]);
    expect(isTaken(world, "f".repeat(32))).toBe("still");
  });

  test("stays valid when an operator ended before the Secret had the next one", async () => {
    const world = await withUser();
    const row = rowOf(world)!;
    const lost = { ...row.verifiers["SCRAM-SHA-256"]!, storedKey: "lost" };
    world.nextIds.push("third");
    // Nothing is done before both are there.
    world.kubernetes.failures.set("get Secret", { kind: "refused", status: 403, message: "not now" });
    annotate(world, { "tidemark.dev/renew-password": "monday" });
    world.control.changeSecurity({ users: [{ ...row, verifiers: { ...row.verifiers, "SCRAM-SHA-256": lost } }] });
    await world.pass();
    world.kubernetes.failures.clear();
    await world.pass(10_000);
    expect([isTaken(world, "third"), isTaken(world, "f".repeat(32))]).toEqual(["now", "still"]);
  });

  test("is renewed when its key is removed, and changed when its value is overwritten", async () => {
    const world = await withUser({ passwordOverlapSeconds: 0 });
    world.nextIds.push("second");
    const secret = world.kubernetes.see("Secret", SECRET)!;
    world.kubernetes.put({ ...secret, data: {} });
    await world.pass();
    expect([isTaken(world, "second"), isTaken(world, "f".repeat(32))]).toEqual(["now", "no"]);
    const { data } = secretWith("mine");
    world.kubernetes.put({ ...world.kubernetes.see("Secret", SECRET)!, data });
    await world.pass();
    expect(isTaken(world, "mine")).toBe("now");
    expect(filesOf(world)["sasl.jaas.config"]).toContain('password="mine"');
  });

  test("may stand in another Secret, which is waited for", async () => {
    const world = await withUser({ passwordSecretRef: { name: "given" } });
    expect(ready(world)).toMatchObject({ status: "False", reason: "PasswordMissing" });
    world.kubernetes.put(secretWith("chosen\n", { name: "given" }));
    await world.pass(20_000);
    expect([ready(world)?.status, filesOf(world)["password"], isTaken(world, "chosen")]).toEqual([
      "True",
      "chosen",
      "now",
    ]);
  });

  test("is in no condition, Event or line of the status", async () => {
    const world = await withUser({ access: RIGHTS });
    expect(JSON.stringify([world.kubernetes.events, statusOf(world)])).not.toContain("f".repeat(32));
  });
});

describe("labels and annotations of the Secret", () => {
  test("come and go as the User says; others stay", async () => {
    const world = await withUser({ secretMetadata: { labels: { team: "a" }, annotations: { note: "b" } } });
    const secret = world.kubernetes.see("Secret", SECRET)!;
    expect([secret.metadata.labels?.["team"], secret.metadata.annotations?.["note"]]).toEqual(["a", "b"]);
    world.kubernetes.put({
      ...secret,
      metadata: { ...secret.metadata, labels: { ...secret.metadata.labels, x: "y" } },
    });
    const user = world.kubernetes.see("User", "billing")!;
    world.kubernetes.put({
      ...user,
      spec: { clusterRef: { name: "shop" }, secretMetadata: { labels: { team: "c" } } },
    });
    await world.pass();
    const { labels, annotations } = world.kubernetes.see("Secret", SECRET)!.metadata;
    expect([labels?.["team"], labels?.["x"], annotations?.["note"]]).toEqual(["c", "y", undefined]);
  });
});

describe("what tools do", () => {
  const rule: AclRow = {
    resourceType: "TOPIC",
    resourceName: "extra",
    patternType: "LITERAL",
    principal: "User:billing",
    host: "*",
    operation: "WRITE",
    permission: "ALLOW",
  };

  test("to ACLs of the same user is left alone and told", async () => {
    const world = await withUser({ access: RIGHTS });
    world.control.changeSecurity({ acls: [rule] });
    await world.pass();
    expect(statusOf(world)["otherAcls"]).toEqual(["Allow WRITE on topic extra"]);
    expect(rightsOf(world)).toContain("Allow WRITE on topic extra");
  });

  test("to the rights and the password that the User gives is undone", async () => {
    const world = await withUser({ access: RIGHTS });
    const [first] = [...world.control.security().acls.values()] as [AclRow];
    world.control.changeSecurity({ removedAcls: [first], users: [{ ...rowOf(world)!, verifiers: {} }] });
    await world.pass();
    expect([rightsOf(world).length, isTaken(world, "f".repeat(32))]).toEqual([2, "now"]);
  });

  test("to a user of the name before stands in the way", async () => {
    const world = new World();
    await world.start(CLOSED);
    world.control.changeSecurity({ users: [{ name: "billing", verifiers: {} }] });
    world.kubernetes.put(userObject());
    await world.pass();
    expect(ready(world)).toMatchObject({ status: "False", reason: "MadeByTool" });
    expect(world.kubernetes.see("Secret", SECRET)).toBeNull();
  });
});

describe("a User that is deleted", () => {
  const drop = (world: World): void => world.kubernetes.remove({ kind: "User", namespace: "apps", name: "billing" });

  test("takes its user and rights along, unless it says that they stay", async () => {
    const world = await withUser({ access: RIGHTS });
    drop(world);
    await world.pass(10_000);
    expect([rowOf(world), rightsOf(world)]).toEqual([undefined, []]);
    const retained = await withUser({ access: RIGHTS, deletionPolicy: "Retain" });
    drop(retained);
    await retained.pass(60_000);
    expect([rowOf(retained)?.name, rightsOf(retained).length]).toEqual(["billing", 2]);
  });

  test("is not gone while the API server does not say so", async () => {
    const world = await withUser();
    world.kubernetes.failures.set("get User", { kind: "refused", status: 403, message: "forbidden" });
    drop(world);
    await world.pass(60_000);
    expect(rowOf(world)).toBeDefined();
  });

  test("and made again waits for the Secret of the first to go, and has no right of the first", async () => {
    const world = await withUser({ access: RIGHTS });
    drop(world);
    world.kubernetes.put(userObject());
    await world.pass();
    expect(ready(world)).toMatchObject({ status: "False", reason: "ReplacingPrevious" });
    world.kubernetes.remove({ kind: "Secret", namespace: "apps", name: SECRET });
    await world.pass(10_000);
    expect([ready(world)?.status, rightsOf(world)]).toEqual(["True", []]);
  });
});

describe("a renamed User", () => {
  async function renamed(spec: Partial<UserSpec> = {}): Promise<World> {
    const world = await withUser({ access: RIGHTS });
    world.kubernetes.put(userObject({ username: "billing", access: RIGHTS, ...spec }, { name: "renamed" }));
    await world.pass();
    expect(world.condition("Ready", "User", "renamed")?.message).toContain("Delete that User to hand the user over");
    world.nextIds.push("next");
    world.kubernetes.remove({ kind: "User", namespace: "apps", name: "billing" });
    await world.pass(10_000);
    return world;
  }

  test("takes over the user without a gap, and the old password stays valid for the overlap", async () => {
    const world = await renamed({ secretName: SECRET });
    expect(world.condition("Ready", "User", "renamed")?.reason).toBe("ReplacingPrevious");
    world.kubernetes.remove({ kind: "Secret", namespace: "apps", name: SECRET });
    await world.pass(40_000);
    expect(world.control.requests.map(({ kind }) => kind)).not.toContain("removeManagedUser");
    expect([rowOf(world)?.owner?.name, rightsOf(world).length]).toEqual(["renamed", 2]);
    expect([isTaken(world, "next"), isTaken(world, "f".repeat(32))]).toEqual(["now", "still"]);
  });

  test("that cannot be applied does not keep the access of the deleted User alive", async () => {
    const world = await renamed({ passwordSecretRef: { name: "missing" } });
    await world.pass(25_000);
    expect([rowOf(world), rightsOf(world)]).toEqual([undefined, []]);
  });
});

test("a User loses rights while its listener cannot be reached", async () => {
  const world = await withUser({ access: RIGHTS });
  const password = filesOf(world)["password"] ?? "";
  world.kubernetes.put(userObject({ access: [], listener: "gone" }));
  await world.pass();
  expect(ready(world)).toMatchObject({ status: "False", reason: "ListenerNotFound" });
  expect([rightsOf(world), isTaken(world, password)]).toEqual([[], "now"]);
});

test("quotas of a User are its user's, and go when it names none", async () => {
  const world = await withUser({ quotas: { producerByteRate: 1000, requestPercentage: 20 } });
  const quotas = () => [...world.control.quotas().values()];
  const values = { producer_byte_rate: 1000, request_percentage: 20 };
  expect(quotas()).toEqual([{ entity: { user: "billing" }, values }]);
  const user = world.kubernetes.see("User", "billing")!;
  world.kubernetes.put({ ...user, spec: { clusterRef: { name: "shop" } } });
  await world.pass();
  expect(quotas()).toEqual([]);
});

test("a paused Cluster's users are not changed, and say so", async () => {
  const world = await withUser();
  world.edit({}, { "tidemark.dev/pause-reconciliation": "true" });
  const user = world.kubernetes.see("User", "billing")!;
  world.kubernetes.put({ ...user, spec: { clusterRef: { name: "shop" }, access: RIGHTS } });
  await world.pass();
  expect([ready(world)?.reason, rightsOf(world)]).toEqual(["Paused", []]);
});

test("a User of another namespace gets topics that its namespace has made, none that it adopted", async () => {
  const world = new World();
  await world.start({ ...CLOSED, allowedNamespaces: { from: "All", limits: [{ topicPrefixes: ["*"] }] } });
  const clusterRef = { name: "shop", namespace: "apps" };
  world.control.set({ topics: [{ topicId: "a".repeat(32) as never, name: "old", config: {}, partitionCount: 1 }] });
  for (const name of ["old", "new"]) world.kubernetes.put(topicObject({ clusterRef }, { namespace: "team", name }));
  const access: UserSpec["access"] = [{ topics: ["old", "new"], roles: ["Producer"] }];
  world.kubernetes.put(userObject({ clusterRef, access }, { namespace: "team" }));
  await world.pass(10_000);
  expect(rightsOf(world)).toEqual(["Allow WRITE on topic new"]);
  expect(filesOf(world, SECRET, "team")["username"]).toBe("team.billing");
  const status = world.kubernetes.see("User", "billing", "team")?.["status"] as { conditions: { message: string }[] };
  expect(status.conditions[0]?.message).toContain("Allow WRITE on topic old");
});

test("a namespace that is let in no more loses its users, and has them again when it is", async () => {
  const world = new World();
  await world.start({ ...CLOSED, allowedNamespaces: { from: "All" } });
  world.kubernetes.put(userObject({ clusterRef: { name: "shop", namespace: "apps" } }, { namespace: "team" }));
  await world.pass(10_000);
  const password = filesOf(world, SECRET, "team")["password"];
  const allow = async (from: "All" | "Same"): Promise<void> => {
    const cluster = world.kubernetes.see("Cluster", "shop")!;
    world.kubernetes.put({ ...cluster, spec: { ...(cluster["spec"] as ClusterSpec), allowedNamespaces: { from } } });
    await world.pass(10_000);
  };
  await allow("Same");
  expect([rowOf(world, "team.billing"), filesOf(world, SECRET, "team")["password"]]).toEqual([undefined, password]);
  await allow("All");
  expect(rowOf(world, "team.billing")?.owner?.namespace).toBe("team");
  expect(filesOf(world, SECRET, "team")["password"]).toBe(password);
});
