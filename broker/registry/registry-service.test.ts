import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { ABILITIES } from "#contract/abilities.ts";
import { fixedConfigOf, SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import type { RegistryRequest, RegistryResponse } from "#contract/registry.ts";
import { ADMINISTRATOR_ACLS } from "#contract/schema-declaration.ts";
import { forwardSchemaRequest } from "#protocol/apis/32041-forward-schema-request.ts";
import type { AskBroker } from "#protocol/question.ts";
import { inlineSchemaWorker } from "#schemas/jobs.ts";
import { TestBroker } from "../testing/test-broker.ts";
import { RegistryService } from "./registry-service.ts";
import { avro } from "./testing/registry-scene.ts";

const TOPIC = { name: SCHEMAS_TOPIC, id: 1, config: fixedConfigOf(SCHEMAS_TOPIC) };

let chargedMs = 0;

function start() {
  chargedMs = 0;
  const broker = new TestBroker();
  const parts = { broker: broker.context, worker: inlineSchemaWorker, memory: broker.memory.pools.schemas };
  const service = new RegistryService({ ...parts, onBug: (error) => broker.bugs.push(error) });
  const ask = async (request: RegistryRequest): Promise<RegistryResponse> => {
    service.onRows();
    const response = service.ask(request, { principal: "User:alice", host: "10.0.0.1" }, (ms) => (chargedMs += ms));
    await broker.clock.advance(10_000);
    return response;
  };
  return { broker, service, ask };
}

const unavailable = (text: string): object => ({ ok: false, status: 503, message: expect.stringContaining(text) });

test("an application's topic with the registry's name is reported, and neither loaded nor written", async () => {
  const { broker, ask } = start();
  const [replica] = broker.addTopic({ ...TOPIC, config: { "retention.ms": "1000" } });
  expect(await ask({ operation: "setConfig", level: "FULL" })).toMatchObject(unavailable("delete the topic if"));
  expect([replica!.logEnd, broker.lines.filter(({ level }) => level === "error").length]).toEqual([0, 1]);
  expect(broker.context.topicConfig(broker.image.topicByName(SCHEMAS_TOPIC)!).retentionMs).toBe(1000);
});

test("after a lost response a registration is sent again, and a deletion is not", async () => {
  const { broker, ask } = start();
  broker.addTopic({ ...TOPIC, leader: 2 });
  let sent = 0;
  const body = { errorCode: 0, message: Buffer.from('{"ok":true,"body":1}') };
  broker.ask = (async () => (sent++ % 2 === 0 ? { kind: "lost" } : { kind: "answered", body })) as AskBroker;
  expect(await ask({ operation: "register", subject: "a", schema: avro('"int"') })).toEqual({ ok: true, body: 1 });
  const response = await ask({ operation: "deleteVersion", subject: "a", version: "latest" });
  expect([response, sent]).toMatchObject([unavailable("check whether it took effect"), 3]);
});

test("the thread's time of every attempt is charged, and is not part of the response", async () => {
  const { broker, ask } = start();
  broker.addTopic({ ...TOPIC, leader: 2 });
  const messages = ['{"ok":false,"retry":"unchanged","threadMs":30}', '{"ok":true,"body":1,"threadMs":12}'];
  const nextBody = () => ({ errorCode: 0, message: Buffer.from(messages.shift()!) });
  broker.ask = (async () => ({ kind: "answered", body: nextBody() })) as AskBroker;
  const response = await ask({ operation: "lookUp", subject: "a", schema: avro('"int"') });
  expect([response, chargedMs]).toEqual([{ ok: true, body: 1 }, 42]);
});

test("a Schema's result has the thread's time of all its requests", async () => {
  const { broker, service } = start();
  broker.addTopic({ ...TOPIC, leader: 2 });
  broker.apply({ brokers: broker.image.brokers().map((row) => ({ ...row, abilities: ABILITIES })) });
  const messages = ['{"ok":true,"body":{},"threadMs":30}', '{"ok":false,"status":403,"code":40301,"threadMs":12}'];
  const nextBody = () => ({ errorCode: 0, message: Buffer.from(messages.shift()!) });
  broker.ask = (async () => ({ kind: "answered", body: nextBody() })) as AskBroker;
  const result = await service.declare({ subject: "a", schemaType: "AVRO", versions: [], namespace: "a", acls: [] });
  expect(result).toMatchObject({ problem: { kind: "denied" }, threadMs: 42 });
});

test("a schema or metadata beyond a limit is rejected without the leader", async () => {
  const { ask } = start();
  const deep = JSON.parse(`${'{"a":'.repeat(100_000)}1${"}".repeat(100_000)}`) as Record<string, unknown>;
  for (const schema of [avro(" ".repeat(2 ** 20 + 1)), avro('"int"', { metadata: deep })]) {
    expect(await ask({ operation: "register", subject: "a", schema })).toMatchObject({ code: 42201 });
  }
});

test("ForwardSchemaRequest is denied to clients, also on a cluster without ACLs", async () => {
  const response = await new TestBroker().connect().request(forwardSchemaRequest, 0, { message: Buffer.from("{}") });
  expect(response.errorCode).toBe(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED);
});

test.each<RegistryRequest>([
  { operation: "register", subject: "a", schema: avro('"int"') },
  { operation: "setConfig", level: "FULL" },
])("an attempt of $operation that arrives after its retry does not undo a later change", async (request) => {
  const [sender, leader] = [start(), start()];
  sender.broker.addTopic({ ...TOPIC, leader: 2 });
  const replica = leader.broker.addTopic(TOPIC)[0]!;
  const committed = async <T>(response: Promise<T>): Promise<T> => {
    for (let turn = 0; turn < 10; turn++) {
      await leader.broker.clock.advance(10);
      replica.commit();
    }
    return response;
  };
  const attempts: Uint8Array[] = [];
  sender.broker.ask = (async (_: number, { body }: Parameters<AskBroker>[1]) => {
    if (attempts.push(body["message"] as Uint8Array) === 1) return { kind: "lost" };
    return { kind: "answered", body: { errorCode: 0, message: Buffer.from('{"ok":true,"body":1}') } };
  }) as AskBroker;
  await sender.ask(request);
  leader.service.onRows();
  await committed(Promise.resolve());
  const deliver = async (message: Uint8Array): Promise<unknown> =>
    JSON.parse(Buffer.from(await committed(leader.service.respond(message))).toString());
  expect(await deliver(attempts[1]!)).toMatchObject({ ok: true });
  const caller = { principal: "User:alice", host: "10.0.0.1" };
  for (const later of [
    { operation: "deleteSubject", subject: "a" },
    { operation: "setConfig", level: "NONE" },
  ]) {
    await deliver(Buffer.from(JSON.stringify({ request: later, caller })));
  }
  const { logEnd } = replica;
  expect(await deliver(attempts[0]!)).toMatchObject({ ok: false, retry: "unchanged" });
  expect(replica.logEnd).toBe(logEnd);
});

test("a Schema reaches no leader while a broker of 0.7.0 is registered, or a restore is pending", async () => {
  const { broker, service } = start();
  broker.addTopic({ ...TOPIC, leader: 2 });
  let sent = 0;
  broker.ask = (async () => (sent++, { kind: "unsent" })) as AskBroker;
  const register = (abilities: readonly string[]): void =>
    broker.apply({ brokers: broker.image.brokers().map((row) => ({ ...row, abilities })) });
  const tenant = { namespace: "shop", acls: ADMINISTRATOR_ACLS };
  const declaration = { subject: "a", schemaType: "AVRO", versions: [{ schema: '"int"' }], ...tenant } as const;
  register([]);
  expect((await service.declare(declaration)).problem?.kind).toBe("oldBrokers");
  const response = await service.ask({ operation: "listSubjects" }, { principal: "", host: "", tenant });
  expect(response).toMatchObject(unavailable("older version"));
  register(ABILITIES);
  broker.apply({ restore: { phase: "resolving" } });
  expect([(await service.declare(declaration)).problem?.kind, sent]).toEqual(["restore", 0]);
});
