import { afterEach, describe, expect, jest, test } from "@jest/globals";
import { settle } from "#base/testing/fake-clock.ts";
import type { BrokerId, LeaderEpoch } from "#base/ids.ts";
import type { ReplicaRemoved } from "#contract/control.ts";
import type { MemoryStore } from "./testing/memory-store.ts";
import { TestCluster, TOPIC } from "./testing/test-cluster.ts";

let cluster: TestCluster;
const ids = (...numbers: number[]): BrokerId[] => numbers as BrokerId[];

/** Brokers 1 and 2 have the partition, 3 is there. */
async function started(): Promise<void> {
  cluster = new TestCluster([1, 2, 3], { minIsr: 1 });
  cluster.row = { ...cluster.row, replicas: ids(1, 2), isr: ids(1, 2) };
  await cluster.start();
  await cluster.clock.advance(50);
}
afterEach(() => expect(cluster.failures).toEqual([]));

const store = (id: number): MemoryStore => cluster.stores.get(id) as MemoryStore;
const confirmed = (): [number, number][] =>
  cluster.said.flatMap(({ from, message }): [number, number][] =>
    message.type === "replicaRemoved" ? [[from, (message satisfies ReplicaRemoved).leaderEpoch]] : [],
  );
/** A replica goes: always with another leader epoch. */
const remove = (id: number, options: { late?: number[] } = {}): Promise<void> => {
  const stay = (broker: BrokerId): boolean => broker !== id;
  return cluster.commit(
    {
      replicas: cluster.row.replicas.filter(stay),
      isr: cluster.row.isr.filter(stay),
      removed: ids(id),
      leaderEpoch: (cluster.row.leaderEpoch + 1) as LeaderEpoch,
    },
    options,
  );
};
const add = (id: number): Promise<void> =>
  cluster.commit({ replicas: [...cluster.row.replicas, id as BrokerId], adding: ids(id), removed: [] });

describe("a replica that is added", () => {
  test("starts empty, copies all, and is proposed for the ISR only when it has it", async () => {
    await started();
    for (const text of ["a", "b"]) cluster.produce(1, text);
    await settle();
    await add(3);
    await cluster.clock.advance(50);
    expect(cluster.log(3).content).toEqual(["0:a@1", "1:b@1"]);
    expect(
      cluster
        .proposals()
        .at(-1)
        ?.isr.map(({ broker }) => broker),
    ).toEqual([1, 2, 3]);
  });

  test("pauses its copy when the disk space for copies is used up, and continues when there is more", async () => {
    await started();
    for (let count = 0; count < 30; count++) cluster.produce(1, "x".repeat(100_000));
    await settle();
    const { copySpace } = cluster.manager(3);
    copySpace.onChecked(1_500_000);
    await add(3);
    await cluster.clock.advance(10_000);
    expect(cluster.log(3).logEnd).toBeGreaterThan(0);
    expect(cluster.log(3).logEnd).toBeLessThanOrEqual(15);
    expect(copySpace.sample?.isPaused).toBe(true);
    copySpace.onChecked(10_000_000);
    await cluster.clock.advance(10_000);
    expect(cluster.log(3).content).toEqual(cluster.log(1).content);
    expect(copySpace.sample?.isPaused).toBe(false);
  });

  test("is not sent the same records every few seconds while it is paused", async () => {
    await started();
    for (let count = 0; count < 30; count++) cluster.produce(1, "x".repeat(100_000));
    await settle();
    const { copySpace } = cluster.manager(3);
    copySpace.onChecked(0);
    await add(3);
    await cluster.clock.advance(1000);
    const spend = jest.spyOn(cluster.manager(1).copyThrottle, "spend");
    await cluster.clock.advance(20_000);
    expect(spend).not.toHaveBeenCalled();
    expect(copySpace.sample?.isPaused).toBe(true);
    await cluster.clock.advance(20_000);
    expect(spend).toHaveBeenCalled();
  });

  test("is not paused once it has caught up, and neither is an in-sync follower", async () => {
    await started();
    for (const id of [2, 3]) cluster.manager(id).copySpace.onChecked(-1);
    await add(3);
    await cluster.clock.advance(50);
    for (const text of ["a", "b"]) cluster.produce(1, text);
    await cluster.clock.advance(50);
    expect([cluster.log(2).logEnd, cluster.log(3).logEnd]).toEqual([2, 2]);
  });

  test("is fed no faster than the throttle says, while who is in sync has every record at once", async () => {
    await started();
    for (let count = 0; count < 40; count++) cluster.produce(1, "x".repeat(100_000));
    await settle();
    cluster.copyBytesPerSecond = 1_000_000;
    await add(3);
    await cluster.clock.advance(1000);
    const after1s = cluster.log(3).content.length;
    const produced = cluster.produce(1, "y");
    await settle();
    expect(produced.errorCode).toBe(0);
    expect(after1s).toBeGreaterThanOrEqual(8);
    expect(after1s).toBeLessThanOrEqual(14);
    await cluster.clock.advance(1000);
    expect(cluster.log(3).content.length).toBeLessThanOrEqual(25);
    // A rate that was raised is in force at once.
    cluster.copyBytesPerSecond = 1_000_000_000;
    await cluster.clock.advance(1000);
    expect(cluster.log(3).content.length).toBe(41);
  });

  test("is fed no faster than its own broker's throttle says either", async () => {
    await started();
    for (let count = 0; count < 40; count++) cluster.produce(1, "x".repeat(100_000));
    await settle();
    cluster.takenBytesPerSecond = 1_000_000;
    await add(3);
    await cluster.clock.advance(1000);
    expect(cluster.log(3).content.length).toBeGreaterThanOrEqual(8);
    expect(cluster.log(3).content.length).toBeLessThanOrEqual(14);
  });

  test("is throttled by its reassignment until the row drops the throttle", async () => {
    await started();
    for (let count = 0; count < 40; count++) cluster.produce(1, "x".repeat(100_000));
    await settle();
    cluster.row = { ...cluster.row, moveThrottle: 1 };
    await add(3);
    await cluster.clock.advance(10_000);
    expect(cluster.log(3).content.length).toBeLessThanOrEqual(14);
    await cluster.commit({ moveThrottle: undefined });
    await cluster.clock.advance(1000);
    expect(cluster.log(3).content.length).toBe(40);
  });

  test.each([
    { isPaced: true, moveCause: "healing", settings: { clientBytes: 1 } },
    { isPaced: false, moveCause: "healing", settings: { clientBytes: 0 } },
    { isPaced: false, moveCause: "healing", settings: { clientBytes: 1, copyBytesPerSecond: 1e12 } },
    { isPaced: false, moveCause: undefined, settings: { clientBytes: 1 } },
  ] as const)("is paced only in an automatic move, with clients and no throttle: %j", async (given) => {
    await started();
    for (let count = 0; count < 20; count++) cluster.produce(1, "x".repeat(100_000));
    await settle();
    Object.assign(cluster, given.settings);
    if (given.moveCause !== undefined) cluster.row = { ...cluster.row, moveCause: given.moveCause };
    await add(3);
    await cluster.clock.advance(50);
    expect(cluster.log(3).content.length < 20).toBe(given.isPaced);
    await cluster.clock.advance(1000);
    expect(cluster.log(3).content.length).toBe(20);
    // The copy is not reported as load.
    expect([2, 3].map((id) => cluster.replica(id).replicatedBytes)).toEqual([cluster.replica(1).producedBytes, 0]);
  });

  test("is told of by its leader: how many bytes it lacks", async () => {
    await started();
    for (let count = 0; count < 20; count++) cluster.produce(1, "x".repeat(100_000));
    await settle();
    cluster.copyBytesPerSecond = 100_000;
    await add(3);
    await cluster.clock.advance(4000);
    const told = cluster.said.flatMap(({ message }) => (message.type === "copyProgress" ? message.partitions : []));
    expect(told[0]).toMatchObject({ topicId: TOPIC, partition: 0, leaderEpoch: 1 });
    const bytes = told.map(({ missing }) => missing[0]?.bytes ?? -1);
    expect(bytes[0]).toBeGreaterThan(bytes.at(-1) ?? 0);
    expect(bytes.at(-1)).toBeGreaterThan(0);
  });

  test("is reported together with an out-of-sync replica that the reassignment also waits for", async () => {
    await started();
    await cluster.commit({ isr: ids(1) });
    await add(3);
    expect(cluster.replica(1).leadership?.missingBytes()).toMatchObject([{ broker: 2 }, { broker: 3 }]);
  });
});

describe("a replica that was removed", () => {
  test("deletes its data because the row says so, and confirms it under the row's leader epoch", async () => {
    await started();
    cluster.produce(1, "a");
    await settle();
    await remove(2);
    expect(store(2).removed).toEqual(["orders-0"]);
    expect(store(2).logs.size).toBe(0);
    expect(confirmed()).toEqual([[2, 2]]);
    expect(cluster.produce(1, "b").errorCode).toBeNull();
    await settle();
    expect(cluster.replica(1).highWatermark).toBe(2);
  });

  test("is kept aside, not deleted, where the row does not say so", async () => {
    await started();
    await cluster.commit({ replicas: ids(1), isr: ids(1), leaderEpoch: 2 as LeaderEpoch });
    expect([store(2).removed, store(2).aside]).toEqual([[], ["orders-0"]]);
    expect(confirmed()).toEqual([]);
  });

  test("confirms in every new session, until a row has heard it", async () => {
    await started();
    await remove(2);
    cluster.manager(2).onSession();
    await settle();
    expect(confirmed()).toEqual([
      [2, 2],
      [2, 2],
    ]);
    await cluster.commit({ removed: [] });
    cluster.manager(2).onSession();
    await settle();
    expect(confirmed().length).toBe(2);
  });

  test("is forgotten when its topic is deleted before a row reflects the confirmation", async () => {
    await started();
    await remove(2);
    await cluster.deleteTopic();
    // A new session looks up every removal that the broker remembers.
    const lookUp = jest.spyOn(cluster.manager(2).cluster, "partition");
    cluster.manager(2).onSession();
    expect(lookUp).not.toHaveBeenCalled();
  });

  test("that comes back from the dead with its old data deletes it before anything else", async () => {
    await started();
    cluster.produce(1, "a");
    await settle();
    await cluster.kill(2);
    await remove(2);
    expect(store(2).removed).toEqual([]);
    await cluster.startBroker(2);
    expect(store(2).removed).toEqual(["orders-0"]);
    expect(confirmed()[0]).toEqual([2, 2]);
  });

  test("and is added again at once starts anew, and what it said of its old data counts for nothing", async () => {
    await started();
    for (const text of ["a", "b"]) cluster.produce(1, text);
    await settle();
    // Broker 2 hears of its removal only after the leader has heard that it is back.
    await remove(2, { late: [2] });
    const removal = cluster.row;
    await cluster.commit({ replicas: ids(1, 2), adding: ids(2), removed: [] }, { late: [2] });
    await cluster.clock.advance(100);
    expect(cluster.proposals()).toEqual([]);
    expect(cluster.replica(1).leadership?.progressOf(2 as BrokerId)?.logEnd).toBeNull();
    const nothing = { brokers: [], topics: [], deletions: [], brokerConfigs: [] };
    const readded = cluster.row;
    cluster.row = removal;
    cluster.manager(2).applyRows({ ...nothing, partitions: [removal] });
    // The copy is compared before it is deleted.
    await cluster.clock.advance(0);
    cluster.row = readded;
    cluster.manager(2).applyRows({ ...nothing, partitions: [readded] });
    await cluster.clock.advance(300);
    expect(store(2).removed).toEqual(["orders-0"]);
    expect(cluster.log(2).content).toEqual(["0:a@1", "1:b@1"]);
    expect(
      cluster
        .proposals()
        .at(-1)
        ?.isr.map(({ broker }) => broker),
    ).toEqual([1, 2]);
  });

  test("that never heard of its removal keeps its data, checked against the leader's epochs", async () => {
    await started();
    cluster.produce(1, "a");
    await settle();
    await remove(2, { late: [2] });
    cluster.produce(1, "b");
    await cluster.commit({ replicas: ids(1, 2), adding: ids(2), removed: [] });
    await cluster.clock.advance(300);
    expect(store(2).removed).toEqual([]);
    expect(cluster.log(2).content).toEqual(["0:a@1", "1:b@2"]);
  });

  test("leads no more: who waits is told so", async () => {
    await started();
    cluster.log(2).isStalled = true;
    const waiting = cluster.produce(1, "a");
    await settle();
    await cluster.commit({
      replicas: ids(2),
      isr: ids(2),
      leader: 2 as BrokerId,
      leaderEpoch: 2 as LeaderEpoch,
      removed: ids(1),
    });
    expect(waiting.errorCode).toBe(6);
    expect(confirmed()).toEqual([[1, 2]]);
    cluster.log(2).write();
    await settle();
    expect(cluster.replica(2).highWatermark).toBe(1);
  });

  test("of a topic that is deleted meanwhile is gone when the topic is said to be", async () => {
    await started();
    await remove(2);
    const { row } = cluster;
    cluster.row = { ...row, replicas: ids(1, 2) };
    await cluster.deleteTopic();
    const removed = cluster.said.flatMap(({ from, message }) => (message.type === "topicRemoved" ? [from] : []));
    expect(new Set(removed)).toEqual(new Set([1, 2]));
    expect(store(2).logs.size).toBe(0);
  });
});

describe("a broker that returns with a copy that was declared lost", () => {
  async function returned(change: Parameters<TestCluster["commit"]>[0]) {
    await started();
    cluster.produce(1, "a");
    await settle();
    await cluster.kill(2);
    await cluster.commit({ isr: ids(1), declaredLost: ids(2), leaderEpoch: 2 as LeaderEpoch, ...change });
    const removal = jest.spyOn(store(2), "remove");
    await cluster.startBroker(2);
    return { keptFrom: () => removal.mock.calls.map((call: unknown[]) => call[1]) };
  }

  test.each([
    ["replica", {}],
    ["removed replica", { replicas: ids(1), removed: ids(2) }],
  ])("sets the log of a %s aside, and confirms that", async (_, change) => {
    const { keptFrom } = await returned(change);
    expect([keptFrom(), confirmed().at(-1), cluster.replica(2)]).toEqual([[0], [2, 2], undefined]);
  });

  test("replicates the partition again once the controller has the confirmation", async () => {
    await returned({});
    await cluster.commit({ declaredLost: undefined, leaderEpoch: 3 as LeaderEpoch });
    await cluster.clock.advance(50);
    expect(cluster.log(2).content).toEqual(["0:a@1"]);
  });
});
