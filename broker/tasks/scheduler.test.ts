import { beforeEach, expect, test } from "@jest/globals";
import { sleep } from "#base/clock.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { Pool } from "./pool.ts";
import { Scheduler } from "./scheduler.ts";
import type { StepResult, Task, TaskOptions } from "./task.ts";

const backoff = () => ({ minMs: 100, maxMs: 400 });
let clock: FakeClock;
let tasks: Scheduler;

beforeEach(() => {
  clock = new FakeClock();
  tasks = new Scheduler(clock);
});

/** A task that is woken now, and the times at which its steps start. */
function started(options: TaskOptions, scheduler = tasks): { task: Task; times: number[] } {
  const [times, startMs] = [[] as number[], clock.monotonic()];
  const task = scheduler.add({
    ...options,
    step: (slot) => {
      times.push(clock.monotonic() - startMs);
      return options.step(slot);
    },
  });
  task.wake();
  return { task, times };
}

const lasting = (durationMs: number, result?: StepResult) => () => sleep(clock, durationMs).then(() => result);

test("a task continues while it is due, and then has no timer", async () => {
  let left = 3;
  const { times } = started({ isDue: () => left-- > 0, step: () => "continue" });
  await clock.advance(1000);
  expect([times, tasks.waiting.size]).toEqual([[0, 1, 2], 0]);
});

test("the backoff doubles up to its limit, and a successful step resets it", async () => {
  const results: StepResult[] = ["retry", "retry", "retry", "retry", "continue", "retry"];
  const { times } = started({ backoff, step: () => results.shift() });
  await clock.advance(5000);
  expect(times).toEqual([0, 100, 300, 700, 1100, 1101, 1201]);
});

test("a step that throws is counted, reported and retried", async () => {
  const counts: number[] = [];
  const step = () => Promise.reject(new Error("failed"));
  const { task } = started({ backoff, step, onError: (): void => void counts.push(task.failures) });
  await clock.advance(300);
  expect(counts).toEqual([1, 2, 3]);
});

test("only retryNow shortens a backoff", async () => {
  const { task, times } = started({ backoff, step: () => "retry" });
  task.wake();
  task.wakeWithin(5);
  await clock.advance(10);
  task.retryNow();
  await clock.advance(200);
  expect(times).toEqual([0, 10, 210]);
});

test("retryNow during a failing step gives the shortest backoff", async () => {
  const { task, times } = started({ backoff, step: lasting(10, "retry") });
  await clock.advance(115);
  task.retryNow();
  await clock.advance(200);
  expect(times).toEqual([0, 110, 220]);
});

test("a polled task retries at the first wake after its backoff", async () => {
  const { task, times } = started({ backoff, isPolled: true, step: () => "retry" });
  tasks.every(150, () => task.wake());
  await clock.advance(1000);
  expect(times).toEqual([0, 150, 450, 900]);
});

test("wakes during a step cause one more step after it", async () => {
  const { task, times } = started({ step: lasting(10) });
  task.wake();
  task.wakeWithin(5);
  await clock.advance(100);
  expect(times).toEqual([0, 11]);
});

test("the interval starts at the end of a step, and only an earlier wake replaces it", async () => {
  const { task, times } = started({ intervalMs: () => 100, step: lasting(10) });
  await clock.advance(130);
  for (const delayMs of [500, 20, 30]) task.wakeWithin(delayMs);
  await clock.advance(200);
  expect(times).toEqual([0, 110, 150, 260]);
});

test("a full pool delays its own tasks only, and gives each running step its own slot", async () => {
  const [slow, other] = [new Pool(clock, 2), new Pool(clock, 1)];
  const slots: number[] = [];
  const all = [slow, slow, slow, other].map((pool) =>
    started({ pool: () => pool, step: (slot) => sleep(clock, 100 / slots.push(slot)) }),
  );
  await clock.advance(1000);
  expect(all.flatMap(({ times }) => times)).toEqual([0, 0, 50, 0]);
  expect(slots).toEqual([0, 1, 0, 1]);
});

test("higher priorities start first, but do not starve a waiting task", async () => {
  const pool = new Pool(clock, 1);
  const all = [1, 3, 2].map((one) => started({ pool: () => pool, priority: () => one, step: lasting(10, "continue") }));
  await clock.advance(25);
  expect(all.map(({ times }) => times)).toEqual([[20], [0], [10]]);
});

test("a queued task ends with its owner", async () => {
  const [pool, owner] = [new Pool(clock, 1), { isCurrent: true }];
  const all = [1, 2].map(() => started({ owner, pool: () => pool, step: lasting(10, "continue") }));
  await clock.advance(5);
  owner.isCurrent = false;
  await clock.advance(100);
  expect(all.map(({ times }) => times)).toEqual([[0], []]);
});

test("a scheduler stops its children, but not its parent, and leaves no timer", async () => {
  const child = tasks.child();
  const all = [tasks, child, child.child()].map((one) => started({ backoff, step: () => "retry" }, one));
  child.stop();
  expect(tasks.waiting.size).toBe(1);
  await clock.advance(100);
  expect(all.map(({ times }) => times)).toEqual([[0, 100], [0], [0]]);
});

test.each(["wake", "stop"])("a sleeping step resumes at a %s", async (event) => {
  let hasEnded = false;
  const task: Task = tasks.add({ step: () => task.sleep(1000).then(() => void (hasEnded = true)) });
  task.wake();
  if (event === "wake") task.wake();
  else tasks.stop();
  await task.join();
  expect([hasEnded, tasks.waiting.size]).toEqual([true, 0]);
});
