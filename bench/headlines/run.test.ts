import { expect, jest, test } from "@jest/globals";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import type { Client } from "../workloads/client.ts";
import { noMeasurements, type Result } from "./result.ts";
import { HeadlineRun } from "./run.ts";
import type { Stage } from "./stage.ts";

test("a stage during which a background task failed is left for a resumed run", async () => {
  const log = jest.spyOn(console, "log").mockReturnValue();
  const result = { ...noMeasurements(), stages: [], failures: [] } as unknown as Required<Result>;
  const plan = { seconds: 1, measuredSeconds: 0, times: { clientWarmUpMs: 0, windowMs: 0 } };
  const fail: Stage["run"] = () => Promise.resolve(void result.failures.push({ stage: "background", error: "reset" }));
  await new HeadlineRun({ systems: [], client: {} as Client }, result, () => {}).measure([
    { ...plan, name: "first", run: fail },
    { ...plan, name: "second", run: () => Promise.resolve() },
  ]);
  log.mockRestore();
  expect(result.stages).toEqual(["second"]);
});

test("a run with a time limit ends before the first stage that does not fit", async () => {
  const log = jest.spyOn(console, "log").mockReturnValue();
  const result = { ...noMeasurements(), stages: [], failures: [] } as unknown as Required<Result>;
  const plan = { measuredSeconds: 0, times: { clientWarmUpMs: 0, windowMs: 0 }, run: () => Promise.resolve() };
  const stages = [1, 7200, 2].map((seconds) => ({ ...plan, name: `${seconds} s`, seconds }));
  await new HeadlineRun({ systems: [], client: {} as Client }, result, () => {}).measure(stages, nowMs() + 3_600_000);
  log.mockRestore();
  expect(result).toMatchObject({ stages: ["1 s"], failures: [] });
});

test("a stage whose warm-up has not settled is left for a resumed run", async () => {
  const log = jest.spyOn(console, "log").mockReturnValue();
  const result = { ...noMeasurements(), stages: [], failures: [] } as unknown as Required<Result>;
  const stages = [false, true].map((isSettled): Stage => {
    const warmUp = { workload: "produce", system: "Tidemark", rounds: [1], seconds: 1, isSettled };
    const plan = { seconds: 1, measuredSeconds: 0, times: { clientWarmUpMs: 0, windowMs: 0 } };
    return { ...plan, name: `settled: ${isSettled}`, run: ({ onWarmUp }) => Promise.resolve(onWarmUp(warmUp)) };
  });
  await new HeadlineRun({ systems: [], client: {} as Client }, result, () => {}).measure(stages);
  log.mockRestore();
  expect(result).toMatchObject({ stages: ["settled: true"], warmUps: [{ isSettled: true }], failures: [] });
});
