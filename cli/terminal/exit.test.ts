import { expect, jest, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { exitExplained, explainDenialsWith, lineFor, withCompleteAdvice } from "./exit.ts";

test("a message is one line that leaves a terminal as it is, whatever it quotes", () => {
  const quoted = new TidemarkError("BAD_INPUT", "plan.json: is not valid JSON: \u001b[2J\r\u009b1A\nsecond line");
  expect(lineFor(quoted)).toBe("plan.json: is not valid JSON: \ufffd[2J\ufffd\ufffd1A");
  expect(lineFor(new Error("odd\u0007"))).toBe("this is a bug in Tidemark, please report it: odd\ufffd");
});

test.each([
  ["disk full", 0],
  ["denied (TOPIC_AUTHORIZATION_FAILED)", 1],
])("the failure %j keeps its line and exit code, after %i failed explanations", async (message, callCount) => {
  const explain = jest.fn((_: string) => Promise.reject<string>(new Error("broken")));
  const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  const exit = jest.spyOn(process, "exit").mockImplementation((code) => {
    throw new Error(`exit ${code}`);
  });
  explainDenialsWith(explain);
  try {
    await expect(exitExplained(new TidemarkError("REFUSED", message))).rejects.toThrow("exit 1");
    expect(write).toHaveBeenCalledWith(`tidemark: ${message}\n`);
    expect(explain).toHaveBeenCalledTimes(callCount);
  } finally {
    write.mockRestore();
    exit.mockRestore();
    explainDenialsWith(async (line) => withCompleteAdvice(line));
  }
});
