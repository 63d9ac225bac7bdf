/* The console's server with a real issuer. The clock is fake, so a scripted broker stands in for the cluster. */
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { pipeline } from "node:stream";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "@jest/globals";
import { silent } from "#base/logging.ts";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { saslAuthenticate } from "#protocol/apis/36-sasl-authenticate.ts";
import { until } from "#testing/until.ts";
import { directDial } from "../../client/network/dial.ts";
import type { TokenLogin } from "../../client/security.ts";
import { ScriptedBroker } from "../../client/testing/scripted-broker.ts";
import type { OidcAttempt, OidcResponse } from "../../console/api/session.ts";
import {
  ATTEMPT_LIFETIME_MS,
  ATTEMPTS_MAX,
  DISCOVERY_BACKOFF_MS,
  OidcClient,
} from "../../console/server/oidc/oidc-client.ts";
import type { OidcOptions } from "../../console/server/options.ts";
import { claimsOf } from "../../console/server/sessions/identity.ts";
import { ConsoleClient, type Reply } from "../../console/server/testing/console-client.ts";
import { endless, IDLE_TIMEOUT_MS, TestConsoles, testRoute } from "../../console/server/testing/test-consoles.ts";
import { authorize } from "../harness/oidc/authorize.ts";
import { CLIENT, TestIssuer } from "../harness/oidc/issuer.ts";
import { oidcOptionsFor } from "./oidc-options.ts";

const CONSOLE_URL = "http://127.0.0.1/";
const LIFETIME_MS = 400_000;

let issuer: TestIssuer;
let broker: ScriptedBroker;
let consoles: TestConsoles;
const codes: string[] = [];

beforeAll(async () => {
  issuer = await TestIssuer.start({ redirectUris: [`${CONSOLE_URL}login/callback`] });
  broker = (await ScriptedBroker.started())
    .on(saslHandshake, () => ({ errorCode: 0, mechanisms: [] }))
    .on(saslAuthenticate, () => ({
      errorCode: 0,
      errorMessage: null,
      authBytes: Buffer.alloc(0),
      sessionLifetimeMs: 0,
    }));
});
afterAll(async () => {
  broker.close();
  await issuer.close();
});

beforeEach(() => {
  consoles = new TestConsoles();
  consoles.clock.jump(Date.now() - consoles.clock.now());
  Object.assign(issuer, { isDown: false, issuesRefreshTokens: true, tokenLifetimeSeconds: LIFETIME_MS / 1000 });
  Object.assign(issuer, { registeredMethod: null, rejectedMethodCount: 0 });
  issuer.accounts.set("alice", {});
  issuer.grants.length = 0;
});
afterEach(async () => {
  await consoles.close();
  const log = consoles.log.join();
  expect([...issuer.tokens, ...codes, CLIENT.secret].filter((secret) => log.includes(secret))).toEqual([]);
});

const tokenRoute = testRoute("query", "token", (_, { viewer }) => (viewer.access.security.sasl as TokenLogin).token());
const tokenOf = async (client: ConsoleClient): Promise<string> => (await client.call("token")).body as string;
const messageOf = ({ body }: Reply): string => (body as { message: string }).message;

async function start(overrides: Partial<OidcOptions> = {}): Promise<ConsoleClient> {
  const access = { brokers: [broker.address], name: "shop", dial: directDial, security: {}, close() {} };
  const oidc = { ...oidcOptionsFor(issuer, CONSOLE_URL), ...overrides };
  const authentication = { kind: "credentials", passwordMechanism: null, acceptsToken: true, oidc } as const;
  return new ConsoleClient((await consoles.start({ access, authentication }, { routes: [tokenRoute, endless] })).url);
}

async function responseTo({ url, secret }: OidcAttempt): Promise<OidcResponse> {
  const callback = await authorize(issuer, { url, account: "alice" });
  codes.push(...callback.searchParams.getAll("code"));
  return { kind: "oidc", secret, query: callback.search };
}

const attempt = async (client: ConsoleClient): Promise<OidcResponse> =>
  responseTo((await client.call("session.startOidc")).body as OidcAttempt);

async function loggedIn(overrides: Partial<OidcOptions> = {}): Promise<ConsoleClient> {
  const client = await start(overrides);
  expect((await client.login(await attempt(client))).body).toMatchObject({ session: { principal: "User:alice" } });
  return client;
}

/** Opens a stream, and returns a function that waits for the reason of its end. */
async function watched(client: ConsoleClient): Promise<() => Promise<string | undefined>> {
  const stream = await client.stream("endless");
  return async () => {
    for (;;) {
      const line = await stream.next();
      if (line === null || line.problem !== undefined) return line?.problem?.message;
    }
  };
}

describe("a login attempt", () => {
  test("is independent of other attempts, and works once", async () => {
    const client = await start();
    const [first, second] = [await attempt(client), await attempt(client)];
    const replies = [await client.login(second), await client.login(first), await client.login(first)];
    expect(replies.map(({ status }) => status)).toEqual([200, 200, 403]);
  });

  test("redeems no code for another tab, another issuer, or after its expiry", async () => {
    const client = await start();
    const [own, other, late] = [await attempt(client), await attempt(client), await attempt(client)];
    expect(messageOf(await client.login({ ...own, secret: other.secret }))).toContain("not started in this tab");
    expect(messageOf(await client.login({ ...own, query: own.query.replace("iss=", "iss=x") }))).toContain('"iss"');
    await consoles.clock.advance(ATTEMPT_LIFETIME_MS);
    expect(messageOf(await client.login(late))).toContain("has expired");
    expect(issuer.grants).toEqual([]);
  });

  test("is dropped if it is the oldest of too many", async () => {
    const oidc = new OidcClient(oidcOptionsFor(issuer, CONSOLE_URL), { clock: consoles.clock, logger: silent });
    const [oldest, next] = [await oidc.start(), await oidc.start()];
    for (let count = 2; count <= ATTEMPTS_MAX; count++) await oidc.start();
    await expect(oidc.redeem(await responseTo(oldest))).rejects.toThrow("has expired");
    await expect(oidc.redeem(await responseTo(next))).resolves.toBeDefined();
  });

  test.each([
    ["post", 0],
    ["basic", 1],
  ] as const)("finds the client's registered method %s, and remembers it", async (method, rejections) => {
    issuer.registeredMethod = method;
    const client = await loggedIn();
    expect((await client.login(await attempt(client))).status).toBe(200);
    expect(issuer.rejectedMethodCount).toBe(rejections);
  });

  test("keeps the client's method after an error in the callback's query", async () => {
    issuer.registeredMethod = "post";
    const client = await start();
    const response = await attempt(client);
    expect((await client.login({ ...response, query: `${response.query}&error=invalid_client` })).status).toBe(403);
    expect((await client.login(await attempt(client))).status).toBe(200);
    expect(issuer.rejectedMethodCount).toBe(0);
  });

  test("names a wrong client secret, and uses the corrected one without a restart", async () => {
    let secret = "mistyped";
    const client = await start({ clientSecret: () => secret });
    expect(messageOf(await client.login(await attempt(client)))).toMatch(/invalid_client.*clientSecret/);
    secret = CLIENT.secret;
    issuer.registeredMethod = "post";
    expect((await client.login(await attempt(client))).status).toBe(200);
    expect(issuer.rejectedMethodCount).toBe(0);
  });

  test("names an unknown CA, and an issuer that is down until it is back", async () => {
    const untrusting = await start({ authorities: null });
    expect(messageOf(await untrusting.call("session.startOidc"))).toMatch(/(CERT|SIGNATURE).*CA certificates/);
    issuer.isDown = true;
    const client = await start();
    expect(messageOf(await client.call("session.startOidc"))).toContain("HTTP 503");
    issuer.isDown = false;
    expect(messageOf(await client.call("session.startOidc"))).toContain("HTTP 503");
    await consoles.clock.advance(DISCOVERY_BACKOFF_MS);
    expect((await client.call("session.startOidc")).status).toBe(200);
  });

  test("reaches the issuer through the listener's proxy", async () => {
    const { host, port } = new URL(issuer.url);
    const tunnels: unknown[] = [];
    const proxy = createServer().on("connect", ({ url }, socket) => {
      tunnels.push(url);
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      pipeline(socket, connect(Number(port), "127.0.0.1"), socket, () => {});
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    const listening = proxy.address() as AddressInfo;
    const proxyUrl = `http://${listening.address}:${listening.port}`;
    await loggedIn({ proxyUrl }).finally(() => proxy.close());
    expect(tunnels).toEqual([host, host]);
  });
});

describe("a session", () => {
  test.each([
    ["Access", "kafka"],
    ["Id", CLIENT.id],
  ] as const)("with token: %s keeps its streams through a refresh, and still becomes idle", async (token, aud) => {
    const client = await loggedIn({ token });
    const [ended, first] = [await watched(client), await tokenOf(client)];
    issuer.tokenLifetimeSeconds = 3600;
    await consoles.clock.advance(LIFETIME_MS * 0.75);
    await until(async () => (await tokenOf(client)) !== first);
    expect(claimsOf(await tokenOf(client))).toMatchObject({ aud });
    await consoles.clock.advance(IDLE_TIMEOUT_MS - LIFETIME_MS * 0.75);
    expect(await ended()).toContain("idle");
    expect(issuer.grants).toEqual(["authorization_code", "refresh_token"]);
  });

  test.each([
    ["the issuer is down", true],
    ["there is no refresh token", false],
  ])("lasts until the token's expiry if %s", async (_, hasRefreshToken) => {
    issuer.issuesRefreshTokens = hasRefreshToken;
    const client = await loggedIn();
    const ended = await watched(client);
    issuer.isDown = true;
    await consoles.clock.advance(LIFETIME_MS * 0.75);
    if (hasRefreshToken) await until(() => consoles.log.join().includes("refreshing a token failed"));
    expect((await client.call("token")).status).toBe(200);
    await consoles.clock.advance(LIFETIME_MS * 0.5);
    expect(await ended()).toContain("the token has expired");
  });

  test("ends at the next refresh when the issuer has deleted the account", async () => {
    const ended = await watched(await loggedIn());
    issuer.accounts.delete("alice");
    await consoles.clock.advance(LIFETIME_MS * 0.75);
    expect(await ended()).toContain("the issuer has ended the login");
  });
});
