import { expect, test } from "@jest/globals";
import { signalListener } from "./signals.ts";

test.each([
  [[0, 10], ["first"]],
  [[5000, 5010, 5999], ["first"]],
  [
    [0, 10, 1000],
    ["first", "again"],
  ],
])("one ctrl-C counts once, even if it arrives twice: signals at %j ms", (timesMs, expected) => {
  const calls: string[] = [];
  let nowMs = 0;
  const listener = signalListener(
    { onFirst: () => calls.push("first"), onAgain: () => calls.push("again") },
    () => nowMs,
  );
  for (nowMs of timesMs) listener("SIGINT");
  expect(calls).toEqual(expected);
});
