import { expect, test } from "@jest/globals";
import { startedDirectoryOf } from "./up-process.ts";

const ENTRY_POINT = ["/usr/local/bin/node", "/app/dist/cli-container-main.js"];

test.each<[string[], string | null]>([
  [["node", "--no-warnings", "/my checkout/cli/main.ts", "up"], "tidemark-data"],
  [["/bin/sh", "node_modules/.bin/tidemark", "up", "--data", "a b"], "a b"],
  [["node", "/lib/tidemark/dist/tidemark.cjs", "up", "--data=a"], "a"],
  [["npm exec tidemark up --data a"], "a"],
  [ENTRY_POINT, "/volume"],
  [[...ENTRY_POINT, "--brokers", "3"], "/volume"],
  [[...ENTRY_POINT, "tidemark", "up"], "/volume"],
  [[...ENTRY_POINT, "topics", "list"], null],
  [["tidemark", "up", "--temporary"], null],
  [["tidemark", "produce", "up"], null],
  [["sh", "-c", "tidemark topics list; tidemark up"], null],
  [["docker", "compose", "-p", "tidemark", "up"], null],
  [[""], null],
])("the command line %j starts a cluster on %s", (words, directory) => {
  expect(startedDirectoryOf(words, "/volume")).toBe(directory);
});
