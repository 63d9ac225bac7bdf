import { expect, test } from "@jest/globals";
import { globSync, readFileSync } from "node:fs";
import { root } from "../../test/harness/root.ts";
import { budgetsOf, overBudget } from "./budgets.ts";
import { COUNTED_FUNCTIONS, countTrace } from "./counts.ts";

const run = (systemCalls: number, wakeUps: number) => ({
  "one-record": { leader: { systemCalls, wakeUps }, "C leader": { systemCalls: 7 } },
});

test("only a broker's counts that agree within 1 % become budgets", () => {
  expect(budgetsOf([run(100, 2), run(100.5, 2.1)])).toEqual({
    "one-record, leader: system calls, without waits": 102.5,
  });
});

test("a count over its budget is named, and a count without a budget is not", () => {
  const budgets = budgetsOf([run(7, 2), run(7, 3)]);
  expect(overBudget([run(7.1, 9)], budgets)).toEqual([]);
  expect(overBudget([run(8, 2)], budgets)).toEqual([
    "one-record, leader: system calls, without waits: 8.00, over the budget of 7.14",
  ]);
});

test("a trace counts each finished call once, and no bytes for sendfile or a failed call", () => {
  const trace = [
    "71    read(0x15, 0x7f00, 0x40000)     = 0x400",
    "72    pwrite64(0x16, 0x7f00, 0x100, 0 <unfinished ...>",
    "71    epoll_pwait(0xd, 0x7ffc, 0x400, 0, 0, 0x8) = 0x1",
    "72    <... pwrite64 resumed>)         = 0x100",
    "71    write(0x15, 0x7f00, 0x10)       = -1 EAGAIN (Resource temporarily unavailable)",
    "71    sendfile(0x15, 0x16, 0x7f00, 0x100000) = 0x100000",
  ].join("\n");
  expect(countTrace(trace, 2)).toEqual({ systemCalls: 2, kernelCopyBytes: 640 });
});

test("the broker has every function whose calls are counted", () => {
  const source = globSync(`${root}/broker/**/*.ts`)
    .map((file) => readFileSync(file, "utf8"))
    .join("\n");
  const names = Object.values(COUNTED_FUNCTIONS).flat();
  expect(names.filter((name) => !source.includes(`${name}(`))).toEqual([]);
});
