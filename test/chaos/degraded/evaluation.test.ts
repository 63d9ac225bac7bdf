import { expect, test } from "@jest/globals";
import { failuresOf, impairmentOf, isDisturbed, type Observations } from "./evaluation.ts";
import type { Scenario } from "./scenarios.ts";

const fault: Scenario = { inject: () => {} };
const control: Scenario = { ...fault, isControl: true };
const demoted = (broker: number, atMs = 6000) => ({ broker, reason: "SlowDisk", atMs });
const client = (...timesMs: number[]) => ({ client: "java", workload: "defaults", name: "write", timesMs });
const recovered: Observations = {
  durationMs: 30_000,
  victims: [1],
  writes: [{ startMs: 100, endMs: 8000 }],
  noise: [{ startMs: 100, endMs: 110 }],
  layouts: [{ atMs: 7000, layout: "2/02" }],
  culprits: [demoted(1)],
  clients: [client(16_000, 24_000)],
  lost: 0,
};

test("concurrent slow writes count once, and only during the fault", () => {
  const writes = [
    { startMs: 1000, endMs: 4000 },
    { startMs: -500, endMs: 2000 },
    { startMs: 5000, endMs: 5100 },
    { startMs: 9000, endMs: 20_000 },
  ];
  expect(impairmentOf(writes, 10_000)).toEqual({ totalMs: 5000, untilMs: 10_000 });
});

test.each<[Partial<Observations>, string[]]>([
  [{}, []],
  [{ lost: 2 }, ["2 acknowledged records are lost"]],
  [{ writes: [{ startMs: 20_000, endMs: 22_000 }] }, ["writes are still slow after 22.0 s"]],
  [{ culprits: [demoted(1, 16_000)] }, ["status does not name broker 1 within 15.0 s"]],
  [{ victims: [1, 4] }, ["status does not name broker 4 within 15.0 s"]],
  [{ culprits: [demoted(1), demoted(0)] }, ["status wrongly names broker 0: SlowDisk"]],
  [{ clients: [client(31_000)] }, ["java write waits another 15.0 s"]],
])("a fault with %j has the failures %j", (change, failures) => {
  expect(failuresOf(fault, { ...recovered, ...change })).toEqual(failures);
});

test("either end of a bad link may be demoted, but not both", () => {
  const link = { ...fault, otherEnd: 2 };
  expect(failuresOf(link, { ...recovered, culprits: [demoted(2)] })).toEqual([]);
  expect(failuresOf(link, { ...recovered, culprits: [demoted(2), demoted(1)] })).toHaveLength(1);
});

test("a control fails on a demotion and on a leader change", () => {
  expect(failuresOf(control, recovered)).toHaveLength(2);
  expect(failuresOf(control, { ...recovered, culprits: [], layouts: [] })).toEqual([]);
});

test("a trial is disturbed if a healthy broker is slow", () => {
  expect(isDisturbed(fault, recovered)).toBe(false);
  expect(isDisturbed(fault, { ...recovered, noise: recovered.writes })).toBe(true);
});
