import { beforeEach, describe, expect, test } from "@jest/globals";
import { type BrokerId, offset } from "#base/ids.ts";
import { CLUSTER_NAME, type ResourceType } from "#contract/acls.ts";
import type { ClusterEvent } from "#contract/cluster-events.ts";
import { CLUSTER, idOf, TestBroker } from "../../testing/test-broker.ts";
import { describeClusterEvents } from "#protocol/apis/32002-describe-cluster-events.ts";
import { describeTopicDetails } from "#protocol/apis/32003-describe-topic-details.ts";
import { describeDemotions } from "#protocol/apis/32033-describe-demotions.ts";

let broker: TestBroker;

function allowDescribe(resourceType: ResourceType, resourceName: string): void {
  const of = { patternType: "LITERAL", principal: "User:ANONYMOUS", host: "*", permission: "ALLOW" } as const;
  const acls = [{ ...of, resourceType, resourceName, operation: "DESCRIBE" } as const];
  broker.apply({ security: { decoyKey: "d", users: [], acls } });
}

beforeEach(() => {
  broker = new TestBroker({ authorization: { superUsers: [], mode: "Enforce" } });
  allowDescribe("TOPIC", "open");
});

describe("DescribeClusterEvents", () => {
  const event = (atMs: number, topics: string[], different: Partial<ClusterEvent> = {}): ClusterEvent => ({
    ...{ controllerEpoch: 1, atMs, cause: "shutdown", brokers: [2], isClusterWide: false, isPartial: false },
    changes: topics.map((topic) => ({ topic, effect: "elected", partitions: [0, 1] })),
    ...different,
  });

  const after = async (afterMs: number, clusterId: string | null = CLUSTER) =>
    (await broker.connect().request(describeClusterEvents, 0, { clusterId, afterControllerEpoch: 1, afterMs })).events;

  test("responds as if the topics that the client may not describe did not exist", async () => {
    const { events } = broker.context;
    events.add(event(1, ["secret"], { isClusterWide: true, isPartial: true }));
    events.add(event(2, ["secret"]));
    events.add(event(3, ["secret", "open"]));
    expect(await after(0)).toEqual([event(1, [], { isClusterWide: true }), event(3, ["open"])]);
  });

  test("tells a client that may describe the cluster that an event is partial", async () => {
    allowDescribe("CLUSTER", CLUSTER_NAME);
    broker.context.events.add(event(1, ["secret"], { isClusterWide: true, isPartial: true }));
    expect(await after(0)).toEqual([event(1, [], { isClusterWide: true, isPartial: true })]);
  });

  test("starts with the newest 2,000 events that the client may see", async () => {
    for (let atMs = 1; atMs <= 5000; atMs++) broker.context.events.add(event(atMs, [atMs % 2 ? "secret" : "open"]));
    const events = await after(0, null);
    expect([events.length, events.at(-1)?.atMs]).toEqual([2000, 5000]);
  });

  test("continues after a cursor, unless the cursor is of another cluster", async () => {
    for (const atMs of [1, 2, 3]) broker.context.events.add(event(atMs, ["open"]));
    expect((await after(2)).map(({ atMs }) => atMs)).toEqual([3]);
    for (const clusterId of ["another", null]) expect(await after(2, clusterId)).toHaveLength(3);
  });
});

describe("DescribeTopicDetails", () => {
  const untiered = { isTiered: false, awaitingStore: [], waits: [], isAwaitingRestart: false };
  const details = async (topic: string | null) =>
    (await broker.connect().request(describeTopicDetails, 0, { topic })).topics;

  test("has the sizes of led partitions, of visible topics only", async () => {
    const [replica] = broker.addTopic({ name: "open", id: 1 });
    Object.defineProperty(replica!.log, "sizeBytes", { value: 2 ** 40 });
    broker.addTopic({ name: "secret", id: 2 });
    const ledPartitions = [{ partition: 0, sizeBytes: 2 ** 40, remoteBytes: 0 }];
    const open = [{ name: "open", owner: null, minIsr: 2, damagedPartitions: [], ledPartitions, ...untiered }];
    expect([await details(null), await details("open")]).toEqual([open, open]);
    expect([await details("secret"), await details("none")]).toEqual([[], []]);
  });

  test("has the owner and the damage of a topic that another broker leads", async () => {
    const damaged = [{ broker: 3 as BrokerId, ranges: [{ from: offset(1), to: offset(2) }] }];
    broker.addTopic({ name: "open", id: 1, leader: 2, row: { damaged } });
    const owner = { namespace: "shop", name: "orders", uid: "u", deletionPolicy: "Retain" } as const;
    broker.apply({ topics: [{ topicId: idOf(1), name: "open", config: {}, partitionCount: 1, owner }] });
    expect(await details(null)).toEqual([
      { name: "open", owner: "shop/orders", minIsr: 2, damagedPartitions: [0], ledPartitions: [], ...untiered },
    ]);
    const deleted = { ...owner, pendingDeletion: { sinceMs: 1, deadlineMs: 2 } };
    broker.apply({ topics: [{ topicId: idOf(1), name: "open", config: {}, partitionCount: 1, owner: deleted }] });
    expect(await details(null)).toMatchObject([{ owner: null }]);
  });

  test("names this broker as awaited if it has not opened the log of an offline partition", async () => {
    const { brokerId, replicas } = broker.context;
    broker.addTopic({ name: "open", id: 1, leader: -1, row: { isr: [], elr: [brokerId], minIsr: 1 } });
    expect(await details(null)).toEqual([]);
    replicas.get = () => undefined;
    expect(await details(null)).toMatchObject([{ waits: [{ reason: "EligibleReplicaDown", brokers: [brokerId] }] }]);
  });

  const tiering = { isEnabled: true, epoch: 0, location: "s3://history", generation: "a", inherits: [], purges: [] };
  const tiered = { topicId: idOf(1), name: "open", config: {}, partitionCount: 1, tiering };

  test("has the remote size of a led partition", async () => {
    const [replica] = broker.addTopic({ name: "open", id: 1 });
    Object.defineProperty(replica!.log, "remote", { value: { sizeBytes: 2 ** 45 } });
    broker.apply({ topics: [tiered] });
    expect(await details("open")).toMatchObject([{ isTiered: true, ledPartitions: [{ remoteBytes: 2 ** 45 }] }]);
  });

  test("says at every broker that a topic is tiered, and which partitions wait for the object store", async () => {
    broker.addTopic({ name: "open", id: 1, leader: 2, row: { awaitsStore: true } });
    broker.apply({ topics: [tiered] });
    expect(await details(null)).toMatchObject([{ isTiered: true, awaitingStore: [0], ledPartitions: [] }]);
  });
});

describe("DescribeDemotions", () => {
  const affected = async (topic: string | null, partitionsMax = 10) =>
    (await broker.connect().request(describeDemotions, 0, { topic, partitionsMax, timeoutMs: 0 })).demotedBrokers[0]
      ?.affected;

  beforeEach(() => {
    broker.addTopic({ name: "open", id: 1 });
    broker.addTopic({ name: "secret", id: 2 });
    const { image } = broker.context;
    const leader = image.broker(image.partitions(idOf(1))[0]!.leader)!;
    broker.apply({ brokers: [{ ...leader, demotion: { reason: "Requested", sinceMs: 1 } }] });
  });

  test("omits the topics that the client may not describe", async () => {
    expect(await affected(null)).toMatchObject([{ count: 1, partitions: [{ topic: "open" }] }]);
    expect(await affected("secret")).toEqual([]);
  });

  test.each([0, -1])("only counts the partitions if partitionsMax is %d", async (partitionsMax) => {
    expect(await affected(null, partitionsMax)).toMatchObject([{ count: 1, partitions: [] }]);
  });

  test("counts their partitions for a client that may describe the cluster, but does not name them", async () => {
    allowDescribe("CLUSTER", CLUSTER_NAME);
    expect(await affected(null)).toMatchObject([{ count: 2 }]);
    expect(JSON.stringify(await affected(null))).not.toContain("secret");
    expect(await affected("secret")).toEqual([]);
  });
});
