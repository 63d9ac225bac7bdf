import { expect, test } from "@jest/globals";
import { brokerId } from "../base/ids.ts";
import { demotedLines } from "./degraded-advice.ts";
import { type DemotedBroker, demotedBrokersOf } from "./degraded-brokers.ts";
import type { Demotion } from "./demotion.ts";
import type { PartitionRow } from "./rows.ts";

const REQUESTED = { reason: "Requested", sinceMs: 0 } as const;

/** Broker 0 is demoted, and broker 3 is fenced. */
function demotedWith(fields: object, demotion: Demotion = REQUESTED): DemotedBroker {
  const brokers = [0, 1, 2, 3].map((id) => ({
    id: brokerId(id),
    isFenced: id === 3,
    isShuttingDown: false,
    ...(id === 0 && { demotion }),
  }));
  const row = { partition: 0, leader: 0, replicas: [0, 1, 2, 3], isr: [0, 1, 2], elr: [], minIsr: 2, ...fields };
  return demotedBrokersOf(brokers, { rows: () => [row as unknown as PartitionRow], topicOf: () => "t" })[0]!;
}

test.each([
  [{}, ["TransferPending"]],
  [{ isr: [0], elr: [1] }, ["TransferPending"]],
  [{ isr: [0], elr: [3] }, ["NoSuccessor"]],
  [{ isr: [0], replicas: [0] }, ["OnlyReplica"]],
  [{ leader: 1 }, ["RemovalPending"]],
  [{ leader: 1, minIsr: 3 }, ["NeededInIsr"]],
  [{ leader: 1, isr: [0, 1], minIsr: 1 }, ["NeededInIsr"]],
  [{ leader: 1, isr: [1, 2] }, []],
])("a partition with %j is affected by %j", (fields, causes) => {
  expect(demotedWith(fields).affected.map(({ cause }) => cause)).toEqual(causes);
});

test("--force is advised, with its risk, only where it would change something", () => {
  expect(demotedLines(demotedWith({})).join()).toContain("--force`, which can lose acks=1 records");
  expect(demotedLines(demotedWith({}, { ...REQUESTED, isForced: true })).join()).not.toContain("--force");
  expect(demotedLines(demotedWith({ isr: [0] })).join()).not.toContain("--force");
});

test("a demotion from the Cluster resource is ended there", () => {
  expect(demotedLines(demotedWith({}, { ...REQUESTED, isManaged: true })).at(-1)).toContain("spec.demotedBrokers");
});

test("status advises a repair only while the evidence is current", () => {
  const evidence = { reason: "Pauses", waitMs: 1800, peers: [] } as const;
  const demoted = demotedWith({}, { ...evidence, sinceMs: 0, probationMs: 60_000 });
  const textOf = (progress: object) =>
    demotedLines({ ...demoted, progress: { broker: demoted.broker, healthyMs: 0, ...progress } }).join(" ");
  expect(textOf({ evidence: { ...evidence, reason: "SlowDisk" } })).toMatch(
    /degraded now: its disk.*the broker's disk/,
  );
  expect(textOf({ healthyMs: 23_400 })).toMatch(/healthy for the last 23 s\..*healthy for 60 s\.$/);
});
