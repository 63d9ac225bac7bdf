import { describe, expect, test } from "@jest/globals";
import { brokerEpoch, brokerId, leaderEpoch, offset } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { EMPTY, emptied, type Logs, NO_RECORDS, records } from "../testing/logs.ts";
import { ids, rowWith } from "../testing/rows.ts";
import { greatestEnd } from "./best-log.ts";

/** The broker with the best log, in a partition on brokers 1, 2 and 3 that has neither an ISR nor an ELR. */
function leaderOf(row: Partial<PartitionRow>, logs: Logs): number | undefined {
  const ends = Object.entries(logs).map(([id, log]) => ({
    ...log,
    broker: brokerId(Number(id)),
    brokerEpoch: brokerEpoch(1),
  }));
  return greatestEnd(rowWith({ isr: [], elr: [], ...row }), ends)?.broker;
}

/** Also checks that the order of the assignment does not decide. */
function leaderInAnyOrder(row: Partial<PartitionRow>, logs: Logs): number | undefined {
  const leader = leaderOf(row, logs);
  expect(leaderOf({ ...row, replicas: ids(3, 2, 1) }, logs)).toBe(leader);
  return leader;
}

describe("of two members", () => {
  const members = { lost: ids(1, 2) };
  /** Its replica lost the end of epoch 8 unnoticed, and then led in epoch 9. */
  const rewritten = records({ epoch: 9, end: 500, highWatermark: 480, previous: { epoch: 8, end: 486 } });

  test("the one whose committed records the other has replaced leads", () => {
    const original = records({ epoch: 8, end: 493, highWatermark: 493 });
    expect(leaderInAnyOrder(members, { 1: rewritten, 2: original })).toBe(2);
  });

  test("the one with committed records leads if the other has replaced its whole log", () => {
    const replaced = records({ epoch: 4, end: 90, highWatermark: 0, previous: NO_RECORDS });
    const original = records({ epoch: 3, end: 80, highWatermark: 40 });
    expect(leaderInAnyOrder(members, { 1: replaced, 2: original })).toBe(2);
  });

  test("the earlier epoch wins where the logs diverge above both high watermarks", () => {
    const original = records({ epoch: 8, end: 493, highWatermark: 470 });
    expect(leaderInAnyOrder(members, { 1: rewritten, 2: original })).toBe(2);
  });

  test("the earlier epoch wins where the logs diverge after a common epoch", () => {
    const common = { highWatermark: 10, previous: { epoch: 6, end: 20 } };
    const later = records({ ...common, epoch: 8, end: 50 });
    const earlier = records({ ...common, epoch: 7, end: 30 });
    expect(leaderInAnyOrder(members, { 1: later, 2: earlier })).toBe(2);
  });

  test("a log wins over its prefix", () => {
    const prefix = records({ epoch: 8, end: 486, highWatermark: 486 });
    expect(leaderInAnyOrder(members, { 1: rewritten, 2: prefix })).toBe(1);
  });

  test("a log wins over one that ends below its high watermark", () => {
    const long = records({ epoch: 9, end: 500, highWatermark: 495 });
    const short = records({ epoch: 8, end: 480, highWatermark: 470 });
    expect(leaderInAnyOrder(members, { 1: long, 2: short })).toBe(1);
  });

  test("an emptied log wins over records that end below its log start", () => {
    const short = records({ epoch: 1, end: 300, highWatermark: 200 });
    expect(leaderInAnyOrder(members, { 1: emptied({ at: 500 }), 2: short })).toBe(1);
  });

  test.each([470, 493])("committed records of a later epoch win over a high watermark of %d", (highWatermark) => {
    const later = records({ epoch: 9, end: 490, highWatermark: 490 });
    const earlier = records({ epoch: 8, end: 493, highWatermark });
    expect(leaderInAnyOrder(members, { 1: later, 2: earlier })).toBe(1);
  });

  test("the last epoch decides if one does not report its high watermark", () => {
    const later = records({ epoch: 9, end: 500 });
    const earlier = records({ epoch: 8, end: 493, highWatermark: 493 });
    expect(leaderInAnyOrder(members, { 1: later, 2: earlier })).toBe(1);
  });

  test("after a recovery of the metadata, an earlier epoch wins only with committed records", () => {
    const recovered = { lost: ids(1, 2, 3), incomplete: ids(1, 2, 3) };
    const uncommitted = records({ epoch: 8, end: 493, highWatermark: 470 });
    const committed = records({ epoch: 8, end: 493, highWatermark: 493 });
    expect(leaderInAnyOrder(recovered, { 1: rewritten, 2: uncommitted })).toBe(1);
    expect(leaderInAnyOrder(recovered, { 1: rewritten, 2: committed })).toBe(2);
  });
});

describe("of two members that report no high watermark", () => {
  const log = records({ epoch: 1, end: 20 });

  test("the later epoch wins", () => {
    expect(leaderOf({ lost: ids(2, 3) }, { 2: log, 3: records({ epoch: 2, end: 15 }) })).toBe(3);
  });

  test("the longer log of one epoch wins", () => {
    expect(leaderOf({ lost: ids(2, 3) }, { 2: log, 3: records({ epoch: 1, end: 15 }) })).toBe(2);
  });

  test("the assignment decides between equal logs", () => {
    expect(leaderOf({ lost: ids(3, 2) }, { 2: log, 3: log })).toBe(2);
  });
});

describe("a replica that is out of sync", () => {
  const members = { lost: ids(2, 3) };
  const best = records({ epoch: 1, end: 20 });
  const shorter = records({ epoch: 1, end: 15 });

  // Broker 1 has uncommitted records of its own epoch, and lacks the records that brokers 2 and 3 committed afterwards.
  test("does not lead for its later epoch", () => {
    expect(leaderOf(members, { 1: records({ epoch: 2, end: 30 }), 2: best, 3: shorter })).toBe(2);
  });

  test("does not lead with an equal log, because it may have missed a deletion", () => {
    expect(leaderOf(members, { 1: best, 2: best, 3: shorter })).toBe(2);
  });

  test("leads if it continues the best member's log", () => {
    const longer = records({ epoch: 1, end: 30 });
    expect(leaderOf(members, { 1: longer, 2: best, 3: records({ epoch: 0, end: 25 }) })).toBe(1);
  });

  test("leads if the member is an older copy of its log", () => {
    const member = records({ epoch: 1, end: 20, highWatermark: 10 });
    const longer = records({ epoch: 2, end: 40, highWatermark: 25, previous: { epoch: 1, end: 30 } });
    expect(leaderInAnyOrder({ lost: ids(1) }, { 1: member, 3: longer })).toBe(3);
  });

  test("leads with committed records of an epoch that the member lacks", () => {
    const member = records({ epoch: 1, end: 50, highWatermark: 10 });
    const later = records({ epoch: 2, end: 40, highWatermark: 35 });
    expect(leaderInAnyOrder({ lost: ids(1) }, { 1: member, 3: later })).toBe(3);
  });

  test("leads with committed records that a damaged member has replaced, but not after a lossy election", () => {
    const logs = {
      1: records({ epoch: 4, end: 90, highWatermark: 0, previous: NO_RECORDS }),
      3: records({ epoch: 3, end: 80, highWatermark: 40 }),
    };
    expect(leaderInAnyOrder({ lost: ids(1), incomplete: ids(1) }, logs)).toBe(3);
    expect(leaderInAnyOrder({ lost: ids(1), incomplete: ids(1), lossyEpoch: leaderEpoch(4) }, logs)).toBe(1);
    expect(leaderInAnyOrder({ lost: ids(1) }, logs)).toBe(1);
  });

  test("leads with committed records beyond a member's damaged end", () => {
    const damaged = records({ epoch: 0, end: 59 });
    const longer = records({ epoch: 1, end: 84, highWatermark: 84 });
    expect(leaderInAnyOrder({ lost: ids(1), incomplete: ids(1) }, { 1: damaged, 3: longer })).toBe(3);
  });

  test("wins by its later epoch if another replica continues the member's log too", () => {
    const logs = {
      1: records({ epoch: 8, end: 500, highWatermark: 470 }),
      2: records({ epoch: 9, end: 520, highWatermark: 470, previous: { epoch: 8, end: 490 } }),
      3: records({ epoch: 8, end: 480, highWatermark: 470 }),
    };
    expect(leaderInAnyOrder({ lost: ids(3) }, logs)).toBe(2);
  });

  test("wins by its later epoch if no member has reported", () => {
    const logs = { 1: records({ epoch: 1, end: 10 }), 2: records({ epoch: 2, end: 5 }) };
    expect(leaderOf({ lost: [] }, logs)).toBe(2);
    expect(leaderOf({ lost: ids(3) }, logs)).toBe(2);
  });
});

describe("a member with an empty log", () => {
  test("is ignored, because it may have lost its directory", () => {
    const logs = { 1: records({ epoch: 1, end: 10 }), 2: records({ epoch: 1, end: 5 }), 3: EMPTY };
    expect(leaderOf({ lost: ids(3) }, logs)).toBe(1);
  });

  test("leaves the decision to the other members", () => {
    const logs = { 1: records({ epoch: 1, end: 30 }), 2: records({ epoch: 2, end: 5 }), 3: EMPTY };
    expect(leaderOf({ lost: ids(3, 2) }, logs)).toBe(2);
  });

  test("leads if no other log was reported", () => {
    expect(leaderOf({ lost: ids(3) }, { 3: EMPTY })).toBe(3);
  });
});

describe("a member with an emptied log", () => {
  const member = emptied({ at: 20 });
  const longer = (epoch: number) => records({ epoch, end: 30, highWatermark: 10 });

  /** The election of epoch 4 has kept the committed records up to epoch 2 whose offsets are below `keptEnd`. */
  function afterLossyElection({ keptEnd }: { keptEnd: number }): Partial<PartitionRow> {
    const lossyEpoch = leaderEpoch(4);
    const knownLoss = { lossyEpoch, keptEpoch: leaderEpoch(2), keptEnd: offset(keptEnd) };
    return { lost: ids(1), lossyEpoch, knownLoss };
  }

  test("wins over a shorter log with records, even without a high watermark", () => {
    const unmarked = { ...emptied({ at: 500 }), highWatermark: undefined };
    expect(leaderOf({ lost: ids(3) }, { 1: records({ epoch: 1, end: 300 }), 3: unmarked })).toBe(3);
  });

  test("loses to a longer log, unless the member is in the ELR", () => {
    expect(leaderInAnyOrder({ lost: ids(1) }, { 1: member, 2: longer(2) })).toBe(2);
    expect(leaderInAnyOrder({ elr: ids(1) }, { 1: member, 2: longer(2) })).toBe(1);
  });

  test("loses to a longer log that has followed a lossy election", () => {
    expect(leaderInAnyOrder(afterLossyElection({ keptEnd: 15 }), { 1: member, 2: longer(4) })).toBe(2);
  });

  test("loses to a longer log whose records have survived a lossy election", () => {
    expect(leaderInAnyOrder(afterLossyElection({ keptEnd: 20 }), { 1: member, 2: longer(2) })).toBe(2);
  });

  test("wins over a longer log whose records a lossy election may have replaced", () => {
    expect(leaderInAnyOrder(afterLossyElection({ keptEnd: 15 }), { 1: member, 2: longer(2) })).toBe(1);
    expect(leaderInAnyOrder(afterLossyElection({ keptEnd: 20 }), { 1: member, 2: longer(3) })).toBe(1);
  });
});

test("no replica leads before a log is reported", () => {
  expect(leaderOf({ lost: ids(3) }, {})).toBeUndefined();
});

test.each([
  ["has deleted", { logStart: offset(10), lastDeleted: { epoch: leaderEpoch(0), endOffset: offset(10) } }],
  ["has committed", { firstEpochs: [{ epoch: leaderEpoch(0), endOffset: offset(10) }] }],
])("a replica that %s a member's last record, and has a later epoch, continues the member's log", (_, lineage) => {
  const member = records({ epoch: 0, end: 10, highWatermark: 10 });
  const longer = { ...records({ epoch: 2, end: 20, highWatermark: 15 }), ...lineage };
  expect(leaderInAnyOrder({ lost: ids(1), lossyEpoch: leaderEpoch(3) }, { 1: member, 2: longer })).toBe(2);
});
