import { spawnSync } from "node:child_process";
import { expect, test } from "@jest/globals";

// Jest handles unhandled rejections itself, so this takes a process.
const program = `
  import { exitOnUncaughtErrors } from "#adapters/process-end.ts";
  import { silent } from "#base/logging.ts";
  import { BugFence } from "./bug-fence.ts";
  exitOnUncaughtErrors(silent, () => process.exit(7), (error) => BugFence.claims(error));
  const fail = async (words) => {
    await new Promise((resolve) => setImmediate(resolve));
    throw new Error(words);
  };
  const fence = new BugFence((error) => {
    console.log(error.message);
    if (error.message === "inside") void fail("outside");
  });
  fence.run(() => void fail("inside"));
`;

test("a promise that a controller leaves rejected ends that controller; any other ends the process", () => {
  const options = { cwd: import.meta.dirname, encoding: "utf8" } as const;
  const { stdout, status } = spawnSync(process.execPath, ["--input-type=module", "--eval", program], options);
  expect([stdout, status]).toEqual(["inside\n", 7]);
});
