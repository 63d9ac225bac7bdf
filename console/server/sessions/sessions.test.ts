import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { authorityOf, processFiles } from "#adapters/tls/testing/certificates.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { saslAuthenticate } from "#protocol/apis/36-sasl-authenticate.ts";
import { directDial } from "../../../client/network/dial.ts";
import { ScriptedBroker } from "../../../client/testing/scripted-broker.ts";
import { SESSION_HEADER } from "../../api/api.ts";
import type { Credentials } from "../../api/session.ts";
import type { Route } from "../route.ts";
import { ConsoleClient } from "../testing/console-client.ts";
import { endless, IDLE_TIMEOUT_MS, TestConsoles, testRoute } from "../testing/test-consoles.ts";
import { principalFor } from "./identity.ts";

let consoles: TestConsoles;
beforeEach(() => {
  consoles = new TestConsoles();
});
afterEach(() => consoles.close());

const whoami = testRoute("query", "whoami", async (_, { viewer }) => viewer.principal);
const NO_SESSION = { status: 401, body: { kind: "no-session" } };
const endedBecause = (reason: string) => ({
  problem: { kind: "no-session", message: expect.stringContaining(reason) },
});

describe("a session", () => {
  test("needs both its cookie and its secret", async () => {
    const { url } = await consoles.start({}, { routes: [whoami] });
    const [client, other] = [new ConsoleClient(url), new ConsoleClient(url)];
    expect(await client.call("whoami")).toMatchObject(NO_SESSION);
    for (const one of [client, other]) await one.login({ kind: "anonymous" });
    expect(client.cookie).toMatch(`tidemark-session-${new URL(url).port}=`);
    for (const headers of [{ cookie: "" }, { [SESSION_HEADER]: "" }, { [SESSION_HEADER]: other.secret }]) {
      expect(await client.call("whoami", {}, { headers })).toMatchObject(NO_SESSION);
      const described = await client.call("session.describe", {}, { headers });
      expect(described.body).toEqual({ session: null, login: { kind: "anonymous" } });
    }
    const headers = { cookie: `a=b; ${other.cookie}; ${client.cookie}` };
    expect((await client.call("whoami", {}, { headers })).body).toBe("User:ANONYMOUS");
  });

  test("ends at logout, with its streams", async () => {
    const client = await consoles.session([whoami, endless]);
    const stream = await client.stream("endless");
    await stream.next();
    expect((await client.call("session.logout")).headers["set-cookie"]?.[0]).toContain("Max-Age=0");
    expect([await stream.next(), await stream.next()]).toEqual([endedBecause("logged out"), null]);
    expect(await client.call("whoami")).toMatchObject(NO_SESSION);
  });

  test("expires when it is idle, with its streams; only a touch postpones that", async () => {
    const client = await consoles.session([whoami, endless]);
    await consoles.clock.advance(IDLE_TIMEOUT_MS - 1);
    await client.call("session.touch");
    await consoles.clock.advance(IDLE_TIMEOUT_MS - 1);
    expect((await client.call("whoami")).status).toBe(200);
    const stream = await client.stream("endless");
    await stream.next();
    await consoles.clock.advance(1);
    expect(await stream.next()).toEqual(endedBecause("idle"));
    expect(await client.call("session.touch")).toMatchObject(NO_SESSION);
  });
});

describe("a printed address", () => {
  const authentication = { kind: "address", renewCommand: "tidemark renew" } as const;

  test("logs in once, without an idle timeout, and no secret reaches the log", async () => {
    const running = await consoles.start({ authentication }, { routes: [whoami] });
    const address = running.newAddress();
    const client = new ConsoleClient(address);
    expect((await client.open()).body).toMatchObject({ session: { clusterName: "shop", version: "1.2.3" } });
    const denied = { status: 403, body: { kind: "denied", command: "tidemark renew" } };
    expect(await new ConsoleClient(address).open()).toMatchObject(denied);
    expect(await new ConsoleClient(running.url).open()).toMatchObject(denied);
    expect((await new ConsoleClient(running.url).login({ kind: "anonymous" })).status).toBe(400);
    await consoles.clock.advance(10 * IDLE_TIMEOUT_MS);
    expect((await client.call("whoami")).status).toBe(200);
    expect(consoles.log.join()).not.toMatch(/[\w-]{43}/);
  });

  test("is created for the console's secret, and not for a session", async () => {
    const running = await consoles.start({ authentication });
    const client = new ConsoleClient(running.newAddress());
    await client.open();
    const create = (secret: string) =>
      client.call("address.create", {}, { headers: { authorization: `Bearer ${secret}` } });
    expect([(await create("")).status, (await create(client.secret)).status]).toEqual([403, 403]);
    const { token } = (await create(running.addressSecret)).body as { token: string };
    expect((await client.login({ kind: "address", token })).status).toBe(200);
  });
});

describe("a login with credentials", () => {
  let broker: ScriptedBroker;
  let passwords: Map<string, string>;
  const tokenOf = (claims: object): string => `e30.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.good`;
  const as = (username: string, password = `${username}-secret`): Credentials => ({
    kind: "password",
    username,
    password,
  });

  beforeEach(async () => {
    passwords = new Map(["alice", "bob"].map((name) => [name, `${name}-secret`]));
    broker = (await ScriptedBroker.started())
      .on(metadata, () => ({ brokers: [], topics: [], clusterId: "c" }))
      .on(saslHandshake, () => ({ errorCode: 0, mechanisms: [] }))
      .on(saslAuthenticate, ({ authBytes }) => {
        const message = Buffer.from(authBytes).toString();
        const [, name = "", password = ""] = message.split("\0");
        const isAccepted = message.includes(".good") || passwords.get(name) === password;
        const errorCode = isAccepted ? 0 : kafkaErrors.SASL_AUTHENTICATION_FAILED;
        return { errorCode, errorMessage: null, authBytes: Buffer.alloc(0), sessionLifetimeMs: 0 };
      });
  });
  afterEach(() => broker.close());

  async function start(routes: Route[] = [whoami]): Promise<() => ConsoleClient> {
    const access = { brokers: [broker.address], name: "shop", dial: directDial, security: {}, close() {} };
    const authentication = {
      kind: "credentials",
      passwordMechanism: "PLAIN",
      acceptsToken: true,
      usernameClaim: "name",
    } as const;
    const { url } = await consoles.start({ access, authentication }, { routes });
    return () => new ConsoleClient(url);
  }

  test("is verified by a broker, and cannot be skipped", async () => {
    const client = (await start())();
    expect(await client.login(as("alice", "wrong"))).toMatchObject({ status: 403, body: { kind: "denied" } });
    expect((await client.login({ kind: "token", token: "a.b.bad" })).status).toBe(403);
    const malformed: Credentials[] = [
      { kind: "anonymous" },
      { kind: "address", token: "" },
      { kind: "token", token: "a.good\x01x=y" },
      as("alice\0alice-secret"),
      as("alice", ""),
    ];
    for (const credentials of malformed) expect((await client.login(credentials)).status).toBe(400);
    await client.login(as("alice"));
    expect((await client.call("whoami")).body).toBe("User:alice");
    expect(consoles.log.join()).not.toMatch(/alice-secret|wrong/);
  });

  test("is limited to five failures a minute for one user, also if they are concurrent", async () => {
    const client = (await start())();
    const replies = await Promise.all(Array.from({ length: 7 }, () => client.login(as("alice", "wrong"))));
    expect(replies.map(({ status }) => status).sort((a, b) => a - b)).toEqual([403, 403, 403, 403, 403, 429, 429]);
    expect((await client.login(as("alice"))).body).toEqual({
      kind: "limit",
      message: "too many failed logins; retry in 60 s",
    });
    expect((await client.login(as("bob"))).status).toBe(200);
    await consoles.clock.advance(60_000);
    expect((await client.login(as("alice"))).status).toBe(200);
  });

  test("stays possible for a browser that has logged in as that user, and within a limit of its own", async () => {
    const browser = await start();
    const [alice, bob] = [browser(), browser()];
    await alice.login(as("alice"));
    await bob.login(as("bob"));
    for (let attempt = 0; attempt < 5; attempt++) await bob.login(as("alice", "wrong"));
    expect([(await bob.login(as("alice"))).status, (await alice.login(as("alice"))).status]).toEqual([429, 200]);
    for (let attempt = 0; attempt < 5; attempt++) await alice.login(as("alice", "wrong"));
    expect((await alice.login(as("alice"))).status).toBe(429);
  });

  test("is limited to 50 failures a minute from one address", async () => {
    const client = (await start())();
    for (let user = 0; user < 50; user++) expect((await client.login(as(`user-${user}`))).status).toBe(403);
    expect((await client.login({ kind: "token", token: "a.b.bad" })).status).toBe(429);
  });

  test("does not count as a failure while no broker responds", async () => {
    const client = (await start())();
    broker.close();
    for (let attempt = 0; attempt < 6; attempt++) {
      expect(await client.login(as("alice"))).toMatchObject({ status: 503, body: { kind: "unavailable" } });
    }
  });

  test("shares a viewer only with the same credentials, until the last of their sessions ends", async () => {
    const closed: string[] = [];
    let created = 0;
    const state = ({ principal }: { principal: string }) => ({
      id: ++created,
      close: () => void closed.push(principal),
    });
    const browser = await start([testRoute("query", "state", async (_, { viewer }) => viewer.instance(state).id)]);
    const ids: unknown[] = [];
    const clients = [browser(), browser(), browser()];
    for (const [index, name] of ["alice", "alice", "bob"].entries()) {
      await clients[index]!.login(as(name));
      ids.push((await clients[index]!.call("state")).body);
    }
    expect(ids).toEqual([1, 1, 2]);
    await clients[0]!.call("session.logout");
    expect(closed).toEqual([]);
    await clients[1]!.call("session.logout");
    expect(closed).toEqual(["User:alice"]);
  });

  test("replaces the user's longest idle session when the user has 32", async () => {
    const browser = await start();
    const [oldest, second, bob] = [browser(), browser(), browser()];
    await bob.login(as("bob"));
    for (const client of [oldest, second, ...Array.from({ length: 31 }, browser)]) await client.login(as("alice"));
    const statuses = [oldest, second, bob].map(async (client) => (await client.call("whoami")).status);
    expect(await Promise.all(statuses)).toEqual([401, 200, 200]);
  });

  test("ends when a broker rejects its password", async () => {
    const topics = testRoute("query", "topics", (_, { viewer }) => viewer.admin.cluster(null));
    const client = (await start([topics, whoami]))();
    await client.login(as("alice"));
    passwords.set("alice", "changed");
    expect(await client.call("topics")).toMatchObject({ status: 401, body: endedBecause("rejected").problem });
    expect(await client.call("whoami")).toMatchObject(NO_SESSION);
  });

  test("by token takes the user name from the configured claim, and ends when the token expires", async () => {
    const client = (await start())();
    const token = tokenOf({ sub: "1", name: "carol", exp: consoles.clock.now() / 1000 + 30 });
    await client.login({ kind: "token", token: ` Bearer ${token}\n` });
    await consoles.clock.advance(29_000);
    expect((await client.call("whoami")).body).toBe("User:carol");
    await consoles.clock.advance(1000);
    expect(await client.call("whoami")).toMatchObject(NO_SESSION);
  });
});

test("the principal of a client certificate is its subject", async () => {
  const { chain, key } = await processFiles(await authorityOf("ca"), { cluster: "billing" });
  expect(await principalFor({ tls: { cert: chain, key } })).toMatch(/^User:.*CN=billing/);
});
