import { describe, expect, test } from "@jest/globals";
import { type Anomaly, anomaliesIn } from "./checker.ts";
import { cyclesOf } from "./cycles.ts";
import { Evidence } from "./evidence.ts";
import { type Outcome, type Placed, transactionsIn } from "./history.ts";

/** "a0 B1": value a at offset 0 of partition 0, and value B at offset 1 of partition 1, which has the capitals. */
const records = (text = ""): Placed[] =>
  [...text.matchAll(/(\w)(\d)/g)].map(([, value = "", offset]) => ({
    partition: value === value.toLowerCase() ? 0 : 1,
    offset: Number(offset),
    value,
  }));

interface Made {
  readonly sends?: string;
  readonly polls?: string;
  readonly outcome?: Outcome;
  readonly client?: string;
  readonly group?: string;
  readonly continues?: boolean;
}

const evidenceOf = (made: readonly Made[], finalRead: string): Evidence =>
  new Evidence({
    finalRead: records(finalRead),
    transactions: made.map(({ sends, polls, outcome = "committed", client, group = "g", continues = true }, at) => ({
      name: `t${at}`,
      client: client ?? `c${at}`,
      group,
      outcome,
      sends: records(sends),
      polls: [{ records: records(polls), continues }],
    })),
  });

const kindsIn = (made: readonly Made[], finalRead: string) =>
  anomaliesIn(evidenceOf(made, finalRead)).map(({ kind }) => kind);

const ABC = "a0 b1 c2";
const abc = { sends: ABC };
const aborted = { outcome: "aborted" } as const;
const unknown = { outcome: "unknown" } as const;
const reader = (polls: string): Made => ({ ...aborted, client: "reader", polls });

describe("the checker of histories", () => {
  test.each<[Anomaly["kind"], string, Made[], string]>([
    ["inconsistent offsets", "two values have one offset", [abc, { ...aborted, sends: "d0" }], ABC],
    ["duplicate", "a value has two offsets", [abc], `${ABC} a3`],
    ["unwritten value", "nobody has sent what is read", [abc], `${ABC} d3`],
    ["aborted read", "an aborted value is read in the end", [{ ...aborted, sends: "a0" }], "a0"],
    ["aborted read", "an aborted value is polled", [{ ...aborted, sends: "a0" }, reader("a0")], ""],
    ["precommitted read", "a transaction polls itself", [{ sends: "a0", polls: "a0" }], "a0"],
    ["lost write", "a committed value is missing before others", [abc], "a0 c2"],
    ["lost write", "a value was polled and is gone in the end", [abc, reader(ABC)], "a0 c2"],
    ["lost write", "a part of a transaction without an answer is read", [{ ...unknown, ...abc }], "b1 c2"],
    ["unseen", "the last read stops early", [abc], "a0 b1"],
    [
      "cycle of reads",
      "two poll each other",
      [
        { sends: "a0", polls: "B0" },
        { sends: "B0", polls: "a0" },
      ],
      "a0 B0",
    ],
    ["send out of order", "a later send has the lower offset", [{ sends: "b1 a0" }], "a0 b1"],
    ["poll skip", "a poll leaves a record out", [abc, reader("a0 c2")], ABC],
    ["poll skip", "the next poll begins too late", [abc, reader("a0"), reader("c2")], ABC],
    ["poll backwards", "a poll is out of order", [abc, reader("b1 a0")], ABC],
    ["poll backwards", "the next poll repeats a record", [abc, reader("a0"), reader("a0")], ABC],
    ["consumed twice", "committed offsets did not count", [abc, { polls: "a0" }, { polls: "a0" }], ABC],
    ["never consumed", "aborted offsets counted", [abc, reader("a0"), { polls: "b1" }], ABC],
  ])("finds %s when %s", (kind, _, made, finalRead) => {
    expect(kindsIn(made, finalRead)).toEqual([kind]);
  });

  test.each<[string, Made[], string]>([
    ["gaps where records were aborted", [{ sends: "a0 c4" }, { ...aborted, sends: "b1" }, reader("a0 c4")], "a0 c4"],
    ["a transaction without an answer that is there", [{ ...unknown, ...abc }], ABC],
    ["a transaction without an answer that is not there", [{ ...unknown, ...abc }], ""],
    ["a consumer that goes back after an abort", [abc, reader(ABC), { ...reader("a0"), continues: false }], ABC],
    ["two groups that consume the same", [abc, { polls: "a0" }, { polls: "a0", group: "other" }], ABC],
  ])("accepts %s", (_, made, finalRead) => {
    expect(kindsIn(made, finalRead)).toEqual([]);
  });

  test("counts writes that interleave, and reads that miss a write, without calling them anomalies", () => {
    const interleaved = evidenceOf([{ sends: "a0 A1" }, { sends: "B0 b1" }, { sends: "c2" }], "a0 b1 c2 B0 A1");
    const halfRead = evidenceOf([abc, { polls: "a0" }], ABC);
    expect(cyclesOf(interleaved, ["write-write"]).flat()).toHaveLength(2);
    expect(cyclesOf(halfRead, ["write-read", "read-write"]).flat()).toHaveLength(2);
    expect([interleaved, halfRead].flatMap(anomaliesIn)).toEqual([]);
  });
});

test("the last transaction of a killed client is aborted, unless the client had announced its commit", () => {
  const printed =
    '{"kind":"begin"}\n{"kind":"send","partition":0,"value":"a"}\n{"kind":"outcome","outcome":"unknown"}\n';
  const of = { client: "c", group: "g" };
  expect(transactionsIn(printed, of)).toMatchObject([{ outcome: "unknown", sends: [{ value: "a", offset: null }] }]);
  expect(transactionsIn(printed.slice(0, -5), of)).toMatchObject([{ outcome: "aborted" }]);
});
