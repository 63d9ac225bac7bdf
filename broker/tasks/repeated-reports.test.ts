import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { RepeatedReports } from "./repeated-reports.ts";
import { Scheduler } from "./scheduler.ts";

function reporting() {
  const clock = new FakeClock();
  const tasks = new Scheduler(clock);
  const state = new Map([
    [1, "a"],
    [2, "b"],
  ]);
  const sent: string[] = [];
  const reports = new RepeatedReports(tasks, {
    repeatMs: 100,
    reportOf: (subject: number) => state.get(subject) ?? null,
    send: (batch) => sent.push(batch.join("")),
    onWithdrawn: () => sent.push("withdrawn"),
  });
  reports.update([1, 2, 3]);
  return { clock, tasks, state, sent, reports };
}

test("an update sends only the reports that have changed", () => {
  const { state, sent, reports } = reporting();
  state.set(2, "c");
  reports.update([1, 2]);
  expect(sent).toEqual(["ab", "c"]);
});

test("reports are repeated from the current state until none is left", async () => {
  const { clock, tasks, state, sent } = reporting();
  state.set(2, "c");
  await clock.advance(200);
  state.clear();
  await clock.advance(100);
  expect([sent, tasks.waiting.size]).toEqual([["ab", "ac", "ac", "withdrawn", "withdrawn"], 0]);
});

test("nothing is sent after the scheduler has stopped", async () => {
  const { clock, tasks, sent, reports } = reporting();
  tasks.stop();
  reports.resend();
  reports.force(1, "c");
  await clock.advance(200);
  expect(sent).toEqual(["ab"]);
});
