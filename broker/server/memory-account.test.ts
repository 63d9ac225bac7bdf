import { describe, expect, test } from "@jest/globals";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { TestBroker } from "../testing/test-broker.ts";
import { TestClient } from "../testing/test-client.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { apiVersions } from "#protocol/apis/18-api-versions.ts";
import { electLeaders } from "#protocol/apis/43-elect-leaders.ts";
import { encodeRequest, joined } from "#protocol/frame.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { REQUEST_ENTRIES_MAX } from "#protocol/request-limits.ts";
import { STALL_MS } from "./memory-account.ts";

const MEBIBYTE = 1024 * 1024;
const VERSIONS = { clientSoftwareName: "test", clientSoftwareVersion: "1" };

/** Each pool has 2 MiB. A request above 256 KiB is a large one. */
function setUp() {
  const broker = new TestBroker({ heapLimitBytes: 16 * MEBIBYTE });
  const [replica] = broker.addTopic({ name: "t", id: 1, config: { "max.message.bytes": "10000000" } });
  const usedBytes = (): number => broker.context.memory.pools.reduce((sum, pool) => sum + pool.usedBytes, 0);
  return { broker, replica: replica!, usedBytes };
}

const batchOf = (bytes: number): Buffer => buildBatch([{ value: Buffer.alloc(bytes), timestamp: 1_000_000 }]);

const produceOf = (batches: readonly (Uint8Array | null)[]) => ({
  transactionalId: null,
  acks: 1,
  timeoutMs: 1000,
  topicData: [{ name: "t", partitionData: batches.map((records) => ({ index: 0 as PartitionIndex, records })) }],
});

const frameOf = (bytes: number): Buffer =>
  joined(encodeRequest(produce, { version: 9, correlationId: 1, clientId: null }, produceOf([batchOf(bytes)])));

async function send(client: TestClient, bytes: number): Promise<number | undefined> {
  const { responses } = await client.request(produce, 9, produceOf([batchOf(bytes)]));
  return responses[0]?.partitionResponses[0]?.errorCode;
}

function fetchFrom(client: TestClient, { entries = 1, maxWaitMs = 0 } = {}) {
  const partition = { partition: 0 as PartitionIndex, fetchOffset: 0 as Offset, partitionMaxBytes: MEBIBYTE };
  const topics = [{ topic: "t", partitions: new Array<typeof partition>(entries).fill(partition) }];
  return client.request(fetch, 12, { maxWaitMs, minBytes: 1, topics, forgottenTopicsData: [] });
}

describe("an unfinished request that fills the pool of large requests", () => {
  async function withUnfinished() {
    const parts = setUp();
    const slow = parts.broker.connect();
    const frame = frameOf(3 * MEBIBYTE);
    slow.send([frame.subarray(0, MEBIBYTE)]);
    await settle();
    return { ...parts, slow, rest: frame.subarray(MEBIBYTE) };
  }

  test("delays neither ordinary requests nor other brokers, and is left alone", async () => {
    const { broker, slow } = await withUnfinished();
    const [near, far] = streamPair();
    broker.server.acceptPeer(far);
    expect([await send(broker.connect(), 100_000), await send(new TestClient(near), MEBIBYTE)]).toEqual([0, 0]);
    await broker.clock.advance(10 * STALL_MS);
    expect(slow.isClosed).toBe(false);
  });

  test("makes the next large request wait, and is disconnected when it stalls", async () => {
    const { broker, slow, replica, usedBytes } = await withUnfinished();
    const sent = send(broker.connect(), 3 * MEBIBYTE);
    await broker.clock.advance(STALL_MS / 2);
    expect([replica.logEnd, slow.isClosed]).toEqual([0, false]);
    await broker.clock.advance(STALL_MS);
    expect([await sent, slow.isClosed, usedBytes()]).toEqual([0, true, 0]);
  });

  test("is not disconnected while it makes progress", async () => {
    const { broker, slow, rest, replica } = await withUnfinished();
    const sent = send(broker.connect(), MEBIBYTE);
    for (let at = 0; at < rest.length; at += MEBIBYTE / 2) {
      await broker.clock.advance(STALL_MS / 2);
      slow.send([rest.subarray(at, at + MEBIBYTE / 2)]);
    }
    expect([await sent, replica.logEnd, slow.isClosed]).toEqual([0, 2, false]);
  });

  test("does not hand the pool to a connection that the broker has stopped reading", async () => {
    const { broker, slow, replica } = await withUnfinished();
    const deaf = broker.connect();
    deaf.stream.pause();
    void fetchFrom(deaf, { maxWaitMs: 3_600_000 });
    const sent = send(deaf, 3 * MEBIBYTE);
    const [near, far] = streamPair();
    broker.server.acceptPeer(far);
    await send(new TestClient(near), 3 * MEBIBYTE);
    replica.commit();
    await settle();
    slow.stream.destroy();
    await settle();
    expect(broker.context.memory.largeRequests.usedBytes).toBe(0);
    deaf.stream.resume();
    expect(await sent).toBe(0);
  });

  test("leaves nothing behind when it and those that wait disconnect", async () => {
    const { broker, slow, usedBytes } = await withUnfinished();
    const waiting = broker.connect();
    void send(waiting, MEBIBYTE);
    await settle();
    expect(broker.context.memory.largeRequests.waiterCount).toBe(1);
    waiting.stream.destroy();
    slow.stream.destroy();
    await settle();
    expect(usedBytes()).toBe(0);
  });
});

test("a long poll that holds memory for many entries is answered early when another request waits", async () => {
  const { broker, usedBytes } = setUp();
  const polled = fetchFrom(broker.connect(), { entries: 6000, maxWaitMs: 3_600_000 });
  await settle();
  const second = broker.connect();
  const waiting = fetchFrom(second, { entries: 6000 });
  await settle();
  expect(second.openCount).toBe(1);
  await broker.clock.advance(1000);
  const counts = (await Promise.all([polled, waiting])).map(({ responses }) => responses[0]?.partitions.length);
  expect([counts, usedBytes()]).toEqual([[6000, 6000], 0]);
});

test("unread responses make fetches wait, but not producers, until their clients are disconnected", async () => {
  const { broker, replica, usedBytes } = setUp();
  await send(broker.connect(), 3 * MEBIBYTE);
  replica.commit();
  const [deaf, second, reading] = [broker.connect(), broker.connect(), broker.connect()];
  for (const client of [deaf, second]) {
    client.stream.pause();
    void fetchFrom(client);
    await settle();
  }
  // One client alone does not fill the pool.
  expect(broker.context.memory.responses.waiterCount).toBe(0);
  const fetched = fetchFrom(reading);
  expect(await send(broker.connect(), 100)).toBe(0);
  expect((await broker.connect().request(apiVersions, 3, VERSIONS)).errorCode).toBe(0);
  expect(reading.openCount).toBe(1);
  await broker.clock.advance(2 * STALL_MS);
  expect((await fetched).responses[0]?.partitions[0]?.records?.length).toBeGreaterThan(3 * MEBIBYTE);
  expect([deaf.isClosed, second.isClosed, usedBytes()]).toEqual([true, true, 0]);
});

describe("limits of one request", () => {
  test("100,000 partitions get their results", async () => {
    const { broker } = setUp();
    const { responses } = await fetchFrom(broker.connect(), { entries: 100_000 });
    expect(responses[0]?.partitions.length).toBe(100_000);
  });

  test("more entries than the limit close the connection", async () => {
    const { broker } = setUp();
    const client = broker.connect();
    client.tell(produce, 9, produceOf(new Array<null>(REQUEST_ENTRIES_MAX).fill(null)));
    await client.closed();
    expect(broker.lines.at(-1)?.fields?.["why"]).toContain("more than 250000 entries");
  });

  test("a long name counts for each of its partitions, before the controller gets them", async () => {
    const { broker } = setUp();
    const client = broker.connect();
    const partitions = Array.from({ length: 2000 }, (_, index) => index as PartitionIndex);
    const topicPartitions = [{ topic: "x".repeat(32_767), partitions }];
    client.tell(electLeaders, 2, { electionType: 0, topicPartitions, timeoutMs: 1000 });
    await client.closed();
    expect(broker.asked).toEqual([]);
  });
});
