import { expect, test } from "@jest/globals";
import { failuresIn, figuresOf, lostCount, type Result } from "../harness/client-trials/evaluation.ts";
import { tableOf } from "./table.ts";
import type { TaskEvent } from "../harness/client-trials/tasks.ts";

const window = { startMs: 100, settledMs: 150, endMs: 200 };
const events = (kind: TaskEvent["kind"], ...times: number[]): TaskEvent[] =>
  times.map((atMs) => ({ task: "write", atMs, kind, detail: `${atMs}` }));

const row = { fault: "freeze", client: "java", workload: "write" } as const;
const healthy = { ...row, gapMs: 4000, disconnections: 1, errors: 0, hasRecovered: true, lost: 0 };
const checkout = (figures: Partial<Result> = {}): Result => ({ ...healthy, system: "checkout", ...figures });
const release = (figures: Partial<Result> = {}): Result => ({ ...healthy, system: "release", ...figures });

test.each([
  ["between two records", [110, 180], 70],
  ["at the start", [10, 160], 60],
  ["at the end", [120, 300], 80],
  ["over the whole window", [], 100],
])("a gap %s is measured", (_, times, gapMs) => {
  expect(figuresOf([events("progress", ...times)], window).gapMs).toBe(gapMs);
});

test("a busy consumer does not hide one that only gets errors", () => {
  const starved = [...events("progress", 110), ...events("error", 160)];
  const figures = figuresOf([events("progress", 125, 150, 175), starved], window);
  expect(figures).toMatchObject({ gapMs: 90, hasRecovered: false });
});

test("a consumer that has read its whole backlog is not stalled", () => {
  const history = [...events("progress", 120), ...events("completion", 120)];
  expect(figuresOf([history], window)).toMatchObject({ gapMs: 20, hasRecovered: true });
});

test("only disconnections and errors within the window are counted", () => {
  const histories = [events("disconnection", 90, 110, 120), events("error", 130, 210)];
  expect(figuresOf(histories, window)).toMatchObject({ disconnections: 2, errors: 1 });
});

test("a record is lost if it was acknowledged and is not read back", () => {
  const written = [...events("progress", 1, 2, 3), ...events("error", 4)];
  expect(lostCount({ written, read: events("progress", 1, 1, 3, 5) })).toBe(1);
});

test("lost records and a stalled client fail the checkout, even if another trial passes", () => {
  expect(failuresIn([checkout({ lost: 2, hasRecovered: false }), checkout()])).toEqual([
    "freeze, java, write: acknowledged records lost: 2",
    "freeze, java, write: the client did not recover",
  ]);
});

test.each([
  [{ gapMs: 37_000 }, "37000 ms without progress, but 4000"],
  [{ disconnections: 6 }, "6 disconnections, but 1"],
  [{ errors: 2 }, "2 errors, but 0"],
])("%j is a regression", (figures, text) => {
  expect(failuresIn([checkout(figures), release()])).toEqual([`freeze, java, write: ${text} with the release`]);
});

test.each([
  ["a difference within the margins", [checkout({ gapMs: 13_000, disconnections: 5, errors: 1 }), release()]],
  ["an outlier that does not repeat", [checkout({ gapMs: 37_000 }), checkout(), release()]],
  ["an outlier that the release has too", [checkout({ gapMs: 37_000 }), release(), release({ gapMs: 35_000 })]],
  ["errors where the release hangs", [checkout({ errors: 9 }), release({ hasRecovered: false, lost: 1 })]],
  ["a better figure of Kafka", [checkout({ gapMs: 37_000 }), release({ system: "kafka" })]],
  ["a better figure in another row", [checkout({ gapMs: 37_000 }), release({ fault: "kill" })]],
])("the checkout passes despite %s", (_, results) => {
  expect(failuresIn(results)).toEqual([]);
});

test("the table shows the systems side by side, with every trial", () => {
  const results = [checkout(), release({ hasRecovered: false, lost: 3 }), checkout({ errors: 2 })];
  expect(tableOf(results).split("\n").slice(1)).toEqual([
    "fault, client, workload   checkout                   release",
    "freeze, java, write       4.0 / 1 / 0; 4.0 / 1 / 2   4.0 / 1 / 0 STALLED LOST 3",
  ]);
});
