import { describe, expect, test } from "@jest/globals";
import type { LeaderEpoch, Offset, PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import type { QuotaRow } from "#contract/quotas.ts";
import { handler } from "../handlers/handler.ts";
import { addTenantUser } from "../testing/tenant-users.ts";
import { brokerRow, idOf, TestBroker } from "../testing/test-broker.ts";
import { TestClient } from "../testing/test-client.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { describeCluster } from "#protocol/apis/60-describe-cluster.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";

const batchOf = (size: number): Buffer => buildBatch([{ value: "v".repeat(size), timestamp: 1 }]);

/** A broker whose clients, who are all ANONYMOUS, have these quotas. */
function brokerWith(values: QuotaRow["values"], entity: QuotaRow["entity"] = { user: null }) {
  const broker = new TestBroker();
  const [replica] = broker.addTopic({ name: "t", id: 1 });
  broker.apply({ quotas: [{ entity, values }] });
  return { broker, replica: replica! };
}

async function send(client: TestClient, size: number): Promise<number> {
  const topicData = [{ name: "t", partitionData: [{ index: 0 as PartitionIndex, records: batchOf(size) }] }];
  const answer = await client.request(produce, 11, { transactionalId: null, acks: 1, timeoutMs: 1000, topicData });
  expect(answer.responses[0]!.partitionResponses[0]!.errorCode).toBe(0);
  return answer.throttleTimeMs;
}

async function read(client: TestClient, from: Offset, session = { id: 0, epoch: -1 }) {
  const partition = {
    partition: 0 as PartitionIndex,
    currentLeaderEpoch: -1 as LeaderEpoch,
    fetchOffset: from,
    lastFetchedEpoch: -1 as LeaderEpoch,
    partitionMaxBytes: 1_000_000,
  };
  const { throttleTimeMs, responses, sessionId, errorCode } = await client.request(fetch, 17, {
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 1_000_000,
    isolationLevel: 0,
    sessionId: session.id,
    sessionEpoch: session.epoch,
    topics: session.epoch > 0 ? [] : [{ topic: "t", topicId: idOf(1), partitions: [partition] }],
    forgottenTopicsData: [],
  });
  return { throttleTimeMs, bytes: responses[0]?.partitions[0]?.records?.length ?? 0, sessionId, errorCode };
}

const versionsOf = (client: TestClient) =>
  client.request(apiVersions, 3, { clientSoftwareName: "t", clientSoftwareVersion: "1" });

describe("a client of a tenant over its total quota", () => {
  test("stays throttled when the tenant adds a user, and continues when the quota is removed", async () => {
    const broker = new TestBroker();
    broker.addTopic({ name: "t", id: 1 });
    addTenantUser(broker, "ANONYMOUS", { producer_byte_rate: 1000 });
    const client = broker.connect();
    expect(await send(client, 100_000)).toBeGreaterThan(90_000);
    const next = send(client, 100_000);
    addTenantUser(broker, "another", { producer_byte_rate: 1000 });
    await broker.clock.advance(5000);
    expect(client.openCount).toBe(1);
    broker.image.applyTotalQuotas(undefined);
    await broker.clock.advance(2000);
    expect(await next).toBe(0);
  });

  test("gets empty fetch responses", async () => {
    const broker = new TestBroker();
    const [replica] = broker.addTopic({ name: "t", id: 1 });
    addTenantUser(broker, "ANONYMOUS", { consumer_byte_rate: 1000 });
    await send(broker.connect(), 20_000);
    replica!.commit();
    expect((await read(broker.connect(), 0 as Offset)).bytes).toBeGreaterThan(20_000);
    const second = await read(broker.connect(), 0 as Offset);
    expect([second.bytes, second.throttleTimeMs > 10_000]).toEqual([0, true]);
  });
});

describe("a producer over its quota", () => {
  test("is answered at once with the time to wait, and not read from for so long", async () => {
    const { broker, replica } = brokerWith({ producer_byte_rate: 1000 });
    const [client, other] = [broker.connect(), broker.connect()];
    expect(await send(client, 9000)).toBe(0);
    const throttleMs = await send(client, 11_000);
    expect(throttleMs).toBeGreaterThan(10_000);
    expect(throttleMs).toBeLessThan(11_000);
    const next = versionsOf(client);
    // A connection that has sent nothing is served meanwhile.
    expect((await versionsOf(other)).throttleTimeMs).toBe(0);
    await broker.clock.advance(throttleMs - 100);
    expect([client.openCount, replica.kept.length]).toEqual([1, 2]);
    await broker.clock.advance(700);
    await next;
  });

  test("goes on as soon as the quota is gone", async () => {
    const { broker } = brokerWith({ producer_byte_rate: 1 });
    const client = broker.connect();
    expect(await send(client, 9000)).toBeGreaterThan(1_000_000);
    const next = versionsOf(client);
    broker.apply({ quotas: [{ entity: { user: null }, values: {} }] });
    await broker.clock.advance(1000);
    expect((await next).throttleTimeMs).toBe(0);
  });

  test("waits as well when it wants no answers", async () => {
    const { broker, replica } = brokerWith({ producer_byte_rate: 1000 });
    const client = broker.connect();
    const topicData = [{ name: "t", partitionData: [{ index: 0 as PartitionIndex, records: batchOf(15_000) }] }];
    for (let at = 0; at < 2; at++) {
      client.tell(produce, 11, { transactionalId: null, acks: 0, timeoutMs: 1000, topicData });
    }
    await settle();
    expect(replica.kept.length).toBe(1);
    await broker.clock.advance(6000);
    expect(replica.kept.length).toBe(2);
  });
});

describe("a consumer over its quota", () => {
  test("gets what is left, then empty answers, and its session goes on", async () => {
    const { broker, replica } = brokerWith({ consumer_byte_rate: 1000 });
    for (let at = 0; at < 30; at++) replica.append(batchOf(900));
    replica.commit();
    const [client, other] = [broker.connect(), broker.connect()];
    const first = await read(client, 0 as Offset, { id: 0, epoch: 0 });
    expect(first.bytes).toBeLessThanOrEqual(10_000);
    expect(first.sessionId).not.toBe(0);
    // What is left counts as a second's worth.
    const second = await read(client, 0 as Offset, { id: first.sessionId, epoch: 1 });
    expect(second.bytes).toBeGreaterThan(0);
    expect(second.throttleTimeMs).toBeGreaterThan(0);
    const meanwhile = await read(other, 0 as Offset);
    expect(meanwhile).toMatchObject({ bytes: 0, errorCode: 0 });
    expect(meanwhile.throttleTimeMs).toBeGreaterThan(0);
    const third = read(client, 0 as Offset, { id: first.sessionId, epoch: 2 });
    await broker.clock.advance(2000);
    expect(await third).toMatchObject({ errorCode: 0, sessionId: first.sessionId });
    expect((await third).bytes).toBeGreaterThan(0);
  });
});

describe("topics beyond the quota", () => {
  const topic = (name: string) => ({ name, numPartitions: 10, replicationFactor: -1, assignments: [], configs: [] });

  async function create(version: number) {
    const { broker } = brokerWith({ controller_mutation_rate: 1 });
    broker.admin = async (request) => {
      if (request.kind !== "createTopics") throw new Error("only topics are expected");
      const topics = request.topics.map(({ name, partitionCount, config }) => {
        const errorCode = name === "t" ? 36 : name === "bad" ? 37 : 0;
        return { name, partitionCount, config, errorCode, errorMessage: null, topicId: idOf(1), replicationFactor: 3 };
      });
      return { kind: "createTopics", topics };
    };
    const topics = ["t", "bad", "a", "b", "c"].map(topic);
    const answer = await broker
      .connect()
      .request(createTopics, version, { topics, timeoutMs: 1000, validateOnly: false });
    return { errors: answer.topics.map(({ errorCode }) => errorCode), throttleTimeMs: answer.throttleTimeMs };
  }

  test("are refused to clients that know the error", async () => {
    const { errors, throttleTimeMs } = await create(7);
    expect(errors).toEqual([36, 37, 0, 89, 89]);
    expect(throttleTimeMs).toBe(9000);
  });

  test("slow older clients down", async () => {
    const { errors, throttleTimeMs } = await create(5);
    expect(errors).toEqual([36, 37, 0, 0, 0]);
    expect(throttleTimeMs).toBe(29_000);
  });
});

test("a client that has topics created by asking for them is slowed down", async () => {
  const { broker } = brokerWith({ controller_mutation_rate: 1 });
  const topics = Array.from({ length: 20 }, (_, at) => ({ name: `new-${at}` }));
  const options = { includeClusterAuthorizedOperations: false, includeTopicAuthorizedOperations: false };
  const answer = await broker.connect().request(metadata, 9, { topics, allowAutoTopicCreation: true, ...options });
  // Eleven partitions may be created at once.
  expect(answer.throttleTimeMs).toBe(9000);
});

describe("connections", () => {
  test("beyond max.connections.per.ip are closed, until others of the address are gone", async () => {
    const broker = new TestBroker({ config: { "max.connections.per.ip": "1" } });
    const [first, second] = [broker.connect(), broker.connect()];
    await second.closed();
    first.stream.destroy();
    await settle();
    expect((await versionsOf(broker.connect())).errorCode).toBe(0);
  });

  test("that one address opens too fast are closed a while later", async () => {
    const { broker } = brokerWith({ connection_creation_rate: 1 }, { ip: null });
    for (let at = 0; at < 10; at++) await versionsOf(broker.connect());
    const refused = broker.connect();
    await broker.clock.advance(900);
    expect(refused.isClosed).toBe(false);
    await broker.clock.advance(200);
    expect([refused.isClosed, broker.server.connectionCount]).toEqual([true, 10]);
    expect((await versionsOf(broker.connect())).errorCode).toBe(0);
  });

  test("beyond max.connection.creation.rate are served in their turn", async () => {
    const broker = new TestBroker({ config: { "max.connection.creation.rate": "1" } });
    for (let at = 0; at < 10; at++) await versionsOf(broker.connect());
    const late = versionsOf(broker.connect());
    let isAnswered = false;
    void late.then(() => {
      isAnswered = true;
    });
    await broker.clock.advance(900);
    expect(isAnswered).toBe(false);
    await broker.clock.advance(200);
    expect((await late).errorCode).toBe(0);
  });
});

describe("while a follower's disk is nearly full", () => {
  const short = (diskShortage: "slowed" | "refused") => ({ brokers: [{ ...brokerRow(2), diskShortage }] });

  test("a producer is slowed down, without any quota", async () => {
    const broker = new TestBroker();
    broker.addTopic({ name: "t", id: 1 });
    broker.apply(short("slowed"));
    const client = broker.connect();
    expect([await send(client, 900_000), await send(client, 900_000)]).toEqual([0, expect.closeTo(717, 0)]);
    const next = versionsOf(client);
    await broker.clock.advance(600);
    expect(client.openCount).toBe(1);
    await broker.clock.advance(200);
    expect((await next).throttleTimeMs).toBe(0);
  });

  test("a producer is refused with an error after which it tries again, and served once there is space", async () => {
    const broker = new TestBroker();
    const [replica] = broker.addTopic({ name: "t", id: 1 });
    broker.apply(short("refused"));
    const client = broker.connect();
    const topicData = [{ name: "t", partitionData: [{ index: 0 as PartitionIndex, records: batchOf(10) }] }];
    const answer = await client.request(produce, 11, { transactionalId: null, acks: 1, timeoutMs: 1000, topicData });
    expect(answer.responses[0]!.partitionResponses[0]).toMatchObject({
      errorCode: 56,
      errorMessage: expect.stringContaining("the disk of broker 2"),
    });
    expect(replica!.kept.length).toBe(0);
    broker.apply({ brokers: [brokerRow(2)] });
    expect(await send(client, 10)).toBe(0);
  });
});

test("a client whose requests take too much of the broker's time waits a second at most", async () => {
  const slow = handler(describeCluster, { served: { min: 0, max: 2 } }, (_request, call) => {
    broker.clock.jump(1500);
    call.answer({ throttleTimeMs: 0, errorCode: 0, clusterId: "c", brokers: [] });
  });
  const broker = new TestBroker({ handlers: [slow] });
  broker.apply({ quotas: [{ entity: { "client-id": "test" }, values: { request_percentage: 10 } }] });
  const request = { includeClusterAuthorizedOperations: false, includeFencedBrokers: false };
  const client = broker.connect();
  expect((await client.request(describeCluster, 0, request)).throttleTimeMs).toBe(1000);
  const next = client.request(describeCluster, 0, request);
  await broker.clock.advance(900);
  expect(client.openCount).toBe(1);
  await broker.clock.advance(200);
  await next;
});

test("other brokers are never held back", async () => {
  const { broker } = brokerWith({ producer_byte_rate: 1 });
  const [near, far] = streamPair();
  broker.server.acceptPeer(far);
  const peer = new TestClient(near);
  expect([await send(peer, 5000), await send(peer, 5000)]).toEqual([0, 0]);
});
