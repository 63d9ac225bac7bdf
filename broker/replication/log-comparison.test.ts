import { afterEach, beforeEach, describe, expect, jest, test } from "@jest/globals";
import { brokerId, controllerEpoch, leaderEpoch, offset } from "#base/ids.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { TestCluster } from "./testing/test-cluster.ts";
import { KEEPS_ALL } from "./testing/tiered-cluster.ts";

let cluster: TestCluster;

beforeEach(async () => {
  cluster = new TestCluster([1, 2, 3], { minIsr: 2 });
  await cluster.start();
  await cluster.clock.advance(50);
  for (const text of "abcde") cluster.produce(1, text);
  await cluster.clock.advance(100);
});

afterEach(() => expect(cluster.failures).toEqual([]));

async function restartFollower(options: { logEnd?: number }): Promise<void> {
  await cluster.kill(2, options);
  await cluster.commit({ uncompared: [brokerId(2)] });
  expect(cluster.proposals()).toEqual([]);
  await cluster.startBroker(2);
  await cluster.clock.advance(1000);
}

test("a leader reports a restarted follower as compared once its new process has connected", async () => {
  await restartFollower({});
  const isr = [{ broker: 1 }, { broker: 2, brokerEpoch: cluster.broker(2).epoch }, { broker: 3 }];
  expect(cluster.proposals()).toMatchObject([{ compared: [2], isr }]);
});

test("a restarted follower that lacks committed records is removed from the ISR instead", async () => {
  await restartFollower({ logEnd: 3 });
  expect(cluster.proposals().map(({ compared, incomplete }) => [compared, incomplete])).toEqual([[undefined, [2]]]);
});

test("a leader repeats a deletion that it has missed, but only in the leader epoch of its election", async () => {
  await cluster.commit({ missedDeletion: { leaderEpoch: leaderEpoch(3), logStart: offset(2) } });
  await cluster.elect(2, [1, 2, 3]);
  expect(cluster.log(2).logStart).toBe(0);
  await cluster.elect(3, [1, 2, 3]);
  expect(cluster.log(3).logStart).toBe(2);
});

test.each([2, 3])("broker %i checkpoints at once that an election has discarded its missing records", async (id) => {
  const replica = cluster.replica(id);
  replica.missingEnd = offset(100);
  const checkpoint = jest.spyOn(replica, "checkpoint");
  await cluster.elect(2, [1, 2, 3]);
  await cluster.clock.advance(100);
  expect([replica.missingEnd, checkpoint.mock.calls.length]).toEqual([5, 1]);
});

test("a replica of an offline partition reports no log end while its writes are in progress", async () => {
  cluster.log(3).isStalled = true;
  cluster.produce(1, "f");
  await cluster.clock.advance(100);
  await cluster.elect(-1, []);
  const reports = [2, 3].map((id) => {
    cluster.manager(id).onDirective({ type: "queryLogEnds", query: 1, partitions: [cluster.row] });
    return cluster.said.at(-1)?.message;
  });
  expect(reports).toMatchObject([{ ends: [{ logEnd: 6 }] }, { ends: [{ isUnreadable: true }] }]);
});

test("an awaited replica reports the log with which it returned, also after it has caught up", async () => {
  await cluster.kill(3);
  await cluster.elect(2, [1, 2]);
  const elected = { lastEpoch: leaderEpoch(1), logEnd: offset(5) };
  const pending = { result: "pending", controllerEpoch: controllerEpoch(1), elected } as const;
  const { leaderEpoch: lossyEpoch } = cluster.row;
  const awaited = [1, 3].map((id) => ({ broker: brokerId(id) }));
  await cluster.commit({ lossCheck: { ...pending, leaderEpoch: lossyEpoch, awaited } });
  await cluster.clock.advance(100);
  cluster.produce(2, "f");
  await cluster.startBroker(3);
  await cluster.clock.advance(1000);
  const reports = [3, 1].map((id) => {
    cluster.manager(id).onDirective({ type: "queryLogEnds", query: 1, partitions: [cluster.row] });
    return cluster.said.at(-1)?.message;
  });
  // Broker 1 was already following the leader when it learned of the check.
  expect(reports).toMatchObject([
    { ends: [{ logEnd: 6, returned: elected }] },
    { ends: [{ logEnd: 6, returned: undefined }] },
  ]);
});

describe("after a deletion, a replica", () => {
  const lastDeleted = { epoch: leaderEpoch(1), endOffset: offset(3) };

  beforeEach(async () => {
    cluster.replica(1).start.confirm(offset(3));
    await cluster.clock.advance(100);
  });

  function reportOf(id: number) {
    cluster.manager(id).onDirective({ type: "queryLogEnds", query: 1, partitions: [cluster.row] });
    const { message } = cluster.said.at(-1)!;
    return message.type === "logEnds" ? message.ends[0] : undefined;
  }

  test.each([1, 2])("on broker %i reports the last deleted record, also without its segment", async (id) => {
    await cluster.replica(id).log.removeSegmentsBelow(offset(3));
    expect([cluster.log(id).copyStart, reportOf(id)]).toMatchObject([3, { logStart: 3, lastDeleted }]);
  });

  test("learns that record from the leader when its log starts over at the leader's log start", async () => {
    await cluster.replica(1).log.removeSegmentsBelow(offset(3));
    await cluster.kill(2);
    await cluster.log(2).resetTo(offset(0));
    await cluster.elect(1, [1, 3]);
    await cluster.startBroker(2);
    await cluster.clock.advance(1000);
    expect([cluster.log(2).copyStart, reportOf(2)]).toMatchObject([3, { logStart: 3, logEnd: 5, lastDeleted }]);
  });

  test("forgets that record when its log starts over without the leader's", async () => {
    await cluster.elect(-1, []);
    await cluster.replica(2).start.resetLog(offset(3));
    expect(reportOf(2)).toMatchObject({ logEnd: 3, lastDeleted: undefined });
  });

  test("of an internal topic does not report that record", () => {
    Object.assign(cluster.replica(2), { topic: OFFSETS_TOPIC });
    expect(reportOf(2)).not.toHaveProperty("lastDeleted");
  });

  test("of a tiered topic does not report that record", () => {
    cluster.replica(2).configure({ ...cluster.config, tiering: KEEPS_ALL });
    expect(reportOf(2)).not.toHaveProperty("lastDeleted");
  });
});
