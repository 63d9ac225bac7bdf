import { describe, expect, test } from "@jest/globals";
import { anyLossBefore, lossOf } from "#contract/known-loss.ts";
import { leaderEpoch } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { allPartitions } from "../state.ts";
import { EMPTY, emptied, type Logs, records } from "../testing/logs.ts";
import { Scenario } from "../testing/scenario.ts";

/** A partition on brokers 1 and 2, in leader epoch 3. Its only in-sync replica, on broker 1, has lost power. */
function afterPowerLoss(): Scenario {
  const scenario = new Scenario();
  const setup = ["register 1", "register 2", "create t on=1,2", "handover t-0 to=2", "handover t-0 to=1"];
  for (const command of [...setup, "isr t-0 to=1", "register 1 life=b boot=2"]) scenario.run(command);
  return scenario;
}

function elect(scenario: Scenario, logs: Logs): PartitionRow {
  scenario.reportLogs("t-0", logs);
  return [...allPartitions(scenario.state)][0]!.row;
}

test("a longer log wins over a member that has lost every record above its log start", () => {
  const row = elect(afterPowerLoss(), { 1: emptied({ at: 10 }), 2: records({ epoch: 0, end: 20, highWatermark: 5 }) });
  expect(row).toMatchObject({ leader: 2, missedDeletion: { logStart: 10 } });
});

describe("a lossy election", () => {
  test("stores the end of the elected log", () => {
    const scenario = afterPowerLoss();
    scenario.run("lost 2");
    const row = elect(scenario, { 1: records({ epoch: 0, end: 20, highWatermark: 5 }) });
    expect(lossOf(row)).toEqual({ lossyEpoch: 4, keptEpoch: 0, keptEnd: 20 });
  });

  test("of an emptied log vouches for the records below its log start", () => {
    const scenario = afterPowerLoss();
    scenario.run("lost 2");
    const row = elect(scenario, { 1: emptied({ at: 20 }) });
    expect(lossOf(row)).toMatchObject({ keptEpoch: 3, keptEnd: 20 });
  });
});

/** Broker 1 was elected with the offsets below 20 while broker 2 was down. Broker 2 has returned since. */
function afterLossyElection(): Scenario {
  const scenario = afterPowerLoss();
  scenario.run("lost 2");
  elect(scenario, { 1: records({ epoch: 0, end: 20, highWatermark: 5 }) });
  scenario.run("register 2");
  return scenario;
}

describe("a second lossy election, after the leader has lost its disk,", () => {
  function afterDiskLoss(): Scenario {
    const scenario = afterLossyElection();
    scenario.run("register 1 life=c disk=9");
    return scenario;
  }

  test("lowers the stored end if it elects a shorter log", () => {
    const row = elect(afterDiskLoss(), { 1: EMPTY, 2: records({ epoch: 0, end: 15, highWatermark: 5 }) });
    expect(lossOf(row)).toEqual({ lossyEpoch: 6, keptEpoch: 0, keptEnd: 15 });
  });

  test("vouches for no record if it elects records that the first election has lost", () => {
    const row = elect(afterDiskLoss(), { 1: EMPTY, 2: records({ epoch: 1, end: 30, highWatermark: 30 }) });
    expect(lossOf(row)).toEqual(anyLossBefore(leaderEpoch(6)));
  });
});

describe("a replica that has missed a lossy election, and is longer than the emptied leader,", () => {
  const late = records({ epoch: 0, end: 25, highWatermark: 20 });

  function afterSecondPowerLoss(): Scenario {
    const scenario = afterLossyElection();
    scenario.run("register 1 life=c boot=3");
    return scenario;
  }

  test("leads, and adopts the deletion of records that survived", () => {
    const row = elect(afterSecondPowerLoss(), { 1: emptied({ at: 20 }), 2: late });
    expect(row).toMatchObject({ leader: 2, missedDeletion: { logStart: 20 } });
  });

  test("does not lead after its offsets were reused and deleted", () => {
    expect(elect(afterSecondPowerLoss(), { 1: emptied({ at: 22 }), 2: late }).leader).toBe(1);
  });
});
