import { Agent, get } from "node:http";
import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { type ApiListener, listenApi } from "#adapters/api-listener.ts";
import { settle } from "#base/testing/fake-clock.ts";
import type { Operation, ResourceType } from "#contract/acls.ts";
import type { SecurityRows } from "#contract/security.ts";
import { passwordChanges, saltFrom } from "#contract/verifier.ts";
import { Peers } from "../../peers/peers.ts";
import { Authentication } from "../../security/authentication.ts";
import type { IssuerRules } from "../../security/oauth/token-issuer.ts";
import { TokenMaker } from "../../security/testing/token-maker.ts";
import { TestBroker } from "../../testing/test-broker.ts";
import { HttpApi } from "./http-api.ts";

const maker = new TokenMaker();
const keys = { kind: "text", text: maker.jwks() } as const;
const rules: IssuerRules = { issuer: "i", audience: "orders", userClaim: "sub", isKubernetes: false, keys };
const NO_NETWORK = { exchange: async () => ({ kind: "unreachable", reason: "there is none" }) } as never;
const PASSWORD = "pass:word";

let broker: TestBroker;
let api: HttpApi;
let listener: ApiListener;
let security: SecurityRows;

async function serve({ mustLogIn, hasLogins = true }: { mustLogIn: boolean; hasLogins?: boolean }): Promise<void> {
  broker = new TestBroker({ authorization: { superUsers: ["User:admin"], mode: "Enforce" } });
  for (const [id, name] of ["orders", "secret"].entries()) broker.addTopic({ name, id: id + 1 });
  const { context, metrics } = broker;
  const random = { next: () => 0, id: () => "r" };
  const authentication = new Authentication(
    { clock: context.clock, random, logger: context.logger },
    {
      logins: new Map([["closed", { mechanisms: ["SCRAM-SHA-256"], issuers: [rules] }]]),
      security: () => context.image.security,
      lifetimeMs: () => 0,
    },
  );
  api = new HttpApi({
    broker: context,
    peers: new Peers(NO_NETWORK, { broker: context, onBug: (error) => broker.bugs.push(error) }),
    clock: context.clock,
    random,
    metrics,
    logger: context.logger,
    callers: { authentication: hasLogins ? authentication : null, access: context.access, mustLogIn },
    isServing: () => true,
    onBug: (error) => broker.bugs.push(error),
  });
  listener = await listenApi({ host: "127.0.0.1", port: 0 }, (...call) => api.handle(...call));
}

const usersWith = (password: string): SecurityRows["users"] =>
  ["admin", "alice"].map((name) => ({
    name,
    verifiers: Object.fromEntries(
      passwordChanges(name, password, saltFrom("00".repeat(32))).map(({ mechanism, verifier }) => [
        mechanism,
        verifier,
      ]),
    ),
  }));

function auditLogin(change: Partial<SecurityRows>): void {
  security = { ...security, ...change };
  broker.apply({ security });
}

function allow(operation: Operation, resourceType: ResourceType, resourceName: string, user = "alice"): void {
  const of = { patternType: "LITERAL", host: "*", permission: "ALLOW", principal: `User:${user}` } as const;
  auditLogin({ acls: [...security.acls, { ...of, resourceType, resourceName, operation }] });
}

/** Sends a request as `user`, or without credentials if `user` is null. */
async function ask(user: string | null, path: string, options: RequestInit & { password?: string } = {}) {
  const credentials = Buffer.from(`${user}:${options.password ?? PASSWORD}`).toString("base64");
  const authorization = user === null ? {} : { authorization: `Basic ${credentials}` };
  const url = `http://127.0.0.1:${listener.address.port}${path}`;
  const headers = { ...options.headers, ...authorization, connection: "close" };
  return fetch(url, { ...options, headers });
}

const statusOf = async (...asked: Parameters<typeof ask>): Promise<number> => {
  const response = await ask(...asked);
  await response.text();
  return response.status;
};

/** Resolves a few turns after that holds, while no time passes. */
async function settled(holds: () => boolean): Promise<string> {
  while (!holds()) await settle();
  for (let turn = 0; turn < 20; turn++) await settle();
  return "not yet";
}

async function whileTimePasses<T>(waiting: Promise<T>): Promise<T> {
  let isOver = false;
  void waiting.finally(() => (isOver = true));
  while (!isOver) {
    await broker.clock.advance(1000);
    await settle();
  }
  return waiting;
}

beforeEach(async () => {
  security = { decoyKey: "d", users: usersWith(PASSWORD), acls: [] };
  await serve({ mustLogIn: true });
});

afterEach(async () => {
  api.stop();
  await listener.close(0);
  expect(broker.bugs).toEqual([]);
});

describe("where every listener asks who its clients are", () => {
  test("a request gets 503 until the broker has loaded its users", async () => {
    expect(await statusOf("alice", "/topics")).toBe(503);
  });

  test("users come with their name and password, and others are asked for them", async () => {
    auditLogin({});
    const refused = await ask(null, "/topics");
    expect([refused.status, refused.headers.get("www-authenticate")]).toEqual([401, expect.stringMatching(/^Basic /)]);
    expect(await refused.json()).toMatchObject({ error_code: 40101 });
    expect(await statusOf(null, "/topics")).toBe(401);
    const needs = "a user name and password (HTTP Basic), or a bearer token";
    const fields = { listener: "HTTP API", host: "127.0.0.1", needs };
    expect(broker.lines.splice(0)).toMatchObject([{ message: expect.stringContaining("no credentials"), fields }]);
    const wrong = statusOf("alice", "/topics", { password: "wrong" });
    const isAnswered = await Promise.race([wrong, settled(() => broker.lines.length === 1)]);
    expect(isAnswered).toBe("not yet");
    expect(await whileTimePasses(wrong)).toBe(401);
    expect(broker.lines.map(({ message }) => message)).toEqual(["HTTP API authentication failed"]);
    expect(await whileTimePasses(statusOf("nobody", "/topics"))).toBe(401);
    expect(await statusOf("alice", "/topics")).toBe(200);
  });

  test("a tenant whose limit rejects an automatic creation gets the reason", async () => {
    const owner = { namespace: "team", name: "a", uid: "a", deletionPolicy: "Delete" } as const;
    auditLogin({ users: security.users.map((user) => ({ ...user, owner })) });
    allow("ALL", "TOPIC", "new");
    const rejected = { name: "new", errorCode: 44, errorMessage: "too many", violatedLimit: "PartitionLimitExceeded" };
    broker.admin = async () => ({ kind: "createTopics", topics: [rejected] }) as never;
    const headers = { "content-type": "application/vnd.kafka.json.v2+json" };
    const response = await ask("alice", "/topics/new", { method: "POST", headers, body: '{"records":[{"value":1}]}' });
    expect(await response.json()).toEqual({ error_code: 422, message: "POLICY_VIOLATION: too many" });
    expect(broker.asked).toMatchObject([{ requester: { namespace: "team" } }]);
  });

  test("users may come with a token instead", async () => {
    allow("DESCRIBE", "TOPIC", "orders", "billing");
    const iat = broker.clock.now() / 1000;
    const claims = { iss: "i", aud: "orders", sub: "billing", iat, exp: iat + 60 };
    const come = (token: string) => ask(null, "/topics", { headers: { authorization: `Bearer ${token}` } });
    expect(await (await come(maker.token(claims))).json()).toEqual(["orders"]);
    expect((await whileTimePasses(come(maker.token({ ...claims, aud: "other" })))).status).toBe(401);
  });

  test("a login is a line in the audit log once for each user of a connection, a refused one each time", async () => {
    auditLogin({});
    broker.apply({ brokerConfigs: [{ broker: "", config: { "audit.log.enable": "true" } }] });
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const come = (user: string, password: string): Promise<number | undefined> =>
      new Promise((resolve, reject) => {
        const { port } = listener.address;
        const url = { agent, host: "127.0.0.1", port, path: "/topics", auth: `${user}:${password}` };
        get(url, (response) => response.resume().on("end", () => resolve(response.statusCode))).on("error", reject);
      });
    for (const user of ["alice", "alice", "admin"]) expect(await come(user, PASSWORD)).toBe(200);
    expect(await whileTimePasses(come("alice", "wrong"))).toBe(401);
    expect(await whileTimePasses(come(PASSWORD, "typed-into-the-wrong-field"))).toBe(401);
    expect(await whileTimePasses(ask(null, "/topics", { headers: { authorization: "Bearer none" } }))).toBeDefined();
    agent.destroy();
    const audited = broker.lines.filter(({ message }) => message === "audit: login").map(({ fields }) => fields);
    const of = { host: "127.0.0.1", by: "HTTP Basic" };
    const refused = { outcome: "refused", why: "invalid user name or password" };
    expect(audited).toEqual([
      { ...of, principal: "User:alice", outcome: "done" },
      { ...of, principal: "User:admin", outcome: "done" },
      { ...of, principal: "User:alice", ...refused },
      { ...of, principal: "unknown", ...refused },
      { ...of, by: "HTTP Bearer", principal: "unknown", ...refused, why: "the token is not a signed JWT" },
    ]);
    expect(JSON.stringify(broker.lines)).not.toContain(PASSWORD);
  });

  test("what tells nothing of the cluster is there for everybody", async () => {
    expect([await statusOf(null, "/"), await statusOf(null, "/openapi.json")]).toEqual([200, 200]);
  });
});

test("rejects requests if authentication is required but no listener provides it", async () => {
  api.stop();
  await listener.close(0);
  await serve({ mustLogIn: true, hasLogins: false });
  auditLogin({});
  expect((await ask(null, "/topics")).status).toBe(401);
});

test("where a listener is open, who gives no name is anonymous", async () => {
  api.stop();
  await listener.close(0);
  await serve({ mustLogIn: false });
  expect(await statusOf(null, "/topics")).toBe(503);
  allow("DESCRIBE", "TOPIC", "orders", "ANONYMOUS");
  expect(await (await ask(null, "/topics")).json()).toEqual(["orders"]);
  expect(await whileTimePasses(statusOf("alice", "/topics", { password: "wrong" }))).toBe(401);
});

describe("a user", () => {
  test("is shown the topics that it may see, and is not told which others there are", async () => {
    allow("DESCRIBE", "TOPIC", "orders");
    expect(await (await ask("alice", "/topics")).json()).toEqual(["orders"]);
    expect(await (await ask("admin", "/topics")).json()).toEqual(["orders", "secret"]);
    for (const path of ["/topics/secret", "/topics/none", "/topics/secret/partitions/0/offsets"]) {
      const response = await ask("alice", path);
      expect([response.status, await response.json()]).toMatchObject([403, { error_code: 40301 }]);
    }
    expect(await (await ask("alice", "/topics/orders")).json()).toMatchObject({ configs: {} });
  });

  test("reads and writes only what it may", async () => {
    allow("DESCRIBE", "TOPIC", "orders");
    const post = { method: "POST", headers: { "content-type": "application/json" }, body: '{"records":[{}]}' };
    const lines = { method: "POST", headers: { "content-type": "application/x-ndjson" }, body: '{"value":1}' };
    expect(await statusOf("alice", "/topics/orders", post)).toBe(403);
    expect(await statusOf("alice", "/topics/orders/records", lines)).toBe(403);
    expect(await statusOf("alice", "/topics/orders/records")).toBe(403);
    allow("READ", "TOPIC", "orders");
    expect(await statusOf("alice", "/topics/orders/records")).toBe(200);
    expect(await statusOf("alice", "/topics/orders/records?group=billing")).toBe(403);
    expect(await statusOf("alice", "/topics/orders/groups/billing/offsets", post)).toBe(403);
  });

  test("is told so when its right is withdrawn while it reads, or when its password is another", async () => {
    allow("READ", "TOPIC", "orders");
    for (const withdraw of [
      () => auditLogin({ acls: [], removedAcls: security.acls }),
      () => auditLogin({ users: usersWith("new") }),
    ]) {
      auditLogin({ users: usersWith(PASSWORD), removedAcls: [] });
      allow("READ", "TOPIC", "orders");
      const response = await whileTimePasses(ask("alice", "/topics/orders/events"));
      withdraw();
      expect(await whileTimePasses(response.text())).toContain('event: error\ndata: {"error_code":40301');
    }
  });
});
