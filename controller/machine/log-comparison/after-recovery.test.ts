import { expect, test } from "@jest/globals";
import { brokerId, controllerEpoch, type LeaderEpoch, offset } from "#base/ids.ts";
import { anyLossBefore, lossOf } from "#contract/known-loss.ts";
import type { LogTail } from "#contract/log-tail.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { apply } from "../apply.ts";
import { recoveredChanges } from "../recovered-metadata.ts";
import { allPartitions } from "../state.ts";
import { Scenario } from "../testing/scenario.ts";
import { electBestLog } from "./election.ts";
import { findingsOf } from "./findings.ts";

/** All records are committed. */
const log = (epoch: number, { start, end }: { start: number; end: number }): LogTail => ({
  lastEpoch: epoch as LeaderEpoch,
  logStart: offset(start),
  logEnd: offset(end),
  highWatermark: offset(end),
});

const emptied = (start: number): LogTail => log(-1, { start, end: start });

/** Broker 1 is elected with the offsets below 20, while broker 2 is down. */
const LOSSY_ELECTION = ["lost 2", "register 1 life=b boot=2", "ends t-0 1=0:20:0:0:20", "register 2"];

/** The election that follows a recovery of the metadata. @param logs  of brokers 1 and 2. */
function electedAfter(history: readonly string[], logs: readonly LogTail[]): PartitionRow {
  const scenario = new Scenario();
  for (const command of ["register 1", "register 2", "create t on=1,2", "isr t-0 to=1", ...history])
    scenario.run(command);
  const changes = recoveredChanges(scenario.state, { kept: null, epoch: controllerEpoch(1001) });
  const state = apply(scenario.state, changes, scenario.state.version);
  const ends = logs.map((tail, at) => {
    const broker = brokerId(at + 1);
    return { ...tail, broker, brokerEpoch: state.brokers.get(broker)!.epoch };
  });
  return electBestLog(state, findingsOf(state, [...allPartitions(state)][0]!.row, ends));
}

test("a longer log wins over an emptied one, and adopts its deletion", () => {
  const row = electedAfter([], [emptied(10), log(0, { start: 0, end: 25 })]);
  expect(row).toMatchObject({ leader: 2, missedDeletion: { logStart: 10 } });
});

test("the election vouches for no record, because the row may not know of an earlier loss", () => {
  const row = electedAfter([], [log(0, { start: 0, end: 25 }), log(0, { start: 0, end: 20 })]);
  expect(lossOf(row)).toEqual(anyLossBefore(row.leaderEpoch));
});

test("replaced records stay out while their successors are in a log", () => {
  expect(electedAfter(LOSSY_ELECTION, [log(9, { start: 21, end: 22 }), log(0, { start: 0, end: 25 })]).leader).toBe(1);
});

// Limit 7: the last epoch decides between incomplete replicas, and an emptied log has none.
test.failing("replaced records stay out after their successors were deleted", () => {
  expect(electedAfter(LOSSY_ELECTION, [emptied(22), log(0, { start: 0, end: 25 })]).leader).toBe(1);
});

test("a log start from before a lossy election deletes no later record", () => {
  const row = electedAfter(LOSSY_ELECTION, [log(9, { start: 0, end: 30 }), emptied(25)]);
  expect(row.leader).toBe(1);
  expect(row.missedDeletion).toBeUndefined();
});
