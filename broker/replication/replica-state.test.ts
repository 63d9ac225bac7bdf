import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import type { BrokerId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { EVENTS, eventOfRow, isFinal, nextState, PERMITS, type ReplicaState } from "./replica-state.ts";

const STATES = Object.keys(PERMITS) as ReplicaState[];
const architecture = readFileSync(new URL("../../docs/architecture.md", import.meta.url), "utf8");
const section = architecture.split("\n## ").find((text) => text.startsWith("Replica states"))!;
const me = 1 as BrokerId;
const rowOf = (change: object) => ({ leader: 1, leaderEpoch: 5, replicas: [1, 2], ...change }) as never as PartitionRow;

test("the table in docs/architecture.md is the table of the code", () => {
  const documented = section
    .match(/^\| `.*/gm)!
    .map((line) => line.split(/ *\| */).slice(1, -1))
    .map(([state, _description, ...cells]) => [state, ...cells]);
  const actual = Object.entries(PERMITS).map(([state, { role, replicatesAs, ...operations }]) => [
    `\`${state}\``,
    role,
    replicatesAs ?? "",
    ...Object.values(operations).map((isPermitted) => (isPermitted ? "yes" : "")),
  ]);
  expect(documented).toEqual(actual);
});

test.each(STATES)("every event in state %s follows an arrow of the diagram, or is illegal", (state) => {
  const sources = state === "failed" || state === "closed" ? [state] : [state, "any"];
  const expected: Record<string, string | null> = Object.fromEntries(EVENTS.map((event) => [event, null]));
  for (const [, from, to, event] of section.matchAll(/(\w+) --> (\w+): (\w+)/g)) {
    if (sources.includes(from!)) expected[event!] = to!;
  }
  expect(Object.fromEntries(EVENTS.map((event) => [event, nextState(state, event)]))).toEqual(expected);
});

test("only a serving replica accepts writes, and none prepares its log while it replicates", () => {
  expect(STATES.filter((state) => PERMITS[state].write)).toEqual(["serving"]);
  expect(STATES.filter((state) => PERMITS[state].prepare && PERMITS[state].replicatesAs !== null)).toEqual([]);
});

test.each<[ReplicaState, object | null, object, string | null]>([
  ["opening", null, {}, "elect"],
  ["opening", null, { leader: 2, awaitsStore: true }, "assign"],
  ["opening", null, { awaitsRestore: true }, "electUnloaded"],
  ["following", { leader: 2 }, { leaderEpoch: 6, awaitsStore: true }, "electUnchecked"],
  ["following", { leader: 2, awaitsStore: true }, { leader: 2 }, null],
  ["following", { leader: 2 }, { leader: 2, replicas: [2] }, "assign"],
  ["checkingStore", { awaitsStore: true }, {}, "storeChecked"],
  ["loading", { awaitsRestore: true }, {}, null],
  ["replicatingRestore", { awaitsRestore: true }, { awaitsRestore: true }, null],
  ["replicatingRestore", { awaitsRestore: true }, {}, "restored"],
  ["serving", {}, {}, null],
  ["serving", {}, { leaderEpoch: 6 }, "elect"],
  ["resigned", {}, {}, null],
])("in state %s, a change of the row from %j to %j causes %s", (state, current, next, event) => {
  expect(eventOfRow(state, { me, current: current && rowOf(current), next: rowOf(next) })).toBe(event);
});

test("no row causes an illegal event, and a replica keeps serving only under an unchanged assignment", () => {
  const changes = [
    { leader: 2 },
    { leaderEpoch: 6 },
    { replicas: [2] },
    { awaitsStore: true },
    { awaitsRestore: true },
  ];
  let rows = [rowOf({})];
  for (const change of changes) rows = rows.flatMap((row) => [row, rowOf({ ...row, ...change })]);
  const after = (state: ReplicaState, current: PartitionRow | null, next: PartitionRow) => {
    const event = eventOfRow(state, { me, current, next });
    return event === null ? state : nextState(state, event);
  };
  for (const state of STATES.filter((one) => !isFinal(one))) {
    expect([null, ...rows].flatMap((current) => rows.map((next) => after(state, current, next)))).not.toContain(null);
  }
  expect(rows.filter((next) => after("serving", rowOf({}), next) === "serving")).toEqual([rowOf({})]);
});
