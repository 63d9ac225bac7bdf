import { expect, test } from "@jest/globals";
import { NO_BROKER } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { checkInvariants } from "../invariants.ts";
import type { RejectedElection } from "../state.ts";
import { records } from "../testing/logs.ts";
import { stateWith } from "../testing/partition-state.ts";
import { ids, rowWith } from "../testing/rows.ts";
import { hasGrounds } from "./grounds.ts";
import type { Intent } from "./intent.ts";
import type { Grounds } from "./leader.ts";
import { nextRow } from "./next-row.ts";

const epochOf = (broker: number) => stateWith(rowWith()).brokers.get(ids(broker)[0]!)!.epoch;
const handOver = (answer = {}) => ({
  election: { kind: "handOver", answer: { broker: 1, leaderEpoch: 5, target: 2, ...answer } },
});
const conflict = (fields = {}, verdict = "resigned") => {
  const reported = { leaderEpoch: 5, follower: 2, followerEpoch: epochOf(2), ...fields };
  return { election: { kind: "conflict", report: { broker: 1, verdict, conflict: reported } } };
};
const LOG = records({ epoch: 5, end: 10, highWatermark: 5 });
const logOf = (broker: number, fields = {}) => ({ ...LOG, broker, brokerEpoch: epochOf(broker), ...fields });
const comparison = (reported: object[], waitEndedBy: string | null = null) => ({
  election: { kind: "comparison", reported, waitEndedBy },
});

const offline = { leader: NO_BROKER, isr: [] };
const failed = { damaged: [{ broker: 2, ranges: [], failure: "EIO" }] };

/** A choice of broker 2 that is accepted. Each case below changes one thing. */
const ACCEPTED: Record<Exclude<Grounds, "created">, Case> = {
  sameLeader: { before: { leader: 2 } },
  inSync: {},
  eligible: { before: { ...offline, elr: [2] }, after: { isr: [2] } },
  handedOver: { intent: handOver() },
  conflict: { before: { isr: [1] }, after: { isr: [2] }, intent: conflict() },
  compared: {
    before: { ...offline, elr: [2, 3] },
    after: { isr: [2] },
    intent: comparison([logOf(2), logOf(3)]),
    alive: [2, 3],
  },
  lossy: {
    before: { ...offline, lost: [2, 3] },
    after: { isr: [2], lossyEpoch: 6 },
    intent: comparison([logOf(2)], "administrator"),
    alive: [2],
  },
};

interface Case {
  before?: object;
  after?: object;
  intent?: object;
  alive?: number[];
}

function check(grounds: Grounds, change: Case = {}): boolean {
  const accepted = grounds === "created" ? {} : ACCEPTED[grounds];
  const before = rowWith({ ...accepted.before, ...change.before });
  const row = { ...before, leader: 2, ...accepted.after, ...change.after } as PartitionRow;
  const state = stateWith(before, { alive: change.alive ?? accepted.alive });
  return hasGrounds(state, (change.intent ?? accepted.intent ?? {}) as Intent, { row, grounds });
}

test.each(Object.keys(ACCEPTED) as Grounds[])("a leader with the grounds %s is accepted", (grounds) => {
  expect(check(grounds)).toBe(true);
});

test.each<[Grounds, string, Case]>([
  ["created", "the partition already exists", {}],
  ["sameLeader", "it was not the leader", { before: { leader: 1 } }],
  ["sameLeader", "it was deposed", { intent: { deposesLeader: true } }],
  ["sameLeader", "it is not in the new ISR", { after: { isr: [1, 3] } }],
  ["inSync", "it is fenced", { alive: [1, 3] }],
  ["inSync", "it is fenced", { intent: { election: { kind: "members", dead: new Set([2]) } } }],
  ["inSync", "it may have lost records", { intent: { membership: { isr: [], notWhole: [2] } } }],
  ["inSync", "it was not in the ISR", { before: { isr: [1, 3] }, after: { isr: [2, 3] } }],
  ["inSync", "its log was not compared", { before: { uncompared: [2] }, intent: { draft: rowWith() } }],
  ["inSync", "its log was not compared", { intent: { draft: rowWith({ uncompared: ids(2) }) } }],
  ["inSync", "its replica has failed", { after: failed }],
  ["eligible", "it was not in the ELR", { before: { elr: [3], lost: [2] } }],
  ["eligible", "it is not alone in the new ISR", { after: { isr: [2, 3] } }],
  ["handedOver", "the leader has not handed over", { intent: handOver({ leaderEpoch: 4 }) }],
  ["handedOver", "the leader has handed over to another", { intent: handOver({ target: 3 }) }],
  ["handedOver", "it was not in the ISR", { before: { isr: [1, 3] }, after: { isr: [2] } }],
  ["conflict", "the leader has not resigned", { intent: conflict({}, "superseded") }],
  ["conflict", "another follower", { intent: conflict({ follower: 3 }) }],
  ["conflict", "it has restarted", { intent: conflict({ followerEpoch: 99 }) }],
  ["conflict", "its replica has failed or was declared lost", { before: { declaredLost: [2] } }],
  ["compared", "the partition has a leader", { before: { leader: 1 } }],
  ["compared", "it has not reported its log", { intent: comparison([logOf(2, { brokerEpoch: 99 }), logOf(3)]) }],
  ["compared", "it has not reported its log", { intent: comparison([logOf(2, { isUnreadable: true }), logOf(3)]) }],
  ["compared", "a running replica has not responded", { alive: [1, 2, 3] }],
  ["compared", "no replica was known to have every", { before: { elr: [], lost: [2, 3] } }],
  ["compared", "an eligible replica has not reported", { alive: [2] }],
  ["compared", "broker 3 has a better log", { intent: comparison([logOf(2), logOf(3, { logEnd: 11 })]) }],
  ["lossy", "broker 3 has a better log", { intent: comparison([logOf(2), logOf(3, { logEnd: 11 })]), alive: [2, 3] }],
  ["lossy", "the wait for a last in-sync replica has not ended", { intent: comparison([logOf(2)]) }],
  ["lossy", "a running replica has not responded", { alive: [2, 3], intent: comparison([logOf(2)], "timeout") }],
  ["lossy", "the row does not record the possible loss", { after: { lossyEpoch: 5 } }],
])("the grounds %s are rejected if %s", (grounds, violation, change) => {
  expect(() => check(grounds, change)).toThrow(`broker 2 was chosen as leader (${grounds}), but ${violation}`);
});

test("a running controller leaves the partition without a leader and keeps its replicas, in a valid row", () => {
  const row = rowWith({ isr: ids(1, 3), removing: ids(1) });
  const rejections: RejectedElection[] = [];
  const state = { ...stateWith(row), onElectionRejected: (one: RejectedElection) => rejections.push(one) };
  const next = nextRow(state, row, { ...(handOver() as Intent), removal: "targetSynced" });
  expect(next).toMatchObject({ leader: NO_BROKER, leaderEpoch: 6, isr: [1, 3], replicas: [1, 2, 3] });
  expect(rejections).toMatchObject([{ partition: 0, reason: expect.stringContaining("not in the new ISR") }]);
  expect(() => checkInvariants(state, [{ kind: "partition", row: next }])).not.toThrow();
});
