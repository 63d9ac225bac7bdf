import { expect, test } from "@jest/globals";
import { brokerId, controllerEpoch, leaderEpoch, offset } from "#base/ids.ts";
import { anyLossBefore, lossOf } from "#contract/known-loss.ts";
import type { LogTail } from "#contract/log-tail.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { apply } from "../apply.ts";
import { comparisonIntent } from "../decide/log-ends-reported.ts";
import { nextRow } from "../next-row/next-row.ts";
import { recoveredChanges } from "../recovered-metadata.ts";
import { allPartitions } from "../state.ts";
import { emptied, type Logs, records } from "../testing/logs.ts";
import { Scenario } from "../testing/scenario.ts";
import { findingsOf } from "./findings.ts";

const committed = (log: { epoch: number; start?: number; end: number }): LogTail =>
  records({ ...log, highWatermark: log.end });

/** A partition on brokers 1 and 2, whose only in-sync replica is on broker 1. */
function withOneInSync(): Scenario {
  const scenario = new Scenario();
  for (const command of ["register 1", "register 2", "create t on=1,2", "isr t-0 to=1"]) scenario.run(command);
  return scenario;
}

/** Broker 1 was elected with the offsets below 20 while broker 2 was down. Broker 2 has returned since. */
function afterLossyElection(): Scenario {
  const scenario = withOneInSync();
  scenario.run("lost 2");
  scenario.run("register 1 life=b boot=2");
  scenario.reportLogs("t-0", { 1: committed({ epoch: 0, end: 20 }) }, "OutOfSyncReplicaDown");
  scenario.run("register 2");
  return scenario;
}

/** The election that follows a recovery of the metadata. */
function recoverAndElect(scenario: Scenario, logs: Logs): PartitionRow {
  const changes = recoveredChanges(scenario.state, { kept: null, epoch: controllerEpoch(1001) });
  const state = apply(scenario.state, changes, scenario.state.version);
  const ends = Object.entries(logs).map(([id, tail]) => {
    const broker = brokerId(Number(id));
    return { ...tail, broker, brokerEpoch: state.brokers.get(broker)!.epoch };
  });
  const { row } = [...allPartitions(state)][0]!;
  const findings = findingsOf(state, row, ends);
  return nextRow(state, row, comparisonIntent({ findings, reported: ends, waitEndedBy: null }));
}

test("a longer log wins over an emptied one, and adopts its deletion", () => {
  const row = recoverAndElect(withOneInSync(), { 1: emptied({ at: 10 }), 2: committed({ epoch: 0, end: 25 }) });
  expect(row).toMatchObject({ leader: 2, missedDeletion: { logStart: 10 } });
});

test("the election vouches for no record, because the row may not know of an earlier loss", () => {
  const row = recoverAndElect(withOneInSync(), {
    1: committed({ epoch: 0, end: 25 }),
    2: committed({ epoch: 0, end: 20 }),
  });
  expect(lossOf(row)).toEqual(anyLossBefore(row.leaderEpoch));
});

test("replaced records stay out while their successors are in a log", () => {
  const row = recoverAndElect(afterLossyElection(), {
    1: committed({ epoch: 9, start: 21, end: 22 }),
    2: committed({ epoch: 0, end: 25 }),
  });
  expect(row.leader).toBe(1);
});

// Limit 7: the last epoch decides between incomplete replicas, and an emptied log has none.
test.failing("replaced records stay out after their successors were deleted", () => {
  const row = recoverAndElect(afterLossyElection(), { 1: emptied({ at: 22 }), 2: committed({ epoch: 0, end: 25 }) });
  expect(row.leader).toBe(1);
});

test("a log start from before a lossy election deletes no later record", () => {
  const row = recoverAndElect(afterLossyElection(), { 1: committed({ epoch: 9, end: 30 }), 2: emptied({ at: 25 }) });
  expect(row.leader).toBe(1);
  expect(row.missedDeletion).toBeUndefined();
});

test.each([
  ["a leader's deletion", undefined, 10],
  ["no retention of a follower, which may have been out of sync", offset(0), undefined],
])("after a lossy election and a recovery, the winner adopts %s", (_, followerOnlyFrom, logStart) => {
  const lastDeleted = { epoch: leaderEpoch(0), endOffset: offset(10), followerOnlyFrom };
  const follower = { ...emptied({ at: 10 }), lastDeleted };
  const row = recoverAndElect(afterLossyElection(), { 1: committed({ epoch: 0, end: 20 }), 2: follower });
  expect([row.leader, row.missedDeletion?.logStart]).toEqual([1, logStart]);
});
