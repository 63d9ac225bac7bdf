import { describe, expect, test } from "@jest/globals";
import { anyLossBefore, lossOf } from "#contract/known-loss.ts";
import { leaderEpoch, offset } from "#base/ids.ts";
import type { EpochEnd, LogTail } from "#contract/log-tail.ts";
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

/** Does not wait for an absent replica that was out of sync. */
function elect(scenario: Scenario, logs: Logs): PartitionRow {
  scenario.reportLogs("t-0", logs, "OutOfSyncReplicaDown");
  return [...allPartitions(scenario.state)][0]!.row;
}

const epochEnd = ({ epoch, end }: { epoch: number; end: number }): EpochEnd => ({
  epoch: leaderEpoch(epoch),
  endOffset: offset(end),
});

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

describe("a last in-sync replica with batches after a gap, beyond the log of the crashed candidate,", () => {
  const log = records({ epoch: 0, end: 10, highWatermark: 5 });
  const stranded = { ...records({ epoch: 0, end: 4 }), strandedEnd: offset(14) };

  /** Brokers 1 and 2 were the last in-sync replicas. Broker 1 has crashed, and broker 2 has lost power. */
  function afterOutage({ isSynced }: { isSynced: boolean }): Scenario {
    const scenario = new Scenario();
    const create = "create t on=1,2,3 min.insync.replicas=2";
    const creation = isSynced ? [`${create} flush.messages=1`, "synced t-0"] : [create];
    const outage = ["lost 3", "lost 2", "lost 1", "register 1 life=b", "register 2 life=b boot=2"];
    for (const command of ["register 1", "register 2", "register 3", ...creation, ...outage]) scenario.run(command);
    return scenario;
  }

  test("leaves a loss possible, whatever an absent replica reports later", () => {
    const scenario = afterOutage({ isSynced: false });
    scenario.reportLogs("t-0", { 1: log, 2: stranded }, "UncleanShutdown");
    expect([...allPartitions(scenario.state)][0]!.row).toMatchObject({ leader: 1, lossCheck: { result: "possible" } });
  });

  test("does not make the election of a synced partition lossy", () => {
    const scenario = afterOutage({ isSynced: true });
    scenario.run("register 3 life=b");
    scenario.reportLogs("t-0", { 1: log, 2: stranded, 3: log });
    const { leader, lost, lossyEpoch } = [...allPartitions(scenario.state)][0]!.row;
    expect({ leader, lost, lossyEpoch }).toEqual({ leader: 1, lost: [2], lossyEpoch: undefined });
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

  describe("whose last deleted record is known,", () => {
    const deleted = (record: { epoch: number; end: number }): LogTail => ({
      ...emptied({ at: 22 }),
      lastDeleted: epochEnd(record),
    });

    test.each([
      ["in its last epoch", late],
      [
        "in one of its first epochs",
        { ...records({ epoch: 2, end: 30, highWatermark: 30 }), firstEpochs: [epochEnd({ epoch: 0, end: 22 })] },
      ],
    ])("leads, and adopts the deletion, if it has that record %s", (_, log) => {
      const row = elect(afterSecondPowerLoss(), { 1: deleted({ epoch: 0, end: 22 }), 2: log });
      expect(row).toMatchObject({ leader: 2, missedDeletion: { logStart: 22 } });
    });

    test("leads if it has deleted the same record", () => {
      const log = {
        ...records({ epoch: 2, start: 22, end: 30, highWatermark: 30 }),
        lastDeleted: epochEnd({ epoch: 0, end: 22 }),
      };
      expect(elect(afterSecondPowerLoss(), { 1: deleted({ epoch: 0, end: 22 }), 2: log }).leader).toBe(2);
    });

    test.each([
      ["has another record at that offset", deleted({ epoch: 4, end: 22 }), late],
      ["has that record, but the log start is higher", deleted({ epoch: 0, end: 21 }), late],
      ["may have a damaged epoch there", deleted({ epoch: 0, end: 22 }), records({ epoch: 0, end: 25 })],
    ])("does not lead if it %s", (_, leader, log) => {
      expect(elect(afterSecondPowerLoss(), { 1: leader, 2: log }).leader).toBe(1);
    });
  });
});

describe("if only a replica that was out of sync has deleted some records of the winner,", () => {
  const winner = records({ epoch: 0, end: 20, highWatermark: 20 });
  const other = records({ epoch: 0, start: 10, end: 15, highWatermark: 15 });
  const proven = { ...other, lastDeleted: epochEnd({ epoch: 0, end: 10 }) };

  test("a lossy election adopts the deletion, but only with the last deleted record", () => {
    expect(elect(afterPowerLoss(), { 1: winner, 2: proven }).missedDeletion).toMatchObject({ logStart: 10 });
    expect(elect(afterPowerLoss(), { 1: winner, 2: other }).missedDeletion).toBeUndefined();
  });

  test.each([
    ["the winner's log end", winner, 20],
    [
      "the end of their common leader epoch",
      { ...winner, lastEpoch: leaderEpoch(1), firstEpochs: [epochEnd({ epoch: 0, end: 8 })] },
      8,
    ],
  ])("a lossy election adopts a longer deletion up to %s", (_, log, logStart) => {
    const longer = { ...emptied({ at: 25 }), lastDeleted: epochEnd({ epoch: 0, end: 25 }) };
    expect(elect(afterPowerLoss(), { 1: log, 2: longer })).toMatchObject({ leader: 1, missedDeletion: { logStart } });
  });

  test.each([
    [0, undefined],
    [4, 4],
  ])("a lossy election ignores that follower's own retention from offset %i on", (from, logStart) => {
    const expired = { ...proven, lastDeleted: { ...proven.lastDeleted, followerOnlyFrom: offset(from) } };
    expect(elect(afterPowerLoss(), { 1: winner, 2: expired }).missedDeletion?.logStart).toBe(logStart);
  });

  test("a lossy election does not adopt the deletion of records of another leader epoch", () => {
    const replaced = { ...other, lastDeleted: epochEnd({ epoch: 1, end: 10 }) };
    expect(elect(afterPowerLoss(), { 1: winner, 2: replaced }).missedDeletion).toBeUndefined();
  });

  test("a lossy election does not adopt it because of a deletion that the winner has lost in a power loss", () => {
    const { lastDeleted } = proven;
    const rewritten = { ...records({ epoch: 1, end: 20, highWatermark: 20 }), lastDeleted };
    const row = elect(afterPowerLoss(), { 1: rewritten, 2: proven });
    expect([row.leader, row.missedDeletion]).toEqual([1, undefined]);
  });

  test("a clean election does not adopt the deletion", () => {
    const scenario = new Scenario();
    for (const command of ["register 1", "register 2", "create t on=1,2", "isr t-0 to=1", "register 1 life=b"]) {
      scenario.run(command);
    }
    const { leader, lossyEpoch, missedDeletion } = elect(scenario, { 1: winner, 2: proven });
    expect([leader, lossyEpoch, missedDeletion]).toEqual([1, undefined, undefined]);
  });
});
