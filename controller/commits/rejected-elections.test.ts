import { expect, jest, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import type { Event } from "../machine/events.ts";
import * as leaders from "../machine/next-row/leader.ts";
import { ids, rowWith } from "../machine/testing/rows.ts";

// An injected bug: broker 3 wins every election of partition 0, whatever its standing.
const chooseLeader: typeof leaders.chooseLeader = (state, draft, election) => {
  const choice = leaders.chooseLeader(state, draft, election);
  if (draft.partition !== 0 || choice.grounds === "sameLeader") return choice;
  return { row: { ...draft, leader: brokerId(3), isr: [brokerId(3)] }, grounds: "inSync" };
};
jest.unstable_mockModule("../machine/next-row/leader.ts", () => ({ ...leaders, chooseLeader }));
const { FakeBroker, TestCluster } = await import("../testing/cluster.ts");
const { decide } = await import("../machine/decide.ts");
const { stateWith } = await import("../machine/testing/partition-state.ts");

/** Broker 3 is down and out of sync, and then the leader of both partitions dies. */
async function afterFailover(options: { isRejectedElectionFatal: boolean }) {
  const cluster = new TestCluster(options);
  await cluster.start(0);
  for (const id of [1, 2, 3]) await cluster.join(new FakeBroker(id));
  await cluster.createTopic("t", Array(2).fill([1, 2, 3]), { "min.insync.replicas": "1" });
  for (const id of [3, 1]) {
    cluster.broker(id).die();
    await cluster.pass(7000);
  }
  return cluster;
}

test("a leader without grounds leaves only its partition offline, and is counted once", async () => {
  const { controller, ends } = await afterFailover({ isRejectedElectionFatal: false });
  const { condition, partitions, rejectedElections } = controller.status();
  expect(partitions).toMatchObject([
    { leader: -1, isr: [2] },
    { leader: 2, isr: [2] },
  ]);
  expect({ condition, rejectedElections, ends }).toEqual({ condition: "active", rejectedElections: 1, ends: [] });
});

test("a log conflict whose election is rejected does not count as resolved", () => {
  const row = rowWith({ isr: ids(1, 2) });
  const state = { ...stateWith(row), onElectionRejected: () => {} };
  const { topicId, partition, leaderEpoch } = row;
  const followerEpoch = state.brokers.get(brokerId(2))!.epoch;
  const conflict = { topicId, partition, leaderEpoch, follower: brokerId(2), followerEpoch, isCommitted: true };
  const event = { kind: "conflictChecked", broker: row.leader, conflict, verdict: "resigned", followers: ids() };
  const { commits, answer } = decide(state, event as Event);
  expect(commits).toMatchObject([[{ row: { leader: -1 } }]]);
  expect(answer).toEqual({ kind: "moved", isMoved: false });
});

test("in tests, a leader without grounds ends the controller", async () => {
  const { ends } = await afterFailover({ isRejectedElectionFatal: true });
  expect(ends).toMatchObject([{ kind: "failed", error: { message: expect.stringContaining("it is fenced") } }]);
});
