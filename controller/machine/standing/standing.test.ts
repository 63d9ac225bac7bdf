import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { ELIGIBILITIES, eligibilityOf, PLACEMENTS, placementOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { ids, rowWith } from "../testing/rows.ts";
import { checkStandings } from "./checks.ts";
import { withCurrentStandings } from "./revision.ts";
import { withoutRemovedCopies, withoutReplicas, withRecalledCopies, withTarget } from "./transitions.ts";

const architecture = readFileSync(new URL("../../../docs/architecture.md", import.meta.url), "utf8");
const rowOf = (fields: object): PartitionRow => rowWith({ isr: ids(1, 2), ...fields });

test.each([
  ["placement", PLACEMENTS],
  ["eligibility", ELIGIBILITIES],
])("the %s table in docs/architecture.md is the table of the code", (dimension, table) => {
  const documented = architecture
    .split("\n\n")
    .find((block) => block.startsWith(`| ${dimension} |`))!
    .match(/^\| `.*/gm)!
    .map((line) => line.split(/ *\| */).slice(1, -1))
    .map(([value, _description, _lists, ...cells]) => [value, ...cells]);
  const actual = Object.entries<object>(table).map(([value, facts]) => [
    `\`${value}\``,
    ...Object.values(facts).map((fact) => (fact === true ? "yes" : "")),
  ]);
  expect(documented).toEqual(actual);
});

test("the copy of a cancelled reassignment is surplus, retained and released before it is deleted", () => {
  const original = ids(1, 2, 3);
  let row = rowWith();
  const placementsAfter = (draft: PartitionRow): string[] => {
    const before = row;
    row = withCurrentStandings(before, draft);
    checkStandings({ before, after: row, name: "p" });
    return ids(3, 4).map((broker) => placementOf(row, broker));
  };
  expect(placementsAfter(withTarget(row, { original, target: ids(1, 2, 4) }))).toEqual(["removing", "adding"]);
  expect(placementsAfter(withTarget(row, { original, target: original }))).toEqual(["assigned", "surplus"]);
  expect(placementsAfter({ ...withoutReplicas(row, ids(4)), awaitsSync: true })).toEqual(["assigned", "retained"]);
  expect(placementsAfter({ ...row, awaitsSync: undefined })).toEqual(["assigned", "released"]);
  expect(placementOf(withRecalledCopies(row, ids(4)), brokerId(4))).toBe("surplus");
  expect(placementsAfter(withoutRemovedCopies(row, ids(4)))).toEqual(["assigned", "none"]);
});

test.each([
  [{ isr: [1, 3], declaredLost: [3] }, "inSync"],
  [{ elr: [3] }, "eligible"],
  [{ lost: [3], declaredLost: [3] }, "lost"],
  [{ declaredLost: [3] }, "declaredLost"],
  [{ replicas: [1, 2], declaredLost: [3] }, "outOfSync"],
])("with %j, broker 3 is %s", (fields, eligibility) => {
  expect(eligibilityOf(rowOf(fields), brokerId(3))).toBe(eligibility);
});

test.each([
  ["only a replica is removed", {}, { removed: [4] }],
  ["retained only until", { removed: [4] }, { surplus: [4] }],
  ["no assignment lists a surplus replica", {}, { removing: [3], surplus: [3] }],
  ["only a member of the ISR or ELR becomes lost", {}, { lost: [3] }],
  ["is no last member", {}, { declaredLost: [2] }],
  ["only while there is a leader", { leader: -1 }, { declaredLost: [3] }],
  ["a declared loss bumps the leader epoch", {}, { declaredLost: [3] }],
  ["set aside before its replica rejoins", { declaredLost: [3] }, { isr: [1, 2, 3] }],
  ["becomes uncompared", {}, { uncompared: [1] }],
  ["becomes incomplete", {}, { incomplete: [2] }],
  ["only a lossy election", {}, { lossyEpoch: 5, knownLoss: { lossyEpoch: 5, keptEpoch: 0, keptEnd: 0 } }],
])('"%s" is asserted of a change, but not of a stored row', (message, stored, change) => {
  const [before, after] = [rowOf(stored), rowOf({ ...stored, ...change })];
  expect(() => checkStandings({ before, after, name: "p" })).toThrow(message);
  const synced = withCurrentStandings(after, { ...after, synced: true });
  expect(() => checkStandings({ before: after, after: synced, name: "p" })).not.toThrow();
});
