import { describe, expect, jest, test } from "@jest/globals";
import type { LeaderEpoch, Offset, PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import type { AclRow } from "#contract/acls.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { FakeReplica } from "../testing/fake-replica.ts";
import { idOf, TestBroker } from "../testing/test-broker.ts";
import type { TestClient } from "../testing/test-client.ts";

interface Options {
  readonly offsets?: Readonly<Record<number, number>>;
  readonly version?: number;
  readonly maxWaitMs?: number;
  readonly isolationLevel?: number;
  readonly sessionEpoch?: number;
  readonly leaderEpoch?: number;
}

function setUp(options: ConstructorParameters<typeof TestBroker>[0] = {}, partitions = 3) {
  const broker = new TestBroker(options);
  const replicas = broker.addTopic({ name: "t", id: 1, partitions });
  const reads = replicas.map((replica) => jest.spyOn(replica, "read"));
  /** The partitions that were read since the last call. */
  const takePolled = (): number[] => {
    const polled = reads.flatMap((read, index) => (read.mock.calls.length > 0 ? [index] : []));
    for (const read of reads) read.mockClear();
    return polled;
  };
  const listenerCounts = (): number[] => replicas.map(({ listenerCount }) => listenerCount);
  return { broker, replicas, client: broker.connect(), takePolled, listenerCounts };
}

async function ask(client: TestClient, indexes: readonly number[], options: Options = {}) {
  const { offsets = {}, version = 16, maxWaitMs = 0, isolationLevel = 0, sessionEpoch = -1 } = options;
  const partitions = indexes.map((index) => ({
    partition: index as PartitionIndex,
    currentLeaderEpoch: (options.leaderEpoch ?? -1) as LeaderEpoch,
    fetchOffset: (offsets[index] ?? 0) as Offset,
    partitionMaxBytes: 1000,
  }));
  const topics = [{ topic: "t", topicId: idOf(1), partitions }];
  const request = { maxWaitMs, minBytes: 1, isolationLevel, sessionEpoch, topics, forgottenTopicsData: [] };
  const { responses } = await client.request(fetch, version, request);
  return responses.flatMap((topic) => topic.partitions);
}

function append(replica: FakeReplica): void {
  replica.append(buildBatch([{ value: "v", timestamp: 1 }]));
  replica.commit();
}

const errorsOf = (partitions: readonly { errorCode: number }[]): number[] => partitions.map((one) => one.errorCode);

describe("a fetch without a session", () => {
  test("polls only the partitions that have changed, and lists all in the request's order", async () => {
    const { client, replicas, takePolled } = setUp();
    await ask(client, [0, 1, 2]);
    expect(takePolled()).toEqual([0, 1, 2]);
    const waiting = ask(client, [1, 2, 0], { maxWaitMs: 60_000 });
    await settle();
    append(replicas[2]!);
    const sizes = (await waiting).map(({ partitionIndex, records }) => [partitionIndex, records?.length]);
    expect(sizes).toEqual([
      [1, 0],
      [2, 69],
      [0, 0],
    ]);
    expect(takePolled()).toEqual([2]);
    await ask(client, [2, 0, 1], { offsets: { 2: 1 } });
    expect(takePolled()).toEqual([2]);
    await ask(client, [0, 1, 2], { offsets: { 2: 1 } });
    expect(takePolled()).toEqual([]);
  });

  test("gets the same response as on a new connection, after any sequence of changes", async () => {
    const { broker, client, replicas } = setUp({}, 4);
    let state = 1;
    const below = (limit: number): number => {
      state = (state * 48_271) % 0x7fff_ffff;
      return state % limit;
    };
    const offsets: Record<number, number> = {};
    for (let step = 0; step < 400; step++) {
      const index = below(4);
      const replica = replicas[index]!;
      const change = below(8);
      if (change < 2) append(replica);
      else if (change < 5) offsets[index] = replica.logEnd;
      else if (change === 5) offsets[index] = below(replica.logEnd + 2);
      else {
        if (change === 6) replica.role = below(3) === 0 ? "follower" : "leader";
        else replica.logStart = Math.max(replica.logStart, replica.logEnd - 1) as Offset;
        replica.notify();
      }
      if (below(3) === 0) continue;
      const indexes = [0, 1, 2, 3].map((at) => (at + step) % 4).filter(() => below(8) > 0);
      if (below(20) === 0) indexes.push(index);
      const rare = [{ isolationLevel: 1 }, { version: 12 }, { leaderEpoch: 4 }][below(30)];
      const fresh = broker.connect();
      const expected = await ask(fresh, indexes, { offsets, ...rare });
      fresh.stream.destroy();
      expect(await ask(client, indexes, { offsets, ...rare })).toEqual(expected);
    }
  });

  test("tells equal partition numbers of two topics apart when the client rotates them", async () => {
    const { broker, client } = setUp({}, 2);
    append(broker.addTopic({ name: "u", id: 2, partitions: 2 })[0]!);
    const entries = [1, 2].flatMap((id) => [0, 1].map((index) => ({ id, index })));
    for (const shift of [0, 2, 3, 1, 1, 2]) {
      const rotated = [...entries.slice(shift), ...entries.slice(0, shift)];
      const topics = rotated.map(({ id, index }) => ({
        topicId: idOf(id),
        partitions: [{ partition: index as PartitionIndex, fetchOffset: 0 as Offset, partitionMaxBytes: 1000 }],
      }));
      const request = { maxWaitMs: 0, minBytes: 1, topics, forgottenTopicsData: [] };
      const { responses } = await client.request(fetch, 16, request);
      const found = responses.flatMap(({ topicId, partitions }) =>
        partitions.map(({ partitionIndex, highWatermark }) => [topicId, partitionIndex, highWatermark]),
      );
      expect(found).toEqual(rotated.map(({ id, index }) => [idOf(id), index, id === 2 && index === 0 ? 1 : 0]));
    }
  });

  test("is rejected for idle partitions as soon as an ACL denies it", async () => {
    const { broker } = setUp({ authorization: { superUsers: [], mode: "Enforce" } });
    const rule = { resourceType: "TOPIC", resourceName: "t", patternType: "LITERAL", operation: "READ" } as const;
    const add = (permission: AclRow["permission"]): void => {
      const acls = [{ ...rule, principal: "User:ANONYMOUS", host: "*", permission }];
      broker.apply({ security: { decoyKey: "d", users: [], acls } });
    };
    add("ALLOW");
    const client = broker.connect();
    expect(errorsOf(await ask(client, [0, 1]))).toEqual([0, 0]);
    add("DENY");
    expect(errorsOf(await ask(client, [0, 1]))).toEqual([29, 29]);
  });

  test("reports a deleted topic before its replicas have closed", async () => {
    const { broker, client } = setUp();
    await ask(client, [0, 1]);
    broker.apply({ deletions: [{ topicId: idOf(1), name: "t", waitingFor: [] }] });
    expect(errorsOf(await ask(client, [0, 1]))).toEqual([100, 100]);
  });

  test("may be sent while the previous one waits", async () => {
    const { client, replicas } = setUp();
    const both = [ask(client, [0, 1], { maxWaitMs: 60_000 }), ask(client, [1, 2], { maxWaitMs: 60_000 })];
    await settle();
    append(replicas[1]!);
    const sizes = (await Promise.all(both)).map((partitions) => partitions.map(({ records }) => records?.length));
    expect(sizes).toEqual([
      [0, 69],
      [69, 0],
    ]);
  });
});

describe("the last fetch of a connection", () => {
  test.each([0, 60_000])("is dropped when the client disconnects (max.wait %i)", async (maxWaitMs) => {
    const { broker, client, listenerCounts } = setUp();
    const pool = broker.memory.pools.fetch_sessions;
    await ask(client, [0, 1, 2]);
    void ask(client, [0, 1], { maxWaitMs });
    await settle();
    expect([listenerCounts(), pool.usedBytes > 0]).toEqual([[1, 1, 0], true]);
    client.stream.destroy();
    await settle();
    expect([listenerCounts(), pool.usedBytes]).toEqual([[0, 0, 0], 0]);
  });

  test("stops watching a busy partition that the client no longer polls", async () => {
    const { client, replicas, listenerCounts } = setUp();
    await ask(client, [0, 1, 2]);
    append(replicas[1]!);
    append(replicas[1]!);
    expect(listenerCounts()).toEqual([1, 0, 1]);
  });

  test("is kept only within its memory limit, and is evicted for a session even while it waits", async () => {
    const { broker, client, replicas, listenerCounts } = setUp({ heapBytes: 200_000 });
    const waiting = ask(client, [0, 1, 2], { maxWaitMs: 60_000 });
    await ask(broker.connect(), [0, 1]);
    expect(listenerCounts()).toEqual([1, 1, 1]);
    await ask(broker.connect(), [0], { sessionEpoch: 0 });
    expect(broker.context.fetchSessions).toMatchObject({ size: 1, lastFetches: { memoryBytes: 0 } });
    append(replicas[2]!);
    expect((await waiting)[2]?.records).toHaveLength(69);
    expect(listenerCounts()).toEqual([1, 0, 0]);
  });
});
