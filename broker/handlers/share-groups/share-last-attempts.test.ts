import { describe, expect, test } from "@jest/globals";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { FakeStateStore } from "../../groups/share/testing/fake-state-store.ts";
import { seededRandom } from "../../storage/testing/log-fixture.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { idOf, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";

const [ACCEPT, RELEASE, RENEW] = [1, 2, 4];
const LOCK_MS = 30_000;

interface Held {
  readonly partition: number;
  readonly offset: Offset;
  readonly deliveryCount: number;
}

interface FetchOptions {
  /** Acknowledges the oldest `count` held records, by default all. */
  readonly type?: number;
  readonly count?: number;
  readonly maxWaitMs?: number;
  readonly minBytes?: number;
}

/** Group g reads topic t from offset 0. */
class Scene {
  readonly broker: TestBroker;
  readonly replicas: readonly FakeReplica[];

  constructor({ partitions, limit }: { partitions: number; limit: number }) {
    const store = new FakeStateStore();
    this.broker = new TestBroker({ shareStore: store });
    this.replicas = this.broker.addTopic({ id: 1, name: "t", partitions });
    this.broker.apply({ groupConfigs: [{ group: "g", config: { "share.delivery.count.limit": String(limit) } }] });
    for (let partition = 0; partition < partitions; partition++) {
      store.put({ group: "g", topicId: idOf(1), partition }, { startOffset: 0 });
    }
  }

  produce(partition: number, count: number): void {
    const replica = this.replicas[partition]!;
    replica.append(buildBatch(Array.from({ length: count }, () => ({ value: "v", timestamp: 1 }))));
    replica.commit();
  }

  /** Must be called while there are no available records. */
  async join(memberId: string): Promise<Member> {
    const member = new Member(this, memberId);
    await member.fetch();
    return member;
  }

  /** Produces records that have failed once. The member that failed has left. */
  async fail(partition: number, count: number): Promise<void> {
    const member = await this.join("failing");
    this.produce(partition, count);
    await member.fetch();
    member.client.stream.destroy();
    await settle();
  }
}

class Member {
  readonly client: TestClient;
  readonly held: Held[] = [];
  epoch = 0;
  readonly #scene: Scene;
  readonly #memberId: string;

  constructor(scene: Scene, memberId: string) {
    this.client = scene.broker.connect();
    this.#scene = scene;
    this.#memberId = memberId;
  }

  /** Returns the acquired records as "partition:offset". */
  async fetch({ type, count = Infinity, maxWaitMs = 0, minBytes = 1 }: FetchOptions = {}): Promise<string> {
    const acknowledged = type === undefined ? [] : this.held.splice(0, count);
    if (type === RENEW) this.held.push(...acknowledged);
    const partitions = this.#scene.replicas.map((_, index) => ({
      partitionIndex: index as PartitionIndex,
      acknowledgementBatches: acknowledged
        .filter(({ partition }) => partition === index)
        .sort((one, other) => one.offset - other.offset)
        .map(({ offset }) => ({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type!] })),
    }));
    const { responses } = await this.client.request(shareFetch, 2, {
      ...{ groupId: "g", memberId: this.#memberId, shareSessionEpoch: this.epoch++ },
      ...{ maxWaitMs, minBytes, maxBytes: 1_000_000, maxRecords: 500, batchSize: 500 },
      ...(type === RENEW ? { isRenewAck: true, minBytes: 0, maxBytes: 0, maxRecords: 0 } : {}),
      topics: [{ topicId: idOf(1), partitions }],
      forgottenTopicsData: [],
    });
    const acquired = (responses[0]?.partitions ?? []).flatMap(({ partitionIndex: partition, acquiredRecords }) =>
      acquiredRecords.flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
        Array.from({ length: lastOffset - firstOffset + 1 }, (_, at) => {
          return { partition, offset: (firstOffset + at) as Offset, deliveryCount };
        }),
      ),
    );
    this.held.push(...acquired);
    await settle();
    return acquired.map(nameOf).join(" ");
  }
}

const nameOf = ({ partition, offset }: Held): string => `${partition}:${offset}`;

test.each([2, 3, 5])("a poison record archives no other record, with a delivery count limit of %i", async (limit) => {
  for (let seed = 1; seed <= 4; seed++) {
    const random = seededRandom(seed);
    const pick = (below: number): number => Math.floor(random.next() * below);
    const scene = new Scene({ partitions: 4, limit });
    const members = [await scene.join("a"), await scene.join("b")].slice(seed % 2);
    for (const [partition, replica] of scene.replicas.entries()) {
      scene.produce(partition, 4);
      replica.disk = pick(2) === 0 ? { fails: false } : null;
    }
    const accepted = new Set<string>();
    for (let step = 0; step < 300 && accepted.size < 15; step++) {
      const member = members[pick(members.length)]!;
      const names = member.held.map(nameOf);
      // Like a client that prefetches, a member does not always acknowledge before it fetches.
      const type = pick(3) === 0 ? undefined : names.includes("1:2") ? RELEASE : ACCEPT;
      if (type === ACCEPT) for (const name of names) accepted.add(name);
      await member.fetch(type === undefined ? {} : { type });
      if (member.held.some(({ deliveryCount }) => deliveryCount === limit)) expect(member.held).toHaveLength(1);
    }
    expect(accepted.size).toBe(15);
  }
});

describe("a member that holds a last attempt", () => {
  async function attempting(): Promise<{ scene: Scene; a: Member; b: Member }> {
    const scene = new Scene({ partitions: 2, limit: 2 });
    const [a, b] = [await scene.join("a"), await scene.join("b")];
    await scene.fail(0, 2);
    expect(await a.fetch({ maxWaitMs: 5000, minBytes: 100_000 })).toBe("0:0");
    return { scene, a, b };
  }

  test("gets nothing else until it acknowledges, even in a new session", async () => {
    const { scene, a } = await attempting();
    scene.produce(1, 1);
    expect(await a.fetch()).toBe("");
    a.epoch = 0;
    expect(await a.fetch()).toBe("");
    expect(await a.fetch({ type: ACCEPT })).toBe("0:1");
    expect(await a.fetch({ type: ACCEPT })).toBe("1:0");
  });

  test("gets records again when the lock expires", async () => {
    const { scene, a } = await attempting();
    await scene.broker.clock.advance(LOCK_MS + 1000);
    expect(await a.fetch()).toBe("0:1");
  });

  test("gets an early response, so that it can send its acknowledgement", async () => {
    const { scene, a } = await attempting();
    const waiting = a.fetch({ maxWaitMs: 5000 });
    await settle();
    await scene.broker.clock.advance(10);
    expect(await waiting).toBe("");
  });

  test("does not slow down other members, which take a last attempt only if they have nothing else", async () => {
    const { scene, b } = await attempting();
    scene.produce(0, 2);
    expect(await b.fetch()).toBe("0:2 0:3");
    scene.produce(1, 1);
    expect(await b.fetch()).toBe("1:0");
    expect(await b.fetch({ type: ACCEPT })).toBe("0:1");
  });

  test("passes new records on to a member that waits", async () => {
    const { scene, a, b } = await attempting();
    expect(await b.fetch()).toBe("0:1");
    await b.fetch({ type: ACCEPT });
    const waiting = b.fetch({ maxWaitMs: 5000 });
    void a.fetch({ maxWaitMs: 5000 });
    await settle();
    scene.produce(1, 1);
    expect(await waiting).toBe("1:0");
  });
});

test("a member that prefetches from a busy partition is paused for a last attempt, and then continues", async () => {
  const scene = new Scene({ partitions: 2, limit: 2 });
  const a = await scene.join("a");
  scene.produce(0, 1);
  expect(await a.fetch()).toBe("0:0");
  await scene.fail(1, 2);
  const fetched: string[] = [];
  for (const options of [{}, { type: ACCEPT, count: 1 }, { type: ACCEPT }, { type: ACCEPT }, {}, { type: ACCEPT }]) {
    scene.produce(0, 1);
    fetched.push(await a.fetch(options));
  }
  expect(fetched).toEqual(["0:1", "", "1:0", "0:2 0:3 0:4", "", "1:1"]);
});

test("another member takes over the last attempts of a member that stops fetching", async () => {
  const scene = new Scene({ partitions: 1, limit: 2 });
  const [a, b] = [await scene.join("a"), await scene.join("b")];
  await scene.fail(0, 2);
  expect(await a.fetch()).toBe("0:0");
  await scene.broker.clock.advance(LOCK_MS + 1000);
  scene.produce(0, 1);
  expect(await b.fetch()).toBe("0:2");
  scene.produce(0, 1);
  expect(await b.fetch({ type: ACCEPT })).toBe("0:1");
});

test("another member takes over the last attempts of a member that keeps renewing a lock", async () => {
  const scene = new Scene({ partitions: 2, limit: 2 });
  const [a, b] = [await scene.join("a"), await scene.join("b")];
  scene.produce(0, 1);
  expect(await a.fetch()).toBe("0:0");
  await scene.fail(1, 1);
  for (let step = 0; step < 3; step++) {
    await a.fetch({ type: RENEW });
    expect(await a.fetch()).toBe("");
    await scene.broker.clock.advance(LOCK_MS / 2);
  }
  scene.produce(1, 1);
  expect(await b.fetch()).toBe("1:0");
  expect(await a.fetch()).toBe("1:1");
});

test("a partition's new records do not wait for all of its last attempts", async () => {
  const scene = new Scene({ partitions: 1, limit: 2 });
  const a = await scene.join("a");
  await scene.fail(0, 3);
  scene.produce(0, 2);
  const fetched: string[] = [];
  for (let step = 0; step < 4; step++) fetched.push(await a.fetch({ type: ACCEPT }));
  expect(fetched).toEqual(["0:0", "0:3 0:4", "0:1", "0:2"]);
});
