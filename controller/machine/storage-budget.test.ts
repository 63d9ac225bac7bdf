import { expect, test } from "@jest/globals";
import type { TopicRow } from "#contract/rows.ts";
import { apply } from "./apply.ts";
import { revisedBudgets } from "./storage-budget.ts";
import { TEAM, TenantMachine } from "./testing/tenant-machine.ts";

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;

function store(machine: TenantMachine, rows: readonly TopicRow[]): void {
  const changes = rows.map((row) => ({ kind: "topic", row }) as const);
  machine.state = apply(machine.state, changes, machine.state.version);
}

/** @param knownBytes  null: without reports. */
function verdictsAt(machine: TenantMachine, knownBytes: number | null): (string | undefined)[] {
  const samples = new Map(knownBytes === null ? [] : [["team", { knownBytes, isConclusive: true }]]);
  store(machine, revisedBudgets(machine.state, samples));
  return Array.from(machine.state.topics.values(), ({ budget }) => budget?.verdict);
}

test("no write of a tenant is rejected while a restore has paused the retention of one of its topics", () => {
  const machine = new TenantMachine({ maxStorageBytes: GIB });
  machine.create(TEAM, { name: "team.a" }, { name: "team.restored" });
  expect(verdictsAt(machine, 2 * GIB)).toEqual(["exceeded", "exceeded"]);
  const { budget: _, ...restored } = machine.topic("team.restored");
  store(machine, [{ ...restored, isRetentionPaused: true }]);
  expect(verdictsAt(machine, null)).toEqual(["throttled", "throttled"]);
  expect(verdictsAt(machine, 2 * GIB)).toEqual(["throttled", "throttled"]);
  store(machine, [restored]);
  expect(verdictsAt(machine, 2 * GIB)).toEqual(["exceeded", "exceeded"]);
});

test.each([
  [100 * GIB, 50, 64 * MIB],
  [100 * GIB, 51, 32 * MIB],
  [1024 * GIB, 1, GIB],
  [MIB, 10, MIB],
])("a budget of %d bytes for %d partitions limits segments to %d bytes", (maxStorageBytes, partitionCount, bytes) => {
  const machine = new TenantMachine({ maxStorageBytes });
  machine.create(TEAM, { name: "team.a", partitionCount });
  expect(machine.topic("team.a").budget).toEqual({ verdict: "ok", segmentBytes: bytes });
  expect(revisedBudgets(machine.state, new Map())).toEqual([]);
});
