import { expect, test } from "@jest/globals";
import { until, untilWith } from "./until.ts";

const refuse = (): never => {
  throw new Error("connection refused");
};

test("the first result other than false, null and undefined is returned, even if it is 0", async () => {
  const results = [false, null, undefined, 0, 1];
  expect(await until("an offset", () => results.shift(), { stepMs: 0 })).toBe(0);
});

test("an error of the probe ends the wait by default", async () => {
  await expect(until("a leader", refuse)).rejects.toThrow(/^connection refused$/);
});

test("a retried error does not end the wait", async () => {
  const probes = [refuse, () => "ready"];
  expect(await until("a leader", () => probes.shift()!(), { stepMs: 0, retriesErrors: true })).toBe("ready");
});

test("a timeout names the condition and the last error, and a call overrides its suite's limit", async () => {
  const wait = untilWith({ limitMs: Infinity, retriesErrors: true })("a leader", refuse, { limitMs: 0 });
  await expect(wait).rejects.toThrow("a leader: timed out after 0 s; last error: connection refused");
});

test("the exit of a process ends the wait, although errors are retried", async () => {
  const wait = until("a leader", refuse, { retriesErrors: true, hasExited: () => true });
  await expect(wait).rejects.toThrow("a leader: a process exited");
});
