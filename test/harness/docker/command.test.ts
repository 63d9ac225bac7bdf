import { expect, test } from "@jest/globals";
import { runToSuccess } from "#testing/processes.ts";
import { run } from "../../../tools/image/commands.ts";
import { outcomeOf, outputOf } from "./command.ts";

test("a command that exceeds its time limit is reported with the limit", async () => {
  const hang = ["sleep", "600"];
  await expect(outputOf(hang, { timeoutMs: 10 })).rejects.toThrow("sleep 600 exceeded its time limit of 0.01 s");
  await expect(outcomeOf(hang, { timeoutMs: 10 })).rejects.toThrow("sleep 600 exceeded its time limit of 0.01 s");
  expect(() => run("sleep", ["600"], { timeout: 10 })).toThrow("sleep 600 exceeded its time limit of 0.01 s");
});

test("a command that a signal kills is reported with the signal, and not as a timeout", async () => {
  const args = ["-c", "kill -KILL $$"];
  await expect(outputOf(["sh", ...args])).rejects.toThrow("was killed by SIGKILL");
  expect(() => run("sh", args)).toThrow("was killed by SIGKILL");
  await expect(runToSuccess({ file: "sh", args }, [])).rejects.toThrow("sh failed");
});

test("a command that fails is reported with its exit code and its output", async () => {
  await expect(outputOf(["sh", "-c", "echo why >&2; exit 3"])).rejects.toThrow("exited with 3\nwhy");
});
