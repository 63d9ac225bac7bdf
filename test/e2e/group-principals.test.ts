import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { Kafka, logLevel } from "kafkajs";
import { TokenMaker } from "../../broker/security/testing/token-maker.ts";
import { customResource } from "../harness/custom-resource.ts";
import { LiveSite } from "../harness/live-site.ts";
import { until } from "#testing/until.ts";

const BROKERS = [0, 1];
const maker = new TokenMaker();
let site: LiveSite;

const resource = (kind: string, name: string, spec: object): string =>
  JSON.stringify(customResource(kind, { name }, spec));

beforeAll(async () => {
  site = new LiveSite();
  const claims = { groupsClaim: ["groups"], prefix: "sso:", requiredClaims: { email_verified: "true" } };
  const oauth = { issuer: "i", audience: "shop", jwks: { keys: [maker.jwk] }, ...claims };
  const clusterRef = { name: "shop" };
  const resources = [
    resource("Cluster", "shop", {
      replicas: BROKERS.length,
      listeners: [{ port: 9092, authentication: { oauth } }],
      authorization: { superUsers: ["Group:sso:admins"] },
      http: { schemaRegistry: {} },
      config: { "audit.log.enable": true },
    }),
    ...["orders", "secrets"].map((name) => resource("Topic", name, { clusterRef, partitions: 1 })),
    resource("User", "payments", {
      clusterRef,
      authentication: { type: "Group", group: "sso:payments" },
      access: [{ topics: ["orders"], roles: ["Producer"], allow: ["Read"] }],
    }),
  ];
  const file = path.join(site.folder, "cluster.yaml");
  writeFileSync(file, resources.join("\n---\n"));
  await site.started("-f", file, "--port", "0", "--http-port", "0");
});
afterAll(() => site.dispose());

function tokenOf(groups: readonly string[], lifetimeSeconds = 600): string {
  const iat = Date.now() / 1000;
  return maker.token({
    iss: "i",
    aud: "shop",
    sub: "ada",
    email_verified: true,
    groups,
    iat,
    exp: iat + lifetimeSeconds,
  });
}

function http(
  token: string,
  route: string,
  { broker = 0, body }: { broker?: number; body?: object } = {},
): Promise<Response> {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json", connection: "close" };
  const request = body === undefined ? { headers } : { headers, method: "POST", body: JSON.stringify(body) };
  return fetch(`${site.clusterFile().brokers[broker]?.api}${route}`, request);
}

const statusOf = async (...request: Parameters<typeof http>): Promise<number> => (await http(...request)).status;

function command<T>(token: string, ...args: string[]): Promise<T> {
  const [file, config] = [path.join(site.folder, "ada.jwt"), path.join(site.folder, "ada.properties")];
  writeFileSync(file, token);
  const url = `sasl.oauthbearer.token.endpoint.url=file://${file}`;
  writeFileSync(config, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n${url}\n`);
  return site.json(...args, "--command-config", config);
}

function auditedChanges(): object[] {
  const logs = BROKERS.map((id) => readFileSync(path.join(site.folder, "logs", `broker-${id}.log`), "utf8"));
  const lines = logs.join("\n").split("\n");
  return lines.filter((line) => line.includes("audit: change")).map((line) => JSON.parse(line) as object);
}

test("acls add warns of a group without the listener's prefix, and still adds the ACL", async () => {
  const deny = (group: string) => site.told("acls", "add", group, "all", "--topic", "secrets", "--deny");
  expect(await deny("Group:interns")).toMatchObject({ code: 0, err: expect.stringContaining("Group:sso:interns") });
  expect(await deny("Group:sso:interns")).toMatchObject({ code: 0, err: "" });
});

test("a group's ACLs cover every interface, and end with the last token that names the group", async () => {
  let groups = ["payments"];
  const register = (topic: string, broker: number): Promise<number> =>
    statusOf(tokenOf(groups), `/subjects/${topic}-value/versions`, { broker, body: { schema: '"int"' } });
  // One of the brokers forwards to the registry's leader.
  for (const broker of BROKERS) {
    expect([await register("orders", broker), await register("secrets", broker)]).toEqual([200, 403]);
  }
  expect(await command(tokenOf(groups), "topics", "list")).toMatchObject([{ name: "orders" }]);
  expect(await statusOf(tokenOf(groups), "/topics/secrets/records")).toBe(403);
  expect(auditedChanges()).toContainEqual(expect.objectContaining({ principal: "User:sso:ada", outcome: "done" }));
  expect(auditedChanges().filter((line) => "groups" in line)).toEqual([]);

  const producer = new Kafka({
    brokers: site.clusterFile().bootstrap.split(","),
    sasl: { mechanism: "oauthbearer", oauthBearerProvider: async () => ({ value: tokenOf(groups, 5) }) },
    reauthenticationThreshold: 2000,
    logLevel: logLevel.NOTHING,
  }).producer();
  const send = (topic: string): Promise<string> =>
    producer.send({ topic, messages: [{ value: "1" }] }).then(() => "written", String);
  try {
    await producer.connect();
    // On a slow machine, a short token can expire during a request. Each retry gets a new token.
    await until("the producer writes", async () => (await send("orders")) === "written");
    const stream = await until("the stream's token is accepted", async () => {
      const response = await http(tokenOf(groups, 5), "/topics/orders/events?from=beginning");
      return response.status !== 401 && response;
    });
    expect(stream.status).toBe(200);

    groups = [];
    await until("the open producer is denied", async () => (await send("orders")).includes("Not authorized"));
    expect(await stream.text()).toContain("event: error");
  } finally {
    await producer.disconnect();
  }
  expect(await command(tokenOf(groups), "topics", "list")).toEqual([]);
  expect(await statusOf(tokenOf(groups), "/topics/orders/records")).toBe(403);
  for (const broker of BROKERS) expect(await register("orders", broker)).toBe(403);
});

test("a member of a superuser group adds and removes another group's Deny ACL", async () => {
  const acl = ["Group:sso:interns", "read", "--topic", "orders", "--deny"];
  const read = (): Promise<number> => statusOf(tokenOf(["payments", "interns"]), "/topics/orders/records");
  await command(tokenOf(["admins"]), "acls", "add", ...acl);
  await until("the Deny applies", async () => (await read()) === 403);
  await command(tokenOf(["admins"]), "acls", "remove", ...acl);
  await until("the Deny has ended", async () => (await read()) === 200);
  expect(auditedChanges()).toContainEqual(expect.objectContaining({ principal: "User:sso:ada", api: "CreateAcls" }));
});

test("a token with 1,000 groups works over SASL and HTTP, and one with more is rejected", async () => {
  const groups = [...Array.from({ length: 999 }, () => randomUUID()), "payments"];
  expect(await command(tokenOf(groups), "topics", "list")).toMatchObject([{ name: "orders" }]);
  expect(await statusOf(tokenOf(groups), "/topics/orders/records")).toBe(200);
  for (const broker of BROKERS) {
    const subjects = await http(tokenOf(groups), "/subjects", { broker });
    expect(await subjects.json()).toEqual(expect.any(Array));
  }
  expect(await statusOf(tokenOf([...groups, "another"]), "/topics/orders/records")).toBe(401);
});

test("a token is rejected on every interface while its user has a password", async () => {
  const token = tokenOf(["payments"]);
  const stream = await http(token, "/topics/orders/events?from=end");
  await site.told("users", "create", "sso:ada");
  for (const broker of BROKERS) {
    await until("the registry rejects it", async () => (await statusOf(token, "/subjects", { broker })) === 401);
  }
  expect(await statusOf(token, "/topics/orders/records")).toBe(401);
  await expect(command(token, "topics", "list")).rejects.toThrow();
  expect(await stream.text()).toContain("event: error");
  await site.told("users", "delete", "sso:ada", "--yes");
  await until("it is accepted again", async () => (await statusOf(token, "/topics/orders/records")) === 200);
});
