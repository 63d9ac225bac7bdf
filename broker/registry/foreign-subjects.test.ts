import { beforeEach, describe, expect, test } from "@jest/globals";
import type { AclRow } from "#contract/acls.ts";
import type { RegistryAccess, RegistryCaller, RegistryRequest } from "#contract/registry.ts";
import type { TopicRow } from "#contract/rows.ts";
import { ADMINISTRATOR_ACLS } from "#contract/schema-declaration.ts";
import { SchemaCache } from "../http/api/registry/schema-cache.ts";
import { subjectAccessOf } from "../security/subject-access.ts";
import { TestBroker } from "../testing/test-broker.ts";
import { ADMIN, avro, RegistryScene, record, referrer } from "./testing/registry-scene.ts";

const FORBIDDEN = 40301;
const [A, B] = [record("A"), record("A", "added")];

let broker: TestBroker;
let scene: RegistryScene;

const ownerIn = (namespace: string) => ({ namespace, name: "app", uid: namespace, deletionPolicy: "Delete" }) as const;

const acl = (user: string, name: string, more: Partial<AclRow> = {}): AclRow => ({
  resourceType: "TOPIC",
  resourceName: name,
  patternType: name.endsWith(".") ? "PREFIXED" : "LITERAL",
  principal: `User:${user}`,
  host: "*",
  operation: "ALL",
  permission: "ALLOW",
  ...more,
});

const ofPrefix = (user: string): AclRow => acl(user, "a.", { condition: { namespace: "a", prefix: "a." } });

function addUser(name: string, namespace: string, ...conditionalAcls: AclRow[]): void {
  const users = [{ name, verifiers: {}, owner: ownerIn(namespace), conditionalAcls }];
  broker.apply({ security: { decoyKey: "d", users, acls: [] } });
}

const grant = (row: AclRow): void => broker.apply({ security: { decoyKey: "d", users: [], acls: [row] } });

/** Creates or changes the topic `a.orders`. */
function setTopic(fields: Pick<TopicRow, "madeIn" | "owner" | "shares">): void {
  broker.addTopic({ name: "a.orders", id: 1 });
  broker.apply({ topics: [{ ...broker.image.topicByName("a.orders")!, ...fields }] });
}

const OF_A = { madeIn: "a", owner: ownerIn("a") };

const callerOf = (user: string): RegistryCaller => ({ principal: `User:${user}`, host: "10.0.0.1" });
const accessOf = (caller: RegistryCaller): RegistryAccess =>
  subjectAccessOf(broker.context, caller, scene.partition.creatorOf);
const as = (user: string): RegistryAccess => accessOf(callerOf(user));

const versionsOf = (subject: string, user: string): Promise<unknown> =>
  scene.ask({ operation: "listVersions", subject, deleted: true }, as(user));

// Namespace a owns the prefix "a.", and has two users. Namespace b has ACLs for a share of a.orders.
beforeEach(async () => {
  broker = new TestBroker({ authorization: { superUsers: [], mode: "Enforce" } });
  scene = await RegistryScene.start();
  for (const user of ["ann", "amy"]) addUser(user, "a", ofPrefix(user));
  addUser("bob", "b", acl("bob", "a.orders", { condition: { namespace: "b" } }));
  addUser("cat", "c");
  grant(acl("cat", "a."));
});

describe.each([
  ["an administrator", (): RegistryAccess => ADMIN],
  ["another tenant", (): RegistryAccess => as("cat")],
])("a subject that %s created under the prefix", (_, creator) => {
  const subject = "a.orders-value";
  beforeEach(() => scene.register(subject, A, creator()));

  test.each([false, true])("is closed on every path (the tenant has created its topic since: %s)", async (hasTopic) => {
    if (hasTopic) setTopic({ ...OF_A, shares: { read: ["a"], write: ["a"] } });
    const requests: RegistryRequest[] = [
      { operation: "register", subject, schema: avro(A) },
      { operation: "register", subject: "a.own", schema: referrer("A", subject) },
      { operation: "lookUp", subject, schema: avro(A) },
      { operation: "checkCompatibility", subject, schema: avro(B) },
      { operation: "getVersion", subject, version: 1 },
      { operation: "listReferrers", subject, version: 1 },
      { operation: "getConfig", subject, defaultToGlobal: true },
      { operation: "setConfig", subject, level: "BACKWARD" },
      { operation: "setMode", subject, mode: "READONLY" },
      { operation: "deleteSubject", subject },
    ];
    for (const request of requests)
      expect([request, await scene.ask(request, as("ann"))]).toEqual([request, FORBIDDEN]);
    expect(await scene.textOf(1, as("ann"))).toBe(40403);
    for (const operation of ["listSubjects", "listSchemas"] as const) {
      expect(await scene.ask({ operation }, as("ann"))).toEqual([]);
    }
  });

  test("is opened by an unconditional ACL, whose registrations do not claim it", async () => {
    grant(acl("ann", "a.orders"));
    expect(await scene.register(subject, B, as("ann"))).toBe(2);
    expect(await versionsOf(subject, "amy")).toBe(FORBIDDEN);
  });

  test("is opened by an ACL that names the tenant's own topic despite limits, while that topic exists", async () => {
    addUser(
      "ann",
      "a",
      acl("ann", "a.orders", { condition: { namespace: "a", prefix: "a.", isLimitedOwnTopic: true } }),
    );
    expect(await versionsOf(subject, "ann")).toBe(FORBIDDEN);
    setTopic(OF_A);
    expect([await versionsOf(subject, "ann"), await versionsOf(subject, "amy")]).toEqual([[1], FORBIDDEN]);
    setTopic({});
    expect(await versionsOf(subject, "ann")).toBe(FORBIDDEN);
  });

  test("stays closed after a soft deletion, and frees its name by a permanent one", async () => {
    await scene.ask({ operation: "deleteSubject", subject });
    expect(await scene.register(subject, B, as("ann"))).toBe(-FORBIDDEN);
    await scene.ask({ operation: "deleteSubject", subject, permanent: true });
    expect(await scene.register(subject, B, as("ann"))).toBe(2);
    expect(await versionsOf(subject, "amy")).toEqual([1]);
  });

  test("is readable through a share, until the share ends", async () => {
    setTopic({ ...OF_A, shares: { read: ["b"] } });
    expect([await versionsOf(subject, "bob"), await scene.register(subject, B, as("bob"))]).toEqual([[1], -FORBIDDEN]);
    setTopic(OF_A);
    expect(await versionsOf(subject, "bob")).toBe(FORBIDDEN);
  });
});

test("the error and the log say that a subject is foreign", async () => {
  await scene.register("a.secret", A);
  expect(await scene.respond({ operation: "listVersions", subject: "a.secret" }, as("ann"))).toMatchObject({
    message: expect.stringContaining("your namespace did not create it"),
  });
  expect(JSON.stringify(broker.lines)).toContain("the tenant did not create the subject a.secret");
});

test("a tenant keeps its subject when others add and delete versions, and after a rewrite of the log", async () => {
  await scene.register("a.own", A, as("ann"));
  await scene.register("a.own", B, as("cat"));
  await scene.ask({ operation: "deleteSubject", subject: "a.own" });
  await scene.ask({ operation: "deleteVersion", subject: "a.own", version: 1, permanent: true });
  scene = await RegistryScene.start({ log: scene.log, rewriteBytes: 1 });
  await scene.ask({ operation: "setConfig", level: "FULL" });
  expect(scene.replica.logStart).toBeGreaterThan(0);
  scene = await RegistryScene.start({ log: scene.log, history: { clusterId: "restored", isRestored: true } });
  expect(await versionsOf("a.own", "amy")).toEqual([2]);
});

test.each([
  { operation: "setConfig", level: "FULL" },
  { operation: "setNormalize", normalize: true },
  { operation: "setMode", mode: "READWRITE" },
] as const)("$operation before the first version creates the subject", async (request) => {
  await scene.ask({ ...request, subject: "a.own" }, as("ann"));
  await scene.ask({ ...request, subject: "a.foreign" });
  expect([await scene.register("a.own", A, as("amy")), await scene.register("a.foreign", A, as("amy"))]).toEqual([
    1,
    -FORBIDDEN,
  ]);
});

test("an import creates a foreign subject despite a tenant's level, and keeps an existing creator", async () => {
  await scene.ask({ operation: "setConfig", subject: "a.copied", level: "NONE" }, as("ann"));
  await scene.register("a.own", A, as("ann"));
  await scene.ask({ operation: "setMode", mode: "IMPORT", force: true });
  await scene.register("a.copied", avro('"int"', { id: 8 }));
  await scene.register("a.own", avro(B, { id: 9 }));
  expect([await versionsOf("a.copied", "ann"), await versionsOf("a.own", "ann")]).toEqual([FORBIDDEN, [1, 2]]);
});

test("a foreign subject in another context is neither listed nor found by a lookup without a context", async () => {
  await scene.register(":.other:a.secret", A);
  expect(await scene.ask({ operation: "lookUp", subject: "a.secret", schema: avro(A) }, as("ann"))).toBe(40401);
  expect(await scene.ask({ operation: "getById", id: 1, subject: "a.secret" }, as("ann"))).toBe(40403);
  expect(await scene.ask({ operation: "listContexts" }, as("ann"))).toEqual(["."]);
});

test("the subjects of a foreign topic are closed, also one that the tenant created before", async () => {
  await scene.register("a.orders-value", A, as("ann"));
  setTopic({});
  expect(await versionsOf("a.orders-value", "ann")).toBe(FORBIDDEN);
  expect(await scene.register("a.orders-key", A, as("ann"))).toBe(-FORBIDDEN);
});

test("a share for writing registers versions for the topic's creator, and changes no setting", async () => {
  const subject = "a.orders-value";
  setTopic({ ...OF_A, shares: { write: ["b"] } });
  expect([await scene.register(subject, A, as("bob")), await scene.register(subject, B, as("bob"))]).toEqual([1, 2]);
  expect(await scene.ask({ operation: "setConfig", subject, level: "NONE" }, as("bob"))).toBe(FORBIDDEN);
  expect(await scene.ask({ operation: "deleteSubject", subject }, as("bob"))).toBe(FORBIDDEN);
  expect(await scene.ask({ operation: "deleteSubject", subject }, as("ann"))).toEqual([1, 2]);
});

test("a subject that the operator creates for a tenant is the tenant's, whichever ACL allows it", async () => {
  const forTenant = (row: AclRow) => accessOf({ ...callerOf("operator"), tenant: { namespace: "a", acls: [row] } });
  await scene.register("a.own", A, forTenant(acl("any", "a.own")));
  await scene.register("a.foreign", A);
  expect(await scene.ask({ operation: "listSubjects" }, as("ann"))).toEqual(["a.own"]);
  expect(await scene.register("a.foreign", B, forTenant(ofPrefix("any")))).toBe(-FORBIDDEN);
});

test("a tenant's Schema is bound by the Deny ACLs for every user, and gets none of their Allow ACLs", async () => {
  const schemaWith = (acls: readonly AclRow[]) =>
    accessOf({ principal: "Namespace:a", host: "", tenant: { namespace: "a", acls } });
  grant(acl("*", "a.frozen", { permission: "DENY", operation: "WRITE" }));
  grant(acl("*", "public"));
  const ids: number[] = [];
  for (const subject of ["a.frozen-value", "public", "a.own"]) {
    ids.push(await scene.register(subject, A, schemaWith([ofPrefix("any")])));
  }
  expect(ids).toEqual([-FORBIDDEN, -FORBIDDEN, 1]);
  expect(await scene.register("a.frozen-value", A, schemaWith(ADMINISTRATOR_ACLS))).toBe(1);
});

test("a registration does not find a foreign version that was committed while it was parsed", async () => {
  const request = { operation: "register", subject: "a.secret", schema: avro(A) } as const;
  scene.isCommitting = false;
  void scene.partition.respond(request, ADMIN);
  await scene.settle();
  const responding = scene.partition.respond(request, as("ann"));
  scene.replica.commit();
  scene.isCommitting = true;
  await scene.settle();
  expect(await responding).toMatchObject({ code: FORBIDDEN });
});

describe("a broker's cache", () => {
  let askedCount: number;
  let namesCreators: boolean;
  let lookUp: (id: number, user: string) => Promise<boolean>;

  beforeEach(async () => {
    await scene.register("a.own", A, as("ann"));
    await scene.register("a.foreign", B);
    [askedCount, namesCreators] = [0, true];
    const ask = async (request: RegistryRequest, caller: RegistryCaller) => {
      askedCount++;
      const response = await scene.respond(request, accessOf(caller));
      return response.ok && !namesCreators
        ? { ok: true as const, body: response.body, subjects: response.subjects! }
        : response;
    };
    const cache = new SchemaCache({ ask }, broker.context, broker.metrics);
    lookUp = async (id, user) => (await cache.ask({ operation: "getById", id }, callerOf(user))).ok;
  });

  test("serves a tenant the ids of its own subjects only", async () => {
    for (const id of [1, 2]) await lookUp(id, "cat");
    expect([await lookUp(1, "ann"), askedCount]).toEqual([true, 2]);
    expect([await lookUp(2, "ann"), askedCount]).toEqual([false, 3]);
  });

  test("asks the leader for a tenant if the response named no creators", async () => {
    namesCreators = false;
    await lookUp(1, "cat");
    expect([await lookUp(1, "ann"), askedCount]).toEqual([true, 2]);
  });
});
