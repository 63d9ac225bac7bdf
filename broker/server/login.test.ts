import { beforeEach, describe, expect, test } from "@jest/globals";
import { settle } from "#base/testing/fake-clock.ts";
import { type ScramMechanism } from "#contract/users.ts";
import type { IssuerRules } from "../security/oauth/token-issuer.ts";
import { ScramClient, verifierOf } from "../security/testing/scram-client.ts";
import { TokenMaker } from "../security/testing/token-maker.ts";
import { LISTENER, SASL_LISTENER, TestBroker } from "../testing/test-broker.ts";
import type { TestClient } from "../testing/test-client.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { saslAuthenticate } from "#protocol/apis/36-sasl-authenticate.ts";
import { describeCluster } from "#protocol/apis/60-describe-cluster.ts";
import { saslHandshakeHandler } from "../handlers/security/17-sasl-handshake.ts";
import { saslAuthenticateHandler } from "../handlers/security/36-sasl-authenticate.ts";
import { handler } from "../handlers/handler.ts";
import { describeDelegationToken } from "#protocol/apis/41-describe-delegation-token.ts";

const SHA256: ScramMechanism = "SCRAM-SHA-256";
const alice = { user: "alice", password: "secret" };
const VERSIONS_REQUEST = { clientSoftwareName: "test", clientSoftwareVersion: "1.0" };
const METADATA_REQUEST = {
  topics: null,
  allowAutoTopicCreation: false,
  includeClusterAuthorizedOperations: false,
  includeTopicAuthorizedOperations: false,
};

let broker: TestBroker;

const setPassword = (name: string, password: string | null): void => {
  const verifiers = password === null ? {} : { [SHA256]: verifierOf(SHA256, password) };
  const gone = password === null ? { removedUsers: [name] } : {};
  const users = password === null ? [] : [{ name, verifiers }];
  broker.apply({ security: { decoyKey: "d", users, ...gone, acls: [] } });
};

beforeEach(() => {
  broker = new TestBroker();
  setPassword("alice", "secret");
});

const ask = async (client: TestClient) => (await client.request(metadata, 12, METADATA_REQUEST)).errorCode;

/** Answers of a login are late when it fails. */
async function later<T>(answer: Promise<T>): Promise<T> {
  await settle();
  await broker.clock.advance(200);
  return answer;
}

async function logIn(client: TestClient, { user, password } = alice, version = 2) {
  const scram = new ScramClient(SHA256, { user, password });
  expect((await client.request(saslHandshake, 1, { mechanism: SHA256 })).errorCode).toBe(0);
  const send = (text: string) => client.request(saslAuthenticate, version, { authBytes: Buffer.from(text) });
  const { authBytes } = await send(scram.first);
  return later(send(scram.final(Buffer.from(authBytes).toString())));
}

describe("a client of a listener with authentication", () => {
  test("logs in by SCRAM and is served", async () => {
    const client = broker.connect(SASL_LISTENER);
    expect((await client.request(apiVersions, 3, VERSIONS_REQUEST)).errorCode).toBe(0);
    expect(await logIn(client)).toMatchObject({ errorCode: 0, sessionLifetimeMs: 0 });
    expect(await ask(client)).toBe(0);
    // Delegation tokens are switched off, as Kafka has it for clients with a name.
    expect((await client.request(describeDelegationToken, 3, { owners: null })).errorCode).toBe(61);
  });

  test("logs in by PLAIN, whose password takes a while to check, and what follows waits", async () => {
    const client = broker.connect(SASL_LISTENER);
    void client.request(saslHandshake, 1, { mechanism: "PLAIN" });
    void client.request(saslAuthenticate, 0, { authBytes: Buffer.from("\0alice\0secret") });
    expect(await ask(client)).toBe(0);
  });

  test("is closed without an answer when it asks for anything before", async () => {
    const client = broker.connect(SASL_LISTENER);
    void client.request(metadata, 12, METADATA_REQUEST);
    await client.closed();
    expect(client.received.length).toBe(0);
  });

  test.each([
    { ...alice, password: "other" },
    { user: "nobody", password: "secret" },
  ])("is told the same after a while, and closed, as %j", async (who) => {
    const client = broker.connect(SASL_LISTENER);
    const { errorCode, errorMessage } = await logIn(client, who);
    expect([errorCode, errorMessage]).toEqual([
      58,
      "Authentication failed: invalid credentials with SASL mechanism SCRAM-SHA-256",
    ]);
    await client.closed();
    expect(broker.lines.map(({ message }) => message)).toEqual(["authentication failed; closing the connection"]);
  });

  test("is told which mechanisms there are when it names another, and closed", async () => {
    const client = broker.connect(SASL_LISTENER);
    const answer = await later(client.request(saslHandshake, 1, { mechanism: "GSSAPI" }));
    expect(answer).toEqual({ errorCode: 33, mechanisms: ["SCRAM-SHA-256", "PLAIN"] });
    await client.closed();
  });

  test("after the oldest handshake sends its tokens bare, and gets them so", async () => {
    const client = broker.connect(SASL_LISTENER);
    const bare = (text: string): void => {
      const size = Buffer.alloc(4);
      size.writeInt32BE(Buffer.byteLength(text));
      client.send([size, Buffer.from(text)]);
    };
    await client.request(saslHandshake, 0, { mechanism: SHA256 });
    const scram = new ScramClient(SHA256, alice);
    const before = client.received.length;
    bare(scram.first);
    await settle();
    bare(scram.final(client.received.subarray(before + 4).toString()));
    await settle();
    expect(client.received.toString("latin1")).toMatch(/v=[^,]+$/);
    expect(await ask(client)).toBe(0);
  });
});

describe("a client that has not logged in", () => {
  test("causes one log line with the settings that it needs, however often it retries", async () => {
    for (let attempt = 0; attempt < 3; attempt++) {
      const client = broker.connect(SASL_LISTENER);
      void client.request(metadata, 12, METADATA_REQUEST);
      await client.closed();
    }
    const fields = { listener: SASL_LISTENER, needs: expect.stringContaining("sasl.mechanism=SCRAM-SHA-256 or PLAIN") };
    expect(broker.lines).toMatchObject([{ message: expect.stringContaining("without SASL"), fields }]);
  });

  test("and sends nothing is closed without a log line", async () => {
    const probe = broker.connect(SASL_LISTENER);
    await broker.clock.advance(31_000);
    await probe.closed();
    expect(broker.lines).toEqual([]);
  });

  test("may announce no more than a login takes, and afterwards as much as anybody", async () => {
    const announce = (client: TestClient): void => client.send([Buffer.from([0, 16, 0, 0])]);
    const stranger = broker.connect(SASL_LISTENER);
    announce(stranger);
    await stranger.closed();
    const client = broker.connect(SASL_LISTENER);
    await logIn(client);
    announce(client);
    await settle();
    expect(client.isClosed).toBe(false);
  });

  test("costs little memory, whatever it announces and however many there are", async () => {
    const before = process.memoryUsage().arrayBuffers;
    const clients = Array.from({ length: 1000 }, (_, at) => broker.connect(at % 2 === 0 ? SASL_LISTENER : LISTENER));
    // 500 KiB where clients log in, 100 MiB elsewhere.
    const sizes = [Buffer.from([0, 7, 208, 0]), Buffer.from([6, 64, 0, 0])] as const;
    for (const [at, client] of clients.entries()) client.send([sizes[at % 2 === 0 ? 0 : 1]]);
    await settle();
    expect(clients.filter(({ isClosed }) => isClosed)).toHaveLength(0);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(40 * 1024 * 1024);
    await broker.clock.advance(31_000);
    expect(clients.filter(({ isClosed }) => isClosed)).toHaveLength(500);
  });

  test("is closed when it sends much while others have sent too much, and a short login still works", async () => {
    const much = Buffer.concat([Buffer.from([0, 7, 208, 0]), Buffer.alloc(400 * 1024)]);
    const clients = Array.from({ length: 100 }, () => broker.connect(SASL_LISTENER));
    for (const client of clients) client.send([much]);
    await settle();
    expect(clients.filter(({ isClosed }) => !isClosed)).toHaveLength(81);
    expect(await logIn(broker.connect(SASL_LISTENER))).toMatchObject({ errorCode: 0 });
  });

  test("is closed after half a minute, and one that has is not", async () => {
    const [silent, client] = [broker.connect(SASL_LISTENER), broker.connect(SASL_LISTENER)];
    await logIn(client);
    await broker.clock.advance(31_000);
    expect([silent.isClosed, client.isClosed]).toEqual([true, false]);
  });

  test("is closed at once while the broker does not know its users", async () => {
    const before = new TestBroker();
    await before.connect(SASL_LISTENER).closed();
    expect(await ask(before.connect(LISTENER))).toBe(0);
  });
});

describe("a client that is logged in", () => {
  test("is closed at its next request once its user has another password, or is gone", async () => {
    for (const password of ["other", null]) {
      setPassword("alice", "secret");
      const client = broker.connect(SASL_LISTENER);
      await logIn(client);
      setPassword("alice", password);
      const before = client.received.length;
      void client.request(metadata, 12, METADATA_REQUEST);
      await client.closed();
      expect(client.received).toHaveLength(before);
    }
  });

  test("is answered what it asked before a login that fails, and nothing that it asked behind it", async () => {
    const begun: string[] = [];
    let answer = (): void => {};
    const slow = handler(describeCluster, { served: { min: 0, max: 2 } }, (_request, call) => {
      begun.push(call.session?.principal ?? "nobody");
      answer = () => call.answer({ throttleTimeMs: 0, errorCode: 0, clusterId: "c", brokers: [] });
    });
    broker = new TestBroker({ handlers: [saslHandshakeHandler, saslAuthenticateHandler, slow] });
    setPassword("alice", "secret");
    broker.apply({ brokerConfigs: [{ broker: "", config: { "connections.max.reauth.ms": "10000" } }] });
    const client = broker.connect(SASL_LISTENER);
    await logIn(client);
    await broker.clock.advance(5000);
    const question = { includeClusterAuthorizedOperations: false, includeFencedBrokers: false };
    const early = client.request(describeCluster, 0, question);
    void client.request(saslHandshake, 1, { mechanism: SHA256 });
    void client.request(saslAuthenticate, 2, { authBytes: Buffer.from("no message of a login") });
    void client.request(describeCluster, 0, question);
    await settle();
    await broker.clock.advance(200);
    answer();
    expect((await early).clusterId).toBe("c");
    await client.closed();
    expect(begun).toEqual(["User:alice"]);
  });

  test("with a lifetime logs in anew while it is served, and is closed when it does not", async () => {
    broker.apply({ brokerConfigs: [{ broker: "", config: { "connections.max.reauth.ms": "10000" } }] });
    const client = broker.connect(SASL_LISTENER);
    expect((await logIn(client)).sessionLifetimeMs).toBe(10_000);
    await broker.clock.advance(9000);
    await client.request(saslHandshake, 1, { mechanism: SHA256 });
    expect(await ask(client)).toBe(0);
    const scram = new ScramClient(SHA256, alice);
    const send = (text: string) => client.request(saslAuthenticate, 2, { authBytes: Buffer.from(text) });
    const { authBytes } = await send(scram.first);
    await send(scram.final(Buffer.from(authBytes).toString()));
    await broker.clock.advance(9000);
    expect(await ask(client)).toBe(0);
    await broker.clock.advance(2000);
    void client.request(metadata, 12, METADATA_REQUEST);
    await client.closed();
  });
});

describe("a client with a token", () => {
  const maker = new TokenMaker();
  const keys = { kind: "text", text: maker.jwks() } as const;
  const rules: IssuerRules = { issuer: "i", audience: "orders", userClaim: "sub", isKubernetes: false, keys };
  const tokenOf = (sub: string, groups?: string[]): string => {
    const iat = broker.clock.now() / 1000;
    return maker.token({ iss: "i", aud: "orders", sub, groups, iat, exp: iat + 100 });
  };
  const send = (client: TestClient, text: string) =>
    client.request(saslAuthenticate, 2, { authBytes: Buffer.from(text) });
  const begin = async (first: string): Promise<[TestClient, Awaited<ReturnType<typeof send>>]> => {
    const client = broker.connect(SASL_LISTENER);
    expect((await client.request(saslHandshake, 1, { mechanism: "OAUTHBEARER" })).errorCode).toBe(0);
    return [client, await send(client, first)];
  };

  beforeEach(() => {
    broker = new TestBroker({ logins: { mechanisms: ["OAUTHBEARER"], issuers: [rules] } });
    setPassword("alice", "secret");
  });

  test("is served until the token expires, which the log gives as the reason", async () => {
    const [client, answer] = await begin(`n,,\x01auth=Bearer ${tokenOf("billing")}\x01\x01`);
    expect(answer).toMatchObject({ errorCode: 0, sessionLifetimeMs: 100_000 });
    await broker.clock.advance(99_000);
    expect(await ask(client)).toBe(0);
    await broker.clock.advance(1000);
    void client.request(metadata, 12, METADATA_REQUEST);
    await client.closed();
    const message = expect.stringContaining("SASL session has expired");
    expect(broker.lines).toMatchObject([{ message, fields: { principal: "User:billing" } }]);
  });

  test.each([
    ["does not reply", false],
    ["replies", true],
  ])("that is rejected is logged and audited once, with the failed check, if it %s", async (_, replies) => {
    const issuers = [{ ...rules, requiredClaims: { email_verified: "true" } }];
    broker = new TestBroker({
      logins: { mechanisms: ["OAUTHBEARER"], issuers },
      config: { "audit.log.enable": "true" },
    });
    setPassword("alice", "secret");
    const token = tokenOf("erin");
    const [client] = await begin(`n,,\x01auth=Bearer ${token}\x01\x01`);
    if (replies) expect((await later(send(client, "\x01"))).errorMessage).not.toContain("email_verified");
    const fields = { principal: "User:erin", why: "token rejected: it lacks the required claim email_verified" };
    expect(broker.lines).toMatchObject([
      { message: "audit: login", fields },
      { message: "authentication failed; closing the connection", fields },
    ]);
    expect(JSON.stringify(broker.lines)).not.toContain(token);
  });

  describe("whose name has a password", () => {
    const logInAs = (sub: string) => begin(`n,,\x01auth=Bearer ${tokenOf(sub)}\x01\x01`);
    const withRules = (changed: Partial<IssuerRules>): void => {
      const issuers = [{ ...rules, ...changed }];
      broker = new TestBroker({
        logins: { mechanisms: ["OAUTHBEARER"], issuers },
        config: { "audit.log.enable": "true" },
      });
    };

    test.each(["", "sso:"])("is rejected like any invalid token, and the logs say why; prefix %j", async (prefix) => {
      withRules(prefix === "" ? {} : { prefix });
      setPassword(`${prefix}alice`, "secret");
      const [client, answer] = await logInAs("alice");
      expect(Buffer.from(answer.authBytes).toString()).toBe('{"status":"invalid_token"}');
      const { errorMessage } = await later(send(client, "\x01"));
      expect(errorMessage).toBe("Authentication failed: invalid credentials with SASL mechanism OAUTHBEARER");
      const fields = { principal: `User:${prefix}alice`, why: expect.stringContaining("a user that has a password") };
      expect(broker.lines).toMatchObject([{ message: "audit: login", fields }, { fields }]);
    });

    test.each([{ prefix: "sso:" }, { allowNameCollisions: true }])("is served with %j", async (changed) => {
      withRules(changed);
      setPassword("alice", "secret");
      expect(await ask((await logInAs("alice"))[0])).toBe(0);
    });

    test("since it authenticated is closed at its next request, and cannot re-authenticate", async () => {
      const [[client], [renewing]] = [await logInAs("ada"), await logInAs("ada")];
      setPassword("ada", "secret");
      void client.request(metadata, 12, METADATA_REQUEST);
      await client.closed();
      await broker.clock.advance(1000);
      await renewing.request(saslHandshake, 1, { mechanism: "OAUTHBEARER" });
      await send(renewing, `n,,\x01auth=Bearer ${tokenOf("ada")}\x01\x01`);
      expect((await later(send(renewing, "\x01"))).errorCode).toBe(58);
      setPassword("ada", null);
      expect(await ask((await logInAs("ada"))[0])).toBe(0);
    });
  });

  test("finds one log line about a stored ACL that lacks the listener's prefix", async () => {
    broker = new TestBroker({
      logins: { mechanisms: ["OAUTHBEARER"], issuers: [{ ...rules, groupsClaim: ["groups"], prefix: "sso:" }] },
      authorization: { mode: "Enforce", superUsers: [] },
    });
    broker.addTopic({ name: "orders", id: 1 });
    const resource = { resourceType: "TOPIC", resourceName: "orders", patternType: "LITERAL", host: "*" } as const;
    for (const operation of ["READ", "WRITE"] as const) {
      const acls = [{ ...resource, principal: "Group:contractors", operation, permission: "DENY" } as const];
      broker.apply({ security: { decoyKey: "d", users: [], acls } });
      await ask((await begin(`n,,\x01auth=Bearer ${tokenOf("ada")}\x01\x01`))[0]);
    }
    expect(broker.lines).toMatchObject([{ fields: { why: expect.stringContaining("write Group:sso:contractors") } }]);
  });

  test("that fails to re-authenticate is logged", async () => {
    const [client] = await begin(`n,,\x01auth=Bearer ${tokenOf("ada")}\x01\x01`);
    await broker.clock.advance(1000);
    await client.request(saslHandshake, 1, { mechanism: "OAUTHBEARER" });
    await send(client, "n,,\x01auth=Bearer a.b.c\x01\x01");
    expect(broker.lines).toMatchObject([{ fields: { why: "the token is not a signed JWT" } }]);
  });

  test("has only the groups of its last token after it has re-authenticated", async () => {
    broker = new TestBroker({
      logins: { mechanisms: ["OAUTHBEARER"], issuers: [{ ...rules, groupsClaim: ["groups"] }] },
      authorization: { mode: "Enforce", superUsers: ["Group:admins"] },
    });
    setPassword("alice", "secret");
    broker.addTopic({ name: "orders", id: 1 });
    const [client] = await begin(`n,,\x01auth=Bearer ${tokenOf("ada", ["admins"])}\x01\x01`);
    expect((await client.request(metadata, 12, METADATA_REQUEST)).topics).toHaveLength(1);
    await broker.clock.advance(1000);
    await client.request(saslHandshake, 1, { mechanism: "OAUTHBEARER" });
    await send(client, `n,,\x01auth=Bearer ${tokenOf("ada", ["staff"])}\x01\x01`);
    expect((await client.request(metadata, 12, METADATA_REQUEST)).topics).toEqual([]);
  });

  test("is disconnected without a final error while the broker has no key, and passwords still work", async () => {
    const unreachable = { kind: "url", url: "https://issuer.test/keys", authorities: null, before: null } as const;
    const issuers = [{ ...rules, keys: unreachable }];
    broker = new TestBroker({ logins: { mechanisms: ["OAUTHBEARER", "PLAIN"], issuers } });
    setPassword("alice", "secret");
    const client = broker.connect(SASL_LISTENER);
    await client.request(saslHandshake, 1, { mechanism: "OAUTHBEARER" });
    void send(client, `n,,\x01auth=Bearer ${tokenOf("billing")}\x01\x01`);
    await client.closed();
    const other = broker.connect(SASL_LISTENER);
    await other.request(saslHandshake, 1, { mechanism: "PLAIN" });
    expect((await send(other, "\0alice\0secret")).errorCode).toBe(0);
  });

  test.each([
    ["no token", "n,,\x01auth=Bearer a.b.c\x01\x01"],
    ["another's name", () => `n,a=admin,\x01auth=Bearer ${tokenOf("billing")}\x01\x01`],
  ])("is told by %s that it is invalid, answers, and only then has failed", async (_, first) => {
    const [client, answer] = await begin(typeof first === "string" ? first : first());
    expect([answer.errorCode, Buffer.from(answer.authBytes).toString()]).toEqual([0, '{"status":"invalid_token"}']);
    expect((await later(send(client, "\x01"))).errorCode).toBe(58);
    await client.closed();
  });
});

test("where nobody has to log in, whoever tries is told so and served", async () => {
  const client = broker.connect(LISTENER);
  expect(await client.request(saslHandshake, 1, { mechanism: SHA256 })).toEqual({ errorCode: 34, mechanisms: [] });
  expect((await client.request(saslAuthenticate, 2, { authBytes: Buffer.alloc(1) })).errorCode).toBe(34);
  expect(await ask(client)).toBe(0);
});
