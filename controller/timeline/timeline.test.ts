import { describe, expect, test } from "@jest/globals";
import { brokerId, type Incarnation, type StorageId } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import type { ClusterEvent } from "#contract/cluster-events.ts";
import type { Registration } from "#contract/control.ts";
import { EVENT_BYTES_MAX, eventBytes } from "#contract/event-history.ts";
import { FakeBroker, TestCluster } from "../testing/cluster.ts";

const WITNESS = 4;
const FIRST = "1a" as Incarnation;

/** Topic t has one partition. Broker 4 holds no replica and only listens. */
async function started(replicas = [1, 2, 3], config: Record<string, string> = {}): Promise<TestCluster> {
  const cluster = new TestCluster();
  await cluster.start(WITNESS);
  await cluster.createTopic("t", [replicas], { "min.insync.replicas": "2", ...config });
  await settle();
  return cluster;
}

/** "cause(brokers): effect topic[partitions], …" */
function lineOf({ cause, brokers, changes }: ClusterEvent): string {
  const effects = changes.map(({ effect, topic, partitions }) => `${effect} ${topic}[${partitions.join()}]`);
  return `${cause}(${brokers.join()})${effects.length === 0 ? "" : `: ${effects.join(", ")}`}`;
}

async function eventsDuring(cluster: TestCluster, act: () => unknown, forMs = 300): Promise<string[]> {
  const { events } = cluster.broker(WITNESS);
  await settle();
  const from = events.length;
  await act();
  await cluster.pass(forMs);
  return events.slice(from).map(lineOf);
}

const restart = (cluster: TestCluster, id: number, different: Partial<Registration> = {}): Promise<FakeBroker> =>
  cluster.join(new FakeBroker(id, { incarnation: `${id}b` as Incarnation, ...different }));

async function kill(cluster: TestCluster, ...ids: number[]): Promise<void> {
  for (const id of ids) {
    cluster.broker(id).die();
    await cluster.pass(1500);
  }
}

function propose(cluster: TestCluster, isr: number[], partition = 0): void {
  const members = isr.map((broker) => ({ broker, brokerEpoch: cluster.broker(broker).registered!.brokerEpoch }));
  cluster.broker(cluster.row(partition).leader).propose(cluster.row(partition), members);
}

describe("a broker that leaves", () => {
  test("refuses connections", async () => {
    const cluster = await started();
    expect(await eventsDuring(cluster, () => kill(cluster, 1, 2, 3))).toEqual([
      "connection-refused(1): elected t[0], isr-shrank t[0]",
      "connection-refused(2): elected t[0], isr-shrank t[0], under-min-isr t[0]",
      "connection-refused(3): offline t[0]",
    ]);
  });

  test("lets its session time out, and reconnects", async () => {
    const cluster = await started();
    const broker = cluster.broker(2);
    const silence = (): unknown => Object.assign(broker, { process: "silent" });
    expect(await eventsDuring(cluster, silence, 10_000)).toEqual(["session-timeout(2): isr-shrank t[0]"]);
    broker.process = "answers";
    expect(await eventsDuring(cluster, () => broker.dial(cluster.controller))).toEqual(["broker-reconnected(2)"]);
  });

  test("reports a failed disk", async () => {
    const cluster = await started();
    const fail = (): void => cluster.broker(3).say({ type: "storageFailed" });
    expect(await eventsDuring(cluster, fail)).toEqual(["disk-failed(3): isr-shrank t[0]"]);
  });

  test("shuts down cleanly, which explains its exit too", async () => {
    const cluster = await started();
    const stop = async (): Promise<void> => {
      cluster.broker(1).say({ type: "shutdownWish" });
      await cluster.pass(200);
      await kill(cluster, 1);
    };
    expect(await eventsDuring(cluster, stop)).toEqual([
      "shutdown(1)",
      "shutdown(1): elected t[0]",
      "shutdown(1): isr-shrank t[0]",
      "shutdown(1)",
    ]);
    // The number of events in between would reveal how many partitions other tenants have.
    const scopes = cluster.broker(WITNESS).events.map(({ isClusterWide }) => isClusterWide);
    expect(scopes.slice(-4)).toEqual([true, false, false, true]);
  });
});

test.each<[string, Partial<Registration>]>([
  ["restart-after-shutdown", { cleanStopOf: FIRST, bootId: "boot-2" }],
  ["restart-after-crash", {}],
  ["restart-after-power-loss", { bootId: "boot-2" }],
  ["restart-after-disk-failure", { hasIoErrorMark: true }],
  ["restart-with-empty-disk", { storageId: "new" as StorageId }],
  ["restart-with-outdated-disk", { predecessors: [] }],
])("a new process is recorded as %s", async (cause, different) => {
  const cluster = await started();
  await kill(cluster, 1);
  expect(await eventsDuring(cluster, () => restart(cluster, 1, different))).toEqual([`${cause}(1)`]);
});

describe("an offline partition", () => {
  test("elects an eligible replica that returns", async () => {
    const cluster = await started([1]);
    await kill(cluster, 1);
    expect((await eventsDuring(cluster, () => restart(cluster, 1))).at(-1)).toBe("replica-available(1): elected t[0]");
  });

  test("that elects one of its replicas is still below min ISR", async () => {
    const cluster = await started([1, 2]);
    await kill(cluster, 2, 1);
    const lines = await eventsDuring(cluster, () => restart(cluster, 1, { cleanStopOf: FIRST }));
    expect(lines.at(-1)).toBe("replica-available(1): elected t[0], under-min-isr t[0]");
  });

  test("compares logs after a power loss", async () => {
    const cluster = await started([1]);
    await kill(cluster, 1);
    const broker = new FakeBroker(1, { incarnation: "1b" as Incarnation, bootId: "boot-2" });
    broker.logEnd = 10;
    const lines = await eventsDuring(cluster, () => cluster.join(broker), 2000);
    expect(lines).toEqual(["restart-after-power-loss(1)", "log-comparison(): elected t[0], possible-loss t[0]"]);
  });

  test.each([
    ["true", "unclean-election"],
    ["false", "unclean-election-requested"],
  ])("with unclean.leader.election.enable=%s has an %s", async (isEnabled, cause) => {
    const cluster = await started([1, 2], { "min.insync.replicas": "1", "unclean.leader.election.enable": isEnabled });
    await kill(cluster, 2, 1);
    const elect = async (): Promise<void> => {
      await cluster.join(Object.assign(new FakeBroker(2, { incarnation: "2b" as Incarnation }), { logEnd: 10 }));
      await cluster.admin({ kind: "electLeaders", election: "unclean", partitions: null });
    };
    expect((await eventsDuring(cluster, elect)).at(-1)).toBe(`${cause}(): elected t[0], possible-loss t[0]`);
  });
});

test("proposals that share a commit are grouped by their cause", async () => {
  const cluster = await started();
  await cluster.createTopic(
    "u",
    Array.from({ length: 3 }, () => [1, 2, 3]),
  );
  const shrink = (): void =>
    [
      [1, 2],
      [1, 3],
      [1, 2],
    ].forEach((isr, partition) => propose(cluster, isr, partition));
  expect(await eventsDuring(cluster, shrink)).toEqual([
    "follower-lagging(3): isr-shrank u[0,2]",
    "follower-lagging(2): isr-shrank u[1]",
  ]);
});

test("a follower catches up, and leads again by request or automatically", async () => {
  for (const isRequested of [true, false]) {
    const cluster = await started([1, 2]);
    await kill(cluster, 1);
    await restart(cluster, 1);
    const catchUp = async (): Promise<void> => {
      propose(cluster, [1, 2]);
      await settle();
      if (isRequested) await cluster.admin({ kind: "electLeaders", election: "preferred", partitions: null });
    };
    expect(await eventsDuring(cluster, catchUp, 6000)).toEqual([
      "follower-caught-up(1): isr-grew t[0], min-isr-restored t[0]",
      isRequested ? "preferred-election-requested(): elected t[0]" : "preferred-election(1): elected t[0]",
    ]);
  }
});

test("damage moves leadership, and a repair moves it back", async () => {
  const cluster = await started();
  const { topicId, partition } = cluster.row();
  const report = (damage: object) => (): void =>
    cluster.broker(1).say({ type: "replicaDamage", topicId, partition, ranges: [], ...damage });
  expect(await eventsDuring(cluster, report({ ranges: [{ from: 1, to: 2 }] }))).toEqual([
    "damage-found(1): damaged t[0]",
    "damaged-leader(1): elected t[0]",
  ]);
  expect(await eventsDuring(cluster, report({}))).toEqual([
    "damage-cleared(1): repaired t[0]",
    "preferred-election(1): elected t[0]",
  ]);
  expect(await eventsDuring(cluster, report({ failure: "x" }))).toEqual([
    "replica-failed(1): elected t[0], isr-shrank t[0], damaged t[0]",
  ]);
});

test("skipping damaged records is recorded, but its dry run is not", async () => {
  const cluster = await started([1]);
  const { topicId, partition } = cluster.row();
  cluster.broker(1).logEnd = 10;
  cluster.broker(1).say({ type: "replicaDamage", topicId, partition, ranges: [{ from: 1, to: 2 }] });
  const skip = (validateOnly: boolean) => () =>
    cluster.admin({ kind: "skipDamaged", topic: "t", partition, validateOnly });
  expect(await eventsDuring(cluster, skip(true))).toEqual([]);
  expect(await eventsDuring(cluster, skip(false))).toEqual(["damage-skipped(): records-discarded t[0]"]);
});

test("a reassignment starts, is cancelled, and completes in a drain", async () => {
  const cluster = await started();
  const reassign = (replicas: number[] | null) => () => {
    const partitions = [{ topic: "t", partition: 0, replicas: replicas?.map(brokerId) ?? null }];
    return cluster.admin({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: false });
  };
  const requested = "reassignment-requested()";
  expect(await eventsDuring(cluster, reassign([1, 2, 4]))).toEqual([`${requested}: reassignment-started t[0]`]);
  expect(await eventsDuring(cluster, reassign(null))).toEqual([`${requested}: reassignment-cancelled t[0]`]);
  const drain = () => cluster.admin({ kind: "drainBroker", broker: brokerId(3), isDraining: true });
  expect(await eventsDuring(cluster, drain, 1000)).toEqual(["drain(3)", "drain(3): reassignment-started t[0]"]);
  expect(await eventsDuring(cluster, () => propose(cluster, [1, 2, 3, 4]))).toEqual([
    "follower-caught-up(4): isr-grew t[0]",
  ]);
  expect(await eventsDuring(cluster, () => cluster.reportSynced())).toEqual([
    expect.stringContaining("reassignment-completed t[0]"),
  ]);
});

test("a topic is grown, configured and deleted; requests that change nothing visible leave no event", async () => {
  const cluster = await started();
  const changes = [{ key: "retention.ms", operation: "set", value: "1000" } as const];
  const configure = { kind: "alterConfigs", resources: [{ kind: "topic", name: "t", changes }] } as const;
  const change = async (): Promise<void> => {
    const topics = [{ name: "t", totalCount: 3, assignments: null }];
    await cluster.admin({ kind: "createPartitions", topics, validateOnly: false });
    for (let round = 0; round < 2; round++) await cluster.admin({ ...configure, validateOnly: false });
    await cluster.admin({ kind: "allocateProducerIds" });
    await cluster.admin({ kind: "deleteTopics", topics: [{ name: "t", topicId: null }] });
  };
  expect(await eventsDuring(cluster, change)).toEqual([
    "topic-grown(): created t[1,2]",
    "config-changed(): configured t[]",
    "topic-deleted(): deleted t[0,1,2]",
  ]);
});

test("a restarted broker gets the events that it missed, with the same unique times as other brokers", async () => {
  const cluster = await started();
  await kill(cluster, 1);
  const { events } = await restart(cluster, 1);
  expect(events.map(lineOf)).toEqual([
    "controller-started()",
    ...[1, 2, 3, 4].map((id) => `broker-joined(${id})`),
    "topic-created(): created t[0]",
    "connection-refused(1): elected t[0], isr-shrank t[0]",
    "restart-after-crash(1)",
  ]);
  expect(events).toEqual(cluster.broker(2).events);
  expect(new Set(events.map(({ atMs }) => atMs)).size).toBe(events.length);
});

test("a large failover is described after its delta has been sent, with its own time and in order", async () => {
  const cluster = await started();
  await cluster.createTopic(
    "u",
    Array.from({ length: 300 }, () => [1, 2, 3]),
  );
  await cluster.pass(1000);
  const fail = (): void => cluster.broker(1).say({ type: "storageFailed" });
  const failedAtMs = cluster.clock.now();
  expect(await eventsDuring(cluster, fail, 100)).toEqual([]);
  expect(cluster.row().leader).toBe(3);
  const lines = await eventsDuring(cluster, () => cluster.createTopic("v", [[2]]), 1000);
  expect(lines.map((line) => line.split(":")[0])).toEqual(["disk-failed(1)", "topic-created()"]);
  expect(cluster.broker(WITNESS).events.at(-2)?.atMs).toBe(failedAtMs);
});

test("an event of very many topics is bounded, and marked as partial", async () => {
  const cluster = await started();
  const topic = { partitionCount: 1, replicationFactor: 1, assignments: null, config: {} };
  const topics = Array.from({ length: 6000 }, (_, at) => ({ ...topic, name: String(at).padEnd(240, "x") }));
  await cluster.admin({ kind: "createTopics", topics, validateOnly: false });
  await cluster.pass(1000);
  const event = cluster.broker(WITNESS).events.at(-1)!;
  expect([event.cause, event.isPartial]).toEqual(["topic-created", true]);
  expect(eventBytes(event) / EVENT_BYTES_MAX).toBeCloseTo(1, 2);
});
