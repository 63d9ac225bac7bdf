import { describe, expect, test } from "@jest/globals";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { type StreamEnd, streamPair } from "#ports/testing/stream-pair.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { FakeStateStore } from "../groups/share/testing/fake-state-store.ts";
import { WINDOW_BYTES_MIN } from "../quotas/transfer-pace.ts";
import type { FakeReplica } from "../testing/fake-replica.ts";
import { idOf, LISTENER, TestBroker } from "../testing/test-broker.ts";
import { TestClient } from "../testing/test-client.ts";
import { LONG_STALL_MS } from "./memory-account.ts";

const MIB = 1024 * 1024;
const POOL_BYTES = 4 * MIB;
const LARGE_BYTES = 300_000;
/** More than the pool holds, with one large batch each. */
const CROWD = 16;
const FIRST = 0 as PartitionIndex;

const batchOf = (bytes: number): Buffer => buildBatch([{ value: Buffer.alloc(bytes), timestamp: 1_000_000 }]);

function fill(replica: FakeReplica, { batches, batchBytes }: { batches: number; batchBytes: number }): void {
  for (let batch = 0; batch < batches; batch++) replica.append(batchOf(batchBytes));
  replica.commit();
}

/** A broker with the topics `large` (one large batch), `live` (one small batch) and `backlog` (four partitions). */
class World {
  readonly shareStore = new FakeStateStore();
  readonly broker = new TestBroker({
    heapLimitBytes: 8 * POOL_BYTES,
    shareStore: this.shareStore,
  });
  readonly memory = this.broker.context.memory;
  readonly large = this.broker.addTopic({ name: "large", id: 1 })[0]!;
  readonly #slowEnds: StreamEnd[] = [];

  constructor() {
    fill(this.large, { batches: 1, batchBytes: LARGE_BYTES });
    fill(this.broker.addTopic({ name: "live", id: 2 })[0]!, { batches: 1, batchBytes: 100 });
    for (const replica of this.broker.addTopic({ name: "backlog", id: 3, partitions: 4 })) {
      fill(replica, { batches: 22, batchBytes: 50_000 });
    }
  }

  /** Clients whose links move bytes in one direction only during `run`. */
  slowClients(count: number, direction: "read" | "write" = "read"): TestClient[] {
    return Array.from({ length: count }, () => {
      const [near, far] = streamPair();
      const slowEnd = direction === "read" ? near : far;
      slowEnd.allow(0);
      this.#slowEnds.push(slowEnd);
      this.broker.server.accept(far, LISTENER);
      return new TestClient(near);
    });
  }

  async run({ seconds, bytesPerSecond }: { seconds: number; bytesPerSecond: number }): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      for (const end of this.#slowEnds) end.allow(bytesPerSecond);
      await settle();
      await this.broker.clock.advance(1000);
      for (const pool of this.memory.pools) expect(pool.usedBytes).toBeLessThan(POOL_BYTES);
    }
  }

  /** Sends the first ShareFetch of a new share group for the topic `large`. */
  acquire(client: TestClient, group: string, { maxWaitMs = 500, minBytes = 1 } = {}) {
    this.shareStore.put({ group, topicId: idOf(1), partition: 0 }, { startOffset: 0 });
    const member = { groupId: group, memberId: "m", shareSessionEpoch: 0, forgottenTopicsData: [] };
    const limits = { maxWaitMs, minBytes, maxBytes: MIB, maxRecords: 500, batchSize: 500 };
    const topics = [{ topicId: idOf(1), partitions: [{ partitionIndex: FIRST, acknowledgementBatches: [] }] }];
    return client.request(shareFetch, 1, { ...member, ...limits, topics });
  }

  expectAllServed(clients: readonly TestClient[]): void {
    expect(clients.filter(({ isClosed, openCount }) => isClosed || openCount > 0).length).toBe(0);
    this.expectNothingHeld();
  }

  expectNothingHeld(): void {
    const { incoming, outgoing, pools } = this.memory;
    expect([incoming.heldBytes, outgoing.heldBytes]).toEqual([0, 0]);
    for (const pool of pools) expect([pool.usedBytes, this.memory.waiterCountOf(pool)]).toEqual([0, 0]);
  }
}

/** The size of each partition's records. */
async function read(client: TestClient, topic: string, { from = 0, maxBytes = 50 * MIB, sessionEpoch = -1 } = {}) {
  const partitions = Array.from({ length: topic === "backlog" ? 4 : 1 }, (_, index) => ({
    partition: index as PartitionIndex,
    fetchOffset: from as Offset,
    partitionMaxBytes: MIB,
  }));
  const topics = [{ topic, partitions }];
  const request = { maxWaitMs: 500, minBytes: 1, maxBytes, sessionEpoch, topics, forgottenTopicsData: [] };
  const { responses } = await client.request(fetch, 12, request);
  return responses[0]!.partitions.map(({ records }) => records!.length);
}

async function write(client: TestClient): Promise<number> {
  const topicData = [{ name: "large", partitionData: [{ index: FIRST, records: batchOf(LARGE_BYTES) }] }];
  const { responses } = await client.request(produce, 9, { transactionalId: null, acks: 1, timeoutMs: 1, topicData });
  return responses[0]!.partitionResponses[0]!.errorCode;
}

const sum = (sizes: readonly number[]): number => sizes.reduce((total, size) => total + size, 0);

describe("more slow consumers than the pool holds", () => {
  test.each(["memory", "disk", "a long poll", "a new session"])(
    "all get their batch from %s, and delay neither small responses nor a fast consumer",
    async (source) => {
      const world = new World();
      const fast = world.broker.connect();
      await read(fast, "large");
      if (source === "disk") world.large.disk = { fails: false };
      const slow = world.slowClients(CROWD);
      const options = { from: source === "a long poll" ? 1 : 0, sessionEpoch: source === "a new session" ? 0 : -1 };
      const sizes = Promise.all(slow.map((client) => read(client, "large", options)));
      await settle();
      if (source === "a long poll") fill(world.large, { batches: 1, batchBytes: LARGE_BYTES });
      await world.run({ seconds: 1, bytesPerSecond: 15_000 });
      expect(world.memory.outgoing.waiterCount).toBeGreaterThan(0);
      expect(sum(await read(world.broker.connect(), "live"))).toBeGreaterThan(0);
      expect(sum(await read(fast, "large"))).toBeGreaterThan(LARGE_BYTES);
      await world.run({ seconds: 45, bytesPerSecond: 15_000 });
      world.expectAllServed(slow);
      expect(Math.min(...(await sizes).flat())).toBeGreaterThan(LARGE_BYTES);
    },
  );

  test("leave room for a new consumer once they are known to be slow", async () => {
    const world = new World();
    const slow = world.slowClients(CROWD);
    for (const seconds of [12, 1]) {
      for (const client of slow) void read(client, "large");
      await world.run({ seconds, bytesPerSecond: 60_000 });
    }
    expect(world.memory.outgoing.waiterCount).toBeGreaterThan(0);
    expect(sum(await read(world.broker.connect(), "large"))).toBeGreaterThan(LARGE_BYTES);
    for (const client of slow) client.stream.destroy();
    await settle();
    world.expectNothingHeld();
  });

  test("do not delay a fast consumer although their buffers have absorbed a smaller response", async () => {
    const world = new World();
    const fast = world.broker.connect();
    await read(fast, "large");
    const slow = world.slowClients(CROWD);
    await world.run({ seconds: 1, bytesPerSecond: Number.POSITIVE_INFINITY });
    for (const client of slow) await read(client, "backlog", { maxBytes: 110_000 });
    await world.run({ seconds: 1, bytesPerSecond: 0 });
    for (const client of [...slow, fast]) void read(client, "large");
    await world.run({ seconds: 1, bytesPerSecond: 15_000 });
    expect(fast.openCount).toBe(0);
  });

  test("do not keep a consumer marked as slow after a single pause", async () => {
    const world = new World();
    const [near, far] = streamPair();
    world.broker.server.accept(far, LISTENER);
    const paused = new TestClient(near);
    near.allow(0);
    void read(paused, "large");
    await world.run({ seconds: 2, bytesPerSecond: 0 });
    near.allow(Number.POSITIVE_INFINITY);
    await world.run({ seconds: 60, bytesPerSecond: 0 });
    const slow = world.slowClients(CROWD);
    for (const seconds of [12, 1]) {
      for (const client of slow) void read(client, "large");
      await world.run({ seconds, bytesPerSecond: 60_000 });
    }
    expect(sum(await read(paused, "backlog"))).toBeGreaterThan(WINDOW_BYTES_MIN / 2);
  });

  test("get smaller responses without waiting if the batches are small", async () => {
    const world = new World();
    const slow = world.slowClients(2 * CROWD);
    const sizes = Promise.all(slow.map((client) => read(client, "backlog")));
    await world.run({ seconds: 12, bytesPerSecond: 100_000 });
    world.expectAllServed(slow);
    expect(Math.min(...(await sizes).map(sum))).toBeGreaterThan(0);
    expect(world.memory.outgoing.delayedCount).toBe(0);
  });

  test("are disconnected if they read a byte at a time, so that the next consumer is served", async () => {
    const world = new World();
    const slow = world.slowClients(CROWD);
    for (const client of slow) void read(client, "large");
    await settle();
    const sizes = read(world.broker.connect(), "large");
    await world.run({ seconds: LONG_STALL_MS / 1000 + 1, bytesPerSecond: 1 });
    expect(slow[0]!.isClosed).toBe(true);
    expect(sum(await sizes)).toBeGreaterThan(LARGE_BYTES);
  });

  test("of share groups acquire their records only when there is memory to send them", async () => {
    const world = new World();
    const slow = world.slowClients(CROWD);
    const responses = slow.map((client, index) => world.acquire(client, `g${index}`));
    await world.run({ seconds: 12, bytesPerSecond: 60_000 });
    world.expectAllServed(slow);
    for (const response of await Promise.all(responses)) {
      expect(response.responses[0]!.partitions[0]!.acquiredRecords).toMatchObject([{ deliveryCount: 1 }]);
    }
  });
});

test("a ShareFetch that holds records stops waiting for more when another consumer needs the memory", async () => {
  const world = new World();
  for (let group = 0; group < 9; group++) {
    void world.acquire(world.broker.connect(), `g${group}`, { maxWaitMs: 10_000, minBytes: MIB });
    await settle();
    await world.broker.clock.advance(1);
  }
  const consumer = world.broker.connect();
  void read(consumer, "large");
  await world.run({ seconds: 1, bytesPerSecond: 0 });
  expect([world.memory.outgoing.delayedCount, consumer.openCount]).toEqual([1, 0]);
});

test("a large Metadata response waits for memory, and a small one does not", async () => {
  const world = new World();
  world.broker.addTopic({ name: "wide", id: 4, partitions: 3000 });
  const slow = world.slowClients(CROWD + 1);
  for (const client of slow.slice(1)) void read(client, "large");
  await settle();
  const { heldBytes } = world.memory.outgoing;
  const flags = { includeClusterAuthorizedOperations: false, includeTopicAuthorizedOperations: false };
  const all = slow[0]!.request(metadata, 1, { ...flags, topics: null });
  await world.broker.connect().request(metadata, 1, { ...flags, topics: [{ name: "live" }] });
  expect(world.memory.outgoing.heldBytes).toBe(heldBytes);
  await world.run({ seconds: 12, bytesPerSecond: 60_000 });
  world.expectAllServed(slow);
  expect((await all).topics.length).toBe(4);
});

test("responses shrink while a consumer is slow, and grow again", async () => {
  const world = new World();
  const client = world.slowClients(1)[0]!;
  const first = read(client, "backlog");
  await world.run({ seconds: 12, bytesPerSecond: 100_000 });
  await world.run({ seconds: 1, bytesPerSecond: Number.POSITIVE_INFINITY });
  expect(sum(await read(client, "backlog"))).toBeLessThan(WINDOW_BYTES_MIN);
  await read(client, "backlog");
  expect(sum(await read(client, "backlog"))).toBe(sum(await first));
});

test.each([
  { limit: "the broker's limit rotates the partitions", maxBytes: 50 * MIB, served: [0, 1, 2, 3, 0] },
  { limit: "the client's limit keeps the request's order", maxBytes: MIB / 2, served: [0, 0, 0, 0, 0] },
])("without a fetch session, $limit", async ({ maxBytes, served }) => {
  const client = new World().broker.connect();
  for (const partition of served) {
    expect((await read(client, "backlog", { maxBytes })).findIndex((size) => size > 0)).toBe(partition);
  }
});

describe("more slow producers than the pool holds", () => {
  test("all finish, and do not delay a fast producer", async () => {
    const world = new World();
    const fast = world.broker.connect();
    await write(fast);
    const slow = world.slowClients(CROWD, "write");
    for (const client of slow) void write(client);
    await world.run({ seconds: 5, bytesPerSecond: 7000 });
    expect(world.memory.incoming.waiterCount).toBeGreaterThan(0);
    expect(await write(fast)).toBe(0);
    await world.run({ seconds: 85, bytesPerSecond: 7000 });
    world.expectAllServed(slow);
  });

  test("are disconnected if they send a byte at a time", async () => {
    const world = new World();
    const slow = world.slowClients(CROWD, "write");
    for (const client of slow) void write(client);
    await world.run({ seconds: 1, bytesPerSecond: 20_000 });
    const written = write(world.broker.connect());
    await world.run({ seconds: LONG_STALL_MS / 1000 + 1, bytesPerSecond: 1 });
    expect([slow[0]!.isClosed, await written]).toEqual([true, 0]);
    for (const client of slow) client.stream.destroy();
    await settle();
    world.expectNothingHeld();
  });
});
