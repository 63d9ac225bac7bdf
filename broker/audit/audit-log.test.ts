import { beforeEach, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { verifierOf } from "../security/testing/scram-client.ts";
import { SASL_LISTENER, TestBroker } from "../testing/test-broker.ts";
import type { TestClient } from "../testing/test-client.ts";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { createAcls } from "#protocol/apis/30-create-acls.ts";
import { saslAuthenticate } from "#protocol/apis/36-sasl-authenticate.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { demoteBroker } from "#protocol/apis/32032-demote-broker.ts";

const SECRET = "hunter2-and-more";

let broker: TestBroker;

const turn = (enabled: boolean): void =>
  broker.apply({ brokerConfigs: [{ broker: "", config: { "audit.log.enable": String(enabled) } }] });
const lines = () => broker.lines.filter(({ message }) => message.startsWith("audit: ")).map(({ fields }) => fields);

async function show(client: TestClient, user: string, password: string): Promise<void> {
  await client.request(saslHandshake, 1, { mechanism: "PLAIN" });
  await client.request(saslAuthenticate, 2, { authBytes: Buffer.from(`\0${user}\0${password}`) });
}

/** Time stands still meanwhile: a password takes its while to check, and the broker closes who takes too long. */
async function logIn(): Promise<TestClient> {
  const client = broker.connect(SASL_LISTENER);
  await show(client, "alice", SECRET);
  return client;
}

/** Who is refused is told so only after a pause, which begins once the refusal is in the log. */
async function beRefused(user: string, password: string): Promise<void> {
  const before = lines().length;
  const refusal = show(broker.connect(SASL_LISTENER), user, password);
  while (lines().length === before) await settle();
  await broker.clock.advance(100);
  await refusal;
}

beforeEach(() => {
  broker = new TestBroker({ authorization: { superUsers: ["User:alice"], mode: "Enforce" } });
  const verifiers = { "SCRAM-SHA-256": verifierOf("SCRAM-SHA-256", SECRET) };
  broker.apply({ security: { decoyKey: "d", users: [{ name: "alice", verifiers }], acls: [] } });
  broker.admin = async (request) => {
    if (request.kind === "alterConfigs") return { kind: "alterConfigs", resources: request.resources.map(() => DONE) };
    return { kind: "failed", errorCode: 41, errorMessage: "no controller" };
  };
});

const DONE = { errorCode: 0, errorMessage: null, kind: "broker", name: "" } as const;

test("each login is logged with its user, address and mechanism, but an unknown user's name is omitted", async () => {
  await logIn();
  expect(lines()).toEqual([]);
  turn(true);
  await logIn();
  await beRefused("alice", "wrong");
  await beRefused(SECRET, "typed-into-the-wrong-field");
  const of = { host: expect.any(String), by: "PLAIN" };
  expect(lines()).toEqual([
    { ...of, principal: "User:alice", outcome: "done" },
    { ...of, principal: "User:alice", outcome: "refused", why: "invalid user name or password" },
    { ...of, principal: "unknown", outcome: "refused", why: "invalid user name or password" },
  ]);
  expect(JSON.stringify(broker.lines)).not.toContain(SECRET);
});

test("each change is a line with what came of it, and has no value that could be a secret", async () => {
  turn(true);
  const client = await logIn();
  const topic = { numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  await client.request(createTopics, 7, { topics: [{ name: "orders", ...topic }] });
  await client.request(createTopics, 7, { topics: [{ name: "tried", ...topic }], validateOnly: true });
  const configs = [{ name: "ssl.keystore.password", configOperation: 0, value: SECRET }];
  const resources = [{ resourceType: 4, resourceName: "", configs }];
  await client.request(incrementalAlterConfigs, 1, { resources, validateOnly: false });
  const bytes = Buffer.from(SECRET);
  const upsertions = [{ name: "bob", mechanism: 1, iterations: 4096, salt: bytes, saltedPassword: bytes }];
  await client.request(alterUserScramCredentials, 0, { deletions: [], upsertions });
  const creation = { resourceType: 2, resourceName: "orders", principal: "User:bob", host: "*", operation: 3 };
  await client.request(createAcls, 3, { creations: [{ ...creation, permissionType: 3 }] });
  const told = lines().slice(1);
  expect(told.every((line) => line?.["principal"] === "User:alice" && line["host"] !== undefined)).toBe(true);
  expect(told.map((line) => [line?.["api"], line?.["what"], line?.["outcome"]])).toEqual([
    ["CreateTopics", "topic orders created", "NOT_CONTROLLER"],
    ["IncrementalAlterConfigs", "settings of broker (all): ssl.keystore.password", expect.any(String)],
    ["AlterUserScramCredentials", "password of user bob set", "NOT_CONTROLLER"],
    ["CreateAcls", "ACL made: User:bob from *: ALLOW READ on TOPIC orders (LITERAL)", "NOT_CONTROLLER"],
  ]);
  expect(JSON.stringify(broker.lines)).not.toContain(SECRET);
});

test("a demotion is logged with the broker, and with whether it forces elections", async () => {
  const client = await logIn();
  turn(true);
  for (const isDemoted of [true, false]) {
    await client.request(demoteBroker, 0, { broker: brokerId(2), isDemoted, isForced: isDemoted, timeoutMs: 1000 });
  }
  expect(lines()).toMatchObject([{ what: "broker 2 demoted with forced elections" }, { what: "broker 2 reinstated" }]);
});
