import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId, Incarnation } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { FakeBroker, TestCluster } from "./testing/cluster.ts";

const range = (from: number, to: number) => ({ from, to });

async function started(replicas = [1, 2, 3], config = {}): Promise<TestCluster> {
  const cluster = new TestCluster({ config });
  await cluster.start(3);
  await cluster.createTopic("t", [replicas]);
  return cluster;
}

async function report(cluster: TestCluster, broker: number, damage: object): Promise<void> {
  const { topicId, partition } = cluster.row();
  cluster.broker(broker).say({ type: "replicaDamage", topicId, partition, ranges: [], ...damage });
  await settle();
}

describe("a damaged leader", () => {
  test("hands over at once, and stays in the ISR", async () => {
    const cluster = await started();
    await report(cluster, 1, { ranges: [range(10, 20)] });
    await cluster.pass(50);
    expect(cluster.row()).toMatchObject({ leader: 2, isr: [1, 2, 3] });
  });

  test.each(["true", "false"])("leads again at once, then with the next period (auto rebalance: %s)", async (value) => {
    const cluster = await started([1, 2, 3], { "auto.leader.rebalance.enable": value });
    const leaders: number[] = [];
    for (const ranges of [[range(10, 20)], [], [range(30, 40)], []]) {
      await report(cluster, 1, { ranges });
      await cluster.pass(50);
      leaders.push(cluster.row().leader);
    }
    await cluster.pass(5000);
    expect([...leaders, cluster.row().leader]).toEqual([2, 1, 2, 2, 1]);
  });

  test("is replaced as in a failover when the hand-over fails", async () => {
    const cluster = await started();
    cluster.broker(1).isObliging = false;
    await report(cluster, 1, { ranges: [range(10, 20)] });
    await cluster.pass(2000);
    expect(cluster.row()).toMatchObject({ leader: 2, isr: [2, 3] });
  });

  test("is not replaced by a broker that has fallen silent", async () => {
    const cluster = await started([1, 2]);
    cluster.broker(1).isObliging = false;
    cluster.broker(2).process = "silent";
    await report(cluster, 1, { ranges: [range(10, 20)] });
    await cluster.pass(3000);
    expect(cluster.row()).toMatchObject({ leader: 1, leaderEpoch: 0 });
  });
});

describe("a damage report", () => {
  test("is stored with a bounded number of ranges that cover all damage", async () => {
    const cluster = await started();
    await report(cluster, 2, { ranges: Array.from({ length: 100 }, (_, at) => range(10 * at, 10 * at + 1)) });
    const ranges = cluster.row().damaged?.[0]?.ranges;
    expect([ranges?.length, ranges?.at(-1)]).toEqual([16, range(150, 991)]);
  });

  test("that the store rejected does not replace a later one", async () => {
    const cluster = await started();
    cluster.metadata.refuses = () => "exceeded quota";
    await report(cluster, 2, { ranges: [range(10, 20)] });
    await report(cluster, 2, {});
    cluster.metadata.refuses = () => null;
    await cluster.pass(2000);
    expect(cluster.row()).not.toHaveProperty("damaged");
    expect(cluster.controller.status().condition).toBe("active");
  });
});

test("log comparison asks a replica again that failed after it had answered", async () => {
  const cluster = await started([1, 2]);
  await cluster.admin({
    kind: "alterConfigs",
    resources: [{ kind: "topic", name: "t", changes: [{ key: "min.insync.replicas", operation: "set", value: "2" }] }],
    validateOnly: false,
  });
  await report(cluster, 1, { failure: "a" });
  await report(cluster, 2, { failure: "b" });
  cluster.broker(1).logEnd = 100;
  await report(cluster, 1, {});
  await cluster.pass(500);
  await report(cluster, 1, { failure: "c" });
  cluster.broker(1).logEnd = 80;
  cluster.broker(2).logEnd = 90;
  await report(cluster, 1, {});
  await report(cluster, 2, {});
  await cluster.pass(500);
  expect(cluster.row().leader).toBe(2);
});

test("a failure stays in the row after a restart", async () => {
  const cluster = await started();
  await report(cluster, 1, { failure: "a" });
  cluster.broker(1).die();
  await cluster.join(new FakeBroker(1, { incarnation: "next" as Incarnation }));
  expect(cluster.row().damaged).toEqual([{ broker: 1, ranges: [], failure: "a", failureEpoch: 0 }]);
});

describe("skipping damaged offsets", () => {
  async function damagedOnTwo(): Promise<TestCluster> {
    const cluster = await started();
    for (const broker of cluster.brokers) broker.logEnd = 100;
    await report(cluster, 2, { ranges: [range(15, 30)] });
    await report(cluster, 3, { ranges: [range(10, 20), range(50, 60)] });
    return cluster;
  }
  const skip = (cluster: TestCluster, validateOnly = false) =>
    cluster.admin({ kind: "skipDamaged", topic: "t", partition: 0, validateOnly });
  const told = ({ brokers }: TestCluster) =>
    brokers.flatMap(({ received }) => received.filter(({ type }) => type === "skipDamaged"));

  test("is rejected while one replica is intact", async () => {
    const cluster = await damagedOnTwo();
    expect(await skip(cluster)).toMatchObject({ errorCode: kafkaErrors.INVALID_REQUEST, ranges: [] });
  });

  test("tells every replica the offsets that are damaged on all of them", async () => {
    const cluster = await damagedOnTwo();
    await report(cluster, 1, { ranges: [range(0, 18)] });
    expect(await skip(cluster, true)).toMatchObject({ errorCode: 0, ranges: [range(15, 18)] });
    await settle();
    expect(told(cluster)).toEqual([]);
    await skip(cluster);
    await settle();
    expect(told(cluster)).toMatchObject(Array.from({ length: 3 }, () => ({ ranges: [range(15, 18)] })));
  });

  test("is not blocked by a replica that waits behind the damage", async () => {
    const cluster = await damagedOnTwo();
    cluster.broker(1).logEnd = 16;
    expect(await skip(cluster)).toMatchObject({ errorCode: 0, ranges: [range(16, 20)] });
  });

  test("names a broker that is down", async () => {
    const cluster = await damagedOnTwo();
    cluster.broker(1).die();
    await cluster.pass(500);
    expect(await skip(cluster)).toMatchObject({
      errorCode: kafkaErrors.BROKER_NOT_AVAILABLE,
      errorMessage: expect.stringContaining("Broker 1 is unavailable"),
    });
  });

  const declare = (cluster: TestCluster, broker: number, validateOnly = false) =>
    cluster.admin({ kind: "skipDamaged", topic: "t", partition: 0, validateOnly, declaredLost: [broker as BrokerId] });

  /** Broker 2 is down and in the ELR. Broker 1 leads, and is damaged. */
  async function withoutSecond(): Promise<TestCluster> {
    const cluster = await started([1, 2], { "min.insync.replicas": "2" });
    cluster.broker(1).logEnd = 100;
    cluster.broker(2).die();
    await cluster.pass(500);
    await report(cluster, 1, { ranges: [range(10, 20)] });
    return cluster;
  }

  test("proceeds without a broker that is down only with the option that the rejection names", async () => {
    const cluster = await withoutSecond();
    expect(await skip(cluster)).toMatchObject({ errorMessage: expect.stringContaining("--declare-lost 2") });
    expect(await declare(cluster, 2, true)).toMatchObject({ errorCode: 0, ranges: [range(10, 20)] });
    expect(cluster.row().elr).toEqual([2]);
    await declare(cluster, 2);
    await settle();
    expect([cluster.row(), told(cluster).length]).toMatchObject([{ elr: [], declaredLost: [2] }, 1]);
    expect([await declare(cluster, 2), await skip(cluster)]).toMatchObject([{ errorCode: 0 }, { errorCode: 0 }]);
  });

  test("declares no copy lost of a running broker, of an unrelated broker, or of an offline partition", async () => {
    const cluster = await withoutSecond();
    const responses = [await declare(cluster, 1), await declare(cluster, 3)];
    cluster.broker(1).die();
    await cluster.pass(500);
    expect([...responses, await declare(cluster, 2)]).toMatchObject(
      ["is running", "no copy", "no leader"].map((text) => ({ errorMessage: expect.stringContaining(text) })),
    );
  });

  test("keeps a copy that was declared lost out of the ISR and of elections, until it is set aside", async () => {
    const cluster = await withoutSecond();
    await declare(cluster, 2);
    const returned = new FakeBroker(2, { incarnation: "next" as Incarnation });
    await cluster.join(returned);
    const { topicId, partition, leaderEpoch, partitionEpoch } = cluster.row();
    const isr = [
      { broker: 1, brokerEpoch: 1 },
      { broker: 2, brokerEpoch: 4 },
    ];
    cluster.broker(1).say({ type: "isrProposal", topicId, partition, leaderEpoch, partitionEpoch, isr, attempt: 1 });
    await settle();
    expect(cluster.broker(1).received.at(-1)).toMatchObject({ reason: expect.stringContaining("declared lost") });
    cluster.broker(1).die();
    await cluster.pass(500);
    await cluster.admin({ kind: "electLeaders", election: "unclean", partitions: null });
    expect(cluster.row().leader).toBe(-1);
    returned.say({ type: "replicaRemoved", topicId, partition, leaderEpoch: cluster.row().leaderEpoch });
    await cluster.pass(500);
    expect(cluster.row()).not.toHaveProperty("declaredLost");
    expect(cluster.row().leader).toBe(-1);
  });
});

test("a follower that its leader removes for lost writes does not enter the ELR", async () => {
  const cluster = await started([1, 2, 3], { "min.insync.replicas": "2" });
  const { topicId, partition, leaderEpoch, partitionEpoch } = cluster.row();
  const change = { isr: [{ broker: 1, brokerEpoch: 1 }], incomplete: [3], attempt: 1 };
  cluster.broker(1).say({ type: "isrProposal", topicId, partition, leaderEpoch, partitionEpoch, ...change });
  await settle();
  expect(cluster.row()).toMatchObject({ isr: [1], elr: [2], lost: [3], incomplete: [3] });
});

test("a log conflict goes to the leader, and a loss is recorded before the follower truncates", async () => {
  const cluster = await started();
  await report(cluster, 1, { ranges: [range(10, 20)] });
  await cluster.pass(50);
  const { topicId, partition, leaderEpoch } = cluster.row();
  const epochs = { leaderEpoch, epochBefore: 0, firstEpoch: 0, lastEpoch: 0, completeFromEpoch: 0 };
  const conflict = { topicId, partition, from: 5, logStart: 0, isCommitted: true, ...epochs };
  cluster.broker(3).say({ type: "logConflict", conflict });
  await settle();
  const asked = cluster.broker(2).received.at(-1);
  expect(asked).toEqual({ type: "checkConflict", conflict: { ...conflict, follower: 3, followerEpoch: 3 } });
  cluster.broker(2).say({ ...asked, type: "conflictChecked", verdict: "superseded", followers: [] });
  await settle();
  expect(cluster.broker(3).received.slice(-2)).toMatchObject([
    { type: "delta", rows: { partitions: [{ lossyEpoch: 1 }] } },
    { type: "truncateLog", leaderEpoch, from: 5 },
  ]);
  expect(cluster.controller.status().uncleanElections).toBe(1);
});

test.each([
  ["a restarted member", true, false, 1],
  ["a restarted member whose high watermark lags", false, false, 1],
  ["an incomplete member", true, true, 1],
  ["an incomplete member, but only if they are committed", false, true, -1],
])("records in conflict rule out later commits for %s", async (_, isCommitted, isIncomplete, from) => {
  const cluster = await started([1, 2, 3], { "min.insync.replicas": "2" });
  if (isIncomplete) {
    for (const broker of [2, 3]) await report(cluster, broker, { failure: "1.1" });
    await report(cluster, 3, {});
  }
  const { topicId, partition, leaderEpoch } = cluster.row();
  const epochs = { leaderEpoch, epochBefore: 0, firstEpoch: 0, lastEpoch: 0, completeFromEpoch: -1 };
  const conflict = { topicId, partition, from: 5, logStart: 0, isCommitted, ...epochs };
  cluster.broker(3).say({ type: "logConflict", conflict });
  await settle();
  const asked = cluster.broker(1).received.at(-1);
  expect(asked).toMatchObject({ type: "checkConflict", conflict: { completeFromEpoch: from } });
});
